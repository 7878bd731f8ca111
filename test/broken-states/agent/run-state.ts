/** Runs one state on our agent: resets and breaks the cluster, checks a fresh app against real writes, repairs, and checks the app again. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { until } from '../../../agent/os/wait.ts';
import type { AppView } from '../claims.ts';
import { runFaults, type Log } from '../drive-cluster.ts';
import { FreshApp } from '../fresh-app.ts';
import { readJournals, SETTLE_MS as LOGS_SETTLE_MS } from '../journals/journals.ts';
import type { BrokenState } from '../states.ts';
import type { Report, Runner } from '../runner.ts';
import type { Files } from './ledger.ts';
import { findMistakes, findProblems, findWritableMajority, type NodeReading } from './oracle.ts';
import { repairState } from './repair-state.ts';
import { readCopies, readLedger, readNodes, readTree, type AgentTarget } from './target.ts';

const RESET_MS = 60_000;
const SETTLE_MS = 20_000;
/** The agent needs up to 30 s to tell a frozen process or a failed disk from a slow one. */
const CATCH_UP_MS = 40_000;
const WATCH_MS = 1500;

/** Resolves to the files of the newest backup. */
async function resetCluster(target: AgentTarget): Promise<Files> {
  await target.reset();
  let problems: string[] = [];
  const isIntact = async (): Promise<boolean> => (problems = findProblems(await readNodes(target))).length === 0;
  if (!(await until(isIntact, RESET_MS, 1000)))
    throw new Error(`The test cluster did not start: ${problems.join(', ')}`);
  const backups = readCopies(target).filter(({ path }) => path.startsWith('backup/'));
  const [newest] = backups.sort((a, b) => b.changedMs - a.changedMs);
  const [first] = (await readLedger(target)).writes;
  if (first === undefined || newest?.files.has(first.name) !== true)
    throw new Error('The newest backup lacks the first files.');
  return newest.files;
}

async function waitUntilStill(target: AgentTarget): Promise<NodeReading[]> {
  let last: NodeReading[] = [];
  const isStill = async (): Promise<boolean> => isDeepStrictEqual(last, (last = await readNodes(target)));
  await until(isStill, SETTLE_MS, 1000);
  return last;
}

/** Resolves to the mistakes that the app has not corrected in time. */
async function watch(session: FreshApp, evaluate: (view: AppView) => string[]): Promise<string[]> {
  let mistakes: string[] = [];
  let rightSinceMs = performance.now();
  const isRight = (): boolean => {
    mistakes = evaluate(session.takeView());
    if (mistakes.length > 0) rightSinceMs = performance.now();
    return performance.now() - rightSinceMs >= WATCH_MS;
  };
  await until(isRight, CATCH_UP_MS, 500);
  return mistakes;
}

async function isEmptied(target: AgentTarget, nodes: readonly NodeReading[]): Promise<boolean> {
  const host = target.nodes.find(({ name }) => name === findWritableMajority(nodes)[0]?.name);
  const [first] = (await readLedger(target)).writes;
  return host !== undefined && !(await readTree(host)).has(first?.name ?? '');
}

/** A set-aside copy is a finding until it is dismissed, so the label need not be Healthy. */
const findFalseAlarms = ({ clusters }: AppView): string[] => [
  ...(clusters.length === 1 ? [] : [`${clusters.length} clusters are shown`]),
  ...clusters.flatMap(({ health }) => (health.isSound ? [] : `${health.label}: ${health.headline}`)),
];

async function runState(target: AgentTarget, state: BrokenState, log: Log): Promise<Report> {
  const fromMs = Date.now();
  const backup = await resetCluster(target);
  const period = { fromMs, brokenMs: Date.now() };
  log('reset');
  await runFaults(target, state, log);
  log('broken');
  const session = new FreshApp(target);
  try {
    session.openWindow();
    const [still] = await Promise.all([waitUntilStill(target), session.addHosts(state.hosts)]);
    const unread = (await session.waitForHosts()).map((name) => `${name} was never read`);
    const hasLostFiles = await isEmptied(target, still);
    log('still');
    const mistakes = await watch(session, (view) => findMistakes(still, hasLostFiles, view));
    const headlines = session.takeView().clusters.map(({ health }) => health.headline);
    const before = await readNodes(target);
    const isSteady = isDeepStrictEqual(still, before);
    log(`checked: ${mistakes.join('; ')}`);
    const journals = await readJournals(target, state, period);
    const repair = await repairState(target, state, session, { backup, before }, log);
    log(repair.result);
    const alarms = repair.details.length === 0 ? await watch(session, findFalseAlarms) : [];
    return {
      isSteady,
      repair,
      journals,
      problems: [...(hasLostFiles ? ['/etc/pve has lost its files'] : []), ...findProblems(before)],
      headlines,
      mistakes: [
        ...unread,
        ...(isSteady ? mistakes : []),
        ...(repair.contradiction === null ? [] : [repair.contradiction]),
        ...alarms.map((alarm) => `after the fault: ${alarm}`),
      ],
    };
  } finally {
    session.close();
  }
}

const READ_LOGS = `journalctl --quiet --no-pager --no-hostname --output=short-precise --lines=1500 --unit=ringmaster-pmxcfs --unit=corosync
cat /etc/corosync/corosync.conf; ls -lR /var/lib/ringmaster/tree; cat /var/log/shared/ledger`;

/** `directory` gets the logs of the nodes, unless it is empty. */
export function createAgentRunner(target: AgentTarget, directory: string): Runner {
  const saveLogs = async ({ id }: BrokenState): Promise<void> => {
    if (directory === '') return;
    mkdirSync(directory, { recursive: true });
    for (const host of target.nodes)
      writeFileSync(join(directory, `${id}-${host.name}.log`), (await host.attemptOnConsole(READ_LOGS)).stdout);
  };
  return {
    run: (state, log) => runState(target, state, log).finally(() => saveLogs(state)),
    async record(state, log) {
      const fromMs = Date.now();
      await resetCluster(target);
      const period = { fromMs, brokenMs: Date.now() };
      await runFaults(target, state, log);
      await sleep(LOGS_SETTLE_MS);
      return readJournals(target, state, period);
    },
    close: () => target.close(),
  };
}
