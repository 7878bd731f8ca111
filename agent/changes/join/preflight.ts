/** The checks before a join, on the new node and on a member. They change nothing. */
import { describeImport, describeGuests } from '../../core/changes/join/guest-import.ts';
import { modelOf } from '../../core/conf/read-model.ts';
import { counted } from '../../core/counted.ts';
import { messageOf } from '../../core/result.ts';
import { formatRingId } from '../../core/totem/ids.ts';
import type { AddNodeRequest, NewPlace } from '../../core/changes/join/new-node.ts';
import { type Cause, causeOf, type Check } from '../../core/procedure.ts';
import { isExampleConf, readTreeConf } from '../../node/conf-write.ts';
import { allGuests } from '../../guests/guests.ts';
import { publishedBy } from '../../guests/reports/published-guests.ts';
import type { Node } from '../../node/node.ts';
import { answerChecks } from '../../core/changes/dependents/answer-words.ts';
import { askDependents } from '../dependents/ask.ts';
import { refuseOwnCib } from './own-cib.ts';
import { hasCibFiles } from '../../pacemaker/pacemaker.ts';
import { knownNodes, whyApart, withNodes } from './places.ts';
import { removedWords } from '../../node/left-cluster/left-cluster.ts';
import { checkNodeName, isLoopback } from '../../core/conf/valid-names.ts';
import { whyNotWritable } from '../../node/wait-for.ts';

const TOTEM_PORT = 5405;

type Verdict = Pick<Check, 'state' | 'detail' | 'cause'>;
const pass = (detail: string): Verdict => ({ state: 'pass', detail });
const warn = (detail: string): Verdict => ({ state: 'warn', detail });
const fail = (detail: string, cause?: Cause): Verdict => ({ state: 'fail', detail, cause });

/** Checks the node that wants to join. */
export async function preflightJoin(
  node: Node,
  request: {
    readonly clusterName: string;
    readonly memberAddresses: readonly string[];
    /** The addresses on which its engine will listen; without them the source address of packets to the members. */
    readonly ownAddresses?: readonly string[];
    /** A person wants the node's guests to come along. */
    readonly withGuests?: boolean;
  },
): Promise<Check[]> {
  const sources = await Promise.all(request.memberAddresses.map((address) => node.network.sourceFor(address)));
  return checks([
    ['alone', 'Not in a cluster yet', () => alone(node, request.clusterName)],
    ['name', 'Host name is usable', () => hostName(node)],
    ['services', 'Agent services are running', () => services(node)],
    ['guests', 'Existing guests', () => guests(node, request.withGuests === true)],
    ['tree', 'Contents of /etc/pve', () => contents(node)],
    ...(hasCibFiles() ? [['cib', 'No existing CIB with resources', () => cib(node)] as const] : []),
    ['route', 'Cluster network is reachable', () => route(request.memberAddresses, sources)],
    [
      'port',
      `UDP port ${TOTEM_PORT} is free`,
      async () => {
        const given = request.ownAddresses ?? [];
        const own = given.length > 0 ? given : [sources.find((address) => address !== null) ?? '0.0.0.0'];
        for (const address of own) {
          const taken = await node.network.udpPortTaken(address, TOTEM_PORT);
          if (taken !== null) return fail(`${taken}: another cluster engine appears to be running here`);
        }
        return pass(`on ${own.join(' and ')}`);
      },
    ],
  ]);
}

export interface AddPreflight {
  readonly checks: readonly Check[];
  /** The place that the node would get; null when it cannot be added. */
  readonly place: NewPlace | null;
  /** The places of all, where several nodes were asked for and can join together. */
  readonly places?: readonly NewPlace[];
  /** Why several nodes can only join one after the other. */
  readonly apart?: string;
}

