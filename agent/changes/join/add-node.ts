/**
 * Has the members add nodes: they run a corosync.conf with the new nodes on trial, until those nodes are in the ring.
 */
import { installedReader } from '../../node/packages/installed-build.ts';
import { modelOf, versionOf } from '../../core/conf/read-model.ts';
import { idsInRing } from '../../probe/test-cluster.ts';
import { findEngineErrors, restingHost } from '../../core/conf/index.ts';
import { allowanceOf } from '../../core/engine/allowance.ts';
import type { EngineStatus } from '../../core/engine/engine.ts';
import { messageOf } from '../../core/result.ts';
import { quote, quoteAll } from '../../core/shell-word.ts';
import { ConfChanged, isEncrypted, readTreeConf, waitForRunningVersion } from '../../node/conf-write.ts';
import { listed } from '../../core/conf/named-node.ts';
import type { AddNodeRequest, KnownNodes } from '../../core/changes/join/new-node.ts';
import { authorOf, type Node } from '../../node/node.ts';
import { knownNodes, refuseApart, withNodes } from './places.ts';
import { Failure, fullSentence, Procedure, type Say, type Watcher, throwIfCancelled } from '../../core/procedure.ts';
import { owedVotes } from './first-votes.ts';
import { joinStages, newcomersConf } from '../../rollout/joining.ts';
import { FACTS, isOpen, joiningOf, type ConfRollout, type Rollout } from '../../core/rollout/record.ts';
import type { ConfChange } from '../../core/rollout/kinds/conf-change.ts';
import { newRollout, requestRollback, untilRolledBack } from '../../rollout/run-rollout.ts';
import { beginRollout, endedRollouts, findRollout, lastRollout, RolloutOpen } from '../../rollout/store.ts';
import { removeAll } from '../../node/tree/tree-files.ts';
import { takeOut } from './take-out.ts';
import { engineStatus, waitFor, whyNotWritable } from '../../node/wait-for.ts';
import { writableConf } from '../edit-conf/writable-conf.ts';
import { watchdogTerms } from '../../pacemaker/fencing/joining-node.ts';
import { answerLines } from '../../core/changes/dependents/answer-words.ts';
import { consentOfDependents, haFacts } from '../dependents/ask.ts';
import type { JoinTicket } from '../../core/changes/join/ticket.ts';

const WRITABLE_DEADLINE_MS = 15_000;
/** The members check the file, have it on their disks and load it. A rollout that fails says so sooner. */
const RUNNING_MS = 45_000;
/** Corosync needs up to 8 s to notice that a node is gone (measured). */
const NEXT_RING_MS = 10_000;
const POLL_MS = 200;

/**
 * Begins the join of the node, and of `more` nodes with it: a rollout that ends with the arrival of all, or rolled back on every member
 * (rollout/joining.ts). Resolves to what the node needs in order to come. Rejects with a sentence for a person.
 */
