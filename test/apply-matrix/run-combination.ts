/** Runs one combination of the apply matrix: resets the target, applies the edit, injects the fault and checks the invariant. */
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '../../agent/os/wait.ts';
import { messageOf } from '../../agent/core/result.ts';
import type { ConfPlan } from '../../electron/host/api.ts';
import { AppSession, disarmsByDefault } from './app-session.ts';
import { AvailabilityMonitor } from './availability-monitor.ts';
import type { Combination } from './combinations.ts';
import { findLeftovers, findRestarts, findViolations, type Outcome, type Report } from './invariant.ts';
import { ManualPause } from './manual-pause.ts';
import { findOutdatedStarts, findQuorumLosses, LOCAL_CONF, readNodes, type NodeState } from './node-state.ts';
import { waitUntilClean } from './wait-until-clean.ts';
import { chooseVictim, losePower } from './power-loss.ts';
import { blockPorts, breakFile, resetTarget, unblockPorts } from './prepare.ts';
import { buildScenario, MARKER, type Scenario } from './scenario.ts';
import type { Target, TargetNode } from './target.ts';

/** The countdown of `rollback` outlasts the check, so that it cannot hide a Roll back that does nothing. */
const COUNTDOWN_MS: Readonly<Record<Combination['fault'], number>> = {
  none: 60_000,
  rollback: 900_000,
  'app-killed': 5000,
  'node-rebooted': 20_000,
  'node-loses-power': 60_000,
  'port-blocked': 30_000,
  'countdown-expired': 5000,
};
/** Longer than token plus consensus with default timeouts, so that the others notice the loss of the node. */
const BLOCK_MS = 15_000;
/** After its cluster has recovered, a rollback timer keeps its report for some seconds. */
const LEFTOVERS_MS = 60_000;
/** A node that returns after the end of the trial may have no app read its report, and then keeps it for 120 s. */
const UNREAD_LEFTOVERS_MS = 180_000;

interface Run {
  readonly target: Target;
  readonly combination: Combination;
  readonly scenario: Scenario;
  readonly app: AppSession;
  readonly monitor: AvailabilityMonitor;
  readonly pause: ManualPause;
  /** The limit for an apply, and for the recovery after it. */
  readonly timeoutMs: number;
  readonly violations: string[];
  /** The nodes on which Corosync may restart. */
  readonly mayRestart: string[];
  readonly log: (line: string) => void;
}

/** Resolves to whether the call succeeded. */
async function press({ log }: Run, button: string, call: Promise<string>): Promise<boolean> {
  try {
    log(`${button}: ${await call}`);
    return true;
  } catch (error) {
    log(`${button} failed: ${messageOf(error)}`);
    return false;
  }
}

/** Resolves to true as soon as a node has the new file, and to false when the operation ends before that. */
async function waitForNewFile({ app, target, timeoutMs }: Run, operation: string): Promise<boolean> {
  const script = `timeout 2 sh -c 'until grep -q "${MARKER}" ${LOCAL_CONF}; do sleep 0.1; done'`;
  let isInstalled = false;
  const isDecided = async (): Promise<boolean> => {
    const hasEnded = app.findEnded(operation) !== null;
    isInstalled = (await target.nodes[0].attempt(script)).code === 0;
    return isInstalled || hasEnded;
  };
  await until(isDecided, timeoutMs, 0);
  return isInstalled;
}

/** Resolves to true when the apply has reached its countdown. */
async function waitForCountdown({ app, log, timeoutMs, violations }: Run, operation: string): Promise<boolean> {
  const ended = await app.waitForEnd(operation, timeoutMs);
  if (ended === null) violations.push(`the apply still runs after ${timeoutMs / 1000} s`);
  else log(`apply ${ended.state}: ${ended.error ?? ended.result}`);
  return ended?.state === 'done';
}

