/**
 * Decides the next step of a rollout. `steer` returns the next change of the record; the lowest node of the ring whose
 * pmxcfs works makes it, so that a rollout does not depend on one process. `nextStep` returns the next step of one node.
 * A node that hears nothing rolls back by its own clock: a change that cuts the network must not need the network to be
 * rolled back. Pure.
 */
import { joinNames } from '../core/counted.ts';
import { SILENCE_MS, SYNC_MS } from './joining.ts';
import {
  isByHand,
  isOpen,
  joiningOf,
  leavingOf,
  loadTimeOf,
  stageOf,
  type NodeAnswer,
  type Outcome,
  type Rollout,
  type Stage,
  type Trial,
} from '../core/rollout/record.ts';
import { addedBy } from '../core/rollout/kinds/conf-change.ts';

/** The progress of a rollout's nodes. Times in milliseconds of a clock that never goes back. */
export interface Progress {
  readonly now: number;
  /** Since when the record is as it is. */
  readonly since: number;
  /** Ids of the nodes in the ring. */
  readonly ring: ReadonlySet<number>;
  /** Answers to this rollout, by node id. */
  readonly answers: ReadonlyMap<number, NodeAnswer>;
  /** Ids of the joining nodes that are in the ring and in sync. */
  readonly arrived: ReadonlySet<number>;
  /** A joining node last called at this time, to say that it is still starting. */
  readonly calledAt?: number | undefined;
  /** The tree's corosync.conf; null when it is not known. */
  readonly treeConf: string | null;
  readonly nameOf: (node: number) => string;
  /** Does the cluster keep quorum while this node's engine restarts? */
  readonly spares: (node: number) => boolean;
}

/** The next change of the record. */
export type Course =
  /** `startDelayMs` is added to the time of the stages `load`. */
  | { readonly kind: 'stage'; readonly stage: number; readonly turn: number | null; readonly startDelayMs?: number }
  | { readonly kind: 'turn'; readonly turn: number | null }
  | ({ readonly kind: 'undo'; readonly by: string | null } & Grounds)
  | ({ readonly kind: 'end'; readonly outcome: Outcome['kind']; readonly by: string | null } & Grounds);

export type Grounds = Pick<Outcome, 'cause' | 'reason'>;

export const UNCONFIRMED: Grounds = { reason: 'nobody confirmed it in time', cause: { code: 'unconfirmed' } };

/** A node that is being rolled back and says nothing for so long rolls back by its own clock. */
const ROLLBACK_MS = 60_000;

/** Returns null while nodes are still working. `by` is null when a time limit decides. */
export function steer(rollout: Rollout, progress: Progress): Course | null {
  const { answers, calledAt = -Infinity, nameOf, now, ring, since, spares } = progress;
  const { nodes, undo } = rollout;
  const stage = stageOf(rollout);
  const waited = now - since;
  const nextTurn = (waiting: readonly number[]): Course | null => {
    const isTaken = rollout.turn !== null && waiting.includes(rollout.turn);
    const [next] = waiting;
    return isTaken || next === undefined || !spares(next) ? null : { kind: 'turn', turn: next };
  };
  if (undo !== null) {
    // Does not wait for nodes outside the ring: they roll back by their own clocks.
    const waiting = nodes.filter((node) => ring.has(node) && answers.get(node)?.state !== 'back');
    if (waiting.length > 0 && waited <= Math.max(ROLLBACK_MS, loadTimeOf(rollout)))
      return isInTurn(rollout) ? nextTurn(waiting) : null;
    return { kind: 'end', outcome: rollout.stage === 0 ? 'refused' : 'reverted', ...undo };
  }
  const waiting = nodes.filter((node) => (answers.get(node)?.stage ?? -1) < rollout.stage);
  const away = nodes.filter((node) => !ring.has(node));
  if (stage.isFinal === true && (waiting.every((node) => away.includes(node)) || waited > stage.withinMs))
    return onward(rollout);
  if (stage.isFinal === true) return null;
  for (const node of nodes) {
    const answer = answers.get(node);
    if (answer?.state === 'failed')
      return { kind: 'undo', by: nameOf(node), ...groundsIn(answer, `${nameOf(node)}: `) };
    // The node rolled back by its own clock, because it heard nothing for too long.
    if (answer?.state === 'back') return { kind: 'undo', by: nameOf(node), ...groundsIn(answer, '') };
  }
  const joining = joiningOf(rollout);
  // The next change of the record would fail because of it, and that may be an hour away.
  if (stage.name === 'confirm' && isReplaced(rollout, progress.treeConf))
    return { kind: 'undo', by: null, reason: REPLACED };
  const lateMs = Math.min(waited - stage.withinMs, now - calledAt - SILENCE_MS);
  if (stage.name === 'confirm' && joining.length > 0)
    return welcome(joining, lateMs, progress) ?? renewal(rollout, joining, progress);
  if (stage.name === 'confirm') return waited > stage.withinMs ? { kind: 'undo', by: null, ...UNCONFIRMED } : null;
  if (waiting.length === 0 && away.length === 0)
    return onward(rollout, Math.max(0, ...nodes.map((node) => answers.get(node)?.startDelayMs ?? 0)));
  const turn = stage.inTurn === true && away.length === 0 ? nextTurn(waiting) : null;
  if (turn !== null || lateMs <= 0) return turn;
  return { kind: 'undo', by: null, ...explainDelay(stage, waiting, away, progress) };
}

