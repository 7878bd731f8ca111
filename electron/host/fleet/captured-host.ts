/** A host of a capture. It has one observation, which never ages, and a connection that runs nothing. */
import { valueOf, type Observation } from '../../../agent/core/health/observation/observation.ts';
import { textOf, type Answers } from '../../../agent/core/tool-output/sections.ts';
import { readObservation, readSecrets } from '../../../agent/core/read-host/observation/read-observation.ts';
import { visibleText } from '../../../agent/core/visible-text.ts';

import type { NodeReport } from '../../../agent/rpc/api.ts';
import { parseReport, unlessLimitExceeded } from '../agent/received.ts';
import type { AgentState } from '../api/hosts.ts';
import type { NodeCapture } from '../read-host/capture-file.ts';
import { toReading, type HostReading } from '../read-host/host-reading.ts';
import { withoutControlCharacters } from '../read-host/host-watcher.ts';
import type { SshConnection } from '../ssh/connection.ts';
import type { HostReport } from './host-report.ts';
import { RemoteHost } from './remote-host.ts';

export const NOT_IN_CAPTURE = 'This needs a connection to the cluster, and is not available in a capture.';

const refuse = (): Promise<never> => Promise.reject(new Error(NOT_IN_CAPTURE));
const ignore = (): void => undefined;

const NO_CONNECTION: SshConnection = {
  exec: refuse,
  open: refuse,
  terminal: refuse,
  usesSudo: false,
  close: ignore,
  closed: new Promise(ignore),
};

/** A guest or resource runs twice only if that lasts, which takes two readings. */
function inspectCapture(capture: NodeCapture): HostReading {
  if (capture.partial !== undefined) return toReading(withoutControlCharacters(capture.partial.observation));
  const withTime = (answers: Answers, atMs: number) =>
    [...answers].map(([name, answer]) => [name, { ...answer, atMs }] as const);
  const first = new Map(withTime(capture.answers('observation'), capture.startMs));
  const latest = new Map([...first, ...withTime(capture.answers('again'), capture.endMs)]);
  const observation = readObservation(latest, capture.endMs, readObservation(first, capture.startMs));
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

export class CapturedHost extends RemoteHost {
  readonly #reading: HostReading | null = null;

  /** Throws LimitExceeded for an observation that no real host gives. */
  constructor(id: string, capture: NodeCapture) {
    const { address, endMs, failure, hostname } = capture;
    super({
      id,
      entry: { name: '', address: address ?? hostname, port: 22, user: 'root', identityFile: null },
      nodeName: hostname,
      capture,
      labKnownHosts: null,
      appKnownHosts: '',
      bundleDirectory: '',
      isUnwatched: () => true,
      events: {
        changed: ignore,
        measured: ignore,
        event: ignore,
        logged: ignore,
        step: ignore,
        treeChanged: ignore,
        inspected: ignore,
      },
    });
    if (failure !== null) {
      const reason = visibleText(failure.reason);
      this.connection = failure.isUnreachable
        ? { kind: 'unreachable', reason, sinceMs: endMs }
        : { kind: 'login-refused', reason };
      return;
    }
    const reading = inspectCapture(capture);
    const report = readReport(capture);
    this.sources.takeReading(reading);
    if (report === null) this.sources.dropReport();
    else this.sources.takeReport(report, endMs);
    this.sources.beginReading()();
    this.#reading = this.sources.complete(reading);
    this.connection = { kind: 'connected', sudo: false };
    this.agent = describeAgent(reading.observation, report);
    this.reportedMs = endMs;
  }

  override get hostReport(): HostReport | null {
    const { observation, report } = this;
    if (observation === null) return null;
    const heard = { hostId: this.id, reachable: true, reportedMs: this.reportedMs, heardMs: Date.now(), observation };
    return report === null ? heard : { ...heard, report };
  }

  override get ssh(): SshConnection | null {
    return this.#reading === null ? null : NO_CONNECTION;
  }

  override get adoptedLive(): boolean {
    return this.adopted !== null;
  }

  override get answers(): boolean {
    return this.#reading !== null;
  }

  override get filesOverSsh(): boolean {
    return false;
  }

  override observe(): Promise<HostReading> {
    return this.#reading === null ? refuse() : Promise.resolve(this.#reading);
  }
}
