/** Begins a report to send. */
import { Download } from '@lucide/vue';
import { SPANS, USUAL_SPAN } from '../../shared/routing/timeline-views.ts';
import { useDialogs } from '../../shared/stores/dialogs.ts';
import type { MenuEntry } from '../../shared/ui/Menu.vue';

export const saveReport = (clusterId: string, sinceMs = Date.now() - SPANS[USUAL_SPAN]): void =>
  useDialogs().open({ kind: 'support-report', clusterId, sinceMs });

export const reportEntry = (clusterId: string): MenuEntry => ({
  kind: 'item',
  text: 'Save support bundle',
  icon: Download,
  run: () => saveReport(clusterId),
});
