/** Guests as the page shows them: words, order, groups, search. Pure. */
import { matchesSearch } from '../../../agent/core/search-text.ts';
import type { GuestsRequest, GuestView, OperationView } from '../../../electron/host/api.ts';
import type { Tone } from './host-words.ts';

export interface GuestState {
  readonly tone: Tone;
  /** One or two words. */
  readonly label: string;
  /** A sentence; '' when the label says it all. */
  readonly words: string;
}

export const nameOf = ({ name, vmid }: Pick<GuestView, 'name' | 'vmid'>): string => name ?? `Guest ${vmid}`;

/** `id` is that of an HA resource: `vm:100`. */
export const findGuest = (guests: readonly GuestView[], id: string): GuestView | undefined =>
  guests.find(({ vmid }) => id === `vm:${vmid}` || id === `ct:${vmid}`);

export const runs = ({ state }: Pick<GuestView, 'state'>): boolean => state === 'running' || state === 'paused';

/** A sentence for each of `starting` whose static address belongs to a guest that runs, or that starts before it. */
export const listAddressConflicts = (starting: readonly GuestView[], all: readonly GuestView[]): string[] =>
  starting.flatMap(({ address: own, ...guest }, index) => {
    const others = [...all.filter(runs), ...starting.slice(0, index)].filter(({ vmid }) => vmid !== guest.vmid);
    const twin = own?.source === 'settings' && others.find(({ address }) => address?.address === own.address);
    return twin
      ? `${nameOf(guest)} (${guest.vmid}) has the same IP address as ${nameOf(twin)} (${twin.vmid}): ${own.address}.`
      : [];
  });

export const isInHa = (guest: GuestView): boolean => guest.isInHa ?? (guest.haState ?? 'ignored') !== 'ignored';

/** `queued`: HA of Proxmox VE has yet to take up the request. */
export type Doing = GuestsRequest['kind'] | 'queued';

const ACTIVITY_WORDS = {
  start: 'Starting',
  'shut-down': 'Shutting down',
  stop: 'Stopping',
  reboot: 'Rebooting',
  resume: 'Resuming',
  destroy: 'Destroying',
  move: 'Migrating',
  spread: 'Migrating',
  'back-up': 'Backing up',
  change: 'Updating',
  create: 'Creating',
  restore: 'Restoring',
  clone: 'Cloning',
  template: 'Updating',
  resize: 'Resizing',
  snapshot: 'Taking a snapshot',
  rollback: 'Rolling back',
  'delete-snapshot': 'Deleting a snapshot',
  queued: 'Queued',
};

/** `doing`: what an operation of this app does with it now. `waits`: its node waits for quorum before it starts guests. */
export function stateOf(guest: GuestView, doing: Doing | null = null, waits = false): GuestState {
  const { detail, haNote, haState, isTemplate, lock, onBoot, state } = guest;
  const fact = (tone: Tone, label: string, words = ''): GuestState => ({ tone, label, words });
  if (doing !== null) return fact('accent', ACTIVITY_WORDS[doing]);
  const locked = lock === null ? '' : `Locked: ${lock}`;
  if (state === 'paused' && detail !== null) return fact('bad', 'Halted', detail);
  if (haState === 'error' && state !== 'unknown')
    return fact(
      'bad',
      'HA error',
      haNote ?? `The guest is ${runs(guest) ? 'running' : 'stopped'}, and HA has stopped trying to recover it.`,
    );
  if (haState === 'storage-away' && runs(guest)) return fact('bad', 'Storage offline', haNote);
  const ofHa = state === 'unknown' ? undefined : haDoing(guest);
  if (ofHa !== undefined) return fact('accent', ACTIVITY_WORDS[ofHa], 'Requested by HA');
  switch (state) {
    case 'running':
      return fact('good', 'Running', locked);
    case 'paused':
      return fact('warn', 'Paused', locked);
    case 'failed':
      return fact('bad', 'Failed', `Failed to start: ${detail ?? ''}`);
    case 'unknown':
      return fact('warn', 'Unknown', detail ?? '');
    case 'off':
      if (isTemplate) return fact('quiet', 'Template');
      return onBoot && waits
        ? fact('warn', 'Waiting', 'The guest will start when the cluster has quorum.')
        : fact('quiet', 'Stopped', locked);
  }
}

/** The state of a guest in a list that could not be read again. */
export const lastKnown = (guest: GuestView): GuestState => ({
  tone: 'warn',
  label: 'Unknown',
  words: `Last known: ${stateOf(guest).label.toLowerCase()}.`,
});

/** Says what HA does with the guest now, whoever asked for it. The states are those of ha-manager(1). */
function haDoing({ haState = '', state }: GuestView): Doing | undefined {
  if (['migrate', 'relocate', 'request_start_balance'].includes(haState)) return 'move';
  if (state === 'off') return haState === 'request_start' ? 'start' : undefined;
  return haState === 'request_stop' ? 'stop' : undefined;
}

