/** Judges every socket from or to an old address. A connection that no rule knows needs a confirmation. Pure. */
import { ANY_ADDRESS, type Socket } from '../node-network.ts';
import type { KnownNode } from '../plan-moves.ts';
import { findMove, findReach, isLeftBehind, isOldAddress, type MovingCluster } from '../reach.ts';
import * as RULES from './rules.ts';
import type { Rule, Use } from './rules.ts';

interface Service {
  readonly name: string;
  readonly ports: readonly number[];
  readonly programs?: RegExp;
  /** `STORAGE` blocks only if the server's address changes, because its clients reconnect. */
  readonly rule: Rule;
}

const DRBD: Service = { name: 'DRBD', ports: [], rule: RULES.REPLICATED_STORAGE };

const SERVICES: readonly Service[] = [
  { name: 'Ceph', ports: [3300, 6789], programs: /^ceph-/, rule: RULES.CEPH },
  { name: 'DLM', ports: [21_064], rule: RULES.DLM },
  { name: 'Pacemaker Remote', ports: [3121], rule: RULES.REMOTE },
  { name: 'Gluster', ports: [24_007, 24_008], programs: /^gluster/, rule: RULES.REPLICATED_STORAGE },
  { name: 'LINSTOR', ports: [3366, 3367, 3370, 3371, 3376, 3377], rule: RULES.REPLICATED_STORAGE },
  { name: 'SMB', ports: [445], rule: RULES.STORAGE },
  { name: 'NFS', ports: [2049], rule: RULES.STORAGE },
  { name: 'iSCSI', ports: [3260], rule: RULES.STORAGE },
  { name: 'NVMe/TCP', ports: [4420], rule: RULES.STORAGE },
  { name: 'the QDevice', ports: [5403], rule: RULES.RECONNECTS },
  { name: 'the web interface', ports: [3128, 8006], rule: RULES.RECONNECTS },
  { name: 'pcsd', ports: [2224], rule: RULES.RECONNECTS },
  { name: 'DNS', ports: [53], rule: RULES.RECONNECTS },
  { name: 'NTP', ports: [123], rule: RULES.RECONNECTS },
];

/** The cluster's own programs follow corosync.conf. The time servers follow the interfaces. */
const FOLLOWS = /^(corosync|ringmaster|pmxcfs|ntpd|chronyd)/;

function findService(port: number, program: string): Service | undefined {
  const known = SERVICES.find(({ ports, programs }) => ports.includes(port) || programs?.test(program));
  // DRBD runs in the kernel. LINSTOR gives it ports from 7000, and its manual suggests 7788 and up.
  return known ?? (program === '' && port >= 7000 && port < 8000 ? DRBD : undefined);
}

interface Connection extends Socket {
  readonly isIncoming: boolean;
  readonly server: Socket['local'];
  readonly service: Service | undefined;
}

function listConnections({ network: { sockets } }: KnownNode): Connection[] {
  const listening = new Set(sockets.flatMap(({ isListening, local }) => (isListening ? local.port : [])));
  return sockets
    .filter(({ peer }) => peer.address !== '')
    .map((socket) => {
      const { local, peer, program } = socket;
      // An NFS client picks a low port, which may be that of another service.
      const [isOwnService, isPeerService] = [local, peer].map(({ port }) =>
        SERVICES.some(({ ports }) => ports.includes(port)),
      );
      const isIncoming = isOwnService === isPeerService ? listening.has(local.port) : isOwnService === true;
      const server = isIncoming ? local : peer;
      return { ...socket, isIncoming, server, service: findService(server.port, program) };
    });
}

/** The servers of NFS, SMB, iSCSI and NVMe/TCP to which the node is connected. */
export const listStorageSessions = (node: KnownNode): (Socket['peer'] & { readonly protocol: string })[] =>
  listConnections(node).flatMap(({ isIncoming, server, service }) =>
    !isIncoming && service?.rule === RULES.STORAGE ? { ...server, protocol: service.name } : [],
  );

function judgeListener({ local, program }: Socket, node: string, oldAddress: string): Use[] {
  const service = findService(local.port, program);
  const name = program || service?.name || 'the kernel';
  if (local.address === ANY_ADDRESS && (service?.rule === RULES.STORAGE || service?.rule === RULES.REPLICATED_STORAGE))
    return [
      {
        rule: RULES.STORAGE_SERVICE,
        subject: `${service.name} on ${node}`,
        node,
        describe: (nodes) => `${service.name} is served on ${nodes}`,
      },
    ];
  if (local.address !== oldAddress || FOLLOWS.test(program) || (local.port >= 5404 && local.port <= 5420)) return [];
  const blocking = program === 'sshd' ? RULES.SSH : service?.rule.verdict === 'refuses' ? service.rule : null;
  const describe = (): string => `${name} on ${node} listens on ${local.address}:${local.port}`;
  return [{ rule: blocking ?? RULES.LISTENER, subject: `${name} on ${node}`, node, describe }];
}

function findRule(cluster: MovingCluster, node: KnownNode, { isIncoming, program, server, service }: Connection): Rule {
  const reach = findReach(cluster, node, server.address);
  if (service?.rule === RULES.STORAGE && reach !== 'old-address')
    return reach === 'unreachable'
      ? RULES.NO_ROUTE
      : reach === 'left-behind'
        ? RULES.LEFT_BEHIND
        : RULES.STORAGE_CLIENT;
  const rule = service?.rule ?? (FOLLOWS.test(program) ? RULES.RECONNECTS : RULES.CONNECTION);
  return rule === RULES.RECONNECTS && !isIncoming && isLeftBehind(reach) ? RULES.CONNECTION : rule;
}

function judgeConnection(cluster: MovingCluster, node: KnownNode, connection: Connection): Use {
  const { isIncoming, peer, program, server, service } = connection;
  const { loginClient } = node.network;
  const isOfApp = isIncoming && peer.address === loginClient?.address && server.port === loginClient.port;
  const rule = isOfApp ? RULES.RECONNECTS : findRule(cluster, node, connection);
  const name = isOfApp ? "SSH from this app's address" : (service?.name ?? (program || 'the kernel'));
  const describe = (nodes: string): string => {
    if (rule === RULES.RECONNECTS) return `${name} on ${nodes}`;
    return isIncoming
      ? `${name} from ${peer.address} to port ${server.port} on ${nodes}`
      : `${name} from ${nodes} to ${server.address}:${server.port}`;
  };
  return { rule, subject: describe(node.name), node: node.name, describe };
}

/** `namedServers`: the addresses of the storage servers and the QDevice, which the plan names by what uses them. */
export function listConnectionUses(cluster: MovingCluster, node: KnownNode, namedServers: readonly string[]): Use[] {
  const oldAddress = findMove(cluster, node)?.from?.address;
  const isNamed = ({ isIncoming, program, server, service }: Connection): boolean =>
    !isIncoming &&
    namedServers.includes(server.address) &&
    !isOldAddress(cluster, server.address) &&
    (service?.rule === RULES.STORAGE || /^(pvestatd|corosync)/.test(program));
  return [
    ...node.network.sockets.flatMap((socket) =>
      socket.isListening && oldAddress !== undefined ? judgeListener(socket, node.name, oldAddress) : [],
    ),
    ...listConnections(node)
      .filter(({ local, peer }) => local.address === oldAddress || isOldAddress(cluster, peer.address))
      .flatMap((connection) => (isNamed(connection) ? [] : judgeConnection(cluster, node, connection))),
  ];
}
