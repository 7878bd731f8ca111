/** The new node's part of a join: takes the cluster's configuration and, once quorate, the cluster's tree. */
import { BUNDLED, type EngineKind } from '../../core/conf/engines.ts';
import { deviceOf, hasHalves, restingHost } from '../../core/conf/index.ts';
import { modelOf } from '../../core/conf/read-model.ts';
import { counted } from '../../core/counted.ts';
import { messageOf } from '../../core/result.ts';
import { allowanceMs } from '../../core/engine/allowance.ts';
import { quote } from '../../core/shell-word.ts';
import { bringBelongings, readBelongings } from './belongings.ts';
import { isEncrypted } from '../../node/conf-write.ts';
import { refuseForeign, refuseMembers } from '../create/create.ts';
import { installCorosync, installStep } from '../../node/packages/install.ts';
import type { Node } from '../../node/node.ts';
import {
  fullSentence,
  type PlannedStep,
  Procedure,
  type Say,
  throwIfCancelled,
  type Watcher,
} from '../../core/procedure.ts';
import { refuseUnfitNewcomer } from '../../pacemaker/fencing/joining-node.ts';
import { deleteOwnCib, refuseOwnCib } from './own-cib.ts';
import { enterHa } from '../ha/follow-members.ts';
import type { JoinCalls } from '../../node/peers/join-calls.ts';
import { refuseRolledBack, untilInSync, untilMember } from './arrival.ts';
import { introduce, trustSteps } from '../../node/ssh/introduce.ts';
import { waitFor } from '../../node/wait-for.ts';
import type { JoinTicket } from '../../core/changes/join/ticket.ts';
import { refuseUnknownGuests } from './rejoin.ts';

/** With Corosync the node installs corosync-qdevice in this time. */
const QDEVICE_MS: Readonly<Record<EngineKind, number>> = { [BUNDLED]: 30_000, corosync: 120_000 };

export function joinSteps(node: Node, engine: EngineKind, { hasHa = false, hasQDevice = false }): PlannedStep[] {
  const { paths, services } = node;
  return [
    { id: 'check', title: 'Validate the join information for this node', command: null },
    ...(engine === 'corosync' ? [installStep(node)] : []),
    {
      id: 'belongings',
      title: "Read this node's guest configurations and files",
      command: `ls -R ${quote(paths.mount)}`,
    },
    { id: 'stop', title: 'Stop pmxcfs', command: services.command('stop', 'pmxcfs') },
    {
      id: 'backup',
      title: 'Back up the current /etc/pve database',
      command: `mv ${quote(paths.tree)}/config.db ${quote(paths.tree)}/config.db.before-join`,
    },
    { id: 'conf', title: `Write ${paths.conf}`, command: `scp MEMBER:${quote(paths.conf)} ${quote(paths.conf)}` },
    { id: 'engine', title: 'Start the cluster engine', command: services.command('start', 'engine') },
    { id: 'pmxcfs', title: 'Start pmxcfs in cluster mode', command: services.command('start', 'pmxcfs') },
    { id: 'member', title: 'Wait until this node is a member of the quorate cluster', command: 'pvecm status' },
    { id: 'sync', title: 'Wait until /etc/pve is synchronized', command: `ls ${quote(paths.mount)}` },
    ...trustSteps(node),
    { id: 'arrival', title: 'Import the guests and files of this node into the cluster', command: null },
    ...(hasQDevice ? [{ id: 'witness', title: 'Wait for the QDevice vote', command: 'pvecm qdevice status' }] : []),
    ...(hasHa
      ? [{ id: 'ha', title: 'Configure fencing for this node and start Pacemaker', command: 'pvecm ha add --fence' }]
      : []),
  ];
}

/**
 * Joins the cluster of the ticket. Resolves when this node is a member of a quorate ring and its tree is
 * in sync. On failure it restores the node's former state and rejects with a sentence for a person. `author`: the person, where
 * the caller knows more than this node. `calls`: those that the caller has begun when it got the ticket.
 */
