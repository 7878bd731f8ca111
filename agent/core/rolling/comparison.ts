/** Compares what runs now with the ledger. Pure. */
import { describeStoppedResource, findStopped, keyOfWorkload } from '../health/baseline/workloads.ts';
import { ok, type Result } from '../result.ts';
import { withFullStop } from '../typography.ts';
import { type Inquiry, type SeenCluster } from './facts.ts';
import { whyHaIsBusy } from './gates.ts';
import { ledgerOf, runningIn, type Running } from './ledger.ts';
import type { Run } from './run.ts';
import { waitForGate, type TurnFacts, type Step } from './steps.ts';

/** A guest that reboots is off for a moment. */
const GRACE_S = 5;
/** HA and Ceph need a round of their monitors before they show that they start or promote something. */
const SLOW_GRACE_S = 30;

interface Loss {
  readonly item: Running;
  readonly text: string;
  /** Some program may still bring it back. */
  readonly isPending: boolean;
}

function haEntry({ ha }: SeenCluster, { id, kind }: Running) {
  const resources = ha?.ok === true ? ha.value.resources : [];
  return resources.find((one) => (kind === 'guest' ? `${one.vmid}` : one.id) === id);
}

function stateWords(item: Running, nodes: readonly string[], seen: SeenCluster): string {
  const { id, kind, name } = item;
  const guest = seen.guests.find(({ vmid }) => `${vmid}` === id);
  if ((kind === 'guest' ? guest : haEntry(seen, item)) === undefined) return `${name} no longer exists.`;
  if (kind === 'guest')
    return guest?.state === 'unknown'
      ? `It is unknown whether ${name} is running on ${guest.node}.`
      : `${name} is not running on ${guest?.node}.`;
  return describeStoppedResource(item, nodes);
}

/** `away`: the node whose copies of a clone may be missing. */
export function lossesIn(run: Run, seen: SeenCluster, away: string | null): Loss[] {
  const stopped = findStopped(ledgerOf(run).ran, runningIn(seen), away === null ? [] : [away]);
  return stopped.flatMap(({ item, nodes }): Loss[] => {
    if (item.kind !== 'guest' && seen.ha?.ok === false) return [];
    const inHa = haEntry(seen, item);
    const [failure] = inHa?.failures ?? [];
    const own = item.kind === 'guest' ? seen.guests.find(({ vmid }) => `${vmid}` === item.id)?.failure : undefined;
    const reason = failure
      ? `Its ${failure.operation} has failed on ${failure.node}: ${failure.reason}`
      : (inHa?.note ?? own);
    const text = `${stateWords(item, nodes, seen)}${reason ? ` ${withFullStop(reason)}` : ''}`;
    return [{ item, text, isPending: inHa !== undefined && !/^(failed|blocked)$/.test(inHa.state) }];
  });
}

function pauseFor(moment: TurnFacts, losses: readonly Loss[]): Step | null {
  const { run, turn } = moment;
  const open = losses.filter(({ item }) => !run.known.includes(keyOfWorkload(item)));
  if (open.length === 0) return null;
  const ids = open.flatMap(({ item }) => (item.kind === 'guest' ? item.id : []));
  const isOwn = ids.length === open.length && ids.every((id) => turn.guests.some(({ vmid }) => `${vmid}` === id));
  return waitForGate(moment, open.map(({ text }) => text).join(' '), {
    topic: 'loss',
    patienceS: open.every(({ isPending }) => isPending) ? SLOW_GRACE_S : GRACE_S,
    kind: 'failed',
    ids,
    choices: isOwn ? ['shut-down', 'leave'] : ['accept'],
    // gates.ts knows a failed resource by the second key.
    faults: open.flatMap(({ item }) => {
      const inHa = haEntry(moment.seen, item);
      return [keyOfWorkload(item), ...(inHa === undefined ? [] : [`resource ${inHa.id}`])];
    }),
  });
}

/** Pauses for all that ran, does not run now, and was not agreed to. */
export function compare(moment: TurnFacts): Step | null {
  const { run, seen, turn } = moment;
  const isAway = turn.phase !== 'check' && turn.phase !== 'settle';
  const isAgreed = (item: Running): boolean =>
    [item.id, haEntry(seen, item)?.id].some((id) => id !== undefined && run.shutDown.includes(id)) ||
    turn.guests.some(({ vmid, way }) => item.kind === 'guest' && `${vmid}` === item.id && way === 'shut-down');
  // A backup in the mode "stop" starts its guest again.
  const isInBackup = ({ id, kind }: Running): boolean =>
    kind === 'guest' && seen.guests.some(({ busyWith, vmid }) => `${vmid}` === id && busyWith === 'backup');
  const losses = lossesIn(run, seen, isAway ? turn.node : null).filter(
    ({ item }) => !(isAway && isAgreed(item)) && !isInBackup(item),
  );
  const step = pauseFor(moment, losses);
  const busy = step === null ? null : whyHaIsBusy(seen);
  return busy === null ? step : waitForGate(moment, busy, { topic: 'ha-busy' });
}

/** Asks which daemons of Ceph are up in the cluster. Only a node that runs Ceph can tell, so it tries each, beginning with `first`. */
export function cephDaemons(inquiry: Inquiry, first: string): Result<readonly string[], string> {
  const inRing = inquiry.seen.cluster.nodes.flatMap(({ name, state }) => (state === 'absent' ? [] : name));
  for (const node of inRing.toSorted((a, b) => Number(b === first) - Number(a === first))) {
    const up = inquiry.ask({ kind: 'ceph-daemons', node });
    if (!up.ok) return up;
    if (up.value !== null) return ok(up.value);
  }
  return ok([]);
}

/** `first`: the node that is asked first. */
export function cephLosses(run: Run, inquiry: Inquiry, first: string): Result<Loss[], string> {
  const ran = ledgerOf(run).ran.filter(({ kind }) => kind === 'ceph');
  const up = ran.length === 0 ? ok<readonly string[]>([]) : cephDaemons(inquiry, first);
  if (!up.ok) return up;
  const down = ran.filter(({ id }) => !up.value.includes(id));
  return ok(down.map((item) => ({ item, text: `${item.name} is down.`, isPending: true })));
}

export function compareCeph(moment: TurnFacts): Step | null {
  const losses = cephLosses(moment.run, moment.inquiry, moment.turn.node);
  return losses.ok ? pauseFor(moment, losses.value) : waitForGate(moment, losses.error, { topic: 'ceph-daemons' });
}
