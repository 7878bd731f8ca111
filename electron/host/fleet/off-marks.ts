/**
 * Stores which nodes are off on purpose: off-nodes.json in the settings directory. Pacemaker has no shared file system, and a mark must
 * not need quorum, so the cluster does not store it. An older release leaves this file alone.
 */
import * as z from 'zod';
import { isMarkOf } from '../../../agent/core/health/cluster/off-nodes.ts';
import type { Inferred } from '../../../agent/core/inferred.ts';
import { messageOf } from '../../../agent/core/result.ts';
import type { ClusterMember, ClusterState } from '../api.ts';
import { decodeJson } from '../stores/formats.ts';
import { examineStore, readStore, updateStore, type Store } from '../stores/store.ts';

const VERSION = 1;

/** A node that is still online this long after it was marked loses its mark, which would otherwise hide a later crash. */
const SHUTDOWN_MS = 60 * 60_000;

const record = z.object({
  cluster: z.string(),
  nodeId: z.number().int(),
  addresses: z.array(z.string()).readonly(),
  sinceMs: z.number(),
  /** `leaving`: the node was marked while it was online. `ended`: the mark is gone, but the node still lacks a change. */
  state: z.enum(['leaving', 'off', 'ended']),
  version: z.number(),
  isDemo: z.literal(true).optional(),
});
const file = z.object({ version: z.literal(VERSION), nodes: z.array(record) });

export const OFF_NODES: Store<z.infer<typeof file>> = {
  name: 'off-nodes.json',
  loss: 'Nodes that you have marked as off may be reported as failed.',
  decode: decodeJson(file, VERSION),
};

export type OffRecord = Inferred<typeof record>;

type Cluster = Pick<ClusterState, 'adopted' | 'configVersion' | 'members' | 'name' | 'quorum' | 'reportedBy'>;

/** The cluster may be shown as a member with an old file reports it. */
export const newestVersionOf = ({ configVersion, members }: Cluster): number =>
  Math.max(configVersion, ...members.map(({ runningVersion }) => runningVersion ?? 0));

/** Tells whether a node has missed an apply that left the file without a config_version. */
type LacksChange = (known: OffRecord) => boolean;

/** Returns the record as it is after this view of its node, or null when it is no longer needed. */
function followRecord(
  known: OffRecord,
  cluster: Cluster,
  member: ClusterMember,
  nowMs: number,
  lacksChange: LacksChange,
): OffRecord | null {
  if (cluster.reportedBy === null) return known;
  const newest = newestVersionOf(cluster);
  // Our agent fetches a missed change by itself.
  const isCurrent =
    cluster.adopted === null ||
    (newest === 0 ? !lacksChange(known) : known.version >= newest || member.runningVersion === newest);
  if (known.state === 'ended') return isCurrent ? null : known;
  if (member.state === 'absent')
    return known.state === 'leaving' && member.offMark?.isOff === true ? { ...known, state: 'off' } : known;
  if (known.state === 'off') return isCurrent ? null : { ...known, state: 'ended' };
  if (nowMs - known.sinceMs > SHUTDOWN_MS) return null;
  const version = member.runningVersion ?? newest;
  return version === known.version ? known : { ...known, version };
}

const isSameNode = (a: OffRecord, b: OffRecord): boolean =>
  isMarkOf(a, b.cluster, { nodeId: b.nodeId, addresses: b.addresses.map((address) => ({ address })) });

export class OffMarks {
  readonly #directory: string;
  readonly #warn: (message: string) => void;
  #records: readonly OffRecord[];

  constructor(directory: string, warn: (message: string) => void) {
    this.#directory = directory;
    this.#warn = warn;
    this.#records = readStore(directory, OFF_NODES).value?.nodes ?? [];
  }

  /** Takes what another process has saved since. A damaged file changes nothing. */
  reload(): void {
    const { fault, value } = examineStore(this.#directory, OFF_NODES);
    if (fault === null) this.#records = value?.nodes ?? [];
  }

  get isEmpty(): boolean {
    return this.#records.length === 0;
  }

  /** The marks that are in effect. */
  list(): OffRecord[] {
    return this.#records.filter(({ state }) => state !== 'ended');
  }

  find(cluster: Pick<Cluster, 'name'>, member: ClusterMember): OffRecord | undefined {
    return this.#records.find((known) => isMarkOf(known, cluster.name, member));
  }

  /** Replaces the record of one node, and keeps those that another running app has saved. Throws a sentence, and then nothing has changed. */
  replace(known: OffRecord, next: OffRecord | null): void {
    const change = (records: readonly OffRecord[]): OffRecord[] => [
      ...records.filter((other) => !isSameNode(other, known)),
      ...(next === null ? [] : [next]),
    ];
    if (known.isDemo !== true)
      updateStore(this.#directory, OFF_NODES, ({ value }) => ({ version: VERSION, nodes: change(value?.nodes ?? []) }));
    this.#records = change(this.#records);
  }

  /** Ends the marks of the nodes that have returned or were removed. Returns whether anything has changed. */
  follow(clusters: readonly Cluster[], nowMs: number, lacksChange: LacksChange = () => false): boolean {
    const before = this.#records;
    for (const known of before) {
      const next = followIn(known, clusters, nowMs, lacksChange);
      if (next === known) continue;
      try {
        this.replace(known, next);
      } catch (error) {
        // A mark must end even if the disk is full.
        this.#records = this.#records.flatMap((other) => (other === known ? (next ?? []) : other));
        this.#warn(messageOf(error));
      }
    }
    return this.#records !== before;
  }
}

function followIn(
  known: OffRecord,
  clusters: readonly Cluster[],
  nowMs: number,
  lacksChange: LacksChange,
): OffRecord | null {
  const named = clusters.filter(({ name }) => name === known.cluster);
  for (const cluster of named) {
    const member = cluster.members.find((candidate) => isMarkOf(known, cluster.name, candidate));
    if (member !== undefined) return followRecord(known, cluster, member, nowMs, lacksChange);
  }
  // A cluster of the same name may be another one, whose hosts have connected first. So the record of a removed node stays: it
  // matches no node, and ends when a new one with the same ID and address joins.
  return known;
}
