/** The definitions of all programs that people run on a node, for the manual and the completions. */
import type { Command } from 'commander';
import { nodeLayout } from '../../os/layout.ts';
import { openGuestContext } from '../guests/guest-context.ts';
import { pctProgram } from '../guests/pct.ts';
import { pmxcfsProgram } from '../file-system/pmxcfs-program.ts';
import { openContext } from '../pvecm-context.ts';
import { pvecmProgram } from '../pvecm.ts';
import { pveshProgram } from '../guests/pvesh.ts';
import { pvesmProgram } from '../guests/pvesm.ts';
import { qmProgram } from '../guests/qm.ts';
import { qmrestoreProgram } from '../guests/qmrestore.ts';
import { vzdumpProgram } from '../guests/vzdump.ts';

/** No command runs, so no connection is opened. */
export function allPrograms(): Command[] {
  const guests = openGuestContext(nodeLayout({}), new AbortController().signal);
  const nothing = { serve: () => Promise.resolve(0), check: () => 0, restore: async () => 0 };
  return [
    pvecmProgram(openContext(nodeLayout({}), new AbortController().signal)),
    pmxcfsProgram(nothing, () => undefined),
    ...[qmProgram, pctProgram, vzdumpProgram, qmrestoreProgram, pvesmProgram, pveshProgram].map((program) =>
      program(guests),
    ),
  ];
}
