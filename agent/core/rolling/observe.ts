/** Notes what runs when a run begins, and follows it while the run lasts. Pure. */
import type { SeenCluster } from './facts.ts';
import { keyOfWorkload } from '../health/baseline/workloads.ts';
import type { HaEffect } from './ha-forecast.ts';
import { ledgerOf, runningIn, type Ledger, type Running, type Trip } from './ledger.ts';
import { isRebootDue, type Run } from './run.ts';

/** Adds items to those that the run answers for. An accepted loss ends when its item runs again. */
export function withRunning(run: Run, items: readonly Running[]): Run {
  const ledger = ledgerOf(run);
  const noted = new Map(ledger.ran.map((one) => [keyOfWorkload(one), one]));
  const whole = items.filter((one) => one.nodes.length >= (noted.get(keyOfWorkload(one))?.nodes.length ?? 0));
  const keys = new Set(whole.map(keyOfWorkload));
  return {
    ...run,
    known: run.known.filter((key) => !keys.has(key)),
    ledger: { ...ledger, ran: [...ledger.ran, ...items.filter((one) => !noted.has(keyOfWorkload(one)))] },
  };
}

function bootsIn({ ledger, turn }: Run, { cluster, nodes }: SeenCluster): Ledger['boots'] {
  const up = cluster.nodes.flatMap(({ name, state }) => {
    const own = nodes.get(name);
    return state !== 'absent' && own?.ok === true && !own.value.isRebooting ? [[name, own.value.boot] as const] : [];
  });
  const all = Object.entries({ ...Object.fromEntries(up), ...ledger?.boots });
  return Object.fromEntries(all.filter(([name]) => name !== turn?.node || !isRebootDue(turn)).sort());
}

export const tripOf = (item: Running): Trip => ({
  key: keyOfWorkload(item),
  name: item.name,
  node: item.nodes[0] ?? '',
  moves: 0,
  offMs: 0,
  offSinceMs: null,
});

function tripsIn({ ran, trips }: Ledger, seen: SeenCluster, nowMs: number): Trip[] {
  const places = new Map(runningIn(seen).map((one) => [keyOfWorkload(one), one.nodes[0]]));
  // A guest on a node that has left the ring counts as down.
  const inRing = seen.cluster.nodes.flatMap(({ name, state }) => (state === 'absent' ? [] : name));
  const unknown = new Set(
    seen.guests.flatMap(({ node, state, vmid }) => (state === 'unknown' && inRing.includes(node) ? `${vmid}` : [])),
  );
  const former = new Map(trips.map((one) => [one.key, one]));
  const isActing = [...seen.nodes.values()].some((own) => own.ok && own.value.isActing);
  return ran.flatMap((item) => {
    const key = keyOfWorkload(item);
    const isUnknown = item.kind === 'guest' ? unknown.has(item.id) : seen.ha?.ok !== true;
    if (item.nodes.length !== 1 || isUnknown || isActing) return former.get(key) ?? [];
    const trip = former.get(key) ?? tripOf(item);
    const node = places.get(key);
    if (node === undefined) return { ...trip, offSinceMs: trip.offSinceMs ?? nowMs };
    // The next leader's clock may be behind.
    const offMs = trip.offMs + Math.max(0, nowMs - (trip.offSinceMs ?? nowMs));
    const moves = trip.moves + Number(node !== trip.node);
    return moves + offMs === 0 ? [] : { ...trip, node, moves, offMs, offSinceMs: null };
  });
}

/** A container stops and starts within one action, where no look sees it. */
export function withStopOf(run: Run, vmid: number, nowMs: number): Run {
  const ledger = ledgerOf(run);
  const item = ledger.ran.find(({ id, kind }) => kind === 'guest' && id === `${vmid}`);
  if (item === undefined) return run;
  const trip = ledger.trips.find(({ key }) => key === keyOfWorkload(item)) ?? tripOf(item);
  const others = ledger.trips.filter((one) => one !== trip);
  return { ...run, ledger: { ...ledger, trips: [...others, { ...trip, offSinceMs: trip.offSinceMs ?? nowMs }] } };
}

const RESTARTS: readonly HaEffect['kind'][] = ['moves', 'restarts', 'stops'];

/** Notes how HA will move each item when the standby of a node begins and ends. */
export function withHaEffects(run: Run, { guests }: SeenCluster, effects: readonly HaEffect[]): Run {
  const ledger = ledgerOf(run);
  const keysOf = (kinds: readonly HaEffect['kind'][], isOfRole: boolean): string[] => {
    const ids = effects.flatMap(({ kind, resource }) => (kinds.includes(kind) ? resource : []));
    const vmids = guests.flatMap(({ ha, vmid }) => (ha !== null && ids.includes(ha.id) ? `${vmid}` : []));
    return ledger.ran
      .filter(({ id, kind }) => (kind === 'promoted') === isOfRole && (kind === 'guest' ? vmids : ids).includes(id))
      .map(keyOfWorkload);
  };
  const restarted = [...(ledger.restarted ?? []), ...keysOf(RESTARTS, false), ...keysOf(['switches', 'demotes'], true)];
  const migrated = [...(ledger.migrated ?? []), ...keysOf(['migrates'], false)];
  return { ...run, ledger: { ...ledger, restarted: [...new Set(restarted)], migrated: [...new Set(migrated)] } };
}

/** Brings the ledger up to date. Returns the same object when nothing is new. */
export function observed(run: Run, seen: SeenCluster, nowMs: number): Run {
  const { turn } = run;
  const isAtRest = run.ledger === undefined || turn === null || turn.phase === 'check';
  const inTurn = new Set(turn?.guests.map(({ vmid }) => `${vmid}`));
  // A backup starts a stopped machine for a while.
  const busy = new Set(seen.guests.flatMap(({ busyWith, vmid }) => (busyWith === null ? [] : `${vmid}`)));
  const items = runningIn(seen).filter(({ id, kind }) =>
    kind === 'guest' ? !busy.has(id) && (isAtRest || inTurn.has(id)) : isAtRest,
  );
  // The ledger may begin in the middle of a turn, whose guests are away already.
  const atHome = (item: Running): Running =>
    item.kind === 'guest' && turn !== null && inTurn.has(item.id) ? { ...item, nodes: [turn.node] } : item;
  const noted = withRunning(run, items.map(atHome));
  const before = ledgerOf(noted);
  const ledger = { ...before, boots: bootsIn(run, seen), trips: tripsIn(before, seen, nowMs) };
  const isSame = noted.known.length === run.known.length && JSON.stringify(ledger) === JSON.stringify(run.ledger);
  return isSame ? run : { ...noted, ledger };
}
