/** `pvecm create`: this node becomes the first node of a new cluster. */
import { BUNDLED, dialectOfEngine, type EngineKind } from '../../core/conf/engines.ts';
import { diagnose, newConf } from '../../core/conf/index.ts';
import { modelOf, versionOf } from '../../core/conf/read-model.ts';
import { messageOf } from '../../core/result.ts';
import { quote } from '../../core/shell-word.ts';
import { formatRingId } from '../../core/totem/ids.ts';
import { isExampleConf, ConfChanged, readTreeConf, replaceTreeConf, TREE_CONF } from '../../node/conf-write.ts';
import { FOLDER } from '../../core/tree/file-calls.ts';
import type { LinkAddress } from '../../core/changes/join/new-node.ts';
import { installCorosync, installStep } from '../../node/packages/install.ts';
import { removedWords, WAYS_ON } from '../../node/left-cluster/left-cluster.ts';
import type { Node } from '../../node/node.ts';
import { type PlannedStep, Procedure, type Say, type Watcher } from '../../core/procedure.ts';
import { checkClusterName, checkNodeId, checkNodeName, checkVotes, isLoopback } from '../../core/conf/valid-names.ts';
import { removeAll, toBase64 } from '../../node/tree/tree-files.ts';
import { introduce, trustSteps } from '../../node/ssh/introduce.ts';
import { waitFor, whyNotWritable } from '../../node/wait-for.ts';

export interface NewLink extends LinkAddress {
  /** The working link with the highest priority is used. Null leaves it to the engine. */
  readonly priority: number | null;
}

export interface CreateRequest {
  readonly clusterName: string;
  readonly engine: EngineKind;
  /** This node's address on each link. When empty, link 0 gets the address that the host name resolves to. */
  readonly links: readonly NewLink[];
  /** With several links: one at a time (passive), or all of them for every packet. Null is passive. */
  readonly linkMode: 'passive' | 'active' | null;
  readonly nodeId: number | null;
  readonly votes: number;
}

/** Corosync needs 2.7 s from a cold start to its first membership (measured), the bundled engine less. */
const QUORUM_DEADLINE_MS = 30_000;
const LOCAL_TREE_DEADLINE_MS = 15_000;
const KEYGEN = { [BUNDLED]: 'pvecm keygen', corosync: 'corosync-keygen' } as const;

function stepsOf(node: Node, engine: EngineKind): PlannedStep[] {
  return [
    { id: 'check', title: 'Check the name, address and state of this node', command: null },
    ...(engine === 'corosync' ? [installStep(node)] : []),
    { id: 'key', title: 'Generate the cluster key', command: KEYGEN[engine] },
    {
      id: 'tree',
      title: 'Write corosync.conf to the cluster file system',
      command: `editor ${quote(node.paths.mount)}/corosync.conf`,
    },
    {
      id: 'conf',
      title: `Write ${node.paths.conf}`,
      command: `cp ${quote(node.paths.mount)}/corosync.conf ${quote(node.paths.conf)}`,
    },
    { id: 'engine', title: 'Start the cluster engine', command: node.services.command('start', 'engine') },
    { id: 'pmxcfs', title: 'Restart pmxcfs in cluster mode', command: node.services.command('restart', 'pmxcfs') },
    { id: 'quorum', title: 'Wait until the cluster is quorate and /etc/pve is writable', command: 'pvecm status' },
    ...trustSteps(node),
  ];
}

/** Checks the request and says what would be done. Changes nothing. */
export async function planCreate(
  node: Node,
  request: CreateRequest,
): Promise<{ readonly steps: readonly PlannedStep[]; readonly conf: string }> {
  refuseForeign(node);
  const conf = await check(node, request, () => undefined);
  return { steps: stepsOf(node, request.engine), conf };
}

/** Creates the cluster. On failure it restores the node's former state and rejects with a sentence for a person. */
/** `author`: the person, where the caller knows more than this node. */
export const createCluster = (node: Node, request: CreateRequest, watcher: Watcher, author?: string): Promise<void> =>
  node.tasks.record(
    { kind: 'create', title: `Create the cluster ${request.clusterName}`, by: author },
    watcher,
    (watched) => create(node, request, watched),
  );

