/** The procedures of the desktop, each as an operation with live steps. */
import { setTimeout as sleep } from 'node:timers/promises';
import { listed } from '../../../../agent/conf/named-node.ts';
import { offer, type NewPlace } from '../../../../agent/changes/join/new-node.ts';
import { messageOf } from '../../../../agent/result.ts';
import type { Check, CreateRequest, MovePlan } from '../../../../agent/rpc/api.ts';
import type { EngineKind } from '../../../../agent/node/engine-preference.ts';
import { detectAgent, readManifest, whyUnsupported } from '../../agent/bootstrap.ts';
import type { AgentClient } from '../../agent/client.ts';
import { author } from '../../author.ts';
import type { ApplyOrder, ClusterView, EndedApply, JoinPreflight } from '../../api.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import type { RemoteHost } from '../../fleet/remote-host.ts';
import { checkNetworkBeforeJoin } from '../../network/before-changes.ts';
import type { Operations, Running } from '../../operations.ts';
import { emergencyConf, type EmergencyNode } from './emergency-conf.ts';
import { joinHosts, membersChecks, newcomerFacts, newcomersChecks, requestOf } from './join.ts';
import { words } from '../../../words/index.ts';

export interface ProcedureContext {
  readonly fleet: Fleet;
  readonly operations: Operations;
  readonly bundleDirectory: string;
}

/** The title of an operation names at most this many hosts, and only counts more. */
const MOST_NAMES = 4;

const ENGINE_NAMES: Readonly<Record<EngineKind, string>> = { totem: words.bundledEngine, corosync: 'Corosync' };

/** Failed checks come first, because the list is longer than its dialog. */
const URGENCY = { fail: 0, warn: 1, pass: 2 } as const satisfies Record<Check['state'], number>;

export function installAgent(context: ProcedureContext, hostId: string): string {
  const host = context.fleet.host(hostId);
  return context.operations.start(
    {
      kind: 'install-agent',
      title: (host.agent.kind === 'running' ? words.upgradeAgentOn : words.installAgentOn)(host.entry.name),
      result: words.agentRuns(host.entry.name),
      cancellable: false,
      locks: [hostId],
      hostIds: [hostId],
      again: () => installAgent(context, hostId),
    },
    (running) => installStep(running, host),
  );
}

export function uninstallAgent(context: ProcedureContext, hostId: string): string {
  const { fleet, operations } = context;
  const host = fleet.host(hostId);
  const view = fleet.hosts().find(({ id }) => id === hostId);
  if (view !== undefined && view.clusterId !== null && !view.leftCluster) {
    const { name } = fleet.cluster(view.clusterId);
    throw new Error(words.removeFromClusterFirst(host.entry.name, name));
  }
  return operations.start(
    {
      kind: 'uninstall-agent',
      title: words.removeAgent(host.entry.name),
      result: words.agentRemoved(host.entry.name),
      cancellable: false,
      locks: [hostId],
      hostIds: [hostId],
      again: () => uninstallAgent(context, hostId),
    },
    async ({ step }) => {
      const shown = {
        id: 'uninstall',
        title: words.stopAgent,
        command: 'ringmaster-agent uninstall',
        output: [],
        where: host.entry.name,
        hostId,
      };
      step({ ...shown, state: 'running' });
      await host.uninstall();
      step({ ...shown, state: 'done' });
    },
  );
}

export function createCluster(context: ProcedureContext, hostId: string, request: CreateRequest): string {
  const { fleet, operations } = context;
  const host = fleet.host(hostId);
  if (host.ssh === null) throw new Error(words.notConnected(host.entry.name));
  return operations.start(
    {
      kind: 'create',
      title: words.createCluster(request.clusterName),
      result: words.clusterCreated(request.clusterName, host.entry.name),
      cancellable: true,
      locks: [hostId],
      hostIds: [hostId],
      again: () => createCluster(context, hostId, request),
    },
    async (running) => {
      const agent = await agentOf(running, host);
      await cancellable(running, [agent], () => agent.createCluster(running.id, request, author()));
    },
  );
}

