/** `pvecm add`: runs `pvecm addnode` on a member through the system's ssh, and joins with the ticket that it prints. */
import { agentVersion } from '../../os/program.ts';
import { AGENT_PROGRAM } from '../../os/engine-preference.ts';
import { findVersionGap, VersionMismatch } from '../../core/agent-version.ts';
import { BUNDLED, type EngineKind } from '../../core/conf/engines.ts';
import { isMemberAsWanted } from '../../changes/join/already-member.ts';
import { modelOf } from '../../core/conf/read-model.ts';
import { addressOfHostname, refuseForeign } from '../../changes/create/create.ts';
import { refuseRolledBack } from '../../changes/join/arrival.ts';
import { joinCluster, joinSteps } from '../../changes/join/join.ts';
import { leadJoin } from '../../core/changes/join/lead-join.ts';
import { offer, type AddNodeRequest, type LinkAddress } from '../../core/changes/join/new-node.ts';
import type { Node } from '../../node/node.ts';
import { installProcedure } from '../../node/packages/install.ts';
import { preflightJoin, type AddPreflight } from '../../changes/join/preflight.ts';
import { checkBeforeJoin } from '../../probe/test-cluster.ts';
import { Procedure, type Check, type PlannedStep, type Watcher } from '../../core/procedure.ts';
import type { JoinTicket } from '../../rpc/api.ts';
import { pinHostKey } from './host-key.ts';
import { quote } from '../../core/shell-word.ts';
import { rootAt, sshTarget, type SshAccess } from './ssh-root.ts';

/**
 * Runs pvecm on the member as root. Resolves to its standard output. `within` puts the command into a longer script.
 * @public A script in test/node/ssh/sudo-account.long.test.ts imports it.
 */
export function pvecmOn(
  access: SshAccess,
): (args: readonly string[], within?: (command: string) => string) => Promise<string> {
  const run = rootAt(access, { what: 'pvecm', command: 'pvecm add' });
  return (args, within = (command) => command) => run(within(['pvecm', ...args].map(quote).join(' ')));
}

export interface AddThisNode extends SshAccess {
  /** On the links without one, the member chooses among all addresses of this node. */
  readonly addresses: readonly LinkAddress[];
  readonly nodeId: number | null;
  /** Null is 1. */
  readonly votes: number | null;
  /** The engine that the cluster must have; null for any. */
  readonly engine: EngineKind | null;
  /** The fingerprint of the member's host key; null leaves the question to ssh. */
  readonly fingerprint: string | null;
  /** The guests of this node join with it. */
  readonly withGuests: boolean;
}

/** Resolves to false when this node is a member already. Rejects when the join has failed and was rolled back. */
export async function addThisNode(ports: Node, request: AddThisNode, watcher: Watcher): Promise<boolean> {
  refuseForeign(ports);
  return withMember(request, async (onMember) => {
    if (isMemberAsWanted(ports, { ...request, clusterName: null })) {
      await refuseOtherCluster(ports, request.member, onMember);
      return false;
    }
    await leadJoin({
      member: {
        name: request.member,
        addNode: (addRequest) => ticketFor(ports, request, addRequest, onMember, watcher),
        undoAddNode: (nodeId) => onMember(['undoadd', String(nodeId)]),
      },
      hosts: [
        {
          request: await addRequestFor(ports, request),
          installCorosync: () => installProcedure(ports, watcher),
          join: (ticket) => testAndJoin(ports, request, ticket, watcher),
        },
      ],
      check: async () => ({ checks: await ownChecks(ports, request), engine: request.engine, isTogether: true }),
      // Nobody else has to see the new node: `joinCluster` already waits for a quorate ring.
      onlookers: [],
      clock: ports.clock,
      signal: watcher.signal,
      onStep: (_where, step) => watcher.onStep(step),
    });
    return true;
  });
}

/** The members wait from the ticket on, so the calls begin before the network test. */
async function testAndJoin(ports: Node, request: AddThisNode, ticket: JoinTicket, watcher: Watcher): Promise<void> {
  refuseOtherEngine(request, ticket);
  const calls = ports.network.callMembers(ticket);
  try {
    await refuseBadNetwork(ticket, watcher).catch((error: unknown) => {
      // Members that have rolled back no longer know this node, so their silence says nothing about the network.
      refuseRolledBack(calls);
      throw error;
    });
    await joinCluster(ports, ticket, watcher, undefined, calls);
  } finally {
    calls.end();
  }
}

