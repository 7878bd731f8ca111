/** A cluster with our agent whose /etc/pve has lost all its files. pmxcfs decides that (pmxcfs/emptied-watch.ts). Pure. */
import { USE_REPAIR } from '../../conf/repair-advice.ts';
import { finding, type Rule } from '../finding.ts';
import type { Facts } from './facts.ts';
import { agentOf } from './nodes.ts';

export const ACCEPT_EMPTY = 'pmxcfs restore --accept-empty';
export const RESTORE_MISSING = 'pmxcfs restore --missing';
export const AFTER_ACCEPTING =
  'Running guests then keep the configuration with which they were started, and the firewall rules are removed.';

export const emptiedTreeRule: Rule<Facts> = ({ nodes }) => {
  if (!nodes.some((node) => agentOf(node)?.fileSystem?.emptied !== undefined)) return [];
  const message =
    '/etc/pve has lost all its files. Running guests, firewall rules and SSH keys stay as they are until the files are restored.';
  const remedy = `${USE_REPAIR} By hand: run "${RESTORE_MISSING}" on a node that has a backup. To continue without the files, run "${ACCEPT_EMPTY}".`;
  return [finding('tree-emptied', 'error', message, { summary: '/etc/pve has lost all its files', remedy })];
};
