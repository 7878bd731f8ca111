/** Predicts where Proxmox VE recovers its HA guests, for "What if" and `pvecm may-stop`. The status uses the same prediction. */
import { predictRecovery } from '../../../../agent/core/health/cluster/ha-recovery.ts';
import { describeHa, type HaScene } from '../../../../agent/core/health/cluster/ha-scene.ts';
import type { FailureForecast, NodeLoss } from '../../../../agent/core/health/failure-forecast.ts';
import type { Fleet } from '../../fleet/fleet.ts';

export function describeObservedHa(fleet: Fleet, clusterId: string): HaScene | null {
  const live = fleet.observations().filter(({ isLive }) => isLive);
  return describeHa(
    fleet.cluster(clusterId).members.map(({ hostId, name, nodeId, state }) => ({
      name,
      nodeId,
      isMember: state === 'member',
      observation: live.find((host) => host.hostId === hostId)?.observation ?? null,
    })),
  );
}

export function forecastRecovery(fleet: Fleet, clusterId: string, loss: NodeLoss): FailureForecast {
  const ha = describeObservedHa(fleet, clusterId);
  if (ha === null) throw new Error('No node with quorum has reported the status of HA.');
  return predictRecovery(ha, loss);
}
