/**
 * Moves a cluster to the other engine. The ring stops for a few seconds, and /etc/pve stays mounted. The move is a rollout of
 * corosync.conf that starts the other engine; no person has to confirm it.
 */
import type { Builds } from '../../core/conf/builds.ts';
import { ENGINE_NAMES, BUNDLED, type EngineKind } from '../../core/conf/engines.ts';
import { raiseConfigVersion } from '../../core/conf/index.ts';
import { versionOf } from '../../core/conf/read-model.ts';
import { SEE_STATUS } from '../../core/conf/repair-advice.ts';
import type { EngineStatus } from '../../core/engine/engine.ts';
import { quote } from '../../core/shell-word.ts';
import { err, ok, type Result } from '../../core/result.ts';
import { answerLines } from '../../core/changes/dependents/answer-words.ts';
import { consentOfDependents } from '../dependents/ask.ts';
import type { WithDependents } from '../../core/changes/dependents/change.ts';
import { afterRollback, leaveHa } from '../ha/follow-members.ts';
import { withNodes } from '../ha/reach-nodes.ts';
import { changeableConf, confStages, endedApplies } from '../edit-conf/apply.ts';
import type { PastApply } from '../../core/changes/edit-conf/plan.ts';
import type { Node } from '../../node/node.ts';
import { installedReader } from '../../node/packages/installed-build.ts';
import { Procedure, type Watcher } from '../../core/procedure.ts';
import type { NodeFacts } from '../../core/rollout/record.ts';
import { newRollout, runRollout } from '../../rollout/run-rollout.ts';
import { allFacts } from '../../rollout/store.ts';
import { expressFor, pauseMs, whyNotKey } from './express.ts';

/** The effects of a move to the other engine, described before anything is changed. */
export interface EngineMovePlan extends WithDependents {
  readonly from: EngineKind;
  readonly to: EngineKind;
  readonly fromVersion: number;
  /** config_version of `text`. */
  readonly version: number;
  /** corosync.conf for the new engine. */
  readonly text: string;
  /** A sentence for each setting that had to change. */
  readonly notes: readonly string[];
  /** About how long writes wait, in milliseconds. */
  readonly pauseMs: number;
  /** Names of the nodes. */
  readonly nodes: readonly string[];
  /** The steps of the move, for a person. */
  readonly sentences: readonly string[];
}

interface Known {
  readonly status: EngineStatus;
  /** The tree's corosync.conf. */
  readonly present: string;
  readonly facts: ReadonlyMap<number, NodeFacts>;
  readonly history: readonly PastApply[];
  readonly builds?: Builds;
  /** In base64. */
  readonly key: string | null;
}

/** Plans a move to the engine `to`, or says why it is impossible. Pure. */
export function planFrom(known: Known, to: EngineKind): Result<EngineMovePlan, string> {
  const { status, present, facts } = known;
  if (status.engine === to) return err(`the cluster already runs on ${ENGINE_NAMES[to]}`);
  const named = (members: EngineStatus['members']): string =>
    members.map(({ name, nodeId }) => name ?? `node ${nodeId}`).join(', ');
  const away = status.members.filter(({ state }) => state !== 'member');
  if (away.length > 0) {
    return err(
      `${named(away)} is offline and would be left behind with the old cluster engine. It must be online or removed first. ${SEE_STATUS}`,
    );
  }
  const expressed = expressFor(present, to, known.builds);
  if (!expressed.ok) return expressed;
  const key = whyNotKey(expressed.value.text, to, known.key);
  if (key !== null) return err(key);
  const seen = [...facts.values()].flatMap(({ disk, running }) => [disk?.version ?? 0, running ?? 0]);
  const highest = Math.max(versionOf(present) ?? 0, ...seen, ...known.history.map((past) => past.version));
  const raised = raiseConfigVersion(expressed.value.text, highest);
  const pause = pauseMs(to, status.members.length);
  const seconds = Math.round(pause / 1000);
  return ok({
    from: status.engine,
    to,
    fromVersion: versionOf(present) ?? 0,
    version: raised.version,
    text: raised.text,
    notes: expressed.value.notes,
    pauseMs: pause,
    nodes: status.members.map(({ name, nodeId }) => name ?? `node ${nodeId}`),
    sentences: [
      `All ${status.members.length} nodes stop ${ENGINE_NAMES[status.engine]} at the same time and start ${ENGINE_NAMES[to]}.`,
      `Writes to /etc/pve pause for about ${seconds} s; the file system stays mounted and can be read.`,
      'If any node fails to rejoin with the new cluster engine in time, each node rolls back automatically.',
    ],
  });
}

