/** A host of a capture. It has one observation, which never ages, and a connection that runs nothing. */
import { visibleText } from '../../../agent/core/visible-text.ts';
import type { NodeCapture } from '../read-host/capture-file.ts';
import type { HostReading } from '../read-host/host-reading.ts';
import type { SshConnection } from '../ssh/connection.ts';
import type { HostReport } from './host-report.ts';
import { RemoteHost } from './remote-host.ts';
import { takeCapture } from './take-capture.ts';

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
    const { agent, reading } = takeCapture(this.sources, capture);
    this.#reading = reading;
    this.connection = { kind: 'connected', sudo: false };
    this.agent = agent;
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
