<script setup lang="ts">
import { Download, Network, Server } from '@lucide/vue';
import { computed, onScopeDispose, shallowRef } from 'vue';
import type { CollectedReport } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useCall } from '../../shared/connection/call.ts';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import Dialog from '../../shared/ui/Dialog.vue';
import Fold from '../../shared/ui/Fold.vue';
import Loading from '../../shared/ui/Loading.vue';
import { saveFile } from '../../shared/ui/save-file.ts';
import { bytes, count, shortDate } from '../../shared/words/time.ts';

/** Collects a report, saves it, and shows what it has. */
const { clusterId, sinceMs } = defineProps<{ clusterId: string; sinceMs: number }>();
const emit = defineEmits<{ close: [] }>();

const report = shallowRef<(CollectedReport & { readonly archive: Blob }) | null>(null);
const { error, run } = useCall();
let isOpen = true;
onScopeDispose(() => (isOpen = false));

function save(): void {
  if (report.value !== null && isOpen) saveFile(report.value.fileName, report.value.archive);
}

const collect = (): Promise<boolean> =>
  run(async () => {
    const collected = await backend.supportReport(clusterId, sinceMs);
    const pieces: BlobPart[] = [];
    for (let piece = 0; piece < collected.pieces; piece += 1)
      pieces.push(Uint8Array.fromBase64(await backend.reportPiece(collected.id, piece)));
    report.value = { ...collected, archive: new Blob(pieces, { type: 'application/gzip' }) };
    save();
  });
void collect();

const groups = computed(() =>
  [...Map.groupBy(report.value?.contents.files ?? [], ({ node }) => node)].map(([node, files]) => ({
    files,
    icon: node === null ? Network : Server,
    text: `${node ?? 'Cluster-wide'}: ${count(files.length, 'file')}, ${bytes(files.reduce((sum, file) => sum + file.bytes, 0))}`,
  })),
);
</script>

<template>
  <Dialog title="Support bundle" :width="600" data-testid="report-dialog" @close="emit('close')">
    <Banner v-if="error !== null" tone="bad">Could not create the support bundle. {{ error }}</Banner>
    <div v-else-if="report === null" class="waiting">
      <Loading text="Collecting logs, files and findings from all nodes" />
    </div>
    <div v-else class="stack">
      <div class="stack-1" role="status">
        <p class="mono breaks">{{ report.fileName }}</p>
        <p class="muted">
          {{ bytes(report.archive.size) }}. Contains the logs since {{ shortDate(sinceMs) }}, with
          {{ count(report.contents.incidents, 'incident') }} and {{ count(report.contents.findings, 'finding') }}.
        </p>
      </div>
      <Banner v-if="report.contents.missing.length > 0" tone="warn" data-testid="report-missing">
        <h3>Not collected</h3>
        <p v-for="line in report.contents.missing" :key="line" class="muted">{{ line }}</p>
      </Banner>
      <div>
        <Fold v-for="{ files, icon, text } in groups" :key="text" :icon="icon" :text="text">
          <ul class="files small-text">
            <li v-for="file in files" :key="file.path" class="row-3 spread">
              <span class="mono breaks">{{ file.path }}</span>
              <span class="size muted">{{ bytes(file.bytes) }}</span>
            </li>
          </ul>
        </Fold>
      </div>
      <p class="muted">
        Keys and passwords are removed, but names and addresses are not. Review the bundle before you send it.
      </p>
    </div>
    <template #actions>
      <Button v-if="error !== null" @click="collect()">Try again</Button>
      <Button v-if="report !== null" :icon="Download" @click="save()">Save again</Button>
      <Button :variant="report === null ? 'secondary' : 'primary'" @click="emit('close')">
        {{ report === null ? 'Cancel' : 'Close' }}
      </Button>
    </template>
  </Dialog>
</template>

<style scoped>
.waiting {
  height: 160px;
}

.files {
  margin: 0;
  padding: 0 0 var(--gap-2) var(--gap-6);
}

.size {
  white-space: nowrap;
}
</style>
