/** Joins hosts to a cluster with the agent's lead-join.ts, whose ports call the agents of both sides. */
import { setTimeout as sleep } from 'node:timers/promises';
import { leadJoin, type Findings } from '../../../../agent/core/changes/join/lead-join.ts';
import type { NewPlace } from '../../../../agent/core/changes/join/new-node.ts';
import { guestOfPath } from '../../../../agent/core/conf/guest-numbers.ts';
import type { AddNodeRequest, Check, NodeReport } from '../../../../agent/rpc/api.ts';
import type { AgentClient } from '../../agent/client.ts';
import { author } from '../../author.ts';
import type { PlacedStep } from '../../operations.ts';

/** A host that is to join. */
export interface Newcomer {
  readonly agent: AgentClient;
  /** Its name, and the addresses among which the members choose. */
  readonly request: AddNodeRequest;
}

interface JoinOptions {
  /** A reachable member of the quorate cluster. */
  readonly member: AgentClient;
  readonly newcomers: readonly Newcomer[];
  /** The reachable members and the new nodes. At the end all of them must see the new nodes. */
  readonly onlookers: readonly { readonly name: string; report(): Promise<NodeReport> }[];
  /** Tests the network between the new nodes, with these addresses, and the members. */
  readonly checkNetwork?: (places: readonly NewPlace[]) => Promise<Check[]>;
  /** Identifies the operation on the agents, which report their own steps through AgentEvents.step. */
  readonly operation: string;
  /** Reports the steps of this app: the checks before and after the join. */
  readonly onStep: (step: PlacedStep) => void;
  readonly signal: AbortSignal;
}

/** pmxcfs starts anew after a join that was rolled back. Until then the guests of the node cannot be seen. */
const FILES_MS = 15_000;

/** Suffix of the operation id while a failed join is rolled back: the member has used its step ids already. */
const ROLLBACK = '.undo';

/**
 * How long to wait for a read-only cluster, in milliseconds. During another join a small cluster has no quorum for a
 * while, because the vote of the new node counts before it is in the ring.
 */
const READ_ONLY_MS = 20_000;
const POLL_MS = 500;

const clock = {
  now: () => Date.now(),
  monotonic: () => performance.now(),
  sleep: (ms: number): Promise<void> => sleep(ms),
};

export const requestOf = (name: string, offered: AddNodeRequest['offered']): AddNodeRequest => ({
  name,
  addresses: [],
  offered,
  nodeId: null,
  votes: 1,
  author: author(),
});

/** Resolves and rejects as `leadJoin` does (agent/core/changes/join/lead-join.ts). */
export async function joinHosts(options: JoinOptions): Promise<string | null> {
  const { member, newcomers, operation, onlookers, onStep, signal } = options;
  const agents = [member, ...newcomers.map(({ agent }) => agent)];
  const cancel = (): void => {
    for (const agent of agents) void agent.cancel(operation).catch(() => undefined);
  };
  signal.addEventListener('abort', cancel);
  try {
    return await leadJoin({
      member: {
        name: member.greeting.hostname,
        addNode: (first, more) =>
          more.length === 0 ? member.addNode(operation, first) : member.addNode(operation, first, more),
        undoAddNode: (nodeId) => member.undoAddNode(`${operation}${ROLLBACK}`, { nodeId }),
      },
      hosts: newcomers.map(({ agent, request }) => ({
        request,
        installCorosync: () => agent.installCorosync(operation, author()),
        join: (ticket) => agent.joinCluster(operation, ticket, author()),
      })),
      check: () => findings(options),
      onlookers: onlookers.map(({ name, report }) => ({ name, voters: () => report().then(listVoters, () => null) })),
      clock,
      signal,
      onStep: (where, step) => onStep({ ...step, where }),
    });
  } finally {
    signal.removeEventListener('abort', cancel);
  }
}

const listVoters = ({ engine }: NodeReport): number[] =>
  (engine?.members ?? []).flatMap(({ nodeId, state, votes }) => (state === 'member' && votes > 0 ? [nodeId] : []));

async function findings({ checkNetwork, member, newcomers, signal }: JoinOptions): Promise<Findings> {
  const hasFiles = ({ fileSystem, services }: NodeReport): boolean =>
    fileSystem !== null || services.every(({ name }) => name !== 'pmxcfs');
  for (const end = clock.now() + FILES_MS; clock.now() < end && !signal.aborted; await clock.sleep(POLL_MS)) {
    const reports = await Promise.all(newcomers.map(({ agent }) => agent.watch()));
    if (reports.every(hasFiles)) break;
  }
  let found = await joinChecks(member, newcomers);
  for (const end = clock.now() + READ_ONLY_MS; isOnlyReadOnly(found.checks) && clock.now() < end && !signal.aborted;) {
    await clock.sleep(POLL_MS);
    found = await joinChecks(member, newcomers);
  }
  const network = found.places.length === 0 ? [] : await checkNetwork?.(found.places);
  return {
    checks: [...found.checks, ...(network ?? [])],
    engine: (await member.watch()).engine?.engine ?? null,
    isTogether: found.apart === null,
  };
}

