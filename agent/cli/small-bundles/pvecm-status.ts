/** The small bundle of `pvecm status`. */
import { addStatusCommand } from '../engine/pvecm-status.ts';
import { runAlone } from './run-alone.ts';

export const runCommand = (): Promise<void> => runAlone(addStatusCommand);