export function applyConf({ fleet, operations }: ProcedureContext, clusterId: string, order: ApplyOrder): string {
  const { name } = fleet.cluster(clusterId);
  const member = memberOf(fleet, clusterId);
  const history = (): Promise<EndedApply[]> => memberOf(fleet, clusterId).confHistory();
  // Read the history only when no trial is open: it has whole files, and the nodes report an open trial by themselves.
  const ended = async (): Promise<EndedApply[]> => (fleet.cluster(clusterId).apply === null ? history() : []);
  return operations.start(
    {
      kind: 'apply-conf',
      title: words.applyConf(name),
      result: words.onTrial,
      cancellable: true,
      locks: [clusterId],
      clusterId,
    },
    async (running) => {
      const [earlier] = await history();
      await cancellable(running, [member], () => member.applyConf(running.id, { ...order, author: author() }));
      void followTrial(operations, running.id, ended, earlier?.id ?? null);
    },
  );
}

const TRIAL_POLL_MS = 1000;
/** Longer than any trial. */
const TRIAL_MS = 15 * 60_000;

/** Waits for the end of a trial, and then says in the operation whether the nodes kept the file or rolled it back. */
export async function followTrial(
  operations: Pick<Operations, 'endTrial'>,
  operation: string,
  /** The newest first. */
  history: () => Promise<readonly Pick<EndedApply, 'id' | 'version' | 'outcome' | 'reason' | 'by'>[]>,
  /** The newest entry before this apply: a version that was rolled back can be applied again. */
  earlier: string | null,
  everyMs = TRIAL_POLL_MS,
): Promise<void> {
  for (const end = Date.now() + TRIAL_MS; Date.now() < end;) {
    await sleep(everyMs, undefined, { ref: false });
    try {
      const [last] = await history();
      if (last === undefined || last.id === earlier) continue;
      const kept = last.outcome === 'confirmed';
      operations.endTrial(
        operation,
        kept
          ? { state: 'done', result: words.versionKept(last.version, last.by) }
          : {
              state: 'cancelled',
              error: words.versionRolledBack(last.version, last.reason.replace(/\.$/, '')),
            },
      );
      return;
    } catch {
      // No node can be asked now.
    }
  }
}

export function emergency({ fleet, operations }: ProcedureContext, clusterId: string, text: string): string {
  const cluster = fleet.cluster(clusterId);
  return operations.start(
    {
      kind: 'emergency-conf',
      title: words.installOneConf(cluster.name),
      result: words.sameFileEverywhere,
      cancellable: false,
      locks: [clusterId],
      clusterId,
    },
    ({ id, step }) =>
      emergencyConf({ nodes: agentsOf(fleet, cluster), text, author: author(), operation: id, onStep: step }),
  );
}

/** Plans the change of the engine. Changes nothing; rejects with the reason when it is impossible. */
export async function planMove({ fleet }: ProcedureContext, clusterId: string, to: EngineKind): Promise<MovePlan> {
  refuseAdopted(fleet.cluster(clusterId));
  return memberOf(fleet, clusterId).planMove(to);
}

/** Changes the engine of the whole cluster. Corosync is first installed on every reachable node. */
export function moveEngine(context: ProcedureContext, clusterId: string, to: EngineKind): string {
  const { fleet, operations } = context;
  const cluster = fleet.cluster(clusterId);
  refuseAdopted(cluster);
  const leader = memberOf(fleet, clusterId);
  const agents = agentsOf(fleet, cluster).flatMap(({ client }) => client ?? []);
  return operations.start(
    {
      kind: 'move-engine',
      title: words.moveEngine(cluster.name, ENGINE_NAMES[to]),
      result: words.engineMoved(cluster.name, ENGINE_NAMES[to]),
      cancellable: true,
      locks: [clusterId],
      clusterId,
      again: () => moveEngine(context, clusterId, to),
    },
    (running) =>
      cancellable(running, [leader, ...agents], async () => {
        // Unreachable nodes may have Corosync already: every node confirms that before anything is changed.
        for (const agent of to === 'corosync' ? agents : []) {
          stopWhenCancelled(running.signal);
          await agent.installCorosync(running.id, author());
        }
        stopWhenCancelled(running.signal);
        await leader.moveEngine(running.id, { to, author: author() });
      }),
  );
}

