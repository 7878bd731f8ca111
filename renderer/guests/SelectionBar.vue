<script setup lang="ts">
import { MoveRight, Play, Power, X } from '@lucide/vue';
import { computed } from 'vue';
import type { GuestView } from '../../electron/host/api.ts';
import { useDialogs } from '../stores/dialogs.ts';
import Button from '../ui/Button.vue';
import IconButton from '../ui/IconButton.vue';
import Menu from '../ui/Menu.vue';
import { count } from '../words/time.ts';
import { runs } from '../words/guest-facts.ts';
import { canStart, guestEntries, startGuests } from './guest-menu.ts';
import type { GuestPlace } from './place.ts';

/** Offers the actions for the selected guests. */
const { cluster, guests } = defineProps<{ cluster: GuestPlace; guests: readonly GuestView[] }>();
const emit = defineEmits<{ clear: [] }>();
const dialogs = useDialogs();
const off = computed(() => guests.filter(canStart));
const on = computed(() => guests.filter(runs));
const isReadOnly = computed(() => cluster.writability === 'read-only');

const shutDown = (): void =>
  dialogs.open({ kind: 'guests', clusterId: cluster.id, ask: { kind: 'shut-down', guests: on.value } });
const migrate = (): void =>
  dialogs.open({ kind: 'guests', clusterId: cluster.id, ask: { kind: 'move', guests, target: null } });
</script>

<template>
  <div class="bar" role="toolbar" :aria-label="`${count(guests.length, 'guest')} selected`" data-testid="selection">
    <span class="count" role="status">{{ count(guests.length, 'guest') }} selected</span>
    <Button size="s" :icon="Play" :disabled="off.length === 0 || isReadOnly" @click="startGuests(cluster.id, off)">
      Start
    </Button>
    <Button size="s" :icon="Power" :disabled="on.length === 0" @click="shutDown()">Shut down…</Button>
    <Button
      v-if="!cluster.isHost"
      size="s"
      :icon="MoveRight"
      :disabled="cluster.members.length < 2 || isReadOnly"
      @click="migrate()"
    >
      Migrate…
    </Button>
    <Menu :entries="() => guestEntries(cluster, guests)" align="start">
      <Button size="s" variant="ghost">More…</Button>
    </Menu>
    <span class="space"></span>
    <IconButton label="Clear the selection" :icon="X" @click="emit('clear')" />
  </div>
</template>

<style scoped>
.bar {
  display: flex;
  flex: none;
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
