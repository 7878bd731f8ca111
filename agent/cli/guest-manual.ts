/** Sections that the manual pages of qm, pct, vzdump and qmrestore share. */
import type { Entry, Handling, Table } from '../guests/conf/tables/table.ts';
import type { Block } from './manual.ts';

const namesWith = (table: Table, wanted: readonly Handling[]): string =>
  Object.entries(table)
    .flatMap(([name, { handling, isInternal = false }]) => (wanted.includes(handling) && !isInternal ? [name] : []))
    .join(', ');

function partsOf({ parts = {} }: Entry): string {
  const used = Object.entries(parts).filter(([, { handling }]) => handling === 'carried out');
  const named = namesWith(parts, ['named', 'refused']);
  return `${used.length === 0 ? '' : ` Parts: ${used.map(([name, { meaning }]) => `${name} (${meaning})`).join(', ')}.`}${named === '' ? '' : ` Without effect: ${named}.`}`;
}

/** Lists every option of a file, and what is done with it. */
export function tableBlocks(table: Table): Block[] {
  const working = Object.entries(table).filter(
    ([, { handling, isInternal = false }]) => handling === 'carried out' && !isInternal,
  );
  const rest = {
    'Kept for people and other programs': namesWith(table, ['kept']),
    'Without effect here; a message says so': namesWith(table, ['named']),
    'Without effect here, and no command sets them': namesWith(table, ['refused']),
  };
  return [
    ...working.map(
      ([name, entry]) =>
        [`${name}${entry.count === undefined ? '' : 'N'}`, `${entry.meaning}.${partsOf(entry)}`] as const,
    ),
    ...Object.entries(rest).flatMap(([title, names]) => (names === '' ? [] : [`${title}: ${names}.`])),
  ];
}

export const EXIT_CODES = {
  'Exit codes': [
    ['0', 'Done.'],
    ['2', 'The file of the guest does not exist on this node. When another node has it, the message names that node.'],
    ['255', 'Failed; the reason is on standard error.'],
  ],
} as const;

export const GUEST_FILES = {
  Notes: [
    'The files in /etc/pve are the truth: a guest belongs to the node whose folder has its file. Options that have no effect here stay in the file, and are named when somebody sets them or starts the guest. A line that cannot be read is named too, and nothing of that guest is deleted until it is mended.',
    'A disk is deleted by destroy, by --delete unusedN, when its own backup is restored in its place, or after a migration has copied it. One that another guest or a snapshot uses stays. Every other disk that loses its place becomes unusedN. The log of the node has each deleted file.',
    'Options may have one dash or two: -memory 2048, --memory 2048.',
  ],
  Files: [
    ['/etc/pve/nodes/NODE/qemu-server/VMID.conf', 'A virtual machine.'],
    ['/etc/pve/nodes/NODE/lxc/VMID.conf', 'A container.'],
    ['/etc/pve/storage.cfg', 'The storages. Without it there is "local", the folder /var/lib/vz.'],
    ['/etc/pve/jobs.cfg', 'The schedule of backups.'],
  ],
  'See also': ['qm(1), pct(1), vzdump(1), qmrestore(1), pvecm(1)'],
} as const;
