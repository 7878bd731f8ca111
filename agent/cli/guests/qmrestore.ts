/** `qmrestore`: restores a virtual machine from a backup, with the options of Proxmox VE's qmrestore(1). */
import type { Command } from 'commander';
import { restoreGuest } from '../../guests/restore/restore-guest.ts';
import type { NodeLayout } from '../../os/layout.ts';
import { flag, guestProgram, notes, runGuestProgram, type GuestContext } from './guest-context.ts';
import { vmidArgument } from './guest-reading.ts';
import { addManualHelp } from '../manual/add-help.ts';

export const run = (args: string[], layout: NodeLayout): Promise<number> =>
  runGuestProgram(args, layout, qmrestoreProgram);

interface Typed {
  readonly storage?: string | null;
  readonly force?: boolean;
  readonly unique?: boolean;
  readonly start?: boolean;
}

export function qmrestoreProgram({ node, ports, watcher }: GuestContext): Command {
  const program = guestProgram('qmrestore', 'make a virtual machine of a backup')
    .argument('<file>', 'local:backup/FILE, or a path; also one that Proxmox VE has written')
    .addArgument(vmidArgument())
    .option('--storage <storage>', 'for the disks; those of the backup when not given, or local')
    .addOption(flag('force', 'replace the virtual machine that has this number'))
    .addOption(flag('unique', 'give it new addresses'))
    .addOption(flag('start', 'start it afterwards'))
    .action(async (archive: string, vmid: number, { force, start, storage = null, unique }: Typed) => {
      const flags = { force: force === true, unique: unique === true, start: start === true };
      notes((await restoreGuest(node, ports, { archive, vmid, storage, ...flags }, watcher)).notes);
    });
  addManualHelp(program);
  return program;
}
