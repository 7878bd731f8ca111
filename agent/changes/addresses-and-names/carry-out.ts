/**
 * Changes addresses, links and names of the running cluster. Each change is a rollout without a person's confirmation: it ends
 * done on every node or rolled back on every node.
 */
import { listedNodes } from '../../core/engine/settings.ts';
import { lowerFirst } from '../../core/typography.ts';
import { err } from '../../core/result.ts';
import { changeableConf, endedApplies } from '../edit-conf/apply.ts';
import type { Node } from '../../node/node.ts';
import { checkAddresses, type NewAddress } from '../../probe/test-cluster.ts';
import { Procedure, throwIfCancelled, type Watcher } from '../../core/procedure.ts';
import type { Rollout } from '../../core/rollout/record.ts';
import { newRollout, runRollout, type Begun } from '../../rollout/run-rollout.ts';
import { allFacts } from '../../rollout/store.ts';
import { lacksAddress, planAddresses, type AddressRequest, type AddressPlan } from './addresses.ts';
import { installedReader } from '../../node/packages/installed-build.ts';
import type { ChangePlan, Known } from './change-plan.ts';
import { planNames, type NameRequest, type NamePlan } from './names.ts';
import { filesBelow, filesWith } from './node-folder.ts';
import { answerLines } from '../../core/changes/dependents/answer-words.ts';
import { consentOfDependents } from '../dependents/ask.ts';
import { changesOfEdit, type ShapeChange } from '../../core/changes/dependents/change.ts';
import { renameUnderHa } from '../ha/follow-members.ts';

export type LiveRequest = AddressRequest | NameRequest;
export type LivePlan = AddressPlan | NamePlan;

/** Reads from the cluster all that a plan needs to know. Rejects when nothing could be changed now. */
export async function knownOf(node: Node): Promise<Known> {
  const { present, status } = await changeableConf(node);
  return {
    present,
    status,
    builds: installedReader(status.engine).builds,
    facts: await allFacts(node.tree),
    history: await endedApplies(node),
  };
}

/** Rejects with a sentence that says why it cannot be done. Changes nothing. */
export async function planLiveChange(node: Node, request: LiveRequest): Promise<LivePlan> {
  const known = await knownOf(node);
  const plan =
    request.kind === 'rename-node' || request.kind === 'rename-cluster'
      ? await planNewName(node, known, request)
      : planAddresses(await withNewAddresses(node, known, request), request);
  if (!plan.ok) throw new Error(plan.error);
  const { after, before, method, rename, steps } = plan.value;
  const changes: ShapeChange[] =
    rename === undefined
      ? changesOfEdit({ before, after, restarts: method !== 'reload' })
      : [{ kind: 'rename-node', from: rename.from, to: rename.to }];
  const dependents = await consentOfDependents(node, known.status, changes);
  const hasHaStep = rename !== undefined && dependents.some(({ id, verdict }) => id === 'ha' && verdict === 'follows');
  return { ...plan.value, dependents, steps: hasHaStep ? [...steps, HA_STEP] : steps };
}

/** A node tells of a new address within two seconds, and an idle one within four. */
const TOLD_MS = 5_000;

/** A script may give the nodes their addresses and go on at once. */
async function withNewAddresses({ clock, tree }: Node, first: Known, request: AddressRequest): Promise<Known> {
  let known = first;
  for (const end = clock.monotonic() + TOLD_MS; lacksAddress(known, request) && clock.monotonic() < end;) {
    await clock.sleep(250);
    known = { ...known, facts: await allFacts(tree) };
  }
  return known;
}

const HA_STEP = { id: 'ha', title: 'Restart Pacemaker on all nodes, with the new name', command: 'pvecm ha resume' };

async function planNewName({ tree }: Node, known: Known, request: NameRequest): Promise<ReturnType<typeof planNames>> {
  if (request.kind === 'rename-cluster') return planNames({ ...known, filesOf: () => [], mentions: () => [] }, request);
  const { from, to } = request;
  const own = await filesBelow(tree, `nodes/${from}`);
  const others = await filesBelow(tree, `nodes/${to}`);
  if (/[^A-Za-z0-9.-]/.test(from)) return err(`no node of the cluster is named ${from}`);
  const mentions = await filesWith(tree, from);
  return planNames({ ...known, filesOf: (node) => (node === to ? others : own), mentions: () => mentions }, request);
}

/** Names the change in the log of tasks. */
const ASKED: Readonly<Record<LiveRequest['kind'], string>> = {
  'add-link': 'Add a link',
  'remove-link': 'Remove a link',
  readdress: 'Change addresses',
  'rename-node': 'Rename a node',
  'rename-cluster': 'Rename the cluster',
};

/**
 * Resolves when every node has taken the change and it works. Rejects with what went wrong; every node then has its old state
 * again.
 */
export async function changeLive(
  self: Node,
  { order: request, author }: { readonly order: LiveRequest; readonly author: string },
  watcher: Watcher,
): Promise<LivePlan> {
  // The steps that a person sees are those of the plan.
  const plan = await planLiveChange(self, request);
  const asked = ASKED[request.kind];
  const begin = {
    id: 'begin',
    title: `Check that the cluster can ${lowerFirst(asked)}`,
    command: 'pvecm status',
  };
  const procedure = new Procedure([begin, ...plan.steps], watcher);
  const rollout = await procedure.step('begin', async (say) => {
    const { present, status } = await changeableConf(self);
    if (present !== plan.before) throw new Error('corosync.conf has just changed. Review the plan again.');
    [...plan.sentences, ...answerLines(plan.dependents)].forEach(say);
    const added = newAddresses(plan);
    // Only advice: the rollout itself proves the addresses, and rolls back the change where they do not work.
    if (added.length > 0) for (const { detail } of await checkAddresses(self, added, watcher.signal)) say(detail);
    throwIfCancelled(watcher.signal);
    return rolloutOf(plan, { node: self, status, author }, asked);
  });
  const back = { id: 'back', title: 'Restore the previous state on all nodes', command: 'pvecm conf revert' };
  const run = (): Promise<void> => runRollout(self, rollout, { procedure, signal: watcher.signal }, back);
  if (plan.steps.includes(HA_STEP))
    await renameUnderHa(self, rollout.id, run, (work) => procedure.step(HA_STEP.id, work));
  else await run();
  self.log('notice', `${plan.done} Changed by ${author}.`);
  return plan;
}

/** The addresses that no node has in the present file. */
function newAddresses({ before, after }: ChangePlan): NewAddress[] {
  const present = new Set(
    listedNodes(before).nodes.flatMap(({ addresses }) => addresses.map(({ address }) => address)),
  );
  return listedNodes(after).nodes.flatMap(({ nodeId, addresses }) =>
    addresses.filter(({ address }) => !present.has(address)).map((one) => ({ nodeId, ...one })),
  );
}

export function rolloutOf(plan: ChangePlan, begun: Pick<Begun, 'node' | 'status' | 'author'>, asked?: string): Rollout {
  const { after, before, between, fromVersion, method, rename, sentences, stages, version } = plan;
  return newRollout({
    ...begun,
    stages,
    change: {
      kind: 'conf',
      fromVersion,
      version,
      before,
      after,
      method,
      sentences: [...sentences],
      ...(asked === undefined ? {} : { asked }),
      ...(between.length > 0 ? { between: [...between] } : {}),
      ...(rename === undefined ? {} : { rename }),
    },
  });
}
