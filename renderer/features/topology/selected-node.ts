/** The selected node of Topology, which is a part of the address. */
import { computed, watch, type Ref } from 'vue';
import type { ClusterView } from '../../../electron/host/api.ts';
import { goTo, route } from '../../shared/routing/route.ts';

export function useSelectedNode(cluster: Readonly<Ref<ClusterView | null>>) {
  /** The address names the selected node: `#/topology/pve3`. */
  const selected = computed(() => cluster.value?.members.find(({ name }) => name === route.value.rest) ?? null);
  const selectedId = computed(() => selected.value?.nodeId ?? null);
  // The address names the node, and follows it when it is renamed.
  watch(selected, (now, before) => {
    if (now !== null || before === null || route.value.rest !== before.name) return;
    const renamed = cluster.value?.members.find(({ nodeId }) => nodeId === before.nodeId);
    if (renamed !== undefined) goTo({ ...route.value, rest: renamed.name }, true);
  });

  function select(nodeId: number | null, link: number | null = null): void {
    const name = cluster.value?.members.find((one) => one.nodeId === nodeId)?.name ?? '';
    goTo({ screen: 'topology', rest: name, query: link === null ? {} : { link: String(link) } }, true);
  }

  return { select, selected, selectedId };
}
