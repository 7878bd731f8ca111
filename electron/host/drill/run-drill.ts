/** The work of a drill's operation: makes the fault, follows the logs, and removes the blocks whatever happens. */
import { setTimeout as sleep } from 'node:timers/promises';
import { listed } from '../../../agent/core/conf/named-node.ts';
import { listAffected, victimOf, type Drill, type DrillOutcome } from '../../../agent/core/drill/drill.ts';
import { evaluateDrill, type Sight } from '../../../agent/core/drill/evaluate.ts';
import { measureDrill } from '../../../agent/core/drill/measure.ts';
import { blockScript, markScript, passScript, UNBLOCK_SCRIPT } from '../../../agent/core/drill/scripts.ts';
import {
  describeVictim,
  listAway,
  listFencedOthers,
  listMissing,
  listRunningWorkloads,
} from '../../../agent/core/drill/workloads.ts';
import { findDoubleStarts } from '../../../agent/core/health/cluster/workloads.ts';
import { fullSentence } from '../../../agent/core/procedure.ts';
import { messageOf } from '../../../agent/core/result.ts';
import { runChange, runReading } from '../command-scope.ts';
import { assessAgain, assessLastSeen } from '../drivers/repair/collect-evidence.ts';
import { askedNode } from '../drivers/stop-work.ts';
import { followLogs } from '../incidents/cluster-incidents.ts';
import type { Running } from '../operations.ts';
import { SKEW_MS } from './check-logs.ts';
import { clearVictim } from './move-workloads.ts';
import { prepareDrill, type DrillContext } from './prepare-drill.ts';
import { formatNote } from '../task-log/change-notes.ts';
import { watchService } from './watch-service.ts';

const POLL_MS = 2000;
/** A node that is being reset answers no command. */
const SCRIPT_MS = 15_000;
/** Without the logs of all remaining nodes for this long, the drill has no result. */
const BLIND_MS = 90_000;
/** No drill lasts longer than this after its block, so later lines are not read. */
const LONGEST_MS = 3_600_000;

export interface DrillPorts {
  readonly context: DrillContext;
  readonly clusterId: string;
  read(): Drill;
  /** Stores these fields, unless the drill has ended already. Returns the record. */
  save(fields: Partial<Drill>): Drill;
  isClosed(): boolean;
}

const stopped = (reason: string): DrillOutcome => ({ kind: 'stopped', reasons: [reason], wayOut: null });

/** Resolves to the nodes on which it has failed, each with the reason. */
async function runOnNodes(
  { clusterId, context: { fleet } }: DrillPorts,
  scripts: readonly (readonly [string, string])[],
) {
  const { members } = fleet.cluster(clusterId);
  const results = scripts.map(async ([node, script]) => {
    const member = members.find(({ name }) => name === node);
    if (member === undefined) return [{ node, reason: 'it has left the cluster' }];
    return askedNode(fleet, member, SCRIPT_MS)
      .shell(script)
      .then(
        () => [],
        (error: unknown) => [{ node, reason: messageOf(error) }],
      );
  });
  return (await Promise.all(results)).flat();
}

/**
 * Resolves to the nodes that may still have their block. If an isolated node reached some members and not others, Corosync could drop a
 * healthy node. So all blocks are left to the kernel while a member does not respond.
 */
async function unblock(ports: DrillPorts, { plan, request: { fault } }: Drill): Promise<string[]> {
  const { members } = ports.context.fleet.cluster(ports.clusterId);
  const others = members.filter(
    ({ name, state }) => fault.kind === 'isolate' && name !== fault.node && state === 'member',
  );
  const silent = await runReading(() =>
    runOnNodes(
      ports,
      others.map(({ name }) => [name, 'true'] as const),
    ),
  );
  const now = ports.context.fleet.cluster(ports.clusterId).members;
  if (now.some(({ name, state }) => state === 'member' && silent.some(({ node }) => node === name)))
    return plan.blocks.map(({ node }) => node);
  const note = formatNote({ purpose: 'Remove the block of the drill', commands: [] });
  const scripts = plan.blocks.map(({ node }) => [node, note + UNBLOCK_SCRIPT] as const);
  return (await runChange({ title: plan.title }, () => runOnNodes(ports, scripts))).map(({ node }) => node);
}

