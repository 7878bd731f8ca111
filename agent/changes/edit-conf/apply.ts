/**
 * An apply of corosync.conf: a rollout that rolls back unless a person confirms it. Says before what it would do, and begins it;
 * end-apply.ts ends it.
 */
import { dialectOfEngine, type EngineKind } from '../../core/conf/engines.ts';
import { whyNotForBuilds } from '../../core/conf/upgrade.ts';
import type { RollbackCause } from '../../core/conf/rollback-cause.ts';
import type { EngineStatus } from '../../core/engine/engine.ts';
import { evidenceTimeouts } from '../../core/health/baseline/timeouts.ts';
import { findAuthkeyFault, withNewAuthkey } from '../../core/changes/edit-conf/new-authkey.ts';
import { ok } from '../../core/result.ts';
import { quote } from '../../core/shell-word.ts';
import { withoutFullStop } from '../../core/typography.ts';
import { engineCommand } from '../../os/engine-preference.ts';
import {
  hasRollbackFault,
  needsQDeviceVote,
  runPreflight,
  type Preflight,
} from '../../core/health/baseline/preflight.ts';
import { readTreeConf } from '../../node/conf-write.ts';
import type { Node } from '../../node/node.ts';
import { installedReader } from '../../node/packages/installed-build.ts';

import { warningsIn } from '../../core/changes/dependents/answer-words.ts';
import { consentOfDependents } from '../dependents/ask.ts';
import { changesOfEdit } from '../../core/changes/dependents/change.ts';
import { Procedure, type PlannedStep, type Watcher } from '../../core/procedure.ts';
import {
  isByHand,
  isOfConf,
  isOpen,
  joiningOf,
  stageOf,
  type ConfRollout,
  type Rollout,
  type Stage,
} from '../../core/rollout/record.ts';
import type { ApplyMethod } from '../../core/rollout/kinds/conf-change.ts';
import { newRollout, runRollout } from '../../rollout/run-rollout.ts';
import { allFacts, endedRollouts, openRolloutText, lastRollout } from '../../rollout/store.ts';
import { engineStatus, whyNotWritable } from '../../node/wait-for.ts';
import { sealKey } from './sealed-key.ts';
import { askNodes, type PlanAnswer } from './ask-nodes.ts';
import { rollbackNeedsRestart, settlesAfterLoad } from './change-needs.ts';
import { verifyRollback } from './end-apply.ts';
import { storeBaseline } from './health/baseline-file.ts';
import { takeSnapshot } from './health/take-snapshot.ts';
import { knownMachines } from './known-machines.ts';
import {
  heldAgainstMachines,
  highestVersion,
  planApply,
  whyNotAnnounced,
  type ApplyPlan,
  type PlanRequest,
} from '../../core/changes/edit-conf/plan.ts';
import { armedWatchdog } from '../../pacemaker/fencing/own-sbd.ts';
import { whyLeftBehind } from '../../core/rollout/links.ts';

export interface ApplyRequest {
  /** The text that the plan returned. */
  readonly text: string;
  readonly baseDigest: string;
  /** The method that the person has agreed to. The apply is refused when it needs more than that by now. */
  readonly method: ApplyMethod;
  /** The config_version that the person was told. The apply is refused when it would get another by now. */
  readonly version?: number | undefined;
  /** The person who asks, for the record: `root@laptop`. */
  readonly author: string;
  /** Milliseconds in which it must be confirmed once it runs everywhere. */
  readonly confirmWithinMs: number;
}

/** An apply that is not over yet, as this node sees it. */
export interface OpenApply {
  readonly id: string;
  readonly author: string;
  /** The node on which it was begun. */
  readonly leader: string;
  /** By that node's clock, milliseconds since 1970. */
  readonly startedMs: number;
  readonly fromVersion: number;
  readonly version: number;
  readonly method: ApplyMethod;
  readonly phase: 'prepare' | 'install' | 'effect' | 'confirm' | 'revert';
  readonly changes: readonly string[];
  /** Milliseconds until this node rolls back by its own clock; null where the file is not on trial here. */
  readonly remainingMs: number | null;
  /** The time in which the nodes form a membership with either file (`evidenceTimeouts`). */
  readonly membershipMs?: number;
}

/** An apply that is over. */
export interface EndedApply {
  readonly id: string;
  readonly author: string;
  readonly leader: string;
  readonly startedMs: number;
  readonly endedMs: number;
  readonly fromVersion: number;
  readonly version: number;
  readonly method: ApplyMethod;
  readonly changes: readonly string[];
  readonly outcome: 'confirmed' | 'reverted' | 'refused';
  readonly reason: string;
  /** Missing from older records: read it with `rollbackCauseIn`. */
  readonly cause?: RollbackCause | undefined;
  /** Why a rollback did not restore the old configuration on every node. */
  readonly incomplete?: string;
  /** The person who ended it, or the node whose clock did. */
  readonly by: string;
  readonly before: string;
  readonly after: string;
}

