/**
 * The QDevice of the bundled engine: a process outside of the cluster that has one vote and no data. It matters when exactly half
 * of the votes are together: the half that has the QDevice's vote goes on. This is "voting with witnesses" (Paris, 1986).
 *
 * The vote is given to a ring, not for a time: a half keeps it until its members are seen in a later ring. So no clock has to be
 * right, and neither a paused node nor a late answer can make two halves go on. The other half gets the vote only
 *   - when no member of the first one can still count on it, and
 *   - when one of its own nodes has everything that was written since halves wrote alone. Otherwise writes would be lost.
 * A QDevice that is new, or has lost its memory, votes after all nodes have been together once. So does one whose nodelist changed.
 *
 * Pure. The memory must be on stable storage before an answer that follows from it is sent.
 */
import { sameRing, type NodeId, type RingId } from '../totem/ids.ts';
import { isLaterRing } from './electorate.ts';
import type { QDeviceMatter } from './halves.ts';

/** A node asks in every ring, when the reports of all members were delivered to it: so all of them have left earlier rings. */
export interface QDeviceQuestion extends QDeviceMatter {
  readonly node: NodeId;
  /** The last ring in which the node's tree was in sync; null if it was in none since its engine started. */
  readonly synced: RingId | null;
  /** All nodes of corosync.conf. */
  readonly nodes: readonly NodeId[];
  /** The config_version that the cluster has confirmed. A file on trial may be rolled back, so its version does not count. */
  readonly version: number;
}

export type QDeviceAnswer =
  | { readonly votes: true }
  /**
   * `late`: the node is in a later ring by now. `outdated`: other nodes have a newer corosync.conf. `learning`: not all nodes have
   * been together since the witness is there. `taken`: the other half has the vote. `behind`: the other half may have written.
   */
  | { readonly votes: false; readonly because: 'late' | 'outdated' | 'learning' | 'minority' | 'taken' | 'behind' };

/** A half that got the vote. */
interface Half {
  readonly ring: RingId;
  readonly members: readonly NodeId[];
  /** Members that were not seen in a later ring: they may still count on the vote. */
  readonly holders: readonly NodeId[];
}

export interface QDeviceMemory {
  readonly version: number;
  readonly nodes: readonly NodeId[];
  /** Nodes that have everything that halves have written; null until all nodes have been together. */
  readonly current: readonly NodeId[] | null;
  /** The places at which halves have written last. */
  readonly last: RingId | null;
  readonly halves: readonly Half[];
}

export interface QDeviceState {
  /** Null for a QDevice that is new or has lost its disk. */
  readonly memory: QDeviceMemory | null;
  /** The latest ring of each node, and the one in which its tree was in sync. Not kept: every node asks anew. */
  readonly seen: ReadonlyMap<NodeId, { readonly ring: RingId; readonly synced: RingId | null }>;
}

export const startQDevice = (memory: QDeviceMemory | null): QDeviceState => ({ memory, seen: new Map() });

export function askQDevice(
  state: QDeviceState,
  question: QDeviceQuestion,
): { readonly state: QDeviceState; readonly answer: QDeviceAnswer } {
  const { members, node, ring, synced } = question;
  const known = state.seen.get(node);
  if (known !== undefined && isLaterRing(known.ring, ring)) return { state, answer: no('late') };
  if (state.memory !== null && isOutdated(question, state.memory)) return { state, answer: no('outdated') };
  const seen = new Map(state.seen);
  for (const member of members) {
    const before = seen.get(member);
    if (before === undefined || isLaterRing(ring, before.ring))
      seen.set(member, { ring, synced: before?.synced ?? null });
  }
  seen.set(node, { ring, synced });
  const { memory, answer } = decide(learn(remembered(state.memory, question), question, seen), question);
  return { state: { memory, seen }, answer };
}

const no = (because: Extract<QDeviceAnswer, { votes: false }>['because']): QDeviceAnswer => ({ votes: false, because });

const isSameList = (one: readonly NodeId[], other: readonly NodeId[]): boolean =>
  one.length === other.length && one.every((node) => other.includes(node));

/** When all nodes are together, no other one can have a newer file: a new node is about to get it, or it was rolled back. */
const isOutdated = ({ members, nodes, version }: QDeviceQuestion, memory: QDeviceMemory): boolean =>
  version < memory.version && !(isSameList(nodes, memory.nodes) && isSameList(nodes, members));

/** The memory for the question's nodelist, without holders that are in a later ring or were removed. */
function remembered(memory: QDeviceMemory | null, { members, nodes, ring, version }: QDeviceQuestion): QDeviceMemory {
  if (memory === null) return { version, nodes, current: null, last: null, halves: [] };
  // A removed node is never seen again. It loses the vote when all nodes of the cluster are together, and go on without it anyway.
  const isWhole = isSameList(nodes, members);
  const halves = memory.halves.flatMap((half): Half[] => {
    const holders = half.holders.filter((one) => (members.includes(one) ? !isLaterRing(ring, half.ring) : !isWhole));
    if (holders.length === half.holders.length) return [half];
    return holders.length === 0 ? [] : [{ ...half, holders }];
  });
  // A majority of the old nodelist need not share a node with half of the new one.
  return { ...memory, version, nodes, halves, current: isSameList(nodes, memory.nodes) ? memory.current : null };
}

/** A node whose tree is in sync in a ring since the last half wrote has all of it. */
function learn(
  memory: QDeviceMemory,
  { node, nodes, synced }: QDeviceQuestion,
  seen: QDeviceState['seen'],
): QDeviceMemory {
  if (synced === null) return memory;
  const { current, last } = memory;
  if (current === null) {
    const isWhole = nodes.every((one) => {
      const other = seen.get(one)?.synced ?? null;
      return other !== null && sameRing(other, synced);
    });
    return isWhole ? { ...memory, current: nodes } : memory;
  }
  const hasAll = !current.includes(node) && (last === null || !isLaterRing(last, synced));
  return hasAll ? { ...memory, current: [...current, node] } : memory;
}

function decide(
  memory: QDeviceMemory,
  { members, part, ring }: QDeviceQuestion,
): { readonly memory: QDeviceMemory; readonly answer: QDeviceAnswer } {
  const { current, halves } = memory;
  if (current === null) return { memory, answer: no('learning') };
  if (part === 'majority' || halves.some((half) => sameRing(half.ring, ring)))
    return { memory, answer: { votes: true } };
  if (part === 'minority') return { memory, answer: no('minority') };
  const shares = (nodes: readonly NodeId[]): boolean => nodes.some((node) => members.includes(node));
  if (halves.some((half) => !shares(half.members))) return { memory, answer: no('taken') };
  if (!shares(current)) return { memory, answer: no('behind') };
  const half = { ring, members, holders: members };
  const next = { ...memory, current: current.filter((node) => members.includes(node)), last: ring };
  return { memory: { ...next, halves: [...halves, half] }, answer: { votes: true } };
}
