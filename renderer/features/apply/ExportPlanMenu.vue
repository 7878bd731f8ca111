<script setup lang="ts">
import { FileCode, FileOutput, FileText } from '@lucide/vue';
import {
  buildChangeReport,
  type ChangeReport,
  type ProposedChange,
} from '../../../agent/core/conf/change-report/change-report.ts';
import { formatAsHtml } from '../../../agent/core/conf/change-report/html.ts';
import { formatAsMarkdown } from '../../../agent/core/conf/change-report/markdown.ts';
import Button from '../../shared/ui/Button.vue';
import Menu, { type MenuEntry } from '../../shared/ui/Menu.vue';
import { saveFile } from '../../shared/ui/save-file.ts';

/** Saves the plan of a change for a change ticket. */
const { describe } = defineProps<{
  /** A function, so that typing does not compute the change. */
  describe: () => ProposedChange;
}>();

function save(format: (report: ChangeReport) => string, extension: string, type: string): void {
  const report = buildChangeReport(describe());
  const cluster = report.clusterName?.replace(/[^\w.-]+/g, '-').slice(0, 40) ?? 'corosync';
  const version = report.version === null ? '' : `-v${report.version}`;
  saveFile(`${cluster}-change${version}.${extension}`, new Blob([format(report)], { type }));
}

const entries: readonly MenuEntry[] = [
  {
    kind: 'item',
    text: 'HTML',
    icon: FileCode,
    testId: 'export-html',
    run: () => save(formatAsHtml, 'html', 'text/html'),
  },
  {
    kind: 'item',
    text: 'Markdown',
    icon: FileText,
    testId: 'export-markdown',
    run: () => save(formatAsMarkdown, 'md', 'text/markdown'),
  },
];
</script>

<template>
  <Menu :entries="entries">
    <Button size="s" variant="ghost" :icon="FileOutput" data-testid="export-plan">Export plan</Button>
  </Menu>
</template>
