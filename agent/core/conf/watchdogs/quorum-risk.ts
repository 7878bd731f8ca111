/** Decides whether a change of corosync.conf may cost the quorum, even for a moment, and even if it goes wrong. Pure. */
import { qdeviceVotesOf } from '../../quorum/failures.ts';
import { cmapOf } from '../cmap.ts';
import { effectiveTimers } from '../defaults.ts';
import type { KnownRing } from '../facts.ts';
import { model, type CorosyncConf } from '../model.ts';
import { parse } from '../syntax.ts';

export interface ConfStep {
  readonly before: string;
  readonly after: string;
  /** Corosync restarts for it. */
  readonly restarts: boolean;
}

export type Ring = Pick<KnownRing, 'members' | 'quorum'>;

/** Keys that cannot part the nodes, and keys that are judged by their effect below. Every other key counts as a risk. */
const JUDGED =
  /^(logging\.|uidgid\.|nodelist\.|quorum\.(device\.|provider$|two_node$|expected_votes$)|totem\.(config_version|token|token_coefficient|token_warning|consensus)$)/;
/** Corosync's default. A busy node may miss a shorter one. */
const SAFE_TOKEN_MS = 3000;

/** Returns the reason as a clause, or null when quorum holds. */
export function quorumRisk(ring: Ring, { after, before, restarts }: ConfStep): string | null {
  if (restarts) return 'Corosync restarts';
  const old = parse(before);
  const next = parse(after);
  const oldConf = model(old);
  const nextConf = model(next);
  const oldKeys = cmapOf(old);
  const nextKeys = cmapOf(next);
  const changed = [...new Set([...oldKeys.keys(), ...nextKeys.keys()])].filter(
    (key) => oldKeys.get(key) !== nextKeys.get(key),
  );
  const used = new Set(oldConf.nodelist.flatMap(({ addresses }) => addresses.map(({ link }) => link)));
  const isOfNewLink = (key: string): boolean => {
    const link = /^totem\.interface\.(\d+)\./.exec(key)?.[1];
    return link !== undefined && !used.has(Number(link));
  };
  const risky = changed.find((key) => !JUDGED.test(key) && !isOfNewLink(key));
  if (risky !== undefined) return `${risky} changes`;
  const oldTimers = effectiveTimers(old);
  const nextTimers = effectiveTimers(next);
  for (const timer of ['token', 'consensus'] as const)
    if (nextTimers[timer] < Math.min(oldTimers[timer], SAFE_TOKEN_MS))
      return `the ${timer} timeout falls below ${SAFE_TOKEN_MS} ms`;
  const keepsQDevice = !changed.some((key) => key.startsWith('quorum.device.'));
  return lostAddress(ring, oldConf, nextConf) ?? lostVotes(ring, oldConf, nextConf, keepsQDevice);
}

const inRing = ({ members }: Ring): number[] => members.flatMap((one) => (one.state === 'member' ? [one.nodeId] : []));

function lostAddress(ring: Ring, old: CorosyncConf, next: CorosyncConf): string | null {
  for (const { addresses, name, nodeId } of old.nodelist) {
    const kept = next.nodelist.find((one) => one.nodeId === nodeId)?.addresses;
    if (kept === undefined || !inRing(ring).includes(nodeId ?? 0)) continue;
    const lost = addresses.find(
      ({ address, link }) => !kept.some((one) => one.link === link && one.address === address),
    );
    if (lost !== undefined)
      return `the address of ${name ?? `node ${nodeId}`} on link ${lost.link} is removed or changed`;
  }
  return null;
}

/** A node that joins and a QDevice that changes may fail to vote. two_node does not help: sbd wants both nodes (sbd-cluster.c). */
function lostVotes(ring: Ring, old: CorosyncConf, next: CorosyncConf, keepsQDevice: boolean): string | null {
  const votesIn = ({ nodelist, quorum }: CorosyncConf): string =>
    JSON.stringify([nodelist.map(({ nodeId, votes }) => [nodeId, votes]), quorum]);
  if (keepsQDevice && votesIn(old) === votesIn(next)) return null;
  const staying = inRing(ring).filter((id) => next.nodelist.some(({ nodeId }) => nodeId === id));
  // Nodes leave while the old file still counts.
  const leaves = staying.length < inRing(ring).length;
  return (leaves ? lacking(ring, old, staying, true) : null) ?? lacking(ring, next, staying, keepsQDevice);
}

function lacking(ring: Ring, conf: CorosyncConf, nodes: readonly number[], withQDevice: boolean): string | null {
  const sum = (some: CorosyncConf['nodelist']): number => some.reduce((total, { votes }) => total + votes, 0);
  const deviceVotes = conf.quorum.device?.votes ?? 0;
  const needed = Math.floor(Math.max(conf.quorum.expectedVotes ?? 0, sum(conf.nodelist) + deviceVotes) / 2) + 1;
  const sure =
    sum(conf.nodelist.filter(({ nodeId }) => nodes.includes(nodeId ?? 0))) +
    (withQDevice ? Math.min(deviceVotes, qdeviceVotes(ring, nodes)) : 0);
  return sure >= needed
    ? null
    : `${needed} votes are needed for quorum, but only ${sure} ${sure === 1 ? 'is' : 'are'} guaranteed`;
}

/** The votes that the QDevice gives to each of these nodes now. */
function qdeviceVotes({ members, quorum }: Ring, nodes: readonly number[]): number {
  const ring = members.filter(({ state }) => state === 'member');
  const rest = ring.filter(({ nodeId }) => nodes.includes(nodeId));
  return Math.max(0, qdeviceVotesOf(rest, ring, quorum, 'corosync'));
}

/** The same question for a restart of Corosync on one node. */
export function restartRisk(ring: Ring, conf: string, nodeId: number): string | null {
  const others = inRing(ring).filter((id) => id !== nodeId);
  return others.length === 0 || !ring.quorum.quorate ? null : lacking(ring, model(parse(conf)), others, true);
}
