/** The small bundle of `ringmaster-agent guests`. */
import { dispatch } from '../dispatch.ts';
import { run } from '../guests/guests.ts';

export const runCommand = (): Promise<void> => dispatch({ guests: async () => ({ run }) });
