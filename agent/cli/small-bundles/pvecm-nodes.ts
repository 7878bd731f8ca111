/** The small bundle of `pvecm nodes`. */
import { addNodesCommand } from '../engine/pvecm-nodes.ts';
import { runAlone } from './run-alone.ts';

export const runCommand = (): Promise<void> => runAlone(addNodesCommand);
