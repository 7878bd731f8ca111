/** The resources and guests of a node as chips. Pure. */
import type { NodeServices } from '../../agent/core/health/topology/services.ts';
import type { GuestView } from '../../electron/host/api.ts';
import { dragToMigrate, findGuest, nameOf, runs, stateOf } from '../words/guest-facts.ts';
import type { Tone } from '../words/host-words.ts';

interface Chip {
  readonly key: string;
  readonly name: string;
  /** One word about a state other than running. */
  readonly note: string | null;
  readonly tone: Tone;
  readonly title: string;
  /** Only a guest has it. Its chip can be dragged to another node. */
  readonly vmid?: number;
}

const RANK: Readonly<Record<Tone, number>> = { bad: 0, warn: 1, accent: 2, good: 2, quiet: 3 };

/** Failures come first, and stopped guests last. `all` names a guest that runs here, although it belongs to another node. */
export function listChips(
  { failures, resources }: Pick<NodeServices, 'failures' | 'resources'>,
  guests: readonly GuestView[],
  all: readonly GuestView[],
): Chip[] {
  const ofGuests = guests
    .filter(({ isTemplate }) => !isTemplate)
    .map((guest): Chip => {
      const { label, tone } = stateOf(guest);
      const note = runs(guest) ? null : guest.state === 'off' ? 'off' : label.toLowerCase();
      return {
        key: `guest ${guest.vmid}`,
        name: nameOf(guest),
        note,
        tone,
        title: dragToMigrate(nameOf(guest), label),
        vmid: guest.vmid,
      };
    });
  const ids = [...new Set([...resources.map(({ id }) => id), ...failures.map(({ resource }) => resource)])];
  const ofResources = ids
    .filter((id) => findGuest(guests, id) === undefined)
    .map((id): Chip => {
      const running = resources.find((resource) => resource.id === id);
      const failure = failures.find(({ resource }) => resource === id);
      const state = running === undefined ? 'not running here' : (running.note ?? 'running');
      const title = `${id}: ${state}${failure ? `. Failed action: ${failure.operation}, ${failure.reason}` : ''}`;
      const tone = running === undefined ? 'bad' : failure === undefined ? 'good' : 'warn';
      const guest = findGuest(all, id);
      return {
        key: id,
        name: guest === undefined ? id : nameOf(guest),
        note: running === undefined ? 'failed' : running.note,
        tone,
        title,
      };
    });
  return [...ofResources, ...ofGuests].sort(
    (a, b) => RANK[a.tone] - RANK[b.tone] || Number(b.note === 'promoted') - Number(a.note === 'promoted'),
  );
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
  const first = chips.findIndex(({ name, note, tone }, index) => {
    const text = note === null || note === 'promoted' ? name : `${name} ${note}`;
    const icon = note === 'promoted' || tone === 'bad' || tone === 'warn' ? ICON : 0;
    const width = Math.min(full - COUNTER, text.length * CHARACTER + PADDING + icon);
    if (used + width > full) {
      line += 1;
      used = 0;
    }
    used += width;
    return line > lines || (line === lines && index < chips.length - 1 && used + COUNTER > full);
  });
  return chips.slice(0, first < 0 ? undefined : first);
}
