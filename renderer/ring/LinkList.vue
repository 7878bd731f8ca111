<script setup lang="ts">
import { computed } from 'vue';
import ChangeTag from './ChangeTag.vue';
import type { LinkState } from './parts.ts';
import { explainRole } from './link-roles.ts';
import LinkNumber from './LinkNumber.vue';
import { shortenAddresses } from './short-addresses.ts';

/** The legend of the diagram: subnet, priority and state of each link. A click selects the link. */
const { links, width } = defineProps<{
  links: readonly LinkState[];
  /** The keys of the highlighted parts. */
  lit: readonly string[];
  width: number;
  /** The number of a link follows it in the test id of its button. */
  testId: string;
}>();
const emit = defineEmits<{ pick: [key: string]; hover: [key: string | null] }>();

/** More links than this are listed in several columns. */
const MAX_ROWS = 3;
const CHARACTER_WIDTH = 6.7;
const isDense = computed(() => links.length > MAX_ROWS);
/** The width that the longest state needs beyond that of "standby". */
const stateExtra = computed(() => (links.some(({ fault, role }) => (fault ?? role).startsWith('partly')) ? 36 : 0));
const columns = computed(() => {
  const longest = Math.max(0, ...links.map(({ subnet }) => subnet.text.length));
  const needed = 130 + stateExtra.value + longest * CHARACTER_WIDTH;
  return !isDense.value ? 1 : links.length > 4 && width / 3 >= needed ? 3 : 2;
});
const rows = computed(() => Math.ceil(links.length / columns.value));
const isNarrow = computed(() => width / columns.value < (isDense.value ? 310 : 420));
const subnets = computed(() => {
  const room = isDense.value
    ? width / columns.value - (isNarrow.value ? 130 : 170)
    : width - (isNarrow.value ? 220 : 260);
  const texts = links.map(({ subnet }) => subnet.text).filter((text) => text !== '');
  const short = shortenAddresses(texts, (room - stateExtra.value) / CHARACTER_WIDTH);
  return links.map(({ subnet }) => short[texts.indexOf(subnet.text)] ?? '');
});
const hintFor = (state: LinkState): string => `${state.subnet.detail} ${explainRole(state)}`.trim();
</script>

<template>
  <div class="links" :class="{ dense: isDense }" :style="{ '--columns': columns }" role="group" aria-label="Links">
    <button
      v-for="(state, index) in links"
      :key="state.key"
      type="button"
      class="link"
      :style="{ gridRow: (index % rows) + 1, gridColumn: `${4 * Math.floor(index / rows) + 1} / span 4` }"
      :aria-pressed="lit.includes(state.key) || state.fault === 'failed'"
      :title="hintFor(state)"
      :data-part="state.key"
      :data-link="state.link"
      :data-testid="`${testId}-${state.link}`"
      @click="emit('pick', state.key)"
      @pointerenter="emit('hover', state.key)"
      @pointerleave="emit('hover', null)"
    >
      <span class="name row-1">
        <span :class="{ unseen: isDense }">Link </span>
        <LinkNumber :link="state.link" :is-active="state.role.endsWith('active')" :is-down="state.fault !== null" />
      </span>
      <span class="subnet truncate">{{ subnets[index] }}</span>
      <span class="priority">{{
        state.priority === null ? '' : `${isNarrow ? 'prio' : 'priority'} ${state.priority}`
      }}</span>
      <span class="row-1">
        <span v-if="state.fault !== null" class="fault">{{ state.fault }}</span>
        <span v-else-if="state.mark !== 'removed'" :class="{ 'in-use': state.role.endsWith('active') }">{{
          state.role
        }}</span>
        <span v-else-if="isDense" aria-hidden="true">removed</span>
        <ChangeTag v-if="state.mark !== null" :class="{ corner: isDense }" :mark="state.mark" :brief="isDense" />
      </span>
    </button>
  </div>
</template>

<style scoped>
.links {
  display: grid;
  flex: none;
  grid-auto-rows: 24px;
  grid-template-columns: auto minmax(0, auto) auto auto;
  justify-content: start;
  padding: var(--gap-1) var(--gap-3) 0;
}

.dense {
  grid-template-columns: repeat(var(--columns), max-content minmax(0, max-content) max-content auto);
  justify-content: stretch;
  padding-top: 0;
}

.link {
  position: relative;
  display: grid;

  grid-template-columns: subgrid;
  align-items: center;
  column-gap: var(--gap-4);
  padding: 0 7px;
  border: 1px solid transparent;
  border-radius: var(--radius-2);
  background: none;
  color: var(--text-muted);
  font: var(--type-s);
  text-align: left;
  white-space: nowrap;
  cursor: pointer;
}

.dense .link {
  column-gap: 6px;
  font: var(--type-xs);
}

.link:hover {
  background: var(--surface-hover);
}

.link[aria-pressed='true'] {
  border-color: var(--accent);
}

.name {
  gap: 6px;
}

.subnet {
  color: var(--text);
  font: 11px/16px var(--font-mono);
}

/* Next to the link's number it takes no room from the subnet. */
.corner {
  position: absolute;
  top: 4px;
  left: -8px;
}

.in-use {
  color: var(--text);
  font-weight: 600;
}

.fault {
  color: var(--warn);
  font-weight: 600;
}
</style>
