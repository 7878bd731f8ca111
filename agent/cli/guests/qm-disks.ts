/** `qm disk`, and `qm importdisk`, the older name that most tutorials print. */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { Option, type Command } from 'commander';
import { importDisk } from '../../guests/disks/import-disk.ts';
import { IMAGE_FORMATS } from '../../guests/conf/tables/vm-table.ts';
import type { ImageFormat } from '../../guests/conf/vm-disks.ts';
import { addResizeCommand, addUnsupported } from './guest-changing.ts';
import type { GuestContext } from './guest-context.ts';
import { vmidArgument } from './guest-reading.ts';
import { print } from '../terminal.ts';

interface ImportTyped {
  readonly format?: ImageFormat;
  readonly targetDisk?: string;
}

export function addDiskCommands(program: Command, context: GuestContext): void {
  const { node, ports, watcher } = context;
  const disk = program.command('disk').description('the disks of a virtual machine');
  for (const command of [
    disk.command('import').description('copy an image into a storage, as an unused disk of a virtual machine'),
    program.command('importdisk').description('the same as "qm disk import"'),
  ])
    command
      .addArgument(vmidArgument())
      .argument('<source>', 'the image: a path, or a volume')
      .argument('<storage>', 'the storage for the disk')
      .addOption(
        new Option('--format <format>', 'of the disk; qcow2 unless the storage names another').choices(IMAGE_FORMATS),
      )
      .option('--target-disk <slot>', 'attach it at once: scsi0')
      .action(async (vmid: number, image: string, storage: string, { format, targetDisk: slot }: ImportTyped) => {
        const source = /^[\w.-]+:/.test(image) && !existsSync(image) ? image : resolve(image);
        const guest = await context.own('vm', vmid);
        print(`${await importDisk(node, ports, guest, { source, storage, format, slot }, watcher)}\n`);
      });
  addResizeCommand(disk, context, 'vm');
  addUnsupported(disk, ['move', 'rescan', 'unlink']);
}
