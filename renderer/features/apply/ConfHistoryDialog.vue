<script setup lang="ts">
import { History } from '@lucide/vue';
import { ref, shallowRef } from 'vue';
import { nameFormerVersion, nameVersion, nameVersionFirst } from '../../../agent/core/conf/version-words.ts';
import { withoutFullStop } from '../../../agent/core/typography.ts';
import type { EndedApply } from '../../../electron/host/api.ts';
import { useCall } from '../../shared/connection/call.ts';
import { backend } from '../../shared/connection/backend.ts';
import DiffPane from '../../shared/editor/DiffPane.vue';
import { goTo } from '../../shared/routing/route.ts';
import Badge from '../../shared/ui/Badge.vue';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import Dialog from '../../shared/ui/Dialog.vue';
import EmptyState from '../../shared/ui/EmptyState.vue';
import Loading from '../../shared/ui/Loading.vue';
import { shortDate } from '../../shared/words/time.ts';
import FoldMark from '../../shared/ui/FoldMark.vue';

/** The recorded changes of this cluster, with author, time and outcome. */
const { clusterId, clusterName, isKeptByNodes } = defineProps<{
  clusterId: string;
  clusterName: string;
  /** Without our agent the nodes keep no record, and the app knows only its own applies. */
  isKeptByNodes: boolean;
}>();
const emit = defineEmits<{
  close: [];
  /** Loads this text into the editor. */
  take: [text: string];
}>();

const entries = shallowRef<readonly EndedApply[] | null>(null);
const chosen = ref<string | null>(null);
const loading = useCall();
const load = (): void =>
  void loading.run(async () => {
    entries.value = await backend.confHistory(clusterId);
  });
load();

function showLog(): void {
  emit('close');
  goTo({ screen: 'timeline', rest: 'activity', query: { show: 'tasks' } });
}

const OUTCOME = {
  confirmed: { tone: 'accent', words: 'confirmed' },
  reverted: { tone: 'warn', words: 'rolled back' },
  refused: { tone: 'bad', words: 'refused' },
} as const;
const INCOMPLETE = { tone: 'bad', words: 'not fully rolled back' } as const;

const outcomeOf = ({ incomplete, outcome }: EndedApply) => (incomplete === undefined ? OUTCOME[outcome] : INCOMPLETE);
</script>

<template>
  <Dialog
    :title="`History of ${clusterName}`"
    :description="
      isKeptByNodes
        ? 'All versions of corosync.conf, newest first, including manual edits and node joins.'
        : 'Changes to corosync.conf applied with this app, newest first. Joins, removals and changes made with other tools are not listed.'
    "
    :width="860"
    data-testid="history-dialog"
    @close="emit('close')"
  >
    <Loading v-if="entries === null && loading.error.value === null" text="Loading the history" />
    <Banner v-if="loading.error.value !== null" tone="bad">
      {{ loading.error.value }}
      <template #action><Button size="s" @click="load()">Try again</Button></template>
    </Banner>
    <EmptyState v-if="entries !== null && entries.length === 0" :icon="History" title="Nothing applied yet">
      Changes that {{ isKeptByNodes ? 'you or others apply' : 'you apply here' }} are listed here, with the file before
      and after each change.
    </EmptyState>
    <ul v-else-if="entries !== null" class="list stack-0">
      <li v-for="entry in entries" :key="entry.id" class="entry">
        <button
          type="button"
          class="head"
          :aria-expanded="chosen === entry.id"
          @click="chosen = chosen === entry.id ? null : entry.id"
        >
          <FoldMark :open="chosen === entry.id" />
          <span v-if="entry.version !== 0" class="version">{{ entry.fromVersion }} → {{ entry.version }}</span>
          <span class="stack-0 fills breaks">
            {{ entry.changes[0] ?? 'Only comments, order or whitespace changed.' }}
            <template v-if="entry.changes.length > 1">And {{ entry.changes.length - 1 }} more.</template>
            <span class="faint">{{ entry.author }} on {{ entry.leader }}, {{ shortDate(entry.startedMs) }}</span>
          </span>
          <Badge :tone="outcomeOf(entry).tone">{{ outcomeOf(entry).words }}</Badge>
          <span class="open">{{ chosen === entry.id ? 'Hide' : 'Show' }} differences</span>
        </button>
        <div v-if="chosen === entry.id" class="more">
          <p v-if="entry.outcome !== 'confirmed'">
            {{ nameVersionFirst(entry.version) }} was {{ outcomeOf(entry).words }}: {{ withoutFullStop(entry.reason) }}.
          </p>
          <p v-if="entry.incomplete !== undefined">{{ entry.incomplete }}</p>
          <ul v-if="entry.changes.length > 1">
            <li v-for="change in entry.changes" :key="change">{{ change }}</li>
          </ul>
          <div class="diff">
            <DiffPane
              :before="entry.before"
              :after="entry.after"
              :names="[
                entry.fromVersion === 0 ? 'The previous file' : `Version ${entry.fromVersion}`,
                nameVersionFirst(entry.version),
              ]"
            />
          </div>
          <div class="tools">
            <Button size="s" data-testid="history-take" @click="emit('take', entry.before)">
              Restore {{ nameFormerVersion(entry.fromVersion) }}…
            </Button>
            <Button size="s" @click="emit('take', entry.after)">Restore {{ nameVersion(entry.version) }}…</Button>
          </div>
        </div>
      </li>
    </ul>
    <template #actions>
      <Button variant="ghost" data-testid="history-log" @click="showLog()">Show activity</Button>
      <Button @click="emit('close')">Close</Button>
    </template>
  </Dialog>
</template>

<style scoped>
.entry + .entry {
  border-top: 1px solid var(--line);
}

.head {
  display: flex;
  align-items: center;
  gap: var(--gap-4);
  width: 100%;
  padding: var(--gap-3) var(--gap-2);
  border: 0;
  background: transparent;
  color: inherit;
  font: inherit;
  border-radius: var(--radius-2);
  text-align: left;
  cursor: pointer;
}

.head:hover {
  background: var(--surface-hover);
}

.open {
  flex: none;
  width: 104px;
  color: var(--accent);
  font: var(--type-s);
  text-align: right;
}

.head:hover .open {
  text-decoration: underline;
}

.version {
  flex: none;
  width: 76px;
  font: var(--type-code);
}

.faint {
  color: var(--text-faint);
  font: var(--type-s);
}

.more {
  display: flex;
  flex-direction: column;
  gap: var(--gap-3);
  padding: 0 var(--gap-2) var(--gap-4);
}

.diff {
  height: 280px;
  border: 1px solid var(--line);
  border-radius: var(--radius-2);
  overflow: hidden;
}

.tools {
  display: flex;
  gap: var(--gap-2);
}
</style>
