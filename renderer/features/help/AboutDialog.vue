<script setup lang="ts">
import { Scale } from '@lucide/vue';
import { shallowRef } from 'vue';
import { useFleet } from '../../shared/stores/fleet.ts';
import Dialog from '../../shared/ui/Dialog.vue';
import Fold from '../../shared/ui/Fold.vue';

const emit = defineEmits<{ close: [] }>();
const fleet = useFleet();
const notices = shallowRef<string>('Loading the notices…');

const NO_NOTICES =
  'Could not load the third-party notices. In a source checkout, run "npm run notices" to generate them.';

// build/notices/app-notices.ts writes this file beside the page.
void fetch('./THIRD-PARTY-NOTICES.txt')
  .then((answer) => (answer.ok ? answer.text() : NO_NOTICES))
  .catch(() => NO_NOTICES)
  .then((text) => (notices.value = text));
</script>

<template>
  <Dialog
    title="About Ringmaster"
    :description="`Version ${fleet.snapshot?.version ?? ''}`"
    :width="680"
    data-testid="about"
    @close="emit('close')"
  >
    <p class="purpose">Ringmaster creates, monitors and safely changes Corosync clusters of Linux servers.</p>
    <Fold text="Third-party software and licenses" :icon="Scale">
      <pre
        class="notices"
        tabindex="0"
        role="region"
        aria-label="Third-party software and licenses"
        data-testid="notices"
        >{{ notices }}</pre>
    </Fold>
  </Dialog>
</template>

<style scoped>
.purpose {
  margin-bottom: var(--gap-3);
}

.notices {
  max-height: 50vh;
  margin: var(--gap-2) 0 0;
  padding: var(--gap-3);
  border: 1px solid var(--line);
  border-radius: var(--radius-2);
  background: var(--ground-sunken);
  font-size: 12px;
  overflow: auto;
  white-space: pre-wrap;
}
</style>