/** The edit itself is harmless, so it may be kept if the block came too late to matter. */
async function applyWithBlockedNode(run: Run, operation: string): Promise<Outcome> {
  const { app, log, monitor, target } = run;
  // Of two nodes, the fencing delay favors the first.
  const node = target.nodes[2] ?? target.nodes[1];
  await monitor.hit(node.name, () => blockPorts([node], 'fault', '5405-5420'));
  log(`blocked Corosync's ports on ${node.name}`);
  const lifted = sleep(BLOCK_MS).then(async () => {
    await unblockPorts(node, 'fault');
    log('lifted the block');
  });
  const isKept = (await waitForCountdown(run, operation)) && (await press(run, 'Keep', app.keep()));
  await lifted;
  return isKept ? 'kept' : 'rolled back';
}

async function rollBackWithoutNode(run: Run, victim: TargetNode): Promise<Outcome> {
  const others = run.target.nodes.filter((node) => node !== victim);
  const script = `grep -q "${MARKER}" ${LOCAL_CONF} || echo restored`;
  const hasRolledBack = async (): Promise<boolean> =>
    (await Promise.all(others.map((node) => node.attempt(script)))).every(({ stdout }) => stdout === 'restored\n');
  await losePower(run, victim, hasRolledBack);
  return 'rolled back';
}

async function actDuringCountdown(run: Run): Promise<Outcome> {
  const { app, combination, log, mayRestart, monitor, scenario, target, violations } = run;
  const { fault, powerLoss } = combination;
  const isHarmful = scenario.deadPort !== null;
  if (isHarmful || fault === 'none') {
    const isKept = await press(run, 'Keep', app.keep());
    if (isKept === isHarmful) violations.push(isKept ? 'a harmful change was kept' : 'a harmless change was not kept');
    if (isKept) return 'kept';
  }
  if (powerLoss !== undefined) return rollBackWithoutNode(run, await chooseVictim(run, powerLoss));
  if (fault === 'node-rebooted') {
    const node = target.nodes[1];
    mayRestart.push(node.name);
    await monitor.hit(node.name, () => node.reboot());
    log(`rebooted ${node.name}`);
  } else if (fault !== 'countdown-expired') await press(run, 'Roll back', app.rollBack());
  return 'rolled back';
}

/** The network test finds a blocked port, so the back end must refuse the apply until the rollback is tested on purpose. */
async function checkRefusal(
  { app, log, timeoutMs, violations }: Run,
  { quorumLoss, ...plan }: ConfPlan,
): Promise<void> {
  if (quorumLoss === undefined) return void violations.push('the plan does not predict the loss of quorum');
  const error = (await app.waitForEnd(await app.apply(plan, 5000), timeoutMs))?.error ?? '';
  log(`without consent: ${error}`);
  if (!error.includes(quorumLoss)) violations.push('a predicted loss of quorum was not refused');
}

async function applyEdit(run: Run): Promise<Outcome> {
  const { app, combination, log, mayRestart, pause, scenario, target, violations } = run;
  const { fault, powerLoss } = combination;
  const isHarmful = scenario.deadPort !== null;
  const staysBroken = combination.state === 'broken-file' && target.breakFileScript !== undefined;
  // A refusal needs a cause. Otherwise an app that refuses everything would pass every combination.
  const refuse = (): Outcome => {
    if (!isHarmful && !staysBroken) violations.push('a harmless change was refused');
    mayRestart.length = 0;
    return 'refused';
  };
  // Chosen beforehand, because the search would delay the fault.
  const earlyVictim = powerLoss?.moment === 'new-file' ? await chooseVictim(run, powerLoss) : null;
  let operation: string;
  try {
    const plan = await pause.pauseIfAsked(() => app.plan(scenario.edited));
    log(
      `plan: ${plan.method}${plan.ha === null ? '' : `, HA ${disarmsByDefault(plan) ? 'is disarmed' : 'stays armed'}`}`,
    );
    if (plan.quorumLoss !== undefined && !isHarmful) violations.push(`a false alarm: ${plan.quorumLoss}`);
    if (isHarmful && combination.change === 'port') await checkRefusal(run, plan);
    if (plan.method !== 'reload') mayRestart.push(...target.nodes.map(({ name }) => name));
    operation = await app.apply(plan, COUNTDOWN_MS[fault]);
  } catch (error) {
    log(`refused: ${messageOf(error)}`);
    return refuse();
  }
  const isInstalled = await waitForNewFile(run, operation);
  pause.resumeWhenAllowed(run.timeoutMs);
  if (isInstalled && earlyVictim !== null) {
    await rollBackWithoutNode(run, earlyVictim);
    await waitForCountdown(run, operation);
    return 'rolled back';
  }
  if (isInstalled && fault === 'app-killed') {
    app.kill();
    log('killed the app');
    return 'rolled back';
  }
  if (isInstalled && fault === 'port-blocked' && !isHarmful) return applyWithBlockedNode(run, operation);
  if (await waitForCountdown(run, operation)) return actDuringCountdown(run);
  if (!isInstalled) return refuse();
  if (!isHarmful) violations.push('a harmless change failed before any fault');
  // A harmful change may never reach its countdown. The node then dies during the rollback.
  if (powerLoss !== undefined) return rollBackWithoutNode(run, await chooseVictim(run, powerLoss));
  return 'rolled back';
}

