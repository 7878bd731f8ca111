/** The small bundle of `pvecm conf check`. */
import { addCheck } from '../configuration/pvecm-conf-check.ts';
import { runAlone } from './run-alone.ts';

export const runCommand = (): Promise<void> =>
  runAlone((program, context) => addCheck(program.command('conf'), context));
