/** Lists the flows that a cluster needs beside those of its ring: to the servers of its storages, within Ceph, and to its fence devices. */
import { addressBits, familyOf, plainAddress, specialOf } from '../../conf/address.ts';
import {
  DAEMON_PORTS,
  MONITOR_PORTS,
  readCephConf,
  readMonitors,
  readPort,
  splitPort,
  type CephNetwork,
} from '../../conf/ceph.ts';
import { isInNetwork } from '../../conf/datacenter.ts';
import { storageKindOf } from '../../conf/storage-kinds.ts';
import { fenceServers, type FenceDevice } from './fence-devices.ts';
import { addressOf, between, keyOf, type Flow, type FlowEnd, type FlowFacts, type NodeEnd } from './flows.ts';

/** A section of storage.cfg. */
interface Storage {
  readonly id: string;
  readonly type: string;
  readonly isDisabled: boolean;
  /** Empty for all. */
  readonly nodes: readonly string[];
  readonly options: ReadonlyMap<string, string>;
}

export interface Services {
  readonly storages: readonly Storage[];
  /** The text of ceph.conf; '' without one. */
  readonly ceph: string;
  readonly fenceDevices: readonly FenceDevice[];
}

export const CEPH_FILE = 'ceph.conf';

type Facts = Pick<FlowFacts, 'addresses' | 'resolved'>;
type Server = Omit<Flow, 'from' | 'to'> & { readonly host: string };
/** A server, and the nodes that use it. */
type Used = Server & { isUsedBy(node: string): boolean };

const ANY_PORT = { port: 1, lastPort: 65_535, isUnsure: true } as const;

/** nfs(5). Version 4 has one port. Version 3 first asks rpcbind for the port of mountd, which changes at each start unless it is set. */
function nfsServers(host: string, purpose: string, written: string): Server[] {
  const option = (name: string): string | undefined => new RegExp(`(?:^|,)\\s*${name}=([^,\\s]*)`).exec(written)?.[1];
  const protocol = /^udp/.test(option('proto') ?? '') || /(?:^|,)udp(?:,|$)/.test(written) ? 'udp' : 'tcp';
  const about = { host, purpose, protocol, service: 'storage' } as const;
  const nfs = { ...about, port: readPort(option('port')) ?? 2049 };
  if (!/^[23]/.test(option('(?:nfs)?vers') ?? '')) return [nfs];
  const mountd = readPort(option('mountport'));
  const ports = mountd === null ? { ...ANY_PORT, port: 1024 } : { port: mountd };
  return [nfs, { ...about, port: 111 }, { ...about, purpose: `mountd of ${purpose}`, ...ports }];
}

/** The ports are those of the plugins in src/PVE/Storage of pve-storage. */
export function storageServers({ id, options, type }: Storage): Server[] {
  const purpose = `the storage ${id}`;
  const at = (key: string, usual: number): Server[] => {
    const { host, port } = splitPort(options.get(key) ?? '');
    return host === '' ? [] : [{ host, purpose, protocol: 'tcp', port: port ?? usual, service: 'storage' }];
  };
  const written = options.get('options') ?? '';
  switch (storageKindOf(type)) {
    case 'nfs':
      return at('server', 2049).flatMap(({ host }) => nfsServers(host, purpose, written));
    case 'cifs':
      return at('server', readPort(/(?:^|,)port=(\d+)/.exec(written)?.[1]) ?? 445);
    case 'iscsi':
    case 'iscsidirect':
      return at('portal', 3260);
    case 'zfs':
      // It makes its volumes through SSH.
      return at('portal', 3260).flatMap((portal) => [portal, { ...portal, port: 22 }]);
    case 'pbs':
      return at('server', readPort(options.get('port')) ?? 8007);
    case 'esxi':
      return at('server', readPort(options.get('port')) ?? 443);
    case 'glusterfs':
      return [...at('server', 24_007), ...at('server2', 24_007)].flatMap((server) => [
        server,
        { ...server, purpose: `the bricks of ${purpose}`, port: 49_152, lastPort: 60_999, isUnsure: true },
      ]);
    case 'rbd':
    case 'cephfs':
      // No file names the OSDs. They are on the monitors' machines in most clusters, and the open connections show the others.
      return readMonitors(options.get('monhost') ?? '').flatMap(({ host, port }): Server[] => [
        { host, purpose, protocol: 'tcp', port, service: 'ceph' },
        { host, purpose: `the OSDs of ${purpose}`, protocol: 'tcp', ...DAEMON_PORTS, service: 'ceph' },
      ]);
    case 'dir':
    case 'lvm':
    case 'lvmthin':
    case 'btrfs':
    case 'zfspool':
      return [];
    case null:
      // A plugin of somebody else.
      return ['server', 'portal'].flatMap((key) => at(key, ANY_PORT.port)).map((one) => ({ ...one, ...ANY_PORT }));
  }
}

const MONITORS = "Ceph's monitors";
const PUBLIC = 'Ceph public network traffic';