export async function addNodeToCluster(
  node: Node,
  first: AddNodeRequest,
  watcher: Watcher,
  more: readonly AddNodeRequest[] = [],
): Promise<JoinTicket> {
  const { mount } = node.paths;
  const requests = [first, ...more];
  const names = listed(requests.map(({ name }) => name));
  const procedure = new Procedure(
    [
      { id: 'check', title: `Check that ${names} can be added`, command: 'pvecm status' },
      {
        id: 'write',
        title: `Add ${more.length === 0 ? 'the node' : 'the nodes'} to corosync.conf`,
        // By hand, a person runs "pvecm add" on each of the new nodes instead.
        command: more.length === 0 ? commandFor(first) : null,
      },
      {
        id: 'reload',
        title: 'Wait until this node has loaded the new corosync.conf',
        command: `cat ${quote(mount)}/.members`,
      },
      {
        id: 'ticket',
        title: `Send the join information to ${more.length === 0 ? 'the node' : 'the nodes'}`,
        command: null,
      },
    ],
    watcher,
  );
  let begun: ConfRollout | null = null;
  try {
    const known = await procedure.step('check', async (say) => {
      const { text } = await writableConf(node, watcher.signal, say);
      refuseApart(text, requests);
      const found = await knownNodes(node, text);
      const verdict = withNodes(text, requests, found);
      if (!verdict.ok) throw new Error(verdict.error);
      return found;
    });
    const terms = await watchdogTerms(node.engine.choice());
    const hasHa = (await haFacts({ engine: node.engine.choice() })) !== null;
    const begin = async (say: Say): Promise<ConfRollout> =>
      (begun = await beginJoin(node, requests, known, watcher.signal, say));
    const planned = await procedure.step('write', begin);
    const rollout = await procedure.step('reload', async (say) => {
      for (let one = planned; ; one = await begin(say)) if (await isTaken(node, one, watcher.signal, say)) return one;
    });
    const ticket = await procedure.step('ticket', (say) => {
      const { version } = rollout.change;
      const engine = node.engine.choice();
      const conf = newcomersConf(rollout.change, engine);
      const authkey = isEncrypted(conf, engine) ? node.files.readAuthkey() : null;
      say(`corosync.conf version ${version}${authkey === null ? '' : ' and the cluster key'}`);
      const joining = joiningOf(rollout);
      const idOf = (name: string): number => joining.find((one) => one.name === name)?.nodeId ?? 0;
      const clusterName = modelOf(conf).totem.clusterName ?? '';
      const others = more.map(({ name }) => ({ name, nodeId: idOf(name) }));
      return {
        clusterName,
        engine,
        nodeId: idOf(first.name),
        conf,
        authkey,
        inRing: idsInRing(node.engine.status()),
        ...terms,
        ...(hasHa && { hasHa }),
        ...(others.length > 0 && { more: others }),
      };
    });
    for (const { name, nodeId } of [{ ...first, nodeId: ticket.nodeId }, ...(ticket.more ?? [])])
      node.log('notice', `${name} joins as node ${nodeId}`);
    return ticket;
  } catch (error) {
    procedure.end();
    node.log('error', `adding ${names} failed: ${messageOf(error)}`);
    if (begun === null) throw error;
    const rollout = begun;
    const planned = { id: 'undo', title: `Remove ${names} from corosync.conf again`, command: null };
    const outcome = await procedure
      .rollBack(planned, (say) => takeBack(node, rollout, messageOf(error), say))
      .catch(messageOf);
    throw new Error(`${fullSentence(error)} ${outcome}`, { cause: error });
  }
}

const commandFor = ({ name, addresses }: AddNodeRequest): string =>
  `pvecm addnode ${quoteAll([name, ...addresses.flatMap(({ link, address }) => [`--link${link}`, address])])}`;

/**
 * Begins the rollout. When somebody else changes corosync.conf first, it chooses the places anew in the changed file.
 */
async function beginJoin(
  node: Node,
  requests: readonly AddNodeRequest[],
  known: KnownNodes,
  signal: AbortSignal,
  say: Say,
): Promise<ConfRollout> {
  const names = listed(requests.map(({ name }) => name));
  for (;;) {
    const { text: before } = await writableConf(node, signal, say);
    refuseApart(before, requests);
    const added = withNodes(before, requests, known);
    if (!added.ok) throw new Error(added.error);
    const { places, text: after, version } = added.value;
    refuseErrors(node, after);
    const status = await runningStatus(node);
    const dependents = await consentOfDependents(node, status, [
      { kind: 'join', names: requests.map(({ name }) => name) },
      { kind: 'conf', before, after, restarts: false },
    ]);
    answerLines(dependents).forEach(say);
    const owed = requests.length === 1 ? null : owedVotes(await endedRollouts(node.tree), before);
    const change: ConfChange = {
      kind: 'conf',
      fromVersion: versionOf(before) ?? 0,
      version,
      before,
      after,
      method: 'reload',
      sentences: requests.map(({ name }) => `${name} joins the cluster.`),
      asked: `Add ${names} to corosync.conf`,
      ...(requests.length > 1 && { voteless: [...(owed?.nodeIds ?? []), ...places.map(({ nodeId }) => nodeId)] }),
    };
    const author = requests[0]?.author ?? authorOf(node);
    const rollout = { ...newRollout({ node, status, author, change, stages: joinStages() }), change };
    // Remove the facts of an earlier attempt, which would count as the arrival of the node.
    for (const { nodeId } of places) await removeAll(node.tree, `${FACTS}/${nodeId}.json`);
    try {
      await beginRollout(node.tree, rollout);
    } catch (error) {
      if (!(error instanceof ConfChanged || error instanceof RolloutOpen)) throw error;
      say('the cluster was changed concurrently: reading corosync.conf again');
      continue;
    }
    for (const [index, { addresses, nodeId }] of places.entries())
      say(
        `${requests[index]?.name} becomes node ${nodeId} at ${addresses.map(({ address }) => address).join(' and ')}`,
      );
    const resting = restingHost(after);
    if (resting !== null) say(`the QDevice ${resting} is inactive: it is not needed with an odd number of votes`);
    return rollout;
  }
}

