/** Reads a cluster for its shutdown, and hands the shutdown to a job on each node. */
import { randomBytes } from 'node:crypto';
import { valueOf } from '../../../../agent/core/health/observation/observation.ts';
import { Procedure } from '../../../../agent/core/procedure.ts';
import { decidingOn } from '../../../../agent/core/quorum/failures.ts';
import { messageOf, ok } from '../../../../agent/core/result.ts';
import { askScript, readSections } from '../../../../agent/core/tool-output/sections.ts';
import { withFullStop } from '../../../../agent/core/typography.ts';
import { sanitized } from '../../agent/received.ts';
import type { ClusterMember, ProcedurePlan, ShutdownRequest } from '../../api.ts';
import { author } from '../../author.ts';
import { runReading } from '../../command-scope.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import { SHUTDOWN_UNIT } from '../../node-scripts/scripts.ts';
import { checkNoJob, connectTo, newScriptDirectory, startJob, uploadJob } from '../adopted/membership/node-job.ts';
import { requireFeature } from '../capabilities.ts';
import { checkGate } from '../check-gate.ts';
import type { DriverContext } from '../driver.ts';
import { driverOf } from '../pick-driver.ts';
import { readNodeFacts, SHUTDOWN_QUESTIONS } from './facts.ts';
import { formatJobFiles } from './job-files.ts';
import { planFrom, type ShutdownFacts, type ShutdownNode } from './plan.ts';
import type { Shutdowns } from './shutdowns.ts';
import { flagsAtBoot } from './start-needs.ts';

interface Context extends DriverContext {
  readonly shutdowns: Shutdowns;
}

const QUESTION_S = 30;
const ASK_MS = 120_000;

async function readNode(fleet: Fleet, { hostId, name, nodeId }: ClusterMember): Promise<ShutdownNode> {
  if (hostId === null) throw new Error(`${name} is not in the list of hosts. Add it as a host.`);
  const host = connectTo(fleet.host(hostId));
  const [job] = await checkNoJob(host);
  if (job !== undefined) throw new Error(job.detail);
  const mark = `=${randomBytes(12).toString('hex')}=`;
  const printed = await host.shell(askScript(SHUTDOWN_QUESTIONS, mark, QUESTION_S), ASK_MS);
  return { name, nodeId, hostId, ...sanitized(readNodeFacts(name, readSections(`${printed}\n`, mark))) };
}

async function readFacts(context: Context, clusterId: string): Promise<ShutdownFacts> {
  const { fleet, operations } = context;
  const driver = driverOf(fleet.cluster(clusterId));
  const { kind, planDisarm } = requireFeature(driver, 'shutdown', () => fleet.cluster(clusterId).name);
  const held = await operations.lock.findRefusal(clusterId);
  if (held !== null) throw new Error(held);
  await checkGate(fleet, clusterId, 'plan');
  const { engine, facts, members, name, quorum } = fleet.cluster(clusterId);
  if (!quorum.quorate) throw new Error(`${name} has no quorum, so its nodes cannot coordinate a shutdown.`);
  const online = members.filter(({ state }) => state === 'member');
  const [read, disarming, listed] = await Promise.all([
    Promise.allSettled(online.map((member) => readNode(fleet, member))),
    planDisarm?.(context, clusterId) ?? ok(null),
    driver.guests?.guests(context, clusterId),
  ]);
  const failures = read.flatMap((node) => (node.status === 'rejected' ? messageOf(node.reason) : []));
  const confs = online.flatMap(({ hostId }) => (hostId && valueOf(fleet.host(hostId).observation?.diskConf)) || []);
  return {
    cluster: name,
    kind,
    nodes: read.flatMap((node) => (node.status === 'fulfilled' ? node.value : [])),
    offline: members.flatMap((member) => (online.includes(member) ? [] : member.name)),
    obstacles: [...facts.underWay, ...failures].map(withFullStop),
    disarming,
    running: (listed?.guests ?? []).filter(
      ({ node, state }) => state !== 'off' && online.some((member) => member.name === node),
    ),
    rules: {
      voters: members.map((member) => ({ name: member.name, nodeId: member.nodeId, votes: member.votes })),
      deciding: decidingOn(engine, kind === 'agent'),
      flags: flagsAtBoot(quorum.flags, confs),
      expectedVotes: quorum.expectedVotes,
      qdevice: quorum.witness ? { votes: quorum.witness.votes, isLms: quorum.witness.algorithm === 'lms' } : null,
    },
  };
}

export const planShutdown = async (
  context: Context,
  clusterId: string,
  request: ShutdownRequest,
): Promise<ProcedurePlan> => planFrom(await readFacts(context, clusterId), request);

export async function beginShutdown(context: Context, clusterId: string, request: ShutdownRequest): Promise<string> {
  const { fleet, operations, shutdowns } = context;
  const facts = await runReading(() => readFacts(context, clusterId));
  const refusal = planFrom(facts, request).checks.find(({ state }) => state === 'fail');
  if (refusal !== undefined) throw new Error(refusal.detail);
  const { cluster, kind, nodes, rules } = facts;
  const offline = fleet
    .cluster(clusterId)
    .members.filter(({ name }) => facts.offline.includes(name))
    .map(({ hostId, name, nodeId }) =>
      hostId === null ? { name } : { name, nodeId, hostId, host: fleet.host(hostId).entry },
    );
  const order = { ...request, id: randomBytes(6).toString('hex'), author: author() };
  const directory = newScriptDirectory('shutdown');
  const onAll = (work: (node: ShutdownNode) => Promise<void>): Promise<unknown> => Promise.all(nodes.map(work));
  return operations.start(
    {
      id: order.id,
      kind: 'shut-down-cluster',
      title: `Shut down ${cluster}`,
      result: `The nodes of ${cluster} have taken over the shutdown.`,
      cancellable: false,
      locks: [clusterId],
      clusterId,
    },
    async ({ signal, step }) => {
      const steps = [
        { id: 'upload', title: 'Copy the job to the nodes', command: null },
        { id: 'start', title: 'Start the job', command: 'systemctl enable --now ringmaster-job.service' },
      ];
      const procedure = new Procedure(steps, { signal, onStep: (state) => step({ ...state, where: 'all nodes' }) });
      await procedure.step('upload', () =>
        onAll((node) =>
          uploadJob(fleet.host(node.hostId), {
            directory,
            unit: SHUTDOWN_UNIT,
            files: formatJobFiles(facts, node, order),
          }),
        ),
      );
      await procedure.step('start', async () => {
        const recorded = nodes.map(({ hostId, name, nics, nodeId }) => ({
          hostId,
          host: fleet.host(hostId).entry,
          name,
          nics,
          nodeId,
        }));
        const needs = { kind, rules, offline };
        shutdowns.add({ id: order.id, cluster, directory, sinceMs: Date.now(), nodes: recorded, needs });
        // Other computers must expect the shutdown before they see it.
        await operations.lock.take(order.id);
        // The jobs change nothing until all of them run, and give up after two minutes.
        return onAll(({ hostId }) => startJob(fleet.host(hostId), directory));
      });
    },
  );
}
