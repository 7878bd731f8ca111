/**
 * Runs one join or removal of the matrix as a round trip: the spare host joins and is removed again, and the fault hits one of
 * the two. The other nodes must stay healthy throughout, and end as they began.
 */
import assert from 'node:assert/strict';
import { until } from '../../agent/os/wait.ts';
import { messageOf } from '../../agent/core/result.ts';
import type { OperationView } from '../../electron/host/api.ts';
import { AppSession } from './app-session.ts';
import { AvailabilityMonitor } from './availability-monitor.ts';
import type { MembershipCombination, PowerLoss } from './combinations.ts';
import { findDisturbances, findLeftovers, findRestarts, findRoundTripChanges, type Report } from './invariant.ts';
import { findOutdatedStarts, LOCAL_CONF, readNodes, type NodeState } from './node-state.ts';
import { chooseVictim, losePower } from './power-loss.ts';
import { blockPorts, resetTarget, unblockPorts } from './prepare.ts';
import { buildScenario } from './scenario.ts';
import type { Spare, Target, TargetNode } from './target.ts';
import { waitUntilClean } from './wait-until-clean.ts';

type Fault = MembershipCombination['fault'];

interface Trip {
  readonly target: Target;
  readonly spare: Spare;
  readonly app: AppSession;
  readonly monitor: AvailabilityMonitor;
  readonly powerLoss: PowerLoss | undefined;
  readonly isEnabledAtBoot: boolean;
  readonly before: readonly NodeState[];
  readonly timeoutMs: number;
  readonly violations: string[];
  readonly mayRestart: string[];
  readonly log: (line: string) => void;
}

const findSpare = ({ spare }: Trip): string => `grep -qw ${spare.node.name} ${LOCAL_CONF}`;

async function isListed(trip: Trip): Promise<boolean> {
  return (await trip.target.nodes[0].attempt(findSpare(trip))).code === 0;
}

/** Injects the fault as soon as a node has the new file. Resolves to null when the app was killed. */
async function runWithFault(
  trip: Trip,
  operation: string,
  fault: Fault,
  victim: TargetNode | null,
  willBeListed: boolean,
): Promise<OperationView | null> {
  const { app, log, spare, timeoutMs } = trip;
  if (fault === 'port-blocked') {
    // The first step begins after the preflight, which would otherwise refuse the join.
    await until(() => app.hasBegun(operation), timeoutMs, 50);
    await trip.monitor.hit(spare.node.name, () => blockPorts([spare.node], 'fault', '5405-5420'));
    log(`blocked Corosync's ports on ${spare.node.name}`);
  } else if (fault !== 'none') {
    // The node waits by itself, because a login for each poll would slow the operation down.
    const script = `timeout 2 sh -c 'until ${willBeListed ? '' : '! '}${findSpare(trip)}; do sleep 0.1; done'`;
    const isDue = async (): Promise<boolean> =>
      app.findEnded(operation) !== null || (await trip.target.nodes[0].attempt(script)).code === 0;
    assert.ok(
      await until(isDue, timeoutMs, 0),
      `no new file after ${timeoutMs / 1000} s: ${app.listRunningSteps().join()}`,
    );
    log(`${fault}${app.findEnded(operation) === null ? '' : ', after the operation has ended'}`);
    if (fault === 'cancelled') await app.cancel(operation).catch((error: unknown) => log(messageOf(error)));
    if (fault === 'node-rebooted') await trip.monitor.hit(spare.node.name, () => spare.node.reboot());
    if (victim !== null) {
      await losePower(trip, victim);
      // Only a trial starts services that are not enabled. Without one, that is up to the administrator.
      if (!trip.isEnabledAtBoot) await victim.attempt(trip.target.startScript);
    }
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
  const { app, before, log, monitor, powerLoss, spare, target, timeoutMs, violations } = trip;
  const what = isJoin ? 'join' : 'removal';
  // After a failover the spare may run guests or resources, which have to move.
  if (!isJoin) {
    await monitor.hit(spare.node.name, async () => app.removesOnlyOfflineNodes() && spare.node.cutPower());
    await monitor.waitForRecovery();
  }
  const victim = fault === 'node-loses-power' && powerLoss !== undefined ? await chooseVictim(trip, powerLoss) : null;
  const operation = await (isJoin ? app.join(spare.node.name) : app.remove(spare.node.name, timeoutMs));
  const ended = await runWithFault(trip, operation, fault, victim, isJoin);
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
  // If the app was killed during a join, the nodes roll the join back by themselves. Wait for that before checking the node list.
  if (fault === 'app-killed') violations.push(...(await waitUntilClean(target, timeoutMs, findLeftovers)));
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
  const { powerLoss, state } = combination;
  const spare = target.spare ?? assert.fail('the target was opened without a spare host');
  const scenario = buildScenario({ change: 'comment', fault: 'none', state }, target, version);
  const { conf, isEnabledAtBoot } = scenario.start;
  const before = await resetTarget(target, scenario, true);
  log('reached the starting state');
  const monitor = new AvailabilityMonitor(target, conf);
  const app = new AppSession(target);
  const violations: string[] = [];
  try {
    await app.connect([spare.node.login]);
    const timeoutMs = state === 'token-30000' ? 480_000 : 300_000;
    const trip: Trip = {
      target,
      spare,
      app,
      monitor,
      powerLoss,
      isEnabledAtBoot,
      before,
      timeoutMs,
      violations,
      mayRestart: [],
      log,
    };
    const outcome = await travel(trip, combination);
    violations.push(...findRestarts(await readNodes(target), before, trip.mayRestart));
    // A member that has lost power boots with whatever file it had.
    const stayedOn = [...target.nodes, spare.node].filter(({ name }) => !trip.mayRestart.includes(name));
    violations.push(...(await findOutdatedStarts(stayedOn, monitor.startMs)));
    return { outcome, violations, availability: await monitor.evaluate() };
  } catch (error) {
    return {
      outcome: 'aborted',
      violations: [...violations, messageOf(error)],
      availability: await monitor.evaluate(),
    };
  } finally {
    app.close();
  }
}
