/**
 * Clusters that do not exist, for pictures of states and sizes that this machine cannot run. The reports of their nodes are
 * invented; everything that the app derives from them is real. serve-invented.ts shows them in the real page.
 */
import { newConf } from '../../agent/core/conf/index.ts';
import { observeAgent } from '../../agent/core/health/observation/from-agent.ts';
import { absent, known as knownFact, type Observation } from '../../agent/core/health/observation/observation.ts';
import type { Cabling } from '../../agent/core/health/topology/cabling.ts';
import type { NodeReport } from '../../agent/rpc/api.ts';
import { nodeId } from '../../agent/core/totem/ids.ts';
import type {
  ClusterMark,
  ConnectionState,
  EngineKind,
  HostAddress,
  ClusterState,
  ClusterView,
  HostView,
  Snapshot,
} from '../../electron/host/api.ts';
import { capabilitiesOf } from '../../electron/host/drivers/capabilities.ts';
import { driverOf } from '../../electron/host/drivers/pick-driver.ts';
import { emptyClusters } from '../../electron/host/fleet/clusters.ts';
import { shownReport } from '../../electron/host/fleet/shown-report.ts';

export interface InventedCluster {
  readonly name: string;
  readonly nodes: number;
  /** `pve` gives pve1, pve2, ... */
  readonly prefix?: string;
  /** Numbers of nodes that are switched off. */
  readonly off?: readonly number[];
  /** Numbers of nodes that SSH reaches but the ring does not: an island of their own. */
  readonly apart?: readonly number[];
  /** Numbers of nodes in standby. */
  readonly maintenance?: readonly number[];
  /** Numbers of nodes whose /etc/pve is dead. */
  readonly withoutFiles?: readonly number[];
  /** Numbers of nodes that run the former corosync.conf. */
  readonly behind?: readonly number[];
  /** Numbers of nodes whose second link is down. */
  readonly brokenLink?: readonly number[];
  /** Numbers of two nodes that have no link to each other, and of the node that forwards their packets. */
  readonly detour?: { readonly between: readonly [number, number]; readonly through: number };
  /** The network devices of each node. With them, the nodes also report their corosync.conf. */
  readonly cabling?: (node: number) => Cabling;
  readonly mark?: ClusterMark;
  readonly engine?: EngineKind;
  /** Every node reports this in addition, for instance an open apply or a rejected corosync.conf. */
  readonly report?: Partial<NodeReport>;
  /** Numbers other measurements, for a cluster that is shown again and again. */
  readonly round?: number;
  /** The nodes have neither our agent nor /etc/pve. */
  readonly isPlain?: boolean;
}

const VERSION = 14;
/** The time at which the nodes that are off left the ring. */
export const LEFT_MS = Date.now() - 125_000;

const range = (length: number): number[] => Array.from({ length }, (_, index) => index + 1);
const addressOf = (node: number, link: number): string => `10.10.${10 + link * 10}.${node}`;

export function inventedReport(cluster: InventedCluster, self: number): NodeReport {
  const {
    name,
    nodes,
    prefix = 'pve',
    off = [],
    apart = [],
    withoutFiles = [],
    behind = [],
    brokenLink = [],
    detour = null,
    round = 0,
    engine = 'corosync',
    report = {},
  } = cluster;
  const isApart = apart.includes(self);
  const ring = range(nodes).filter((node) => !off.includes(node) && apart.includes(node) === isApart);
  const quorum = Math.floor(nodes / 2) + 1;
  const quorate = ring.length >= quorum;
  const version = behind.includes(self) ? VERSION - 1 : VERSION;
  const hasFiles = !withoutFiles.includes(self);
  return {
    hostname: `${prefix}${self}`,
    agentVersion: '0.1.0',
    os: 'Debian GNU/Linux 12',
    supervision: 'systemd',
    clockMs: Date.now(),
    addresses: [0, 1].map((link) => ({
      interface: `eth${link}`,
      address: addressOf(self, link),
      prefix: 24,
      family: 4,
    })),
    services: [
      { name: 'engine', state: 'running', pid: 812, restarts: 0, reason: null },
      {
        name: 'pmxcfs',
        state: hasFiles ? 'running' : 'failed',
        pid: hasFiles ? 815 : null,
        restarts: 0,
        reason: hasFiles ? null : 'it was killed by signal 9',
      },
    ],
    engine: {
      engine,
      state: { kind: 'operational' },
      clusterName: name,
      configVersion: version,
      transport: 'knet',
      port: 5405,
      localNode: nodeId(self),
      ringId: { representative: nodeId(ring[0] ?? self), sequence: isApart ? 240 : 244 },
      members: range(nodes).map((node) => ({
        nodeId: nodeId(node),
        name: `${prefix}${node}`,
        votes: 1,
        addresses: [0, 1].map((link) => ({ link, address: addressOf(node, link) })),
        state: ring.includes(node) ? 'member' : 'absent',
        local: node === self,
        ...(!ring.includes(node) && {
          left: { atMs: LEFT_MS, reason: off.includes(node) ? 'it stopped answering' : 'no packet arrives from it' },
        }),
      })),
      links: range(nodes)
        .filter((node) => node !== self)
        .flatMap((node) =>
          [0, 1].map((link) => {
            const connected =
              ring.includes(node) &&
              !(link === 1 && (brokenLink.includes(node) || brokenLink.includes(self))) &&
              !(detour?.between.includes(node) === true && detour.between.includes(self));
            return {
              link,
              peer: nodeId(node),
              address: addressOf(node, link),
              connected,
              state: connected ? ('up' as const) : ('down' as const),
              since: connected ? null : LEFT_MS,
              latencyUs: connected ? 180 + ((node * 37 + self * 53 + round * 17) % 260) : null,
              mtu: 1500,
              failures: connected ? 0 : 1,
            };
          }),
        ),
      ...(detour !== null && {
        detours: [
          {
            from: nodeId(detour.between[0]),
            to: nodeId(detour.between[1]),
            through: nodeId(detour.through),
          },
        ],
      }),
      quorum: {
        quorate,
        expectedVotes: nodes,
        highestExpected: nodes,
        totalVotes: ring.length,
        quorum,
        flags: quorate ? ['Quorate'] : [],
      },
    },
    fileSystem: hasFiles
      ? {
          mode: 'cluster',
          pid: 815,
          mount: { kind: 'mounted', at: '/etc/pve' },
          writability: quorate
            ? { kind: 'writable' }
            : { kind: 'read-only', reason: 'This part of the cluster has no quorum.' },
          synced: true,
          version: { epoch: 3, index: 1204 },
          entries: 214,
          bytes: 310_000,
          limits: { entries: 262_144, bytes: 134_217_728 },
        }
      : null,
    localConfigVersion: version,
    leftCluster: null,
    rejectedConf: null,
    apply: null,
    load: {
      cpu: (((self + round) * 29) % 83) / 100,
      memoryUsed: (((self * 37 + round) % 71) + 9) * 1e9,
      memoryTotal: 100e9,
    },
    guests: range(nodes).map((node) => ({ node: `${prefix}${node}`, guests: (node * 3) % 8 })),
    ...report,
  };
}

