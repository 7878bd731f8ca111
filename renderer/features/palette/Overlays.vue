<script setup lang="ts">
import AboutDialog from '../help/AboutDialog.vue';
import { SCREENS } from '../../shared/routing/address.ts';
import { goTo } from '../../shared/routing/route.ts';
import { SCREEN_LABELS } from '../../shared/routing/screens.ts';
import { VIEWS } from '../../shared/routing/timeline-views.ts';
import PaletteDialog from './PaletteDialog.vue';
import ShortcutsDialog from './ShortcutsDialog.vue';
import { openPalette, overlay, showShortcuts, toggleHelp } from '../../shared/routing/overlays.ts';
import { useShortcuts } from '../../shared/ui/shortcuts.ts';

/** The palette, the list of shortcuts, About, and the shortcuts that work on every page. */

/** Puts the cursor into the search field of the page; on a page without one, the palette searches. */
function focusFilter(): void {
  const field = document.querySelector<HTMLInputElement>('main input[type="search"]:not(:disabled)');
  if (field === null) openPalette();
  else field.select();
}

useShortcuts([
  { keys: 'Mod+K', group: 'Everywhere', text: 'Search or run a command', run: () => openPalette() },
  { keys: '/', group: 'Everywhere', text: 'Search on this page', run: focusFilter },
  { keys: '?', group: 'Everywhere', text: 'Keyboard shortcuts', run: showShortcuts },
  { keys: 'F1', group: 'Everywhere', text: 'Help', run: toggleHelp },
  ...SCREENS.map((screen) => ({
    keys: `g ${SCREEN_LABELS[screen].key}`,
    group: 'Go to' as const,
    text: SCREEN_LABELS[screen].text,
    run: () => goTo({ screen, rest: '' }),
  })),
  ...VIEWS.flatMap(({ key, text, value }) =>
    key === null
      ? []
      : { keys: `g ${key}`, group: 'Go to' as const, text, run: () => goTo({ screen: 'timeline', rest: value }) },
  ),
]);
</script>

<template>
  <PaletteDialog v-if="overlay?.kind === 'palette'" :start="overlay.query" @close="overlay = null" />
  <ShortcutsDialog v-else-if="overlay?.kind === 'shortcuts'" @close="overlay = null" />
  <AboutDialog v-else-if="overlay?.kind === 'about'" @close="overlay = null" />
</template>