async function makeFault(ports: DrillPorts, planned: Drill, running: Running): Promise<Drill> {
  const { clusterId, context } = ports;
  let drill = planned;
  if (drill.plan.unprotected.guests.length > 0) {
    ports.save({ waitsFor: `Waiting for ${listed(drill.plan.unprotected.guests)} to leave the node.` });
    await clearVictim(context, clusterId, drill, running.signal);
    running.signal.throwIfAborted();
    const request = { ...drill.request, guests: null };
    const plan = await runReading(() => prepareDrill(context, clusterId, request, running.id));
    const added = listAffected(plan).filter((name) => !listAffected(planned.plan).includes(name));
    if (plan.refusals.length > 0) throw new Error(plan.refusals.join(' '));
    if (added.length > 0) throw new Error(`The drill would now also interrupt ${listed(added)}.`);
    drill = ports.save({ plan: { ...drill.plan, forecast: plan.forecast, blockS: plan.blockS } });
  }
  running.signal.throwIfAborted();
  if (ports.isClosed() || drill.outcome !== null) return drill;
  const { id, plan } = drill;
  const note = formatNote({ purpose: `${plan.title} for at most ${plan.blockS} s`, commands: [] });
  // The time is stored first, so that the next start of the app looks for the fault in the logs.
  ports.save({ faultMs: Date.now() });
  // Other computers must expect the fault before they see it.
  const refusal = await context.operations.lock.take(id);
  if (refusal !== null) throw new Error(refusal);
  const failures = await runOnNodes(
    ports,
    plan.before.nodes.map(({ name }) => {
      const block = plan.blocks.find(({ node }) => node === name);
      return [name, block === undefined ? markScript(id) : note + blockScript(id, block, plan.blockS)] as const;
    }),
  );
  if (failures.length > 0) throw new Error(failures.map(({ node, reason }) => `${node}: ${reason}.`).join(' '));
  return ports.save({ faultMs: Date.now() });
}

/** Never resolves before the drill is decided, unless the app closes or the signal comes. */
async function follow(ports: DrillPorts, begun: Drill, running: Running, signal: AbortSignal) {
  const { clusterId, context } = ports;
  const { fleet } = context;
  const { faultMs, plan, request } = begun;
  if (faultMs === null) return stopped('The app was closed before the fault was made.');
  const outages = request.watch && watchService(request.watch, begun.outages, signal);
  const survivors = plan.before.nodes.flatMap(({ name }) => (name === victimOf(request.fault) ? [] : name));
  const range = { sinceMs: faultMs - SKEW_MS, untilMs: faultMs + plan.blockS * 1000 + LONGEST_MS };
  const readLogs = followLogs(fleet, clusterId, survivors, range);
  let drill = begun;
  let isBlocked = true;
  let seenMs = Date.now();
  while (!signal.aborted && !ports.isClosed() && drill.outcome === null) {
    const elapsedS = (Date.now() - faultMs) / 1000;
    // The nodes are read before their logs, so that the logs have all that the nodes have shown.
    const fresh = isBlocked && elapsedS < plan.blockS ? null : await assessAgain(fleet, clusterId).catch(() => null);
    const { lines, notes } = await runReading(readLogs);
    const measured = measureDrill(drill, lines);
    const hasAllLogs = measured !== null && notes.length === 0;
    if (hasAllLogs) seenMs = Date.now();
    const facts = (fresh ?? assessLastSeen(fleet, clusterId))?.facts;
    const sight: Sight = {
      elapsedS,
      hasAllLogs,
      missing: fresh === null ? ['Waiting for the state of the nodes.'] : listMissing(drill, fresh.facts),
      runningTwice: facts === undefined ? [] : findDoubleStarts(facts).map(({ id }) => id),
      fencedOthers: facts === undefined ? [] : listFencedOthers(drill, facts),
    };
    const seen = { measured: measured ?? drill.measured, outages: outages?.() ?? [] };
    const decision = evaluateDrill({ ...drill, ...seen }, sight);
    if (signal.aborted) break;
    drill = ports.save({ ...seen, ...('waitsFor' in decision && { waitsFor: decision.waitsFor }) });
    if ('outcome' in decision) return decision.outcome;
    if (Date.now() - seenMs > BLIND_MS) throw new Error(notes.join(' ') || 'No node has logged its beginning.');
    running.step({
      id: 'drill',
      where: 'all nodes',
      title: 'Follow the logs',
      command: null,
      state: 'running',
      output: [decision.waitsFor],
    });
    if (isBlocked && !decision.isBlocked) {
      isBlocked = (await unblock(ports, drill)).some((node) => survivors.includes(node));
      // The administrator may need Repair to bring the node back.
      running.release();
    }
    await sleep(POLL_MS, null, { ref: false });
  }
  return null;
}

