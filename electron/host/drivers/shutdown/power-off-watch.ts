/**
 * Tells a node that is off from one whose SSH server has stopped. systemd stops sshd early, and may then wait minutes for other units.
 * Until its network goes down, the kernel of such a node refuses connections.
 */
import { until } from '../../../../agent/os/wait.ts';
import type { RemoteHost } from '../../fleet/remote-host.ts';
import type { ShutdownRecord } from './records.ts';
import type { JobReports } from './reports.ts';

const CONNECT_MS = 3000;
/** A node unmounts its file systems after its network has gone down. */
const QUIET_MS = 15_000;
/** A firewall or a port forward may refuse connections for a node that is off. systemd forces a power-off after this time. */
const REFUSING_MS = 30 * 60_000;

type Host = Pick<RemoteHost, 'connection' | 'reconnect' | 'simulated' | 'ssh'>;

async function isRefused(host: Host): Promise<boolean> {
  if (host.connection.kind === 'unreachable') host.reconnect();
  await until(() => host.connection.kind !== 'connecting', CONNECT_MS, 100);
  return host.connection.kind === 'unreachable' && host.connection.refused === true;
}

export class PowerOffWatch {
  readonly #now: () => number;
  /** For each host: its last report or else the first look at it, and its last sign of life. */
  readonly #times = new WeakMap<Host, { reportedMs: number; aliveMs: number }>();

  constructor(now = Date.now) {
    this.#now = now;
  }

  /** `lingering`: the nodes without a report that may still be on. */
  async check(
    nodes: readonly { readonly name: string; readonly host: Host | undefined }[],
    reports: JobReports,
  ): Promise<{ lingering: string[]; isRefusing: boolean }> {
    const states = nodes.map(async ({ host, name }) => {
      if (host === undefined || host.simulated) return { name };
      const times = this.#times.getOrInsert(host, { reportedMs: this.#now(), aliveMs: -Infinity });
      if (reports.has(name)) {
        times.reportedMs = times.aliveMs = this.#now();
        return { name };
      }
      const refuses = await isRefused(host);
      if ((refuses || host.ssh !== null) && this.#now() - times.reportedMs < REFUSING_MS) times.aliveMs = this.#now();
      return { name, refuses, lingers: this.#now() - times.aliveMs < QUIET_MS };
    });
    const found = await Promise.all(states);
    return {
      lingering: found.flatMap(({ lingers, name }) => (lingers ? name : [])),
      isRefusing: found.some(({ refuses }) => refuses),
    };
  }
}

/** Silence alone proves nothing: the switch may have lost its power before the nodes. */
export function advanceSeen(
  { seen }: ShutdownRecord,
  reports: JobReports,
  lingering: readonly string[],
  isRefusing: boolean,
): ShutdownRecord['seen'] {
  if (seen === 'off') return seen;
  if (isRefusing || reports.values().some(({ phase }) => phase === 'powering-off')) return 'powering-off';
  return seen === 'powering-off' && reports.size === 0 && lingering.length === 0 ? 'off' : seen;
}
