/**
 * What a state records about its own past, so that two states can be ranked after a split (choose-leader.ts): when its files last
 * changed, where a forced quorum branched off, and whether the administrator chose it. It is stored when an epoch begins, so a write
 * costs nothing more. Members take it over from the leader's summary. README.md explains the rules.
 */
import { isMajority } from '../quorum/majority.ts';
import { count, flag, list, record, u32, type Codec } from '../totem/bytes.ts';
import { versionCodec } from '../tree/codec.ts';
import type { Version } from '../tree/types.ts';

/** The newest operation of one node that a state contains. */
export interface LastOperation {
  readonly node: number;
  readonly session: number;
  readonly counter: number;
}

/** How far a state has got within the epochs of a real majority. */
export interface Progress {
  readonly version: Version;
  /** Up to this index another member had the same history (replica.ts). */
  readonly confirmed: number;
}

/** The files of a state, and a position since which they have not changed. */
export interface FilesMark {
  /** See files-digest.ts. */
  readonly digest: number;
  readonly version: Version;
  /** The operations up to `version`. Unlike an index, they also identify a history that ended after a gap. */
  readonly operations: readonly LastOperation[];
}

/** The files with which a forced epoch began. */
interface Fork {
  readonly digest: number;
  /** The operations of the real majority that the state had then. Empty if the epoch before was forced too. */
  readonly operations: readonly LastOperation[];
}

export interface VoteTable {
  readonly nodes: readonly { readonly node: number; readonly votes: number }[];
  /** The votes of the QDevice. */
  readonly device: number;
}

/** The state when quorum was forced. */
interface ForcedStart extends Progress {
  readonly digest: number;
  /** The votes in the tree's corosync.conf. Votes that are changed later do not make a real majority. */
  readonly votes: VoteTable;
  /** The database was restored from a backup or was new, so it lacks writes that were acknowledged long before. */
  readonly wasRestored: boolean;
}

export interface Provenance {
  readonly files: FilesMark;
  /** Null if the present epoch has a real majority. */
  readonly forced: ForcedStart | null;
  /** Oldest first. They are dropped when a real majority has stored this state. */
  readonly forks: readonly Fork[];
  /** The number of the administrator's latest choice (`pmxcfs prefer`) that this state has won; 0 for none. */
  readonly choice: number;
  /** False once a node of an older release has shared this state: that node does not pass `choice` on. */
  readonly isChoiceBinding: boolean;
}

/** A release without this record may have used the database since. The record is then about another epoch. */
export interface StoredProvenance extends Provenance {
  readonly epoch: number;
}

const MAX_FORKS = 16;

/** True if `all` contains every operation of `some`. */
export const containsOperations = (all: readonly LastOperation[], some: readonly LastOperation[]): boolean =>
  some.every(({ counter, node, session }) =>
    all.some((own) => own.node === node && (own.session - session || own.counter - counter) >= 0),
  );

/** The provenance of a state that has no valid record: it counts as the state of a real majority. */
export const unknownProvenance = (files: FilesMark, choice = 0): Provenance => ({
  files,
  forced: null,
  forks: [],
  choice,
  isChoiceBinding: false,
});

/** The quorum with which an epoch begins. */
export interface EpochQuorum {
  /** The administrator has lowered the expected votes. */
  readonly byHand: boolean;
  /** The votes that the engine counts. */
  readonly votes: ReadonlyMap<number, number>;
  /** The members whose databases have everything that they acknowledged. */
  readonly intactMembers: readonly number[];
  readonly members: readonly number[];
}

/**
 * A quorum is forced if its members are no majority by the votes that the cluster agreed on, and either the expected votes were
 * lowered or the engine counts other votes. A half that continues by a rule or by a QDevice is therefore not forced.
 */
function isForced({ byHand, intactMembers, members, votes }: EpochQuorum, { device, nodes }: VoteTable): boolean {
  if (nodes.every(({ node }) => members.includes(node))) return false;
  const sum = (some: VoteTable['nodes']): number => some.reduce((total, entry) => total + entry.votes, 0);
  if (isMajority(sum(nodes.filter(({ node }) => intactMembers.includes(node))), sum(nodes) + device)) return false;
  return byHand || nodes.length !== votes.size || nodes.some((entry) => votes.get(entry.node) !== entry.votes);
}

/** The state with which an epoch begins. */
export interface EpochOrigin extends Progress {
  readonly provenance: Provenance;
  readonly operations: readonly LastOperation[];
  readonly mayHaveLostWrites: boolean;
  /** The votes in its corosync.conf; null if it has none. */
  readonly votes: VoteTable | null;
}

export function provenanceOfEpoch(origin: EpochOrigin, quorum: EpochQuorum): Provenance {
  const { confirmed, mayHaveLostWrites, provenance, version } = origin;
  const { files, forced, forks } = provenance;
  const { digest } = files;
  const listed = origin.votes ?? { nodes: [...quorum.votes].map(([node, votes]) => ({ node, votes })), device: 0 };
  // A node that was removed from the cluster does not come back to form a majority.
  const isListed = ({ node }: { readonly node: number }): boolean => listed.nodes.some((entry) => entry.node === node);
  const votes =
    forced === null
      ? listed
      : { nodes: forced.votes.nodes.filter(isListed), device: Math.min(forced.votes.device, listed.device) };
  if (!isForced(quorum, votes)) return { ...provenance, forced: null };
  // With changed votes the members may go on for years as a majority of their own, and their epochs need no ranking.
  if (forced !== null && (!quorum.byHand || forks.at(-1)?.digest === digest)) return provenance;
  const all = [...forks, { digest, operations: forced === null ? origin.operations : [] }];
  return {
    ...provenance,
    forced: forced ?? { version, confirmed, digest, votes, wasRestored: mayHaveLostWrites },
    forks: all.length > MAX_FORKS ? all.toSpliced(1, 1) : all,
  };
}

// --- encoding ---

const optional = <T>(codec: Codec<T>): Codec<T | null> => ({
  write: (out, value) => {
    out.flag(value !== null);
    if (value !== null) codec.write(out, value);
  },
  read: (input) => (input.flag() ? codec.read(input) : null),
});

const operations = list<LastOperation>(record({ node: u32, session: count, counter: count }), 20);

export const provenanceCodec: Codec<Provenance> = record<Provenance>({
  files: record<FilesMark>({ digest: count, version: versionCodec, operations }),
  forced: optional(
    record<ForcedStart>({
      version: versionCodec,
      confirmed: count,
      digest: count,
      votes: record<VoteTable>({ nodes: list(record({ node: u32, votes: count }), 12), device: count }),
      wasRestored: flag,
    }),
  ),
  forks: list(record<Fork>({ digest: count, operations }), 12),
  choice: count,
  isChoiceBinding: flag,
});