/** A file that was written by hand usually ends within two seconds. */
const BY_HAND_MS = 10_000;
const POLL_MS = 150;

const CHECK_MS = 15_000;
/** How long one node may take to put a file on its disk. */
const INSTALL_MS = 10_000;
/** Before Corosync restarts on all nodes, Pacemaker stops in the same stage. */
const STOP_PACEMAKER_MS = 35_000;
/**
 * How long it may take until a node runs the file and the ring is whole, in milliseconds. Corosync needs up to 8 s for a ring
 * of nine, and as long to notice a node that is gone (measured); the bundled engine a second.
 */
const loadMs = (engine: EngineKind, method: ApplyMethod): number =>
  method === 'reload' ? 12_000 : engine === 'corosync' ? 45_000 : 15_000;

/** The stages of every change of corosync.conf; an apply has `confirm` after them. */
export const confStages = (engine: EngineKind, method: ApplyMethod): Stage[] => [
  { name: 'check', withinMs: CHECK_MS },
  {
    name: 'install',
    withinMs: INSTALL_MS + (engine === 'corosync' && method === 'whole-restart' ? STOP_PACEMAKER_MS : 0),
  },
  { name: 'load', withinMs: loadMs(engine, method), ...(method === 'rolling-restart' ? { inTurn: true } : {}) },
];

/** A node could not run the file. */
export class RefusedByNode extends Error {
  override readonly name = 'RefusedByNode';
}

/** Rejects with the sentence with which an apply would be refused. Changes nothing. */
export const planConf = async (node: Node, wanted: PlanRequest): Promise<ApplyPlan> =>
  (await planWithNodes(node, wanted)).plan;

async function planWithNodes(node: Node, wanted: PlanRequest) {
  const plan = await planText(node, wanted);
  const { method, text: after } = plan;
  const { status, present } = await changeableConf(node);
  const facts = await allFacts(node.tree);
  const inRing = plan.nodes.filter(({ state }) => state === 'member');
  const asked = inRing.filter(({ nodeId }) => facts.get(nodeId)?.answersPlans === true);
  const answers = await askNodes(
    node,
    asked.map(({ nodeId }) => nodeId),
    { before: present, after, method },
  );
  const dialect = dialectOfEngine(status.engine);
  const held = heldAgainstMachines(plan, {
    running: present,
    dialect,
    machines: knownMachines(status, facts, answers),
  });
  if (!held.ok) throw new RefusedByNode(held.error);
  const ownRefusal = method === 'reload' ? whyLeftBehind(present, after, status) : null;
  for (const { name, nodeId } of inRing) {
    const refusal = answers.get(nodeId)?.refusal ?? (nodeId === status.localNode ? ownRefusal : null);
    if (refusal !== null) throw new RefusedByNode(`${name}: ${withoutFullStop(refusal)}`);
  }
  const builds = inRing.flatMap(
    ({ name, nodeId }) => answers.get(nodeId)?.builds?.map((build) => ({ ...build, node: name })) ?? [],
  );
  const conflict = whyNotForBuilds(after, builds);
  if (conflict !== null) throw new RefusedByNode(withoutFullStop(conflict));
  const silent = asked
    .filter(({ nodeId }) => !answers.has(nodeId))
    .map(
      ({ name }) =>
        `${name} has not reported whether it can accept the file. The check is repeated when you apply the change.`,
    );
  const known: Preflight = {
    before: present,
    after,
    method,
    nodes: inRing.map(({ name, nodeId }) => ({ name, facts: answers.get(nodeId)?.preflight ?? {} })),
    // The bundled engine has no client to restart.
    needsQDeviceVote: status.engine === 'corosync' && needsQDeviceVote(status),
  };
  const preflight = runPreflight(known);
  if (!preflight.ok) throw new RefusedByNode(withoutFullStop(preflight.error));
  // Simulated nodes answer no questions.
  const authkeyFault = asked.length === 0 ? ok(null) : findAuthkeyFault(known);
  if (!authkeyFault.ok) throw new RefusedByNode(withoutFullStop(authkeyFault.error));
  const checked: ApplyPlan = {
    ...withNewAuthkey(held.value, authkeyFault.value),
    ...(hasRollbackFault(known) && { isRollbackUnsafe: true }),
    warnings: [...held.value.warnings, ...silent, ...preflight.value],
  };
  return { plan: checked, answers };
}

