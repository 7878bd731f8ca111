/**
 * Leads a join from outside of the cluster: checks both sides, has a member add the new nodes, and starts each of them. The app
 * does so for the hosts that a person has chosen, and `pvecm add` for its own host. The leader may die at any moment: the
 * members and the new nodes then finish the join by themselves (rollout/joining.ts, rollout/newcomer.ts). This module has no
 * sockets and files: it calls both sides through ports.
 */
import type { EngineKind } from '../../conf/engines.ts';
import { allowanceMs } from '../../engine/allowance.ts';
import { messageOf } from '../../result.ts';
import { listed, listNames } from '../../conf/named-node.ts';
import type { AddNodeRequest } from './new-node.ts';
import { fullSentence, throwIfCancelled, type Check, type Step, type Clock } from '../../procedure.ts';
import type { JoinTicket } from './ticket.ts';

export interface JoiningHost {
  readonly request: AddNodeRequest;
  installCorosync(): Promise<void>;
  /** Resolves when it is a member. Rejects when it is again what it was. */
  join(ticket: JoinTicket): Promise<void>;
}

export interface Findings {
  readonly checks: readonly Check[];
  /** The cluster's engine, where it is known. */
  readonly engine: EngineKind | null;
  /** All hosts can join at the same time. */
  readonly isTogether: boolean;
}

/** A member that is asked whether it sees the new nodes. */
interface Onlooker {
  readonly name: string;
  /** Ids of the nodes that it sees in the ring, each with a vote. Null when it cannot be asked. */
  voters(): Promise<readonly number[] | null>;
}

export interface JoinPorts {
  readonly member: {
    readonly name: string;
    addNode(first: AddNodeRequest, more: readonly AddNodeRequest[]): Promise<JoinTicket>;
    /**
     * Has the members roll back at once, not only when their time is over.
     */
    undoAddNode(nodeId: number): Promise<unknown>;
  };
  readonly hosts: readonly JoiningHost[];
  check(): Promise<Findings>;
  readonly onlookers: readonly Onlooker[];
  readonly clock: Clock;
  /** `where`: the name of the host that the step is about. */
  onStep(where: string, step: Step): void;
  readonly signal: AbortSignal;
}

/** How long it may take until every member sees a new node, and until that has its vote. Milliseconds. */
const VISIBLE_MS = 20_000;
const POLL_MS = 250;
/** Each look makes every member write a report on all nodes. */
const POLL_PER_NODE_MS = 30;

/**
 * Resolves when all hosts are members: to null, or to sentences on the members that could not confirm it. Rejects with a sentence that
 * names the host which could not join, and says what has become of the others.
 */
export async function leadJoin(ports: JoinPorts): Promise<string | null> {
  const { hosts, signal } = ports;
  const { engine, isTogether } = await checked(ports);
  throwIfCancelled(signal);
  // Downloading packages takes long, so this comes before the members wait for the hosts.
  if (engine === 'corosync') await Promise.all(hosts.map((host) => host.installCorosync()));
  const joined: Joined[] = [];
  for (const group of isTogether ? [hosts] : hosts.map((host) => [host])) {
    const ended = await joinTogether(ports, group);
    joined.push(...ended.joined);
    if (ended.failure !== null) throw failed(ended.failure, joined, hosts.length);
  }
  return untilSeen(ports, joined, engine);
}

/** Puts the first failure and its effects on all hosts into one error. */
function failed({ error, left, name }: Failed, joined: readonly Joined[], asked: number): Error {
  const unchanged =
    asked === 1 ? 'The cluster is unchanged.' : 'None of the hosts has joined: the cluster is unchanged.';
  const rest = joined.length > 0 ? haveJoined(joined) : left === null ? unchanged : null;
  const sentences = [`${asked === 1 ? '' : `${name}: `}${fullSentence(error)}`, left, rest].filter(
    (one) => one !== null,
  );
  return new Error(sentences.join(' '), { cause: error });
}

interface Joined {
  readonly name: string;
  readonly nodeId: number;
}

const haveJoined = (nodes: readonly Joined[]): string =>
  `${listNames(nodes)} ${nodes.length === 1 ? 'has' : 'have'} joined.`;

async function checked({ check, hosts, onStep }: JoinPorts): Promise<Findings> {
  const [first] = hosts;
  const step = {
    id: 'preflight',
    title: 'Run the checks on the cluster and the joining hosts',
    command: null,
    output: [],
  };
  const say = (change: Pick<Step, 'state'> & Partial<Step>): void =>
    onStep(first?.request.name ?? '', { ...step, ...change });
  say({ state: 'running' });
  let found: Findings;
  try {
    found = await check();
  } catch (error) {
    say({ state: 'failed', output: [messageOf(error)] });
    throw error;
  }
  const failed = found.checks.filter(({ state }) => state === 'fail');
  say({ state: failed.length > 0 ? 'failed' : 'done', checks: found.checks });
  if (failed.length > 0) throw new Error(failed.map(({ title, detail }) => `${title}: ${detail}`).join('\n'));
  return found;
}

