<script setup lang="ts">
import { CalendarClock, Plus, ServerCrash, Trash2 } from '@lucide/vue';
import { computed, shallowRef, watch } from 'vue';
import type { BackupJobs, BackupJobView } from '../../../../electron/host/api.ts';
import { backend } from '../../../shared/connection/backend.ts';
import { asError } from '../../../shared/connection/call.ts';
import { PAGE_ASKS_AGAIN } from '../../../shared/connection/freshness.ts';
import { useRegularLook } from '../../../shared/design/environment.ts';
import type { GuestQuestion } from '../../../shared/stores/dialog-kinds.ts';
import { useDialogs } from '../../../shared/stores/dialogs.ts';
import { useToasts } from '../../../shared/stores/toasts.ts';
import Banner from '../../../shared/ui/Banner.vue';
import EmptyState from '../../../shared/ui/EmptyState.vue';
import IconButton from '../../../shared/ui/IconButton.vue';
import Loading from '../../../shared/ui/Loading.vue';
import Name from '../../../shared/ui/Name.vue';
import Switch from '../../../shared/ui/Switch.vue';
import { formatGuestNames } from '../../../shared/words/guest-facts.ts';
import GuardedButton from '../../../shared/ui/GuardedButton.vue';
import { useGuestsAt } from '../host-guests.ts';
import type { GuestPlace } from '../place.ts';
import { whyNotNow } from '../../../shared/stores/guard.ts';
import { guestWords, isEnabled, retentionWords, scheduleWords } from './job-form.ts';

/** The backup jobs of a cluster, or of a host that is in none. */
const { place } = defineProps<{ place: GuestPlace }>();
const dialogs = useDialogs();
const toasts = useToasts();
const guests = useGuestsAt(place.id);
const found = shallowRef<BackupJobs | null>(null);
const error = shallowRef<string | null>(null);
async function look(): Promise<void> {
  const answer = await backend.backupJobs(place.id).catch(asError);
  if (answer instanceof Error) error.value = answer.message;
  else [found.value, error.value] = [answer, null];
}
useRegularLook(look);
// A dialog that has closed may have changed a job.
watch(() => dialogs.current === null, look, { immediate: true });

const why = computed(() => whyNotNow('edit-backup-jobs', place.id));
const ask = (question: GuestQuestion): void => dialogs.open({ kind: 'guests', clusterId: place.id, ask: question });
const named = (vmids: readonly number[]): string =>
  formatGuestNames(
    vmids.map((vmid) => guests.value.find((one) => one.vmid === vmid) ?? { vmid, name: null }),
    5,
  );
const enable = ({ id, options: seen }: BackupJobView, isOn: boolean): Promise<boolean> =>
  toasts.attempt(`Could not update the backup job ${id}`, () =>
    backend.changeBackupJob(place.id, { id, seen, options: { enabled: isOn ? '1' : '0' } }).finally(look),
  );
</script>

<template>
  <EmptyState
    v-if="found === null && error !== null"
    :icon="ServerCrash"
    title="Could not load the backup jobs"
    tone="bad"
  >
    <p>{{ error }}</p>
    <p>{{ PAGE_ASKS_AGAIN }}</p>
  </EmptyState>
  <Loading v-else-if="found === null" text="Loading the backup jobs" />
  <EmptyState
    v-else-if="found.jobs.length === 0 && found.unread === null"
    :icon="CalendarClock"
    title="No backup jobs yet"
  >
    A backup job backs up guests on a schedule and prunes their old backups.
    <template #action>
      <GuardedButton variant="primary" :icon="Plus" :why="why" @click="ask({ kind: 'backup-job', job: null })"
        >Add a job…</GuardedButton
      >
    </template>
  </EmptyState>
  <div v-else class="jobs stack" data-testid="backup-jobs">
    <Banner v-if="error !== null" tone="warn">This list is outdated. {{ error }}</Banner>
    <Banner v-if="found.unread !== null" tone="warn">{{ found.unread }}.</Banner>
    <table aria-label="Backup jobs">
      <thead>
        <tr>
          <th scope="col" class="on">Enabled</th>
          <th scope="col">Job</th>
          <th scope="col">Guests</th>
          <th scope="col">Schedule</th>
          <th scope="col" class="short">Storage</th>
          <th scope="col">Retention</th>
          <td class="actions"></td>
        </tr>
      </thead>
      <tbody>
        <tr v-for="job in found.jobs" :key="job.id" :class="{ off: !isEnabled(job) }" :data-testid="`job-${job.id}`">
          <td>
            <Switch
              :model-value="isEnabled(job)"
              :disabled="why !== null"
              :aria-label="`Enable ${job.id}`"
              @update:model-value="(isOn: boolean) => enable(job, isOn)"
            />
          </td>
          <td>
            <Name class="name" :text="job.id" />
            <span v-if="job.options['comment']" class="sub">{{ job.options['comment'] }}</span>
            <span v-if="job.ignored.length > 0" class="sub">Ignored options: {{ job.ignored.join(', ') }}</span>
          </td>
          <td>{{ guestWords(job, named) }}</td>
          <td>
            {{ scheduleWords(job.options['schedule'] ?? '') }}
            <span v-if="job.fault !== null" class="sub bad">This job cannot run: {{ job.fault }}.</span>
          </td>
          <td>{{ job.options['dumpdir'] ?? job.options['storage'] ?? 'local' }}</td>
          <td>{{ retentionWords(job) }}</td>
          <td class="buttons">
            <span class="row-2">
              <GuardedButton size="s" variant="ghost" :why="why" @click="ask({ kind: 'backup-job', job })"
                >Edit…</GuardedButton
              >
              <IconButton
                :label="`Remove ${job.id}…`"
                :icon="Trash2"
                :disabled="why !== null"
                @click="ask({ kind: 'remove-backup-job', job })"
              />
            </span>
          </td>
        </tr>
      </tbody>
    </table>
    <div>
      <GuardedButton size="s" :icon="Plus" :why="why" @click="ask({ kind: 'backup-job', job: null })"
        >Add a job…</GuardedButton
      >
    </div>
  </div>
</template>

<style scoped>
.jobs {
  padding: var(--gap-4) var(--gap-6);
}

table {
  width: 100%;
  min-width: 600px;
  border-collapse: collapse;
  table-layout: fixed;
}

thead > tr > * {
  padding: var(--gap-1) var(--gap-2);
  border-bottom: 1px solid var(--line-strong);
  color: var(--text-muted);
  font: var(--type-s);
  text-align: left;
}

.on {
  width: 56px;
}

.short {
  width: 12%;
}

.actions {
  width: 128px;
}

tbody td {
  padding: var(--gap-2);
  border-bottom: 1px solid var(--line);
  vertical-align: top;
  overflow-wrap: anywhere;
}

tbody .buttons {
  padding-block: var(--gap-1);
}

.off {
  color: var(--text-faint);
}

.name {
  font-weight: 600;
}

.sub {
  display: block;
  color: var(--text-muted);
  font: var(--type-s);
}

.bad {
  color: var(--bad);
}
</style>
