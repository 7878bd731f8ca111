/** The small bundle of `ringmaster-agent rpc`. */
import { dispatch } from '../dispatch.ts';
import { run } from '../rpc.ts';

export const runCommand = (): Promise<void> => dispatch({ rpc: async () => ({ run }) });
