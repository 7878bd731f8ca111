/** The small bundle of `ringmaster-agent supervise`. */
import { dispatch } from '../dispatch.ts';
import { run } from '../installation/supervise.ts';

export const runCommand = (): Promise<void> => dispatch({ supervise: async () => ({ run }) });
