<script setup lang="ts">
import { Box, HeartCrack, HeartPulse, Monitor } from '@lucide/vue';
import { computed } from 'vue';
import type { GuestView } from '../../../electron/host/api.ts';
import { goTo, route } from '../../shared/routing/route.ts';
import Badge from '../../shared/ui/Badge.vue';
import Name from '../../shared/ui/Name.vue';
import RowMenuButton from '../../shared/ui/RowMenuButton.vue';
import type { Tone } from '../../shared/words/host-words.ts';
import { bytes, duration } from '../../shared/words/time.ts';
import { isInHa, nameOf } from '../../shared/words/guest-facts.ts';
import { addressIn } from './place.ts';
import { POWER, switchGuests } from './power.ts';
import { powerOf } from './guest-obstacles.ts';
import { whyNot } from './why-not.ts';

/** One guest. `guest` stays the same object while nothing changes, so that the row is left alone. */
const { guest, isOnHost, placeId } = defineProps<{
  placeId: string;
  isOnHost: boolean;
  guest: GuestView;
  label: string;
  words: string;
  tone: Tone;
  selected: boolean;
  withNode: boolean;
  withHa: boolean;
}>();
const emit = defineEmits<{ select: [isRange: boolean]; more: [event: MouseEvent] }>();

const name = computed(() => nameOf(guest));
const percent = computed(() => (guest.cpu === null ? '–' : `${Math.round(guest.cpu * 100)} %`));
/** `4 GiB`: a column of round numbers is easier to read without their zeros. */
const amount = (size: number): string => bytes(size).replace('.0 ', ' ');
const memory = computed(() => {
  const inForce = amount(guest.startedMemory ?? guest.memory);
  return guest.memoryUsed === null ? inForce : `${amount(guest.memoryUsed)} of ${inForce}`;
});

const ha = computed(() => {
  if (!isInHa(guest)) return { text: '–', title: 'Not managed by HA.' };
  if (guest.haState === 'error') return { text: 'Error', title: guest.haNote, icon: HeartCrack, isBad: true };
  if (guest.haState === 'unknown')
    return { text: '?', title: 'The guest is managed by HA, but HA is not responding.', icon: HeartPulse };
  return { text: 'Yes', title: 'Managed by HA.', icon: HeartPulse };
});
/** A stop loses data, so it stays in the menu. */
const buttons = computed(() =>
  powerOf(guest)
    .filter((power) => power !== 'stop')
    .map((power) => ({
      power,
      ...POWER[power],
      why: whyNot({ id: placeId }, guest, power),
    })),
);

/** Ctrl and Shift select, as in a file manager. */
function click(event: MouseEvent): void {
  if (event.ctrlKey || event.metaKey || event.shiftKey) emit('select', event.shiftKey);
}
function open(event: MouseEvent): void {
  if (event.ctrlKey || event.metaKey || event.shiftKey) return;
  // The filter is still there when one comes back.
  goTo({ ...addressIn({ id: placeId, isHost: isOnHost }, guest.vmid), query: route.value.query });
}
</script>

<template>
  <div
    class="row"
    :class="{ selected }"
    role="row"
    :aria-selected="selected"
    :data-vmid="guest.vmid"
    :data-testid="`guest-${guest.vmid}`"
    :data-state="guest.state"
    @click="click"
  >
    <span role="cell" class="row-2">
      <input
        type="checkbox"
        :aria-label="`Select ${name}`"
        :checked="selected"
        @click.stop="emit('select', $event.shiftKey)"
      />
    </span>
    <span role="cell" class="name row-2">
      <component
        :is="guest.kind === 'vm' ? Monitor : Box"
        class="kind"
        :aria-label="guest.kind === 'vm' ? 'Virtual machine' : 'Container'"
      />
      <button type="button" class="open" @click="open"><Name :text="name" /></button>
    </span>
    <span v-if="withNode" role="cell"><Name :text="guest.node" /></span>
    <span role="cell" class="row-2">
      <Badge :tone="tone" dot>{{ label }}</Badge>
      <span v-if="words !== ''" class="words truncate" :title="words">{{ words }}</span>
    </span>
    <span
      role="cell"
      class="address truncate"
      :class="{ faint: !guest.address || guest.address.source === 'settings' }"
      :title="
        guest.address?.source === 'settings'
          ? `${guest.address.address}, from the guest configuration`
          : guest.address?.address
      "
      >{{ guest.address?.address ?? '–' }}</span
    >
    <span
      v-if="withHa"
      role="cell"
      class="ha"
      :class="{ faint: ha.icon === undefined, bad: ha.isBad }"
      :title="ha.title"
    >
      <component :is="ha.icon" v-if="ha.icon !== undefined" class="icon-14" aria-hidden="true" />{{ ha.text }}
    </span>
    <span role="cell" class="number vmid">{{ guest.vmid }}</span>
    <span role="cell" class="number cpu">{{ percent }}</span>
    <span role="cell" class="number memory" :class="{ faint: guest.memoryUsed === null }">{{ memory }}</span>
    <span role="cell" class="number up">{{ guest.upMs === null ? '–' : duration(guest.upMs) }}</span>
    <span role="cell" class="actions">
      <button
        v-for="{ power, verb, icon, why } in buttons"
        :key="power"
        type="button"
        class="power"
        :aria-label="`${verb} ${name}`"
        :title="why ?? verb"
        :aria-disabled="why !== null"
        @click.stop="why === null && switchGuests(placeId, power, [guest])"
      >
        <component :is="icon" class="icon-14" aria-hidden="true" />
      </button>
      <RowMenuButton :label="`Actions for ${name}`" @click.stop="emit('more', $event)" />
    </span>
  </div>
</template>

<style scoped>
.row {
  display: grid;
  grid-template-columns: var(--columns);
  align-items: center;
  gap: 0 var(--gap-3);
  height: 36px;
  padding: 0 var(--gap-2);
  border-bottom: 1px solid var(--line);
  content-visibility: auto;
  contain-intrinsic-height: 36px;
}

.row:hover {
  background: var(--surface-hover);
}

.selected,
.selected:hover {
  background: var(--accent-soft);
}

.row > span {
  min-width: 0;
  white-space: nowrap;
}

.kind {
  width: 14px;
  height: 14px;
  flex: none;
  color: var(--text-faint);
}

.open {
  display: flex;
  min-width: 0;
  padding: 0;
  border: 0;
  background: none;
  font-weight: 600;
  text-align: left;
  cursor: pointer;
}

.open:hover {
  text-decoration: underline;
}

.words {
  min-width: 0;
  color: var(--text-muted);
  font: var(--type-s);
}

.number {
  text-align: right;
}

.ha,
.actions {
  display: flex;
  align-items: center;
}

.ha {
  gap: var(--gap-1);
}

.bad {
  color: var(--bad);
}

.actions {
  justify-content: flex-end;
}

.power {
  display: grid;
  place-items: center;
  width: 28px;
  height: 28px;
  padding: 0;
  border: 0;
  border-radius: var(--radius-2);
  background: none;
  color: var(--text-muted);
  cursor: pointer;
}

.power[aria-disabled='false']:hover {
  background: var(--surface-active);
  color: var(--text);
}

.power[aria-disabled='true'] {
  cursor: not-allowed;
  opacity: 0.4;
}

.faint {
  color: var(--text-faint);
}

input {
  width: 14px;
  height: 14px;
  margin: 0;
  accent-color: var(--accent-fill);
  cursor: pointer;
}
</style>
