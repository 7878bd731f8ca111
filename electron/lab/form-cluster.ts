/** Forms the cluster of a lab: installs the agent on all nodes over SSH, creates the cluster, and joins the others. */
import { availableParallelism } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { messageOf } from '../../agent/core/result.ts';
import { allowanceMs } from '../../agent/core/engine/allowance.ts';
import { lowerFirst, withoutFullStop } from '../../agent/core/typography.ts';
import type { AgentEvents, NodeReport } from '../../agent/rpc/api.ts';
import { bootstrapAgent } from '../host/agent/bootstrap.ts';
import { openAgent, type AgentClient } from '../host/agent/client.ts';
import { joinHosts, requestOf } from '../host/drivers/agent/join.ts';
import { openConnection, type SshConnection } from '../host/ssh/connection.ts';
import type { LabNode, LabStatus } from './lab.ts';

const CLUSTER_NAME = 'lab';

/** An installation waits for SSH and for its services about as long as it computes. */
const UPLOADS_AT_ONCE = 2 * availableParallelism();
/** A small lab grows as most clusters do. In a larger one, hosts that join together share one new ring. */
const ONE_BY_ONE = 5;
/** Each group fills the cluster up to a multiple of this. From an even number of votes, two hosts get their votes at a time. */
const GROUP_STEP = 8;
const CONNECT_MS = 10_000;
/** Corosync needs 2.7 s for three nodes from a cold start, 7.5 s for nine (measured), and joins are done by then. */
const READY_MS = 60_000;

interface FormOptions {
  readonly status: () => LabStatus;
  /** Hosts that are not added to the cluster. */
  readonly freeHosts: readonly string[];
  /** The log directory of a node, as a path on this machine. */
  readonly logsOf: (name: string) => string;
  readonly bundleDirectory: string;
  readonly onProgress: (line: string) => void;
}

interface ConnectedNode {
  readonly node: LabNode;
  readonly connection: SshConnection;
  readonly agent: AgentClient;
}

/** Rejects with what is missing on which node, and where its logs are. */
export async function form(options: FormOptions): Promise<void> {
  const { nodes } = options.status();
  const open: SshConnection[] = [];
  try {
    const reached = await inParallel(nodes, UPLOADS_AT_ONCE, (node) => reach(options, node, open));
    const byName = new Map(reached.map((one) => [one.node.name, one]));
    const need = (name: string): ConnectedNode => {
      const one = byName.get(name);
      if (one === undefined) throw new Error(`There is no connection to the node ${name}.`);
      return one;
    };
    const members = new Set(nodes.filter((node) => node.member).map((node) => node.name));
    const wanted = nodes.filter(({ name }) => !options.freeHosts.includes(name)).map(({ name }) => name);
    if (members.size === 0 && wanted[0] !== undefined) {
      await createOn(need(wanted[0]), options);
      members.add(wanted[0]);
    }
    const waiting = wanted.filter((name) => !members.has(name));
    const isSmall = wanted.length <= ONE_BY_ONE;
    while (waiting.length > 0) {
      const group = waiting.splice(0, isSmall ? 1 : GROUP_STEP - (members.size % GROUP_STEP));
      await settle(options, [...members, ...group].map(need), members);
      await join(options, group.map(need), [...members].map(need));
      for (const name of group) members.add(name);
    }
    await settle(options, reached, members);
    for (const { agent } of reached) agent.close();
  } finally {
    for (const connection of open) connection.close();
  }
}

async function reach(options: FormOptions, node: LabNode, open: SshConnection[]): Promise<ConnectedNode> {
  const { user, identityFile, knownHostsFile } = options.status();
  const say = (text: string): void => options.onProgress(`${node.name}: ${text}`);
  const connected = await openConnection(
    { address: node.address, port: node.port, user, identityFile },
    // The user's SSH configuration and agent are not used for the lab.
    { knownHostsFiles: [knownHostsFile], timeoutMs: CONNECT_MS, userConfig: '', agent: null },
  );
  if (!connected.ok) {
    const why = 'reason' in connected.error ? connected.error.reason : connected.error.kind;
    throw new Error(`${node.name} cannot be reached by SSH: ${why}`);
  }
  const connection = connected.value;
  open.push(connection);
  let stage = '';
  const installed = await bootstrapAgent(connection, options.bundleDirectory, (now, fraction) => {
    if (now === stage || fraction === 0) return;
    stage = now;
    say(lowerFirst(stage));
  });
  if (!installed.ok) throw new Error(`${node.name}: ${installed.error} See ${options.logsOf(node.name)}.`);
  say(`agent ${installed.value.version} is running`);
  // The upgrade tests form their clusters with the bundle of a release.
  const agent = await openAgent(connection, progressOf(say), { version: installed.value.version });
  return { node, connection, agent };
}

/** Reports the agent's steps as progress lines. */
function progressOf(say: (text: string) => void): AgentEvents {
  return {
    report: () => undefined,
    event: () => undefined,
    treeChanged: () => undefined,
    step: (_operation, step) => {
      if (step.state === 'running' && step.output.length === 0) say(lowerFirst(step.title));
    },
  };
}

async function createOn({ node, agent }: ConnectedNode, options: FormOptions): Promise<void> {
  options.onProgress(`${node.name}: creating the cluster ${CLUSTER_NAME}`);
  const request = {
    clusterName: CLUSTER_NAME,
    engine: options.status().engine,
    links: [{ link: 0, address: node.address, priority: null }],
    linkMode: null,
    nodeId: null,
    votes: 1,
  };
  await withLogs(options, node.name, () => agent.createCluster(`lab-create-${process.pid}`, request));
}

