/**
 * Lists the flows that a cluster needs, and judges which of them a firewall blocks. A firewall sees only the first packet of a flow,
 * so the flows that run today prove nothing about those after the next boot.
 */
import { familyOf } from '../../conf/address.ts';
import { isInNetwork, readMigration, readReplication, type MigrationSetting } from '../../conf/datacenter.ts';
import { bundledLinks, cmapOf, model, namesToResolve, parse } from '../../conf/index.ts';
import { listed } from '../../conf/named-node.ts';

export interface FlowEnd {
  /** The name of the node at this end of the flow. It is null for any other host, such as the QDevice. */
  readonly node: string | null;
  readonly address: string;
  /** The node's interface for this flow; missing where that is not known. */
  readonly iface?: string;
}

export interface Flow {
  /** In the words of a sentence: `link 1 of the ring`, `SSH`. */
  readonly purpose: string;
  readonly from: FlowEnd;
  readonly to: FlowEnd;
  readonly protocol: 'sctp' | 'tcp' | 'udp';
  readonly port: number;
  /** The last port, when the flow may take any of a range. */
  readonly lastPort?: number;
  /** Both ends send from this port to this port, as knet does. Each then takes the other's packets for answers. */
  readonly isMutual?: true;
  /** The port of the sender, for a connection that is open. */
  readonly fromPort?: number;
  /** Missing for what the nodes need to be a cluster, which our own nodes always let through. */
  readonly service?: 'ceph' | 'storage' | 'fencing' | 'replication';
  /** No file says which port of the range it needs. */
  readonly isUnsure?: true;
}

export interface FlowFacts {
  /** The texts of corosync.conf and datacenter.cfg. */
  readonly conf: string;
  readonly datacenter: string;
  /** The addresses of the names in corosync.conf. */
  readonly resolved: readonly { readonly name: string; readonly addresses: readonly string[] }[];
  /** All addresses of each node; missing where they are not known. */
  readonly addresses: ReadonlyMap<string, readonly string[]>;
}

export type NodeEnd = FlowEnd & { readonly node: string };

export const between = (ends: readonly NodeEnd[], about: Omit<Flow, 'from' | 'to'>): Flow[] =>
  ends.flatMap((from) => ends.filter(({ node }) => node !== from.node).map((to) => ({ ...about, from, to })));

export const addressOf = ({ resolved }: Pick<FlowFacts, 'resolved'>, word: string): string[] =>
  familyOf(word) === null ? (resolved.find(({ name }) => name === word)?.addresses.slice(0, 1) ?? []) : [word];

function linksOf(facts: FlowFacts): { link: number; ends: NodeEnd[]; flows: Flow[] }[] {
  const document = parse(facts.conf);
  const conf = model(document);
  const keys = cmapOf(document);
  const isKnet = (conf.totem.transport ?? 'knet') === 'knet';
  return bundledLinks(conf, isKnet ? 'knet' : 'udpu').map(({ link, port }) => {
    const ends = conf.nodelist.flatMap(({ addresses, name, nodeId }) =>
      addresses
        .flatMap((one) => (one.link === link ? addressOf(facts, one.address) : []))
        .map((address) => ({ node: name ?? `node ${nodeId}`, address })),
    );
    const protocol = keys.get(`totem.interface.${link}.knet_transport`) === 'sctp' ? 'sctp' : 'udp';
    const mutual = isKnet && protocol === 'udp' && { isMutual: true as const };
    return { link, ends, flows: between(ends, { purpose: `cluster link ${link}`, protocol, port, ...mutual }) };
  });
}

function ringAndQDevice(facts: FlowFacts): Flow[] {
  const links = linksOf(facts);
  const { device } = model(parse(facts.conf)).quorum;
  const toQDevice =
    device === null
      ? []
      : addressOf(facts, device.host).flatMap((address) =>
          (links[0]?.ends ?? []).map((from): Flow => ({
            purpose: 'the QDevice',
            from,
            to: { node: null, address },
            protocol: 'tcp',
            port: device.port,
          })),
        );
  return [...links.flatMap(({ flows }) => flows), ...toQDevice];
}

/** No guest migrates by a line with a mistake, so it needs no flow. */
function migrationOf({ datacenter }: FlowFacts): MigrationSetting {
  const setting = readMigration(datacenter);
  return setting.ok ? setting.value : { network: null, isInsecure: false };
}

/** Each node's address in the network of `migration:`, or in another one; null when datacenter.cfg names none. */
function migrationEnds(facts: FlowFacts, network = migrationOf(facts).network): NodeEnd[] | null {
  if (network === null) return null;
  return [...facts.addresses].flatMap(([node, all]) => {
    const address = all.find((one) => isInNetwork(one, network));
    return address === undefined ? [] : [{ node, address }];
  });
}

/** The ports of an insecure migration or replication (next_migrate_port in PVE/Tools.pm). */
const INSECURE_PORTS = { port: 60_000, lastPort: 60_050 };
const REPLICATION = { purpose: 'replication', protocol: 'tcp', service: 'replication' } as const;

/** Without a network of its own, replication goes the way of migration. */
export function replicationFlows(facts: FlowFacts, sshPorts: readonly number[]): Flow[] {
  const setting = readReplication(facts.datacenter);
  const ends = migrationEnds(facts, setting.ok ? setting.value.network : null) ?? [];
  return sshPorts.flatMap((port) => between(ends, { ...REPLICATION, port }));
}