const NEEDS_COROSYNC = 'needs corosync';

/**
 * Asks the member to add this node, and returns the ticket. If the cluster runs Corosync, this node installs it first: the members wait
 * three minutes at most for a new node, and the download may take longer. One SSH login both checks the engine and adds the node, because
 * each login may ask for a password.
 */
async function ticketFor(
  ports: Node,
  { engine }: AddThisNode,
  addRequest: AddNodeRequest,
  onMember: OnMember,
  watcher: Watcher,
): Promise<JoinTicket> {
  const words = [...wordsFor(addRequest), '--json'];
  if (engine === null && (await ports.packages.installedCorosync()) === null) {
    const output = await onMember(
      words,
      (addCommand) =>
        `case $(pvecm status --json 2>/dev/null) in *'"engine":"corosync"'*) echo ${NEEDS_COROSYNC} ;; *) ${addCommand} ;; esac`,
    );
    if (output.trim() !== NEEDS_COROSYNC) return parseTicket(output);
    await installProcedure(ports, watcher);
  }
  return parseTicket(await onMember(words));
}

export interface AddPlan extends AddPreflight {
  readonly clusterName: string;
  readonly engine: EngineKind;
  readonly steps: readonly PlannedStep[];
}

/** Runs the checks of both sides and lists the steps of the join. Null for a member. Changes nothing. */
export async function planAddThisNode(ports: Node, request: AddThisNode): Promise<AddPlan | null> {
  refuseForeign(ports);
  if (isMemberAsWanted(ports, { ...request, clusterName: null })) return null;
  return withMember(request, async (onMember) => {
    const own = await ownChecks(ports, request);
    const output = await onMember([...wordsFor(await addRequestFor(ports, request)), '--dry-run', '--json']);
    const found = lastDocument(output) as Pick<AddPlan, 'checks' | 'place' | 'clusterName' | 'engine'>;
    refuseOtherEngine(request, found);
    const written = `pvecm addnode ${quote(ports.hostname)}`;
    const first = {
      id: 'addnode',
      title: `Add this node to corosync.conf on ${request.member}`,
      command: written,
    };
    return {
      ...found,
      checks: [...own, ...found.checks],
      steps: [
        first,
        NETWORK_STEP,
        ...joinSteps(ports, found.engine, {
          hasHa: found.checks.some(({ id }) => id === 'ha-follows'),
          hasQDevice: found.checks.some(({ id }) => id === 'witness-follows'),
        }),
      ],
    };
  });
}

const NETWORK_STEP: PlannedStep = {
  id: 'network',
  title: 'Test the network connection to the cluster members',
  command: 'pvecm probe',
};

/** Stops a join that could not succeed, while only corosync.conf has to be put back. */
const refuseBadNetwork = (ticket: JoinTicket, watcher: Watcher): Promise<void> =>
  new Procedure([NETWORK_STEP], watcher).step('network', async (say) => {
    const checks = await checkBeforeJoin(ticket, watcher.signal);
    for (const { detail } of checks) say(detail);
    const failed = checks.filter(({ state }) => state === 'fail').map(({ detail }) => detail);
    if (failed.length > 0) throw new Error(failed.join(' '));
  });

type OnMember = ReturnType<typeof pvecmOn>;

const OTHER_AGENT = 'other agent: ';

/** Like `pvecmOn`, but rejects for a member of another release. It needs no further login, which may ask for a password. */
function withSameRelease(access: SshAccess): OnMember {
  const onMember = pvecmOn(access);
  const own = agentVersion();
  if (own === 'source') return onMember;
  const release = quote(own.split('-')[0] ?? own);
  return async (args, within = (command) => command) => {
    const output = await onMember(
      args,
      (command) =>
        `v=$("$RINGMASTER_ROOT"${AGENT_PROGRAM} version 2> /dev/null); case $v in '' | ${release}-*) ${within(command)} ;; *) echo "${OTHER_AGENT}$v" ;; esac`,
    );
    const version = output.split(OTHER_AGENT)[1]?.trim();
    if (version === undefined) return output;
    throw new VersionMismatch([{ name: access.member, version, gap: findVersionGap(version, own) ?? 'older' }]);
  };
}

