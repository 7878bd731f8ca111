/** Diagram, cabling or list: chosen by the user, for small and for large clusters separately; otherwise by the number of nodes. */
import { computed, ref, type ComputedRef } from 'vue';

type TopologyView = 'ring' | 'cabling' | 'list';

/** With more nodes the cards of the diagram no longer say enough. */
const MAX_ON_RING = 12;
const keyOf = (isLarge: boolean): string => `ringmaster.topology-view.${isLarge ? 'large' : 'small'}`;

const read = (isLarge: boolean): TopologyView => {
  const stored = localStorage.getItem(keyOf(isLarge));
  return stored === 'ring' || stored === 'cabling' || stored === 'list' ? stored : isLarge ? 'list' : 'ring';
};
const chosen = ref({ small: read(false), large: read(true) });

export function useTopologyView(count: () => number): {
  view: ComputedRef<TopologyView>;
  choose: (view: TopologyView) => void;
} {
  const isLarge = computed(() => count() > MAX_ON_RING);
  return {
    view: computed(() => (isLarge.value ? chosen.value.large : chosen.value.small)),
    choose: (view) => {
      localStorage.setItem(keyOf(isLarge.value), view);
      chosen.value = { ...chosen.value, [isLarge.value ? 'large' : 'small']: view };
    },
  };
}
