<script setup lang="ts">
import { EllipsisVertical, Unplug } from '@lucide/vue';
import { computed } from 'vue';
import type { ClusterView } from '../../../electron/host/api.ts';
import IconButton from '../../shared/ui/IconButton.vue';
import Menu, { type MenuEntry } from '../../shared/ui/Menu.vue';
import { ENGINE_WORDS, otherEngine, theEngine } from '../../shared/words/cluster-words.ts';
import { opens } from '../../shared/ui/guarded-entry.ts';
import DialogButton from '../../shared/ui/DialogButton.vue';

/** The engine of the cluster, and a button to change it. */
const { cluster } = defineProps<{ cluster: ClusterView }>();
const other = computed(() => otherEngine(cluster.engine));
const entries = computed<MenuEntry[]>(() => [
  {
    kind: 'item',
    text: `Dissolve ${cluster.name}…`,
    icon: Unplug,
    danger: true,
    testId: 'dissolve',
    ...opens({ kind: 'dissolve', clusterId: cluster.id }),
  },
]);
</script>

<template>
  <section class="side-section" aria-label="Engine">
    <header class="head">
      <h3 class="title-m">Engine</h3>
      <Menu :entries="entries">
        <IconButton :label="`More actions for ${cluster.name}`" :icon="EllipsisVertical" />
      </Menu>
    </header>
    <p class="line">
      <span data-testid="engine" class="name"
        >{{ ENGINE_WORDS[cluster.engine] }}<span class="muted transport">{{ cluster.transport }}</span></span
      >
      <DialogButton
        size="s"
        variant="ghost"
        data-testid="move-engine"
        :dialog="{ kind: 'move-engine', clusterId: cluster.id, to: other }"
      >
        Switch to {{ theEngine(other) }}
      </DialogButton>
    </p>
  </section>
</template>

<style scoped>
.head {
  display: flex;
  align-items: center;
  justify-content: space-between;
  margin-bottom: var(--gap-1);
}

.name::first-letter {
  text-transform: uppercase;
}

.name,
.transport {
  display: block;
}

.transport {
  font: var(--type-s);
}

.line {
  display: flex;
  align-items: center;
  justify-content: space-between;
  gap: var(--gap-2);
  margin: 0;
}
</style>
