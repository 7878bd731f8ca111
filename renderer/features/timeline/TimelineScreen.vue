<script setup lang="ts">
import { ClipboardPaste, Download, FileText, FileUp, Folder, History } from '@lucide/vue';
import { computed, ref, watch } from 'vue';
import ActivityList from '../activity/ActivityList.vue';
import DrillList from '../drill/DrillList.vue';
import { goTo, route } from '../../shared/routing/route.ts';
import { useEventLog } from '../../shared/stores/event-log.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import { chooseFiles, pasting } from '../../shared/stores/intake.ts';
import { saveReport } from '../support-report/report-entry.ts';
import NextStep from '../../shared/ui/NextStep.vue';
import Button from '../../shared/ui/Button.vue';
import EmptyState from '../../shared/ui/EmptyState.vue';
import Menu, { type MenuEntry } from '../../shared/ui/Menu.vue';
import ScreenFrame from '../../shared/ui/ScreenFrame.vue';
import Views from '../../shared/ui/Views.vue';
import ClusterIncidents from './ClusterIncidents.vue';
import ClusterLines from './ClusterLines.vue';
import { dropped } from './dropped-logs.ts';
import FileIncidents from './FileIncidents.vue';
import { spanOf, SPANS, view, VIEWS, type View } from '../../shared/routing/timeline-views.ts';

const fleet = useFleet();
const log = useEventLog();

/** The count of new warnings moves from the sidebar to the view that has them. */
const unread = ref(0);
watch(
  [() => log.entries, view],
  () => {
    unread.value = view.value === 'activity' ? 0 : unread.value + log.unseenProblems;
    log.markSeen();
  },
  { immediate: true },
);

const views = computed(() => [
  ...VIEWS.map(({ icon, text, value }) => ({
    icon,
    value,
    text: value === 'activity' && unread.value > 0 ? `${text} (${unread.value} new)` : text,
  })),
  ...(dropped.value !== null || view.value === 'files'
    ? [{ icon: FileText, value: 'files' as const, text: 'Saved logs' }]
    : []),
]);

/** The node and the time stay chosen. Saved logs may be of another cluster. */
function show(next: View): void {
  const names = [next, view.value].includes('files') ? [] : ['node', 'since'];
  const query = Object.fromEntries(Object.entries(route.value.query).filter(([name]) => names.includes(name)));
  if (next !== view.value) goTo({ screen: 'timeline', rest: next === 'incidents' ? '' : next, query });
}

const fileEntries = (): MenuEntry[] => [
  { kind: 'item', text: 'Log files or support bundle…', icon: FileText, run: () => chooseFiles({ wanted: 'logs' }) },
  { kind: 'item', text: 'Folder…', icon: Folder, run: () => chooseFiles({ wanted: 'logs' }, true) },
  { kind: 'item', text: 'Pasted text…', icon: ClipboardPaste, run: () => (pasting.value = { wanted: 'logs' }) },
];

/** A report has the time that the page shows. */
function save(): void {
  if (fleet.cluster !== null) saveReport(fleet.cluster.id, Date.now() - SPANS[spanOf(route.value.query['since'])]);
}

const SUBTITLES = {
  incidents: 'What went wrong and why, based on the node logs',
  activity: 'Who changed what, and what the nodes reported',
  lines: 'Logs of all nodes on a common time base, newest first',
  drills: 'The failure drills that were run from this computer',
  files: 'What went wrong and why, based on saved logs',
};
</script>

<template>
  <ScreenFrame title="Timeline" :subtitle="SUBTITLES[view]">
    <template #actions>
      <Menu :entries="fileEntries">
        <Button :icon="FileUp" variant="ghost" data-testid="explain-files">Analyze logs</Button>
      </Menu>
      <Button
        v-if="fleet.cluster !== null && view !== 'files' && !fleet.cluster.capabilities.lacksSupportBundle"
        :icon="Download"
        data-testid="save-report"
        @click="save()"
      >
        Save support bundle
      </Button>
    </template>
    <div class="stack-0 full-height">
      <div class="choice">
        <Views :model-value="view" :views="views" label="View" @update:model-value="show" />
      </div>
      <div class="shown fills-down">
        <ActivityList v-if="view === 'activity'" />
        <FileIncidents v-else-if="view === 'files'" />
        <EmptyState v-else-if="fleet.cluster === null" :icon="History" title="No cluster is connected">
          Drop log files, a folder or a support bundle here to analyze them, or connect to a cluster.
          <template #action><NextStep /></template>
        </EmptyState>
        <DrillList v-else-if="view === 'drills'" :cluster="fleet.cluster" />
        <ClusterLines v-else-if="view === 'lines'" :cluster="fleet.cluster" />
        <ClusterIncidents v-else :cluster="fleet.cluster" />
      </div>
    </div>
  </ScreenFrame>
</template>

<style scoped>
.choice {
  display: flex;
  flex: none;
  padding: var(--gap-3) var(--gap-6);
  overflow-x: auto;
  border-bottom: 1px solid var(--line);
  white-space: nowrap;
}

/* In a low window the page scrolls, so that the list keeps some room below its filters. */
.shown {
  min-height: 280px;
}
</style>
