/** A change of the firewall: a rollout that rolls back unless a person confirms it through a new way in. */
import { guestOfFile } from '../../core/firewall/conf/index.ts';
import type { Node } from '../../node/node.ts';
import { Procedure, type PlannedStep, type Watcher } from '../../core/procedure.ts';
import { steered } from '../../rollout/decide.ts';
import type { FirewallChange } from '../../core/rollout/kinds/firewall-change.ts';
import { isOpen, stageOf, type NodeFacts, type Rollout, type Stage } from '../../core/rollout/record.ts';
import { newRollout, requestRollback, runRollout, untilRolledBack } from '../../rollout/run-rollout.ts';
import { allFacts, changeRecord, lastRollout, readRecord } from '../../rollout/store.ts';
import { makeFoldersAbove, readOrNull, toBase64 } from '../../node/tree/tree-files.ts';
import { changeableConf } from '../edit-conf/apply.ts';
import { CLUSTER_FILE } from './firewall-part.ts';
import type { FirewallTrial } from './stored-rules.ts';
import { whyNoNewWayIn } from './new-way-in.ts';
import { checkGuestFiles, whyGuestsLag } from './of-guests.ts';
import type { FirewallRequest } from './state.ts';

type FirewallRollout = Rollout & { readonly change: FirewallChange };
export const isOfFirewall = (one: Rollout | null): one is FirewallRollout => one?.change.kind === 'firewall';

/** Returns the nodes' warnings about this change. The person reads them before confirming it. */
export const warningsOf = (id: string, facts: ReadonlyMap<number, NodeFacts>): string[] => [
  ...new Set([...facts.values()].flatMap(({ answer }) => (answer?.id === id ? (answer.warnings ?? []) : []))),
];

/** A node may have to install nftables first. */
const CHECK_MS = 180_000;
const LOAD_MS = 15_000;
const PROVE_MS = 35_000;

const STEPS: readonly PlannedStep[] = [
  { id: 'begin', title: 'Check that no other change is in progress', command: 'pvecm firewall status' },
  {
    id: 'check',
    title:
      'Check that all nodes can still reach their storage and fence devices with these rules, and install nftables if missing',
    command: 'nft -c -f -',
  },
  {
    id: 'load',
    title: 'Load the rules provisionally on all nodes, and test new connections between the nodes',
    command: 'nft -f -',
  },
];

/** Resolves when every node has the rules. Rejects with what went wrong; the nodes then have their old rules. */
export async function startFirewall(node: Node, request: FirewallRequest, watcher: Watcher): Promise<void> {
  const procedure = new Procedure(STEPS, watcher);
  const rollout = await procedure.step('begin', async (say) => {
    const foreign = node.whyForeign();
    if (foreign !== null) throw new Error(foreign);
    const { status } = await changeableConf(node);
    const files = await Promise.all(request.files.map((file) => changedFile(node, file)));
    await checkGuestFiles(node, request.files);
    for (const { path } of files) say(path);
    return newRollout({
      node,
      status,
      author: request.author,
      change: { kind: 'firewall', files },
      stages: [
        { name: 'check', withinMs: CHECK_MS },
        { name: 'load', withinMs: LOAD_MS },
        // Every node has the rules now, and tries new flows.
        { name: 'load', withinMs: PROVE_MS },
        { name: 'confirm', withinMs: request.confirmWithinMs },
      ] satisfies Stage[],
    });
  });
  const back = { id: 'back', title: 'Restore the previous rules on all nodes', command: 'pvecm firewall undo' };
  await runRollout(node, rollout, { procedure, signal: watcher.signal }, back);
  const reason = await whyGuestsLag(node, request.files);
  if (reason !== null) {
    await requestRollback(node, rollout.id, { by: node.hostname, reason });
    await untilRolledBack(node, rollout.id);
    throw new Error(reason);
  }
  node.log('notice', `${request.author} changed the firewall; confirmation is pending`);
}

