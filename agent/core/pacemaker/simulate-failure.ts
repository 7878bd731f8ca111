/** Asks Pacemaker what it would do if nodes failed, or if they shut down. The forecast reads the answer. Pure. */
import type { NodeLoss } from '../health/forecast/effects.ts';
import type { Simulation } from '../health/forecast/forecast.ts';
import { readSimulation, simulationScript } from './simulation.ts';

export function failureScript({ isQuorate, isShutdown, lost }: NodeLoss): string {
  const ids = lost.map(({ nodeId }) => nodeId).join('|') || '0';
  return simulationScript([
    'report',
    `for name in $(names '${ids}'); do set -- "$@" ${isShutdown ? '--node-down' : '--node-fail'} "$name"; done`,
    // crm_simulate 2.1 ignores its option --quorum unless a node changes too.
    `sed -i 's/ have-quorum="[^"]*"/ have-quorum="${Number(isQuorate)}"/' "$CIB_file"`,
    // Pacemaker 3.0.0 prints no result of a simulation with --node-down, so that is a call of its own.
    ...(isShutdown
      ? ['simulate "$@" --save-input "$CIB_file.next" >/dev/null && mv "$CIB_file.next" "$CIB_file" && set --']
      : []),
    'plan --run "$@"',
  ]);
}

/** Null where no Pacemaker runs. Throws when crm_simulate has given no result. */
export function readFailureSimulation(printed: string): Simulation | null {
  if (printed.trim() === '') return null;
  const { statusAt, transitionAt } = readSimulation(printed);
  return { status: statusAt(0), transition: transitionAt(1) };
}
