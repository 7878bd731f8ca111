/** The options that `qm` and `pct` take, from the tables of their files. Pure. */
import type { GuestKind } from './guest-file.ts';
import { onOff } from './tables/checks.ts';
import { CONTAINER_TABLE } from './tables/container-table.ts';
import { entryOf, type Entry, type Table } from './tables/table.ts';
import { VM_TABLE } from './tables/vm-table.ts';

export const TABLES: Readonly<Record<GuestKind, Table>> = { vm: VM_TABLE, container: CONTAINER_TABLE };

/** Every name that may be typed, with its entry: net0, net1 and so on. */
export const typedEntries = (kind: GuestKind): ReadonlyMap<string, Entry> =>
  new Map(
    Object.entries(TABLES[kind]).flatMap(([name, entry]) => {
      const { check, count, isInternal = false } = entry;
      const numbered = Array.from({ length: count ?? 0 }, (_, index) => `${name}${index}`);
      const names = isInternal ? [] : count === undefined || check === onOff ? [name, ...numbered] : numbered;
      return names.map((one) => [one, entry] as const);
    }),
  );

/** The option to which a name of `ignored` belongs: net0 for net0.rate. */
export const optionOf = (ignored: string): string => ignored.split('.')[0] ?? ignored;

/** Why a command must not set this option or part, which has no effect here; null when a message is enough. */
export function whyNotSet(kind: GuestKind, ignored: string): string | null {
  const [option = '', part] = ignored.split('.');
  const entry = entryOf(TABLES[kind], option);
  if (entry?.handling === 'refused') return `${option} is not supported here, so nothing was changed`;
  if (part === undefined || entry?.parts === undefined || Object.hasOwn(entry.parts, part)) return null;
  return `${option}: unknown property "${part}", so nothing was changed. Valid properties: ${Object.keys(entry.parts).join(', ')}`;
}
