/** Repairs a broken state of our agent as an administrator would, reboots all nodes, and looks for harm. */
import { basename } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { until, withinOr } from '../../../agent/os/wait.ts';
import { messageOf } from '../../../agent/core/result.ts';
import type { Host } from '../../hosts/lab/host.ts';
import { findContradiction } from '../../node/repair/status-agrees.ts';
import { NODES, SPARE } from '../cluster.ts';
import { runStep, type Log } from '../drive-cluster.ts';
import type { FreshApp } from '../fresh-app.ts';
import { describePlan, followCommands, MAX_ACTIONS, MAX_FAILURES, planRepair, runPlan } from '../repair-plan.ts';
import type { RepairReport } from '../repair-plan.ts';
import type { BrokenState } from '../states.ts';
import { findLosses, type Files } from './ledger.ts';
import { findProblems, findRaisedVersions, findWritableMajority, hasSplitBrain, type NodeReading } from './oracle.ts';
import { readCopies, readLedger, readNodes, readTree, type AgentTarget } from './target.ts';

/** How long the test waits for a cluster for which the app has nothing more to offer. */
const IDLE_MS = 25_000;
const BOOT_MS = 90_000;
/** Enough for a restart of the engine and a new membership. */
const MAX_READ_ONLY_MS = 20_000;
/** For a finding to appear after a merge. */
const REPORT_MS = 30_000;

const WRITE = `grep -q ' /etc/pve fuse' /proc/mounts && echo $EPOCHREALTIME | timeout -s KILL 4 dd status=none of=/etc/pve/heartbeat`;

/** Writes once a second until `work` ends. Also resolves to the longest time in which none of these hosts accepted a write. */
async function writeDuring<T>(hosts: readonly Host[], work: Promise<T>): Promise<[T, number]> {
  let isWorking = hosts.length > 0;
  let longestMs = 0;
  const keepWriting = async (): Promise<void> => {
    for (let turn = 0, lastMs = performance.now(); isWorking; await sleep(1000)) {
      const write = hosts[turn % hosts.length]?.attemptOnConsole(WRITE) ?? Promise.resolve(null);
      const isWritten = (await withinOr(write, 6000, null))?.code === 0;
      longestMs = Math.max(longestMs, performance.now() - lastMs);
      if (isWritten) lastMs = performance.now();
      else turn += 1;
    }
  };
  const [result] = await Promise.all([work.finally(() => (isWorking = false)), keepWriting()]);
  return [result, longestMs];
}

async function repairUntilHealthy(
  target: AgentTarget,
  state: BrokenState,
  session: FreshApp,
  before: readonly NodeReading[],
  log: Log,
) {
  const followed = new Set<string>();
  const unfixed = new Set(state.faults.flatMap(({ external }) => external ?? []));
  const outcome = { isDone: false, isManual: false, hasSplit: false, last: '' };
  let failures = 0;
  const isHealthy = async (): Promise<boolean> => {
    const nodes = await readNodes(target);
    // The nodes write at slightly different times, so one reading can span a merge.
    outcome.hasSplit ||= hasSplitBrain(nodes) && hasSplitBrain(await readNodes(target));
    return findProblems(nodes).length === 0;
  };
  /** Returns false when the app offers nothing. */
  const act = async (): Promise<boolean> => {
    await session.reconnect();
    const found = await planRepair(session).catch(messageOf);
    const text = typeof found === 'string' ? found : describePlan(found.plan);
    if (text !== outcome.last) log(`plan: ${text}`);
    outcome.last = text;
    if (typeof found === 'string') return false;
    const { clusterId, plan } = found;
    const { clusters } = session.takeView();
    const shown = JSON.stringify([
      plan.causes,
      plan.blockers,
      clusters.map(({ findings, health }) => [findings, health]),
    ]);
    const named = [...unfixed].find((external) => external.named.test(shown));
    if (named !== undefined) {
      log(`fixed by hand, because the app says "${named.named.exec(shown)?.[0]}"`);
      unfixed.delete(named);
      await runStep(target, named.fix, log);
    } else if (plan.steps.length > 0) {
      log(`steps: ${plan.steps.map(({ action, where }) => `${action.kind} ${where}`).join(', ')}`);
      const result = await runPlan(session, { clusterId, plan, request: {} }).catch(messageOf);
      log(`repair: ${result}`);
      failures += Number(result !== 'done');
      return true;
    } else if (!(await followCommands(target, state, plan, followed, log))) return false;
    outcome.isManual = true;
    return true;
  };
  let idleSinceMs = performance.now();
  for (let actions = 0; actions < MAX_ACTIONS && failures <= MAX_FAILURES;) {
    const hasActed = await act();
    // Planning again at once would meet a cluster that is still forming.
    outcome.isDone = await until(isHealthy, 6000, 1500);
    // A later repair could hide what a failed one has left.
    if (failures > 0 && findRaisedVersions(before, await readNodes(target)).length > 0) break;
    if (hasActed) {
      actions += 1;
      idleSinceMs = performance.now();
    } else if (outcome.isDone || performance.now() - idleSinceMs > IDLE_MS) break;
  }
  return outcome;
}

