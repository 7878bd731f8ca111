<script setup lang="ts">
import { CornerDownRight, EllipsisVertical, EyeOff, FileX, History, RefreshCw } from '@lucide/vue';
import { computed, defineAsyncComponent, ref, useTemplateRef, watch } from 'vue';
import { isSecretPath } from '../../../agent/core/secret-path.ts';
import type { TreeEntry } from '../../../electron/host/api.ts';
import { useCall } from '../../shared/connection/call.ts';
import UndoButton from '../../shared/drafts/UndoButton.vue';
import { goTo, type Target } from '../../shared/routing/route.ts';
import { useToasts } from '../../shared/stores/toasts.ts';
import Badge from '../../shared/ui/Badge.vue';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import Dialog from '../../shared/ui/Dialog.vue';
import EmptyState from '../../shared/ui/EmptyState.vue';
import IconButton from '../../shared/ui/IconButton.vue';
import Loading from '../../shared/ui/Loading.vue';
import Menu from '../../shared/ui/Menu.vue';
import type { MenuEntry } from '../../shared/ui/Menu.vue';
import { NO_HISTORY } from '../../shared/words/file-words.ts';
import { bytes as bytesWords, shortDate } from '../../shared/words/time.ts';
import ConflictDialog from './ConflictDialog.vue';
import { modeWords } from '../../shared/connection/decode.ts';
import { languageOf } from '../../shared/editor/file-languages.ts';
import { isFirewallFile, ownerOfFile } from '../../shared/words/firewall-words.ts';
import { findFileErrors } from './file-errors.ts';
import { useOpenFile, type FilePlace } from './open-file.ts';

const { place, entry, writer, change, readOnly, onProxmox, entries } = defineProps<{
  place: FilePlace;
  /** Its directory entry; null until that is loaded, and when there is none. */
  entry: TreeEntry | null;
  /** The node that changed it last; null when unknown. */
  writer: string | null;
  /** Increases whenever the file changes on any node. */
  change: number;
  /** Why it cannot be changed now; null when it can. */
  readOnly: string | null;
  /** Proxmox VE reads the file, and keeps no history of it. */
  onProxmox: boolean;
  /** Its menu. */
  entries: readonly MenuEntry[];
}>();
const emit = defineEmits<{ follow: [target: string]; history: []; saved: [path: string] }>();

// The editor is large, and most files are opened after the first one.
const EditorPane = defineAsyncComponent({
  loader: () => import('../../shared/editor/EditorPane.vue'),
  loadingComponent: Loading,
});

const toasts = useToasts();
const revealed = ref(false);
const comparing = ref(false);
/** The errors that the user is asked about before a save. */
const errors = ref<readonly string[]>([]);
const saving = useCall();
const pane = useTemplateRef<{ focus(): void }>('pane');

/** The page that edits this file better; null when there is none. */
const ownPage = computed((): Target | null => {
  if (place.path === 'corosync.conf') return { screen: 'configuration', rest: '' };
  return isFirewallFile(place.path) ? { screen: 'firewall', rest: ownerOfFile(place.path) } : null;
});
const isSecret = computed(() => isSecretPath(place.path));
const isLink = computed(() => entry?.kind === 'link');
const hidden = computed(() => isSecret.value && !revealed.value);
const file = useOpenFile(
  () => place,
  () => !hidden.value && !isLink.value,
);
const { changed, failure, overtaken, present, text } = file;
const name = computed(() => place.path.split('/').at(-1) ?? place.path);
const language = computed(() => languageOf(place.path, text.value));
/** A file that was deleted while it was edited is shown as long as there is an edit. */
const isMissing = computed(() => present.value?.digest === null && !changed.value);
/** Why what is shown may be old; null when it is not. */
const staleBecause = computed(() => (present.value === null ? null : failure.value));

watch(
  [() => place.owner, () => place.path],
  () => {
    revealed.value = false;
    comparing.value = false;
    errors.value = [];
    saving.error.value = null;
  },
  { flush: 'sync' },
);
watch(
  [() => place.hostId, () => place.owner, () => place.path, () => change, revealed, () => entry?.kind],
  () => file.load(),
  { immediate: true },
);

async function save(acceptsErrors = false): Promise<void> {
  errors.value = [];
  if (!changed.value || readOnly !== null) return;
  if (overtaken.value) {
    comparing.value = true;
    return;
  }
  const saved = name.value;
  const path = place.path;
  await saving.run(async () => {
    const found = acceptsErrors ? [] : await findFileErrors(place.hostId, path, text.value, onProxmox);
    if (path !== place.path) return;
    errors.value = found;
    if (found.length > 0) return;
    const refusal = await file.save();
    if (refusal !== null) throw new Error(refusal);
    if (overtaken.value) comparing.value = true;
    else {
      toasts.show('good', `${saved} saved`);
      // The button that had the focus is gone.
      if (path === place.path) pane.value?.focus();
      emit('saved', path);
    }
  });
}

function end(how: 'keep' | 'discard'): void {
  comparing.value = false;
  if (how === 'keep') file.keepEdit();
  else file.discard();
}
</script>

