<script setup lang="ts">
import { computed, reactive, watch } from 'vue';
import type { BackupJobView } from '../../../../electron/host/api.ts';
import { backend } from '../../../shared/connection/backend.ts';
import ActionDialog from '../../../shared/ui/ActionDialog.vue';
import Banner from '../../../shared/ui/Banner.vue';
import Field from '../../../shared/ui/Field.vue';
import SelectInput from '../../../shared/ui/SelectInput.vue';
import Switch from '../../../shared/ui/Switch.vue';
import TextField from '../../../shared/ui/TextField.vue';
import { nameOf } from '../../../shared/words/guest-facts.ts';
import { bytes } from '../../../shared/words/time.ts';
import { useGuestsAt } from '../host-guests.ts';
import { storagesFor } from '../images.ts';
import { useMaterial } from '../material.ts';
import { roomsOf } from '../place-rooms.ts';
import { DAYS, jobChange, jobForm, jobProblems, KEPT, MODE_WORDS, newJobForm } from './job-form.ts';

/** Adds a backup job, or changes one. A new job begins with the guests `vmids`, or else with all. */
const { clusterId, job, vmids } = defineProps<{
  clusterId: string;
  job: BackupJobView | null;
  vmids: readonly number[];
}>();
const emit = defineEmits<{ close: [] }>();
const before = job === null ? null : jobForm(job);
const form = reactive(
  job === null ? newJobForm(`backup-${vmids.length === 0 ? 'all' : (vmids[0] ?? '')}`, vmids) : jobForm(job),
);
const problems = computed(() => jobProblems(form, job === null));
const change = computed(() => jobChange(job, form));
const isReady = computed(
  () =>
    Object.values(problems.value).every((one) => one === null) && Object.keys(change.value.options ?? {}).length > 0,
);

const known = useGuestsAt(clusterId);
/** A job may name guests that are gone. */
const listed = computed(() => [
  ...known.value.map((guest) => ({ vmid: guest.vmid, text: nameOf(guest) })),
  ...(before?.vmids ?? [])
    .filter((vmid) => !known.value.some((one) => one.vmid === vmid))
    .map((vmid) => ({ vmid, text: 'No such guest' })),
]);

const { faults, found } = useMaterial(
  clusterId,
  roomsOf(clusterId).map(({ node }) => node),
);
const offered = computed(() =>
  (found.value ?? []).map((one) => ({ node: one.node, storages: storagesFor(one, 'backup') })),
);
const storages = computed(() => [
  ...new Map(offered.value.flatMap((one) => one.storages).map((one) => [one.id, one])).values(),
]);
watch(storages, (all) => {
  // A backup on a shared storage outlives its node.
  if (job === null) form.storage = (all.find(({ isShared }) => isShared) ?? all[0])?.id ?? form.storage;
});
const storageOptions = computed(() => [
  ...storages.value.map(({ free, id }) => ({ value: id, text: `${id}, ${bytes(free)} free` })),
  ...[...new Set([before?.storage ?? form.storage])]
    .filter((id) => !storages.value.some((one) => one.id === id))
    .map((value) => ({ value, text: value || `Directory ${job?.options['dumpdir'] ?? ''}` })),
]);
const lacking = computed(() =>
  offered.value.flatMap(({ node, storages: own }) =>
    form.storage === '' || own.some(({ id }) => id === form.storage) ? [] : node,
  ),
);

const DAY_OPTIONS = [...DAYS, ['other', 'Custom schedule…'] as const].map(([value, text]) => ({ value, text }));
const GUEST_OPTIONS = [
  { value: 'all', text: 'All guests, including future ones' },
  { value: 'chosen', text: 'Selected guests only' },
  { value: 'except', text: 'All except selected guests' },
  ...(before?.guests === 'pool' ? [{ value: 'pool', text: `Pool ${job?.options['pool'] ?? ''}` } as const] : []),
] as const;
const MODES = Object.entries(MODE_WORDS).map(([value, text]) => ({ value, text }));
const KEEP_LABELS = { last: 'Keep last', daily: 'Daily', weekly: 'Weekly', monthly: 'Monthly' };
const prunes = computed(() => Object.values(form.keep).some((typed) => Number(typed) > 0));
</script>