/** Is the only failed check that /etc/pve is read-only? */
function isOnlyReadOnly(checks: readonly Check[]): boolean {
  const failed = checks.filter(({ state }) => state === 'fail');
  return failed.length > 0 && failed.every(({ id }) => id === 'writable');
}

export interface JoinFindings {
  readonly checks: readonly Check[];
  /** In the order of the hosts; empty when one of them has none. */
  readonly places: readonly NewPlace[];
  /** Why they can only join one after the other; null when they can join together. */
  readonly apart: string | null;
}

/** The checks of both sides. Changes nothing. */
async function joinChecks(member: AgentClient, newcomers: readonly Newcomer[]): Promise<JoinFindings> {
  const [ofMember, ofHosts] = await Promise.all([
    membersChecks(
      member,
      newcomers.map(({ request }) => request),
    ),
    newcomersChecks(member, newcomers, newcomers.length > 1),
  ]);
  return { ...ofMember, checks: [...ofHosts, ...ofMember.checks] };
}

/** Asks each host to check itself. `isNamed`: each check names its host. */
export async function newcomersChecks(
  member: AgentClient,
  newcomers: readonly Newcomer[],
  isNamed: boolean,
): Promise<Check[]> {
  const { engine, hostname } = await member.watch();
  if (engine === null) throw new Error(`${hostname} is not a member of a cluster.`);
  // The first link need not be link 0, for example after a move to another network.
  const memberAddresses = engine.members.flatMap(({ addresses }) => addresses[0]?.address ?? []);
  const found = await Promise.all(
    newcomers.map(async ({ agent, request: { name } }) => {
      const [checks, arrival] = await Promise.all([
        agent.preflightJoin({ clusterName: engine.clusterName, memberAddresses, withGuests: true }),
        arrivalOf(agent, member),
      ]);
      return checks.map((check) => ofHost(withArrival(check, arrival), isNamed ? name : null));
    }),
  );
  return found.flat();
}

/** Says what becomes of the guests and files of a new node. The disks of a guest decide whether it comes along. */
async function arrivalOf(agent: AgentClient, member: AgentClient): Promise<readonly string[]> {
  const paths = await agent.belongings();
  if (paths.length === 0) return [];
  const ofGuests = paths.filter((path) => guestOfPath(path) !== null);
  const files = await Promise.all(ofGuests.map(async (path) => ({ path, contents: await agent.read(path) })));
  const numbers = files.length > 0 ? (await agent.takenNumbers()).taken : [];
  return member.planArrival(paths, { files, numbers });
}

/** Asks a member to check the cluster and to choose the places of the hosts. */
export async function membersChecks(
  member: Pick<AgentClient, 'preflightAdd'>,
  requests: readonly AddNodeRequest[],
): Promise<JoinFindings> {
  const [first, ...more] = requests;
  if (first === undefined) return { checks: [], places: [], apart: null };
  const found = await (more.length === 0 ? member.preflightAdd(first) : member.preflightAdd(first, more));
  const { apart, checks, place, places } = found;
  if (more.length === 0) return { checks, places: place === null ? [] : [place], apart: null };
  if (apart === undefined) return { checks, places: places ?? [], apart: null };
  // The hosts can only join one after the other, so the member has placed the first one alone.
  const rest = await Promise.all(more.map((request) => member.preflightAdd(request)));
  const all = [place, ...rest.map((one) => one.place)].flatMap((one, index) =>
    one === null ? [] : [{ ...one, nodeId: one.nodeId + index }],
  );
  const ofRest = rest.flatMap((one, index) =>
    one.checks
      .filter(({ id }) => id === 'nodelist' || id === 'route')
      .map((check) => ofHost(check, more[index]?.name ?? null)),
  );
  return {
    checks: [...checks, ...ofRest],
    places: all.length === requests.length ? all : [],
    apart,
  };
}

/** Adds the name of the host to a check, when there are several hosts. */
const ofHost = (check: Check, name: string | null): Check =>
  name === null ? check : { ...check, id: `${check.id}-${name}`, title: `${name}: ${check.title}`, host: name };

/** The cluster knows which of the newcomer's guests need another number. */
const withArrival = (check: Check, arrival: readonly string[]): Check =>
  check.id !== 'guests' || check.state !== 'warn' || arrival.length === 0
    ? check
    : {
        ...check,
        detail: `${arrival.map((words) => words.replace(/^guest /, 'Guest ')).join('. ')}.`,
      };
