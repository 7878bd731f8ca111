/** The one place that asks what kind a cluster is. */
import type { ConfTarget } from '../../../agent/core/conf/new-file.ts';
import type { ClusterState, ClusterType } from '../api.ts';
import type { Fleet } from '../fleet/fleet.ts';
import { corosyncAloneDriver, crmDriver, pacemakerDriver, pcsDriver } from './pacemaker/driver.ts';
import { proxmoxDriver } from './proxmox/driver.ts';
import { proxmoxFiles } from './proxmox/host-files.ts';
import { simulatedProxmoxDriver } from './proxmox/simulated-driver.ts';
import { agentDriver, agentFiles } from './agent/driver.ts';
import { simulatedDriver } from './agent/simulated-driver.ts';
import type { ClusterDriver, HostFiles } from './driver.ts';
import { isHost, refuseMember } from './guest-operation.ts';

export const DRIVERS: Readonly<Record<ClusterType, ClusterDriver>> = {
  agent: agentDriver,
  demo: simulatedDriver,
  proxmox: proxmoxDriver,
  pcs: pcsDriver,
  crm: crmDriver,
  pacemaker: pacemakerDriver,
  corosync: corosyncAloneDriver,
};

export function driverOf({ adopted, simulated }: Pick<ClusterState, 'adopted' | 'simulated'>): ClusterDriver {
  switch (adopted?.manager) {
    case undefined:
      return simulated === true ? DRIVERS.demo : DRIVERS.agent;
    case 'proxmox':
      return simulated === true ? simulatedProxmoxDriver : DRIVERS.proxmox;
    case 'pacemaker':
      return adopted.tool === 'pcs' || adopted.tool === 'crm' ? DRIVERS[adopted.tool] : DRIVERS.pacemaker;
    case 'plain':
      return DRIVERS.corosync;
  }
}

/** The driver that creates a cluster of this type. */
export function driverOfTarget(target: ConfTarget, isSimulated: boolean): ClusterDriver {
  if (target === 'pacemaker') return DRIVERS.pcs;
  if (target === 'agent') return isSimulated ? DRIVERS.demo : DRIVERS.agent;
  return isSimulated ? simulatedProxmoxDriver : DRIVERS.proxmox;
}

/** Throws an Error for the user when the host cannot be reached. */
export function filesOn(fleet: Fleet, hostId: string): HostFiles {
  const { filesOverSsh, ssh } = fleet.host(hostId);
  return filesOverSsh && ssh !== null ? proxmoxFiles(fleet, hostId) : agentFiles(fleet, hostId);
}

/** `id`: of a cluster, or of a host that is in none. Only our agent reaches the guests of such a host. */
export function guestDriverOf(fleet: Fleet, id: string): ClusterDriver {
  if (!isHost(fleet, id)) return driverOf(fleet.cluster(id));
  refuseMember(fleet, id);
  return agentDriver;
}