function groundsIn({ cause, detail }: NodeAnswer, prefix: string): Grounds {
  const rejected = cause?.rejected && { ...cause.rejected, reason: prefix + cause.rejected.reason };
  return { reason: prefix + detail, ...(cause && { cause: { ...cause, ...(rejected && { rejected }) } }) };
}

export const REPLACED = 'corosync.conf in /etc/pve was changed in the meantime';
const isReplaced = ({ change }: Rollout, treeConf: string | null): boolean =>
  change.kind === 'conf' && treeConf !== null && treeConf !== change.after;

type Joining = ReturnType<typeof joiningOf>;

/** Confirms the file when all joining nodes have arrived, and rolls it back when their time is over. */
function welcome(joining: Joining, lateMs: number, { arrived, ring }: Progress): Course | null {
  if (joining.every(({ nodeId }) => arrived.has(nodeId)))
    return { kind: 'end', outcome: 'confirmed', by: null, reason: `${joinNames(joining)} joined` };
  return lateMs > allowedMs(joining, ring) ? { kind: 'undo', by: null, reason: notJoined(joining, arrived) } : null;
}

const RENEW_MS = 4_000;

/**
 * Passes the calls of a starting node on to the members that do not hear them. Every release sets its clock anew when `turn` changes, which
 * means nothing else in this stage.
 */
function renewal({ turn }: Rollout, [first]: Joining, { calledAt = -Infinity, now, since }: Progress): Course | null {
  const isDue = calledAt - since >= RENEW_MS && now - calledAt < RENEW_MS;
  return isDue ? { kind: 'turn', turn: turn === null ? (first?.nodeId ?? null) : null } : null;
}

/** Names those that have not arrived; all of them where this node cannot tell. */
function notJoined(joining: Joining, arrived: ReadonlySet<number>): string {
  const missing = joining.filter(({ nodeId }) => !arrived.has(nodeId));
  return `${joinNames(missing.length === 0 ? joining : missing)} did not join in time`;
}
/** Time beyond a limit: joining nodes that are in the ring are getting the tree. */
const allowedMs = (joining: Joining, ring: ReadonlySet<number>): number =>
  joining.length > 0 && joining.every(({ nodeId }) => ring.has(nodeId)) ? SYNC_MS : 0;

function onward({ stage, stages }: Rollout, startDelayMs = 0): Course {
  return stage + 1 < stages.length
    ? { kind: 'stage', stage: stage + 1, turn: null, ...(startDelayMs > 0 && { startDelayMs }) }
    : { kind: 'end', outcome: 'confirmed', by: null, reason: 'it has been applied on every node' };
}

