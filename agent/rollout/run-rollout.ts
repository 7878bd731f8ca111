/** Begins a rollout, shows how it goes, and says how it ended. The nodes carry it out by themselves: this only watches. */
import { randomUUID } from 'node:crypto';
import { allowanceOf } from '../core/engine/allowance.ts';
import type { EngineStatus } from '../core/engine/engine.ts';
import { listed } from '../core/conf/named-node.ts';
import { hasOrHave } from '../core/counted.ts';
import { evidenceTimeouts } from '../core/health/baseline/timeouts.ts';
import { withFullStop } from '../core/typography.ts';
import type { Login } from '../os/login.ts';
import { messageOf } from '../core/result.ts';
import type { Node } from '../node/node.ts';
import {
  Cancelled,
  throwIfCancelled,
  UNWATCHED,
  type PlannedStep,
  type Procedure,
  type Say,
} from '../core/procedure.ts';
import { steered, type Grounds } from './decide.ts';
import {
  isOpen,
  loadTimeOf,
  stageOf,
  type Outcome,
  wordsOf,
  type Rollout,
  type Stage,
} from '../core/rollout/record.ts';
import { allFacts, beginRollout, changeRecord, findRollout, readRecord } from './store.ts';

const POLL_MS = 150;
/** Beyond the time of a stage: the nodes roll back one after the other. Milliseconds. */
const ROLLBACK_WAIT_MS = 120_000;

type Ports = Pick<Node, 'tree' | 'clock'>;

export interface Begun {
  /** `login` is missing when the nodes begin the rollout by themselves. */
  readonly node: Pick<Node, 'hostname' | 'clock'> & { readonly login?: Login };
  readonly status: EngineStatus;
  readonly author: string;
  readonly change: Rollout['change'];
  readonly stages: readonly Stage[];
}

/** The record of a rollout that begins, with every node of the ring. */
export const newRollout = ({ node, status, author, change, stages }: Begun): Rollout => ({
  id: randomUUID(),
  author,
  from: node.login?.from ?? null,
  startedOn: node.hostname,
  startedMs: node.clock.now(),
  change,
  nodes: status.members
    .filter((one) => one.state === 'member' && !isRemoved(change, one.nodeId))
    .map(({ nodeId }) => nodeId),
  stages: stages.map((stage) => withAllowance(stage, status, change)),
  stage: 0,
  turn: null,
  undo: null,
  outcome: null,
});

/** The limits of the stages allow this long for a new membership. */
const USUAL_MEMBERSHIP_MS = 15_000;

/**
 * A large cluster gets more time for each stage, and one with a long token timeout for loading a file. A person's time to confirm stays;
 * the arrival of new nodes has `steadyMs`.
 */
function withAllowance(stage: Stage, status: EngineStatus, change: Rollout['change']): Stage {
  if (stage.name === 'confirm' && stage.steadyMs === undefined) return stage;
  const isLoad = stage.name === 'load' && change.kind === 'conf';
  const slowMs = isLoad ? evidenceTimeouts(change.before, change.after).membershipMs - USUAL_MEMBERSHIP_MS : 0;
  return { ...stage, withinMs: stage.withinMs + Math.max(allowanceOf(status), slowMs) };
}

/** The nodes that stay carry the removal out. */
const isRemoved = (change: Rollout['change'], node: number): boolean =>
  change.kind === 'conf' && change.leaving?.some(({ nodeId }) => nodeId === node) === true;

interface Watching {
  readonly procedure: Procedure;
  readonly signal: AbortSignal;
  /** Gets the sentence of `untilRolledBack`, and resolves to the one to report. */
  readonly verifyRollback?: (words: string) => Promise<string>;
}

/**
 * Begins it and waits until it has ended, or until it waits for a person's confirmation. The procedure has a step for each
 * stage, named as `stepOf` says. Rejects with what went wrong, and how far the nodes have rolled back.
 */
export async function runRollout(
  node: Ports,
  rollout: Rollout,
  { procedure, signal, verifyRollback }: Watching,
  back: PlannedStep,
): Promise<void> {
  await beginRollout(node.tree, rollout);
  let cancellation = signal;
  const followStage = async (index: number, say: Say): Promise<void> => {
    try {
      await untilPast(node, rollout, index, cancellation, say);
    } catch (error) {
      if (!(error instanceof Cancelled) || (await cancelRollout(node, rollout))) throw error;
      say(TOO_LATE_TO_CANCEL);
      cancellation = UNWATCHED.signal;
      await untilPast(node, rollout, index, cancellation, say);
    }
  };
  try {
    const shown = rollout.stages.filter(({ name }) => name !== 'confirm');
    for (const step of new Set(shown.map(stepOf))) {
      await procedure.finish(step, async (say) => {
        for (const [index, stage] of shown.entries()) if (stepOf(stage) === step) await followStage(index, say);
      });
    }
  } catch (error) {
    procedure.end();
    const { undo } = (await findRollout(node.tree, rollout.id).catch(() => null)) ?? rollout;
    if (undo === null) throw error;
    const reason = withFullStop(messageOf(error));
    const words = await procedure.rollBack(back, async (say) => {
      const recorded = await untilRolledBack(node, rollout.id);
      const outcome = (await verifyRollback?.(recorded)) ?? recorded;
      say(outcome);
      return outcome;
    });
    throw new Error(`${reason} ${words}`, { cause: error });
  }
}

/** The step of the procedure that shows this stage. All stages of one text of `between` share a step. */
export const stepOf = ({ name, between }: Stage): string => (between === undefined ? name : `between-${between}`);

