<script setup lang="ts">
import { computed } from 'vue';
import type { ClusterView } from '../../electron/host/api.ts';
import LinkSample from '../ring/LinkSample.vue';
import Menu from '../ui/Menu.vue';
import { linkEntries } from './link-menu.ts';
import { describeLinkFault } from '../words/member-links.ts';

/** Says which line of the ring is which link. */
const { cluster, links } = defineProps<{
  cluster: ClusterView;
  links: readonly number[];
  /** The lines are grey, because the ring's state is not known. */
  quiet: boolean;
}>();
const rows = computed(() =>
  links.map((link, index) => ({
    link,
    second: index % 2 === 1,
    fault: describeLinkFault(cluster.members, link),
    network: cluster.members.flatMap(({ addresses }) => addresses.find((one) => one.link === link) ?? [])[0]?.address,
  })),
);
</script>

<template>
  <div v-if="rows.length > 1" class="legend" role="group" aria-label="Links">
    <Menu
      v-for="{ link, second, fault, network } in rows"
      :key="link"
      :entries="() => linkEntries(cluster, link)"
      side="top"
      align="start"
    >
      <button
        type="button"
        class="link"
        :title="`First node address: ${network ?? ''}. Click for actions.`"
        :data-testid="`legend-link-${link}`"
      >
        <LinkSample :second="second" :down="fault !== null" :quiet="quiet" />
        Link {{ link }}<span v-if="fault !== null" class="down">{{ fault }}</span>
      </button>
    </Menu>
  </div>
</template>

<style scoped>
.legend {
  display: flex;
  gap: var(--gap-1);
}

.link {
  display: flex;
  align-items: center;
  gap: var(--gap-2);
  height: 24px;
  padding: 0 var(--gap-2);
  border: 0;
  border-radius: var(--radius-2);
  background: none;
  color: var(--text-muted);
  font: var(--type-s);
  cursor: pointer;
}

.link:hover,
.link[data-state='open'] {
  background: var(--surface-hover);
}

.down {
  color: var(--warn);
}
</style>