/**
 * Waits until this node's engine runs the file. The new node has to come then: where its vote is missing for the quorum, the
 * members cannot tell each other anything before that. False when somebody has put another file in its place.
 */
async function isTaken(node: Node, rollout: ConfRollout, signal: AbortSignal, say: Say): Promise<boolean> {
  const { after, before, version } = rollout.change;
  // The allowance holds for each of the three stages.
  const withinMs = RUNNING_MS + 3 * allowanceOf(node.engine.status());
  const isRunning = await waitFor(node, signal, withinMs, `this node did not load version ${version}`, async () => {
    const undo = (await findRollout(node.tree, rollout.id).catch(() => null))?.undo ?? null;
    if (undo !== null) {
      const present = await readTreeConf(node);
      if (present === before || present === after) throw new Error(undo.reason);
      // A person may have edited the file that had the new nodes already. They need no second place then.
      const { nodelist } = modelOf(present ?? '');
      const isListed = joiningOf(rollout).every(({ name, nodeId }) =>
        nodelist.some((one) => one.name === name && one.nodeId === nodeId),
      );
      return { found: isListed };
    }
    const status = node.engine.status();
    if (status === null || status.state.kind === 'down') return { missing: 'the cluster engine is not responding' };
    return status.configVersion === version
      ? { found: true }
      : { missing: `the cluster engine is running configuration version ${status.configVersion}` };
  });
  say(
    isRunning
      ? `this node is running version ${node.engine.status()?.configVersion ?? version}`
      : 'corosync.conf was changed by someone else in the meantime',
  );
  return isRunning;
}

/**
 * Has every member roll back from an open join. Resolves to a sentence. Nobody can ask for that without quorum, and the vote of
 * the new node may be missing for it: then the expected votes are first lowered to those of the members.
 */
async function takeBack(node: Node, rollout: Rollout, reason: string, say: Say): Promise<string> {
  await regainQuorum(node, joiningOf(rollout), new AbortController().signal, say);
  await requestRollback(node, rollout.id, { by: authorOf(node), reason });
  const words = await untilRolledBack(node, rollout.id);
  say(words);
  return words;
}

/**
 * Removes a node that never joined from corosync.conf. Its missing vote may have cost the quorum: then the expected votes are
 * first lowered to those of the other nodes. Resolves to false when the node was not in the file.
 */
