/**
 * Lets a Corosync node catch up that was off while a new corosync.conf was applied. Corosync ends with exit code 0 when
 * another node has a newer config_version, so such a node could never get the new file. That exit can also leave a ghost CPG member
 * on the others. Without a config_version it may join (measured on 3.1.7); pmxcfs then installs the present file from the tree.
 */
import { removeKey } from '../../core/conf/index.ts';
import type { EventSeverity } from '../../os/event-log.ts';
import { localConf } from '../../os/local-conf.ts';
import type { NodeLayout } from '../../os/layout.ts';

export const withoutVersion = (text: string): string => removeKey(text, 'totem', 'config_version');

/**
 * Call this before the start when a member reports a newer file, and when Corosync has ended with exit code 0 although its service
 * should run. If a person stopped it, the node joins in the same way and gets the same file back.
 */
export function joinWithoutVersion(layout: NodeLayout, log: (severity: EventSeverity, message: string) => void): void {
  const conf = localConf(layout);
  const text = conf.read() ?? '';
  const without = withoutVersion(text);
  if (without === text) return;
  conf.replace(without);
  log(
    'warning',
    'corosync.conf has changed while this node was offline: config_version was removed from the local copy so that the node can join and fetch the new file',
  );
}
