/** The commands of qm and pct that make templates and clones. */
import { Argument, Option, type Command } from 'commander';
import { cloneGuest, type CloneRequest } from '../../guests/clone/clone-guest.ts';
import { makeTemplate } from '../../guests/clone/make-template.ts';
import type { GuestKind } from '../../core/guests/conf/guest-file.ts';
import { IMAGE_FORMATS } from '../../core/guests/conf/tables/vm-table.ts';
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
    .description('convert a guest to a template, which cannot be started')
    .addArgument(vmidArgument())
    .action(async (vmid: number) => makeTemplate(node, ports, await context.own(kind, vmid), {}, watcher));
  const clone = program
    .command('clone')
    .description(kind === 'vm' ? 'clone a virtual machine or a template' : 'clone a stopped container or a template')
    .addArgument(vmidArgument())
    .addArgument(new Argument('<newid>', 'VMID of the clone').argParser(guestNumber))
    .option(kind === 'vm' ? '--name <name>' : '--hostname <name>', 'name of the clone')
    .option('--description <text>', 'description of the clone')
    .addOption(
      flag(
        'full',
        kind === 'vm'
          ? 'create a full clone of a template instead of a linked clone'
          : 'ignored: container clones are always full clones',
      ),
    )
    .option('--storage <storage>', 'target storage for a full clone')
    .option('--target <node>', 'target node')
    .addOption(new Option('--bwlimit <kib>', 'bandwidth limits are not supported').choices(['0']).hideHelp())
    .action(async (vmid: number, newid: number, { hostname, name = hostname, snapname, ...typed }: CloneTyped) => {
      const request = { ...typed, newid, name, snapshot: snapname };
      notes((await cloneGuest(node, ports, await context.own(kind, vmid), request, watcher)).notes);
    });
  if (kind === 'vm')
    clone
      .addOption(new Option('--format <format>', 'disk format for a full clone').choices(IMAGE_FORMATS))
      .option('--snapname <name>', 'clone from this snapshot');
}
