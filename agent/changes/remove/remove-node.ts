/**
 * `pvecm delnode`, `pvecm leave` and `pvecm dissolve`. A removal is a rollout: the node leaves the ring, the others run a
 * corosync.conf without it, and then remove its traces and change their key. The commands begin it and watch.
 */
import type { EngineKind } from '../../core/conf/engines.ts';
import { downStatus } from '../../engine/bundled/down-status.ts';
import { engineCommand } from '../../os/engine-preference.ts';
import { changeableConf, confStages, endedApplies } from '../edit-conf/apply.ts';
import { storagesOf } from '../../guests/guest-files.ts';
import { allGuests } from '../../guests/guests.ts';
import { listed, nameOrId, nodeNamed } from '../../core/conf/named-node.ts';
import { SEE_STATUS } from '../../core/conf/repair-advice.ts';
import type { Node } from '../../node/node.ts';
import { answerLines } from '../../core/changes/dependents/answer-words.ts';
import { askDependents, askInEmergency, consentOfDependents, refusalIn } from '../dependents/ask.ts';
import type { DependentAnswer, ShapeChange } from '../../core/changes/dependents/change.ts';
import { afterRollback, forgetInHa, leaveHa, waitForRecovery } from '../ha/follow-members.ts';
import { Procedure, UNWATCHED, type PlannedStep, type Watcher } from '../../core/procedure.ts';
import type { Stage } from '../../core/rollout/record.ts';
import { newRollout, runRollout } from '../../rollout/run-rollout.ts';
import { allFacts, beginRollout, lastRollout } from '../../rollout/store.ts';
import { waitFor } from '../../node/wait-for.ts';
import { followLocalRemoval, waitUntilStandalone } from './local-removal.ts';
import { planRemoval, withAnswers, type PlannedRemoval, type RemovalPlan } from './plan.ts';
import { regainQuorum, withoutQuorum } from './regain-quorum.ts';
import { quote, quoteAll } from '../../core/shell-word.ts';
import { readRemoved } from '../../rollout/news/removed-nodes.ts';
import { isKeyRefusedForSbd } from '../replace-key/replace-key.ts';

export interface RemovalRequest {
  /** Names or ids. They leave with one change of corosync.conf. */
  readonly nodes: readonly string[];
  readonly author: string;
  /** A person confirms that the nodes are off and stay off. Needed only when Ringmaster cannot see it. */
  readonly isOff: boolean;
}

/**
 * The time for the node to stop its engine and for the others to notice: Corosync needs up to 17 s on nine nodes (measured).
 */
export const DEPART: Stage = { name: 'depart', withinMs: 40_000 };
const OLD_KEY_STAYS =
  'the cluster keeps its key, because sbd is armed and a new key could cause a loss of quorum: "pvecm rekey" explains how to replace it';
/** The follower of one node removes the traces, and then all nodes replace the key. */
const TIDY_MS = 90_000;

/** Rejects with a sentence that says why it cannot be done. Changes nothing. */
export async function planRemovalOf(node: Node, wanted: readonly string[]): Promise<RemovalPlan> {
  return (await planned(node, wanted)).plan;
}

async function planned(node: Node, wanted: readonly string[]): Promise<PlannedRemoval & { readonly present: string }> {
  const { status, present } = (await withoutQuorum(node)) ?? (await changeableConf(node));
  const guests = await allGuests(node.tree);
  const known = {
    status,
    present,
    digest: node.digest,
    facts: await allFacts(node.tree),
    history: await endedApplies(node),
    keepsKey: refusalIn(await askDependents(node, status, [{ kind: 'key' }])) !== null,
    guestsOf: (name: string) => guests.filter((one) => one.node === name).map(({ vmid }) => vmid),
  };
  const plan = planRemoval(known, wanted);
  if (!plan.ok) throw new Error(plan.error);
  const { method, text: after } = plan.value.apply;
  const dependents = await consentOfDependents(node, status, [
    { kind: 'remove', nodes: plan.value.plan.nodes, after },
    { kind: 'conf', before: present, after, restarts: method !== 'reload' },
  ]);
  return { ...plan.value, plan: withAnswers(plan.value.plan, dependents), present };
}

