/** Runs a `pvecm` that has only one command. That command must only read, because it runs without command-effects.ts. */
import type { Command } from 'commander';
import { dispatch, type Commands } from '../dispatch.ts';
import type { PvecmContext } from '../pvecm-context.ts';
import { emptyPvecm, runPvecm } from '../run-pvecm.ts';

export function runAlone(add: (program: Command, context: PvecmContext) => void): Promise<void> {
  const build = (context: PvecmContext): Command => {
    const program = emptyPvecm();
    add(program, context);
    return program;
  };
  const pvecm: Commands[string] = async () => ({ run: (args, layout) => runPvecm(args, layout, build) });
  return dispatch({ pvecm });
}
