/** The small bundle of `ringmaster-agent install`. */
import { dispatch } from '../dispatch.ts';
import { run } from '../installation/install.ts';

export const runCommand = (): Promise<void> => dispatch({ install: async () => ({ run }) });
