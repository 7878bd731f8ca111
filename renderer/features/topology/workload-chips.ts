/** The resources and guests of a node as chips. Pure. */
import type { NodeServices } from '../../../agent/core/health/topology/services.ts';
import type { GuestView } from '../../../electron/host/api.ts';
import type { WorkloadFaults } from '../../../agent/core/health/presenter/workload-faults.ts';
import { withoutFullStop } from '../../../agent/core/typography.ts';
import { dragToMigrate, findGuest, isInHa, nameOf, runs, stateOf } from '../../shared/words/guest-facts.ts';
import type { Tone } from '../../shared/words/host-words.ts';

interface Chip {
  /** The id of a resource, or `vm:100`. */
  readonly key: string;
  readonly name: string;
  /** One word about a state other than running. */
  readonly note: string | null;
  readonly tone: Tone;
  readonly title: string;
  /** Only a guest has it. Its chip can be dragged to another node. */
  readonly vmid?: number;
  /** A guest that HA manages. */
  readonly isInHa: boolean;
  /** Nothing monitors it, so it may have stopped. */
  readonly isUnknown?: true;
  /** It runs twice, or is down although it should run. */
  readonly isAlarm: boolean;
}

const RANK: Readonly<Record<Tone, number>> = { bad: 0, warn: 1, accent: 2, good: 2, quiet: 3 };

type Plain = Omit<Chip, 'isAlarm'>;

/** The checks know more than the list of guests, which shows each guest only on the node that has its configuration. */
function withFault(chip: Plain, node: string, { down, failing, twice }: WorkloadFaults): Chip {
  const { key, name, note } = chip;
  const copies = twice[key] ?? [];
  if (copies.includes(node))
    return {
      ...chip,
      note: `×${Math.max(2, copies.length)}`,
      tone: 'bad',
      isAlarm: true,
      title: `${name}: active on ${copies.join(' and ')}`,
    };
  if (down.includes(key)) return { ...chip, note: note === 'failed' ? note : 'down', tone: 'bad', isAlarm: true };
  return { ...chip, isAlarm: false, ...(failing.includes(key) && { tone: 'bad' }) };
}

/** Failures come first, and stopped guests last. `all`: the guests of the whole cluster. */
export function listChips(
  node: string,
  { failures, resources }: Pick<NodeServices, 'failures' | 'resources'>,
  all: readonly GuestView[],
  faults: WorkloadFaults,
): Chip[] {
  const guests = all.filter((guest) => guest.node === node && !guest.isTemplate);
  const ofGuests = guests.map((listed): Plain => {
    // A node outside the cluster still reports its processes, which the cluster's list lacks.
    const isSeen = listed.state === 'unknown' && resources.some(({ id }) => findGuest([listed], id) !== undefined);
    const guest: GuestView = isSeen ? { ...listed, state: 'running' } : listed;
    const { label, tone } = stateOf(guest);
    return {
      key: `${guest.kind === 'vm' ? 'vm' : 'ct'}:${guest.vmid}`,
      name: nameOf(guest),
      note: runs(guest) ? null : guest.state === 'off' ? 'off' : label.toLowerCase(),
      tone,
      title: dragToMigrate(nameOf(guest), label),
      vmid: guest.vmid,
      isInHa: isInHa(guest),
    };
  });
  const copies = Object.keys(faults.twice).filter((id) => faults.twice[id]?.includes(node));
  const ids = new Set([...resources.map(({ id }) => id), ...failures.map(({ resource }) => resource), ...copies]);
  const ofResources = [...ids]
    .filter((id) => findGuest(guests, id) === undefined)
    .map((id): Plain => {
      const running = resources.find((resource) => resource.id === id);
      const failure = failures.find(({ resource }) => resource === id);
      const doubt = running?.doubt;
      const seen = running === undefined ? 'not running here' : (running.note ?? 'running');
      const state = doubt === undefined ? seen : `last known as ${seen}. ${withoutFullStop(doubt)}`;
      const title = `${id}: ${state}${failure ? `. Failed action: ${failure.operation}, ${failure.reason}` : ''}`;
      const guest = findGuest(all, id);
      return {
        key: id,
        name: guest === undefined ? id : nameOf(guest),
        note: running === undefined ? 'failed' : running.note,
        tone: running === undefined ? 'bad' : failure !== undefined ? 'warn' : doubt === undefined ? 'good' : 'quiet',
        title,
        ...(doubt !== undefined && { isUnknown: true }),
        isInHa: guest === undefined ? /^(vm|ct):\d+$/.test(id) && faults.managed.includes(id) : isInHa(guest),
      };
    });
  const rankOf = ({ isAlarm, note, tone }: Chip): number =>
    isAlarm ? -1 : RANK[tone] - (note === 'promoted' ? 0.5 : 0);
  return [...ofResources, ...ofGuests]
    .map((chip) => withFault(chip, node, faults))
    .sort((a, b) => rankOf(a) - rankOf(b));
}

/** The inner widths of the narrowest cards with one and with two lines of chips, and estimates for their contents, in pixels. */
const LINE_WIDTHS = [0, 162, 186];
const CHARACTER = 6.6;
const PADDING = 13;
const ICON = 15;
const COUNTER = 25;

/** The first chips that fit into so many lines, with room for the number of the others. */
export function fitChips(chips: readonly Chip[], lines: number): Chip[] {
  const full = LINE_WIDTHS[lines] ?? 0;
  let line = 1;
  let used = 0;
  const first = chips.findIndex(({ isInHa: hasShield, isUnknown, name, note, tone }, index) => {
    const text = note === null || note === 'promoted' ? name : `${name} ${note}`;
    const icon = note === 'promoted' || tone === 'bad' || tone === 'warn' || hasShield ? ICON : 0;
    const width = Math.min(full - COUNTER, (text.length + (isUnknown ? 1.5 : 0)) * CHARACTER + PADDING + icon);
    if (used + width > full) {
      line += 1;
      used = 0;
    }
    used += width;
    return line > lines || (line === lines && index < chips.length - 1 && used + COUNTER > full);
  });
  return chips.slice(0, first < 0 ? undefined : first);
}
