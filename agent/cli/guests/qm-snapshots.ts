/** The commands of qm for snapshots. */
import type { Command } from 'commander';
import type { GuestFile } from '../../core/guests/conf/guest-file.ts';
import { deleteSnapshot } from '../../guests/snapshots/delete-snapshot.ts';
import { rollBackGuest } from '../../guests/snapshots/roll-back-guest.ts';
import { takeSnapshot, type SnapshotRequest } from '../../guests/snapshots/take-snapshot.ts';
import { snapshotsIn } from '../../core/guests/conf/snapshots.ts';
import { visibleLine } from '../../core/visible-text.ts';
import { answerIn, flag, formatOption, notes, type FormatOption, type GuestContext } from './guest-context.ts';
import { vmidArgument } from './guest-reading.ts';

export function addSnapshotCommands(program: Command, context: GuestContext): void {
  const { node, ports, watcher } = context;
  const named = (name: string, description: string): Command =>
    program.command(name).description(description).addArgument(vmidArgument()).argument('<snapname>', 'snapshot name');
  named('snapshot', 'take a snapshot of a virtual machine; requires qcow2 disks')
    .option('--description <text>', 'snapshot description')
    .addOption(flag('vmstate', 'include the RAM; the VM is paused while it is saved'))
    .action(async (vmid: number, name: string, typed: Omit<SnapshotRequest, 'name'>) =>
      notes(await takeSnapshot(node, ports, await context.own('vm', vmid), { ...typed, name }, watcher)),
    );
  program
    .command('listsnapshot')
    .description("list a virtual machine's snapshots as a tree")
    .addArgument(vmidArgument())
    .addOption(formatOption())
    .action(async (vmid: number, options: FormatOption) => {
      const snapshots = listedSnapshots(await context.own('vm', vmid));
      answerIn(options, snapshots, snapshotTree(snapshots));
    });
  named('rollback', 'stop a virtual machine and roll it back to a snapshot; all later changes are lost')
    .addOption(flag('start', 'start the VM afterwards; a snapshot that includes RAM always resumes'))
    .action(async (vmid: number, name: string, { start }: { readonly start?: boolean }) =>
      notes(await rollBackGuest(node, ports, await context.own('vm', vmid), { name, start }, watcher)),
    );
  named('delsnapshot', 'delete a snapshot')
    .addOption(flag('force', 'remove the snapshot from the configuration even if it cannot be deleted from a disk'))
    .action(async (vmid: number, name: string, { force }: { readonly force?: boolean }) =>
      deleteSnapshot(node, ports, await context.own('vm', vmid), { name, force }, watcher),
    );
}

/** The fields are those of Proxmox VE's API. */
interface ListedSnapshot {
  readonly name: string;
  readonly description: string;
  readonly parent: string | undefined;
  readonly snaptime?: number | undefined;
  readonly vmstate?: 0 | 1;
  readonly snapstate?: string | undefined;
}

/**
 * Formats the output of `qm listsnapshot` as Proxmox VE does (print_snapshot_tree in pve-guest-common).
 * The oldest first. The last one, "current", is the guest itself.
 */
export const listedSnapshots = ({ conf, text }: Pick<GuestFile, 'conf' | 'text'>): ListedSnapshot[] => [
  ...snapshotsIn(text)
    .sort((a, b) => (a.time ?? 0) - (b.time ?? 0))
    .map((one): ListedSnapshot => ({
      name: one.name,
      description: one.conf.description ?? '',
      parent: one.parent ?? undefined,
      snaptime: one.time ?? undefined,
      vmstate: one.vmstate === null ? 0 : 1,
      snapstate: one.state ?? undefined,
    })),
  { name: 'current', description: 'You are here!', parent: conf.options.get('parent') },
];

export function snapshotTree(snapshots: readonly ListedSnapshot[]): string {
  const left = new Set(snapshots);
  const branch = (one: ListedSnapshot, prefix: string): string => {
    if (!left.delete(one)) return '';
    const { description, name, snapstate, snaptime } = one;
    // Swedish has the order of ISO 8601.
    const time = snaptime === undefined ? '' : new Date(snaptime * 1000).toLocaleString('sv-SE');
    const [first = ''] = (description || 'no-description').split('\n');
    const notes = `${visibleLine(first)}${snapstate === undefined ? '' : ` (incomplete: ${snapstate})`}`;
    const children = snapshots.filter(({ parent }) => parent === name).map((child) => branch(child, `    ${prefix}`));
    return `${prefix} ${visibleLine(name).padEnd(30 - prefix.length)} ${time.padEnd(23)} ${notes}\n${children.join('')}`;
  };
  const roots = snapshots.filter(({ parent }) => !snapshots.some(({ name }) => name === parent));
  // In a file that was changed by hand, parents may form a circle without a root.
  return [...roots, ...snapshots].map((one) => branch(one, '`->')).join('');
}
