<script setup lang="ts">
import { Scale } from '@lucide/vue';
import { shallowRef } from 'vue';
import { useFleet } from '../stores/fleet.ts';
import Dialog from '../ui/Dialog.vue';
import Fold from '../ui/Fold.vue';

const emit = defineEmits<{ close: [] }>();
const fleet = useFleet();
const notices = shallowRef<string>('Reading the notices…');

const NO_NOTICES = 'The notices could not be read. In a checkout, "npm run notices" writes them.';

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
    <p class="purpose">Ringmaster forms Linux servers into a cluster, shows it, and changes it.</p>
    <Fold text="Third-party software and its licences" :icon="Scale">
      <pre
        class="notices"
        tabindex="0"
        role="region"
        aria-label="Third-party software and its licences"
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