export async function joinCluster(
  node: Node,
  ticket: JoinTicket,
  watcher: Watcher,
  author?: string,
  calls = node.network.callMembers(ticket),
): Promise<void> {
  try {
    refuseForeign(node);
    const title = `Join the cluster ${ticket.clusterName} with ${node.hostname}`;
    await node.tasks.record({ kind: 'join', title, by: author }, watcher, (watched) =>
      join(node, ticket, watched, calls),
    );
  } finally {
    calls.end();
  }
}

async function join(node: Node, ticket: JoinTicket, watcher: Watcher, calls: JoinCalls): Promise<void> {
  const { paths, services } = node;
  const { rejoin } = ticket;
  const hasQDevice = deviceOf(ticket.conf) !== null || restingHost(ticket.conf) !== null;
  const procedure = new Procedure(joinSteps(node, ticket.engine, { hasHa: ticket.hasHa, hasQDevice }), watcher);
  const allowance = allowanceMs(ticket.engine, modelOf(ticket.conf).nodelist.length);
  const arrival = { node, ticket, calls, allowance, signal: watcher.signal };
  let isChanged = false;
  try {
    await procedure.step('check', async (say) => {
      checkTicket(node, ticket);
      // The CIB of a node that rejoins is an outdated copy of the cluster's.
      await (rejoin === undefined ? refuseOwnCib(node) : refuseUnknownGuests(node, rejoin.vmids));
      await refuseUnfitNewcomer(node.hostname, ticket);
      say(`${node.hostname} is node ${ticket.nodeId} of the cluster ${ticket.clusterName}`);
    });
    if (ticket.engine === 'corosync') {
      await procedure.step('install', (say) => installCorosync(node, say, watcher.signal));
    }
    const own = await procedure.step('belongings', async (say) => {
      // A node that was removed or rejoins still has old files of its cluster, which must not come along.
      const isNew = node.leftCluster() === null && rejoin === undefined;
      const files = isNew && (await node.tree.status()) !== null ? await readBelongings(node.tree) : [];
      say(files.length === 0 ? 'none' : `${counted(files.length, 'file')}`);
      return files;
    });
    await procedure.step('stop', async (say) => {
      refuseRolledBack(calls);
      node.files.noteJoin(ticket.nodeId, allowance);
      isChanged = true;
      await services.stop('pmxcfs');
      say('stopped');
    });
    await procedure.step('backup', (say) => {
      const copy = node.files.setTreeAside();
      say(copy === null ? 'there was none' : `kept as ${copy}`);
    });
    await procedure.step('conf', async (say) => {
      await deleteOwnCib(node);
      if (node.leftCluster() !== null) node.files.forgetFormerCluster();
      node.engine.choose(ticket.engine);
      if (ticket.authkey !== null) {
        node.files.writeAuthkey(ticket.authkey);
        say(`wrote ${paths.authkey}, mode 0400`);
      }
      node.files.writeConf(ticket.conf);
      say(`wrote ${paths.conf}, version ${modelOf(ticket.conf).totem.configVersion ?? 'unknown'}`);
    });
    await procedure.step('engine', async (say) => {
      await services.restart('engine');
      await services.engineAtBoot();
      say('started');
    });
    await procedure.step('pmxcfs', async (say) => {
      await services.start('pmxcfs');
      say('started');
    });
    await procedure.step('member', async (say) => say(`member of ring ${await untilMember(arrival)}`));
    if (rejoin?.awaitsOthers === true) {
      node.files.endJoin();
      return procedure.end();
    }
    await procedure.step('sync', async (say) => say(`${await untilInSync(arrival)} entries`));
    calls.end();
    if (node.ssh !== null) await procedure.step('trust', (say) => introduce(node, say));
    await procedure.step('arrival', async (say) => {
      for (const words of await bringBelongings(node, own)) say(words);
    });
    node.files.endJoin();
    node.log('notice', `${node.hostname} joined the cluster ${ticket.clusterName} as node ${ticket.nodeId}`);
  } catch (error) {
    procedure.end();
    node.log('error', `joining the cluster ${ticket.clusterName} failed: ${messageOf(error)}`);
    if (!isChanged) throw error;
    const restored = await putBack(node, procedure);
    throw new Error(`${fullSentence(error)} ${restored}`, { cause: error });
  }
  // The node is a member by now, so neither a failure nor a cancellation takes the join back.
  if (hasQDevice)
    await procedure
      .step('witness', (say) => untilVoted(node, ticket, watcher.signal, say))
      .catch(() => procedure.end());
  if (ticket.hasHa === true) await procedure.step('ha', (say) => enterOrWarn(node, say)).catch(() => procedure.end());
}

