/** A host of a capture. It has one observation, which never ages, and a connection that runs nothing. */
import { isCorosyncHost } from '../../../agent/core/health/observation/host-state.ts';
import { statusOf } from '../../../agent/core/health/observation/observation.ts';
import type { Answers } from '../../../agent/core/health/readers/sections.ts';
import { readObservation, readSecrets } from '../../../agent/core/inspect/observation/read-observation.ts';
import { visibleText } from '../../../agent/core/visible-text.ts';
import { parseReport } from '../agent/received.ts';
import type { ShownReport } from '../api.ts';
import { adoptedNode } from '../inspect/adopted-cluster.ts';
import type { NodeCapture } from '../inspect/capture-file.ts';
import { toReading, type HostReading } from '../inspect/host-reading.ts';
import { withoutControlCharacters } from '../inspect/host-watcher.ts';
import { summarize } from '../inspect/summary.ts';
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
  const withTime = (answers: Answers, atMs: number) =>
    [...answers].map(([name, answer]) => [name, { ...answer, atMs }] as const);
  const first = new Map(withTime(capture.answers('observation'), capture.startMs));
  const latest = new Map([...first, ...withTime(capture.answers('again'), capture.endMs)]);
  const observation = readObservation(latest, capture.endMs, readObservation(first, capture.startMs));
  return toReading(withoutControlCharacters(observation), readSecrets(latest));
}

export class CapturedHost extends RemoteHost {
  readonly #observed: { readonly reading: HostReading; readonly report: ShownReport } | null = null;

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
    const report = summarize(reading);
    parseReport({ ...report, engine: statusOf(reading.observation) });
    this.#observed = { reading, report };
    this.connection = { kind: 'connected', sudo: false };
    this.agent = { kind: 'absent' };
    this.adopted = isCorosyncHost(reading.observation) ? reading : null;
    this.adoptedNode = this.adopted && adoptedNode(reading.observation);
    this.reportedMs = endMs;
  }

  override get hostReport(): HostReport | null {
    if (this.#observed === null) return null;
    const { reading, report } = this.#observed;
    const times = { reportedMs: this.reportedMs, heardMs: Date.now() };
    return { hostId: this.id, reachable: true, ...times, report, observation: reading.observation };
  }

  override get summary(): ShownReport | null {
    return this.adopted === null ? null : (this.#observed?.report ?? null);
  }

  override get ssh(): SshConnection | null {
    return this.#observed === null ? null : NO_CONNECTION;
  }

  override get adoptedLive(): boolean {
    return this.adopted !== null;
  }

  override get filesOverSsh(): boolean {
    return false;
  }

  override observe(): Promise<HostReading> {
    return this.#observed === null ? refuse() : Promise.resolve(this.#observed.reading);
  }
}