function serversOf({ ceph, fenceDevices, storages }: Services): Used[] {
  const ofStorages = storages.flatMap((storage) => {
    const isUsedBy = (node: string): boolean => storage.nodes.length === 0 || storage.nodes.includes(node);
    return storage.isDisabled ? [] : storageServers(storage).map((server) => ({ ...server, isUsedBy }));
  });
  const { monitors, ports } = readCephConf(ceph);
  const ofCeph = monitors.flatMap(({ host, port }): Used[] => {
    const about = { host, protocol: 'tcp', service: 'ceph', isUsedBy: () => true } as const;
    return [
      { ...about, purpose: MONITORS, port },
      { ...about, purpose: PUBLIC, ...ports },
    ];
  });
  const ofDevices = fenceDevices.flatMap((device) =>
    fenceServers(device).map(({ host, port, protocol }): Used => ({
      host,
      protocol,
      purpose: `the fence device ${device.id}`,
      service: 'fencing',
      ...(port === null ? ANY_PORT : { port }),
      // A node is reset by the others.
      isUsedBy: (node) => device.targets.length === 0 || device.targets.some((target) => target !== node),
    })),
  );
  return [...ofStorages, ...ofCeph, ...ofDevices];
}

/** The names of the servers, which a node resolves whenever it connects. */
export const namesOfServers = (services: Services): string[] => [
  ...new Set(serversOf(services).flatMap(({ host }) => (familyOf(host) === null ? [host] : []))),
];

const isSame = (one: string, other: string): boolean => plainAddress(one) === plainAddress(other);

export const endAt = ({ addresses }: Pick<Facts, 'addresses'>, address: string): FlowEnd => ({
  node: [...addresses].find(([, all]) => all.some((one) => isSame(one, address)))?.[0] ?? null,
  address,
});

/** Each node's address that shares the most leading bits with `target`. A trial then asks the node's routes. */
function nearest({ addresses }: Facts, target: string): NodeEnd[] {
  const there = addressBits(target);
  return [...addresses].flatMap(([node, all]) => {
    const distances = all.flatMap((address) => {
      const here = addressBits(address);
      return here === null || here.family !== there?.family ? [] : [{ address, bits: here.bits ^ there.bits }];
    });
    const [first] = distances.sort((a, b) => Number(a.bits - b.bits));
    return first === undefined ? [] : [{ node, address: first.address }];
  });
}

/** Any node in a network of Ceph may have an OSD, a manager or a metadata server, now or tomorrow. */
function withinCeph(facts: Facts, text: string): Flow[] {
  const { cluster, monitors, ports, public: front } = readCephConf(text);
  const endsIn = ({ addresses, networks }: CephNetwork): NodeEnd[] =>
    [...facts.addresses].flatMap(([node, all]) =>
      all
        .filter((one) => addresses.some((own) => isSame(one, own)) || networks.some((cidr) => isInNetwork(one, cidr)))
        .filter((one, index, within) => within.findIndex((other) => familyOf(other) === familyOf(one)) === index)
        .map((address) => ({ node, address })),
    );
  const about = { protocol: 'tcp', service: 'ceph' } as const;
  const known = monitors.flatMap(({ host, port }) =>
    addressOf(facts, host).map((one) => [endAt(facts, one), port] as const),
  );
  const own = known.filter(([{ node }]) => node !== null);
  const outside = known.filter(([{ node }]) => node === null);
  // Where all monitors are elsewhere, the nodes are only clients. Without a network, a daemon takes the address of its way to a monitor.
  const isClient = outside.length > 0 && own.length === 0;
  const first = own[0]?.[0].address;
  const ends = isClient
    ? []
    : front.networks.length === 0 && first !== undefined
      ? nearest(facts, first)
      : endsIn(front);
  const unnamed = monitors.length > 0 ? [] : Object.values(MONITOR_PORTS);
  return [
    ...unnamed.flatMap((port) => between(ends, { ...about, purpose: MONITORS, port })),
    ...outside.flatMap(([from]) => [
      ...own.map(([to, port]) => ({ ...about, purpose: MONITORS, from, to, port })),
      ...ends.map((to) => ({ ...about, purpose: PUBLIC, from, to, ...ports })),
    ]),
    ...between(ends, { ...about, purpose: PUBLIC, ...ports }),
    ...between(endsIn(cluster), { ...about, purpose: 'Ceph cluster network traffic', ...ports }),
  ].filter(({ from, to }) => familyOf(from.address) === familyOf(to.address));
}

/** A server may be one of the nodes: its flows then need a way in too. */
export function serviceFlows(facts: Facts, services: Services): Flow[] {
  const toServers = serversOf(services).flatMap(({ host, isUsedBy, ...about }) =>
    addressOf(facts, host)
      .filter((address) => specialOf(address) === null)
      .flatMap((address) =>
        nearest(facts, address)
          .filter((from) => isUsedBy(from.node) && !isSame(from.address, address))
          .map((from): Flow => ({ ...about, from, to: endAt(facts, address) })),
      ),
  );
  const all = Map.groupBy(
    [...toServers, ...withinCeph(facts, services.ceph)],
    (flow) => `${flow.purpose} ${keyOf(flow)}`,
  );
  return [...all.values()].flatMap((same) => same.slice(0, 1));
}

/** Sentences about the servers whose flows are not known, because their names have no address. */
export function unresolvedServers(facts: Facts, services: Services): string[] {
  const unknown = serversOf(services).filter(({ host }) => addressOf(facts, host).length === 0);
  return [...Map.groupBy(unknown, ({ host }) => host)].map(
    ([host, [first]]) => `The rules were not checked for ${first?.purpose}: no address was found for ${host}.`,
  );
}
