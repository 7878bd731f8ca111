/**
 * The links from knet's statistics (cmap_keys(8), stats.knet.nodeX.linkY). With udp and udpu Corosync has one link and no
 * statistics, so none is shown.
 */
import type { LinkStatus } from '../../core/engine/engine.ts';
import type { EngineNode } from '../../core/engine/settings.ts';
import type { NodeId } from '../../core/totem/ids.ts';
import type { LinkReading } from '../../core/health/link-history/reading.ts';

const FIELDS = ['enabled', 'connected', 'latency_ave', 'latency_samples', 'mtu', 'down_count'] as const;
type Field = (typeof FIELDS)[number];

const keyOf = (node: NodeId, link: number, field: Field): string => `stats.knet.node${node}.link${link}.${field}`;

/** The keys to read for the links between this node and the others. */
export const linkKeys = (nodes: readonly EngineNode[], self: NodeId): string[] =>
  pathsOf(nodes, self).flatMap(({ peer, link }) => FIELDS.map((field) => keyOf(peer, link, field)));

/** The keys whose changes Corosync reports. It compares them about every 1.5 seconds (exec/main.c). */
export const trackedLinkKeys = (nodes: readonly EngineNode[], self: NodeId): string[] =>
  pathsOf(nodes, self).flatMap(({ peer, link }) => [keyOf(peer, link, 'connected'), keyOf(peer, link, 'mtu')]);

/**
 * `values`: the existing keys of `linkKeys`. `before`: the last result. `now`: milliseconds since 1970. Corosync does not
 * tell since when a link is in its state, so `since` is known only for changes seen here.
 */
export function linkStatuses(
  nodes: readonly EngineNode[],
  self: NodeId,
  values: ReadonlyMap<string, string>,
  before: readonly LinkStatus[],
  now: number,
): LinkStatus[] {
  return pathsOf(nodes, self).flatMap(({ peer, link, address }): LinkStatus[] => {
    const value = (field: Field): number | null => {
      const text = values.get(keyOf(peer, link, field));
      return text === undefined ? null : Number(text);
    };
    const up = value('connected');
    if (up === null) return [];
    const connected = up === 1;
    const measured = (value('latency_samples') ?? 0) > 0;
    const downs = value('down_count') ?? 0;
    // A link without samples was never up.
    const state = connected ? 'up' : measured || downs > 0 ? 'down' : 'untested';
    const last = before.find((one) => one.peer === peer && one.link === link);
    return [
      {
        link,
        peer,
        address,
        connected,
        state,
        failures: failuresOf(downs),
        since: last === undefined ? null : last.state === state ? last.since : now,
        latencyUs: measured ? value('latency_ave') : null,
        mtu: value('mtu') || null,
      },
    ];
  });
}

/** A link that was down before its peer joined has an unknown state until it is read again. */
export const withUntestedLinks = (links: readonly LinkStatus[], peers: readonly NodeId[]): LinkStatus[] =>
  links.map((link) => (link.state === 'down' && peers.includes(link.peer) ? { ...link, state: 'untested' } : link));

/** knet counts the beginning of a link as its first failure. */
const failuresOf = (downCount: number): number => Math.max(0, downCount - 1);

function pathsOf(nodes: readonly EngineNode[], self: NodeId) {
  return nodes
    .filter((node) => node.nodeId !== self)
    .flatMap(({ nodeId, addresses }) => addresses.map(({ link, address }) => ({ peer: nodeId, link, address })));
}

const RETRANSMITS = 'stats.srp.mcast_retx';

/**
 * Names the counters of knet's links and of the ring (cmap_keys(7)), for the history of links and the metrics.
 * `keys` are those of the links' status.
 */
export const counterKeys = (keys: readonly string[]): string[] => [
  RETRANSMITS,
  ...keys
    .filter((key) => key.endsWith('.connected'))
    .flatMap((key) => ['tx_ping_packets', 'rx_pong_packets'].map((name) => key.replace(/connected$/, name))),
];

export const linkReading = (links: readonly LinkStatus[], values: ReadonlyMap<string, string>): LinkReading => ({
  retransmits: values.has(RETRANSMITS) ? Number(values.get(RETRANSMITS)) : null,
  paths: links.map(({ connected, latencyUs, link, peer }) => {
    const value = (name: string): number => Number(values.get(`stats.knet.node${peer}.link${link}.${name}`) ?? 0);
    const failures = failuresOf(value('down_count'));
    const counts = { probes: value('tx_ping_packets'), answers: value('rx_pong_packets'), failures };
    return { peer, link, latencyUs: connected ? latencyUs : null, meanOf: value('latency_samples'), counts };
  }),
});
