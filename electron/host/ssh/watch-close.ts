/**
 * Tells commands and terminals when their connection has closed. A callback of `closed.then` cannot be removed, so it would keep each
 * command and its output in memory for as long as the connection lasts.
 */
import { setMaxListeners } from 'node:events';

const signals = new WeakMap<Promise<string>, AbortSignal>();

function getSignal(closed: Promise<string>): AbortSignal {
  const known = signals.get(closed);
  if (known !== undefined) return known;
  const controller = new AbortController();
  setMaxListeners(0, controller.signal);
  signals.set(closed, controller.signal);
  void closed.then((reason) => controller.abort(reason));
  return controller.signal;
}

/** Calls the listener with the reason, also if the connection has closed already. The returned function removes the listener. */
export function watchClose(closed: Promise<string>, listener: (reason: string) => void): () => void {
  const signal = getSignal(closed);
  const notify = (): void => listener(String(signal.reason));
  if (signal.aborted) notify();
  else signal.addEventListener('abort', notify);
  return () => signal.removeEventListener('abort', notify);
}
