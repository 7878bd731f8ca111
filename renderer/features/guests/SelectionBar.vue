<script setup lang="ts">
import { MoveRight, X } from '@lucide/vue';
import { computed } from 'vue';
import type { GuestView } from '../../../electron/host/api.ts';
import { useDialogs } from '../../shared/stores/dialogs.ts';
import Button from '../../shared/ui/Button.vue';
import IconButton from '../../shared/ui/IconButton.vue';
import Menu from '../../shared/ui/Menu.vue';
import { count } from '../../shared/words/time.ts';
import GuardedButton from '../../shared/ui/GuardedButton.vue';
import { ableTo, guestEntries } from './guest-menu.ts';
import type { GuestPlace } from './place.ts';
import { POWER, switchGuests } from './power.ts';

/** Offers the actions for the selected guests. */
const { cluster, guests } = defineProps<{ cluster: GuestPlace; guests: readonly GuestView[] }>();
const emit = defineEmits<{ clear: [] }>();
const dialogs = useDialogs();
const buttons = computed(() =>
  (['start', 'shutdown', 'reboot'] as const).map((power) => ({
    power,
    ...POWER[power],
    ...ableTo(cluster, guests, power),
  })),
);
const migrate = (): void =>
  dialogs.open({ kind: 'guests', clusterId: cluster.id, ask: { kind: 'move', guests, target: null } });
</script>

<template>
  <div class="bar" role="toolbar" :aria-label="`${count(guests.length, 'guest')} selected`" data-testid="selection">
    <span class="count" role="status">{{ count(guests.length, 'guest') }} selected</span>
    <GuardedButton
      v-for="{ power, text, icon, able, why } in buttons"
      :key="power"
      size="s"
      :icon="icon"
      :why="why"
      :disabled="able.length === 0"
      @click="switchGuests(cluster.id, power, able)"
    >
      {{ text }}
    </GuardedButton>
    <GuardedButton
      v-if="!cluster.isHost"
      size="s"
      :icon="MoveRight"
      :why="ableTo(cluster, guests, 'migrate').why"
      @click="migrate()"
    >
      Migrate…
    </GuardedButton>
    <Menu :entries="() => guestEntries(cluster, guests)" align="start">
      <Button size="s" variant="ghost">More…</Button>
    </Menu>
    <span class="space"></span>
    <IconButton label="Clear selection" :icon="X" @click="emit('clear')" />
  </div>
</template>

<style scoped>
.bar {
  display: flex;
  flex: none;
  flex-wrap: wrap;
  align-items: center;
  gap: var(--gap-2);
  min-height: 44px;
  padding: var(--gap-1) var(--gap-6);
  border-bottom: 1px solid var(--accent-line);
  background: var(--accent-soft);
}

.count {
  margin-right: var(--gap-2);
  font-weight: 600;
}

.space {
  flex: 1;
}
</style>
