/** Tells a dialog when its plan is out of date because a node that was off has returned. */
import { shallowRef, watch } from 'vue';

interface AbsentNode {
  readonly nodeId: number;
  readonly hostId: string | null;
}

/**
 * Calls `onReturn` when a node leaves the list of absent ones. A node may rejoin the cluster before it accepts the app's login, and a
 * plan made in between would refuse it as unreachable. In that case, `onReturn` is called again after the login.
 */
export function watchReturns(
  listAbsent: () => readonly AbsentNode[],
  isConnected: (hostId: string) => boolean,
  onReturn: () => void,
): void {
  const awaitedHosts = shallowRef<readonly string[]>([]);
  watch(listAbsent, (now, before) => {
    const returned = before.filter(({ nodeId }) => !now.some((node) => node.nodeId === nodeId));
    if (returned.length === 0) return;
    const unconnected = returned.flatMap(({ hostId }) => (hostId === null || isConnected(hostId) ? [] : hostId));
    awaitedHosts.value = [...awaitedHosts.value, ...unconnected];
    onReturn();
  });
  watch(
    () => awaitedHosts.value.filter(isConnected),
    (connected) => {
      if (connected.length === 0) return;
      awaitedHosts.value = awaitedHosts.value.filter((hostId) => !connected.includes(hostId));
      onReturn();
    },
  );
}
