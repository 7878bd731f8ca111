/** The small bundle of `ringmaster-agent pmxcfs`. */
import { dispatch } from '../dispatch.ts';
import { run } from '../file-system/pmxcfs.ts';

export const runCommand = (): Promise<void> => dispatch({ pmxcfs: async () => ({ run }) });