async function checkInvariant(run: Run, before: readonly NodeState[], outcome: Outcome): Promise<void> {
  const { app, combination, log, mayRestart, monitor, scenario, target, timeoutMs, violations } = run;
  await monitor.waitForRecovery();
  const expectation = { before, outcome, promised: scenario.promised };
  // A combination that has failed already need not wait long for a recovery.
  const recoveryMs = violations.length > 0 ? 30_000 : timeoutMs;
  const found = await waitUntilClean(target, recoveryMs, (nodes) => findViolations(nodes, expectation));
  violations.push(...found);
  if (found.length === 0) {
    log('the cluster is as expected');
    // The nodes had to recover without the app. Their reports wait for its return.
    if (combination.fault === 'app-killed' && outcome !== 'refused') app.restart();
    const findAll = (nodes: readonly NodeState[]): string[] => [
      ...findViolations(nodes, expectation),
      ...findLeftovers(nodes),
    ];
    const leftoversMs = combination.powerLoss === undefined ? LEFTOVERS_MS : UNREAD_LEFTOVERS_MS;
    violations.push(...(await waitUntilClean(target, leftoversMs, findAll)));
  }
  const reset = (await monitor.evaluate()).resets.map(({ node }) => node);
  violations.push(...findRestarts(await readNodes(target), before, [...mayRestart, ...reset]));
  violations.push(...(await findOutdatedStarts(target.nodes, monitor.startMs)));
  // Two of three nodes need the QDevice vote. A short loss of quorum stops no guest, so only the log shows it.
  if (combination.change === 'tie-breaker' && ['node-rebooted', 'node-loses-power'].includes(combination.fault)) {
    const others = target.nodes.filter(({ name }) => !mayRestart.includes(name));
    violations.push(...(await findQuorumLosses(others, monitor.startMs)));
  }
}

/** `version`: the config_version to start from. Rejects when the starting state cannot be reached. */
export async function runCombination(
  target: Target,
  combination: Combination,
  version: number,
  log: (line: string) => void,
): Promise<Report> {
  const scenario = buildScenario(combination, target, version);
  let before = await resetTarget(target, scenario);
  if (combination.state === 'broken-file') before = await breakFile(target, scenario.start.conf);
  log('reached the starting state');
  const monitor = new AvailabilityMonitor(target, scenario.start.conf);
  const app = new AppSession(target);
  const pause = new ManualPause(target, log);
  const violations: string[] = [];
  try {
    await app.connect();
    const timeoutMs = combination.state === 'token-30000' ? 480_000 : 240_000;
    const run: Run = { target, combination, scenario, app, monitor, pause, timeoutMs, violations, mayRestart: [], log };
    const outcome = await applyEdit(run);
    await checkInvariant(run, before, outcome);
    return { outcome, violations, availability: await monitor.evaluate() };
  } catch (error) {
    return {
      outcome: 'aborted',
      violations: [...violations, messageOf(error)],
      availability: await monitor.evaluate(),
    };
  } finally {
    await pause.close();
    app.close();
  }
}