/** Says what running operations do with guests of this cluster or host, by number. */
export function doingNow(operations: readonly OperationView[], clusterId: string): ReadonlyMap<number, Doing> {
  const running = operations.filter(
    (one) => one.state === 'running' && (one.clusterId ?? one.guests?.hostId) === clusterId,
  );
  return new Map(
    running.flatMap(({ guests, steps }) => {
      const isQueued = (vmid: number): boolean => steps.some(({ queuedGuest }) => queuedGuest === vmid);
      return guests?.vmids.map((vmid) => [vmid, isQueued(vmid) ? 'queued' : guests.doing] as const) ?? [];
    }),
  );
}

export interface ShownGuest {
  readonly guest: GuestView;
  readonly state: GuestState;
}

export type StateFilter = 'all' | 'running' | 'off' | 'problems';

/** All words of the search must occur in the name, the number, the address, the node or the state. */
export function matching(guests: readonly ShownGuest[], search: string, only: StateFilter): ShownGuest[] {
  return guests.filter(({ guest, state }) => {
    if (only === 'running' && !runs(guest)) return false;
    if (only === 'off' && guest.state !== 'off') return false;
    if (only === 'problems' && state.tone !== 'bad' && state.tone !== 'warn') return false;
    const text = `${nameOf(guest)} ${guest.vmid} ${guest.address?.address ?? ''} ${guest.node} ${state.label} ${state.words}`;
    return matchesSearch(text, search);
  });
}

const RANK: Readonly<Record<Tone, number>> = { bad: 0, warn: 1, accent: 2, good: 3, quiet: 4 };
const collator = new Intl.Collator(undefined, { numeric: true });

export type SortKey = 'state' | 'address' | 'ha' | 'name' | 'vmid' | 'node' | 'cpu' | 'memoryUsed' | 'upMs';

/** By `state` problems come first. Unknown values come last, and equal ones are sorted by name. */
export function sorted(guests: readonly ShownGuest[], key: SortKey, descending: boolean): ShownGuest[] {
  const turn = descending ? -1 : 1;
  const byName = (a: ShownGuest, b: ShownGuest): number =>
    collator.compare(nameOf(a.guest), nameOf(b.guest)) || a.guest.vmid - b.guest.vmid;
  return guests.toSorted((a, b) => {
    if (key === 'name') return turn * byName(a, b);
    if (key === 'node') return turn * collator.compare(a.guest.node, b.guest.node) || byName(a, b);
    if (key === 'ha') return turn * (Number(isInHa(b.guest)) - Number(isInHa(a.guest))) || byName(a, b);
    if (key === 'address') {
      const own = a.guest.address?.address;
      const others = b.guest.address?.address;
      if (own === undefined || others === undefined)
        return Number(own === undefined) - Number(others === undefined) || byName(a, b);
      return turn * collator.compare(own, others) || byName(a, b);
    }
    const [one, other] = key === 'state' ? [RANK[a.state.tone], RANK[b.state.tone]] : [a.guest[key], b.guest[key]];
    if (one === null || other === null) return Number(one === null) - Number(other === null) || byName(a, b);
    return turn * (one - other) || byName(a, b);
  });
}

/** In the order of the nodes' names. */
export function byNode<T extends { readonly guest: Pick<GuestView, 'node'> }>(
  guests: readonly T[],
): { readonly node: string; readonly guests: readonly T[] }[] {
  const groups = Map.groupBy(guests, ({ guest }) => guest.node);
  return [...groups].map(([node, own]) => ({ node, guests: own })).sort((a, b) => collator.compare(a.node, b.node));
}

/** Rounds to the precision that is shown: smaller changes would draw every row again. */
const roundTo = (value: number | null, step: number): number | null =>
  value === null ? null : Math.floor(value / step) * step;
const rounded = (guest: GuestView): GuestView => ({
  ...guest,
  cpu: guest.cpu === null ? null : Math.round(guest.cpu * 100) / 100,
  memoryUsed: roundTo(guest.memoryUsed, 1024 * 1024),
  upMs: roundTo(guest.upMs, guest.upMs !== null && guest.upMs < 60_000 ? 1_000 : 60_000),
});

/** The new guests, but the former object where nothing has changed, so that Vue leaves its row alone. */
export function keepSame(former: readonly GuestView[], fresh: readonly GuestView[]): readonly GuestView[] {
  const known = new Map(former.map((one) => [one.vmid, one]));
  return fresh.map(rounded).map((one) => {
    const before = known.get(one.vmid);
    return before !== undefined && JSON.stringify(before) === JSON.stringify(one) ? before : one;
  });
}

/** `web1, web2 and 3 more`. */
export function formatGuestNames(guests: readonly Pick<GuestView, 'name' | 'vmid'>[], most = 3): string {
  const names = guests.map(nameOf);
  if (names.length > most + 1) return `${names.slice(0, most).join(', ')} and ${names.length - most} more`;
  return names.join(', ');
}

export const NO_MATCHING_GUEST = 'No guest matches this search and filter.';
export const CONTAINERS_PAUSE = 'A running container is stopped, migrated, and restarted on the target node.';

export const dragToMigrate = (guest: string, state: string): string =>
  `${guest}, ${state}. Drag it to another node to migrate it.`;
