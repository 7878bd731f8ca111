/** Collects the facts for the plan of a drill. Changes nothing, except for a test message in the log of each node. */
import { listNames } from '../../../agent/core/conf/named-node.ts';
import { counted } from '../../../agent/core/counted.ts';
import { victimOf, type DrillPlan, type DrillRequest } from '../../../agent/core/drill/drill.ts';
import { DLM_SETTINGS_SHELL, listDlmHazards } from '../../../agent/core/drill/hazards.ts';
import { planDrill, toLoss } from '../../../agent/core/drill/plan.ts';
import { checkBlockScript } from '../../../agent/core/drill/scripts.ts';
import type { Facts } from '../../../agent/core/health/cluster/facts.ts';
import { findPacemaker } from '../../../agent/core/health/cluster/pacemaker.ts';
import { backups } from '../../../agent/core/may-stop/gates/backups.ts';
import type { AskedNode } from '../../../agent/core/may-stop/gates/gate.ts';
import { askWork, gateFindings } from '../../../agent/core/may-stop/gates/list.ts';
import { tasksOn } from '../../../agent/core/may-stop/gates/proxmox-tasks.ts';
import { messageOf } from '../../../agent/core/result.ts';
import { withFullStop } from '../../../agent/core/typography.ts';
import { sanitized } from '../agent/received.ts';
import type { ClusterView, Snapshot } from '../api.ts';
import { requireFeature } from '../drivers/capabilities.ts';
import type { DriverContext } from '../drivers/driver.ts';
import { LISTS_MACHINES } from '../drivers/pacemaker/rolling.ts';
import { driverOf } from '../drivers/pick-driver.ts';
import { assessAgain } from '../drivers/repair/collect-evidence.ts';
import { askedNode } from '../drivers/stop-work.ts';
import type { Acknowledgements } from '../fleet/acknowledgements.ts';
import { checkLogs } from './check-logs.ts';
import { acceptsConnection } from './watch-service.ts';

export interface DrillContext extends DriverContext {
  readonly acknowledgements: Acknowledgements;
  snapshot(): Snapshot;
  changed(): void;
}

const guestOf = (vmid: number): string => `guest ${vmid}`;

/** A question that fails is a reason not to start. */
const orReason = (lead: string, asking: Promise<string[]>): Promise<string[]> =>
  asking.catch((error: unknown) => [withFullStop(`${lead}: ${messageOf(error)}`)]);

/** No node may run a backup. The victim must also pass the gates of may-stop, such as those for Ceph and DRBD. */
async function askGates(nodes: readonly AskedNode[], victim: string | null, isProxmox: boolean): Promise<string[]> {
  const ask = async (node: AskedNode): Promise<string[]> => {
    const { name } = node;
    const work =
      name === victim
        ? await askWork(nodes, name, { isProxmox })
        : { backups: await backups.ask({ node, others: [], isProxmox }), doubts: [] };
    return gateFindings(work, { name, guestOf }).flatMap(({ id, message, severity }) =>
      severity !== 'info' || id === 'unknown' ? message : [],
    );
  };
  return (await Promise.all(nodes.map((node) => orReason(backups.unknown(node.name), ask(node))))).flat();
}

/** Pacemaker knows nothing of a virtual machine that was started by hand. */
async function findUnmanagedMachines(facts: Facts, { name, shell }: AskedNode): Promise<string[]> {
  const running = (await shell(`${LISTS_MACHINES}; exit 0`)).split('\n').filter(Boolean).length;
  const managed = findPacemaker(facts)?.workloads.filter(({ isMachine, nodes }) => isMachine && nodes.includes(name));
  const others = running - (managed?.length ?? 0);
  return others > 0
    ? [`${name} runs ${counted(others, 'virtual machine')} that Pacemaker does not manage. Move or stop them first.`]
    : [];
}

const checkDlm = async ({ name, shell }: AskedNode): Promise<string[]> =>
  listDlmHazards(name, await shell(DLM_SETTINGS_SHELL));

async function warnOfReplicas(victim: AskedNode): Promise<string[]> {
  const { replications } = await tasksOn(victim);
  return [...new Set(replications.flatMap(({ id, vmid }) => (id === null ? [] : vmid)))].map(
    (vmid) => `Guest ${vmid} is replicated, so a failover loses its writes since the last replication.`,
  );
}

