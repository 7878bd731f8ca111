/** Connects the operations to the settings directory, the hosts and the drivers. */
import { hostnameOf } from '../../agent/core/health/observation/observation.ts';
import { runReading } from './command-scope.ts';
import { readAgentFirewallEnd } from './drivers/agent/firewall.ts';
import { checkWorkloads, openWorkloadReader } from './drivers/check-workloads.ts';
import type { DriverContext } from './drivers/driver.ts';
import { driverOf } from './drivers/pick-driver.ts';
import { readProxmoxFirewallEnd } from './drivers/proxmox/firewall-operation.ts';
import { followTrials } from './drivers/trial-end.ts';
import type { Visit } from './fleet/fleet-settings.ts';
import type { Fleet } from './fleet/fleet.ts';
import { Operations, type OperationPorts } from './operations.ts';
import { findFormerCluster } from './operations/former-cluster.ts';
import { NodeMarks } from './operations/node-marks.ts';
import { OperationStore } from './operations/store.ts';

/** A host that is about to join is no member yet. */
function nameNode(fleet: Fleet, hostId: string): string {
  const member = fleet
    .clusters()
    .flatMap(({ members }) => members)
    .find((node) => node.hostId === hostId);
  const observation = fleet.links().find(({ id }) => id === hostId)?.observation;
  return member?.name ?? (observation ? hostnameOf(observation) : '');
}

/** `context` is called only after the back end has been put together. */
export function openOperations(
  { settingsDirectory, visit }: { readonly settingsDirectory: string; readonly visit?: Visit },
  context: () => DriverContext,
  listeners: Pick<OperationPorts, 'begun' | 'changed' | 'warn'>,
): Operations {
  const mayChange = (visit?.purpose ?? 'change') === 'change';
  const operations = new Operations({
    ...listeners,
    store: new OperationStore(settingsDirectory),
    marks: new NodeMarks(
      (clusterId) => context().fleet.shellMembers(clusterId),
      (clusterId) => context().fleet.refusal(clusterId, true) === null,
    ),
    resumes: visit === undefined,
    checkWorkloads: (clusterId, restores) => checkWorkloads(openWorkloadReader(context(), clusterId), restores),
    nameNode: (hostId) => nameNode(context().fleet, hostId),
    findCluster: (record) => (mayChange ? findFormerCluster(context().fleet, record) : undefined),
  });
  const trials = followTrials({
    findCluster: (clusterId) =>
      context()
        .fleet.clusters()
        .find(({ id }) => id === clusterId),
    readHistory: (id) => runReading(() => driverOf(context().fleet.cluster(id)).confHistory(context(), id)),
    verifyRollback: (clusterId, apply) => context().applyChecks.verifyRollback(clusterId, apply),
    readFirewallEnd: (id, trial) =>
      runReading(() =>
        trial.kind === 'agent-firewall'
          ? readAgentFirewallEnd(context(), id)
          : readProxmoxFirewallEnd(context(), id, trial),
      ),
  });
  operations.setFollower('trial', trials);
  return operations;
}