const sealForNodes = (authkey: string, answers: ReadonlyMap<number, PlanAnswer>): Record<string, string> =>
  Object.fromEntries(
    [...answers].flatMap(([nodeId, { publicKey }]) => (publicKey ? [[nodeId, sealKey(authkey, publicKey)]] : [])),
  );

/** Plans by the text and the ring alone, and asks no other node. Rejects with a sentence that says why it cannot be done. */
export async function planText(node: Node, wanted: PlanRequest): Promise<ApplyPlan> {
  const { status, present } = await changeableConf(node);
  const running = (node.rejectedConf()?.text === present ? node.files.readConf() : null) ?? present;
  const facts = await allFacts(node.tree);
  const history = await endedApplies(node);
  const watchdog = status.engine === 'corosync' ? await armedWatchdog() : null;
  const builds = installedReader(status.engine).builds.map((build) => ({ ...build, node: node.hostname }));
  const plan = planApply({ status, present, running, facts, history, watchdog, builds, digest: node.digest }, wanted);
  if (!plan.ok) throw new Error(plan.error);
  const { method, text: after, warnings } = plan.value;
  const changes = changesOfEdit({ before: running, after, restarts: method !== 'reload' });
  const dependents = await consentOfDependents(node, status, changes);
  const restartsOnRollback = method === 'reload' && rollbackNeedsRestart({ before: running, after }, status.engine);
  const rollback = restartsOnRollback
    ? ['A reload cannot undo this change: a rollback restarts the cluster engine on every node.']
    : [];
  return { ...plan.value, dependents, warnings: [...warnings, ...rollback, ...warningsIn(dependents)] };
}

/** The config_version above which the next apply gets its own. Null outside a cluster. */
export async function highestVersionOn(node: Node): Promise<number | null> {
  const present = await readTreeConf(node);
  const status = await engineStatus(node);
  if (present === null || status === null) return null;
  return highestVersion({ present, status, facts: await allFacts(node.tree), history: await endedApplies(node) });
}

/** The tree's corosync.conf and the engine's status. Rejects when no rollout could begin now. */
export async function changeableConf(node: Node): Promise<{ status: EngineStatus; present: string }> {
  const reason = await whyNotWritable(node);
  if (reason !== null) throw new Error(`the cluster cannot be changed now: ${reason}`);
  let open = await lastRollout(node.tree);
  // A script may move a file into /etc/pve and go on at once.
  for (
    const end = node.clock.monotonic() + BY_HAND_MS;
    isOpen(open) && isByHand(open) && node.clock.monotonic() < end;
  ) {
    await node.clock.sleep(POLL_MS);
    open = await lastRollout(node.tree);
  }
  if (isOpen(open)) throw new Error(openRolloutText(open));
  const present = await readTreeConf(node);
  const status = await engineStatus(node);
  if (present === null) throw new Error('there is no corosync.conf in /etc/pve');
  if (status === null) throw new Error('this node is not in a cluster');
  return { status, present };
}

/**
 * Carries the plan out. Resolves when every node in the ring runs the file; from then on it waits for its confirmation, on
 * every node by that node's own clock. Rejects with what went wrong; the nodes are then back at the old file.
 */
export async function startApply(self: Node, request: ApplyRequest, watcher: Watcher): Promise<ApplyPlan> {
  const { author, baseDigest, confirmWithinMs, method, text } = request;
  const { answers, plan } = await planWithNodes(self, { text, baseDigest, editedMs: null });
  if (plan.method !== method)
    throw new Error(
      `the change must now be applied by a different method than planned: ${WORDS_OF[plan.method]}. Review the plan again.`,
    );
  const renumbered = whyNotAnnounced(plan, request.version);
  if (renumbered !== null) throw new Error(renumbered);
  const procedure = new Procedure(applySteps(self, plan.method), watcher);
  const apply = await procedure.step('begin', async (say) => {
    const { status, present } = await changeableConf(self);
    if (self.digest(present) !== plan.baseDigest)
      throw new Error('corosync.conf has changed since this plan was made. Review the plan again.');
    const sentences = plan.changes.map((change) => change.sentence);
    sentences.forEach(say);
    const { fromVersion, version, text: after } = plan;
    const { settleMs, tokenMs } = evidenceTimeouts(present, after);
    const baseline = await takeSnapshot(self, present, tokenMs);
    const settlingMs = settlesAfterLoad({ before: present, after }) ? settleMs : 0;
    const stages = confStages(status.engine, method).map((stage) =>
      stage.name === 'load' ? { ...stage, withinMs: stage.withinMs + settlingMs } : stage,
    );
    const key = plan.createsAuthkey && { sealedKeys: sealForNodes(self.newAuthkey(), answers) };
    const change = { kind: 'conf', fromVersion, version, before: present, after, method, sentences, ...key } as const;
    const begun = newRollout({
      node: self,
      status,
      author,
      change,
      stages: [...stages, { name: 'confirm', withinMs: confirmWithinMs }],
    });
    await storeBaseline(self.tree, begun, baseline);
    return { rollout: { ...begun, change }, baseline };
  });
  const back = { id: 'back', title: 'Restore the previous corosync.conf on all nodes', command: 'pvecm conf revert' };
  const verify = async (words: string): Promise<string> => (await verifyRollback(self, apply, words)).words;
  await runRollout(self, apply.rollout, { procedure, signal: watcher.signal, verifyRollback: verify }, back);
  self.log('notice', `${author} applied corosync.conf version ${plan.version}; confirmation is pending`);
  return plan;
}