async function checkWatch({ simulated }: ClusterView, { watch }: DrillRequest): Promise<string[]> {
  if (watch === null) return [];
  if (simulated) return ['The demo has no service to watch.'];
  // PerSourcePenalties in sshd_config(5).
  if (watch.port === 22)
    return ['sshd would lock this computer out after many connections without a login. Watch another port.'];
  const isUp = await acceptsConnection(watch);
  return isUp ? [] : [`${watch.address} accepts no connection from this computer on port ${watch.port}.`];
}

/** Nodes that fail for the same reason share its sentence. */
async function checkBlocks(nodes: readonly AskedNode[], { blocks }: DrillPlan): Promise<string[]> {
  const failures = await Promise.all(
    nodes.map(async ({ name, shell }) => {
      const block = blocks.find(({ node }) => node === name);
      const reason = block && (await shell(checkBlockScript(block)).then(() => undefined, messageOf));
      return reason === undefined ? [] : [{ name, reason }];
    }),
  );
  return [...Map.groupBy(failures.flat(), ({ reason }) => reason)].map(([reason, same]) =>
    withFullStop(`${listNames(same)} cannot block packets: ${reason}`),
  );
}

/** `ownOperation`: the drill that asks, after it has moved guests. Throws a sentence for a fault that this cluster cannot have. */
export async function prepareDrill(
  context: DrillContext,
  clusterId: string,
  request: DrillRequest,
  ownOperation?: string,
): Promise<DrillPlan> {
  const { checkups, fleet } = context;
  const cluster = fleet.cluster(clusterId);
  const driver = driverOf(cluster);
  requireFeature(driver, 'drill', () => cluster.name);
  if (cluster.engine !== 'corosync') throw new Error('Failure drills are not available with the bundled engine.');
  await checkups.run(clusterId);
  const { facts } = await assessAgain(fleet, clusterId);
  const loss = toLoss(facts.cluster, request.fault);
  const nodes = cluster.members.map((member) => askedNode(fleet, member));
  const victim = nodes.find(({ name }) => name === victimOf(request.fault));
  // The plan names a node that is offline by itself.
  const survivors = nodes.filter((node, index) => node !== victim && cluster.members[index]?.state === 'member');
  const manager = cluster.adopted?.manager;
  const [forecast, warnings, ...asked] = await Promise.all([
    victim ? driver.forecastFailure(context, clusterId, loss) : null,
    victim && manager === 'proxmox' ? warnOfReplicas(victim).catch(() => []) : [],
    // The demo has no backups, Ceph or packages.
    cluster.simulated ? [] : askGates(nodes, victim?.name ?? null, manager === 'proxmox'),
    victim && manager === 'pacemaker'
      ? orReason(`The virtual machines of ${victim.name} are unknown`, findUnmanagedMachines(facts, victim))
      : [],
    // systemd may run DLM too, so the CIB does not tell.
    victim && request.fault.kind === 'isolate' && !cluster.simulated
      ? orReason(`The DLM settings of ${victim.name} are unknown`, checkDlm(victim))
      : [],
    checkWatch(cluster, request),
    cluster.simulated ? [] : checkLogs(fleet, clusterId, survivors),
  ]);
  const { clusters, operations } = context.snapshot();
  const shown = clusters.find(({ id }) => id === clusterId) ?? cluster;
  const obstacles = [
    ...[fleet.refusal(clusterId) ?? []].flat(),
    ...operations.flatMap(({ clusterId: place, id, state, title }) =>
      place === clusterId && state === 'running' && id !== ownOperation && id !== facts.cluster.operation?.id
        ? `"${title}" is still running.`
        : [],
    ),
    ...[(await context.operations.lock.findRefusal(clusterId, ownOperation ? { id: ownOperation } : {})) ?? []].flat(),
    ...asked.flat(),
  ];
  const plan = planDrill({ facts, checks: shown.health.checks, forecast, obstacles, warnings }, request);
  const unable = await checkBlocks(nodes, plan);
  const ofDemo = cluster.simulated && request.guests === 'shut-down' && plan.unprotected.guests.length > 0;
  const refusals = [...plan.refusals, ...unable, ...(ofDemo ? ['The demo can only migrate guests.'] : [])];
  return sanitized({ ...plan, refusals });
}