async function create(node: Node, request: CreateRequest, watcher: Watcher): Promise<void> {
  refuseForeign(node);
  const procedure = new Procedure(stepsOf(node, request.engine), watcher);
  const rollback: RollbackSteps = { stopped: [], local: [] };
  try {
    const text = await procedure.step('check', (say) => check(node, request, say));
    // An installed package stays when the rest fails: other software may need it by now.
    if (request.engine === 'corosync') {
      await procedure.step('install', (say) => installCorosync(node, say, watcher.signal));
    }
    await procedure.step('key', (say) => {
      if (node.files.readAuthkey() !== null) return say(`keeping the key in ${node.paths.authkey}`);
      node.files.writeAuthkey(node.newAuthkey());
      rollback.stopped.push(() => node.files.removeAuthkey());
      return say(`wrote ${node.paths.authkey}, mode 0400`);
    });
    await procedure.step('tree', async (say) => {
      await waitFor(node, watcher.signal, LOCAL_TREE_DEADLINE_MS, 'pmxcfs did not respond', localTree(node));
      // A node that was separated by hand still has the records of its former cluster: its removed nodes and changes.
      await removeAll(node.tree, FOLDER);
      const before = await readTreeConf(node);
      await replaceTreeConf(node, before, text, say);
      rollback.local.push(async () => {
        const ours = { path: TREE_CONF, contents: toBase64(text) };
        const old = before === null ? null : toBase64(before);
        await node.tree.changeIf([ours], { path: TREE_CONF, contents: old });
      });
    });
    await procedure.step('conf', (say) => {
      const choiceBefore = node.engine.choice();
      rollback.stopped.push(async () => {
        node.files.removeConf();
        node.engine.choose(choiceBefore);
        await node.services.engineAtBoot();
      });
      node.engine.choose(request.engine);
      node.files.writeConf(text);
      for (const line of text.trimEnd().split('\n')) say(line);
    });
    await procedure.step('engine', async (say) => {
      rollback.stopped.push(() => node.services.stop('engine'));
      await node.services.restart('engine');
      await node.services.engineAtBoot();
      say('started');
    });
    await procedure.step('pmxcfs', async (say) => {
      rollback.stopped.push(() => node.services.stop('pmxcfs'));
      await node.services.restart('pmxcfs');
      say('restarted');
    });
    await procedure.step('quorum', (say) => waitForQuorum(node, watcher.signal, text, say));
    if (node.ssh !== null) await procedure.step('trust', (say) => introduce(node, say));
    node.log('notice', `the cluster ${request.clusterName} was created on ${node.hostname}`);
  } catch (error) {
    procedure.end();
    if (rollback.stopped.length + rollback.local.length > 0) await putBack(node, procedure, rollback);
    node.log('error', `creating the cluster ${request.clusterName} failed: ${messageOf(error)}`);
    throw error;
  }
}

async function check(node: Node, request: CreateRequest, say: Say): Promise<string> {
  for (const rule of [checkClusterName(request.clusterName), checkVotes(request.votes), checkNodeName(node.hostname)]) {
    if (!rule.ok) throw new Error(rule.error);
  }
  const nodeId = request.nodeId ?? 1;
  const id = checkNodeId(nodeId);
  if (!id.ok) throw new Error(id.error);
  if (request.votes === 0) throw new Error('the first node needs at least one vote, or the cluster has no quorum');
  const left = node.leftCluster();
  // Its tree is still that of the former cluster, with guests that may run there.
  if (left?.state === 'removed') throw new Error(`${removedWords(left)}. ${WAYS_ON}`);
  refuseMembers(node);
  const links: readonly NewLink[] =
    request.links.length > 0 ? request.links : [{ link: 0, address: await addressOfHostname(node), priority: null }];
  for (const [index, { link, address }] of links.entries()) {
    await checkOwnAddress(node, link, address);
    const other = links.slice(0, index).find((one) => one.address === address);
    if (other !== undefined) {
      throw new Error(
        `${address} was given for link ${other.link} and link ${link}: both would fail together. Use an address in another network.`,
      );
    }
  }
  say(`node ${node.hostname}, id ${nodeId}, address ${links.map(({ address }) => address).join(' and ')}`);
  const self = { nodeId, name: node.hostname, votes: request.votes, addresses: links };
  const text = firstConf(request, links, self);
  const dialect = dialectOfEngine(request.engine);
  const fault = diagnose(text, { dialect }).find(({ severity }) => severity === 'error');
  if (fault !== undefined) throw new Error(fault.message);
  return text;
}

/**
 * A new cluster uses knet, because only knet has link priorities and more than two links. The bundled engine uses the two rings of
 * Corosync 2 only when `--rrp_mode` asks for them.
 */
function firstConf(
  { clusterName, engine, linkMode }: CreateRequest,
  links: readonly NewLink[],
  self: Parameters<typeof newConf>[0]['nodes'][number],
): string {
  const common = { clusterName, secauth: 'on', nodes: [self] } as const;
  if (linkMode !== null && links.length === 1) {
    throw new Error(`a link mode requires two links: specify a second address, or omit the mode ${linkMode}`);
  }
  if (engine === BUNDLED && linkMode !== null && links.every(({ link, priority }) => link <= 1 && priority === null))
    return newConf({ ...common, transport: 'udpu', extraTotem: { rrp_mode: linkMode } });
  const priorities = new Map(links.flatMap(({ link, priority }) => (priority === null ? [] : [[link, priority]])));
  return newConf({ ...common, transport: 'knet', linkMode: linkMode ?? 'passive', priorities });
}

