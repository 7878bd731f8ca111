/** Says in the bar what a running operation does now. Pure. */
import type { OperationView } from '../../electron/host/api.ts';

type Shown = Pick<OperationView, 'kind' | 'title'> & {
  readonly steps: readonly Pick<OperationView['steps'][number], 'state' | 'title' | 'where'>[];
};

/** Empty when the step would only repeat the title of its operation. */
export function stepLine({ kind, steps, title }: Shown): string {
  const step = steps.findLast(({ state }) => state === 'running');
  if (step === undefined) return 'Starting';
  const line = step.title.endsWith(` on ${step.where}`) ? step.title : `${step.title} on ${step.where}`;
  return kind === 'download-image' || line === title ? '' : line;
}
