/**
 * Decides the next step of a run from its record and from what is seen now. A leader keeps no other state, so any leader can go on at
 * any point. Pure.
 */
import { cephDaemons, compare } from './comparison.ts';
import { watchNodes } from './crashes.ts';
import { differences } from './differences.ts';
import { Inquiry, nodeIn, type SeenCluster } from './facts.ts';
import { clusterObstacles, faultsIn, faultsOfCheckup, stopFindings, whyAbsent } from './gates.ts';
import { emptyNode, placeAnew, standbyOf, waitForRest } from './guests-away.ts';
import { ledgerOf, type Running } from './ledger.ts';
import { observed, withHaEffects, withRunning, withStopOf } from './observe.ts';
import { waitForCopies, waitForGates, withGaps } from './pass-gates.ts';
import { wouldStartOn } from './plan.ts';
import type { Run, Turn } from './run.ts';
import {
  act,
  goOn,
  isLeaving,
  pause,
  waitForFaults,
  waitForGate,
  waitForWork,
  write,
  type TurnFacts,
  type Step,
  type Times,
} from './steps.ts';
import { awaitsNode, restore, startServices, waitForNode } from './way-home.ts';

/** The record is written at each step, and a node may get hundreds of updates. */
const NAMED_PACKAGES = 30;
/** A check-up takes seconds on every node, and a finding that outlasts this is no after-effect of a boot. */
const CHECKUP_PATIENCE_S = 180;

/** `run` is under way. */
export function nextStep(run: Run, seen: SeenCluster, times: Times): Step {
  const inquiry = new Inquiry(seen);
  const step = decide(observed(run, seen, times.nowMs), inquiry, times);
  if (inquiry.open.length > 0) return { kind: 'ask', questions: inquiry.open };
  // Only the ledger is new.
  if (step.kind === 'wait' && step.run !== run) return { ...step, run: { ...step.run, revision: run.revision + 1 } };
  if (step.kind === 'act' && step.action.kind === 'standby' && step.action.isOn) {
    const forecast = inquiry.known({ kind: 'forecast', node: step.action.node, after: [] });
    const effects = forecast?.ok === true ? forecast.value.effects : [];
    return { ...step, run: withHaEffects(step.run, seen, effects), after: withHaEffects(step.after, seen, effects) };
  }
  if (step.kind !== 'act' || !('vmid' in step.action)) return step;
  const { kind, vmid } = step.action;
  const isContainer = seen.guests.some((one) => one.vmid === vmid && one.kind === 'container');
  if (kind !== 'shut-down' && !(kind === 'migrate' && isContainer)) return step;
  return { ...step, run: withStopOf(step.run, vmid, times.nowMs), after: withStopOf(step.after, vmid, times.nowMs) };
}

function momentOf(stored: Run, seen: SeenCluster, times: Times): TurnFacts | null {
  const run = observed(stored, seen, times.nowMs);
  return run.turn && { run, turn: run.turn, seen, inquiry: new Inquiry(seen), ...times };
}

/** Watches the run during the leader's own action, which has this title. Only a pause is meant to be stored. */
export function stepBeside(run: Run, title: string, seen: SeenCluster, times: Times): Step | null {
  const moment = momentOf(run, seen, times);
  return (
    moment && (watchNodes(moment) ?? waitForWork(moment, `"${title}" has not finished.`, actingIn(seen)?.progress))
  );
}

export function showsCrash(run: Run, seen: SeenCluster, times: Times): boolean {
  const moment = momentOf(run, seen, times);
  return moment !== null && watchNodes(moment) !== null;
}

function actingIn({ nodes }: SeenCluster): { readonly name: string; readonly progress?: number } | undefined {
  return [...nodes].flatMap(([name, own]) =>
    own.ok && own.value.isActing ? { name, progress: own.value.actionProgress ?? -Infinity } : [],
  )[0];
}

