<script setup lang="ts">
import { BookOpen, X } from '@lucide/vue';
import { computed } from 'vue';
import { helpOpen, manualAt, showAbout, showManual, showShortcuts } from '../routing/overlays.ts';
import { route } from '../routing/route.ts';
import { SCREEN_LABELS } from '../routing/screens.ts';
import { useFleet } from '../stores/fleet.ts';
import Button from '../ui/Button.vue';
import IconButton from '../ui/IconButton.vue';
import { CONTENTS, PAGES, SCREENS_PAGE } from './manual-pages.ts';
import ManualDialog from './ManualDialog.vue';
import ManualText from './ManualText.vue';

/** Explains the page beside it, with its section of the manual. */
const help = computed(() => PAGES.get(SCREENS_PAGE)?.sections.find(({ anchor }) => anchor === route.value.screen));
const fleet = useFleet();
</script>

<template>
  <aside class="help" aria-label="Help" data-testid="help">
    <header class="head">
      <h2>Help: {{ SCREEN_LABELS[route.screen].text }}</h2>
      <IconButton label="Close help" :icon="X" @click="helpOpen = false" />
    </header>
    <ManualText class="text" :html="help?.body ?? ''" :page="SCREENS_PAGE" @follow="manualAt = $event" />
    <p v-if="fleet.lab === null && route.screen === 'topology'" class="about faint small-text">
      When you run Ringmaster from source, you can start a test lab with: <code>npm start -- --lab</code>
    </p>
    <div class="more">
      <Button size="s" :icon="BookOpen" @click="showManual()">Open the manual</Button>
      <Button size="s" @click="showShortcuts()">Keyboard shortcuts <kbd>?</kbd></Button>
      <Button size="s" data-testid="open-about" @click="showAbout()">About Ringmaster</Button>
    </div>
    <ManualDialog
      v-if="manualAt !== null"
      :place="{ ...manualAt, page: manualAt.page ?? CONTENTS }"
      @follow="manualAt = $event"
      @close="manualAt = null"
    />
  </aside>
</template>

<style scoped>
.help {
  display: flex;
  flex: none;
  flex-direction: column;
  gap: var(--gap-3);
  width: 280px;
  padding: var(--gap-4) var(--gap-4) var(--gap-6);
  border-left: 1px solid var(--line);
  background: var(--surface);
  overflow-y: auto;
}

.head {
  display: flex;
  align-items: center;
  justify-content: space-between;
}

/* The links to further reading end each section. */
.text :deep(ul) {
  padding: var(--gap-3) 0 0;
  border-top: 1px solid var(--line);
  list-style: none;
}

.text :deep(li + li) {
  margin-top: var(--gap-2);
}

.more {
  display: flex;
  flex-direction: column;
  align-items: flex-start;
  gap: var(--gap-2);
  margin-top: var(--gap-2);
}

@media (max-width: 1150px) {
  .help {
    position: fixed;
    inset: 0 0 0 auto;
    z-index: 30;
    box-shadow: var(--shadow-3);
  }
}
</style>
