/** When to retry a host that could not be connected to, and a wait that can be cut short. */
import type { ConnectFailure } from '../ssh/connection.ts';

/** Milliseconds after the first, second, ... failure; the last value repeats. */
const DELAYS = [1000, 2000, 4000, 8000, 15_000];
/** Lab nodes are on this machine and come back soon. */
const LAB_DELAYS = [500, 1000, 2000];
/**
 * While a host boots only root may log in (pam_nologin), so the second attempt is soon. Later ones are rare: fail2ban
 * bans an address after five failures within ten minutes.
 */
const REFUSED_DELAYS = [15_000, 5 * 60_000];

/**
 * Milliseconds to wait after `failures` earlier failures of the same kind; null waits for the user. A wrong password is
 * never sent again automatically, and each failed sudo is a line in the server's log.
 */
export function retryDelayMs(
  { kind, attended }: Pick<ConnectFailure, 'kind'> & { readonly attended?: string },
  failures: number,
  lab: boolean,
): number | null {
  if ((kind !== 'unreachable' && kind !== 'login-refused') || attended !== undefined) return null;
  const delays = lab ? LAB_DELAYS : kind === 'login-refused' ? REFUSED_DELAYS : DELAYS;
  return delays[Math.min(failures, delays.length - 1)] ?? null;
}

interface InterruptibleWait {
  /** Waits `ms` milliseconds, or with null until woken. Resolves to true when it was woken. */
  wait(ms: number | null): Promise<boolean>;
  /** Ends the present wait. Without one, the next wait ends at once. */
  wake(): void;
  /** Drops a wake-up that came outside of a wait. */
  forget(): void;
}

/** Supports one waiter at a time. */
export function interruptibleWait(): InterruptibleWait {
  let waiter: ((woken: boolean) => void) | null = null;
  let pending = false;
  return {
    wait: (ms) => {
      if (pending) {
        pending = false;
        return Promise.resolve(true);
      }
      return new Promise((resolve) => {
        const timer = ms === null ? null : setTimeout(() => waiter?.(false), ms);
        waiter = (woken) => {
          if (timer !== null) clearTimeout(timer);
          waiter = null;
          resolve(woken);
        };
      });
    },
    wake: () => {
      if (waiter === null) pending = true;
      else waiter(true);
    },
    forget: () => {
      pending = false;
    },
  };
}

export const reasonIn = (failure: ConnectFailure): string =>
  'reason' in failure ? failure.reason : 'its host key has changed';