function insecureReplication(facts: FlowFacts, named: readonly NodeEnd[]): Flow[] {
  const setting = readReplication(facts.datacenter);
  if (!setting.ok || !setting.value.isInsecure) return [];
  const ends = migrationEnds(facts, setting.value.network) ?? migrationEnds(facts) ?? named;
  return between(ends, { ...REPLICATION, ...INSECURE_PORTS });
}

/** Our nodes reach each other by SSH on every link, and migrate through SSH. */
export const ownFlows = (facts: FlowFacts, sshPorts: readonly number[]): Flow[] => [
  ...ringAndQDevice(facts),
  ...sshPorts.flatMap((port) => [
    ...linksOf(facts).flatMap(({ ends }) => between(ends, { purpose: 'SSH', protocol: 'tcp', port })),
    ...between(migrationEnds(facts) ?? [], { purpose: 'migration', protocol: 'tcp', port }),
  ]),
];

/** `named`: the address of each node's name, which Proxmox VE uses for SSH and for its API (get_ssh_info in PVE/SSHInfo.pm). */
export function proxmoxFlows(facts: FlowFacts, named: readonly NodeEnd[]): Flow[] {
  const migrating = migrationEnds(facts);
  const { isInsecure } = migrationOf(facts);
  const migration = { purpose: 'migration', protocol: 'tcp' } as const;
  return [
    ...ringAndQDevice(facts),
    ...between(named, { purpose: migrating === null ? 'SSH and migration' : 'SSH', protocol: 'tcp', port: 22 }),
    ...between(migrating ?? [], { ...migration, port: 22 }),
    ...(isInsecure ? between(migrating ?? named, { ...migration, ...INSECURE_PORTS }) : []),
    ...replicationFlows(facts, [22]),
    ...insecureReplication(facts, named),
    ...between(named, { purpose: 'the Proxmox VE API', protocol: 'tcp', port: 8006 }),
  ];
}

/** The editor judges the flows at every keystroke, and their number grows with the square of the nodes. */
const MAX_SHOWN_NODES = 5;

export function flowsForEditor(flows: readonly Flow[], nodes: readonly string[]): Flow[] {
  const first = new Set<string | null>([null, ...nodes.slice(0, MAX_SHOWN_NODES)]);
  return flows.filter(({ from, isUnsure, to }) => isUnsure !== true && (first.has(from.node) || first.has(to.node)));
}

/** What becomes of the first packet of a flow. Null stands for not known. */
export interface Passage {
  readonly leaves: boolean | null;
  readonly arrives: boolean | null;
}

export const keyOf = ({ from, port, protocol, to }: Flow): string =>
  `${protocol} ${from.address} ${to.address} ${port}`;

/** The flows that are known not to begin. */
export function blockedFlows(flows: readonly Flow[], passageOf: (flow: Flow) => Passage): Flow[] {
  const isBlocked = ({ arrives, leaves }: Passage): boolean => leaves === false || arrives === false;
  return flows.filter((flow) => {
    const forth = passageOf(flow);
    if (!isBlocked(forth)) return false;
    if (flow.isMutual !== true || flow.to.node === null) return true;
    // One direction is enough, and so is leave to send for both. Link 1 of Proxmox VE lives by the latter: no given rule has its port.
    const back = passageOf({ ...flow, from: flow.to, to: flow.from });
    return isBlocked(back) && (forth.leaves === false || back.leaves === false);
  });
}

const MAX_NAMED = 4;

/** `SSH (tcp port 22) from pve1 to pve2 and pve3` */
export function flowWords(flows: readonly Flow[]): string {
  const names = (all: readonly string[]): string => {
    const each = [...new Set(all)].sort();
    return listed(
      each.length > MAX_NAMED + 1 ? [...each.slice(0, MAX_NAMED), `${each.length - MAX_NAMED} more`] : each,
    );
  };
  const kinds = Map.groupBy(
    flows,
    ({ lastPort, port, protocol, purpose }) =>
      `${purpose} (${protocol} port ${port}${lastPort === undefined || lastPort === port ? '' : ` to ${lastPort}`})`,
  );
  const ways = [...kinds].map(([kind, all]) => {
    const at = (end: 'from' | 'to'): string => names(all.map((one) => one[end].node ?? one[end].address));
    const from = at('from');
    const to = at('to');
    return { kind, way: from === to ? `between ${from}` : `from ${from} to ${to}` };
  });
  return [...Map.groupBy(ways, ({ way }) => way)]
    .map(([way, all]) => `${listed(all.map(({ kind }) => kind))} ${way}`)
    .join('; ');
}

/** The names of nodes and of the QDevice, which every node resolves when its engine starts. */
export function namesOfFlows(conf: string): string[] {
  const document = parse(conf);
  const host = model(document).quorum.device?.host;
  return [...new Set([...namesToResolve(document), ...(host !== undefined && familyOf(host) === null ? [host] : [])])];
}

/** The names that had an address before, and have none now. */
export const lostNames = (before: FlowFacts['resolved'], now: FlowFacts['resolved']): string[] =>
  before
    .filter(
      ({ addresses, name }) =>
        addresses.length > 0 && !now.some((one) => one.name === name && one.addresses.length > 0),
    )
    .map(({ name }) => name);
