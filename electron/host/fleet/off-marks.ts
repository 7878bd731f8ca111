/**
 * Stores which nodes are off on purpose: off-nodes.json in the settings directory. Pacemaker has no shared file system, and a mark must
 * not need quorum, so the cluster does not store it. An older release leaves this file alone.
 */
import { renameSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';
import { isMarkOf } from '../../../agent/core/health/cluster/off-nodes.ts';
import type { Inferred } from '../../../agent/core/inferred.ts';
import { messageOf } from '../../../agent/core/result.ts';
import { readFileOrNull } from '../../../agent/os/durable-file.ts';
import type { ClusterMember, ClusterState } from '../api.ts';
import { writeSettings } from '../settings.ts';

const FILE = 'off-nodes.json';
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
  readonly #putsAside: boolean;
  #records: readonly OffRecord[];

  /** `putsAside`: a file that cannot be read is renamed. */
  constructor(directory: string, warn: (message: string) => void, putsAside = true) {
    this.#putsAside = putsAside;
    this.#directory = directory;
    this.#warn = warn;
    this.#records = this.#load();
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
      writeSettings(this.#directory, FILE, () => ({ version: VERSION, nodes: change(this.#load()) }));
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

  #load(): readonly OffRecord[] {
    const path = join(this.#directory, FILE);
    try {
      const text = readFileOrNull(path)?.toString('utf8');
      if (text === undefined) return [];
      const nodes = readRecords(text);
      if (nodes !== null) return nodes;
      if (!this.#putsAside) throw new Error('it is damaged, or from a newer version');
      const aside = `${path}.unreadable-${Date.now()}`;
      renameSync(path, aside);
      this.#warn(`${path} is damaged, or from a newer version. It is kept as ${aside}, and no node is marked as off.`);
    } catch (error) {
      this.#warn(`${path} cannot be read: ${messageOf(error)}`);
    }
    return [];
  }
}

function readRecords(text: string): readonly OffRecord[] | null {
  try {
    return file.parse(JSON.parse(text)).nodes;
  } catch {
    return null;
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
