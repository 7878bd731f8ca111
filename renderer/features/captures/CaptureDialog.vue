<script setup lang="ts">
import { Download, FilePlus, FolderOpen } from '@lucide/vue';
import { ref } from 'vue';
import { backend } from '../../shared/connection/backend.ts';
import { useCall } from '../../shared/connection/call.ts';
import { goTo } from '../../shared/routing/route.ts';
import { chooseFiles, pasting } from '../../shared/stores/intake.ts';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import CopyButton from '../../shared/ui/CopyButton.vue';
import Dialog from '../../shared/ui/Dialog.vue';
import { saveFile } from '../../shared/ui/save-file.ts';
import SampleButtons from './SampleButtons.vue';

/** Opens files of any kind, and explains how to record a cluster without giving the app access to it. */
const emit = defineEmits<{ close: [] }>();

const FILE_NAME = 'ringmaster-capture.sh';
const COMMAND = `sh ${FILE_NAME} > "$(uname -n).capture"`;

const script = ref<string | null>(null);
const { error, run } = useCall();
void run(async () => void (script.value = await backend.captureScript()));

const save = (): void => saveFile(FILE_NAME, new Blob([script.value ?? ''], { type: 'text/x-shellscript' }));

function paste(): void {
  emit('close');
  pasting.value = { wanted: 'capture' };
}

function design(): void {
  emit('close');
  goTo({ screen: 'configuration', rest: 'file' });
}
</script>

<template>
  <Dialog
    title="Open a file or report"
    description="Ringmaster opens a corosync.conf, logs, a pvereport, an sos or crm report, and the output of commands such as pvecm status. The files stay on this computer."
    :width="640"
    data-testid="capture-dialog"
    @close="emit('close')"
  >
    <Banner v-if="error !== null" tone="bad">{{ error }}</Banner>
    <h3 class="title-m heading">A capture shows the most</h3>
    <ol class="steps stack">
      <li>
        <div class="stack-2">
          <div class="row-3 spread">
            <p>Read the script. It changes nothing, and its output has no keys or passwords.</p>
            <Button size="s" :icon="Download" :disabled="script === null" data-testid="save-script" @click="save()">
              Save script
            </Button>
          </div>
          <pre class="code script mono" tabindex="0" role="region" aria-label="Capture script">{{ script }}</pre>
        </div>
      </li>
      <li>
        <div class="stack-2">
          <p>Run it as root on each node, at about the same time.</p>
          <div class="code row-2 spread">
            <span class="mono breaks">{{ COMMAND }}</span>
            <CopyButton :text="COMMAND" label="Copy command" />
          </div>
        </div>
      </li>
      <li>
        <div class="row-2 wraps">
          <p class="fills">Open the files, or look at a sample first.</p>
          <SampleButtons />
        </div>
      </li>
    </ol>
    <template #actions>
      <Button variant="ghost" :icon="FilePlus" data-testid="design-file" @click="design()"
        >Design a corosync.conf</Button
      >
      <span class="fills"></span>
      <Button @click="paste()">Paste…</Button>
      <Button
        variant="primary"
        :icon="FolderOpen"
        data-testid="open-capture"
        @click="chooseFiles({ wanted: 'capture' })"
      >
        Open files…
      </Button>
    </template>
  </Dialog>
</template>

<style scoped>
.steps {
  margin: 0;
  padding: 0;
}

.heading {
  margin-bottom: var(--gap-2);
}

.code {
  margin: 0;
  padding: var(--gap-1) var(--gap-1) var(--gap-1) var(--gap-3);
  border: 1px solid var(--line);
  border-radius: var(--radius-2);
  background: var(--ground);
}

.script {
  height: min(160px, 20vh);
  padding-block: var(--gap-2);
  overflow: auto;
  white-space: pre-wrap;
}
</style>
