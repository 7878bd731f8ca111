<script setup lang="ts">
import { ArrowLeft, EllipsisVertical, Expand, Keyboard, MonitorOff, ServerCrash, SquareTerminal } from '@lucide/vue';
import { computed, defineAsyncComponent, useTemplateRef } from 'vue';
import { openGuestConsole } from '../../console/consoles.ts';
import { goTo, route } from '../../../shared/routing/route.ts';
import Button from '../../../shared/ui/Button.vue';
import EmptyState from '../../../shared/ui/EmptyState.vue';
import IconButton from '../../../shared/ui/IconButton.vue';
import Loading from '../../../shared/ui/Loading.vue';
import Menu from '../../../shared/ui/Menu.vue';
import ScreenFrame from '../../../shared/ui/ScreenFrame.vue';
import { duration } from '../../../shared/words/time.ts';
import { nameOf, runs, type ShownGuest } from '../../../shared/words/guest-facts.ts';
import GuardedButton from '../../../shared/ui/GuardedButton.vue';
import { guestEntries } from '../guest-menu.ts';
import type { GuestPlace } from '../place.ts';
import { POWER, switchGuests } from '../power.ts';
import { powerOf } from '../guest-obstacles.ts';
import { whyNot } from '../why-not.ts';
import GuestParts from './GuestParts.vue';

/** One guest: its screen, its details, and everything that can be done with it. */
const { guests, place, vmid } = defineProps<{
  place: GuestPlace;
  vmid: number;
  /** The guests of the place; null until they are known. */
  guests: readonly ShownGuest[] | null;
  /** Why they, or some of them, cannot be read. */
  error: string | null;
}>();
/** noVNC is loaded with the first screen. */
const GuestScreen = defineAsyncComponent({
  loader: () => import('../screen/GuestScreen.vue'),
  loadingComponent: Loading,
  delay: 0,
});
const shown = computed(() => guests?.find((one) => one.guest.vmid === vmid) ?? null);
const guest = computed(() => shown.value?.guest ?? null);
const name = computed(() => (guest.value === null ? `Guest ${vmid}` : nameOf(guest.value)));
const state = computed(() => shown.value?.state ?? null);
const subtitle = computed(() => {
  if (guest.value === null || state.value === null) return '';
  const { kind, node, upMs } = guest.value;
  const what = kind === 'vm' ? 'Virtual machine' : 'Container';
  return [
    `${place.capabilities.realMachines ? what : `Simulated ${what.toLowerCase()}`} ${vmid} on ${node}`,
    `${state.value.label}${upMs === null ? '' : ` ${duration(upMs)}`}`,
  ].join(' · ');
});
const hasConsole = computed(() => guest.value !== null && runs(guest.value) && place.capabilities.realMachines);
const hasScreen = computed(() => hasConsole.value && guest.value?.kind === 'vm');

const screen = useTemplateRef<{ sendCtrlAltDel(): void; fillWindow(): Promise<void> | undefined }>('screen');
const back = useTemplateRef<HTMLElement>('back');
const openConsole = (): void => openGuestConsole({ clusterId: place.id, vmid, name: name.value });
</script>

<template>
  <ScreenFrame :title="name" :subtitle="subtitle">
    <template #actions>
      <span ref="back" tabindex="-1"></span>
      <Button :icon="ArrowLeft" variant="ghost" @click="goTo({ screen: 'guests', rest: '', query: route.query })">
        All guests
      </Button>
      <template v-if="guest !== null">
        <template v-if="hasScreen">
          <IconButton label="Send Ctrl+Alt+Del" :icon="Keyboard" @click="screen?.sendCtrlAltDel()" />
          <IconButton label="Full screen" :icon="Expand" @click="screen?.fillWindow()" />
        </template>
        <Button
          v-if="hasConsole"
          variant="ghost"
          :icon="SquareTerminal"
          data-testid="guest-console"
          @click="openConsole()"
        >
          Open console
        </Button>
        <GuardedButton
          v-for="power in powerOf(guest)"
          :key="power"
          :variant="power === 'start' || power === 'resume' ? 'primary' : 'secondary'"
          :icon="POWER[power].icon"
          :why="whyNot(place, guest, power)"
          :data-testid="`power-${power}`"
          @click="guest !== null && switchGuests(place.id, power, [guest])"
        >
          {{ power === 'stop' ? 'Stop…' : POWER[power].text }}
        </GuardedButton>
        <Menu :entries="() => (guest === null ? [] : guestEntries(place, [guest]))">
          <IconButton :label="`Actions for ${name}`" :icon="EllipsisVertical" data-testid="guest-menu" />
        </Menu>
      </template>
    </template>
    <div v-if="shown !== null" :class="{ 'with-screen': hasScreen }">
      <GuestScreen
        v-if="hasScreen"
        ref="screen"
        :key="shown.guest.node"
        :cluster-id="place.id"
        :vmid="vmid"
        :name="name"
        @leave="back?.focus()"
      />
      <GuestParts class="details" :place="place" :guest="shown.guest" :state="shown.state" />
    </div>
    <EmptyState v-else-if="error !== null" :icon="ServerCrash" title="Could not load the guests" tone="bad">
      {{ error }}
    </EmptyState>
    <Loading v-else-if="guests === null" text="Loading the guests" />
    <EmptyState v-else :icon="MonitorOff" :title="`Guest ${vmid} not found`">
      The guest was destroyed, or belongs to another cluster.
    </EmptyState>
  </ScreenFrame>
</template>

<style scoped>
.with-screen {
  display: grid;
  grid-template: 60vh auto / minmax(0, 1fr);
}

@media (min-width: 1100px) {
  .with-screen {
    grid-template: minmax(0, 1fr) / minmax(0, 1fr) 420px;
    height: 100%;
  }

  .with-screen .details {
    overflow-y: auto;
    border-left: 1px solid var(--line);
  }
}
</style>
