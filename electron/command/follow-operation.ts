/** Follows an operation of the back end, and the signals that interrupt it. */
import { until } from '../../agent/os/wait.ts';
import type { OperationView } from '../host/api.ts';
import type { Client } from './back-end.ts';
import { EXIT, progress, tellOnce } from './output.ts';

/** One Ctrl+C may arrive twice: from the terminal, and from the launcher. */
const REPEAT_MS = 1000;

/** From now on Ctrl+C, SIGTERM and a closed terminal abort the signal. Only a second Ctrl+C ends the process, with `lastWords`. */
export function catchInterrupts(firstWords: string, lastWords: string): AbortSignal {
  const interrupt = new AbortController();
  let firstMs = Infinity;
  for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const)
    process.on(name, () => {
      if (name === 'SIGINT' && performance.now() - firstMs > REPEAT_MS) {
        progress(lastWords);
        process.exit(EXIT.unknown);
      }
      if (interrupt.signal.aborted) return;
      firstMs = performance.now();
      progress(firstWords);
      interrupt.abort();
    });
  return interrupt.signal;
}

function findOperation(client: Client, id: string): OperationView {
  const view = client.snapshot().operations.find((operation) => operation.id === id);
  if (view === undefined) throw new Error('The operation is no longer known.');
  return view;
}

/** Resolves when the operation has an outcome, or after this time. */
export async function awaitOutcome(client: Client, id: string, withinMs: number): Promise<OperationView> {
  await until(() => findOperation(client, id).isOpen !== true, withinMs, 100);
  return findOperation(client, id);
}

/** Reports each step as it begins, cancels the operation when `signal` aborts, and resolves when its steps have ended. */
export async function followOperation(
  client: Client,
  id: string,
  signal: AbortSignal,
  report: (line: string) => void,
): Promise<OperationView> {
  const tell = tellOnce(report);
  const hasEnded = async (): Promise<boolean> => {
    const { cancellable, state, steps } = findOperation(client, id);
    for (const step of steps.filter((one) => one.state !== 'waiting' && one.state !== 'skipped'))
      tell(step.state === 'failed' ? `Failed: ${step.title}` : step.title);
    if (signal.aborted && cancellable) await client.api.cancel(id).catch(() => undefined);
    return state !== 'running';
  };
  await until(hasEnded, Infinity, 100);
  return findOperation(client, id);
}