function observe({ cabling, isPlain, name }: InventedCluster, report: NodeReport, node: number): Observation {
  const observation = { ...observeAgent(report, report.clockMs), ...(isPlain && { agent: absent(report.clockMs) }) };
  if (cabling === undefined) return observation;
  const nodes = (report.engine?.members ?? []).map((member) => ({ ...member, name: member.name ?? '' }));
  const text = newConf({ clusterName: name, transport: 'knet', secauth: 'on', nodes });
  const diskConf = knownFact(text.replace('config_version: 1', `config_version: ${VERSION}`), report.clockMs);
  return { ...observation, diskConf, cabling: knownFact(cabling(node), report.clockMs) };
}

/** The observations of the reachable nodes behind each invented view, for the calls that read them. */
export const observationsOf = new WeakMap<ClusterState['members'], readonly Observation[]>();

/** All state of the page for these clusters, with `free` hosts that are in none. */
export function inventedSnapshot(clusters: readonly InventedCluster[], free = 1): Snapshot {
  const entry = (name: string, address: string): HostAddress => ({
    name,
    address,
    port: 22,
    user: 'root',
    identityFile: null,
  });
  const hosts = clusters.flatMap((cluster) =>
    range(cluster.nodes).map((node) => {
      const isOff = cluster.off?.includes(node) === true;
      const connection: ConnectionState = isOff
        ? { kind: 'unreachable', reason: 'The connection was refused.', sinceMs: LEFT_MS, refused: true }
        : { kind: 'connected' };
      const name = `${cluster.prefix ?? 'pve'}${node}`;
      // A host that is off has a report from before.
      const report = inventedReport({ ...cluster, off: (cluster.off ?? []).filter((one) => one !== node) }, node);
      const shown = isOff ? report : inventedReport(cluster, node);
      const maintenanceMs = cluster.maintenance?.includes(node) === true ? LEFT_MS - 300_000 : null;
      return {
        id: `${cluster.name}-${node}`,
        host: entry(name, addressOf(node, 0)),
        connection,
        report: shown,
        observation: observe(cluster, shown, node),
        maintenanceMs,
      };
    }),
  );
  const known = emptyClusters();
  const views = known.update(
    hosts.map(({ id, connection, observation, report }) => ({
      observation,
      hostId: id,
      reachable: connection.kind === 'connected',
      lab: false,
      report,
      reportedMs: Date.now(),
      heardMs: connection.kind === 'unreachable' ? connection.sinceMs : Date.now(),
    })),
    hosts.map(({ id, host, connection, maintenanceMs }) => ({ id, address: host.address, connection, maintenanceMs })),
    Date.now(),
  );
  for (const { id, members } of views) {
    const reachable = hosts.filter((host) => known.clusterOf(host.id) === id && host.connection.kind === 'connected');
    observationsOf.set(
      members,
      reachable.map(({ observation }) => observation),
    );
  }
  const rest = { leftCluster: false, adopted: null, foreign: null, lab: false };
  return {
    version: '0.1.0',
    shell: 'browser',
    hosts: [
      ...hosts.map(({ maintenanceMs: _, observation: __, ...host }): HostView => ({
        ...host,
        ...rest,
        agent: { kind: 'running', version: '0.1.0' },
        clusterId: known.clusterOf(host.id),
        report: shownReport(host.report),
      })),
      ...range(free).map((number): HostView => ({
        id: `free-${number}`,
        host: entry(`spare${number}`, `10.10.10.${200 + number}`),
        clusterId: null,
        ...rest,
        connection: { kind: 'connected' },
        agent: { kind: 'absent' },
        report: null,
      })),
    ],
    clusters: views.map(withCapabilities),
    operations: [],
    networkTests: [],
    lab: null,
    canRemember: true,
    marks: Object.fromEntries(clusters.flatMap(({ name, mark }) => (mark === undefined ? [] : [[name, mark]]))),
  };
}

export const withCapabilities = (cluster: ClusterState): ClusterView => ({
  ...cluster,
  capabilities: capabilitiesOf(driverOf(cluster)),
});
