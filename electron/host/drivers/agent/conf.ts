/** Opens and applies the corosync.conf of a cluster with our agent. */
import { dialectOfEngine } from '../../../../agent/core/conf/engines.ts';
import { whyNotForBuilds } from '../../../../agent/core/conf/upgrade.ts';
import type { ApplyHealth } from '../../../../agent/core/health/baseline/compare.ts';
import { withLinkVerdict } from '../../../../agent/core/probe/changed-paths.ts';
import type { ApplyConfRequest, ConfPlan, NodeConf, OpenedConf } from '../../api.ts';
import { author } from '../../author.ts';
import { openCapturedConf } from '../../captures/captured-conf.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import type { DriverContext } from '../driver.ts';
import { CONF_ON_TRIAL, isApplyingConf, putOnTrial } from '../follow-trial.ts';
import { listOffMembers, whyOffMembersRefuse } from '../off-nodes/check-change.ts';
import { requireWorkingLinks, testLinks } from '../test-links.ts';
import { agentOn, cancellable } from './members.ts';
import { memberOf } from '../../fleet/member-agent.ts';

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
  return memberOf(fleet, clusterId).confirmConf(author(), acceptedLosses ?? []);
}

export async function rollBackConf({ fleet }: DriverContext, clusterId: string): Promise<string> {
  const reports = await restartStoppedTimers(fleet, clusterId);
  return reports.length > 0 ? [...new Set(reports)].join(' ') : memberOf(fleet, clusterId).revertConf(author());
}

export async function applyHealth({ fleet }: DriverContext, clusterId: string): Promise<ApplyHealth | null> {
  return memberOf(fleet, clusterId).applyHealth();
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
  const nextVersion = Math.max(tree.configVersion ?? 0, highestVersion ?? 0) + 1;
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
  const member = memberOf(fleet, clusterId);
  const plan = { ...(await member.planConf({ text, baseDigest, editedMs: null })), ha: null };
  // The app also knows a build that still runs after an update has replaced it.
  const conflict = whyNotForBuilds(plan.text, fleet.cluster(clusterId).builds ?? []);
  if (conflict !== null) throw new Error(conflict);
  return plan;
}

/** Our agent asks the others for their version before it starts Corosync, so it leaves no ghost member. */
async function checkOffMembers(fleet: Fleet, clusterId: string, text: string): Promise<void> {
  const cluster = fleet.cluster(clusterId);
  const off = listOffMembers(cluster);
  if (off.length === 0) return;
  const member = memberOf(fleet, clusterId);
  const [{ tree }, history] = await Promise.all([member.readConf(), member.confHistory()]);
  const { engine, members } = cluster;
  const change = { dialect: dialectOfEngine(engine), history, members, running: tree?.text ?? '', text, unfixed: [] };
  const reason = whyOffMembersRefuse(off, change);
  if (reason !== null) throw new Error(reason);
}

const readRunning = async (fleet: Fleet, clusterId: string): Promise<string | undefined> =>
  (await memberOf(fleet, clusterId).readConf()).tree?.text;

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
  const member = memberOf(fleet, clusterId);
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
      await putOnTrial(context, running.id, await memberOf(fleet, clusterId).confHistory(), () =>
        cancellable(running, [member], () => member.applyConf(running.id, { ...request, author: author() })),
      );
    },
  );
}
