/**
 * The hardware watchdogs of the hosts. Each is a plain file on the host's disk, so this machine's own watchdog is never opened.
 * watchdog-mux writes `1` into it every second, and `V` when it closes it.
 */
import { readFileSync, rmSync, statSync } from 'node:fs';
import type { Host } from '../lab/host.ts';

const DEVICE = '/var/lib/watchdog-device';
/** watchdog-mux sets this timeout. */
const TIMEOUT_MS = 10_000;
const POLL_MS = 250;

export interface WatchdogReset {
  readonly node: string;
  readonly atMs: number;
}

function hasExpired(host: Host): boolean {
  const fedMs = statSync(host.path(DEVICE), { throwIfNoEntry: false })?.mtimeMs ?? Infinity;
  return Date.now() - fedMs > TIMEOUT_MS && readFileSync(host.path(DEVICE), 'utf8').startsWith('1');
}

export class Watchdogs {
  /** Oldest first. */
  readonly resets: WatchdogReset[] = [];
  readonly #resetting = new Map<Host, Promise<void>>();
  readonly #timer: NodeJS.Timeout;

  constructor(hosts: readonly Host[]) {
    for (const host of hosts) host.onPowerOff(() => rmSync(host.path(DEVICE), { force: true }));
    this.#timer = setInterval(() => {
      for (const host of hosts)
        if (host.isOn && !this.#resetting.has(host) && hasExpired(host)) this.#resetting.set(host, this.#reset(host));
    }, POLL_MS).unref();
  }

  /** Resolves when each host that is being reset has its power back. */
  async waitForResets(): Promise<void> {
    await Promise.all(this.#resetting.values());
  }

  async close(): Promise<void> {
    clearInterval(this.#timer);
    await this.waitForResets();
  }

  async #reset(host: Host): Promise<void> {
    this.resets.push({ node: host.name, atMs: Date.now() });
    await host.cutPower();
    host.powerOn();
    this.#resetting.delete(host);
  }
}
