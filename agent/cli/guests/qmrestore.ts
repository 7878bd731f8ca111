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
  const program = guestProgram('qmrestore', 'restore a virtual machine from a backup')
    .argument('<file>', 'backup, as local:backup/FILE or a path; Proxmox VE backups are supported')
    .addArgument(vmidArgument())
    .option(
      '--storage <storage>',
      "target storage (default: each disk's original storage if available, otherwise local)",
    )
    .addOption(flag('force', 'overwrite an existing VM with this VMID'))
    .addOption(flag('unique', 'assign new MAC addresses and a new UUID'))
    .addOption(flag('start', 'start the VM afterwards'))
    .action(async (archive: string, vmid: number, { force, start, storage = null, unique }: Typed) => {
      const flags = { force: force === true, unique: unique === true, start: start === true };
      notes((await restoreGuest(node, ports, { archive, vmid, storage, ...flags }, watcher)).notes);
    });
  addManualHelp(program);
  return program;
}
