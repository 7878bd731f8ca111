/** An incident: what happened to a cluster, why, and what to do. `pvecm explain --json` prints a list of these. */
import type { Evidence, Severity } from '../health/finding.ts';

/** Programs may rely on these names. */
export type IncidentCause =
  | 'link-down'
  | 'one-way'
  | 'packet-loss'
  | 'mtu'
  | 'stall'
  | 'power-loss'
  | 'restart'
  | 'crash'
  | 'out-of-memory'
  | 'disk'
  | 'wrong-key'
  | 'old-config'
  | 'fenced'
  | 'unknown'
  | 'card-hang'
  | 'bond'
  | 'switch'
  | 'network-restart'
  | 'address'
  | 'loop'
  | 'firewall'
  | 'multicast'
  | 'paused-machine'
  | 'hardware'
  | 'bad-config'
  | 'resource-failure'
  | 'fence-failed'
  | 'fence-race'
  | 'witness'
  | 'planned';

/** A line of a log. */
export interface EvidenceLine extends Evidence {
  /** ISO 8601 in UTC, on the corrected clock. */
  readonly time: string;
  readonly program: string;
  /** The number of like lines that it stands for, where there are several. */
  readonly count?: number;
}

/** A node's last line before a gap of its log, and its first after. A side is null where the log begins or ends. */
export interface LogGap {
  readonly node: string;
  /** `omission`: the text says that lines were left out. */
  readonly kind: 'boot' | 'omission' | 'silence';
  readonly last: EvidenceLine | null;
  readonly first: EvidenceLine | null;
}

/** A time for which a log has all lines of a source, and lacks one that would contradict the answer. */
export interface EvidenceSilence {
  readonly node: string;
  /** `engine`: Corosync or the bundled engine. `files`: pmxcfs. `system`: systemd and the kernel. */
  readonly source: 'engine' | 'files' | 'system';
  /** ISO 8601 in UTC, on the corrected clock. */
  readonly from: string;
  readonly to: string;
}

/** A link that `from` has logged as down. */
export interface DownLink {
  readonly from: string;
  readonly to: string;
  readonly link: number;
}

/** The ring at one moment. */
export interface RingState {
  /** The nodes of its largest part. */
  readonly members: readonly string[];
  /** The other nodes of the cluster. */
  readonly absent: readonly string[];
  /** Whether that part had quorum. Null when the logs do not tell. */
  readonly quorate: boolean | null;
  readonly linksDown: readonly DownLink[];
}

export interface Incident {
  /** It stays the same when the same logs are read again. */
  readonly id: string;
  /** ISO 8601 in UTC, on the corrected clock. */
  readonly begin: string;
  /** For an ongoing incident, the time of the last line of the logs. */
  readonly end: string;
  /** The logs end before it does. */
  readonly ongoing: boolean;
  /** `error`: quorum was lost, the cluster had a split brain or lost files, writes hung, or a node was reset. `info`: a stop in order that did no harm. */
  readonly severity: Severity;
  /** The names of the nodes that it struck. */
  readonly nodes: readonly string[];
  /** What happened, without the cause and without a full stop. */
  readonly headline: string;
  /** Whole sentences: what happened, why, and what followed. */
  readonly summary: string;
  /** Never empty. Where `decide` is set, some of them are alternatives. */
  readonly causes: readonly IncidentCause[];
  /** Whole sentences. Null when nothing needs to be done. */
  readonly remedy: string | null;
  /** Whole sentences name what would tell the causes apart, and the commands that fetch it. Null when the logs leave no doubt. */
  readonly decide: string | null;
  /** Oldest first. */
  readonly evidence: readonly EvidenceLine[];
  /** Absent when the answer rests on lines alone. */
  readonly silences?: readonly EvidenceSilence[];
  /** The clauses of the summary that tell an event, oldest first. `time`: ISO 8601 in UTC, on the corrected clock. */
  readonly steps: readonly { readonly time: string; readonly text: string }[];
  /** Up to eight rare or severe lines of the ten minutes before it that no rule accounts for, oldest first. */
  readonly unusual: readonly EvidenceLine[];
  readonly gaps: readonly LogGap[];
  readonly before: RingState;
  readonly during: RingState;
}

export interface ExplainedNode {
  readonly name: string;
  readonly nodeId: number | null;
  /** How many lines were read. Null when there was no log of this node. */
  readonly lines: number | null;
  /** How far its clock was ahead of the others at the end of its log. */
  readonly clockAheadMs: number;
}

export interface Explanation {
  /** Oldest first. */
  readonly incidents: readonly Incident[];
  /** Up to eight, oldest first. Empty when there are incidents, which have their own. */
  readonly unusual: readonly EvidenceLine[];
  readonly nodes: readonly ExplainedNode[];
  /** Sentences on what limits the answer: a log that is missing, cut or unreadable, and clocks that were corrected. */
  readonly notes: readonly string[];
}

export const sidesOf = ({ last, first }: LogGap): EvidenceLine[] => [last, first].filter((line) => line !== null);

export function gapTitle({ node, kind, last, first }: LogGap): string {
  const gap = { boot: 'a boot', omission: 'omitted lines', silence: 'a gap' }[kind];
  if (first === null) return `The last log line from ${node}${kind === 'boot' ? ', before a boot marker' : ''}`;
  return last === null
    ? `The first log line from ${node}${kind === 'boot' ? ', at a boot' : ''}`
    : `The last log line from ${node} before ${gap}, and the first one after it`;
}