/** Calls `work` with the way to run pvecm on the member, whose host key is checked first when its fingerprint is given. */
async function withMember<T>(request: AddThisNode, work: (onMember: OnMember) => Promise<T>): Promise<T> {
  if (request.fingerprint === null) return work(withSameRelease(request));
  const pinned = await pinHostKey(sshTarget(request), request.fingerprint);
  try {
    return await work(withSameRelease({ ...request, sshOptions: [...pinned.options, ...request.sshOptions] }));
  } finally {
    pinned.forget();
  }
}

async function addRequestFor(ports: Node, { addresses, member, nodeId, votes }: AddThisNode): Promise<AddNodeRequest> {
  const offered = offer(await ownAddress(ports, member), ports.network.addresses());
  return { name: ports.hostname, addresses, offered, nodeId, votes: votes ?? 1 };
}

/** The arguments of pvecm that add this node on the member. */
const wordsFor = ({ addresses, name, nodeId, offered, votes }: AddNodeRequest): string[] => [
  'addnode',
  name,
  '--votes',
  String(votes),
  ...addresses.flatMap(({ link, address }) => [`--link${link}`, address]),
  ...(offered.length === 0 ? [] : ['--offer', offered.map(({ address, prefix }) => `${address}/${prefix}`).join(',')]),
  ...(nodeId === null ? [] : ['--nodeid', String(nodeId)]),
];

/** The checks of this node that do not need the member's answer. */
async function ownChecks(ports: Node, { addresses, member, withGuests }: AddThisNode): Promise<Check[]> {
  const ownAddresses =
    addresses.length > 0 ? addresses.map(({ address }) => address) : [await ownAddress(ports, member)];
  const found = await preflightJoin(ports, { clusterName: '', memberAddresses: [], ownAddresses, withGuests });
  return found.filter(({ id }) => id !== 'route');
}

function refuseOtherEngine(request: AddThisNode, cluster: Pick<AddPlan, 'clusterName' | 'engine'>): void {
  if (request.engine === null || cluster.engine === request.engine) return;
  throw new Error(
    `the cluster ${cluster.clusterName} uses the ${cluster.engine} cluster engine, not ${request.engine}.`,
  );
}

/** Throws unless this node and `member` are in the same cluster. Asks the member only when its address is not known here. */
async function refuseOtherCluster(ports: Node, member: string, onMember: OnMember): Promise<void> {
  const { nodelist, totem } = modelOf(ports.files.readConf() ?? '');
  const host = member.replace(/^.*@/, '');
  const places = new Set([host, ...(await ports.network.resolve(host))]);
  const isListed = nodelist.some(
    ({ name, addresses }) => places.has(name ?? '') || addresses.some(({ address }) => places.has(address)),
  );
  if (isListed) return;
  const { clusterName } = lastDocument(await onMember(['status', '--json'])) as Partial<Record<string, unknown>>;
  if (clusterName === totem.clusterName) return;
  throw new Error(
    `this node is already in the cluster ${totem.clusterName ?? 'without a name'}, and ${host} is in ${String(clusterName)}. A node can be in one cluster only.`,
  );
}

/** The address of the host name; when that is loopback, the address from which the member is reached. */
async function ownAddress(ports: Node, member: string): Promise<string> {
  try {
    return await addressOfHostname(ports);
  } catch (error) {
    const [address] = await ports.network.resolve(member.replace(/^.*@/, ''));
    const source = address === undefined ? null : await ports.network.sourceFor(address);
    if (source === null) throw error;
    return source;
  }
}

/** The document is the last line: a login shell may print something before it. */
function lastDocument(output: string): unknown {
  const last = output.trimEnd().split('\n').at(-1) ?? '';
  try {
    return JSON.parse(last);
  } catch {
    throw new Error(`the member did not return valid JSON: ${last.slice(0, 80)}`);
  }
}

export function parseTicket(output: string): JoinTicket {
  const ticket = lastDocument(output);
  if (!isTicket(ticket)) throw new Error('the cluster member did not return the join information');
  return ticket;
}

function isTicket(value: unknown): value is JoinTicket {
  if (typeof value !== 'object' || value === null) return false;
  const ticket = value as Partial<Record<keyof JoinTicket, unknown>>;
  return (
    typeof ticket.clusterName === 'string' &&
    (ticket.engine === BUNDLED || ticket.engine === 'corosync') &&
    typeof ticket.nodeId === 'number' &&
    typeof ticket.conf === 'string' &&
    (ticket.authkey === null || typeof ticket.authkey === 'string')
  );
}