/** Resolves to what became of the nodes' traces. Rejects with what went wrong; the nodes are then members as before. */
export async function removeNodes(self: Node, request: RemovalRequest, watcher: Watcher): Promise<readonly string[]> {
  const members = self.engine.status()?.members ?? [];
  const leaving = request.nodes.map((word) => {
    const member = nodeNamed(members, word);
    const name = member.ok ? nameOrId(member.value) : word;
    return { name, address: (member.ok ? member.value.addresses[0]?.address : undefined) ?? name };
  });
  const names = leaving.map(({ name }) => name);
  const procedure = new Procedure(removalSteps(leaving, self.engine.choice()), watcher);
  await procedure.step('quorum', async (say) => {
    if ((await withoutQuorum(self)) === null) return say('the cluster has quorum');
    return regainQuorum(self, (await planned(self, request.nodes)).plan, request.isOff, watcher.signal, say);
  });
  const { plan, rollout, returnToHa } = await procedure.step('look', async (say) => {
    const { apply, plan: removal, present } = await planned(self, request.nodes);
    [...removal.sentences, ...answerLines(removal.dependents)].forEach(say);
    await waitForRecovery(
      self,
      removal.nodes.flatMap(({ name, state }) => (state === 'absent' ? name : [])),
      say,
    );
    const returnToHa = await leaveHa(self, names, say);
    const { fromVersion, version, text: after, method } = apply;
    const status = (await changeableConf(self)).status;
    const change = {
      kind: 'conf' as const,
      fromVersion,
      version,
      before: present,
      after,
      method,
      leaving: removal.nodes.map(({ nodeId, name }) => ({ nodeId, name })),
      sentences: removal.nodes.map(({ name }) => `${name} is removed from the cluster.`),
    };
    const [check, ...others] = confStages(status.engine, method);
    const stages = [...(check === undefined ? [] : [check]), DEPART, ...others];
    return {
      plan: removal,
      returnToHa,
      rollout: newRollout({ node: self, status, author: request.author, change, stages }),
    };
  });
  // `pvecm explain` takes the name of a former node from this line.
  for (const { name, nodeId } of plan.nodes)
    self.log('notice', `${request.author} removes ${name} (node ${nodeId}) from the cluster`);
  const stays = (error: unknown): Promise<never> => afterRollback(self, rollout.id, returnToHa, error);
  if (plan.isLocal) {
    // The other nodes go on without this one, so it cannot follow the rollout to its end.
    await beginRollout(self.tree, rollout).catch(stays);
    await procedure.finish('check', (say) => followLocalRemoval(self, rollout, watcher.signal, say)).catch(stays);
    for (const step of ['depart', 'install', 'load', 'tidy']) await procedure.finish(step, () => undefined);
    return [`${plan.name} is now standalone. Its previous files are kept in ${self.paths.tree}.`];
  }
  const back = { id: 'back', title: `Keep ${listed(names)} in the cluster`, command: null };
  await runRollout(self, rollout, { procedure, signal: watcher.signal }, back).catch(stays);
  return procedure.finish('tidy', async (say) => {
    const traces = await untilTidy(
      self,
      plan.nodes.map(({ nodeId }) => nodeId),
    );
    traces.forEach(say);
    for (const name of names)
      if (await forgetInHa(self.engine.choice(), name)) say(`${name} was removed from Pacemaker`);
    return traces;
  });
}

export function removalSteps(
  leaving: readonly { readonly name: string; readonly address: string }[],
  engine: EngineKind,
): PlannedStep[] {
  const names = leaving.map(({ name }) => name);
  const isOne = names.length === 1;
  const [them, have, their] = isOne ? ['it', 'has', 'its'] : ['them', 'have', 'their'];
  const stop = engine === 'corosync' ? 'systemctl stop corosync' : 'ringmaster-agent service stop engine';
  // Only this step runs on the leaving nodes; all others run on a node that stays.
  const stopThere = leaving.map(({ address }) => `ssh ${quote(`root@${address}`)} ${stop}`).join(' && ');
  return [
    { id: 'quorum', title: 'Check that the cluster has quorum', command: 'pvecm status' },
    {
      id: 'look',
      title: `Check that ${listed(names)} can be removed`,
      command: `pvecm delnode ${quoteAll(names)} --dry-run`,
    },
    { id: 'check', title: `Check that the remaining nodes can continue without ${them}`, command: null },
    { id: 'depart', title: `Wait until ${listed(names)} ${have} left the cluster`, command: stopThere },
    { id: 'install', title: `Install a corosync.conf without ${them} on all nodes`, command: null },
    { id: 'load', title: 'Reload the configuration on all nodes', command: engineCommand(engine, 'reload') },
    { id: 'tidy', title: `Clean up ${their} files and replace the cluster key`, command: 'pvecm rekey' },
  ];
}