function explainDelay(
  { name, withinMs, inTurn }: Stage,
  waiting: readonly number[],
  away: readonly number[],
  { nameOf, spares }: Progress,
): Grounds {
  const names = (nodes: readonly number[]): string => nodes.map(nameOf).join(', ');
  const within = `within ${Math.round(withinMs / 1000)} s`;
  const [next] = waiting;
  if (inTurn === true && next !== undefined && !spares(next))
    return { reason: `a restart of ${nameOf(next)} would cause a loss of quorum`, cause: { code: 'other' } };
  return waiting.length === 0
    ? { reason: `${names(away)} did not rejoin the cluster ${within}`, cause: { code: 'membership' } }
    : {
        reason: `${names(waiting)} did not report "${WANTED[name]}" ${within}`,
        cause: { code: name === 'load' ? 'not-in-effect' : 'other' },
      };
}

const WANTED: Readonly<Record<Stage['name'], string>> = {
  check: 'file validated',
  depart: 'node has left',
  install: 'file installed',
  load: 'configuration loaded',
  rename: 'host renamed',
  confirm: 'confirmed',
  accept: 'new key accepted',
  seal: 'new key in use',
};

/** True once the nodes have begun to restart one after the other. They then roll back one after the other too. */
const isInTurn = ({ stage, stages }: Rollout): boolean =>
  stages.some(({ inTurn }, index) => inTurn === true && index <= stage);

export interface SeenRollout extends Progress {
  readonly self: number;
  /** The last one; null when there is none, or the tree cannot be read. */
  readonly rollout: Rollout | null;
  /** The corosync.conf that is on trial on this node. */
  readonly trial: Trial | null;
  /** When this node rolls back unless it hears more; null without a trial. */
  readonly deadline: number | null;
  /** It is this node's turn to take the record on. */
  readonly steers: boolean;
}

export type NextStep =
  /** No rollout is under way for this node. */
  | { readonly kind: 'rest' }
  | { readonly kind: 'wait' }
  | { readonly kind: 'steer'; readonly rollout: Rollout; readonly course: Course }
  | { readonly kind: 'carry-out'; readonly rollout: Rollout; readonly stage: Stage }
  | { readonly kind: 'undo'; readonly why: string; readonly cause?: Grounds['cause'] }
  /** This node leaves the cluster now. */
  | { readonly kind: 'leave'; readonly rollout: Rollout }
  /** The trial is over: the file stays, or the old one is back already. */
  | { readonly kind: 'end-trial'; readonly kept: boolean };

const WAIT: NextStep = { kind: 'wait' };

export function nextStep(seen: SeenRollout): NextStep {
  const { answers, rollout, self, steers, trial } = seen;
  const own = trial === null ? null : byOwnClock(seen, trial);
  if (own !== null) return own;
  if (!isOpen(rollout)) return trial === null ? { kind: 'rest' } : WAIT;
  if (steers) {
    const course = steer(rollout, seen);
    if (course !== null) return { kind: 'steer', rollout, course };
  }
  const isLeaving = leavingOf(rollout).some(({ nodeId }) => nodeId === self);
  if (isLeaving && rollout.undo === null && stageOf(rollout).name === 'depart') return { kind: 'leave', rollout };
  if (!rollout.nodes.includes(self)) return WAIT;
  const answer = answers.get(self);
  if (rollout.undo !== null || trial?.undone === true) {
    const isDue = rollout.undo === null || !isInTurn(rollout) || rollout.turn === self || trial?.loaded !== true;
    return answer?.state === 'back' || !isDue ? WAIT : { kind: 'undo', why: rollout.undo?.reason ?? 'it rolled back' };
  }
  const stage = stageOf(rollout);
  if (stage.name === 'confirm' || (answer !== undefined && (answer.state !== 'done' || answer.stage >= rollout.stage)))
    return WAIT;
  return stage.inTurn === true && rollout.turn !== self ? WAIT : { kind: 'carry-out', rollout, stage };
}

