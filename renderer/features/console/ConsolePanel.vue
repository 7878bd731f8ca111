<script setup lang="ts">
import { ChevronDown, ChevronUp, Plus, SquareTerminal, X } from '@lucide/vue';
import { computed, nextTick, onUnmounted, useTemplateRef } from 'vue';
import { useShortcuts } from '../../shared/ui/shortcuts.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import IconButton from '../../shared/ui/IconButton.vue';
import Menu, { type MenuEntry } from '../../shared/ui/Menu.vue';
import Name from '../../shared/ui/Name.vue';
import ConsoleView from './ConsoleView.vue';
import { consoleEntries } from './console-menu.ts';
import { hostNameOf, useConsoles, type ConsoleTab } from './consoles.ts';

const consoles = useConsoles();
const fleet = useFleet();

const panel = useTemplateRef<HTMLElement>('panel');

/** The cursor leaves the terminal, which would swallow all other keys. */
async function hide(): Promise<void> {
  consoles.shown = false;
  await nextTick();
  panel.value?.querySelector<HTMLElement>('[data-testid="console-toggle"]')?.focus();
}
// The last console was closed: the keyboard goes on in the page.
onUnmounted(() => {
  if (document.activeElement === document.body) document.querySelector<HTMLElement>('main')?.focus();
});
useShortcuts([
  {
    keys: 'Mod+`',
    group: 'Everywhere',
    text: 'Show or hide consoles',
    run: () => (consoles.shown ? void hide() : (consoles.shown = true)),
  },
]);

const MIN_HEIGHT = 120;
const STEP = 24;
const most = (): number => Math.max(MIN_HEIGHT, window.innerHeight - 200);
const setHeight = (pixels: number): void => {
  consoles.height = Math.round(Math.min(most(), Math.max(MIN_HEIGHT, pixels)));
};

function drag(start: PointerEvent): void {
  const edge = start.currentTarget as HTMLElement;
  const from = consoles.height + start.clientY;
  edge.setPointerCapture(start.pointerId);
  const move = ({ clientY }: PointerEvent): void => setHeight(from - clientY);
  edge.addEventListener('pointermove', move);
  edge.addEventListener('lostpointercapture', () => edge.removeEventListener('pointermove', move), { once: true });
}

/** The colour of the host's cluster, so that nobody types into the wrong console. */
function markOf({ guest, hostId }: ConsoleTab): string | null {
  const clusterId = guest?.clusterId ?? fleet.host(hostId)?.clusterId ?? '';
  const colour = fleet.snapshot?.marks[clusterId]?.colour ?? null;
  return colour === null ? null : `marked mark-${colour}`;
}

/** Every connected host, for another console. */
const entries = computed<MenuEntry[]>(() =>
  fleet.hosts.flatMap((host) => consoleEntries(host, (name) => ({ shell: name, root: `${name} as root` }))),
);
</script>

<template>
  <section ref="panel" class="panel" aria-label="Consoles" data-testid="console-panel">
    <div
      v-if="consoles.shown"
      class="edge"
      role="separator"
      aria-orientation="horizontal"
      aria-label="Console panel height"
      tabindex="0"
      :aria-valuenow="consoles.height"
      :aria-valuemin="MIN_HEIGHT"
      :aria-valuemax="most()"
      @pointerdown="drag"
      @keydown.up.prevent="setHeight(consoles.height + STEP)"
      @keydown.down.prevent="setHeight(consoles.height - STEP)"
    ></div>
    <div class="bar">
      <ul class="tabs">
        <li
          v-for="tab in consoles.tabs"
          :key="tab.key"
          class="tab"
          :class="[{ chosen: tab.key === consoles.chosen }, markOf(tab)]"
        >
          <button
            type="button"
            class="name"
            :aria-current="tab.key === consoles.chosen ? 'true' : undefined"
            @click="consoles.choose(tab.key)"
          >
            <SquareTerminal class="icon icon-14" aria-hidden="true" />
            <Name :text="hostNameOf(tab)" />
            <span v-if="tab.asRoot" class="root">root</span>
          </button>
          <button
            type="button"
            class="close"
            :aria-label="`Close the console of ${hostNameOf(tab)}`"
            @click="consoles.close(tab.key)"
          >
            <X class="icon icon-14" aria-hidden="true" />
          </button>
        </li>
      </ul>
      <Menu :entries="entries" side="top" align="start">
        <IconButton label="Open another console" :icon="Plus" />
      </Menu>
      <span class="space"></span>
      <IconButton
        :label="consoles.shown ? 'Hide consoles (Ctrl+`)' : 'Show consoles (Ctrl+`)'"
        :icon="consoles.shown ? ChevronDown : ChevronUp"
        data-testid="console-toggle"
        @click="consoles.shown = !consoles.shown"
      />
    </div>
    <div v-show="consoles.shown" class="screens" :style="{ height: `${consoles.height}px` }">
      <ConsoleView
        v-for="tab in consoles.tabs"
        v-show="tab.key === consoles.chosen"
        :key="tab.key"
        :tab="tab"
        :active="consoles.shown && tab.key === consoles.chosen"
        @opened="(id: string | null) => (tab.consoleId = id)"
        @leave="hide()"
      />
    </div>
  </section>
</template>

<style scoped>
.panel {
  position: relative;
  flex: none;
  border-top: 1px solid var(--line-strong);
  background: var(--surface);
}

.edge {
  position: absolute;
  z-index: 1;
  top: -4px;
  right: 0;
  left: 0;
  height: 8px;
  cursor: ns-resize;
  touch-action: none;
}

.edge:hover {
  background: linear-gradient(var(--accent), var(--accent)) center / 100% 2px no-repeat;
}

.bar {
  display: flex;
  align-items: center;
  gap: var(--gap-1);
  height: 36px;
  padding: 0 var(--gap-2);
}

.tabs {
  display: flex;
  gap: 2px;
  min-width: 0;
  overflow-x: auto;
  scrollbar-width: none;
}

.tab {
  display: flex;
  flex: none;
  align-items: center;
  height: 28px;
  border-radius: var(--radius-2);
  color: var(--text-muted);
}

.marked {
  box-shadow: inset 0 -3px var(--mark);
}

.tab:hover {
  background: var(--surface-hover);
}

.chosen,
.chosen:hover {
  background: var(--surface-active);
  color: var(--text);
}

.name,
.close {
  display: flex;
  align-items: center;
  height: 28px;
  border: 0;
  border-radius: var(--radius-2);
  background: none;
  cursor: pointer;
}

.name {
  gap: 6px;
  max-width: 220px;
  padding: 0 2px 0 var(--gap-2);
  font-weight: 500;
}

.close {
  padding: 0 6px;
  color: var(--text-faint);
}

.close:hover {
  color: var(--text);
}

.name:focus-visible,
.close:focus-visible {
  outline-offset: -2px;
}

.root {
  color: var(--warn);
  font: var(--type-xs);
  font-weight: 600;
}

.space {
  flex: 1;
}

.screens {
  max-height: calc(100vh - 200px);
}
</style>