async function untilTidy(self: Node, nodes: readonly number[]): Promise<readonly string[]> {
  return waitFor(self, UNWATCHED.signal, TIDY_MS, 'the cleanup after the node removal is incomplete', async () => {
    const records = await Promise.all(nodes.map((nodeId) => readRemoved(self.tree, nodeId).catch(() => null)));
    const removed = records.flatMap((one) => (one?.traces ? [{ ...one, traces: one.traces }] : []));
    if (removed.length < nodes.length) return { missing: 'the cleanup has not been started for all removed nodes yet' };
    const traces = removed.flatMap((one) => one.traces);
    const rollout = await lastRollout(self.tree).catch(() => null);
    if (removed.every(({ key }) => key === null)) return { found: traces };
    const away = (self.engine.status()?.members ?? []).filter(({ state }) => state === 'absent');
    if (away.length > 0)
      return {
        found: [
          ...traces,
          `the cluster key will be replaced as soon as ${listed(away.map(nameOrId))} is back online or removed`,
        ],
      };
    if (isKeyRefusedForSbd(rollout)) return { found: [...traces, OLD_KEY_STAYS] };
    const isReplaced = rollout?.change.kind === 'key' && rollout.outcome?.kind === 'confirmed';
    return isReplaced ? { found: [...traces, 'the cluster has a new key'] } : { missing: 'the key is being replaced' };
  });
}

/** Rejects with the sentences of the dependents that refuse. Changes nothing. */
export async function planLeavingAlone(self: Node, as: ShapeChange<'leave-alone'>['as']): Promise<DependentAnswer[]> {
  // A removed node runs no engine, and still has the cluster's corosync.conf.
  const files = { corosyncConf: self.paths.conf, hostname: self.hostname };
  const status = self.engine.status() ?? { ...downStatus(files, 'it was removed'), engine: self.engine.choice() };
  const answers = await askInEmergency(self, status, [{ kind: 'leave-alone', as }]);
  const refusal = refusalIn(answers);
  if (refusal !== null) throw new Error(refusal);
  return answers;
}

/** Makes a node that was removed while it was away a host of its own. */
export const standAlone = (self: Node, watcher: Watcher, author?: string): Promise<void> =>
  self.tasks.record(
    { kind: 'stand-alone', title: `Make ${self.hostname} standalone`, by: author },
    watcher,
    (watched) => separate(self, watched),
  );

async function separate(self: Node, watcher: Watcher): Promise<void> {
  const procedure = new Procedure(
    [
      {
        id: 'own',
        title: "Keep this node's files and guests, and archive the remaining cluster files",
        command: 'pmxcfs -l',
      },
    ],
    watcher,
  );
  await procedure.step('own', async (say) => {
    const { files, services } = self;
    const wasAway = self.leftCluster()?.state === 'removed';
    if (wasAway) answerLines(await planLeavingAlone(self, 'removed')).forEach(say);
    // The service would start guests as soon as the tree is writable, before the shared storages are disabled. Running ones go on.
    const hasGuests = (await services.list()).some(({ name, state }) => name === 'guests' && state === 'running');
    if (hasGuests) await services.stop('guests');
    try {
      files.separateAtStart();
      await services.restart('pmxcfs');
      await waitUntilStandalone(self, null, UNWATCHED.signal);
      const shared = wasAway ? (await storagesOf(self.tree)).filter(({ isShared }) => isShared) : [];
      for (const { id } of shared)
        say(
          `the storage ${id} is disabled here, because the cluster may run the same guests from it. When no cluster uses the storage, run "pvesm set ${id} --disable 0"`,
        );
    } finally {
      if (hasGuests) await services.start('guests');
    }
  });
}

/** Rejects with a sentence that says why the cluster cannot end now. Changes nothing. */
export async function planDissolution(self: Node): Promise<DependentAnswer[]> {
  const { status } = await changeableConf(self);
  const away = status.members.filter(({ state }) => state === 'absent').map(nameOrId);
  if (away.length > 0)
    throw new Error(
      `${away.join(', ')} is offline and would keep trying to rejoin the cluster. It must be online or removed first. ${SEE_STATUS}`,
    );
  return consentOfDependents(self, status, [{ kind: 'dissolve' }]);
}

/** Every node of the cluster becomes a host of its own. */
export async function dissolveCluster(self: Node, author: string, watcher: Watcher): Promise<void> {
  const procedure = new Procedure(
    [
      { id: 'look', title: 'Check that all nodes are online', command: 'pvecm status' },
      { id: 'own', title: 'Make all nodes standalone', command: 'pvecm leave' },
    ],
    watcher,
  );
  const rollout = await procedure.step('look', async (say) => {
    answerLines(await planDissolution(self)).forEach(say);
    const { status } = await changeableConf(self);
    const leaving = status.members.map(({ nodeId, name }) => ({ nodeId, name: name ?? `node ${nodeId}` }));
    await leaveHa(
      self,
      leaving.map(({ name }) => name),
      say,
    );
    const stages = [{ name: 'check', withinMs: 15_000 } as const, { ...DEPART, isFinal: true }];
    return newRollout({ node: self, status, author, change: { kind: 'dissolution', leaving }, stages });
  });
  await beginRollout(self.tree, rollout);
  await procedure.finish('own', (say) => followLocalRemoval(self, rollout, watcher.signal, say));
}
