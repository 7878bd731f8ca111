<script setup lang="ts">
import RFB from '@novnc/novnc';
import { MonitorX, RotateCw } from '@lucide/vue';
import { onBeforeUnmount, onMounted, ref, shallowRef, useTemplateRef } from 'vue';
import { backend } from '../../../shared/connection/backend.ts';
import { asError } from '../../../shared/connection/call.ts';
import Button from '../../../shared/ui/Button.vue';
import EmptyState from '../../../shared/ui/EmptyState.vue';
import Loading from '../../../shared/ui/Loading.vue';
import { screenChannel } from './screen-channel.ts';

/** The screen, keyboard and mouse of a virtual machine. */
const { clusterId, name, vmid } = defineProps<{ clusterId: string; vmid: number; name: string }>();
const emit = defineEmits<{ leave: [] }>();
const place = useTemplateRef<HTMLElement>('place');
const screen = shallowRef<RFB | null>(null);
const connected = ref(false);
/** Why the screen is no longer open; null while it is. */
const closed = ref<string | null>(null);
let isGone = false;

async function open(): Promise<void> {
  closed.value = null;
  connected.value = false;
  try {
    const { id, password } = await backend.openGuestScreen(clusterId, vmid);
    if (isGone || place.value === null) return void backend.closeScreen(id);
    const channel = screenChannel(id, (reason) => (closed.value = reason));
    const fresh = new RFB(place.value, channel, password === null ? {} : { credentials: { password } });
    fresh.scaleViewport = true;
    fresh.background = 'transparent';
    fresh.addEventListener('connect', () => {
      connected.value = true;
      fresh.focus();
    });
    fresh.addEventListener('disconnect', () => {
      if (screen.value !== fresh) return;
      // noVNC reports an error when a connection is ended twice.
      screen.value = null;
      closed.value ??= '';
    });
    screen.value = fresh;
  } catch (error) {
    closed.value = asError(error).message;
  }
}

function close(): void {
  const former = screen.value;
  screen.value = null;
  former?.disconnect();
}

async function again(): Promise<void> {
  close();
  await open();
}

/** The guest gets all keys but this one, which leaves its screen as it leaves a console. */
function leave(event: KeyboardEvent): void {
  if (event.code !== 'Backquote' || !event.ctrlKey) return;
  event.preventDefault();
  event.stopPropagation();
  emit('leave');
}

onMounted(open);
onBeforeUnmount(() => {
  isGone = true;
  close();
});
defineExpose({
  sendCtrlAltDel: () => screen.value?.sendCtrlAltDel(),
  fillWindow: () => place.value?.requestFullscreen(),
});
</script>

<template>
  <div class="screen" role="application" :aria-label="`VNC console of ${name}`" @keydown.capture="leave">
    <div
      v-show="closed === null"
      ref="place"
      class="place"
      data-testid="guest-screen"
      :data-connected="connected"
    ></div>
    <Loading v-if="closed === null && !connected" class="over" text="Connecting to the VNC console" />
    <EmptyState v-if="closed !== null" :icon="MonitorX" title="The VNC console is disconnected">
      {{ closed }}
      <template #action>
        <Button :icon="RotateCw" @click="again()">Reconnect</Button>
      </template>
    </EmptyState>
  </div>
</template>

<style scoped>
.screen {
  position: relative;
  height: 100%;
  background: var(--ground-sunken);
}

.place {
  height: 100%;
  padding: var(--gap-3);
}

.over {
  position: absolute;
  inset: 0;
}
</style>
