/** `qm`: virtual machines, with the commands and options of Proxmox VE's qm(1). */
import { once } from 'node:events';
import { createConnection } from 'node:net';
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { type Command, Option, Argument } from 'commander';
import { createGuest } from '../../guests/create/create-guest.ts';
import { restoreGuest } from '../../guests/restore/restore-guest.ts';
import { nameOf } from '../../guests/guest-files.ts';
import { serialSocket } from '../../guests/vm/domain-xml.ts';
import { socketFolder } from '../../guests/vm/vm-runner.ts';
import type { NodeLayout } from '../../os/layout.ts';
import { addManualHelp } from '../manual/add-help.ts';
import { wholeNumberFrom } from '../pvecm-context.ts';
import { messageOf } from '../../core/result.ts';
import { complain, print } from '../terminal.ts';
import { importDisk } from '../../guests/disks/import-disk.ts';
import { IMAGE_FORMATS } from '../../core/guests/conf/tables/vm-table.ts';
import type { ImageFormat } from '../../core/guests/conf/vm-disks.ts';
import { seedPlace, updateCloudInit } from '../../guests/cloud-init/update-cloud-init.ts';
import { seedOf } from '../../guests/cloud-init/nocloud.ts';
import { nodeResolver, readSnippets } from '../../guests/cloud-init/write-drive.ts';
import { isCloudInitOption, SEED_PARTS, type SeedPart } from '../../core/guests/conf/cloud-init.ts';
import { pendingText } from '../../core/guests/conf/pending.ts';
import { vmSettings } from '../../core/guests/conf/vm-settings.ts';
import { addGuestOptions, addChangingCommands, addUnsupported, typedIn, addResizeCommand } from './guest-changing.ts';
import { addCloningCommands } from './guest-cloning.ts';
import { flag, guestProgram, notes, noteUnused, runGuestProgram, type GuestContext } from './guest-context.ts';
import { addReadingCommands, localGuests, vmidArgument, pendingOf } from './guest-reading.ts';
import { addRunningCommands } from './guest-running.ts';
import { addSnapshotCommands } from './qm-snapshots.ts';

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
  const program = guestProgram('qm', 'manage the virtual machines on this node');
  const create = program
    .command('create')
    .description('create a virtual machine')
    .addArgument(vmidArgument())
    .addOption(flag('start', 'start the VM afterwards'))
    .option('--archive <file>', 'restore the VM from this backup, like qmrestore(1)')
    .option('--storage <storage>', 'storage for the restored disks')
    .addOption(flag('force', 'overwrite an existing VM when restoring'))
    .addOption(flag('unique', 'assign new MAC addresses and a new UUID when restoring'))
    .action(async (vmid: number, typed: CreateTyped) => {
      const { archive, force = false, start = false, storage = null, unique = false } = typed;
      const options = await typedIn(create, 'vm');
      if (archive === undefined) noteUnused({ force, storage, unique }, 'this option applies only with --archive');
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
    .description('wait until a virtual machine has stopped')
    .addArgument(vmidArgument())
    .addOption(new Option('--timeout <seconds>', 'maximum time to wait').argParser(wholeNumberFrom(1)))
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
    .description("open a terminal on a virtual machine's first serial port; press Ctrl+O to exit")
    .addArgument(vmidArgument())
    .addOption(new Option('--iface <port>', 'serial port; only the first one is supported').choices(['serial0']))
    .option('--escape <key>', 'key that exits the terminal', '^o')
    .action(async (vmid: number, { escape }: { readonly escape: string }) => {
      const guest = await context.own('vm', vmid);
      if (!(await localGuests(context, 'vm')).has(vmid)) throw new Error(`${nameOf(guest)} not running`);
      await openSerial(serialSocket(socketFolder(context.layout.run), vmid), escape);
    });
  addUnsupported(program, [
    'agent',
    'cleanup',
    'guest',
    'import',
    'importovf',
    'monitor',
    'move-disk',
    'move_disk',
    'nbdstop',
    'remote-migrate',
    'rescan',
    'sendkey',
    'showcmd',
    'unlink',
    'vncproxy',
  ]);
  addManualHelp(program);
  return program;
}

/**
 * Connects this terminal to the serial port of a virtual machine.
 * `escape`: the key that ends the connection; ^o is Ctrl-O, as in Proxmox VE. Resolves when the person has pressed it, or the
 * guest has ended.
 */
async function openSerial(path: string, escape: string): Promise<void> {
  const letter = /^\^([a-z])$/i.exec(escape)?.[1];
  if (letter === undefined) throw new Error(`--escape: "${escape}" is not a key like ^o`);
  const key = letter.toLowerCase().charCodeAt(0) - 96;
  const port = createConnection(path);
  await once(port, 'connect').catch((error: unknown) => {
    throw new Error(`the serial port cannot be opened: ${messageOf(error)}`, { cause: error });
  });
  complain(`serial0 (press control-${letter.toUpperCase()} to exit)\n`);
  const { stdin, stdout } = process;
  if (stdin.isTTY) stdin.setRawMode(true);
  stdin.on('data', (typed: Buffer) => {
    const at = typed.indexOf(key);
    port.write(at === -1 ? typed : typed.subarray(0, at));
    if (at !== -1) port.end();
  });
  stdin.once('end', () => port.end());
  port.pipe(stdout, { end: false });
  await once(port, 'close');
  if (stdin.isTTY) stdin.setRawMode(false);
  stdin.pause();
}

interface ImportTyped {
  readonly format?: ImageFormat;
  readonly targetDisk?: string;
}

/** `qm disk`, and `qm importdisk`, the older name that most tutorials print. */
function addDiskCommands(program: Command, context: GuestContext): void {
  const { node, ports, watcher } = context;
  const disk = program.command('disk').description('import or resize the disks of a virtual machine');
  for (const command of [
    disk.command('import').description('import a disk image as an unused disk of a virtual machine'),
    program.command('importdisk').description('alias for "qm disk import"'),
  ])
    command
      .addArgument(vmidArgument())
      .argument('<source>', 'path or volume ID of the image')
      .argument('<storage>', 'target storage')
      .addOption(
        new Option(
          '--format <format>',
          "target format (default: the storage's format if set, otherwise qcow2)",
        ).choices(IMAGE_FORMATS),
      )
      .option('--target-disk <slot>', 'attach the disk to this slot, such as scsi0')
      .action(async (vmid: number, image: string, storage: string, { format, targetDisk: slot }: ImportTyped) => {
        const source = /^[\w.-]+:/.test(image) && !existsSync(image) ? image : resolve(image);
        const guest = await context.own('vm', vmid);
        print(`${await importDisk(node, ports, guest, { source, storage, format, slot }, watcher)}\n`);
      });
  addResizeCommand(disk, context, 'vm');
  addUnsupported(disk, ['move', 'rescan', 'unlink']);
}

/** `qm cloudinit`: the data that cloud-init gets in a virtual machine. */
function addCloudInitCommands(program: Command, context: GuestContext): void {
  const { node, ports, watcher } = context;
  const group = program.command('cloudinit').description("show or regenerate a virtual machine's cloud-init data");
  group
    .command('dump')
    .description('print the cloud-init data that will be generated at the next start')
    .addArgument(vmidArgument())
    .addArgument(new Argument('<type>', 'type of data').choices(SEED_PARTS))
    .action(async (vmid: number, part: SeedPart) => {
      const { conf, path } = await context.own('vm', vmid);
      const settings = vmSettings(conf);
      if (!settings.ok) throw new Error(`${path}: ${settings.error}`);
      const place = await seedPlace(node, ports, vmid);
      print(seedOf(settings.value, place, nodeResolver(), await readSnippets(settings.value.cloudInit, place))[part]);
    });
  group
    .command('pending')
    .description('show current (cur) and pending (new, del) cloud-init options')
    .addArgument(vmidArgument())
    .action(async (vmid: number) =>
      print(pendingText((await pendingOf(context, 'vm', vmid)).filter(({ key }) => isCloudInitOption(key)))),
    );
  group
    .command('update')
    .description('regenerate the cloud-init drive now instead of at the next start')
    .addArgument(vmidArgument())
    .action(async (vmid: number) =>
      notes(await updateCloudInit(node, ports, await context.own('vm', vmid), {}, watcher)),
    );
}
