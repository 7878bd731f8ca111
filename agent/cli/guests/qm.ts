/** `qm`: virtual machines, with the commands and options of Proxmox VE's qm(1). */
import { type Command, Option } from 'commander';
import { createGuest } from '../../guests/create/create-guest.ts';
import { restoreGuest } from '../../guests/restore/restore-guest.ts';
import { nameOf } from '../../guests/guest-files.ts';
import { serialSocket } from '../../guests/vm/domain-xml.ts';
import { socketFolder } from '../../guests/vm/vm-runner.ts';
import type { NodeLayout } from '../../os/layout.ts';
import { addManualHelp } from '../manual/add-help.ts';
import { wholeNumberFrom } from '../pvecm-context.ts';
import { addGuestOptions, addChangingCommands, addUnsupported, typedIn } from './guest-changing.ts';
import { addCloningCommands } from './guest-cloning.ts';
import { flag, guestProgram, notes, noteUnused, runGuestProgram, type GuestContext } from './guest-context.ts';
import { addReadingCommands, localGuests, vmidArgument } from './guest-reading.ts';
import { addRunningCommands } from './guest-running.ts';
import { addCloudInitCommands } from './qm-cloud-init.ts';
import { addDiskCommands } from './qm-disks.ts';
import { addSnapshotCommands } from './qm-snapshots.ts';
import { openSerial } from './serial-terminal.ts';

export const run = (args: string[], layout: NodeLayout): Promise<number> => runGuestProgram(args, layout, qmProgram);

interface CreateTyped {
  readonly start?: boolean;
  readonly storage?: string | null;
  readonly archive?: string;
  readonly force?: boolean;
  readonly unique?: boolean;
}

export function qmProgram(context: GuestContext): Command {
  const { node, ports, watcher } = context;
  const program = guestProgram('qm', 'virtual machines on this node');
  const create = program
    .command('create')
    .description('create a virtual machine')
    .addArgument(vmidArgument())
    .addOption(flag('start', 'start it at once'))
    .option('--archive <file>', 'restore it from a backup, as qmrestore(1) does')
    .option('--storage <storage>', 'for the disks of the backup')
    .addOption(flag('force', 'replace the present virtual machine by the backup'))
    .addOption(flag('unique', 'give the restored one new addresses'))
    .action(async (vmid: number, typed: CreateTyped) => {
      const { archive, force = false, start = false, storage = null, unique = false } = typed;
      const options = await typedIn(create, 'vm');
      if (archive === undefined) noteUnused({ force, storage, unique }, 'it is for --archive');
      const made =
        archive === undefined
          ? await createGuest(node, ports, { kind: 'vm', vmid, options, storage, start }, watcher)
          : await restoreGuest(node, ports, { archive, vmid, storage, force, unique, start, options }, watcher);
      notes(made.notes);
    });
  addGuestOptions(create, 'vm');
  addReadingCommands(program, context, 'vm');
  addRunningCommands(program, context, 'vm');
  addChangingCommands(program, context, 'vm');
  addDiskCommands(program, context);
  addCloudInitCommands(program, context);
  addCloningCommands(program, context, 'vm');
  addSnapshotCommands(program, context);
  program
    .command('wait')
    .description('wait until a virtual machine is off')
    .addArgument(vmidArgument())
    .addOption(new Option('--timeout <seconds>', 'at most so long').argParser(wholeNumberFrom(1)))
    .action(async (vmid: number, { timeout = Infinity }: { readonly timeout?: number }) => {
      await context.own('vm', vmid);
      const end = node.clock.monotonic() + timeout * 1000;
      while ((await localGuests(context, 'vm')).has(vmid)) {
        if (node.clock.monotonic() >= end) throw new Error('wait failed - got timeout');
        await node.clock.sleep(500, context.signal);
        if (context.signal.aborted) return;
      }
    });
  program
    .command('terminal')
    .description('open the first serial port of a virtual machine; Ctrl-O leaves it')
    .addArgument(vmidArgument())
    .addOption(new Option('--iface <port>', 'only the first port has a terminal').choices(['serial0']))
    .option('--escape <key>', 'the key that leaves it: ^o', '^o')
    .action(async (vmid: number, { escape }: { readonly escape: string }) => {
      const guest = await context.own('vm', vmid);
      if (!(await localGuests(context, 'vm')).has(vmid)) throw new Error(`${nameOf(guest)} not running`);
      await openSerial(serialSocket(socketFolder(context.layout.run), vmid), escape);
    });
  addUnsupported(program, [
    ...['agent', 'cleanup', 'guest', 'import', 'importovf', 'monitor', 'move-disk', 'move_disk', 'nbdstop'],
    ...['remote-migrate', 'rescan', 'sendkey', 'showcmd', 'unlink', 'vncproxy'],
  ]);
  addManualHelp(program);
  return program;
}