/** Rejects with a sentence that says why it cannot be done. Changes nothing. */
export async function planMove(node: Node, to: EngineKind): Promise<EngineMovePlan> {
  const known = {
    ...(await changeableConf(node)),
    facts: await allFacts(node.tree),
    history: await endedApplies(node),
  };
  // They answer first, because a QDevice also makes the file unfit for the other engine.
  const dependents =
    known.status.engine === to ? [] : await consentOfDependents(node, known.status, [{ kind: 'engine', to }]);
  const { builds } = installedReader(known.status.engine);
  const plan = planFrom({ ...known, builds, key: node.files.readAuthkey() }, to);
  if (!plan.ok) throw new Error(plan.error);
  return { ...plan.value, dependents };
}

/**
 * Carries it out. Resolves when every node runs the new engine and the ring is whole. Rejects with what went wrong; the nodes
 * are then back on the old engine.
 */
export async function moveEngine(
  self: Node,
  { to, author }: { readonly to: EngineKind; readonly author: string },
  watcher: Watcher,
): Promise<EngineMovePlan> {
  const { mount } = self.paths;
  const procedure = new Procedure(
    [
      { id: 'begin', title: `Check that the cluster can switch to ${ENGINE_NAMES[to]}`, command: 'pvecm status' },
      { id: 'check', title: 'Stage the new file on all nodes', command: null },
      {
        id: 'install',
        title: 'Write the converted corosync.conf to /etc/pve',
        command: `editor ${quote(mount)}/corosync.conf`,
      },
      {
        id: 'load',
        title: `Stop ${ENGINE_NAMES[to === 'corosync' ? BUNDLED : 'corosync']} and start ${ENGINE_NAMES[to]} on every node`,
        command: to === 'corosync' ? 'systemctl enable --now corosync' : 'systemctl disable --now corosync',
      },
    ],
    watcher,
  );
  const { plan, rollout, returnToHa } = await procedure.step('begin', async (say) => {
    const planned = await planMove(self, to);
    const { status, present } = await changeableConf(self);
    const { from, fromVersion, notes, text: after, version } = planned;
    for (const words of [...notes, ...planned.sentences, ...answerLines(planned.dependents)]) say(words);
    const sentences = [`The cluster engine changes from ${ENGINE_NAMES[from]} to ${ENGINE_NAMES[to]}.`, ...notes];
    const method = 'whole-restart';
    return {
      plan: planned,
      returnToHa: await leaveHa(self, planned.nodes, say),
      rollout: newRollout({
        node: self,
        status,
        author,
        change: { kind: 'conf', fromVersion, version, before: present, after, method, engine: { from, to }, sentences },
        stages: confStages(to, method),
      }),
    };
  });
  const back = { id: 'back', title: 'Restore the previous cluster engine on all nodes', command: null };
  await runRollout(self, rollout, { procedure, signal: watcher.signal }, back).catch((error: unknown) =>
    afterRollback(self, rollout.id, returnToHa, error),
  );
  if (plan.dependents?.some(({ id, verdict }) => id === 'ha' && verdict !== 'unconcerned') === true)
    await withNodes(
      self,
      () => undefined,
      (reached) => Promise.all(reached.map(({ part }) => part.leavePacemaker())),
    );
  self.log('notice', `${author} moved the cluster from ${ENGINE_NAMES[plan.from]} to ${ENGINE_NAMES[to]}`);
  return plan;
}