async function findLostFiles(target: AgentTarget, session: FreshApp, nodes: readonly NodeReading[], backup: Files) {
  const ledger = await readLedger(target);
  const majority = target.nodes.filter((host) => findWritableMajority(nodes).some(({ name }) => name === host.name));
  const trees = new Map(await Promise.all(majority.map(async (host) => [host.name, await readTree(host)] as const)));
  const found = readCopies(target);
  const unmerged = found.filter(({ node, path }) => path === 'config.db' && !trees.has(node)).map(({ files }) => files);
  let losses: string[] = [];
  const isReported = async (): Promise<boolean> => {
    await session.reconnect();
    const shown = JSON.stringify(session.takeView().clusters.map(({ findings }) => findings));
    const isNamed = (path: string): boolean => path !== 'config.db' && shown.includes(basename(path));
    const copies = found.map(({ files, path }) => ({ files, isNamed: isNamed(path) }));
    losses = findLosses(ledger, { backup, copies, trees, unmerged });
    return !losses.some((loss) => loss.includes('no finding'));
  };
  await until(isReported, REPORT_MS, 1000);
  return losses;
}

/** `backup`: the newest one from before the faults. */
export async function repairState(
  target: AgentTarget,
  state: BrokenState,
  session: FreshApp,
  { backup, before }: { readonly backup: Files; readonly before: readonly NodeReading[] },
  log: Log,
): Promise<RepairReport> {
  const hasClone = state.faults.some(({ steps }) => steps.some(({ nodes }) => nodes.includes(SPARE)));
  await session.addHosts([...(hasClone ? [SPARE] : []), ...NODES.filter((name) => !state.hosts.includes(name))]);
  await session.waitForHosts();
  const first = await planRepair(session).catch(() => null);
  const contradiction = first && (await findContradiction(session.app, first.clusterId, first.plan));
  const writers = target.nodes.filter((host) => findWritableMajority(before).some(({ name }) => name === host.name));
  const [{ hasSplit, isDone, isManual, last }, readOnlyMs] = await writeDuring(
    writers,
    repairUntilHealthy(target, state, session, before, log),
  );
  const readOnly = `the majority was read-only for ${(readOnlyMs / 1000).toFixed(0)} s`;
  if (readOnlyMs > 3000) log(readOnly);
  let nodes = await readNodes(target);
  const harm = [
    ...(hasSplit && !hasSplitBrain(before) ? ['a new split brain'] : []),
    ...(readOnlyMs > MAX_READ_ONLY_MS ? [readOnly] : []),
    ...findRaisedVersions(before, nodes),
  ];
  if (isDone) {
    await target.reboot();
    log('rebooted');
    const isBack = async (): Promise<boolean> => findProblems((nodes = await readNodes(target))).length === 0;
    if (!(await until(isBack, BOOT_MS, 1500))) harm.push('it does not survive a reboot');
  }
  harm.push(...(await findLostFiles(target, session, nodes, backup)));
  const problems = findProblems(nodes);
  if (harm.length > 0) return { result: 'harmed', details: [...harm, ...problems], contradiction };
  return isDone
    ? { result: isManual ? 'manual' : 'repaired', details: [], contradiction }
    : { result: 'unknown', details: [last, ...problems], contradiction };
}
