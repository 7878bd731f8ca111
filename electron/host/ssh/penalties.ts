/**
 * Paces the connections that may not end in a login, so that sshd never bans their source. Since OpenSSH 9.8, each of them adds a
 * penalty, penalties run down in real time, and a total above 15 s is a ban (sshd_config(5), PerSourcePenalties).
 */
import { setTimeout as sleep } from 'node:timers/promises';

/** sshd's defaults. */
export const PENALTY_MS = { noauth: 1000, authfail: 5000 } as const;

/** Leaves room for one more failed login, and for sshd's rounding to seconds. */
const ALLOWED_MS = 8000;

/** `version`: the server's identification string. */
export function hasPenalties(version: string): boolean {
  const [, major = '0', minor = '0'] = /OpenSSH_\D*(\d+)\.(\d+)/.exec(version) ?? [];
  return Number(major) * 100 + Number(minor) >= 908;
}

/** Keeps the same account as sshd. A route is any name for the way from one source to one address. */
class Penalties {
  readonly #endMs = new Map<string, number>();
  readonly #servers = new Map<string, string>();

  /** Routes with the same `server`, such as the addresses of one host, share their penalty. */
  add(route: string, ms: number, server = route): void {
    this.#servers.set(route, server);
    this.#endMs.set(server, Math.max(this.#endMs.get(server) ?? 0, performance.now()) + ms);
  }

  /** Resolves when one more failure cannot cause a ban. */
  async wait(route: string): Promise<void> {
    for (;;) {
      const excessMs = (this.#endMs.get(this.#servers.get(route) ?? route) ?? 0) - performance.now() - ALLOWED_MS;
      if (excessMs <= 0) return;
      await sleep(excessMs);
    }
  }
}

/** One for the process, because sshd counts all connections from an address together. */
export const penalties = new Penalties();
