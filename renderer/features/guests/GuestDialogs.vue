<script setup lang="ts">
import { backend } from '../../shared/connection/backend.ts';
import type { GuestQuestion } from '../../shared/stores/dialog-kinds.ts';
import ActionDialog from '../../shared/ui/ActionDialog.vue';
import BackupDialog from './BackupDialog.vue';
import CloneDialog from './CloneDialog.vue';
import ConfirmDialog from './ConfirmDialog.vue';
import MigrateDialog from './MigrateDialog.vue';
import OptionsDialog from './OptionsDialog.vue';
import ResizeDialog from './ResizeDialog.vue';
import RestoreDialog from './RestoreDialog.vue';
import RollbackDialog from './RollbackDialog.vue';
import SnapshotDialog from './SnapshotDialog.vue';
import CreateGuestDialog from './create/CreateGuestDialog.vue';
import CardDialog from './hardware/CardDialog.vue';
import DeviceQuestion from './hardware/DeviceQuestion.vue';
import DiskDialog from './hardware/DiskDialog.vue';
import JobDialog from './jobs/JobDialog.vue';
import { nameOf } from '../../shared/words/guest-facts.ts';
import { sendRequest } from './request.ts';

/** `clusterId` may be the id of a host that is in no cluster. */
const { ask, clusterId } = defineProps<{ clusterId: string; ask: GuestQuestion }>();
const emit = defineEmits<{ close: [] }>();

async function confirmed(): Promise<void> {
  if (ask.kind === 'remove-backup-job')
    await backend.changeBackupJob(clusterId, { id: ask.job.id, seen: ask.job.options, options: null });
  if (ask.kind === 'template') await sendRequest(clusterId, { kind: ask.kind, vmid: ask.guest.vmid });
  if (ask.kind === 'delete-snapshot')
    await sendRequest(clusterId, { kind: ask.kind, vmid: ask.guest.vmid, name: ask.snapshot.name });
}
</script>

<template>
  <CreateGuestDialog v-if="ask.kind === 'create'" :cluster-id="clusterId" @close="emit('close')" />
  <RestoreDialog
    v-else-if="ask.kind === 'restore'"
    :cluster-id="clusterId"
    :proposed="ask.archive ?? ''"
    @close="emit('close')"
  />
  <OptionsDialog
    v-else-if="ask.kind === 'options' || ask.kind === 'resources'"
    :cluster-id="clusterId"
    :guest="ask.guest"
    :is-resources-alone="ask.kind === 'resources'"
    @close="emit('close')"
  />
  <DiskDialog v-else-if="ask.kind === 'disk'" :cluster-id="clusterId" :device="ask" @close="emit('close')" />
  <CardDialog v-else-if="ask.kind === 'card'" :cluster-id="clusterId" :device="ask" @close="emit('close')" />
  <DeviceQuestion
    v-else-if="ask.kind === 'remove-device' || ask.kind === 'convert-disk'"
    :cluster-id="clusterId"
    :device="ask"
    :converts="ask.kind === 'convert-disk'"
    @close="emit('close')"
  />
  <JobDialog
    v-else-if="ask.kind === 'backup-job'"
    :cluster-id="clusterId"
    :job="ask.job"
    :vmids="ask.vmids ?? []"
    @close="emit('close')"
  />
  <ActionDialog
    v-else-if="ask.kind === 'remove-backup-job'"
    :title="`Remove the backup job ${ask.job.id}?`"
    action="Remove"
    variant="danger"
    :act="confirmed"
    @close="emit('close')"
  >
    <p>The job will no longer run. Existing backups are kept.</p>
  </ActionDialog>
  <MigrateDialog
    v-else-if="ask.kind === 'move'"
    :cluster-id="clusterId"
    :guests="ask.guests"
    :target="ask.target"
    @close="emit('close')"
  />
  <BackupDialog
    v-else-if="ask.kind === 'back-up'"
    :cluster-id="clusterId"
    :guests="ask.guests"
    @close="emit('close')"
  />
  <SnapshotDialog
    v-else-if="ask.kind === 'snapshot'"
    :cluster-id="clusterId"
    :guest="ask.guest"
    @close="emit('close')"
  />
  <RollbackDialog
    v-else-if="ask.kind === 'rollback'"
    :cluster-id="clusterId"
    :guest="ask.guest"
    :snapshot="ask.snapshot"
    @close="emit('close')"
  />
  <ResizeDialog
    v-else-if="ask.kind === 'resize'"
    :cluster-id="clusterId"
    :guest="ask.guest"
    :disk="ask.slot"
    @close="emit('close')"
  />
  <CloneDialog v-else-if="ask.kind === 'clone'" :cluster-id="clusterId" :guest="ask.guest" @close="emit('close')" />
  <ActionDialog
    v-else-if="ask.kind === 'delete-snapshot'"
    :title="`Delete the snapshot ${ask.snapshot.name} of ${nameOf(ask.guest)}?`"
    action="Delete"
    variant="danger"
    :act="confirmed"
    @close="emit('close')"
  >
    <p>The VM keeps its current data, but can no longer be rolled back to this snapshot.</p>
  </ActionDialog>
  <ActionDialog
    v-else-if="ask.kind === 'template'"
    :title="`Convert ${nameOf(ask.guest)} to a template?`"
    action="Convert"
    variant="danger"
    :act="confirmed"
    @close="emit('close')"
  >
    <p>A template cannot be started, only cloned. This cannot be undone.</p>
  </ActionDialog>
  <ConfirmDialog
    v-else-if="'guests' in ask"
    :cluster-id="clusterId"
    :guests="ask.guests"
    :change="ask.kind"
    @close="emit('close')"
  />
</template>