<template>
  <article class="editor" :aria-label="`Contents of ${place.path}`" data-testid="file-editor">
    <header class="head">
      <div class="about fills">
        <h2 class="path truncate mono">/etc/pve/{{ place.path }}</h2>
        <p v-if="entry !== null" class="truncate muted small-text">
          {{ bytesWords(entry.size) }} · modified {{ shortDate(entry.mtimeMs) }}
          <template v-if="writer !== null">by {{ writer }}</template> ·
          <span class="mono">{{ modeWords(entry.mode) }}</span>
        </p>
      </div>
      <Badge v-if="readOnly !== null && !isLink" tone="quiet" data-testid="file-read-only">Read-only</Badge>
      <UndoButton v-if="file.canUndoDiscard.value" @click="file.undoDiscard()" />
      <template v-if="changed">
        <Button variant="ghost" data-testid="file-discard" @click="file.discard()">Discard changes</Button>
        <Button
          variant="primary"
          :busy="saving.busy.value"
          :disabled="readOnly !== null"
          data-testid="file-save"
          @click="save()"
        >
          Save
        </Button>
      </template>
      <Menu :entries="entries">
        <IconButton label="More actions" :icon="EllipsisVertical" data-testid="file-menu" />
      </Menu>
    </header>
    <div v-if="saving.error.value !== null || staleBecause !== null || overtaken || ownPage !== null" class="notices">
      <Banner v-if="saving.error.value !== null" tone="bad" data-testid="file-not-saved">
        {{ saving.error.value }} {{ changed ? 'Your changes are still in the editor.' : '' }}
      </Banner>
      <Banner v-if="staleBecause !== null" tone="warn">
        Could not reload the file, so this copy may be outdated. {{ staleBecause }}
      </Banner>
      <Banner v-if="overtaken" tone="warn" data-testid="file-overtaken">
        {{ present?.digest === null ? 'Someone has deleted' : 'Someone has changed' }} this file since you started
        editing it.
        <template #action>
          <Button size="s" data-testid="file-compare" @click="comparing = true">Compare…</Button>
        </template>
      </Banner>
      <Banner v-if="ownPage !== null" tone="accent">
        <template v-if="ownPage.screen === 'firewall'">
          Edit this file on the Firewall page, which shows what the rules allow and applies them with automatic
          rollback.
        </template>
        <template v-else
          >This file has its own editor, which validates changes and rolls them back if they fail.</template
        >
        <template #action>
          <Button size="s" data-testid="open-conf-editor" @click="goTo(ownPage)">Open the editor</Button>
        </template>
      </Banner>
    </div>
    <div class="body">
      <EmptyState v-if="isLink" :icon="CornerDownRight" title="Symbolic link">
        This link points to <code>{{ entry?.target }}</code>.
        <template v-if="entry?.target !== undefined" #action>
          <Button @click="emit('follow', entry.target)">Open target</Button>
        </template>
      </EmptyState>
      <EmptyState v-else-if="hidden" :icon="EyeOff" title="This file contains a secret">
        Keys and passwords are hidden by default. No history is kept for them.
        <template #action>
          <Button data-testid="file-reveal" @click="revealed = true">Show contents</Button>
        </template>
      </EmptyState>
      <EmptyState
        v-else-if="failure !== null && present === null"
        :icon="FileX"
        :title="`Could not read ${name}`"
        tone="bad"
      >
        {{ failure }}
        <template #action><Button :icon="RefreshCw" @click="file.load()">Try again</Button></template>
      </EmptyState>
      <Loading v-else-if="present === null" />
      <EmptyState v-else-if="isMissing" :icon="FileX" title="This file does not exist">
        {{ onProxmox ? NO_HISTORY.proxmox : 'If it was deleted, the history may have its last version.' }}
        <template v-if="!onProxmox" #action>
          <Button :icon="History" @click="emit('history')">Show history</Button>
        </template>
      </EmptyState>
      <EditorPane
        v-else-if="present.contents.kind === 'text'"
        ref="pane"
        :key="`${place.owner}/${place.path}`"
        v-model="text"
        :file-key="place.path"
        :name="`/etc/pve/${place.path}`"
        :language="language"
        :read-only="readOnly"
        data-testid="file-text"
        @review="save()"
      />
      <template v-else>
        <p class="note">This is a binary file. First bytes:</p>
        <pre class="dump" tabindex="0">{{ present.contents.dump }}</pre>
      </template>
    </div>
    <Dialog
      v-if="errors.length > 0"
      :title="`Save ${name} with errors?`"
      data-testid="file-errors"
      @close="errors = []"
    >
      <div class="stack-2">
        <p v-for="error in errors" :key="error" class="breaks">{{ error }}</p>
      </div>
      <template #actions>
        <Button @click="errors = []">Cancel</Button>
        <Button variant="danger" @click="save(true)">Save anyway</Button>
      </template>
    </Dialog>
    <ConflictDialog
      v-if="comparing && present !== null"
      :name="name"
      :present="present.digest === null || present.contents.kind !== 'text' ? null : present.contents.text"
      :edit="text"
      :language="language"
      @close="comparing = false"
      @keep="end('keep')"
      @discard="end('discard')"
    />
  </article>
</template>

<style scoped>
.editor {
  display: flex;
  flex-direction: column;
  height: 100%;
  min-width: 0;
}

.head {
  display: flex;
  align-items: center;
  gap: var(--gap-2);
  flex: none;
  min-height: 56px;
  padding: var(--gap-2) var(--gap-4);
  border-bottom: 1px solid var(--line);
}

.path {
  font-weight: 600;
}

.notices {
  display: flex;
  flex-direction: column;
  flex: none;
  gap: var(--gap-2);
  padding: var(--gap-3) var(--gap-4);
  border-bottom: 1px solid var(--line);
}

.body {
  flex: 1;
  min-height: 0;
  overflow: auto;
}

.dump {
  padding: 0 var(--gap-4);
}

.dump:focus-visible {
  outline-offset: -2px;
}

.note {
  padding: var(--gap-3) var(--gap-4);
  color: var(--text-muted);
}
</style>