function decide(run: Run, inquiry: Inquiry, times: Times): Step {
  const { turn } = run;
  const { seen } = inquiry;
  if (turn === null) {
    const next = run.abort === null ? run.nodes.find(({ state }) => state === 'waiting') : undefined;
    if (next !== undefined) return write(run, { turn: { ...newTurn(next.name), startedMs: times.nowMs } });
    const outcome = { kind: run.abort === null ? 'done' : 'aborted', atMs: times.nowMs } as const;
    return write(run, { ...differences(run, inquiry), outcome });
  }
  const moment = { run, turn, seen, inquiry, ...times };
  const crash = watchNodes(moment);
  if (crash !== null) return crash;
  const acting = run.abort?.givenUp ? undefined : actingIn(seen);
  if (acting !== undefined)
    return waitForWork(moment, `${acting.name} is still working on the previous step.`, acting.progress);
  if (isLeaving(moment) && turn.phase !== 'home' && turn.phase !== 'settle') return leave(moment);
  return PHASES[turn.phase](moment);
}

const newTurn = (node: string): Turn => ({
  node,
  phase: 'check',
  guests: [],
  isPlaced: false,
  staysOff: [],
  wasStandby: false,
  daemons: [],
  noout: 'none',
  isRefreshed: false,
  updateByHand: null,
  attempt: 1,
  boot: null,
  isSkipped: false,
  tries: {},
});

export const updateId = ({ id }: Pick<Run, 'id'>, { attempt }: Pick<Turn, 'attempt'>): string => `${id}-${attempt}`;

function endTurn({ nowMs, run, turn }: TurnFacts): Step {
  const { node, packages = null, startedMs = nowMs } = turn;
  const state = turn.isSkipped || turn.phase === 'check' ? 'skipped' : 'done';
  const ledger = ledgerOf(run);
  const ended = state === 'done' ? [{ node, tookMs: Math.max(0, nowMs - startedMs), packages }] : [];
  return write(run, {
    turn: null,
    nodes: run.nodes.map((one) => (one.name === node ? { ...one, state } : one)),
    ledger: { ...ledger, turns: [...ledger.turns, ...ended] },
  });
}

/** All nodes work, all runs that ran, and the others keep quorum without this node. */
function waitForCluster(moment: TurnFacts): Step | null {
  const { seen, turn } = moment;
  if (!seen.cluster.nodes.some(({ name }) => name === turn.node))
    return pause(moment, `${turn.node} is no longer a cluster member.`);
  const start = turn.phase === 'check' ? null : startServices(moment);
  if (start !== null) return start;
  const { against, objections } = stopFindings(seen, turn.node);
  const obstacle = clusterObstacles(seen)[0] ?? against[0]?.message;
  if (obstacle !== undefined) return waitForGate(moment, obstacle, { topic: 'obstacle' });
  const open = objections.find(({ key }) => !moment.run.known.includes(key));
  if (open !== undefined)
    return waitForGate(moment, open.text, { topic: open.key, faults: [open.key], choices: ['accept'] });
  return compare(moment) ?? waitForFaults(moment, faultsIn(seen));
}

/** These gates hold again before each step that may take the node away, because hours may lie between two of them. */
const prepare = (moment: TurnFacts): Step | null => waitForCluster(moment) ?? emptyNode(moment) ?? waitForGates(moment);

/** Only a question shows Ceph's daemons, so they come into the ledger when a node has passed its gates. */
function beginToEmpty(moment: TurnFacts, change: Partial<Turn>): Step {
  const { inquiry, run, turn } = moment;
  const work = inquiry.ask({ kind: 'work', node: turn.node });
  const up = work.ok && work.value.ceph?.kind === 'yes' ? cephDaemons(inquiry, turn.node) : null;
  if (up?.ok === false) return waitForGate(moment, up.error, { topic: 'ceph-daemons' });
  const items = (up?.value ?? []).map((id): Running => ({ kind: 'ceph', id, name: `Ceph's ${id}`, nodes: [] }));
  return goOn({ ...moment, run: withRunning(run, items) }, { ...change, phase: 'empty' });
}

/** An update is alive while it prints lines. */
const waitForUpdate = (moment: TurnFacts, lines = 0): Step =>
  waitForGate(moment, `${moment.turn.node} is installing updates.`, { progress: lines, topic: 'updating' });