export async function undoAddNode(self: Node, nodeId: number, watcher: Watcher): Promise<boolean> {
  const procedure = new Procedure(
    [
      { id: 'check', title: `Check that node ${nodeId} never joined`, command: 'pvecm nodes' },
      {
        id: 'expected',
        title: "Restore quorum without that node's vote, if necessary",
        command: 'pvecm expected VOTES',
      },
      { id: 'write', title: 'Remove the node from corosync.conf', command: `pvecm undoadd ${nodeId}` },
      { id: 'reload', title: 'Wait until this node has loaded the new corosync.conf', command: null },
    ],
    watcher,
  );
  try {
    await procedure.step('check', async () => {
      const member = (await runningStatus(self)).members.find((node) => node.nodeId === nodeId);
      if (member?.local === true) throw new Error('a node cannot remove itself from the cluster');
      if (await staysInRing(self, nodeId, watcher.signal)) {
        throw new Error(`${member?.name ?? `node ${nodeId}`} has joined the cluster and is an active member`);
      }
    });
    await procedure.step('expected', (say) => regainQuorum(self, [{ nodeId }], watcher.signal, say));
    const { isRolledBack, version } = await procedure.step('write', async (say) => {
      const open = await lastRollout(self.tree);
      const isJoining = isOpen(open) && joiningOf(open).some((one) => one.nodeId === nodeId);
      if (isJoining) await takeBack(self, open, 'the join was canceled', say);
      // A file that a person has written during the join outlasts its rollback, and may have the node.
      const isGone =
        isJoining && !modelOf((await readTreeConf(self)) ?? '').nodelist.some((one) => one.nodeId === nodeId);
      return { isRolledBack: isJoining, version: isGone ? null : await takeOut(self, nodeId, watcher.signal, say) };
    });
    await procedure.step('reload', async (say) => {
      if (version === null) return say('nothing to do');
      return waitForRunningVersion(self, watcher.signal, version, say);
    });
    const isChanged = isRolledBack || version !== null;
    if (isChanged) self.log('notice', `node ${nodeId}, which never joined, was removed from corosync.conf`);
    return isChanged;
  } catch (error) {
    procedure.end();
    self.log('error', `removing node ${nodeId} failed: ${messageOf(error)}`);
    throw error;
  }
}

/**
 * Whether the node is in the ring, and the cluster does not roll its join back. A host whose join has failed stops its engine, and
 * this node sees that only with the next ring.
 */
async function staysInRing(self: Node, nodeId: number, signal: AbortSignal): Promise<boolean> {
  const { clock } = self;
  for (
    const end = clock.monotonic() + NEXT_RING_MS + allowanceOf(self.engine.status());
    ;
    await clock.sleep(POLL_MS, signal)
  ) {
    throwIfCancelled(signal);
    const { members } = await runningStatus(self);
    if (!members.some((one) => one.nodeId === nodeId && one.state === 'member')) return false;
    const last = await lastRollout(self.tree);
    const join = last !== null && joiningOf(last).some((one) => one.nodeId === nodeId) ? last : null;
    if (join !== null && join.undo !== null) return false;
    if (!isOpen(join) || clock.monotonic() >= end) return true;
  }
}

async function runningStatus(node: Pick<Node, 'engine' | 'clock'>): Promise<EngineStatus> {
  const status = await engineStatus(node);
  if (status === null) throw new Error('this node is not in a cluster');
  if (status.state.kind === 'down') throw new Error(`the cluster engine is not responding: ${status.state.reason}`);
  return status;
}

async function regainQuorum(
  node: Node,
  without: readonly { readonly nodeId: number }[],
  signal: AbortSignal,
  say: Say,
): Promise<void> {
  if ((await whyNotWritable(node)) === null) return say('the cluster is quorate');
  const votes = (await runningStatus(node)).members
    .filter((member) => !without.some(({ nodeId }) => nodeId === member.nodeId))
    .reduce((sum, member) => sum + member.votes, 0);
  await node.engine.setExpectedVotes(votes);
  say(`expected votes set to ${votes}`);
  await waitFor(node, signal, WRITABLE_DEADLINE_MS, '/etc/pve did not become writable', async () => {
    const reason = await whyNotWritable(node);
    return reason === null ? { found: null } : { missing: reason };
  });
}

/** Throws when the cluster's engine would refuse the text. */
export function refuseErrors(node: Pick<Node, 'engine'>, text: string): void {
  const errors = findEngineErrors(text, installedReader(node.engine.choice()));
  const [first] = errors;
  if (first === undefined) return;
  const lines = errors.slice(0, 5).map((found) => `line ${found.line}: ${found.message}`);
  const more = errors.length > 5 ? ` and ${errors.length - 5} more` : '';
  throw new Failure(`corosync.conf has ${errors.length === 1 ? 'an error' : 'errors'}: ${lines.join('; ')}${more}`, {
    code: 'conf',
    line: first.line,
  });
}
