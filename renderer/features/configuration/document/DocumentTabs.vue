<script setup lang="ts">
import { FileText, Network, X } from '@lucide/vue';
import { goTo } from '../../../shared/routing/route.ts';
import { useFleet } from '../../../shared/stores/fleet.ts';
import { useLocalConf } from '../local-file.ts';
import { isModified } from './document-state.ts';
import { closeDocument } from './file-commands.ts';

/** Switches between the cluster's corosync.conf and the open files. Hidden while no file is open. */
const fleet = useFleet();
const local = useLocalConf();
const isShown = (id: string): boolean => local.editor === 'file' && local.document?.id === id;
</script>

<template>
  <div
    v-if="local.documents.length > 0"
    class="documents"
    role="group"
    aria-label="Open documents"
    data-testid="document-tabs"
  >
    <span v-if="fleet.cluster !== null" class="tab cluster" :class="{ shown: local.editor === 'cluster' }">
      <button
        type="button"
        class="name"
        :aria-current="local.editor === 'cluster'"
        data-testid="cluster-tab"
        @click="goTo({ screen: 'configuration', rest: '' })"
      >
        <Network :size="14" aria-hidden="true" />Cluster {{ fleet.cluster.name }}
      </button>
    </span>
    <span
      v-for="document in local.documents"
      :key="document.id"
      class="tab"
      :class="{ shown: isShown(document.id) }"
      @auxclick.middle="closeDocument(document.id)"
    >
      <button
        type="button"
        class="name"
        :title="document.file?.path"
        :aria-current="isShown(document.id)"
        data-testid="document-tab"
        @click="local.activate(document.id)"
      >
        <FileText :size="14" aria-hidden="true" />{{ local.labelOf(document) }}
        <span v-if="isModified(document)" role="img" aria-label="unsaved">●</span>
      </button>
      <button
        type="button"
        class="close"
        :aria-label="`Close ${local.labelOf(document)}`"
        :data-testid="isShown(document.id) ? 'close-file' : undefined"
        @click="closeDocument(document.id)"
      >
        <X :size="14" aria-hidden="true" />
      </button>
    </span>
  </div>
</template>

<style scoped>
.documents {
  display: flex;
  flex: none;
  overflow-x: auto;
  box-shadow: inset 0 -1px var(--line);
  background: var(--ground-sunken);
  scrollbar-width: thin;
}

.tab {
  display: flex;
  flex: none;
  align-items: center;
  padding-right: var(--gap-1);
  border-right: 1px solid var(--line);
  color: var(--text-muted);
}

.cluster {
  padding-right: var(--gap-2);
}

.shown {
  box-shadow: inset 0 2px var(--accent);
  background: var(--ground);
  color: var(--text);
}

button {
  display: flex;
  align-items: center;
  padding: 0;
  border: 0;
  background: none;
  color: inherit;
  font: var(--type-s);
  cursor: pointer;
  outline-offset: -2px;
}

.name {
  gap: 6px;
  height: 30px;
  padding: 0 var(--gap-1) 0 var(--gap-3);
}

.close {
  justify-content: center;
  width: 24px;
  height: 24px;
  border-radius: var(--radius-1);
}

.close:hover {
  background: var(--surface-active);
}
</style>
