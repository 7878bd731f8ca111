<script setup lang="ts">
import { Check } from '@lucide/vue';
import { computed, ref } from 'vue';
import type { ClusterColour } from '../../../electron/host/api.ts';
import { useCall } from '../../shared/connection/call.ts';
import { backend } from '../../shared/connection/backend.ts';
import { UNMARKED, useFleet } from '../../shared/stores/fleet.ts';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import Dialog from '../../shared/ui/Dialog.vue';

const { clusterId } = defineProps<{ clusterId: string }>();
const emit = defineEmits<{ close: [] }>();
const fleet = useFleet();
const name = computed(() => fleet.clusters.find(({ id }) => id === clusterId)?.name ?? 'the cluster');
const mark = ref({ ...(fleet.snapshot?.marks[clusterId] ?? UNMARKED) });
const saving = useCall();

/** design/base.css gives the stored names their colors. */
const COLOURS: readonly { readonly colour: ClusterColour | null; readonly text: string }[] = [
  { colour: null, text: 'None' },
  { colour: 'red', text: 'Magenta' },
  { colour: 'orange', text: 'Gray' },
  { colour: 'green', text: 'Cyan' },
  { colour: 'blue', text: 'Blue' },
  { colour: 'purple', text: 'Purple' },
];

async function save(): Promise<void> {
  if (await saving.run(() => backend.markCluster(clusterId, mark.value))) emit('close');
}
</script>

<template>
  <Dialog
    :title="`Protect ${name}`"
    description="These settings are stored on this computer only. The cluster is not changed."
    :width="460"
    data-testid="mark-dialog"
    @close="emit('close')"
  >
    <form id="mark" class="stack" @submit.prevent="save()">
      <fieldset class="colours">
        <legend class="legend">Color in the sidebar and at the top of the window</legend>
        <label
          v-for="{ colour, text } in COLOURS"
          :key="text"
          class="colour"
          :class="colour === null ? 'none' : `mark-${colour}`"
          :title="text"
        >
          <input v-model="mark.colour" class="unseen" type="radio" name="colour" :value="colour" />
          <span class="unseen">{{ text }}</span>
          <Check v-if="mark.colour === colour" class="icon icon-16" aria-hidden="true" />
        </label>
      </fieldset>
      <label class="tick">
        <input v-model="mark.readOnly" type="checkbox" data-testid="read-only-tick" />
        <span>
          Read-only mode
          <span class="note">Ringmaster blocks all changes to this cluster until you allow them again.</span>
        </span>
      </label>
      <Banner v-if="saving.error.value !== null" tone="bad">{{ saving.error.value }}</Banner>
    </form>
    <template #actions>
      <Button @click="emit('close')">Cancel</Button>
      <Button variant="primary" type="submit" form="mark" :busy="saving.busy.value">Save</Button>
    </template>
  </Dialog>
</template>

<style scoped>
.colours {
  display: flex;
  flex-wrap: wrap;
  gap: var(--gap-3);
  margin: 0;
  padding: 0;
  border: 0;
}

.legend {
  margin-bottom: var(--gap-2);
  padding: 0;
  font: var(--type-s);
  font-weight: 500;
}

.colour {
  position: relative;
  display: grid;
  place-items: center;
  width: 32px;
  height: 32px;
  border-radius: 50%;
  background: var(--mark);
  color: var(--on-fill);
  cursor: pointer;
}

.none {
  border: 1px dashed var(--line-control);
  background: none;
  color: var(--text);
}

.colour:has(:focus-visible) {
  outline: 2px solid var(--accent);
  outline-offset: 2px;
}

.tick {
  display: flex;
  align-items: flex-start;
  gap: var(--gap-2);
  font-weight: 500;
  cursor: pointer;
}

.note {
  display: block;
  color: var(--text-muted);
  font-weight: 400;
}
</style>