/** Throws when this host belongs to other software. Called first: nothing, not even a log, may be written on such a host. */
export function refuseForeign({ whyForeign }: Pick<Node, 'whyForeign'>): void {
  const foreign = whyForeign();
  if (foreign !== null) throw new Error(foreign);
}

/** Throws when this node is in a cluster already. */
export function refuseMembers(node: Pick<Node, 'files' | 'paths' | 'leftCluster'>): void {
  const present = node.files.readConf();
  if (node.leftCluster()?.state === 'removed') return;
  if (present === null || isExampleConf(modelOf(present))) return;
  const name = modelOf(present).totem.clusterName;
  throw new Error(
    `this node is already in the cluster ${name ?? 'of ' + node.paths.conf}: ${node.paths.conf} exists. ` +
      'A node can be in one cluster only.',
  );
}

/** Resolves the node's own name. Rejects with a remedy when other nodes could not reach that address. */
export async function addressOfHostname(node: Pick<Node, 'network' | 'hostname' | 'rootless'>): Promise<string> {
  const found = await node.network.resolve(node.hostname);
  const usable = found.filter((address) => node.rootless || !isLoopback(address));
  const own = usable.find((address) => node.network.isLocal(address)) ?? usable[0];
  if (own !== undefined) return own;
  throw new Error(
    found.length === 0
      ? `the host name ${node.hostname} cannot be resolved. Add it to /etc/hosts with this node's address, or specify --link0.`
      : `the host name ${node.hostname} resolves to ${found.join(', ')}, which other nodes cannot reach. ` +
          `Set this node's network address in /etc/hosts, or specify --link0.`,
  );
}

async function checkOwnAddress(
  node: Pick<Node, 'network' | 'hostname' | 'rootless'>,
  link: number,
  address: string,
): Promise<void> {
  const numbers = await node.network.resolve(address);
  if (numbers.length === 0) throw new Error(`the address ${address} cannot be resolved on this node`);
  if (!node.rootless && numbers.every(isLoopback)) {
    throw new Error(`${address} is a loopback address, which other nodes cannot reach: specify --link${link}`);
  }
  if (!numbers.some((number) => node.network.isLocal(number))) {
    throw new Error(`${address} is not an address of this node`);
  }
}

const localTree = (node: Node) => async (): Promise<{ found: null } | { missing: string }> => {
  const status = await node.tree.status();
  if (status === null) return { missing: 'pmxcfs is not running' };
  if (status.writability.kind === 'writable') return { found: null };
  return { missing: status.writability.reason };
};

async function waitForQuorum(node: Node, signal: AbortSignal, text: string, say: Say): Promise<void> {
  await waitFor(node, signal, QUORUM_DEADLINE_MS, 'the new cluster did not become quorate and writable', async () => {
    const reason = await whyNotWritable(node);
    return reason === null ? { found: null } : { missing: reason };
  });
  // pmxcfs may have started before the file existed. A newer file already contains the next node and stays.
  const present = await readTreeConf(node);
  if (present !== text && (versionOf(present) ?? 0) <= (versionOf(text) ?? 0)) {
    await replaceTreeConf(node, present, text, say).catch((error: unknown) => {
      // The node has put its file there by itself (edit-conf/begin-by-hand.ts).
      if (!(error instanceof ConfChanged)) throw error;
    });
  }
  const status = node.engine.status();
  if (status !== null && status.ringId !== null) say(`ring ${formatRingId(status.ringId)} formed`);
  say('the cluster is quorate and /etc/pve is writable');
}

/**
 * Rolls back the steps: first those in `stopped`, while the services are stopped, then those in `local`, which need the local tree.
 */
interface RollbackSteps {
  readonly stopped: (() => Promise<void> | void)[];
  readonly local: (() => Promise<void>)[];
}

async function putBack(node: Node, procedure: Procedure, rollback: RollbackSteps): Promise<void> {
  await procedure
    .rollBack({ id: 'undo', title: 'Roll back all changes', command: null }, async (say) => {
      // In reverse order, so that pmxcfs stops before the engine, and both before their files are removed.
      for (const back of rollback.stopped.toReversed()) await back();
      await node.services.start('pmxcfs');
      if (rollback.local.length > 0) {
        const never = new AbortController().signal;
        await waitFor(node, never, LOCAL_TREE_DEADLINE_MS, 'pmxcfs did not respond', localTree(node));
        for (const back of rollback.local) await back();
      }
      say('this node is standalone again');
    })
    .catch((error: unknown) => node.log('error', `rolling back failed: ${messageOf(error)}`));
}