async function changedFile(
  node: Node,
  { path, seen, text }: FirewallRequest['files'][number],
): Promise<FirewallChange['files'][number]> {
  if (path !== CLUSTER_FILE && guestOfFile(path) === null && !/^nodes\/[^/]+\/host\.fw$/.test(path))
    throw new Error(`${path} is not a firewall file: expected ${CLUSTER_FILE}, nodes/NAME/host.fw or firewall/VMID.fw`);
  const before = await readOrNull(node.tree, path);
  if ((before === null ? null : node.digest(before)) !== seen)
    throw new Error(`${path} has changed since you opened it. Open it again.`);
  return { path, before, after: text };
}

/** Confirms the open change. `trial`: what this node has on trial. Resolves to a sentence. */
export async function confirmFirewall(node: Node, author: string, trial: () => FirewallTrial | null): Promise<string> {
  for (;;) {
    const record = await readRecord(node.tree);
    const { rollout } = record;
    if (!isOfFirewall(rollout) || !isOpen(rollout))
      throw new Error(`no firewall change is waiting for confirmation. ${lastWords(rollout)}`.trim());
    if (rollout.undo !== null) throw new Error(`it is too late: all nodes are rolling back (${rollout.undo.reason})`);
    if (stageOf(rollout).name !== 'confirm')
      throw new Error('the change cannot be confirmed yet: not all nodes have the new rules');
    const here = trial();
    if (here?.id !== rollout.id)
      throw new Error(`the new rules are not loaded on ${node.hostname}: confirm the change from another node`);
    const reason = whyNoNewWayIn(node.pid, { nodes: await nodeAddresses(node), since: here.startTime });
    if (reason !== null) throw new Error(reason);
    await writeFiles(node, rollout.change);
    const course = { kind: 'end', outcome: 'confirmed', by: author, reason: 'it was confirmed' } as const;
    if (await changeRecord(node.tree, record, steered(rollout, course, { by: author, atMs: node.clock.now() }))) {
      node.log('notice', `${author} confirmed the new firewall`);
      return 'The new rules are confirmed on all nodes.';
    }
  }
}

/** All addresses of the nodes, also those that the ring does not use. */
async function nodeAddresses({ engine, tree }: Node): Promise<string[]> {
  const facts = [...(await allFacts(tree)).values()].flatMap(({ interfaces = [] }) => interfaces);
  const linked = (engine.status()?.members ?? []).flatMap((member) => member.addresses.map(({ address }) => address));
  return [...facts.map((text) => text.split('/')[0] ?? ''), ...linked];
}

const lastWords = (rollout: Rollout | null): string =>
  !isOfFirewall(rollout) || rollout.outcome === null
    ? ''
    : `The last change was ${rollout.outcome.kind === 'confirmed' ? 'confirmed' : 'undone'} by ${rollout.outcome.by}: ${rollout.outcome.reason}.`;

/** Writes all files, or none when somebody has changed one meanwhile. */
async function writeFiles({ tree }: Pick<Node, 'tree'>, { files }: FirewallChange): Promise<void> {
  const base64 = (text: string | null): string | null => (text === null ? null : toBase64(text));
  const written: FirewallChange['files'][number][] = [];
  for (const file of files) {
    const { after, before, path } = file;
    if (after !== null) await makeFoldersAbove(tree, path);
    const isChanged = await tree.changeIf([{ path, contents: base64(before) }], { path, contents: base64(after) });
    // An earlier confirmation, which was interrupted, has already written this file.
    if (isChanged || (await readOrNull(tree, path)) === after) {
      written.push(file);
      continue;
    }
    for (const one of written)
      await tree.changeIf([{ path: one.path, contents: base64(one.after) }], {
        path: one.path,
        contents: base64(one.before),
      });
    throw new Error(`the change cannot be confirmed: ${path} was changed in the meantime`);
  }
}

/** Resolves to a sentence when every node has its old rules. */
export async function rollBackFirewall(node: Node, author: string): Promise<string> {
  const rollout = await lastRollout(node.tree);
  const asked = { by: author, reason: `${author} rolled it back` };
  if (!isOfFirewall(rollout) || !isOpen(rollout) || !(await requestRollback(node, rollout.id, asked)))
    throw new Error('no firewall change is in progress; there is nothing to roll back');
  node.log('notice', `${author} is rolling back the firewall change`);
  return untilRolledBack(node, rollout.id);
}
