/** This node learns that its cluster has removed it while it was away. */
import { consoleNotice } from '../../os/console-notice.ts';
import type { EventSeverity } from '../../os/event-log.ts';
import type { NodeLayout } from '../../os/layout.ts';
import { runProgram } from '../../os/run-program.ts';
import { removedWords, WAYS_ON, writeLeftCluster } from './left-cluster.ts';

const NOTICE = 'ringmaster';

export function takeNotice(
  layout: NodeLayout,
  { clusterName, by, atMs }: { readonly clusterName: string; readonly by: string; readonly atMs: number | null },
  log: (severity: EventSeverity, message: string) => void,
): void {
  const note = { state: 'removed', clusterName, by, atMs: atMs ?? Date.now(), isDissolution: false } as const;
  writeLeftCluster(layout, note);
  const words = `${removedWords(note)}. It does not vote, and /etc/pve is read-only. ${WAYS_ON}`;
  log('error', words);
  consoleNotice(layout, NOTICE).show(words);
  // For people who are logged in. Not every system has it.
  if (layout.root === '') runProgram('wall', [words], { inheritsEnv: true }).catch(() => undefined);
}

export const withdrawNotice = (layout: Pick<NodeLayout, 'root'>): void => consoleNotice(layout, NOTICE).show(null);
