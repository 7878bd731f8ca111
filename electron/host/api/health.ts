/** Types for the health of a cluster: incidents and logs, the check-up, whether a node may stop, and the graphs of links. */
import type { Checkup } from '../../../agent/core/health/full-check/checkup.ts';
import type { Finding } from '../../../agent/core/health/finding.ts';
import type { LinkSeries, LoadSeries } from '../../../agent/core/health/link-history/series.ts';
import type { Explanation } from '../../../agent/core/incidents/incident.ts';
import type { LinesAround, WantedLine } from '../../../agent/core/incidents/lines/lines-around.ts';
import type { FoundLines, LineQuery } from '../../../agent/core/incidents/nodes/raw-lines.ts';
import type { ReportContents } from '../../../agent/core/support-report/collect.ts';
import type { Acknowledgement } from '../../../agent/core/health/past-events.ts';

export type { Explanation };
export type { EvidenceLine, Incident, RingState } from '../../../agent/core/incidents/incident.ts';

export interface CollectedReport {
  readonly id: string;
  readonly fileName: string;
  readonly contents: ReportContents;
  /** The number of pieces of its archive. */
  readonly pieces: number;
}

export interface IncidentCalls {
  /** Reads the logs of all nodes, also of an adopted cluster. A later call reads only what is new. */
  incidents(clusterId: string, sinceMs: number): Promise<Explanation>;
  logLines(clusterId: string, query: LineQuery): Promise<FoundLines & Pick<Explanation, 'notes'>>;
  /** The log of a node at a line of an incident. */
  linesAround(clusterId: string, line: WantedLine): Promise<LinesAround>;
  /** Collects a report to send. Its archive is kept for ten minutes, or until its last piece is read. */
  supportReport(clusterId: string, sinceMs: number): Promise<CollectedReport>;
  /** In base64. The first piece is 0. */
  reportPiece(reportId: string, piece: number): Promise<string>;
}

/** The check-up of a cluster on the page. */
export interface ClusterCheckup extends Checkup {
  /** Those of its findings that the live view does not show. */
  readonly news: readonly Finding[];
  /** When it ended, in milliseconds since 1970. */
  readonly atMs: number;
}

export interface CheckupState {
  /** Null before the first one. */
  readonly last: ClusterCheckup | null;
  /** The cluster has changed since `last` began, or a later check-up has failed. */
  readonly isOld: boolean;
  readonly isRunning: boolean;
  /** Why the latest one failed; null when it did not. */
  readonly error: string | null;
}

// Types for the answer to "may this node stop now?". The page knows the rest from the cluster and its guests.

export type { GuestLimits, StopDetails } from '../../../agent/core/may-stop/facts.ts';

// Types for the graphs of links.

/** Null stands for all nodes, or all links. */
export interface LinkHistoryQuery {
  /** The node that has measured. */
  readonly node: number | null;
  readonly peer: number | null;
  readonly link: number | null;
  readonly points: number;
  readonly pointMs: number;
}

export interface LinkHistory {
  /** The end of the last point, in milliseconds since 1970 by this computer's clock. */
  readonly endMs: number;
  readonly pointMs: number;
  readonly series: LinkSeries;
  /** This is the load of the node that was asked for. It is missing where nobody has recorded it. */
  readonly load?: LoadSeries & { readonly isOfApp: boolean };
  /** The node does not answer, so this is what the others have measured to it. */
  readonly isFromPeers: boolean;
  /** The app has recorded some of it, and only while it ran. */
  readonly isOfApp: boolean;
  /** The names of the nodes whose part is missing. */
  readonly silent: readonly string[];
}

export interface HealthCalls {
  /** Examines every member that is connected, and repeats all measurements unless the caller has just connected. Changes nothing. */
  checkUp(clusterId: string, when?: 'just-connected'): Promise<ClusterCheckup>;
  /** Ends the warning about these events of a finding, such as fencings. A later event brings it back. */
  acknowledge(clusterId: string, events: readonly Acknowledgement[]): Promise<void>;
}