/** Restarts the engine of one node. */
export function restartEngine({ fleet, operations }: ProcedureContext, clusterId: string, nodeId: number): string {
  const cluster = fleet.cluster(clusterId);
  refuseAdopted(cluster);
  const member = cluster.members.find((one) => one.nodeId === nodeId);
  if (member === undefined) throw new Error(words.noSuchNode(cluster.name, nodeId));
  if (member.hostId === null) throw new Error(words.notInHostList(member.name));
  const agent = agentOn(fleet, member.hostId);
  const title = words.restartEngine(member.name);
  return operations.start(
    {
      kind: 'restart-engine',
      title,
      result: words.inRingAgain(member.name),
      cancellable: false,
      locks: [clusterId],
    },
    ({ id }) => agent.restartEngine(id, author()),
  );
}

export function refuseAdopted({ name, adopted }: ClusterView): void {
  if (adopted !== null) throw new Error(words.engineIsNotOurs(name));
}

export async function preflightJoin(
  { fleet, bundleDirectory }: ProcedureContext,
  clusterId: string,
  hostIds: readonly string[],
): Promise<JoinPreflight> {
  const member = memberOf(fleet, clusterId);
  const hosts = await Promise.all(
    hostIds.map(async (id) => {
      const host = fleet.host(id);
      const facts = await newcomerFacts(host);
      return { host, request: requestOf(facts.name, offer(host.entry.address, facts.addresses)) };
    }),
  );
  const ready = hosts.flatMap(({ host, request }) => (host.client === null ? [] : [{ agent: host.client, request }]));
  const [agents, ofMember, ofHosts] = await Promise.all([
    Promise.all(hosts.flatMap(({ host }) => (host.client === null ? [agentCheck(host, bundleDirectory)] : []))),
    membersChecks(
      member,
      hosts.map(({ request }) => request),
    ),
    newcomersChecks(member, ready, hosts.length > 1),
  ]);
  // Test the network last: the test needs the port that the engine uses too. A host without an agent cannot take part.
  const network =
    ready.length < hosts.length || ofMember.places.length === 0
      ? []
      : await checkNetworkBeforeJoin(fleet, clusterId, newcomersAt(hostIds, ofMember.places));
  return {
    ...ofMember,
    checks: withUniqueIds([...agents, ...ofHosts, ...network, ...ofMember.checks]).sort(
      (a, b) => URGENCY[a.state] - URGENCY[b.state],
    ),
  };
}

const newcomersAt = (
  hostIds: readonly string[],
  places: readonly NewPlace[],
): { readonly hostId: string; readonly addresses: NewPlace['addresses'] }[] =>
  places.flatMap(({ addresses }, index) => {
    const hostId = hostIds[index];
    return hostId === undefined ? [] : [{ hostId, addresses }];
  });

export function join(context: ProcedureContext, clusterId: string, hostIds: readonly string[]): string {
  const { fleet, operations } = context;
  const cluster = fleet.cluster(clusterId);
  const hosts = hostIds.map((id) => fleet.host(id));
  const member = memberOf(fleet, clusterId);
  const names = hosts.length > MOST_NAMES ? words.hosts(hosts.length) : listed(hosts.map(({ entry }) => entry.name));
  return operations.start(
    {
      kind: 'join',
      title: words.join(names, cluster.name),
      result: (hosts.length === 1 ? words.joined : words.haveJoined)(names, cluster.name),
      cancellable: true,
      locks: [clusterId, ...hostIds],
      clusterId,
      hostIds,
      again: () => join(context, clusterId, hostIds),
    },
    async (running) => {
      const newcomers = await Promise.all(
        hosts.map(async (host) => {
          const agent = await agentOf(running, host);
          const { addresses, name } = await newcomerFacts(host);
          return { agent, hostId: host.id, request: requestOf(name, offer(host.entry.address, addresses)) };
        }),
      );
      const joining = new Set(newcomers.map(({ agent }) => agent));
      const others = fleet.reachableMembers(clusterId).flatMap(({ client }) => client ?? []);
      await joinHosts({
        member,
        newcomers,
        operation: running.id,
        signal: running.signal,
        others: others.filter((agent) => agent !== member && !joining.has(agent)),
        checkNetwork: (places) =>
          checkNetworkBeforeJoin(fleet, clusterId, newcomersAt(hostIds, places), running.signal),
        onStep: (step) => {
          const about = newcomers.find(({ request }) => request.name === step.where);
          running.step(about === undefined ? step : { hostId: about.hostId, ...step });
        },
      });
    },
  );
}

