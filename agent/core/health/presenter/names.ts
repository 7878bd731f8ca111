/** Names nodes and workloads in the sentences of the presenter. Pure. */
import { listed } from '../../conf/named-node.ts';

/** The details of a guest that the assessment lacks. Only the page has them, because only it requests the list of guests. */
export interface KnownGuest {
  /** The ID in the notation of HA, such as `vm:100`. */
  readonly id: string;
  readonly name: string | null;
  readonly node: string;
  readonly state: 'running' | 'stopped' | 'unknown';
  readonly isInHa: boolean;
}

/** Lists names and shortens a long list, for example to `pve1, pve2 and 3 more`. */
export const listNames = (names: readonly string[], max = 3): string =>
  names.length > max ? `${names.slice(0, max - 1).join(', ')} and ${names.length - max + 1} more` : listed(names);

/** Replaces `vm:100` by `web (vm:100)`, because the findings use the ID and the diagram shows the name. */
export const nameGuests = (text: string, guests: readonly Pick<KnownGuest, 'id' | 'name'>[]): string =>
  text.replace(/\b(?:vm|ct):\d+\b/g, (id) => {
    const name = guests.find((guest) => guest.id === id)?.name ?? null;
    return name === null ? id : `${name} (${id})`;
  });

export const distinct = <Item>(items: readonly Item[]): Item[] => [...new Set(items)];
