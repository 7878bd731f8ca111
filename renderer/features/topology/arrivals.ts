/** The hosts that are on their way into the shown cluster, and what it would gain by them. */
import { computed, type ComputedRef } from 'vue';
import { gainOf, type Gain } from '../join/gain.ts';
import { ghostsOf, type Ghost } from '../join/ghosts.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import { useJoining } from '../../shared/stores/joining.ts';
import { qdeviceCluster } from '../../shared/words/qdevice-words.ts';

export function useArrivals(draggedIds: () => readonly string[] | undefined): {
  ghosts: ComputedRef<readonly Ghost[]>;
  /** Null without quorum, and once a join has begun. */
  gain: ComputedRef<Gain | null>;
} {
  const fleet = useFleet();
  const joining = useJoining();
  // The drag changes with every move of the pointer, and its hosts do not.
  const dragged = computed(draggedIds);
  const ghosts = computed(() => {
    const { cluster, hosts, operations } = fleet;
    if (cluster === null) return [];
    return ghostsOf({ cluster, hosts, operations, proposed: joining.proposed, draggedIds: dragged.value ?? [] });
  });
  const gain = computed(() => {
    const { cluster } = fleet;
    const isProposed = ghosts.value.length > 0 && ghosts.value.every(({ state }) => state !== 'joining');
    if (cluster === null || !isProposed || !cluster.quorum.quorate || cluster.reportedBy === null) return null;
    const hosts = ghosts.value.flatMap(({ hostId }) => fleet.host(hostId) ?? []);
    return gainOf(
      cluster,
      hosts.length,
      hosts.some((host) => qdeviceCluster(host, [cluster]) !== null),
    );
  });
  return { ghosts, gain };
}