/**
 * Yields once for each poll. The last poll begins after the deadline, because the nodes may have finished while this process was paused.
 * `withinMs` is asked each time, because the nodes may extend a stage.
 */
async function* looks(clock: Ports['clock'], withinMs: () => number, signal?: AbortSignal): AsyncGenerator<void> {
  for (const start = clock.monotonic(); clock.monotonic() < start + withinMs(); await clock.sleep(POLL_MS, signal))
    yield;
  yield;
}

/** Waits until the record has left this stage, and reports the answer of each node once. */
async function untilPast(
  node: Ports,
  { id, nodes, stages }: Rollout,
  index: number,
  signal: AbortSignal,
  say: Say,
): Promise<void> {
  const told = new Set<string>();
  let stageMs = stages[index]?.withinMs ?? 0;
  for await (const _ of looks(node.clock, () => stageMs * nodes.length + ROLLBACK_WAIT_MS, signal)) {
    throwIfCancelled(signal);
    // While the engine restarts the tree may not answer for a moment.
    const rollout = await findRollout(node.tree, id).catch(() => undefined);
    const facts = await allFacts(node.tree).catch(() => undefined);
    if (rollout === undefined || facts === undefined) continue;
    if (rollout === null) throw new Error('its record was removed from /etc/pve');
    stageMs = rollout.stages[index]?.withinMs ?? stageMs;
    for (const { name, answer } of facts.values()) {
      const words = `${name}: ${answer?.detail ?? ''}`;
      if (answer?.id !== id || answer.stage !== index || answer.state !== 'done' || told.has(words)) continue;
      told.add(words);
      say(words);
    }
    if (rollout.undo !== null) throw new Error(rollout.undo.reason);
    if (rollout.stage > index || rollout.outcome?.kind === 'confirmed') return;
  }
  throw new Error('the change is not progressing; check quorum with "pvecm status"');
}

/** Waits until a rollout without a person's confirmation has ended. Rejects when the signal is aborted; it goes on then. */
export async function untilEnded({ clock, tree }: Ports, id: string, signal: AbortSignal): Promise<Outcome> {
  for await (const _ of looks(clock, () => ROLLBACK_WAIT_MS, signal)) {
    throwIfCancelled(signal);
    const rollout = await findRollout(tree, id).catch(() => undefined);
    if (rollout === null) throw new Error('its record was removed from /etc/pve');
    if (rollout?.outcome) return rollout.outcome;
  }
  throw new Error(
    `the nodes did not complete the change within ${ROLLBACK_WAIT_MS / 1_000} s; check quorum with "pvecm status"`,
  );
}

/** Asks all nodes to roll back. Returns false when the rollout has ended, or it is too late to cancel it. */
export async function requestRollback(
  { tree }: Pick<Ports, 'tree'>,
  id: string,
  { by, ...grounds }: Grounds & { readonly by: string },
): Promise<boolean> {
  for (;;) {
    const record = await readRecord(tree);
    const { rollout } = record;
    if (!isOpen(rollout) || rollout.id !== id) return false;
    if (rollout.undo !== null) return true;
    const { isFinal = false, isPastCancel = false } = stageOf(rollout);
    if (isFinal || isPastCancel) return false;
    const next = steered(rollout, { kind: 'undo', by, ...grounds }, { by, atMs: 0 });
    if (await changeRecord(tree, record, next)) return true;
  }
}

/** Requests a rollback on behalf of the author. Returns false when it is too late. */
export const cancelRollout = (node: Pick<Ports, 'tree'>, { author, id }: Rollout): Promise<boolean> =>
  requestRollback(node, id, { by: author, reason: 'it was canceled', cause: { code: 'person' } });

export const TOO_LATE_TO_CANCEL = 'it is too late to cancel: waiting for the result of the change';

/**
 * Waits until every node is back. Resolves to a sentence; where the nodes cannot be asked, on when they roll back by
 * themselves.
 */
export async function untilRolledBack(node: Ports, id: string): Promise<string> {
  const { clock, tree } = node;
  let withinMs = ROLLBACK_WAIT_MS;
  for await (const _ of looks(clock, () => withinMs)) {
    const rollout = await findRollout(tree, id).catch(() => undefined);
    if (rollout === null) return 'The previous state is restored on all nodes.';
    if (rollout !== undefined && !isOpen(rollout)) return endWords(tree, rollout);
    // Each node's turn includes the start of Pacemaker.
    if (rollout?.stages.some(({ inTurn }) => inTurn) === true)
      withinMs = Math.max(withinMs, loadTimeOf(rollout) * rollout.nodes.length);
  }
  return 'Not all nodes have reported the rollback; the remaining nodes roll back automatically when their timeout expires.';
}

async function endWords(tree: Ports['tree'], ended: Rollout): Promise<string> {
  const { outcome } = ended;
  if (outcome?.kind === 'confirmed') return `It was confirmed by ${outcome.by} in the meantime.`;
  if (outcome?.kind === 'refused') return 'Nothing was changed.';
  if (ended.change.kind !== 'conf') return wordsOf(ended).rolledBack;
  // The record ends without the nodes that are offline.
  const facts = [...(await allFacts(tree)).values()];
  const missing = facts
    .filter(({ answer }) => answer?.id === ended.id && answer.state !== 'back')
    .map(({ name }) => name);
  return missing.length === 0
    ? wordsOf(ended).rolledBack
    : `Version ${ended.change.fromVersion} is restored, but ${listed(missing)} ${hasOrHave(missing)} not reported the rollback. A node that is offline rolls back automatically when its timeout expires; see "pvecm status".`;
}
