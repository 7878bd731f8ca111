<script setup lang="ts">
import { ExternalLink, X } from '@lucide/vue';
import { computed } from 'vue';
import { showShortcuts } from '../palette/palette.ts';
import { route } from '../routing/route.ts';
import { SCREEN_LABELS } from '../routing/screens.ts';
import { useFleet } from '../stores/fleet.ts';
import Button from '../ui/Button.vue';
import IconButton from '../ui/IconButton.vue';
import { HELP } from '../words/help-words.ts';
import { helpOpen } from './help.ts';
import { texts } from '../words/texts/help.ts';

/** Explains the page beside it. */
const help = computed(() => HELP[route.value.screen]);
const fleet = useFleet();
</script>

<template>
  <aside v-if="helpOpen" class="help" :aria-label="texts.help" data-testid="help">
    <header class="head">
      <h2>{{ texts.helpWith(SCREEN_LABELS[route.screen].text) }}</h2>
      <IconButton :label="texts.closeHelp" :icon="X" @click="helpOpen = false" />
    </header>
    <p v-for="sentence in help.sentences" :key="sentence">{{ sentence }}</p>
    <h3>{{ texts.manual }}</h3>
    <ul>
      <li v-for="{ title, about, url } in help.manual" :key="url">
        <a :href="url" target="_blank" rel="noreferrer">
          {{ title }}<ExternalLink class="icon-12" :aria-label="texts.opensInBrowser" />
        </a>
        <span class="about faint small-text">{{ about }}</span>
      </li>
    </ul>
    <p v-if="fleet.lab === null && route.screen === 'topology'" class="about faint small-text">
      {{ texts.labIsBackWith }} <code>{{ texts.startWithLab }}</code>
    </p>
    <Button size="s" class="keys" @click="showShortcuts()">{{ texts.keyboardShortcuts }} <kbd>?</kbd></Button>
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

h3 {
  margin-top: var(--gap-2);
  color: var(--text-faint);
}

ul {
  display: flex;
  flex-direction: column;
  gap: var(--gap-2);
}

li {
  display: flex;
  flex-direction: column;
}

a {
  display: inline-flex;
  align-items: center;
  gap: var(--gap-1);
  width: fit-content;
}

.keys {
  align-self: flex-start;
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
