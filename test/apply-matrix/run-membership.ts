/**
 * Runs one join or removal of the matrix as a round trip: the spare host joins and is removed again, and the fault hits one of
 * the two. The three nodes must stay healthy throughout, and end as they began.
 */
import assert from 'node:assert/strict';
import { until } from '../../agent/os/wait.ts';
import { messageOf } from '../../agent/result.ts';
import type { OperationView } from '../../electron/host/api.ts';
import { AppSession } from './app-session.ts';
import type { MembershipCombination } from './combinations.ts';
import { findDisturbances, findLeftovers, findRestarts, findRoundTripChanges, type Report } from './invariant.ts';
import { LOCAL_CONF, readNodes, type NodeState } from './node-state.ts';
import { blockPorts, resetTarget, unblockPorts } from './prepare.ts';
import { buildScenario } from './scenario.ts';
import type { Spare, Target } from './target.ts';
import { waitUntilClean } from './wait-until-clean.ts';

type Fault = MembershipCombination['fault'];

interface Trip {
  readonly target: Target;
  readonly spare: Spare;
  readonly app: AppSession;
  readonly before: readonly NodeState[];
  readonly timeoutMs: number;
  readonly violations: string[];
  readonly log: (line: string) => void;
}

async function isListed({ spare, target }: Trip): Promise<boolean> {
  return (await target.nodes[0].attempt(`grep -qw '${spare.node.name}' ${LOCAL_CONF}`)).code === 0;
}

/** Injects the fault as soon as a node has the new file. Resolves to null when the app was killed. */
async function runWithFault(
  trip: Trip,
  operation: string,
  fault: Fault,
  willBeListed: boolean,
): Promise<OperationView | null> {
  const { app, log, spare, timeoutMs } = trip;
  if (fault === 'port-blocked') {
    // The first step begins after the preflight, which would otherwise refuse the join.
    await until(() => app.hasBegun(operation), timeoutMs, 50);
    await blockPorts([spare.node], 'fault', '5405-5420');
    log(`blocked Corosync's ports on ${spare.node.name}`);
  } else if (fault !== 'none') {
    await until(
      async () => app.findEnded(operation) !== null || (await isListed(trip)) === willBeListed,
      timeoutMs,
      200,
    );
    log(`${fault}${app.findEnded(operation) === null ? '' : ', after the operation has ended'}`);
    if (fault === 'cancelled') await app.cancel(operation).catch((error: unknown) => log(messageOf(error)));
    if (fault === 'node-rebooted') await spare.node.reboot();
    if (fault === 'app-killed') {
      app.kill();
      return null;
    }
  }
  const ended =
    (await app.waitForEnd(operation, timeoutMs)) ?? assert.fail(`it still runs after ${timeoutMs / 1000} s`);
  log(`${ended.kind} ${ended.state}: ${ended.error ?? ended.result}`);
  if (fault === 'port-blocked') await unblockPorts(spare.node, 'fault');
  return ended;
}

/** Resolves to whether the operation was reported as done. */
async function changeMembership(trip: Trip, isJoin: boolean, fault: Fault): Promise<boolean> {
  const { app, before, log, spare, target, timeoutMs, violations } = trip;
  const what = isJoin ? 'join' : 'removal';
  if (!isJoin && app.removesOnlyOfflineNodes()) await spare.cutPower();
  const operation = await (isJoin ? app.join(spare.node.name) : app.remove(spare.node.name, timeoutMs));
  const ended = await runWithFault(trip, operation, fault, isJoin);
  const isDone = ended?.state === 'done';
  if (fault === 'none' && !isDone) violations.push(`the ${what} failed without a fault`);
  if (fault === 'port-blocked' && isDone) violations.push('a join through a closed port was reported as done');
  // A cancel either comes in time and is rolled back, or comes too late and is ignored.
  const hasSpare = isDone ? isJoin : ended?.state === 'cancelled' ? !isJoin && !app.removesOnlyOfflineNodes() : null;
  if (ended?.state === 'cancelled' && (await isListed(trip)) === isJoin)
    violations.push(`the ${what} was reported as cancelled, but is in effect`);
  const found = await waitUntilClean(target, timeoutMs, (nodes) => findDisturbances(nodes, before, hasSpare));
  violations.push(...found.map((line) => `after the ${what}: ${line}`));
  if (ended === null) await app.reconnect();
  if (found.length === 0) log(`the nodes are healthy after the ${what}`);
  return isDone;
}

async function travel(trip: Trip, { change, fault }: MembershipCombination): Promise<Report['outcome']> {
  const { before, target, timeoutMs, violations } = trip;
  const hasJoined = await changeMembership(trip, true, change === 'join' ? fault : 'none');
  const wasRemoved = change === 'remove-node' && hasJoined && (await changeMembership(trip, false, fault));
  // Whatever a fault has left, a removal through the app must be the way back.
  if (violations.length === 0 && (await isListed(trip))) await changeMembership(trip, false, 'none');
  const findAll = (nodes: readonly NodeState[]): string[] => [
    ...findRoundTripChanges(nodes, before),
    ...findLeftovers(nodes),
  ];
  if (violations.length === 0) violations.push(...(await waitUntilClean(target, timeoutMs, findAll)));
  return (change === 'join' ? hasJoined : wasRemoved) ? 'kept' : 'rolled back';
}

/** `version`: the config_version to start from. Rejects when the starting state cannot be reached. */
export async function runMembership(
  target: Target,
  combination: MembershipCombination,
  version: number,
  log: (line: string) => void,
): Promise<Report> {
  const { state } = combination;
  const spare = target.spare ?? assert.fail('the target was opened without a spare host');
  const before = await resetTarget(target, buildScenario({ change: 'comment', fault: 'none', state }, target, version));
  log('reached the starting state');
  const app = new AppSession(target);
  try {
    await app.connect([spare.node.login]);
    const timeoutMs = state === 'token-30000' ? 480_000 : 300_000;
    const trip: Trip = { target, spare, app, before, timeoutMs, violations: [], log };
    const outcome = await travel(trip, combination);
    const fenced = (target.listFenced?.() ?? []).filter((name) => name !== spare.node.name);
    const restarts = findRestarts(await readNodes(target), before, []);
    return { outcome, violations: [...trip.violations, ...restarts, ...fenced.map((name) => `${name} was fenced`)] };
  } finally {
    app.close();
  }
}