/** The member that executes changes of the cluster: the most credible reachable one. */
export function memberOf(fleet: Fleet, clusterId: string): AgentClient {
  const client = fleet.reachableMembers(clusterId)[0]?.client ?? null;
  if (client === null) throw new Error(words.noMemberReachable(fleet.cluster(clusterId).name));
  return client;
}

/** The connected agent of a host. */
export function agentOn(fleet: Fleet, hostId: string): AgentClient {
  const host = fleet.host(hostId);
  if (host.client === null) throw new Error(words.agentUnreachable(host.entry.name));
  return host.client;
}

const agentsOf = (fleet: Fleet, { members }: ClusterView): EmergencyNode[] =>
  members.map(({ name, hostId }) => ({ name, client: hostId === null ? null : fleet.host(hostId).client }));

/** Runs the work, and forwards a cancellation to these agents. */
export async function cancellable<T>(
  { id, signal }: Pick<Running, 'id' | 'signal'>,
  agents: readonly AgentClient[],
  work: () => Promise<T>,
): Promise<T> {
  const cancel = (): void => {
    for (const agent of new Set(agents)) void agent.cancel(id).catch(() => undefined);
  };
  stopWhenCancelled(signal);
  signal.addEventListener('abort', cancel);
  try {
    return await work();
  } finally {
    signal.removeEventListener('abort', cancel);
  }
}

function stopWhenCancelled(signal: AbortSignal): void {
  if (signal.aborted) throw new Error(words.cancelled);
}

/** The agent of the host, installed first if it is missing. */
export async function agentOf(running: Pick<Running, 'step'>, host: RemoteHost): Promise<AgentClient> {
  if (host.client === null) await installStep(running, host);
  if (host.client === null) throw new Error(words.agentSilentOn(host.entry.name));
  return host.client;
}

/** Installs the agent of this app, and shows the upload. */
export async function installStep({ step }: Pick<Running, 'step'>, host: RemoteHost): Promise<void> {
  const { id: hostId, entry } = host;
  const shown = { id: 'install-agent', title: words.installAgent, command: null, where: entry.name, hostId };
  let percent = -1;
  step({ ...shown, state: 'running', output: [] });
  try {
    await host.install((doing, fraction) => {
      const now = Math.floor(fraction * 100);
      if (now === percent) return;
      percent = now;
      step({ ...shown, state: 'running', output: [`${doing}: ${now} %`] });
    });
    const version = host.agent.kind === 'running' ? host.agent.version : 'unknown';
    step({ ...shown, state: 'done', output: [words.versionRuns(version)] });
  } catch (error) {
    step({ ...shown, state: 'failed', output: [messageOf(error)] });
    throw error;
  }
}

async function agentCheck(host: RemoteHost, bundleDirectory: string): Promise<Check> {
  const check = { id: 'agent', title: words.agentCanRun };
  if (host.ssh === null) return { ...check, state: 'fail', detail: words.notConnected(host.entry.name) };
  try {
    const [found, manifest] = await Promise.all([detectAgent(host.ssh), readManifest(bundleDirectory)]);
    const problem = whyUnsupported(found, Object.keys(manifest.runtimes));
    if (problem !== null) return { ...check, state: 'fail', detail: problem };
    const detail = words.joinInstallsAgent(found.system, found.machine);
    return { ...check, state: 'pass', detail };
  } catch (error) {
    return { ...check, state: 'fail', detail: messageOf(error) };
  }
}

/** Both sides use the same ids for their checks, but the page needs unique ones. */
function withUniqueIds(checks: readonly Check[]): Check[] {
  const seen = new Map<string, number>();
  return checks.map((check) => {
    const count = (seen.get(check.id) ?? 0) + 1;
    seen.set(check.id, count);
    return count === 1 ? check : { ...check, id: `${check.id}-${count}` };
  });
}
