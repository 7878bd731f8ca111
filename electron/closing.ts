/** The question before the window closes while operations run: they are led by this program and stop with it. */
import type { OperationView } from './host/api.ts';

interface ClosingQuestion {
  readonly message: string;
  readonly detail: string;
}

/** Null when nothing runs. */
export function closingQuestion(operations: readonly OperationView[]): ClosingQuestion | null {
  const running = operations.filter(({ state }) => state === 'running');
  const [first, ...others] = running;
  if (first === undefined) return null;
  const detail = 'Ringmaster runs it from this computer. If you close now, it may stop halfway.';
  if (others.length === 0) return { message: `“${first.title}” is still running. Close anyway?`, detail };
  return {
    message: `${running.length} operations are still running. Close anyway?`,
    detail: [
      ...running.map(({ title }) => title),
      '',
      'Ringmaster runs them from this computer. If you close now, they may stop halfway.',
    ].join('\n'),
  };
}
