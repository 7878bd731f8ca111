/** The input of the cluster views: what each host has told, whether through our agent or through a shell. Pure. */
import type { ObservedHost } from '../../../agent/core/health/cluster/identify.ts';
import { observeAgent } from '../../../agent/core/health/observation/from-agent.ts';
import { inspectionOf } from '../../../agent/core/health/observation/inspection.ts';
import type { Observation } from '../../../agent/core/health/observation/observation.ts';
import type { NodeReport } from '../../../agent/rpc/api.ts';
import type { ShownReport } from '../api.ts';
import { summarize } from '../inspect/summary.ts';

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
  readonly observation?: undefined;
}

interface ShellHostReport extends Heard {
  readonly report: ShownReport;
  readonly observation: Observation;
}

/** The last report of a host, and whether the host is still reachable. */
export type HostReport = AgentHostReport | ShellHostReport;

export type ReportedHost = ObservedHost & Pick<ShellHostReport, 'heardMs' | 'report' | 'reportedMs'>;

/** For the reports of older agents. */
const converted = new WeakMap<NodeReport, Observation>();

export function observedHostOf(host: HostReport): ReportedHost {
  const { heardMs, hostId: id, reachable: isLive, report, reportedMs } = host;
  if (host.observation !== undefined) return { id, isLive, observation: host.observation, report, reportedMs, heardMs };
  const observation = host.report.observation ?? converted.get(host.report) ?? observeAgent(host.report, reportedMs);
  converted.set(host.report, observation);
  return { id, isLive, observation, report, reportedMs, heardMs };
}

/** For an observation that was recorded. */
export function hostReportOf(
  hostId: string,
  observation: Observation,
  isLive: boolean,
): ShellHostReport & { readonly lab: false } {
  const { atMs } = observation;
  const report = summarize(inspectionOf(observation));
  return { hostId, reachable: isLive, reportedMs: atMs, heardMs: atMs, report, observation, lab: false };
}
