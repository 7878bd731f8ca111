/** The small bundle of `ringmaster-agent version`. */
import { dispatch } from '../dispatch.ts';
import { run } from '../installation/version.ts';

export const runCommand = (): Promise<void> => dispatch({ version: async () => ({ run }) });
