<script setup lang="ts">
import { computed, ref, shallowRef, watch } from 'vue';
import type { GuestBackups, GuestDetails, GuestView } from '../../../../electron/host/api.ts';
import { backend } from '../../../shared/connection/backend.ts';
import { useCall } from '../../../shared/connection/call.ts';
import type { GuestQuestion } from '../../../shared/stores/dialog-kinds.ts';
import { useDialogs } from '../../../shared/stores/dialogs.ts';
import { useToasts } from '../../../shared/stores/toasts.ts';
import Button from '../../../shared/ui/Button.vue';
import Loading from '../../../shared/ui/Loading.vue';
import { bytes, shortDate } from '../../../shared/words/time.ts';
import GuardedButton from '../../../shared/ui/GuardedButton.vue';
import type { GuestPlace } from '../place.ts';
import { whyNot } from '../why-not.ts';
import { whyNotNow } from '../../../shared/stores/guard.ts';
import Item from './Item.vue';
import Part from './Part.vue';
import { jobWords } from './detail-words.ts';

/** The backups are read again when `news` changes: a storage may take long to list them. */
const { guest, news, place } = defineProps<{
  place: GuestPlace;
  guest: GuestView;
  /** Null when they are not known. */
  jobs: GuestDetails['jobs'] | null;
  news: string;
}>();
const dialogs = useDialogs();
const found = shallowRef<GuestBackups | null>(null);
const { error, runLatest } = useCall();
const read = async (): Promise<void> => {
  const { kind, node, vmid } = guest;
  found.value = await backend.guestBackups(place.id, { kind, node, vmid });
};
watch(
  () => news,
  () => runLatest(read),
  { immediate: true },
);
const FIRST = 3;
const showsAll = ref(false);
const backups = computed(() => (found.value?.backups ?? []).toSorted((a, b) => b.madeMs - a.madeMs));
const problems = computed(() => (error.value === null ? (found.value?.missing ?? []) : [error.value]));
const ask = (question: GuestQuestion): void => dialogs.open({ kind: 'guests', clusterId: place.id, ask: question });
const canEdit = computed(() => place.capabilities.editGuests);
const whyNoWrite = computed(() => whyNotNow('edit-guests', place.id));
const changeJob = (id: string): Promise<boolean> =>
  useToasts().attempt('Could not load the backup job', async () => {
    const job = (await backend.backupJobs(place.id)).jobs.find((one) => one.id === id);
    if (job === undefined) throw new Error(`The backup job ${id} no longer exists.`);
    ask({ kind: 'backup-job', job });
  });
</script>

<template>
  <Part title="Backups">
    <template v-if="canEdit" #action>
      <GuardedButton
        size="s"
        variant="ghost"
        :why="whyNoWrite"
        @click="ask({ kind: 'backup-job', job: null, vmids: [guest.vmid] })"
        >Schedule…</GuardedButton
      >
      <GuardedButton size="s" :why="whyNot(place, guest, 'backup')" @click="ask({ kind: 'back-up', guests: [guest] })"
        >Back up…</GuardedButton
      >
    </template>
    <Item v-for="job in jobs" :key="job.id" name="Schedule" :note="job.id">
      {{ jobWords(job) }}
      <template v-if="canEdit" #action>
        <GuardedButton size="s" variant="ghost" :why="whyNoWrite" @click="changeJob(job.id)">Edit…</GuardedButton>
      </template>
    </Item>
    <p v-if="jobs?.length === 0" class="muted">This guest is not included in any backup job.</p>
    <Item
      v-for="{ madeMs, size, volume } in showsAll ? backups : backups.slice(0, FIRST)"
      :key="`${volume} ${size}`"
      :name="shortDate(madeMs)"
      :note="volume"
    >
      {{ bytes(size) }}
      <template v-if="canEdit" #action>
        <GuardedButton size="s" variant="ghost" :why="whyNoWrite" @click="ask({ kind: 'restore', archive: volume })"
          >Restore…</GuardedButton
        >
      </template>
    </Item>
    <div v-if="!showsAll && backups.length > FIRST">
      <Button size="s" variant="ghost" @click="showsAll = true">Show all {{ backups.length }}</Button>
    </div>
    <p v-for="sentence in problems" :key="sentence" class="muted breaks">{{ sentence }}</p>
    <template v-if="problems.length === 0 && backups.length === 0">
      <Loading v-if="found === null" />
      <p v-else class="muted">No backups.</p>
    </template>
  </Part>
</template>
