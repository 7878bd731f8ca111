/** Opens and applies the corosync.conf of a cluster with our agent. */
import { dialectOfEngine } from '../../../../agent/core/conf/engines.ts';
import { heldAgainstMachines } from '../../../../agent/core/changes/edit-conf/plan.ts';
import { consequencesOf, namesToResolve, parse } from '../../../../agent/core/conf/index.ts';
import { whyNotForBuilds } from '../../../../agent/core/conf/upgrade.ts';
import type { ApplyHealth } from '../../../../agent/core/health/baseline/compare.ts';
import { withLinkVerdict } from '../../../../agent/core/probe/changed-paths.ts';
import type { AgentClient } from '../../agent/client.ts';
import type { ApplyConfRequest, ConfPlan, EndedApply, NodeConf, OpenedConf } from '../../api.ts';
import { author } from '../../author.ts';
import { openCapturedConf } from '../../captures/captured-conf.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import { machinesOf } from '../../fleet/machines.ts';
import type { DriverContext } from '../driver.ts';
import { CONF_ON_TRIAL, followTrial, isApplyingConf } from '../follow-trial.ts';
import { listOffMembers, whyOffMembersRefuse } from '../off-nodes/check-change.ts';
import { requireWorkingLinks, testLinks } from '../test-links.ts';
import { agentOn, cancellable, memberOf } from './members.ts';

/** In a cluster with mixed releases, prefers a quorate member whose agent takes a baseline and compares with it. */
function verifyingMember(fleet: Fleet, clusterId: string): AgentClient {
  const able = fleet
    .reachableMembers(clusterId)
    .find(({ client, report }) => client?.can('applyHealth') === true && report?.engine?.quorum.quorate === true);
  const usual = memberOf(fleet, clusterId);
  return usual.can('applyHealth') ? usual : (able?.client ?? usual);
}

/** A node whose rollback timer has stopped restarts it on this call, and then follows the cluster's decision. */
async function restartStoppedTimers(fleet: Fleet, clusterId: string): Promise<string[]> {
  const { facts, members } = fleet.cluster(clusterId);
  const stopped = members.flatMap(({ hostId, name }) =>
    facts.stoppedTrial?.nodes.includes(name) ? (hostId ?? []) : [],
  );
  return Promise.all(stopped.map((hostId) => agentOn(fleet, hostId).revertConf(author())));
}

export async function confirmConf(
  { fleet }: DriverContext,
  clusterId: string,
  acceptedLosses?: readonly string[],
): Promise<string> {
  if (fleet.cluster(clusterId).facts.stoppedTrial?.decided === 'confirmed')
    return (await restartStoppedTimers(fleet, clusterId)).join(' ');
  return verifyingMember(fleet, clusterId).confirmConf(author(), acceptedLosses ?? []);
}

export async function rollBackConf({ fleet }: DriverContext, clusterId: string): Promise<string> {
  const reports = await restartStoppedTimers(fleet, clusterId);
  return reports.length > 0 ? [...new Set(reports)].join(' ') : verifyingMember(fleet, clusterId).revertConf(author());
}

export async function applyHealth({ fleet }: DriverContext, clusterId: string): Promise<ApplyHealth | null> {
  const member = verifyingMember(fleet, clusterId);
  return member.can('applyHealth') ? member.applyHealth() : null;
}

export async function openConf(context: DriverContext, clusterId: string): Promise<OpenedConf> {
  const { fleet } = context;
  const { members, name } = fleet.cluster(clusterId);
  if (members.some(({ hostId }) => hostId !== null && fleet.host(hostId).capture !== null))
    return openCapturedConf(fleet, clusterId);
  const wasApplying = isApplyingConf(context, clusterId);
  const member = memberOf(fleet, clusterId);
  const { highestVersion, tree } = await member.readConf(true);
  if (tree === null) throw new Error(`${name} has no corosync.conf in /etc/pve.`);
  const nodes = await Promise.all(
    members.map(async ({ hostId, name: nodeName, runningVersion }): Promise<NodeConf> => {
      const client = hostId === null ? null : fleet.host(hostId).client;
      const files = await client?.readConf().catch(() => undefined);
      return { nodeName, hostId, tree: copyOf(files?.tree), local: files?.local ?? null, runningVersion };
    }),
  );
  // An older agent does not tell the number. It plans by its history and by the files of the nodes.
  const versions =
    typeof highestVersion === 'number'
      ? [highestVersion]
      : [
          ...(await member.confHistory()).map(({ version }) => version),
          ...nodes.flatMap(({ local, runningVersion }) => [local?.configVersion ?? 0, runningVersion ?? 0]),
        ];
  const nextVersion = Math.max(tree.configVersion ?? 0, ...versions) + 1;
  return { clusterId, file: tree, nodes, nextVersion, isApplying: wasApplying || isApplyingConf(context, clusterId) };
}

