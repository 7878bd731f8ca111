/**
 * Plays an administrator who knows nothing about clusters, and does only what the Health panel offers or asks for. The choices come from
 * the data of the page's buttons, and never from its sentences.
 */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { whyRefused } from '../../agent/core/guard/guard.ts';
import { findingKey, withEffects, type Finding } from '../../agent/core/health/finding.ts';
import { listProblems, type Problem } from '../../agent/core/health/presenter/problems.ts';
import { until } from '../../agent/os/wait.ts';
import type { ClusterView } from '../../electron/host/api.ts';
import { findAttempt, listRemedyButtons } from '../../renderer/features/health/remedy-buttons.ts';
import { findRepair } from '../../renderer/shared/stores/repair-buttons.ts';
import { isOnTrial } from '../../renderer/shared/words/trial-words.ts';
import { addSpareNode, doTask, FIX_NETWORK, pressButton, type Move } from './moves.ts';
import { readCluster, type Desk } from './site.ts';

const MAX_STEPS = 20;
/** The administrator reads the page when it has not changed for this time. */
const STEADY_MS = 8000;
/** With nothing to do, the page must change in this time. HA of Proxmox VE needs three minutes to recover a guest. */
const IDLE_MS = 300_000;
const POLL_MS = 4000;

/** Notes and recommendations need no action. */
const listOpen = (cluster: ClusterView): Problem[] => listProblems(cluster).filter(({ tone }) => tone !== 'quiet');

const needsThirdVote = ({ fault }: Finding): boolean => fault === 'no-node-left' || fault === 'no-witness';

/** Changes whenever an action has had an effect. */
function describeState({ diagnosis, facts, health, members, trial }: ClusterView): string {
  return JSON.stringify([
    health.causes.flatMap(withEffects).map((found) => [findingKey(found), found.remedy?.task, found.events]),
    members.map(({ name, status }) => [name, status.state]),
    [facts.contest, facts.quorum.quorate, trial?.phase, diagnosis?.offer?.text],
  ]);
}

async function waitUntilSteady(desk: Desk): Promise<string> {
  let last = { state: '', sinceMs: 0 };
  const isSteady = (): boolean => {
    const snapshot = desk.app.snapshot();
    const cluster = readCluster({ app: { snapshot: () => snapshot } });
    const state = describeState(cluster);
    const isWorking = snapshot.operations.some((operation) => operation.state === 'running');
    const isBusy = isWorking || isOnTrial(cluster) || cluster.diagnosis?.isPending === true;
    if (state !== last.state || isBusy) last = { state, sinceMs: performance.now() };
    return performance.now() - last.sinceMs >= STEADY_MS;
  };
  assert.ok(await until(isSteady, 3 * IDLE_MS, POLL_MS), `The page never settles.\n${describePage(desk)}`);
  return last.state;
}

function listMovesFor(desk: Desk, found: Finding): Move[] {
  const snapshot = desk.app.snapshot();
  const cluster = readCluster(desk);
  const buttons = listRemedyButtons(snapshot, cluster, found).filter(({ does }) => {
    const attempt = findAttempt(cluster, does);
    return attempt === null || whyRefused(snapshot, attempt) === null;
  });
  const { acknowledging = [], others = [] } = Object.groupBy(buttons, ({ does }) =>
    does.kind === 'acknowledge' ? 'acknowledging' : 'others',
  );
  const moves = [
    ...others.flatMap((button) => pressButton(desk, button)),
    ...(found.remedy?.task === undefined ? [] : doTask(desk, found.remedy.task)),
    ...(needsThirdVote(found) ? addSpareNode(desk) : []),
  ];
  // An acknowledgement only hides the finding, so it is the last resort.
  return moves.length > 0 ? moves : acknowledging.flatMap((button) => pressButton(desk, button));
}

/** The moves for the worst problem that has any. The button of the alarm counts as one of them. */
function listMoves(desk: Desk): Move[] {
  const cluster = readCluster(desk);
  const offer = findRepair(desk.app.snapshot(), cluster);
  const ofAlarm =
    offer === null || cluster.health.isSound
      ? []
      : pressButton(desk, { text: offer.text, does: { kind: 'repair', offer } });
  const ofPanel = listOpen(cluster).map(({ finding }) => listMovesFor(desk, finding));
  const moves = [...ofAlarm, ...(ofPanel.find(({ length }) => length > 0) ?? [])];
  // Advice that asks for a working network needs it before its button.
  const ofNetwork = moves.filter(({ name }) => name === FIX_NETWORK);
  return ofNetwork.length > 0 ? ofNetwork : moves;
}

function describePage(desk: Desk): string {
  const cluster = readCluster(desk);
  const problems = listOpen(cluster).map(({ cause, finding }) => {
    const buttons = listRemedyButtons(desk.app.snapshot(), cluster, finding).map(({ text }) => ` [${text}]`);
    return `  ${finding.fault}: ${cause} => ${finding.remedy?.doNot ?? ''} ${finding.remedy?.text ?? ''}${buttons.join('')}`;
  });
  const notes = cluster.diagnosis?.notes.map(({ text }) => `  note: ${text}`) ?? [];
  return [cluster.health.headline, ...problems, ...notes, cluster.diagnosis?.error ?? []].flat().join('\n');
}

/** A cluster that has lost nodes for good may be too small for a failover. That ends only with new hardware. */
function isHealthy(desk: Desk): boolean {
  const cluster = readCluster(desk);
  const { health, members, quorum, trial } = cluster;
  const isTooSmall = ({ finding }: Problem): boolean =>
    needsThirdVote(finding) && members.length < 3 && addSpareNode(desk).length === 0;
  const isWhole = quorum.quorate && members.every(({ state }) => state === 'member');
  return isWhole && trial === undefined && health.isSound && listOpen(cluster).every(isTooSmall);
}

/** Resolves to the names of the moves when the cluster is healthy. Rejects at a dead end, when an offered action fails, and when advice repeats without an effect. */
export async function followAdvice(desk: Desk): Promise<string[]> {
  const made = new Map<string, string>();
  for (let step = 1; step <= MAX_STEPS; step += 1) {
    const state = await waitUntilSteady(desk);
    desk.log(describePage(desk));
    if (isHealthy(desk)) return [...made.values()];
    const moves = listMoves(desk);
    const move = moves[desk.chance.below(moves.length)];
    if (move === undefined) {
      desk.log('> wait');
      const hasChanged = await until(() => describeState(readCluster(desk)) !== state, IDLE_MS, POLL_MS);
      assert.ok(hasChanged, 'Dead end: the page offers nothing that can be done.');
      continue;
    }
    assert.ok(!made.has(move.name + state), `"${move.name}" had no effect, and is offered again.`);
    made.set(move.name + state, move.name);
    desk.log(`> ${move.name}`);
    await move.run();
    await sleep(POLL_MS);
  }
  return assert.fail(`The cluster is not healthy after ${MAX_STEPS} steps.`);
}
