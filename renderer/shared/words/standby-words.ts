/** Proxmox VE drains a node in "maintenance mode", which Pacemaker and our agent call "standby". */
import { nameStandby } from '../../../agent/core/health/cluster/facts.ts';
import type { ClusterView } from '../../../electron/host/api.ts';

export const standbyWords = (
  cluster: Pick<ClusterView, 'facts'> | null | undefined,
): Record<'label' | 'name', string> => ({
  name: nameStandby(cluster?.facts ?? {}),
  label: cluster?.facts.hasMaintenanceMode ? 'Maintenance' : 'Standby',
});
