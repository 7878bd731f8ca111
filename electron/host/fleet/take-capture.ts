/** Turns the capture of one node into the facts of a host. Pure. */
import { valueOf, type Observation } from '../../../agent/core/health/observation/observation.ts';
import { textOf, type Answers } from '../../../agent/core/tool-output/sections.ts';
import { readObservation, readSecrets } from '../../../agent/core/read-host/observation/read-observation.ts';
import type { NodeReport } from '../../../agent/rpc/api.ts';
import { parseReport, unlessLimitExceeded } from '../agent/received.ts';
import type { AgentState } from '../api/hosts.ts';
import type { NodeCapture } from '../read-host/capture-file.ts';
import { toReading, type HostReading } from '../read-host/host-reading.ts';
import { withoutControlCharacters } from '../read-host/host-watcher.ts';
import type { HostSources } from './host-sources.ts';

/** A guest or resource runs twice only if that lasts, which takes two readings. */
function inspectCapture(capture: NodeCapture, previous?: Observation): HostReading {
  if (capture.partial !== undefined) return toReading(withoutControlCharacters(capture.partial.observation));
  const withTime = (answers: Answers, atMs: number) =>
    [...answers].map(([name, answer]) => [name, { ...answer, atMs }] as const);
  const first = new Map(withTime(capture.answers('observation'), capture.startMs));
  const latest = new Map([...first, ...withTime(capture.answers('again'), capture.endMs)]);
  const observation = readObservation(latest, capture.endMs, readObservation(first, capture.startMs, previous));
  return toReading(withoutControlCharacters(observation), readSecrets(latest));
}

/** Null where no agent has answered. An answer that cannot be read counts as none, so the facts of the shell are still shown. */
function readReport(capture: NodeCapture): NodeReport | null {
  try {
    const answer: unknown = JSON.parse(textOf(capture.answers('capture'), 'report') ?? 'null');
    return typeof answer === 'object' && answer !== null && 'r' in answer ? parseReport(answer.r) : null;
  } catch (error) {
    return unlessLimitExceeded(null)(error);
  }
}

function describeAgent({ installation }: Observation, report: NodeReport | null): AgentState {
  if (report !== null) return { kind: 'running', version: report.agentVersion };
  const isInstalled = valueOf(installation)?.isDeleted === false;
  return isInstalled ? { kind: 'failed', reason: 'The agent did not respond during the capture.' } : { kind: 'absent' };
}

/** Throws LimitExceeded for an observation that no real host gives. */
export function takeCapture(sources: HostSources, capture: NodeCapture): { reading: HostReading; agent: AgentState } {
  const reading = inspectCapture(capture, sources.observation ?? undefined);
  const report = readReport(capture);
  sources.takeReading(reading);
  if (report === null) sources.dropReport();
  else sources.takeReport(report, capture.endMs);
  sources.beginReading()();
  return { reading: sources.complete(reading), agent: describeAgent(reading.observation, report) };
}
