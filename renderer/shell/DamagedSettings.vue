<script setup lang="ts">
import { backend } from '../shared/connection/backend.ts';
import { useToasts } from '../shared/stores/toasts.ts';
import Banner from '../shared/ui/Banner.vue';
import Button from '../shared/ui/Button.vue';

/** Names the damaged settings files and their copies, on every screen, until the user dismisses that. */
const { notices } = defineProps<{ notices: readonly string[] }>();
const toasts = useToasts();
const dismiss = () => toasts.attempt('Could not dismiss the notice', () => backend.dismissDamage([...notices]));
</script>

<template>
  <div class="damaged">
    <Banner tone="warn" data-testid="damaged-settings">
      <div class="notices stack-2" tabindex="0">
        <p v-for="notice in notices" :key="notice">{{ notice }}</p>
      </div>
      <template #action><Button size="s" @click="dismiss()">Dismiss</Button></template>
    </Banner>
  </div>
</template>

<style scoped>
.damaged {
  padding: var(--gap-3) var(--gap-6) 0;
}

.notices {
  max-height: 25vh;
  overflow-y: auto;
}
</style>