export const WORDS_OF: Readonly<Record<ApplyMethod, string>> = {
  reload: 'every node loads the file and nothing restarts',
  'rolling-restart': 'the cluster engine restarts on one node at a time',
  'whole-restart': 'the cluster engine restarts on all nodes at once',
};

function applySteps({ engine, paths: { conf, mount } }: Node, method: ApplyMethod): PlannedStep[] {
  const restart = engineCommand(engine.choice(), 'restart');
  const load = {
    reload: { title: 'Reload the configuration on all nodes', command: engineCommand(engine.choice(), 'reload') },
    'rolling-restart': {
      title: 'Restart the cluster engine on one node at a time',
      command: restart,
    },
    'whole-restart': { title: 'Restart the cluster engine on all nodes', command: restart },
  }[method];
  return [
    { id: 'begin', title: 'Check that no other change is in progress', command: 'pvecm conf history' },
    { id: 'check', title: 'Validate the file on all nodes', command: `pvecm conf check ${quote(conf)}.new` },
    {
      id: 'install',
      title: 'Back up corosync.conf as corosync.conf.bak and install the new file on all nodes',
      command:
        `editor ${quote(mount)}/corosync.conf.new && cp ${quote(mount)}/corosync.conf ${quote(mount)}/corosync.conf.bak` +
        ` && mv ${quote(mount)}/corosync.conf.new ${quote(mount)}/corosync.conf && cp ${quote(mount)}/corosync.conf ${quote(conf)}`,
    },
    { id: 'load', ...load },
  ];
}

/** The apply that is not over, or null; also null where the tree cannot be read. A join and its first votes have their own steps. */
export async function openApply(node: Pick<Node, 'tree' | 'onTrial'>): Promise<OpenApply | null> {
  const rollout = await lastRollout(node.tree).catch(() => null);
  if (!isOpen(rollout) || !isOfConf(rollout) || joiningOf(rollout).length > 0) return null;
  if (rollout.change.voteless !== undefined) return null;
  const here = node.onTrial();
  return {
    ...summary(rollout),
    phase: rollout.undo !== null ? 'revert' : PHASE[stageOf(rollout).name],
    remainingMs: here?.id === rollout.id ? here.leftMs : null,
    membershipMs: evidenceTimeouts(rollout.change.before, rollout.change.after).membershipMs,
  };
}

const PHASE: Readonly<Record<Stage['name'], OpenApply['phase']>> = {
  check: 'prepare',
  depart: 'prepare',
  install: 'install',
  load: 'effect',
  confirm: 'confirm',
  rename: 'effect',
  // Stages of a new key.
  accept: 'effect',
  seal: 'effect',
};

/** Ended applies, the newest first. */
export const endedApplies = async ({ tree }: Pick<Node, 'tree'>): Promise<EndedApply[]> =>
  (await endedRollouts(tree)).filter((rollout: Rollout) => isOfConf(rollout)).flatMap(endedApply);

function endedApply(rollout: ConfRollout): EndedApply[] {
  const { change, outcome } = rollout;
  if (outcome === null) return [];
  const { kind, reason, cause, by, atMs: endedMs } = outcome;
  return [
    {
      ...summary(rollout),
      endedMs,
      outcome: kind,
      reason,
      ...(cause && { cause }),
      by,
      before: change.before,
      after: change.after,
    },
  ];
}

const summary = ({ id, author, change, startedMs, startedOn: leader }: ConfRollout) => ({
  id,
  author,
  leader,
  startedMs,
  fromVersion: change.fromVersion,
  version: change.version,
  method: change.method,
  changes: change.sentences,
});
