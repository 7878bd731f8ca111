/** Formats the output of `qm listsnapshot` as Proxmox VE does (print_snapshot_tree in pve-guest-common). */
import { snapshotsIn } from '../../guests/conf/snapshots.ts';
import type { GuestFile } from '../../guests/guest-files.ts';
import { visibleLine } from '../../visible-text.ts';

/** The fields are those of Proxmox VE's API. */
export interface ListedSnapshot {
  readonly name: string;
  readonly description: string;
  readonly parent: string | undefined;
  readonly snaptime?: number | undefined;
  readonly vmstate?: 0 | 1;
  readonly snapstate?: string | undefined;
}

/** The oldest first. The last one, "current", is the guest itself. */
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