/** Removes the blocks, and stores the outcome. */
export async function endDrill(ports: DrillPorts, drill: Drill, outcome: DrillOutcome): Promise<Drill> {
  const { clusterId, context } = ports;
  const endedMs = Date.now();
  const uncleaned = await unblock(ports, drill);
  const victim = victimOf(drill.request.fault);
  const { failure, steps } = drill.measured;
  if (outcome.kind === 'passed' && failure !== null) {
    const lastedS = Math.max(victim === null ? drill.plan.blockS : 0, ...steps.map(({ atS }) => atS));
    const script = passScript(drill.id, Math.ceil(failure.afterStartS + lastedS));
    await runOnNodes(
      ports,
      drill.plan.before.nodes.map(({ name }) => [name, script] as const),
    );
    const fencing = { fault: 'node-fenced', atMs: failure.atMs, untilMs: failure.atMs + lastedS * 1000 };
    if (victim !== null) context.acknowledgements.add(clusterId, [{ ...fencing, node: victim }]);
  }
  const facts = assessLastSeen(context.fleet, clusterId)?.facts;
  const away = facts === undefined ? [] : listAway(drill, listRunningWorkloads(facts));
  // A command exits when it sees the outcome, and must leave no mark behind.
  await context.operations.lock.release(drill.id);
  const reasons = [...outcome.reasons, ...(facts === undefined ? [] : describeVictim(drill, facts))];
  return ports.save({ outcome: { ...outcome, reasons }, endedMs, uncleaned, away, waitsFor: null });
}

export function describeStop({ faultMs, request }: Drill): DrillOutcome {
  const victim = victimOf(request.fault);
  const wayOut =
    victim === null || faultMs === null
      ? null
      : `A watchdog or a fencing that has begun may still reset ${victim}. The Health panel shows the present state.`;
  return { ...stopped('The administrator stopped the drill.'), wayOut };
}

/** `isNew`: the fault is still to be made. Resolves to the record, which stays open if the app was closed. */
export async function runDrill(ports: DrillPorts, begun: Drill, running: Running, isNew: boolean): Promise<Drill> {
  const ending = new AbortController();
  const signal = AbortSignal.any([running.signal, ending.signal]);
  const stop = new Promise<null>((resolve) => signal.addEventListener('abort', () => resolve(null)));
  let outcome: DrillOutcome | null;
  try {
    // Stop waits for the installation of the blocks, which would otherwise come after their removal.
    const drill = isNew ? await makeFault(ports, begun, running) : begun;
    outcome = await Promise.race([follow(ports, drill, running, signal), stop]);
  } catch (error) {
    const reason = `The drill could not be completed. ${fullSentence(error)}`;
    outcome = running.signal.aborted ? null : { kind: 'failed', reasons: [reason], wayOut: null };
  } finally {
    ending.abort();
  }
  if (ports.isClosed()) return begun;
  const drill = ports.read();
  return endDrill(ports, drill, outcome ?? describeStop(drill));
}
