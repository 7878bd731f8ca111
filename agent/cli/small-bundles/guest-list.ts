/** The small bundle of `qm list` and `pct list`. */
import type { GuestKind } from '../../core/guests/conf/guest-file.ts';
import { dispatch, type Commands } from '../dispatch.ts';
import { guestProgram, runGuestProgram } from '../guests/guest-context.ts';
import { addReadingCommands } from '../guests/guest-reading.ts';

const load =
  (name: string, kind: GuestKind): Commands[string] =>
  async () => ({
    run: (args, layout) =>
      runGuestProgram(args, layout, (context) => {
        const program = guestProgram(name, '');
        addReadingCommands(program, context, kind);
        return program;
      }),
  });

export const runCommand = (): Promise<void> => dispatch({ qm: load('qm', 'vm'), pct: load('pct', 'container') });
