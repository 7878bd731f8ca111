<script setup lang="ts">
import { computed } from 'vue';
import type { ClusterView } from '../../../electron/host/api.ts';
import { useDialogs } from '../../shared/stores/dialogs.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import Badge from '../../shared/ui/Badge.vue';
import Button from '../../shared/ui/Button.vue';
import Name from '../../shared/ui/Name.vue';
import { whyNotReconfigure } from '../../shared/words/procedure-words.ts';
import { whyQDevice, qdeviceWords } from '../../shared/words/qdevice-words.ts';

/** The QDevice of the cluster, or the offer of one. */
const { cluster } = defineProps<{ cluster: ClusterView }>();
const fleet = useFleet();
const dialogs = useDialogs();
const words = computed(() => qdeviceWords(cluster, fleet.allHosts));
const why = computed(() => whyQDevice(cluster));
const blocked = computed(() => whyNotReconfigure(cluster) !== null);
</script>

<template>
  <section v-if="words !== null || why !== null" class="side-section" aria-label="QDevice" data-testid="qdevice-panel">
    <h3 class="heading">QDevice</h3>
    <template v-if="words !== null">
      <p class="line">
        <Name class="name" :text="words.name" />
        <Badge :tone="words.tone" dot>{{ words.label }}</Badge>
        <Button
          v-if="cluster.capabilities.changeQDevice"
          size="s"
          variant="ghost"
          class="remove"
          :disabled="blocked"
          data-testid="remove-qdevice"
          @click="dialogs.open({ kind: 'remove-qdevice', clusterId: cluster.id })"
        >
          Remove…
        </Button>
      </p>
      <p class="sentence">{{ words.sentence }}</p>
    </template>
    <template v-else>
      <p class="sentence">{{ why }}</p>
      <Button
        size="s"
        class="add"
        :disabled="blocked"
        data-testid="add-qdevice"
        @click="dialogs.open({ kind: 'add-qdevice', clusterId: cluster.id })"
      >
        Add a QDevice…
      </Button>
    </template>
  </section>
</template>

<style scoped>
.heading {
  margin: 0 0 var(--gap-2);
  font: var(--type-m);
  font-weight: 600;
}

.line {
  display: flex;
  align-items: center;
  gap: var(--gap-2);
  margin: 0;
}

.remove {
  margin-left: auto;
}

.sentence {
  margin: 0;
  color: var(--text-muted);
  font: var(--type-s);
}

.add {
  margin-top: var(--gap-3);
}
</style>
