/** Finds an edit of corosync.conf that the running cluster has not loaded. The administrator completes it or undoes it. */
import { configVersionOf } from '../conf/index.ts';
import { listed } from '../conf/named-node.ts';
import type { RankedPartition } from '../health/cluster/partitions.ts';
import type { BaseConf } from './choose-conf.ts';
import { describeChanges, fixErrors, haveSameSettings, isValid } from './conf-files.ts';
import type { ClusterEvidence, RepairHost } from './evidence.ts';
import { isIn, diskConfOf, sharedConfOf, nameOf } from './host.ts';
import type { FileEditChoice, Findings } from './plan-types.ts';
import { correctionOn } from './roster.ts';

export interface UnloadedEdit {
  readonly text: string;
  readonly names: readonly string[];
  /** The copies that hold it. */
  readonly copies: readonly string[];
}

/** Returns the different edits, the one that most nodes have first. */
export function findUnloadedEdits(
  base: BaseConf,
  main: RankedPartition | undefined,
  evidence: ClusterEvidence,
): UnloadedEdit[] {
  if (base.isRunning !== true || base.isAgreed) return [];
  const running = configVersionOf(base.text) ?? 0;
  const current = evidence.hosts.filter((node) => haveSameSettings(diskConfOf(node) ?? '', base.text));
  // Without versions, a node that has missed a change can join with its older file.
  const hasMissedChange = ({ diskChangedAt }: RepairHost): boolean =>
    running === 0 && current.length > 0 && current.every((other) => other.diskChangedAt > diskChangedAt);
  // With the same version, the file of a node outside the partition may be an older one.
  const isNewer = (copy: string, node: RepairHost): boolean =>
    (configVersionOf(copy) ?? 0) + Number(isIn(main, node) && !hasMissedChange(node)) > running;
  const found = evidence.hosts.flatMap((node) =>
    // Until a repaired file is published, /etc/pve has the older one under the same version.
    [diskConfOf(node) ?? [], node.agent?.hasRepairedConf === true ? [] : (sharedConfOf(node) ?? [])]
      .flat()
      .flatMap((copy) => {
        const text = isValid(copy, evidence) ? copy : fixErrors(copy, evidence).text;
        const isEdit = isValid(text, evidence) && isNewer(text, node) && !haveSameSettings(text, base.text);
        return isEdit ? { copy, text, name: nameOf(node) } : [];
      }),
  );
  const groups = Map.groupBy(
    found,
    ({ text }) => found.find((other) => haveSameSettings(other.text, text))?.text ?? text,
  );
  return [...groups]
    .map(([text, some]) => ({
      text,
      names: [...new Set(some.map(({ name }) => name))].sort(),
      copies: some.map(({ copy }) => copy),
    }))
    .sort((a, b) => b.names.length - a.names.length);
}

/** `installed`: the file that the repair installs. */
export function describeEdits(
  edits: readonly UnloadedEdit[],
  base: BaseConf,
  installed: string,
  choice: FileEditChoice,
  { dialect }: ClusterEvidence,
): Findings {
  const changesOf = ({ text }: UnloadedEdit): string[] => describeChanges(base.text, text, dialect);
  const discarded = edits.filter(
    (edit, index) => !(index === 0 && choice === 'complete') && !haveSameSettings(edit.text, installed),
  );
  return {
    causes: edits.flatMap((edit) =>
      correctionOn(
        'unloaded-edit',
        edit.names.map((name) => ({ name })),
        'Undo or complete the edit on',
        changesOf(edit),
      ),
    ),
    confirmations: discarded.map(({ names }) => ({
      id: `undo-edit:${names.join()}`,
      text: `Discard the edit of corosync.conf on ${listed(names)}. It remains in the backup.`,
    })),
  };
}
