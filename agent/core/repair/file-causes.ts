/** Reports the copies of corosync.conf that are invalid or differ from the cluster's. */
import { configVersionOf } from '../conf/index.ts';
import { listed } from '../conf/named-node.ts';
import type { BaseConf } from './choose-conf.ts';
import { describeChanges, findErrors, haveSameSettings, isCopyOf, isValid } from './conf-files.ts';
import { hasSharedConf, type ClusterEvidence, type RepairHost } from './evidence.ts';
import { sharedConfOf, isRunning, isUnread, diskConfOf } from './host.ts';
import type { RepairCause } from './plan-types.ts';
import type { UnloadedEdit } from './unloaded-edit.ts';

export const DISK_FILE = '/etc/corosync/corosync.conf';
export const SHARED_FILE = '/etc/pve/corosync.conf';

const RUNNING = 'The running configuration';

interface Fault {
  readonly name: string;
  readonly subject: string;
  readonly text: string;
}

export function findFileCauses(
  base: BaseConf,
  members: readonly { readonly name: string; readonly node: RepairHost }[],
  running: ReadonlyMap<string, string>,
  evidence: ClusterEvidence,
  edits: readonly UnloadedEdit[],
): RepairCause[] {
  const invalid: Fault[] = [];
  const different: Fault[] = [];
  const isBaseValid = isValid(base.text, evidence);
  const compare = (name: string, subject: string, copy: string): void => {
    if (!isBaseValid || isCopyOf(copy, base.text, evidence)) return;
    // unloaded-edit.ts already reports this copy as an edit.
    if (subject !== RUNNING && edits.some(({ copies }) => copies.includes(copy))) return;
    const version = configVersionOf(copy);
    const wanted = configVersionOf(base.text);
    const text =
      version === wanted
        ? `differs from the cluster's configuration. Changes needed to match it: ${describeChanges(copy, base.text, evidence.dialect).join(' ')}`
        : `has config_version ${version ?? 'unset'}, but the cluster has ${wanted ?? 'none'}.`;
    different.push({ name, subject, text });
  };
  for (const { name, node } of members) {
    // Our agent's database cannot be read while pmxcfs is stopped.
    const hasShared = hasSharedConf(evidence) && (sharedConfOf(node) !== null || isRunning(node, 'pmxcfs'));
    const copies = [
      ...(isUnread(node, 'diskConf') ? [] : [[DISK_FILE, diskConfOf(node)] as const]),
      ...(hasShared && !isUnread(node, 'sharedConf') ? [[SHARED_FILE, sharedConfOf(node)] as const] : []),
    ];
    for (const [subject, copy] of copies) {
      if (isValid(copy, evidence)) compare(name, subject, copy);
      else invalid.push({ name, subject, text: describeInvalid(copy, evidence) });
    }
    const loaded = running.get(node.id);
    // Corosync runs with some errors, and the file on disk shows them already.
    const isReported =
      loaded !== undefined && !isValid(diskConfOf(node), evidence) && haveSameSettings(loaded, diskConfOf(node) ?? '');
    if (
      loaded !== undefined &&
      !isReported &&
      !(base.isAgreed && configVersionOf(loaded) === configVersionOf(base.text))
    )
      compare(name, RUNNING, loaded);
  }
  return [
    ...summarize('invalid-file', 'corosync.conf is invalid, empty or missing', invalid),
    ...summarize('files-differ', "corosync.conf differs from the cluster's", different),
  ];
}

function describeInvalid(copy: string | null, evidence: ClusterEvidence): string {
  if (copy === null) return 'does not exist.';
  const [error] = copy.trim() === '' ? [] : findErrors(copy, evidence);
  if (error === undefined) return 'is empty.';
  return `has an error in line ${error.line}: ${error.message}${error.fix === null ? '' : ` Quick fix: ${error.fix.title}.`}`;
}

function summarize(kind: RepairCause['kind'], title: string, faults: readonly Fault[]): RepairCause[] {
  if (faults.length === 0) return [];
  const nodes = [...new Set(faults.map(({ name }) => name))];
  const lines = [...Map.groupBy(faults, ({ subject, text }) => `${subject}\n${text}`).values()].map((same) => ({
    subject: same[0]?.subject,
    rest: `on ${listed(same.map(({ name }) => name))} ${same[0]?.text}`,
  }));
  const isInBothFiles = (rest: string): boolean =>
    [DISK_FILE, SHARED_FILE].every((file) => lines.some((line) => line.subject === file && line.rest === rest));
  const details = lines.flatMap(({ rest, subject }) => {
    if (!isInBothFiles(rest)) return `${subject} ${rest}`;
    if (subject === SHARED_FILE) return [];
    return `${subject === DISK_FILE ? 'The file in both /etc/corosync and /etc/pve' : subject} ${rest}`;
  });
  return [{ kind, nodes, title: `${title} on ${listed(nodes)}`, details, advice: null }];
}
