<script setup lang="ts">
import { ArchiveRestore, EyeOff, FileX, Folder } from '@lucide/vue';
import { computed, ref } from 'vue';
import { listed } from '../../../agent/core/conf/named-node.ts';
import { counted } from '../../../agent/core/counted.ts';
import { describeLostFile } from '../../../agent/core/health/set-aside.ts';
import type { SetAsideChanges } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useCall } from '../../shared/connection/call.ts';
import { useToasts } from '../../shared/stores/toasts.ts';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import Dialog from '../../shared/ui/Dialog.vue';
import EmptyState from '../../shared/ui/EmptyState.vue';
import Loading from '../../shared/ui/Loading.vue';
import SelectInput from '../../shared/ui/SelectInput.vue';
import { moment } from '../../shared/words/time.ts';
import FileComparison from './FileComparison.vue';
import { useSetAsideFile } from './set-aside-file.ts';

/** Compares and restores the files whose changes a merge has discarded. */
const { clusterId, hostId, merges, failure, readOnly } = defineProps<{
  clusterId: string;
  hostId: string;
  /** Null while they are being read. */
  merges: readonly SetAsideChanges[] | null;
  failure: string | null;
  readOnly: string | null;
}>();
const id = defineModel<string>('id', { required: true });
const emit = defineEmits<{ close: []; changed: [] }>();

const merge = computed(() => merges?.find((each) => each.id === id.value) ?? merges?.[0] ?? null);
const shownId = computed({ get: () => merge.value?.id ?? '', set: (next) => (id.value = next) });
const options = computed(() =>
  (merges ?? []).map((each) => ({
    value: each.id,
    text: `${moment(each.atMs)}${each.dismissed === null ? '' : ' (dismissed)'}`,
  })),
);
const description = computed(() => {
  if (merge.value === null) return '';
  const { atMs, copies, isCertain } = merge.value;
  const nodes = listed([...new Set(copies.map(({ node }) => node))]);
  const doubt = isCertain ? '' : ' The copy is old, so the list may include files that the cluster has changed since.';
  return `These changes on ${nodes} were discarded when the cluster merged (${moment(atMs)}).${doubt}`;
});

const chosenPath = ref('');
const file = computed(
  () => merge.value?.files.find(({ path }) => path === chosenPath.value) ?? merge.value?.files[0] ?? null,
);
const { action, caution, compared, isHidden, obstacle, restore, restoring, reveal, unreadable } = useSetAsideFile({
  clusterId,
  hostId: () => hostId,
  id: () => shownId.value,
  file: () => file.value,
  changed: () => emit('changed'),
});

const dismissing = useCall();
const dismiss = (): Promise<boolean> =>
  dismissing.run(async () => {
    await backend.dismissSetAside(clusterId, shownId.value);
    useToasts().show('good', 'Warning dismissed', 'The files remain available under Files, Set-aside changes.');
    emit('changed');
    emit('close');
  });
const error = computed(() => restoring.error.value ?? dismissing.error.value);
</script>

<template>
  <Dialog
    title="Set-aside changes"
    :description="description"
    :width="1120"
    data-testid="set-aside"
    @close="emit('close')"
  >
    <Banner v-if="failure !== null" tone="bad">
      {{ failure }}
      <template #action><Button size="s" @click="emit('changed')">Try again</Button></template>
    </Banner>
    <Loading v-else-if="merges === null" />
    <EmptyState v-else-if="merge === null" :icon="ArchiveRestore" title="No changes have been set aside" />
    <div v-else class="history">
      <div class="version-text">
        <SelectInput v-if="options.length > 1" v-model="shownId" :options="options" aria-label="Merge" />
        <ol class="rows" aria-label="Files">
          <li v-for="each in merge.files" :key="each.path">
            <button
              type="button"
              class="row version"
              :aria-pressed="each.path === file?.path"
              :title="each.path"
              data-testid="set-aside-file"
              @click="chosenPath = each.path"
            >
              <span class="when truncate">{{ each.path }}</span>
              <span class="who truncate">{{ describeLostFile(each) }}</span>
            </button>
          </li>
          <li v-if="merge.omitted > 0" class="note">
            {{ counted(merge.omitted, 'more file') }} can be restored by path with "pvecm set-aside restore".
          </li>
        </ol>
      </div>
      <section v-if="file !== null" class="version-text" aria-label="Selected file">
        <EmptyState v-if="obstacle !== null" :icon="FileX" title="This change cannot be restored here">
          {{ obstacle }}
        </EmptyState>
        <EmptyState v-else-if="file.kind === 'folder'" :icon="Folder" title="This is an empty folder" />
        <EmptyState v-else-if="isHidden" :icon="EyeOff" title="This file contains a secret">
          Keys and passwords are hidden by default.
          <template #action><Button data-testid="file-reveal" @click="reveal()">Show contents</Button></template>
        </EmptyState>
        <Banner v-else-if="unreadable !== null" tone="bad">{{ unreadable }}</Banner>
        <Loading v-else-if="compared === null" />
        <template v-else>
          <Banner v-if="caution !== null" tone="warn">{{ caution }}</Banner>
          <FileComparison
            :key="`${merge.id} ${file.path} ${compared.present === null}`"
            :path="file.path"
            :before="compared.present ?? ''"
            :after="compared.lost"
            :names="[compared.present === null ? 'Current (missing)' : 'Current', 'Set aside']"
          />
        </template>
      </section>
    </div>
    <Banner v-if="error !== null" tone="bad" class="error">{{ error }}</Banner>
    <template #actions>
      <Button
        v-if="merge?.dismissed === null"
        :disabled="readOnly !== null"
        :busy="dismissing.busy.value"
        title="Ends the warning on all nodes. No file is deleted."
        data-testid="set-aside-dismiss"
        @click="dismiss()"
      >
        Dismiss warning
      </Button>
      <span v-if="merge?.dismissed" class="why muted">
        Dismissed by {{ merge.dismissed.by }}, {{ moment(merge.dismissed.atMs) }}
      </span>
      <span v-else class="why muted">{{ readOnly }}</span>
      <Button @click="emit('close')">Close</Button>
      <Button
        v-if="action !== null"
        variant="primary"
        :disabled="!action.isPossible || readOnly !== null"
        :busy="restoring.busy.value"
        data-testid="set-aside-restore"
        @click="restore()"
      >
        {{ action.text }}
      </Button>
    </template>
  </Dialog>
</template>

<style scoped src="./version-list.css"></style>