async function join(
  options: FormOptions,
  newcomers: readonly ConnectedNode[],
  members: readonly ConnectedNode[],
): Promise<void> {
  const [member] = members;
  const name = newcomers[0]?.node.name;
  if (member === undefined || name === undefined)
    throw new Error('A join requires an existing cluster member and a new node.');
  for (const { node } of newcomers) options.onProgress(`${node.name}: joining the cluster`);
  await withLogs(options, name, () =>
    joinHosts({
      member: member.agent,
      newcomers: newcomers.map(({ agent, node }) => ({
        agent,
        request: { ...requestOf(node.name, []), addresses: [{ link: 0, address: node.address }] },
      })),
      // `settle` asks the other members afterwards.
      onlookers: [member, ...newcomers].map(({ agent, node }) => ({ name: node.name, report: () => agent.watch() })),
      operation: `lab-join-${name}-${process.pid}`,
      onStep: () => undefined,
      signal: new AbortController().signal,
    }),
  );
}

async function withLogs<T>(options: FormOptions, name: string, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    throw new Error(`${name}: ${messageOf(error)} Its logs are in ${options.logsOf(name)}.`, { cause: error });
  }
}

/** Waits until every node is ready. Rejects with everything that is missing when that takes too long. */
async function settle(
  options: FormOptions,
  reached: readonly ConnectedNode[],
  members: ReadonlySet<string>,
): Promise<void> {
  const { engine, kind, nodes } = options.status();
  const away = nodes.filter((node) => node.cut || node.state === 'stopped').map((node) => node.name);
  const look = async ({ node, agent }: ConnectedNode): Promise<string | null> => {
    let report: NodeReport;
    try {
      report = await agent.watch();
    } catch (error) {
      return `its agent is not responding: ${messageOf(error)}`;
    }
    const missing = whyNotReady(report, { member: members.has(node.name), mount: kind === 'namespaces', away });
    if (missing === null || !away.includes(node.name)) return missing;
    return `${missing} (it is cut off: "npm run lab -- heal" reconnects it)`;
  };
  const withinMs = READY_MS + allowanceMs(engine, nodes.length);
  for (const deadline = performance.now() + withinMs; ;) {
    const found = await Promise.all(reached.map(async (one) => ({ name: one.node.name, missing: await look(one) })));
    const missing = found.filter((one) => one.missing !== null);
    if (missing.length === 0) return;
    if (performance.now() > deadline) {
      const lines = missing.map((one) => `  ${one.name}: ${one.missing}. Its logs are in ${options.logsOf(one.name)}.`);
      throw new Error(`The lab is up, but not ready after ${withinMs / 1000} s:\n${lines.join('\n')}`);
    }
    await sleep(Math.max(150, 30 * reached.length));
  }
}

/** Maps with at most `width` calls in parallel. Throws the first failure once the started calls have ended. */
async function inParallel<T, R>(items: readonly T[], width: number, work: (item: T) => Promise<R>): Promise<R[]> {
  const results: R[] = [];
  const failures: unknown[] = [];
  let next = 0;
  const lane = async (): Promise<void> => {
    while (next < items.length && failures.length === 0) {
      const index = next++;
      try {
        results[index] = await work(items[index] as T);
      } catch (error) {
        failures.push(error);
      }
    }
  };
  await Promise.all(Array.from({ length: Math.min(width, items.length) }, lane));
  if (failures.length > 0) throw failures[0];
  return results;
}

interface Expectation {
  /** Free hosts are in no cluster, but serve their own /etc/pve. */
  readonly member: boolean;
  /** As root /etc/pve is mounted; otherwise it is only served. */
  readonly mount: boolean;
  /** Nodes that are stopped or cut off, and so cannot be in the ring. */
  readonly away: readonly string[];
}

/** A sentence without a full stop; null when the node is ready. Pure. */
function whyNotReady(report: NodeReport, expected: Expectation): string | null {
  const failed = report.services.find((service) => service.state === 'failed');
  if (failed !== undefined) return `its service ${failed.name} failed: ${failed.reason ?? 'no reason given'}`;
  if (expected.member) {
    const ring = missingInRing(report, expected.away);
    if (ring !== null) return ring;
  }
  const { fileSystem } = report;
  if (fileSystem === null) return 'pmxcfs is not responding';
  if (expected.mount && fileSystem.mount.kind === 'none')
    return `its /etc/pve is not mounted: ${fileSystem.mount.reason}`;
  if (fileSystem.writability.kind === 'read-only')
    return `its /etc/pve is read-only: ${withoutFullStop(fileSystem.writability.reason)}`;
  return fileSystem.synced ? null : 'its /etc/pve is not in sync yet';
}

function missingInRing(report: NodeReport, away: readonly string[]): string | null {
  const { engine } = report;
  if (engine === null) return 'it is not in a cluster';
  if (engine.state.kind === 'down') return `its cluster engine is down: ${engine.state.reason}`;
  if (engine.state.kind === 'forming') return 'its cluster engine is still forming a membership';
  if (engine.state.kind === 'outdated') return `its corosync.conf is outdated: ${engine.state.reason}`;
  if (!engine.quorum.quorate) {
    const { totalVotes, quorum } = engine.quorum;
    return `it is not quorate: it has ${totalVotes} of the ${quorum} votes it needs`;
  }
  const absent = engine.members.filter(({ name, state }) => state === 'absent' && !away.includes(name ?? ''));
  if (absent.length === 0) return null;
  return `it does not report ${absent.map(({ name, nodeId }) => name ?? `node ${nodeId}`).join(', ')} as a member`;
}
