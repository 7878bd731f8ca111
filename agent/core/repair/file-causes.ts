/** Lists the nodes whose copies of corosync.conf are replaced by the file that the repair starts from. */
import { configVersionOf } from '../conf/index.ts';
import { hasInvalidCopy } from '../health/cluster/conf-faults.ts';
import type { BaseConf } from './choose-conf.ts';
import { findErrors, haveSameSettings, isCopyOf, isValid } from './conf-files.ts';
import { hasSharedConf, type ClusterEvidence, type RepairHost } from './evidence.ts';
import { sharedConfOf, isRunning, isUnread, diskConfOf } from './host.ts';
import type { RepairCause } from './plan-types.ts';
import { causeOn, correctionOn, diagnosed } from './roster.ts';
import type { UnloadedEdit } from './unloaded-edit.ts';

export const DISK_FILE = '/etc/corosync/corosync.conf';
export const SHARED_FILE = '/etc/pve/corosync.conf';

export function findFileCauses(
  base: BaseConf,
  members: readonly { readonly name: string; readonly node: RepairHost }[],
  running: ReadonlyMap<string, string>,
  evidence: ClusterEvidence,
  edits: readonly UnloadedEdit[],
): RepairCause[] {
  // Our agent's database cannot be read while pmxcfs is stopped.
  const hasShared = (node: RepairHost): boolean =>
    hasSharedConf(evidence) && (sharedConfOf(node) !== null || isRunning(node, 'pmxcfs'));
  const listCopies = (node: RepairHost): (string | null)[] => [
    ...(isUnread(node, 'diskConf') ? [] : [diskConfOf(node)]),
    ...(hasShared(node) && !isUnread(node, 'sharedConf') ? [sharedConfOf(node)] : []),
  ];
  const differs = (copy: string): boolean => isValid(base.text, evidence) && !isCopyOf(copy, base.text, evidence);
  // unloaded-edit.ts reports the copies that hold an edit.
  const isOutdated = (copy: string | null): boolean =>
    isValid(copy, evidence) && differs(copy) && !edits.some(({ copies }) => copies.includes(copy));
  const runsOtherFile = (node: RepairHost): boolean => {
    const loaded = running.get(node.id);
    if (loaded === undefined || (base.isAgreed && configVersionOf(loaded) === configVersionOf(base.text))) return false;
    // Corosync runs with some errors, and the file on disk shows them already.
    return (
      differs(loaded) && (isValid(diskConfOf(node), evidence) || !haveSameSettings(loaded, diskConfOf(node) ?? ''))
    );
  };
  const invalid = members.filter(({ node }) => listCopies(node).some((copy) => !isValid(copy, evidence)));
  const different = members.filter(({ node }) => listCopies(node).some(isOutdated) || runsOtherFile(node));
  // The status reports only errors of syntax, because it does not have the result of "corosync -t".
  const errors = invalid
    .flatMap(({ node }) => (hasInvalidCopy(node.observation) ? [] : listCopies(node)))
    .flatMap((copy) => (copy?.trim() ? findErrors(copy, evidence).slice(0, 1) : []))
    .map(({ line, message }) => `Line ${line}: ${message}`);
  const restore = 'Restore corosync.conf on';
  return [
    ...(errors.length === 0
      ? correctionOn('invalid-file', invalid, restore)
      : diagnosed(causeOn('invalid-file', invalid, 'corosync.conf has an error on', [...new Set(errors)]), restore)),
    ...correctionOn('files-differ', different, 'Update corosync.conf on'),
  ];
}