<template>
  <ActionDialog
    :title="job === null ? 'Add a backup job' : `Edit backup job ${job.id}`"
    :action="job === null ? 'Add job' : 'Save'"
    :disabled="!isReady"
    :act="() => backend.changeBackupJob(clusterId, change)"
    @close="emit('close')"
  >
    <div class="field-pair">
      <TextField v-if="job === null" v-model="form.id" label="Name" :error="problems.id" autofocus />
      <TextField v-model="form.comment" label="Comment" :autofocus="job !== null" />
    </div>
    <div class="field-pair">
      <Field v-slot="{ id }" label="Days">
        <SelectInput :id="id" v-model="form.days" :options="DAY_OPTIONS" />
      </Field>
      <TextField
        v-if="form.days === 'other'"
        v-model="form.schedule"
        label="Schedule"
        hint="For example, mon,thu 18:15 or 0/30."
        :error="problems.schedule"
        mono
      />
      <TextField v-else v-model="form.time" label="Time" hint="In each node’s local time." :error="problems.schedule" />
    </div>
    <Field v-slot="{ id }" label="Guests" :error="problems.guests">
      <SelectInput :id="id" v-model="form.guests" :options="GUEST_OPTIONS" />
      <div v-if="form.guests === 'chosen' || form.guests === 'except'" class="guests">
        <label v-for="{ vmid, text } in listed" :key="vmid" class="row-2">
          <input v-model="form.vmids" type="checkbox" :value="vmid" />
          <span class="truncate">{{ text }}</span><span class="faint">{{ vmid }}</span>
        </label>
      </div>
    </Field>
    <div class="field-pair">
      <Field v-slot="{ id }" label="Storage">
        <SelectInput :id="id" v-model="form.storage" :options="storageOptions" />
      </Field>
      <Field v-slot="{ id }" label="Mode">
        <SelectInput :id="id" v-model="form.mode" :options="MODES" />
      </Field>
    </div>
    <Banner v-if="lacking.length > 0" tone="warn">
      {{ form.storage }} currently does not accept backups on {{ lacking.join(', ') }}, so the job would fail for the
      guests there.
    </Banner>
    <Banner v-for="sentence in faults" :key="sentence" tone="warn">{{ sentence }}</Banner>
    <div class="stack-2">
      <div class="keep">
        <TextField
          v-for="rule in KEPT"
          :key="rule"
          v-model="form.keep[rule]"
          :label="KEEP_LABELS[rule]"
          inputmode="numeric"
        />
      </div>
      <p v-if="problems.keep !== null" class="wrong small-text" role="alert">{{ problems.keep }}</p>
      <p v-else-if="prunes" class="faint small-text">
        Each time this job runs, it deletes all other backups of the included guests on this storage, even manual
        backups.
      </p>
      <p v-else class="faint small-text">
        If these fields are empty, the retention setting of the storage applies. If the storage has no such setting, all
        backups are kept.
      </p>
    </div>
    <label class="row-2"><Switch v-model="form.repeatsMissed" />Repeat missed runs</label>
  </ActionDialog>
</template>

<style scoped>
.guests {
  display: grid;
  grid-template-columns: repeat(2, minmax(0, 1fr));
  gap: var(--gap-1) var(--gap-3);
  max-height: 132px;
  padding: var(--gap-2) 10px;
  overflow-y: auto;
  border: 1px solid var(--line);
  border-radius: var(--radius-2);
}

.guests input {
  flex: none;
  margin: 0;
  accent-color: var(--accent-fill);
}

.keep {
  display: grid;
  grid-template-columns: repeat(4, minmax(0, 1fr));
  gap: var(--gap-3);
}

.wrong {
  color: var(--bad);
}
</style>
