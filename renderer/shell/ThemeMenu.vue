<script setup lang="ts">
import { Moon, Sun } from '@lucide/vue';
import { computed } from 'vue';
import { themeEntries } from '../features/palette/app-menu.ts';
import { useTheme } from '../shared/stores/theme.ts';
import Menu from '../shared/ui/Menu.vue';

const theme = useTheme();
const entries = computed(themeEntries);
</script>

<template>
  <Menu :entries="entries" align="start" side="top">
    <button type="button" class="theme" aria-label="Theme" data-testid="theme-menu">
      <component :is="theme.dark ? Moon : Sun" class="icon icon-16" aria-hidden="true" />
    </button>
  </Menu>
</template>

<style scoped>
.theme {
  display: grid;
  place-items: center;
  width: 32px;
  height: 32px;
  padding: 0;
  border: 0;
  border-radius: var(--radius-2);
  background: none;
  color: var(--text-muted);
  cursor: pointer;
}

.theme:hover,
.theme[data-state='open'] {
  background: var(--surface-active);
  color: var(--text);
}
</style>