/** The step that the trial on this node needs, whatever the record's stage; null when the record decides. */
function byOwnClock(seen: SeenRollout, trial: Trial): NextStep | null {
  const { arrived, calledAt = -Infinity, deadline, now, ring, rollout, treeConf } = seen;
  const mine = rollout?.id === trial.id ? rollout : null;
  if (trial.undone) return isOpen(mine) || rollout === null ? null : { kind: 'end-trial', kept: false };
  if (mine?.outcome?.kind === 'confirmed') return { kind: 'end-trial', kept: true };
  if (mine !== null && !isOpen(mine)) return { kind: 'undo', why: mine.outcome?.reason ?? 'it was rolled back' };
  if (mine === null && rollout !== null) {
    // While this node was away its rollout ended and another one began: the cluster's file tells how.
    return confirmedIn(rollout, treeConf) === trial.change.after
      ? { kind: 'end-trial', kept: true }
      : { kind: 'undo', why: 'its rollout ended without being confirmed' };
  }
  const joining = mine === null ? [] : isByHand(mine) ? addedBy(trial.change) : joiningOf(mine);
  if (deadline === null || now < Math.max(deadline, calledAt + SILENCE_MS) + allowedMs(joining, ring)) return null;
  if (joining.length > 0 && trial.loaded) return { kind: 'undo', why: notJoined(joining, arrived) };
  if (trial.confirming) return { kind: 'undo', why: UNCONFIRMED.reason, cause: UNCONFIRMED.cause };
  const isWhole = mine?.nodes.every((node) => ring.has(node)) ?? false;
  if (mine === null || !isWhole)
    return { kind: 'undo', why: 'not all nodes were online in time', cause: { code: 'membership' } };
  const late = mine.nodes.filter((node) => (seen.answers.get(node)?.stage ?? -1) < mine.stage).map(seen.nameOf);
  const who = late.length === 0 ? '' : `: ${late.join(', ')} had not reported "${WANTED[stageOf(mine).name]}"`;
  return { kind: 'undo', why: `it did not take effect in time${who}`, cause: { code: 'not-in-effect' } };
}

/** The corosync.conf that the cluster has confirmed. The tree may have another one, which is still to be proven. */
function confirmedIn({ change, outcome }: Rollout, treeConf: string | null): string | null {
  if (change.kind !== 'conf') return treeConf;
  return outcome?.kind === 'confirmed' ? change.after : change.before;
}

/** How long a node with a file on trial waits for the next change of the record before it rolls back. */
export function patienceMs(rollout: Rollout): number {
  return stageOf(rollout).withinMs + (isConfirming(rollout) ? 0 : MARGIN_MS);
}
export const isConfirming = (rollout: Rollout): boolean => rollout.undo === null && stageOf(rollout).name === 'confirm';
/** The nodes see a stage begin, and its end, at slightly different moments. */
const MARGIN_MS = 5_000;

const groundsOf = ({ cause, reason }: Grounds): Grounds => ({ reason, ...(cause && { cause }) });

/** Applies `course` to the record. */
export function steered(rollout: Rollout, course: Course, { by, atMs }: Pick<Outcome, 'by' | 'atMs'>): Rollout {
  switch (course.kind) {
    case 'stage': {
      const { stage, startDelayMs = 0, turn } = course;
      const extend = (load: Stage): Stage => ({ ...load, withinMs: load.withinMs + startDelayMs });
      return {
        ...rollout,
        stage,
        turn,
        stages: rollout.stages.map((next) => (next.name === 'load' ? extend(next) : next)),
      };
    }
    case 'turn':
      return { ...rollout, turn: course.turn };
    case 'undo':
      return { ...rollout, turn: null, undo: { by: course.by ?? by, ...groundsOf(course) } };
    case 'end':
      return {
        ...rollout,
        turn: null,
        outcome: { kind: course.outcome, ...groundsOf(course), by: course.by ?? by, atMs },
      };
  }
}
