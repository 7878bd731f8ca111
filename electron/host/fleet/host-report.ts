/** The input of the cluster views: the observation of each host, and the report of its agent if it has one. Pure. */
import type { ObservedHost } from '../../../agent/core/health/cluster/identify.ts';
import { observeAgent } from '../../../agent/core/health/observation/from-agent.ts';
import { clockOf } from '../../../agent/core/health/observation/host-state.ts';
import type { Observation } from '../../../agent/core/health/observation/observation.ts';
import type { NodeReport } from '../../../agent/rpc/api.ts';

interface Heard {
  readonly hostId: string;
  readonly reachable: boolean;
  /** When it arrived, by this computer's clock. */
  readonly reportedMs: number;
  /** When the host last answered at all. */
  readonly heardMs: number;
}

export interface AgentHostReport extends Heard {
  readonly report: NodeReport;
  /** Missing where no shell has read the host. */
  readonly observation?: Observation | undefined;
}

interface ShellHostReport extends Heard {
  readonly report?: undefined;
  readonly observation: Observation;
}

/** The last report of a host, and whether the host is still reachable. */
export type HostReport = AgentHostReport | ShellHostReport;

export interface ReportedHost extends ObservedHost, Pick<Heard, 'heardMs' | 'reportedMs'> {
  /** Null where no agent has reported. */
  readonly report: NodeReport | null;
}

const converted = new WeakMap<NodeReport, Observation>();

export function observeReport(report: NodeReport, reportedMs: number): Observation {
  return converted.getOrInsertComputed(report, () => observeAgent(report, reportedMs));
}

export function observedHostOf(host: HostReport): ReportedHost {
  const { heardMs, hostId: id, reachable: isLive, report = null, reportedMs } = host;
  const observation =
    host.report === undefined ? host.observation : (host.observation ?? observeReport(host.report, reportedMs));
  const clockOffsetMs = reportedMs - (report?.clockMs ?? clockOf(observation));
  return { id, isLive, observation, clockOffsetMs, report, reportedMs, heardMs };
}

/** For an observation that was recorded. */
export function hostReportOf(
  hostId: string,
  observation: Observation,
  isLive: boolean,
): ShellHostReport & { readonly lab: false } {
  const { atMs } = observation;
  return { hostId, reachable: isLive, reportedMs: atMs, heardMs: atMs, observation, lab: false };
}