/** Checks the cluster on one of its members. `more`: nodes that are to join at the same time. */
export async function preflightAdd(
  node: Node,
  first: AddNodeRequest,
  more: readonly AddNodeRequest[] = [],
): Promise<AddPreflight> {
  const text = more.length === 0 ? null : await readTreeConf(node);
  const apart = text === null ? null : whyApart(text, [first, ...more]);
  const requests = apart === null ? [first, ...more] : [first];
  let places: readonly NewPlace[] = [];
  let texts = null as { readonly before: string; readonly after: string } | null;
  const found = await checks([
    ['writable', 'The cluster is quorate and writable', () => quorate(node)],
    [
      'nodelist',
      requests.length === 1 ? 'No conflicts in the node list' : 'No conflicts in the node list',
      async () => {
        const present = await readTreeConf(node);
        if (present === null) return fail('there is no corosync.conf in /etc/pve');
        const verdict = withNodes(present, requests, await knownNodes(node, present));
        if (!verdict.ok) return fail(verdict.error);
        ({ places } = verdict.value);
        texts = { before: present, after: verdict.value.text };
        return pass(places.map(({ nodeId }, index) => `${requests[index]?.name} becomes node ${nodeId}`).join(', '));
      },
    ],
    ['version', 'All configured nodes are online', () => complete(node)],
    [
      'route',
      `There is a route to ${requests.length === 1 ? 'it' : 'them'} on every link`,
      () =>
        routeTo(
          node,
          places.flatMap(({ addresses }) => addresses),
        ),
    ],
    [
      'quorum',
      requests.length === 1 ? 'Quorum while the node joins' : 'Quorum while the nodes join',
      () =>
        requests.length === 1
          ? quorumMeanwhile(node, first.votes)
          : pass('quorum does not change during the join: each node receives its vote after it has joined'),
    ],
  ]);
  const [place = null] = places;
  const status = node.engine.status();
  const names = [first, ...more].map(({ name }) => name);
  const step = texts === null ? [] : [{ kind: 'conf', ...texts, restarts: false } as const];
  const isPossible = status !== null && found.every(({ state }) => state !== 'fail');
  const dependents = isPossible
    ? answerChecks(await askDependents(node, status, [{ kind: 'join', names }, ...step]))
    : [];
  return {
    // Without a place there is no address to look for.
    checks: place === null ? found.filter(({ id }) => id !== 'route') : [...found, ...dependents],
    place,
    ...(places.length > 1 && { places }),
    ...(apart !== null && { apart }),
  };
}

async function routeTo(node: Node, addresses: NewPlace['addresses']): Promise<Verdict> {
  const sources: string[] = [];
  for (const { address } of addresses) {
    const [first] = await node.network.resolve(address);
    if (first === undefined) return fail(`${address} cannot be resolved on ${node.hostname}`);
    if (isLoopback(first) && !node.rootless) return fail(`${first} is a loopback address`);
    const source = await node.network.sourceFor(first);
    if (source === null) return fail(`${node.hostname} has no route to ${first}`, { code: 'network' });
    sources.push(`${address} from ${source}`);
  }
  return pass(sources.join(', '));
}

/** Runs the checks. One that throws has failed, and its message says why. */
async function checks(
  list: readonly (readonly [id: string, title: string, look: () => Promise<Verdict> | Verdict])[],
): Promise<Check[]> {
  const done: Check[] = [];
  for (const [id, title, look] of list) {
    let verdict: Verdict;
    try {
      verdict = await look();
    } catch (error) {
      verdict = fail(messageOf(error), causeOf(error));
    }
    done.push({ id, title, ...verdict });
  }
  return done;
}

function alone(node: Node, clusterName: string): Verdict {
  const foreign = node.whyForeign();
  if (foreign !== null) return fail(foreign);
  const left = node.leftCluster();
  if (left?.state === 'removed') return pass(removedWords(left));
  const present = node.files.readConf();
  if (present === null) return pass(`there is no ${node.paths.conf}`);
  if (isExampleConf(modelOf(present))) return pass(`${node.paths.conf} is the example file from the corosync package`);
  const name = modelOf(present).totem.clusterName ?? 'without a name';
  return name === clusterName
    ? fail(`it is already a member of ${name}, or a join was interrupted: ${node.paths.conf} exists`)
    : fail(`the node is already in the cluster ${name}: ${node.paths.conf} exists. A node can be in one cluster only.`);
}

async function hostName(node: Node): Promise<Verdict> {
  const valid = checkNodeName(node.hostname);
  if (!valid.ok) return fail(`${valid.error}. Change the host name before the join.`);
  const found = await node.network.resolve(node.hostname);
  if (found.length === 0) {
    return warn(`${node.hostname} cannot be resolved; add it to /etc/hosts so that other software can resolve it`);
  }
  return !node.rootless && found.every(isLoopback)
    ? warn(`${node.hostname} resolves to ${found.join(', ')}; put its network address into /etc/hosts`)
    : pass(`${node.hostname}, ${found.join(', ')}`);
}

async function services(node: Node): Promise<Verdict> {
  const pmxcfs = (await node.services.list()).find((service) => service.name === 'pmxcfs');
  if (pmxcfs?.state === 'running') return pass('pmxcfs is running');
  return warn(`pmxcfs is not running (${pmxcfs?.reason ?? 'reason unknown'}); the join starts it`);
}