/** Until the QDevice votes, a pair stops when one of its nodes does. */
async function untilVoted(
  node: Node,
  { conf, engine, nodeId }: JoinTicket,
  signal: AbortSignal,
  say: Say,
): Promise<void> {
  const device = deviceOf(conf);
  if (device === null || !hasHalves(conf)) return say('the number of votes is odd, so no QDevice is needed');
  const { host, port } = device;
  try {
    await waitFor(node, signal, QDEVICE_MS[engine], `the QDevice ${host} did not vote for it`, () => {
      const contact = node.engine.status()?.quorum.witness?.members.find((one) => one.nodeId === nodeId);
      if (contact?.votes === true) return { found: null };
      const [who, how] = contact?.client === 'answers' ? ['every node', 'answers'] : ['this node', 'is not responding'];
      return { missing: `the QDevice ${how}. Check that ${who} can reach it on TCP port ${port}` };
    });
    say(`${host} votes for this node`);
  } catch (error) {
    throwIfCancelled(signal);
    const words = `${node.hostname} has joined, but ${fullSentence(error)} Until "pvecm qdevice status" shows the QDevice vote, the cluster may lose quorum when half of the nodes fail.`;
    node.log('warning', words);
    say(`warning: ${words}`);
  }
}

async function enterOrWarn(node: Node, say: Say): Promise<void> {
  try {
    await enterHa(node, say);
  } catch (error) {
    const words = `${node.hostname} has joined, but is not available for HA yet: ${fullSentence(error)} To add it, run "pvecm ha add --fence" on another node.`;
    node.log('warning', words);
    say(`warning: ${words}`);
  }
}

function checkTicket(self: Node, ticket: JoinTicket): void {
  refuseMembers(self);
  const conf = modelOf(ticket.conf);
  const own = conf.nodelist.find((node) => node.nodeId === ticket.nodeId);
  if (own === undefined) throw new Error(`corosync.conf in the join information has no node ${ticket.nodeId}`);
  if (own.name !== null && own.name !== self.hostname) {
    throw new Error(`the join information is for ${own.name}, but this host is named ${self.hostname}`);
  }
  if (ticket.authkey === null && isEncrypted(ticket.conf, ticket.engine)) {
    throw new Error('the join information does not include the cluster key');
  }
}

/** Resolves to a sentence that says whether it worked. */
async function putBack(node: Node, procedure: Procedure): Promise<string> {
  const { files, services } = node;
  try {
    await procedure.rollBack({ id: 'undo', title: 'Roll back all changes', command: null }, async (say) => {
      for (const service of ['pmxcfs', 'engine'] as const) await services.stop(service);
      files.rollBackJoin();
      await services.engineAtBoot();
      await services.start('pmxcfs');
      say('the previous /etc/pve was restored, and this node is standalone');
    });
    return 'This node was restored to its state before the join.';
  } catch (error) {
    node.log('error', `rolling back failed: ${messageOf(error)}`);
    return `Rolling back failed too: ${messageOf(error)}. The previous /etc/pve database is kept in ${node.paths.tree}.`;
  }
}
