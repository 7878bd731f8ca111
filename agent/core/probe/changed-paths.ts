/** The paths that a new corosync.conf adds or changes, and the loss of quorum that follows when they are blocked. Pure. */
import { isLinkDown } from '../conf/consequences/link-faults.ts';
import type { KnownRing } from '../conf/facts.ts';
import { plainAddress } from '../conf/index.ts';
import { listed } from '../conf/named-node.ts';
import { modelOf } from '../conf/read-model.ts';
import { quorumWithout, type Reader } from '../conf/voting.ts';
import type { ProbeResult } from '../health/network/facts.ts';
import type { NetworkFinding } from '../health/network/rules.ts';
import type { Check } from '../procedure.ts';
import { connectedParts } from '../quorum/part-after.ts';
import { enginePorts } from './plan.ts';

export interface PathKey {
  readonly from: number;
  readonly to: number;
  readonly link: number;
}

export interface LinkChange {
  readonly running: string;
  readonly conf: string;
  readonly ring: KnownRing;
  readonly reader: Reader;
}

/** The address and the port of each node on each link, by `NODEID LINK`. */
function mapEndpoints(conf: string): Map<string, string> {
  const getPort = enginePorts(conf);
  return new Map(
    modelOf(conf).nodelist.flatMap(({ nodeId, addresses }) =>
      addresses.map(({ link, address }) => [`${nodeId ?? 0} ${link}`, `${plainAddress(address)} ${getPort(link)}`]),
    ),
  );
}

/** Returns a function that tells whether a node gets another address or port on a link. */
export function compareEndpoints(running: string, conf: string): (nodeId: number, link: number) => boolean {
  const before = mapEndpoints(running);
  const after = mapEndpoints(conf);
  return (nodeId, link) => before.get(`${nodeId} ${link}`) !== after.get(`${nodeId} ${link}`);
}

const isSamePath = (a: PathKey, b: PathKey): boolean => a.from === b.from && a.to === b.to && a.link === b.link;

/** Returns a function that tells whether repeated tests have found the cluster's port closed on a path. */
export function findBlockedPaths(
  { cells }: ProbeResult,
  findings: readonly NetworkFinding[],
): (path: PathKey) => boolean {
  const faulty = findings
    .filter(({ id, severity }) => severity === 'error' && (id === 'no-packets' || id === 'engine-port'))
    .flatMap((found) => found.cells);
  const closed = cells.filter((cell) => cell.reachesEngine === false && faulty.some((path) => isSamePath(path, cell)));
  return (path) => closed.some((cell) => isSamePath(cell, path));
}

/** The pairs of online nodes that have no working link with the new file, because of a blocked path. */
function findCutPairs(
  { conf, ring, running }: LinkChange,
  isBlocked: (path: PathKey) => boolean,
): { online: number[]; cut: (readonly [number, number])[] } {
  const isChanged = compareEndpoints(running, conf);
  const linksOf = new Map(modelOf(conf).nodelist.map((node) => [node.nodeId, node.addresses.map(({ link }) => link)]));
  const online = ring.members.flatMap(({ nodeId, state }) => (state === 'member' && linksOf.has(nodeId) ? nodeId : []));
  const isCut = (from: number, to: number): boolean => {
    const shared = linksOf.get(from)?.filter((link) => linksOf.get(to)?.includes(link)) ?? [];
    const changed = shared.filter((link) => isChanged(from, link) || isChanged(to, link));
    // A link needs both directions.
    const fails = (link: number): boolean =>
      changed.includes(link)
        ? isBlocked({ from, to, link }) || isBlocked({ from: to, to: from, link })
        : isLinkDown(ring, from, to, link);
    return changed.length > 0 && shared.every(fails);
  };
  const pairs = online.flatMap((from, index) => online.slice(index + 1).map((to) => [from, to] as const));
  return { online, cut: pairs.filter(([from, to]) => isCut(from, to)) };
}

/** Two online nodes would be connected only by links that the change adds or changes. */
export const dependsOnChangedPaths = (change: LinkChange): boolean => findCutPairs(change, () => true).cut.length > 0;

/**
 * A sentence on the harm that the blocked paths would do; null when all online nodes stay connected. One pair without a link is
 * enough: Corosync does not relay packets, so it drops one of the two nodes or never forms a stable membership.
 */
function predictQuorumLoss(change: LinkChange, isBlocked: (path: PathKey) => boolean): string | null {
  const { conf, reader, ring } = change;
  const { cut, online } = findCutPairs(change, isBlocked);
  const [first] = cut;
  if (first === undefined) return null;
  const nameAll = (ids: readonly number[]): string =>
    listed(ids.map((id) => ring.members.find(({ nodeId }) => nodeId === id)?.name ?? `node ${id}`));
  const parts = connectedParts(online, (a, b) => !cut.some((pair) => pair.includes(a) && pair.includes(b)));
  const all = modelOf(conf).nodelist.flatMap(({ nodeId }) => nodeId ?? []);
  const keepsQuorum = (part: readonly number[]): boolean => {
    const others = all.filter((id) => !part.includes(id));
    return quorumWithout(conf, others, reader).quorate;
  };
  const losing = parts.filter((part) => !keepsQuorum(part)).flat();
  // With two_node or a QDevice, fencing or the QDevice decides which part goes on.
  const harm =
    parts.length === 1
      ? `${nameAll(first)} would have no working link, and one of them would drop out of the cluster`
      : losing.length === 0
        ? 'the nodes would lose contact, and the cluster would split'
        : losing.length === online.length
          ? 'the nodes would lose contact, and the cluster would lose quorum'
          : `${nameAll(losing)} would be cut off and lose quorum`;
  return `The network test shows that with this change ${harm}.`;
}

export interface LinkVerdict {
  readonly warnings: readonly string[];
  readonly quorumLoss?: string;
}

export function evaluateLinkTest(
  change: LinkChange,
  checks: readonly Pick<Check, 'detail' | 'state'>[],
  isBlocked: (path: PathKey) => boolean,
): LinkVerdict {
  const quorumLoss = predictQuorumLoss(change, isBlocked);
  return {
    warnings: checks.flatMap(({ detail, state }) => (state === 'pass' ? [] : `Network test: ${detail}`)),
    ...(quorumLoss !== null && { quorumLoss }),
  };
}

export const withLinkVerdict = <Plan extends LinkVerdict>(plan: Plan, verdict: LinkVerdict): Plan => ({
  ...plan,
  ...verdict,
  warnings: [...verdict.warnings, ...plan.warnings],
});

/** The refusal of a command that lacks its flag. */
export const refuseQuorumLoss = (quorumLoss: string): string =>
  `${quorumLoss} Open the blocked path, or correct the file. To test the rollback on purpose, apply with --allow-quorum-loss.`;
