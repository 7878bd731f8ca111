/**
 * Notices within seconds that a server has stopped responding. The connection stays open meanwhile, so that consoles and running
 * commands survive a short outage of the network.
 */
import type { Client } from 'ssh2';
import type { ResolvedTarget } from './target.ts';
import { watchKeepalives } from './wire.ts';

const KEEPALIVE_MS = 1250;
/** The server counts as silent at this unanswered keepalive, after about 5 seconds. */
const SILENT_AT = 4;
/** Without ServerAliveInterval, ssh(1) waits for many minutes. A procedure on a dead node must fail sooner. */
const DEFAULT_TIMEOUT_MS = 60_000;

/** The options of ssh2 that end the connection when the time of the SSH settings has passed. */
export const keepaliveOptions = ({
  silenceTimeoutMs,
}: ResolvedTarget): { keepaliveInterval: number; keepaliveCountMax: number } => ({
  keepaliveInterval: KEEPALIVE_MS,
  keepaliveCountMax: Math.max(SILENT_AT - 1, Math.ceil((silenceTimeoutMs ?? DEFAULT_TIMEOUT_MS) / KEEPALIVE_MS) - 1),
});

export interface Silence {
  isSilent(): boolean;
  /** Calls the listener at each change, until the returned function is called. */
  watch(listener: (isSilent: boolean) => void): () => void;
}

/** Keepalives are counted instead of seconds, so a suspended or blocked app does not take its own pause for the server's. */
export function watchSilence(client: Client): Silence {
  const listeners = new Set<(isSilent: boolean) => void>();
  let unanswered = 0;
  const count = (next: number): void => {
    const hasChanged = next >= SILENT_AT !== unanswered >= SILENT_AT;
    unanswered = next;
    if (hasChanged) for (const listener of [...listeners]) listener(next >= SILENT_AT);
  };
  watchKeepalives(client, { sent: () => count(unanswered + 1), received: () => count(0) });
  return {
    isSilent: () => unanswered >= SILENT_AT,
    watch: (listener) => {
      listeners.add(listener);
      return () => void listeners.delete(listener);
    },
  };
}

/** Rejects with `message` as soon as the server is silent, for work that has a deadline of its own. */
export function unlessSilent<T>(silence: Silence | undefined, work: Promise<T>, message: string): Promise<T> {
  return new Promise((resolve, reject) => {
    const stop = silence?.watch(() => reject(new Error(message)));
    void work.then(resolve, reject).finally(stop);
  });
}
