/** The commands of qm and pct that make templates and clones. */
import { Argument, Option, type Command } from 'commander';
import { cloneGuest, type CloneRequest } from '../../guests/clone/clone-guest.ts';
import { makeTemplate } from '../../guests/clone/make-template.ts';
import { IMAGE_FORMATS } from '../../guests/conf/tables/vm-table.ts';
import type { GuestKind } from '../../guests/guest-files.ts';
import { flag, guestNumber, notes, type GuestContext } from './guest-context.ts';
import { vmidArgument } from './guest-reading.ts';

interface CloneTyped extends Omit<CloneRequest, 'newid' | 'snapshot'> {
  readonly hostname?: string;
  readonly snapname?: string;
}

export function addCloningCommands(program: Command, context: GuestContext, kind: GuestKind): void {
  const { node, ports, watcher } = context;
  program
    .command('template')
    .description('convert a guest to a template, which never starts')
    .addArgument(vmidArgument())
    .action(async (vmid: number) => makeTemplate(node, ports, await context.own(kind, vmid), {}, watcher));
  const clone = program
    .command('clone')
    .description(
      kind === 'vm' ? 'clone a virtual machine or a template' : 'copy a container that is off, or a template',
    )
    .addArgument(vmidArgument())
    .addArgument(new Argument('<newid>', 'number of the clone').argParser(guestNumber))
    .option(kind === 'vm' ? '--name <name>' : '--hostname <name>', 'of the clone')
    .option('--description <text>', 'notes for the clone')
    .addOption(
      flag('full', kind === 'vm' ? 'copy the disks of a template too' : 'the clone of a container is always full'),
    )
    .option('--storage <storage>', 'for the disks of a full clone')
    .option('--target <node>', 'the node that gets the clone')
    .addOption(new Option('--bwlimit <kib>', 'a copy has no limit of speed').choices(['0']).hideHelp())
    .action(async (vmid: number, newid: number, { hostname, name = hostname, snapname, ...typed }: CloneTyped) => {
      const request = { ...typed, newid, name, snapshot: snapname };
      notes((await cloneGuest(node, ports, await context.own(kind, vmid), request, watcher)).notes);
    });
  if (kind === 'vm')
    clone
      .addOption(new Option('--format <format>', 'for the disks of a full clone').choices(IMAGE_FORMATS))
      .option('--snapname <name>', 'clone it as it was at this snapshot');
}
