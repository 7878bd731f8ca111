/** Turns the findings of may-stop's gates into the steps of a run. Pure. */
import { findingText, remedyText } from '../health/finding.ts';
import type { GateFinding } from '../may-stop/gates/gate.ts';
import { compareCeph } from './comparison.ts';
import { guestName, type SeenGuest } from './facts.ts';
import { findingsOf } from './gate-findings.ts';
import { isAgainst } from './gates.ts';
import { act, pause, triesOf, waitForGate, waitForWork, type TurnFacts, type Step } from './steps.ts';

/** A task may end between the reads of its lock and of its process. */
const STALE_LOCK_S = 30;

const unaccepted = ({ run }: TurnFacts, found: readonly GateFinding[]): GateFinding[] =>
  found.filter((one) => isAgainst(one) && (one.key === undefined || !run.known.includes(one.key)));

function waitFor(moment: TurnFacts, found: readonly GateFinding[]): Step | null {
  const [first] = found;
  if (first === undefined) return null;
  const { ends, id, isQuiet, key, message, progress } = first;
  if (ends === 'itself' && isQuiet === true) return waitForWork(moment, message, progress);
  const same = found.filter((one) => one === first || (key !== undefined && one.key !== undefined && one.id === id));
  const remedies = new Set(same.flatMap(({ remedy }) => (remedy === null ? [] : remedyText(remedy))));
  const reason = [...same.map((one) => one.message), ...remedies].join(' ');
  const faults = same.flatMap((one) => one.key ?? []);
  const choice = { faults, choices: faults.length === 0 ? [] : (['accept'] as const) };
  if (ends === 'never') return pause(moment, reason, choice);
  return waitForGate(moment, reason, {
    ...choice,
    // Each resynchronization has a measure of its own.
    topic: `${id} ${ends}`,
    ...(progress !== undefined && { progress }),
    ...(id === 'stale-lock' && { patienceS: STALE_LOCK_S }),
  });
}

/** The node in turn may stop, or be updated. */
export function waitForGates(moment: TurnFacts, before?: 'update'): Step | null {
  const { inquiry, run, seen, turn } = moment;
  const work = inquiry.ask({ kind: 'work', node: turn.node, ...(before && { before }) });
  if (!work.ok) return waitForGate(moment, work.error, { topic: 'work' });
  const willUpdate = run.kind === 'update' && turn.phase !== 'reboot';
  const found = findingsOf(seen, turn.node, work.value).filter((one) => !willUpdate || one.isMendedByUpdate !== true);
  return (before ? null : compareCeph(moment)) ?? waitFor(moment, unaccepted(moment, found));
}

/** Notes the repositories without which the update of the node in turn goes on. */
export function withGaps(moment: TurnFacts): TurnFacts {
  const { inquiry, run, seen, turn } = moment;
  const work = inquiry.ask({ kind: 'work', node: turn.node, before: 'update' });
  const gaps = (work.ok ? findingsOf(seen, turn.node, work.value) : []).filter(({ isOfRefresh }) => isOfRefresh);
  return { ...moment, run: { ...run, notes: [...new Set([...run.notes, ...gaps.map(({ message }) => message)])] } };
}

/** The node is back. Mends what its absence has broken, and waits until its copies are whole. An abort only mends. */
export function waitForCopies(moment: TurnFacts): Step | null {
  const { inquiry, run, seen, turn } = moment;
  const work = inquiry.ask({ kind: 'work', node: turn.node });
  if (!work.ok) return run.abort === null ? waitForGate(moment, work.error, { topic: 'work' }) : null;
  const found = unaccepted(
    moment,
    findingsOf(seen, turn.node, work.value, (gate) => gate.guardsCopies === true),
  );
  for (const { mend } of found) {
    if (mend === undefined || triesOf(turn, { kind: 'mend', ...mend }) > 0) continue;
    return act(moment, { kind: 'mend', ...mend }, `Run "${mend.command.join(' ')}" on ${mend.node}`);
  }
  return run.abort === null ? (compareCeph(moment) ?? waitFor(moment, found)) : null;
}

/** Null unless the guest has a lock that no task holds. */
export function whyLockIsStale({ inquiry, seen }: TurnFacts, { busyWith, node, vmid }: SeenGuest): string | null {
  const work = busyWith === null ? null : inquiry.ask({ kind: 'work', node });
  const found = work?.ok === true ? findingsOf(seen, node, work.value) : [];
  const stale = found.find(({ key }) => key === `lock:${vmid}`);
  return stale === undefined ? null : findingText(stale);
}

/** Waits for the living task that works on the guest. */
export function waitForGuest(moment: TurnFacts, guest: SeenGuest): Step {
  const work = moment.inquiry.ask({ kind: 'work', node: guest.node });
  const backup = (work.ok ? findingsOf(moment.seen, guest.node, work.value) : []).find(({ id }) => id === 'backup');
  const progress = guest.busyWith === 'backup' ? backup?.progress : undefined;
  return waitForWork(moment, `${guestName(guest)} is busy (${guest.busyWith}).`, progress);
}
