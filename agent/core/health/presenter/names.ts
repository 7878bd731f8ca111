/** Names nodes and workloads in the sentences of the presenter. Pure. */
import { listed } from '../../conf/named-node.ts';

/** What the app knows about a guest beside the assessment. Only the page asks for the list of guests. */
export interface KnownGuest {
  /** As HA writes it: `vm:100`. */
  readonly id: string;
  readonly name: string | null;
  readonly node: string;
  readonly state: 'running' | 'stopped' | 'unknown';
  readonly isInHa: boolean;
}

/** `pve1, pve2 and 3 more`. */
export const listNames = (names: readonly string[], max = 3): string =>
  names.length > max ? `${names.slice(0, max - 1).join(', ')} and ${names.length - max + 1} more` : listed(names);

/** The findings know a guest only as `vm:100`, and the diagram shows its name. This gives both: `web (vm:100)`. */
export const nameGuests = (text: string, guests: readonly Pick<KnownGuest, 'id' | 'name'>[]): string =>
  text.replace(/\b(?:vm|ct):\d+\b/g, (id) => {
    const name = guests.find((guest) => guest.id === id)?.name ?? null;
    return name === null ? id : `${name} (${id})`;
  });

export const distinct = <Item>(items: readonly Item[]): Item[] => [...new Set(items)];
