/** Decides which files of the tree have a history. Pure. */
import { isSecretPath } from '../secret-path.ts';

/**
 * `secret`: former keys and passwords must not be lying about. `applies`: corosync.conf and its copies have the history of applies.
 * `volatile`: a lock, a status or a temporary file, which changes all the time.
 */
export type HistoryRule = 'kept' | 'secret' | 'applies' | 'volatile';

/** Proxmox VE's tools write `NAME.tmp.PID` and rename it. */
const TEMPORARY = /\.tmp\.\d+$|\.sw[a-p]$|~$/;
const STATUS = /^(lrm_status|manager_status|crm_commands)$/;
/** The records of applies and of other changes that all nodes take part in. */
const OWN_FOLDER = 'ringmaster';

export function historyRule(path: string): HistoryRule {
  const names = path.split('/');
  const name = names.at(-1) ?? '';
  if (isSecretPath(path)) return 'secret';
  if (path === 'corosync.conf' || path.startsWith('corosync.conf.')) return 'applies';
  return names[0] === OWN_FOLDER || TEMPORARY.test(name) || STATUS.test(name) ? 'volatile' : 'kept';
}
