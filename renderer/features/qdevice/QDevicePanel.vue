<script setup lang="ts">
import { computed } from 'vue';
import type { ClusterView } from '../../../electron/host/api.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import Badge from '../../shared/ui/Badge.vue';
import Name from '../../shared/ui/Name.vue';
import { whyQDevice, qdeviceWords } from '../../shared/words/qdevice-words.ts';
import DialogButton from '../../shared/ui/DialogButton.vue';

/** The QDevice of the cluster, or the offer of one. */
const { cluster } = defineProps<{ cluster: ClusterView }>();
const fleet = useFleet();
const words = computed(() => qdeviceWords(cluster, fleet.allHosts));
const why = computed(() => whyQDevice(cluster));
</script>

<template>
  <section v-if="words !== null || why !== null" class="side-section" aria-label="QDevice" data-testid="qdevice-panel">
    <h3 class="heading">QDevice</h3>
    <template v-if="words !== null">
      <p class="line">
        <Name class="name" :text="words.name" />
        <Badge :tone="words.tone" dot>{{ words.label }}</Badge>
        <DialogButton
          v-if="cluster.capabilities.changeQDevice"
          size="s"
          variant="ghost"
          class="remove"
          data-testid="remove-qdevice"
          :dialog="{ kind: 'remove-qdevice', clusterId: cluster.id }"
        >
          Remove…
        </DialogButton>
      </p>
      <p class="sentence">{{ words.sentence }}</p>
    </template>
    <template v-else>
      <p class="sentence">{{ why }}</p>
      <DialogButton
        size="s"
        class="add"
        data-testid="add-qdevice"
        :dialog="{ kind: 'add-qdevice', clusterId: cluster.id }"
      >
        Add a QDevice…
      </DialogButton>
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
