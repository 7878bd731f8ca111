/** Runs one state: breaks the cluster, checks a fresh app against the tools, repairs or restores the cluster, and checks the same app again. */
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { until } from '../../agent/os/wait.ts';
import { findFalseAlarms, findMistakes, type AppView } from './claims.ts';
import {
  breakCluster,
  readTools,
  resetCluster,
  restoreCluster,
  reuseCluster,
  undoInPlace,
  waitUntilStill,
} from './drive-cluster.ts';
import type { Log, Reading } from './drive-cluster.ts';
import { FreshApp } from './fresh-app.ts';
import { readJournals, SETTLE_MS, type Period } from './journals/journals.ts';
import { findProblems, hasHeldStill } from './oracle.ts';
import { packRecordings, saveRecording, type Frame, type Phase, type Recording } from './recording.ts';
import { CLEAN_UP, repairState } from './repair-state.ts';
import { describeState, type BrokenState } from './states.ts';
import type { Report, Runner } from './runner.ts';
import type { Target } from './target.ts';

const ATTEMPTS = 3;
/** A false claim counts at once, so the app is watched for this time even if its first view is right. */
const WATCH_MS = 1500;
/** The app reads guests every 10 s, and needs two readings for a double start. */
const CATCH_UP_MS = 40_000;

interface Check {
  readonly phase: Phase;
  readonly view: AppView;
  readonly mistakes: readonly string[];
}

/** Watches the app until `evaluate` has a final result, or the time is over. */
async function watch(
  session: FreshApp,
  { outputs }: Reading,
  evaluate: (view: AppView) => { readonly mistakes: readonly string[]; readonly isFinal: boolean },
): Promise<Check> {
  const frames: Frame[] = [];
  let view = session.takeView();
  let mistakes: readonly string[] = [];
  const isDone = (): boolean => {
    const frame = session.takeFrame();
    if (!isDeepStrictEqual(frame.observations, frames.at(-1)?.observations)) frames.push(frame);
    view = session.takeView();
    const result = evaluate(view);
    mistakes = result.mistakes;
    return result.isFinal;
  };
  await until(isDone, CATCH_UP_MS, 500);
  return { phase: { tools: outputs, frames: [...frames.slice(0, -1), session.takeFrame()] }, view, mistakes };
}

async function checkBroken(target: Target, session: FreshApp, reading: Reading): Promise<Check> {
  const unread = await session.waitForHosts();
  const startedMs = performance.now();
  return watch(session, reading, (view) => {
    const { falseClaims, omissions } = findMistakes(target.type, reading.nodes, view);
    const isComplete = omissions.length === 0 && performance.now() - startedMs >= WATCH_MS;
    return {
      mistakes: [...unread.map((name) => `${name} was never read`), ...falseClaims, ...omissions],
      isFinal: falseClaims.length > 0 || isComplete,
    };
  });
}

/** A cluster that loses a token on a busy machine is reset, because an alarm would be right. */
async function checkRestored(target: Target, session: FreshApp, intact: Reading, log: Log): Promise<Check> {
  for (let reading = intact, attempt = 1; ; attempt += 1) {
    const { nodes } = reading;
    await session.reconnect();
    const check = await watch(session, reading, (view) => {
      const mistakes = findFalseAlarms(target.type, nodes, view);
      return { mistakes, isFinal: mistakes.length === 0 };
    });
    if (check.mistakes.length === 0 || attempt === ATTEMPTS) return check;
    if (isDeepStrictEqual(nodes, (await readTools(target)).nodes)) return check;
    log('the restored cluster has changed');
    reading = await resetCluster(target, log);
  }
}

/** The cluster must be intact, and is so afterwards unless this rejects. Without `repairs`, the test undoes the faults itself. */
async function runState(
  target: Target,
  state: BrokenState,
  repairs: boolean,
  period: Period,
  log: Log,
): Promise<Report & { readonly recording: Recording }> {
  await breakCluster(target, state, log);
  log('broken');
  let session = new FreshApp(target);
  try {
    let broken: Check | null = null;
    let reading = await waitUntilStill(target);
    for (let attempt = 1; ; attempt += 1) {
      log('still');
      await session.addHosts(state.hosts);
      const check = await checkBroken(target, session, reading);
      log(`checked: ${check.mistakes.join('; ')}`);
      const before = reading;
      reading = await readTools(target);
      if (hasHeldStill(target.type, before.nodes, reading.nodes)) broken = check;
      if (broken !== null || attempt === ATTEMPTS) break;
      log('the cluster has changed meanwhile');
      session.close();
      session = new FreshApp(target);
      await sleep(1000);
      reading = await waitUntilStill(target);
    }
    const journals = await readJournals(target, state, period);
    const repair = repairs ? await repairState(target, state, session, log) : null;
    const makeIntact = (): Promise<Reading> => {
      if (repair === null) return restoreCluster(target, state, log);
      return repair.details.length === 0 ? reuseCluster(target, CLEAN_UP[target.type], log) : resetCluster(target, log);
    };
    const intact = await makeIntact();
    log('intact');
    const restored = await checkRestored(target, session, intact, log);
    const { origin, type } = target;
    return {
      recording: {
        type,
        id: state.id,
        description: describeState(state),
        origin,
        broken: broken?.phase ?? null,
        restored: restored.phase,
      },
      isSteady: broken !== null,
      repair,
      journals,
      problems: findProblems(type, reading.nodes),
      headlines: broken?.view.clusters.map(({ health }) => health.headline) ?? [],
      mistakes: [
        ...(broken?.mistakes ?? []),
        ...(repair?.contradiction ? [repair.contradiction] : []),
        ...restored.mistakes.map((mistake) => `after the fault: ${mistake}`),
      ],
    };
  } finally {
    session.close();
  }
}

/** `directory` gets the recordings, unless it is empty. */
export function createRunner(target: Target, directory: string): Runner {
  let isIntact = false;
  let hasRecorded = false;
  const begin = async (log: Log): Promise<Period> => {
    const fromMs = Date.now();
    if (!isIntact) await resetCluster(target, log);
    isIntact = false;
    return { fromMs, brokenMs: Date.now() };
  };
  return {
    async record(state, log) {
      const period = await begin(log);
      await breakCluster(target, state, log);
      await sleep(SETTLE_MS);
      const broken = await readJournals(target, state, period);
      // Any other recovery kills daemons, which the facts of the state do not include.
      if (state.faults.some(({ recovery }) => recovery !== 'none')) return broken;
      isIntact = (await undoInPlace(target, state, log)) !== null;
      return isIntact ? { ...broken, healed: (await readJournals(target, state, period)).broken } : broken;
    },
    async run(state, log) {
      const report = await runState(target, state, !process.env['BROKEN_STATES_UNDO'], await begin(log), log);
      isIntact = true;
      if (directory !== '') saveRecording(directory, report.recording);
      hasRecorded = directory !== '';
      return report;
    },
    async close() {
      await target.close();
      if (hasRecorded) packRecordings(directory, target.type);
    },
  };
}