interface Failed {
  /** The host that failed first and so made the others fail. */
  readonly name: string;
  readonly error: unknown;
  /** Why a part of the join may be left in the cluster; null when nothing is left. */
  readonly left: string | null;
}

/** Adds the hosts of one rollout: either all of them arrive, or the members and the hosts roll back. */
async function joinTogether(
  { member, signal }: JoinPorts,
  hosts: readonly JoiningHost[],
): Promise<{ readonly joined: readonly Joined[]; readonly failure: Failed | null }> {
  const [first, ...more] = hosts.map(({ request }) => request);
  if (first === undefined) return { joined: [], failure: null };
  let ticket: JoinTicket;
  try {
    throwIfCancelled(signal);
    ticket = await member.addNode(first, more);
  } catch (error) {
    return { joined: [], failure: { name: first.name, error, left: null } };
  }
  const nodes = [{ name: first.name, nodeId: ticket.nodeId }, ...(ticket.more ?? [])];
  const failures: { readonly node: Joined; readonly error: unknown }[] = [];
  let rolledBack: Promise<string | null> = Promise.resolve(null);
  const fail = (node: Joined, error: unknown): void => {
    failures.push({ node, error });
    const { name, nodeId } = node;
    rolledBack = rolledBack.then((earlier) =>
      member.undoAddNode(nodeId).then(
        () => earlier,
        (reason: unknown) =>
          `${member.name} did not confirm the rollback (${messageOf(reason)}). If "pvecm nodes" still lists ${name} in a minute, run on a member: pvecm undoadd ${nodeId}`,
      ),
    );
  };
  try {
    throwIfCancelled(signal);
    await Promise.all(
      nodes.map((node) => {
        const host = hosts.find(({ request }) => request.name === node.name);
        return host?.join({ ...ticket, nodeId: node.nodeId }).catch((error: unknown) => fail(node, error));
      }),
    );
  } catch (error) {
    for (const node of nodes) fail(node, error);
  }
  const left = await rolledBack;
  const [cause] = failures;
  return {
    joined: nodes.filter((node) => !failures.some((one) => one.node === node)),
    failure: cause === undefined ? null : { name: cause.node.name, error: cause.error, left },
  };
}

/** Several hosts get their votes one after the other once they are members (changes/join/first-votes.ts). */
async function untilSeen(
  { clock, member, onlookers, onStep }: JoinPorts,
  nodes: readonly Joined[],
  engine: EngineKind | null,
): Promise<string | null> {
  if (onlookers.length === 0) return null;
  const names = listNames(nodes);
  const step = { id: 'verify', title: `Check that every member lists ${names}`, command: 'pvecm nodes' };
  const output: string[] = [];
  const say = (state: Step['state']): void => onStep(member.name, { ...step, state, output: [...output] });
  say('running');
  const withinMs = (VISIBLE_MS + allowanceMs(engine ?? 'corosync', onlookers.length)) * nodes.length;
  const pollMs = Math.max(POLL_MS, POLL_PER_NODE_MS * onlookers.length);
  const blind: string[] = [];
  const silent: string[] = [];
  await Promise.all(
    onlookers.map(async ({ name, voters }) => {
      let missing = nodes;
      let seen: readonly number[] | null;
      for (let end = clock.monotonic() + withinMs; ; await clock.sleep(pollMs)) {
        // Only a look that began after the deadline ends the wait.
        const isLast = clock.monotonic() >= end;
        const now = await voters();
        const before = missing.length;
        seen = now;
        // A busy member may miss one query, and the connection to its agent may be new.
        if (now !== null) missing = nodes.filter(({ nodeId }) => !now.includes(nodeId));
        if (missing.length === 0 || isLast) break;
        if (missing.length < before) end = clock.monotonic() + withinMs;
      }
      if (seen === null) {
        silent.push(name);
        output.push(`${name} could not be queried`);
      } else if (missing.length > 0) {
        blind.push(name);
        output.push(`${name} does not see ${listNames(missing)}`);
      } else output.push(`${name} sees ${names}`);
      say('running');
    }),
  );
  const isUnconfirmed = blind.length > 0 || silent.length === onlookers.length;
  say(isUnconfirmed ? 'failed' : 'done');
  const it = nodes.length === 1 ? 'it' : 'all of them';
  const faults = [
    ...(blind.length > 0 ? [`${listed(blind)} ${blind.length === 1 ? 'does' : 'do'} not report a vote for ${it}`] : []),
    ...(silent.length > 0 ? [`${listed(silent)} could not be queried`] : []),
  ];
  if (faults.length === 0) return null;
  const sentences = `${faults.join(', and ')}. Run "pvecm status" there to check the membership.`;
  if (isUnconfirmed) throw new Error(`The join of ${names} is not confirmed: ${sentences}`);
  return sentences;
}
