/**
 * Limits the time of a login, and does not count the time in which the user allows the use of a key. The limit of ssh2 itself
 * would count it.
 */
import type { Client } from 'ssh2';
import { CONNECTION_CLOSED } from './login-failures.ts';

/** sshd closes a login after two minutes (sshd_config(5), LoginGraceTime). */
const SIGNS_WITHIN_MS = 110_000;

/**
 * Ends a login that takes longer than `mostMs`. The clock stops while the SSH agent signs, because password managers then ask
 * for a fingerprint.
 */
export function loginPatience(client: Client, mostMs: number): { readonly signing: (isSigning: boolean) => void } {
  let timer: NodeJS.Timeout | undefined;
  let isOver = false;
  const wait = (ms: number): void => {
    clearTimeout(timer);
    if (isOver) return;
    timer = setTimeout(() => {
      client.emit('error', Object.assign(new Error(CONNECTION_CLOSED), { level: 'client-timeout' }));
      client.destroy();
    }, ms);
  };
  const stop = (): void => {
    isOver = true;
    clearTimeout(timer);
  };
  client.once('ready', stop).once('close', stop);
  wait(mostMs);
  return { signing: (isSigning) => wait(isSigning ? SIGNS_WITHIN_MS : mostMs) };
}
