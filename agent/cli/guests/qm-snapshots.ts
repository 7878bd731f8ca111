/** The commands of qm for snapshots. */
import type { Command } from 'commander';
import { deleteSnapshot } from '../../guests/snapshots/delete-snapshot.ts';
import { rollBackGuest } from '../../guests/snapshots/roll-back-guest.ts';
import { takeSnapshot, type SnapshotRequest } from '../../guests/snapshots/take-snapshot.ts';
import { answerIn, flag, formatOption, notes, type FormatOption, type GuestContext } from './guest-context.ts';
import { vmidArgument } from './guest-reading.ts';
import { listedSnapshots, snapshotTree } from './snapshot-tree.ts';

export function addSnapshotCommands(program: Command, context: GuestContext): void {
  const { node, ports, watcher } = context;
  const named = (name: string, description: string): Command =>
    program
      .command(name)
      .description(description)
      .addArgument(vmidArgument())
      .argument('<snapname>', 'name of the snapshot');
  named('snapshot', 'take a snapshot of a virtual machine whose disks are qcow2')
    .option('--description <text>', 'notes')
    .addOption(flag('vmstate', 'also save its memory; it is paused meanwhile'))
    .action(async (vmid: number, name: string, typed: Omit<SnapshotRequest, 'name'>) =>
      notes(await takeSnapshot(node, ports, await context.own('vm', vmid), { ...typed, name }, watcher)),
    );
  program
    .command('listsnapshot')
    .description('print the snapshots of a virtual machine as a tree')
    .addArgument(vmidArgument())
    .addOption(formatOption())
    .action(async (vmid: number, options: FormatOption) => {
      const snapshots = listedSnapshots(await context.own('vm', vmid));
      answerIn(options, snapshots, snapshotTree(snapshots));
    });
  named(
    'rollback',
    'end a virtual machine, and give it the disks and options of a snapshot; what it wrote since is lost',
  )
    .addOption(flag('start', 'start it afterwards; one with saved memory always goes on'))
    .action(async (vmid: number, name: string, { start }: { readonly start?: boolean }) =>
      notes(await rollBackGuest(node, ports, await context.own('vm', vmid), { name, start }, watcher)),
    );
  named('delsnapshot', 'delete a snapshot')
    .addOption(flag('force', 'remove it from the file even when a disk keeps it'))
    .action(async (vmid: number, name: string, { force }: { readonly force?: boolean }) =>
      deleteSnapshot(node, ports, await context.own('vm', vmid), { name, force }, watcher),
    );
}