const updateFailure = (node: string, reason: string | null): string =>
  `The update of ${node} failed. ${reason ?? ''}`.trim();

const refresh = (moment: TurnFacts): Step =>
  act(moment, { kind: 'refresh', node: moment.turn.node }, `Refresh the package lists of ${moment.turn.node}`, {
    isRefreshed: true,
  });

const PHASES: Readonly<Record<Turn['phase'], (moment: TurnFacts) => Step>> = {
  check: (moment) => {
    const { inquiry, run, turn } = moment;
    const { node } = turn;
    const gate = waitForCluster(moment) ?? waitForRest(moment) ?? waitForGates(moment);
    if (gate !== null) return gate;
    const software = run.kind === 'update' ? inquiry.ask({ kind: 'software', node }) : null;
    if (software?.ok === false) return waitForGate(moment, software.error, { topic: 'software' });
    const { byHand: updateByHand = null, names = [], refusal = null, waiting = null } = software?.value ?? {};
    const installs = software !== null && updateByHand === null;
    if (installs && !turn.isRefreshed) return refresh(moment);
    if (refusal !== null) return pause(moment, `${node} cannot be updated. ${refusal}`);
    const guests = (installs ? waitForGates(moment, 'update') : null) ?? placeAnew(moment);
    if (!Array.isArray(guests)) return guests;
    const wasStandby = standbyOf(moment).isInForce;
    const packages = installs &&
      waiting !== null && { packages: { count: waiting, names: names.slice(0, NAMED_PACKAGES) } };
    return beginToEmpty(moment, { guests, isPlaced: true, wasStandby, updateByHand, ...packages });
  },

  empty: (moment) => {
    const { inquiry, run, turn } = moment;
    const { node } = turn;
    const gate = prepare(moment);
    if (gate !== null) return gate;
    const work = inquiry.ask({ kind: 'work', node });
    const daemons = work.ok && work.value.ceph?.kind === 'yes' ? work.value.ceph.running : [];
    // The flag comes before the update, which may restart Ceph's daemons.
    if (daemons.length > 0 && turn.noout !== 'set') {
      const wanted = { ...moment, turn: { ...turn, daemons, noout: 'wanted' } } as const;
      return act(wanted, { kind: 'noout', node, isOn: true }, `Set Ceph's noout for ${node}`, { noout: 'set' });
    }
    return run.kind === 'update' && turn.updateByHand === null ? goOn(moment, { phase: 'update' }) : toReboot(moment);
  },

  update: (moment) => {
    const { inquiry, run, turn } = moment;
    const { node } = turn;
    const id = updateId(run, turn);
    const update = inquiry.ask({ kind: 'update', node, id });
    if (!update.ok) return waitForGate(moment, update.error, { topic: 'update-state' });
    const { lines, reason, state } = update.value;
    if (state === 'running') return waitForUpdate(moment, lines);
    if (state === 'done') return toReboot(moment);
    if (state === 'failed') return pause(moment, updateFailure(node, reason), { kind: 'update-failed' });
    if (!turn.isRefreshed) return waitForCluster(moment) ?? refresh(moment);
    return (
      prepare(moment) ??
      waitForGates(moment, 'update') ??
      act(withGaps(moment), { kind: 'update', node, id }, `Update ${node}`)
    );
  },

  reboot: (moment) => {
    const { seen, turn } = moment;
    const { node } = turn;
    const own = nodeIn(seen, node);
    if (!own.ok) return waitForGate(moment, own.error, { topic: 'node-state' });
    const { boot, rebootByHand } = own.value;
    if (boot !== turn.boot) return goOn(moment, { phase: 'return' });
    const gate = prepare(moment);
    if (gate !== null) return gate;
    const ready = { ...moment, turn: { ...turn, staysOff: staysOffOn(moment), isOrdered: true } };
    if (rebootByHand === null) return act(ready, { kind: 'reboot', node, boot }, `Reboot ${node}`);
    return pause(ready, `${node} is drained. Reboot it yourself, and then resume: ${rebootByHand}.`, {
      kind: 'planned',
    });
  },

  return: (moment) => {
    const { inquiry, seen, turn } = moment;
    const { daemons, node } = turn;
    const absence = whyAbsent(seen, node);
    const gate =
      startServices(moment) ??
      (absence === null ? waitForFaults(moment, faultsIn(seen)) : waitForGate(moment, absence, { topic: 'absence' }));
    if (gate !== null) return gate;
    const ceph = daemons.length === 0 ? null : inquiry.ask({ kind: 'ceph-is-back', node, daemons });
    if (ceph?.ok === false) return waitForGate(moment, ceph.error, { topic: 'ceph' });
    if (!ceph?.value) return goOn(moment, { phase: 'home' });
    return waitForGate(moment, ceph.value.reason, { topic: 'ceph', progress: -ceph.value.uncleanGroups });
  },

  home: restore,

  settle: (moment) => {
    const { inquiry, run, seen, turn } = moment;
    const copies = (): Step | null => (whyAbsent(seen, turn.node) === null ? waitForCopies(moment) : null);
    if (run.abort !== null) return copies() ?? endTurn(moment);
    const gate = compare(moment) ?? (turn.isSkipped ? endTurn(moment) : copies());
    if (gate !== null) return gate;
    const checkup = inquiry.ask({ kind: 'checkup', node: turn.node });
    if (!checkup.ok) return waitForGate(moment, checkup.error, { topic: 'checkup' });
    const [silent] = checkup.value.silent;
    if (silent !== undefined)
      return waitForGate(moment, `The health check got no response from ${silent.name}.`, { topic: 'checkup-silent' });
    return waitForFaults(moment, faultsOfCheckup(checkup.value), { patienceS: CHECKUP_PATIENCE_S }) ?? endTurn(moment);
  },
};

