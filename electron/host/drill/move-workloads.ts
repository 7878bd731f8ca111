/** Takes the guests without HA off the victim before a drill, and brings the workloads back after it. */
import { listed } from '../../../agent/core/conf/named-node.ts';
import { isOrAre } from '../../../agent/core/counted.ts';
import { victimOf, type Drill } from '../../../agent/core/drill/drill.ts';
import { moveBackScript } from '../../../agent/core/drill/scripts.ts';
import { listAway, listRunningWorkloads } from '../../../agent/core/drill/workloads.ts';
import { findPacemaker } from '../../../agent/core/health/cluster/pacemaker.ts';
import { until } from '../../../agent/os/wait.ts';
import type { GuestsRequest } from '../api.ts';
import { requireFeature } from '../drivers/capabilities.ts';
import { driverOf } from '../drivers/pick-driver.ts';
import { assessAgain } from '../drivers/repair/collect-evidence.ts';
import { askedNode } from '../drivers/stop-work.ts';
import type { DrillContext } from './prepare-drill.ts';

/** Both HA managers take some seconds to report a move. */
const SEEN_MS = 30_000;
const MOVE_MS = 330_000;

const toVmids = (names: readonly string[]): number[] => names.map((name) => Number(name.slice('vm:'.length)));

/** Runs the operation of the Guests page to its end. At the signal, the wait ends and that operation goes on. */
async function changeGuests(context: DrillContext, clusterId: string, request: GuestsRequest, signal?: AbortSignal) {
  const cluster = context.fleet.cluster(clusterId);
  const guests = requireFeature(driverOf(cluster), 'guests', () => cluster.name);
  const id = await guests.changeGuests(context, clusterId, request);
  const stopped = new Promise<undefined>((resolve) => signal?.addEventListener('abort', () => resolve(undefined)));
  if (signal?.aborted === true) return;
  const ended = await Promise.race([context.operations.wait(id), stopped]);
  if (ended === undefined) return;
  if (ended.error !== null) throw new Error(ended.error);
  // The drill or the move back has the one result that the user sees.
  context.operations.dismiss(id);
}

export function clearVictim(context: DrillContext, clusterId: string, { plan, request }: Drill, signal: AbortSignal) {
  const vmids = toVmids(plan.unprotected.guests);
  const change: GuestsRequest =
    request.guests === 'migrate'
      ? { kind: 'move', vmids, target: plan.unprotected.target ?? '' }
      : { kind: 'shut-down', vmids };
  return changeGuests(context, clusterId, change, signal);
}

/** `onAway` gets the workloads that are still away, also after a failure. */
export async function moveBack(
  context: DrillContext,
  clusterId: string,
  drill: Drill,
  onAway: (names: string[]) => void,
): Promise<void> {
  const { fleet } = context;
  const target = victimOf(drill.request.fault) ?? '';
  const { capabilities, members } = fleet.cluster(clusterId);
  const home = members.find(({ name, state }) => name === target && state === 'member');
  if (home === undefined) throw new Error(`${target} is not online.`);
  const look = async () => {
    const { facts } = await assessAgain(fleet, clusterId);
    const running = listRunningWorkloads(facts);
    const away = listAway(drill, running);
    onAway(away);
    return { facts, away, runs: (name: string) => running.some((workload) => workload.name === name) };
  };
  const { away, facts, runs } = await look();
  const guests = capabilities.listGuests ? away.filter((name) => /^(vm|ct):\d+$/.test(name)) : [];
  const wasPromoted = (id: string): boolean =>
    drill.plan.before.workloads.some(({ name, promotedOn }) => name === id && promotedOn.includes(target));
  // A group or a clone moves as a whole.
  const resources = new Map(
    (findPacemaker(facts)?.workloads ?? []).flatMap(({ cibId, id, parents }) =>
      away.includes(id) && !guests.includes(id) ? [[parents?.at(-1) ?? cibId, wasPromoted(id)] as const] : [],
    ),
  );
  const off = guests.filter((name) => !runs(name) && drill.plan.unprotected.guests.includes(name));
  if (off.length > 0) await changeGuests(context, clusterId, { kind: 'start', vmids: toVmids(off) });
  if (guests.some(runs))
    await changeGuests(context, clusterId, { kind: 'move', vmids: toVmids(guests.filter(runs)), target });
  if (resources.size > 0) {
    const moves = [...resources].map(([resource, isPromotion]) => ({ resource, isPromotion }));
    await askedNode(fleet, home, MOVE_MS).shell(moveBackScript(moves, target));
  }
  let left = away;
  if (!(await until(async () => (left = (await look()).away).length === 0, SEEN_MS, 2000)))
    throw new Error(`${listed(left)} ${isOrAre(left)} not running on ${target}. HA may prefer another node.`);
}