const copyOf = (file: { digest: string; configVersion: number | null } | null | undefined): NodeConf['tree'] =>
  file === null || file === undefined ? null : { digest: file.digest, configVersion: file.configVersion };

async function planOnMember(
  { fleet }: DriverContext,
  clusterId: string,
  text: string,
  baseDigest: string,
): Promise<ConfPlan> {
  const member = verifyingMember(fleet, clusterId);
  const plan = { ...(await member.planConf({ text, baseDigest, editedMs: null })), ha: null };
  // The app also knows the builds of older agents, and a build that still runs after an update has replaced it.
  const conflict = whyNotForBuilds(plan.text, fleet.cluster(clusterId).builds ?? []);
  if (conflict !== null) throw new Error(conflict);
  const hosts = fleet.reachableMembers(clusterId);
  if (!hosts.some(({ agent }) => agent.kind === 'running' && agent.upgrade !== undefined)) return plan;
  // An older agent tells a plan nothing of its machine, so the app asks.
  const running = (await member.readConf()).tree?.text ?? '';
  const { engine, watchdog } = fleet.cluster(clusterId);
  const dialect = dialectOfEngine(engine);
  const consequences =
    plan.consequences ?? consequencesOf(plan.text, { running, dialect, hasTree: true, watchdog }).rows;
  const held = heldAgainstMachines(
    { ...plan, consequences },
    {
      running,
      dialect,
      machines: await machinesOf(fleet, clusterId, namesToResolve(parse(plan.text))),
    },
  );
  if (!held.ok) throw new Error(held.error);
  return held.value;
}

/** Our agent asks the others for their version before it starts Corosync, so it leaves no ghost member. */
async function checkOffMembers(fleet: Fleet, clusterId: string, text: string): Promise<void> {
  const cluster = fleet.cluster(clusterId);
  const off = listOffMembers(cluster);
  if (off.length === 0) return;
  const member = verifyingMember(fleet, clusterId);
  const [{ tree }, history] = await Promise.all([member.readConf(), member.confHistory()]);
  const { engine, members } = cluster;
  const change = { dialect: dialectOfEngine(engine), history, members, running: tree?.text ?? '', text, unfixed: [] };
  const reason = whyOffMembersRefuse(off, change);
  if (reason !== null) throw new Error(reason);
}

const readRunning = async (fleet: Fleet, clusterId: string): Promise<string | undefined> =>
  (await verifyingMember(fleet, clusterId).readConf()).tree?.text;

/** Plans the change, and tests the links that it adds or changes. */
export async function planConf(
  context: DriverContext,
  clusterId: string,
  text: string,
  baseDigest: string,
): Promise<ConfPlan> {
  const { fleet } = context;
  const plan = await planOnMember(context, clusterId, text, baseDigest);
  await checkOffMembers(fleet, clusterId, plan.text);
  const running = await readRunning(fleet, clusterId);
  return withLinkVerdict(plan, await testLinks(fleet, clusterId, running ?? plan.text, plan.text));
}

export function applyConf(context: DriverContext, clusterId: string, request: ApplyConfRequest): string {
  const { fleet, operations } = context;
  const { name } = fleet.cluster(clusterId);
  const member = verifyingMember(fleet, clusterId);
  const history = (): Promise<EndedApply[]> => memberOf(fleet, clusterId).confHistory();
  // Read the history only when no trial is open: it has whole files, and the nodes report an open trial by themselves.
  const ended = async (): Promise<EndedApply[]> => (fleet.cluster(clusterId).apply === null ? history() : []);
  return operations.start(
    {
      kind: 'apply-conf',
      title: `Apply corosync.conf to ${name}`,
      result: CONF_ON_TRIAL,
      cancellable: true,
      locks: [clusterId],
      clusterId,
    },
    async (running) => {
      await checkOffMembers(fleet, clusterId, request.text);
      await requireWorkingLinks(fleet, clusterId, (await readRunning(fleet, clusterId)) ?? request.text, request);
      const [earlier] = await history();
      await cancellable(running, [member], () => member.applyConf(running.id, { ...request, author: author() }));
      void followTrial(context, clusterId, running.id, ended, earlier?.id ?? null);
    },
  );
}