/** Guests with the same number would clash (pvecm manual, "Adding Nodes to the Cluster"). */
async function guests(self: Node, comeAlong: boolean): Promise<Verdict> {
  if (self.leftCluster() !== null)
    return pass("the guests from this host's previous cluster remain in a backup of /etc/pve");
  if ((await self.tree.status()) === null) return warn('pmxcfs is not running, so this could not be checked');
  const vmids = (await allGuests(self.tree)).map(({ vmid }) => vmid);
  if (vmids.length === 0) return pass('none');
  const running = Object.entries((await publishedBy(self.tree, self.hostname)).guests).filter(
    ([, { state }]) => state === 'running',
  );
  // After the join, these numbers may belong to guests of other nodes. The node would then stop its own guests at once
  // (guests/service/end-strays.ts).
  if (running.length > 0)
    return fail(
      `guest ${running.map(([vmid]) => vmid).join(', ')} is running: shut it down before the join, and start it afterwards`,
    );
  // This node does not know the cluster's guests yet.
  const renumbered =
    'A guest whose VMID is already used in the cluster is assigned a free VMID. However, if the two guests use the same shared disk, the guest from this host is not imported.';
  return comeAlong
    ? warn(`${describeImport('this host', vmids)} ${renumbered}`)
    : fail(
        `this host has ${describeGuests(vmids)}. Add --with-guests to import the guests. ${renumbered} Do not destroy a guest that this host has kept from a cluster: the cluster may be using the same disks.`,
      );
}

async function cib(node: Node): Promise<Verdict> {
  await refuseOwnCib(node);
  return pass(
    'the join stops Pacemaker here and deletes the local CIB, which could otherwise overwrite the cluster’s CIB',
  );
}

async function contents(node: Node): Promise<Verdict> {
  const status = await node.tree.status();
  if (status === null) return warn('pmxcfs is not running, so this could not be checked');
  const own = (await node.tree.list('')).filter((entry) => entry.kind !== 'link' && !entry.name.startsWith('.'));
  if (own.length === 0) return pass('it is empty');
  return pass(
    `the local /etc/pve is replaced by the cluster’s /etc/pve. Files that the cluster does not have are imported, and a full backup is kept in ${node.paths.tree}`,
  );
}

function route(addresses: readonly string[], sources: readonly (string | null)[]): Verdict {
  const cutOff = addresses.filter((_, index) => sources[index] === null);
  if (cutOff.length > 0) return fail(`there is no route to ${cutOff.join(', ')}`, { code: 'network' });
  return pass(`${addresses.join(', ')}, from ${[...new Set(sources)].join(', ')}`);
}

async function quorate(node: Node): Promise<Verdict> {
  const reason = await whyNotWritable(node);
  const status = node.engine.status();
  if (reason !== null) {
    const cause = status?.quorum.quorate === false ? ({ code: 'no-quorum' } as const) : undefined;
    return fail(`nothing can be changed now: ${reason}`, cause);
  }
  if (status === null) return fail('this node is not in a cluster');
  const ring = status.ringId === null ? '' : `, ring ${formatRingId(status.ringId)}`;
  return pass(`${status.quorum.totalVotes} of ${counted(status.quorum.expectedVotes, 'vote')}${ring}`);
}

function complete(node: Node): Verdict {
  const absent = (node.engine.status()?.members ?? []).filter((member) => member.state === 'absent');
  if (absent.length === 0) return pass('all are online');
  const names = absent.map((member) => member.name ?? `node ${member.nodeId}`).join(', ');
  return warn(`${names} is offline and receives the new version when it rejoins`);
}

/**
 * Warns when the votes of the new node would cost the quorum: they are expected as soon as the file is written, and present
 * only after the join.
 */
function quorumMeanwhile(node: Node, votes: number): Verdict {
  const quorum = node.engine.status()?.quorum;
  if (quorum === undefined) return fail('this node is not in a cluster');
  const needed = Math.floor((quorum.expectedVotes + votes) / 2) + 1;
  return quorum.totalVotes >= needed
    ? pass(`${counted(quorum.totalVotes, 'vote is', 'votes are')} present; quorum will require ${needed}`)
    : warn(
        `until the new node is online, the cluster has no quorum and is read-only: ` +
          `${needed} votes will be needed, but only ${counted(quorum.totalVotes, 'is', 'are')} present`,
      );
}
