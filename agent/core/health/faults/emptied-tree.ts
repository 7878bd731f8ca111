/** A cluster with our agent whose /etc/pve has lost all its files. pmxcfs decides that (pmxcfs/emptied-watch.ts). Pure. */
import { agentOf } from '../cluster/nodes.ts';
import type { Fault } from './fault.ts';

export const ACCEPT_EMPTY = 'pmxcfs restore --accept-empty';
export const RESTORE_MISSING = 'pmxcfs restore --missing';
export const AFTER_ACCEPTING =
  'Running guests then keep the configuration with which they were started, and the firewall rules are removed.';

export const TREE_EMPTIED: Fault = {
  id: 'tree-emptied',
  check: 'configuration',
  needs: ['agent'],
  severity: 'error',
  impact: 'data',
  explanation: 'The database of /etc/pve was deleted or replaced on all nodes.',
  fixSummary: '*Repair* restores the newest backup. See [/etc/pve is empty](recovery.md#etcpve-is-empty).',
  fix: 'repair',
  find: (_hosts, { nodes }) =>
    nodes.some((node) => agentOf(node)?.fileSystem?.emptied !== undefined)
      ? {
          message: '/etc/pve has lost all its files.',
          detail: 'Running guests, firewall rules and SSH keys stay as they are until the files are restored.',
          summary: '/etc/pve has lost all its files',
          remedy: {
            text: '',
            byHand: `To continue without the files, run "${ACCEPT_EMPTY}". Otherwise restore them on a node that has a backup.`,
            commands: [RESTORE_MISSING],
          },
        }
      : [],
};
