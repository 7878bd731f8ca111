<script setup lang="ts">
import { computed, ref, shallowRef, watch } from 'vue';
import type { ClusterGuests, GuestView, HostGuestsRequest } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useCall } from '../../shared/connection/call.ts';
import { useRegularLook } from '../../shared/design/environment.ts';
import { useDrawer } from '../../shared/stores/drawer.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import Badge from '../../shared/ui/Badge.vue';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import Name from '../../shared/ui/Name.vue';
import { nameOf, runs, stateOf } from '../../shared/words/guest-facts.ts';
import { whyNotNow } from '../../shared/stores/guard.ts';
import GuardedButton from '../../shared/ui/GuardedButton.vue';

/** The guests of a host that is in no cluster. They must be off before it joins one. */
const { hostId } = defineProps<{ hostId: string }>();
const emit = defineEmits<{ changed: [] }>();
const fleet = useFleet();
const drawer = useDrawer();
const found = shallowRef<ClusterGuests | null>(null);
const looking = useCall();
const changing = useCall();
const look = (): Promise<void> => looking.runLatest(async () => void (found.value = await backend.hostGuests(hostId)));
useRegularLook(look);
void look();

/** The guest whose shutdown waits for the second click. */
const asked = ref<number | null>(null);
const started = ref('');
const operation = computed(() => fleet.operation(started.value));
const isBusy = computed(() => changing.busy.value || operation.value?.state === 'running');
const problems = computed(() =>
  [looking.error.value, changing.error.value, operation.value?.error ?? null, ...(found.value?.missing ?? [])].filter(
    (sentence) => sentence !== null,
  ),
);
watch(isBusy, (is) => {
  if (!is) void look().then(() => emit('changed'));
});

async function change(kind: HostGuestsRequest['kind'], { vmid }: GuestView): Promise<void> {
  asked.value = null;
  await changing.run(async () => {
    const begun = await backend.changeHostGuests(hostId, { kind, vmids: [vmid] });
    started.value = begun.operation;
    drawer.follow(begun);
  });
}
const doing = ({ vmid }: GuestView) =>
  operation.value?.state === 'running' && operation.value.guests?.vmids.includes(vmid)
    ? operation.value.guests.doing
    : null;
</script>

<template>
  <div v-if="(found?.guests.length ?? 0) > 0" class="stack-2" data-testid="host-guests">
    <div v-for="guest in found?.guests" :key="guest.vmid" class="row-2 wraps" :data-testid="`guest-${guest.vmid}`">
      <span class="muted">{{ guest.vmid }}</span>
      <Name class="name fills" :text="nameOf(guest)" />
      <span v-if="asked === guest.vmid" class="row-2">
        <Button size="s" @click="asked = null">Cancel</Button>
        <Button size="s" variant="danger" @click="change('stop', guest)">Stop</Button>
        <Button size="s" variant="primary" @click="change('shut-down', guest)">Shut down</Button>
      </span>
      <template v-else>
        <Badge :tone="stateOf(guest, doing(guest), false).tone" dot>{{
          stateOf(guest, doing(guest), false).label
        }}</Badge>
        <GuardedButton
          v-if="runs(guest)"
          size="s"
          :disabled="isBusy"
          :why="whyNotNow('stop-guests', hostId)"
          @click="asked = guest.vmid"
          >Shut down…</GuardedButton
        >
      </template>
    </div>
    <Banner v-for="sentence in problems" :key="sentence" tone="bad">{{ sentence }}</Banner>
  </div>
</template>

<style scoped>
/* In a narrow column the buttons go below the name. */
.name {
  min-width: 6em;
}
</style>