const staysOffOn = ({ seen, turn }: TurnFacts): number[] =>
  wouldStartOn(seen, turn.node)
    .map(({ vmid }) => vmid)
    .filter((vmid) => !turn.guests.some((one) => one.vmid === vmid));

/** Notes the boot of the empty node. A reboot that the person makes during the pause then counts. */
function toReboot(moment: TurnFacts): Step {
  const { run, seen, turn } = moment;
  const isPersons = run.holds || turn.updateByHand !== null;
  const gate = isPersons ? prepare(moment) : null;
  if (gate !== null) return gate;
  const own = nodeIn(seen, turn.node);
  if (!own.ok) return waitForGate(moment, own.error, { topic: 'node-state' });
  const next = {
    ...turn,
    phase: 'reboot',
    boot: own.value.boot,
    staysOff: staysOffOn(moment),
    isOrdered: isPersons,
  } as const;
  if (!isPersons) return goOn(moment, next);
  const work = turn.updateByHand === null ? 'Perform your maintenance' : 'Update it yourself';
  return pause({ ...moment, turn: next }, `${turn.node} is drained. ${work}, and then resume.`, { kind: 'planned' });
}

/** The run is aborted, or skips the node. An update that runs is never interrupted. */
function leave(moment: TurnFacts): Step {
  const { inquiry, run, seen, turn } = moment;
  const { boot, node, phase } = turn;
  if (phase === 'check') return run.abort === null ? (compare(moment) ?? endTurn(moment)) : endTurn(moment);
  const own = nodeIn(seen, node);
  const notes: string[] = [];
  if (phase === 'update' && !run.abort?.givenUp && (own.ok || awaitsNode(moment))) {
    const update = inquiry.ask({ kind: 'update', node, id: updateId(run, turn) });
    if (!update.ok) return waitForGate(moment, update.error, { topic: 'update-state' });
    if (update.value.state === 'running') return waitForUpdate(moment, update.value.lines);
    // The guests come home to a node whose packages may be half installed.
    if (update.value.state === 'failed') notes.push(updateFailure(node, update.value.reason));
  }
  const hasRebooted = phase === 'return' || (phase === 'reboot' && own.ok && own.value.boot !== boot);
  const absence = whyAbsent(seen, node);
  if (absence !== null && awaitsNode(moment)) return waitForNode(moment, absence);
  return goOn(moment, { phase: 'home', isSkipped: !hasRebooted, ...(!hasRebooted && { staysOff: [] }) }, notes);
}
