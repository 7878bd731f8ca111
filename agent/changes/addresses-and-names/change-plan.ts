/**
 * A change of the whole cluster that needs no person's confirmation, because the nodes can tell themselves whether it works. It is
 * described before anything is changed. Pure.
 */
import { setConfigVersion } from '../../core/conf/index.ts';
import { versionOf } from '../../core/conf/read-model.ts';
import type { MemberStatus } from '../../core/engine/engine.ts';
import type { WithDependents } from '../../core/changes/dependents/change.ts';
import { highestVersion, type Known as KnownConf } from '../../core/changes/edit-conf/plan.ts';
import type { PlannedStep } from '../../core/procedure.ts';
import type { Stage } from '../../core/rollout/record.ts';
import type { ConfChange } from '../../core/rollout/kinds/conf-change.ts';

/** The plan holds the whole texts, so that exactly the plan that was shown is carried out. */
export interface ChangePlan
  extends WithDependents, Pick<ConfChange, 'fromVersion' | 'version' | 'before' | 'after' | 'method' | 'rename'> {
  readonly between: readonly string[];
  /** The change in words, for a person. */
  readonly sentences: readonly string[];
  /** The new state, once it is reached. */
  readonly done: string;
  readonly stages: readonly Stage[];
  /** One for each `stepOf` of the stages. */
  readonly steps: readonly PlannedStep[];
}

export type Known = Pick<KnownConf, 'builds' | 'status' | 'present' | 'facts' | 'history'>;

/** Gives each file a config_version of its own, above every one that a node has seen. */
export function numbered(
  known: Known,
  { between, after }: { readonly between: readonly string[]; readonly after: string },
): Pick<ChangePlan, 'fromVersion' | 'version' | 'before' | 'after' | 'between'> {
  const highest = highestVersion(known);
  const version = highest + between.length + 1;
  return {
    fromVersion: versionOf(known.present) ?? 0,
    version,
    before: known.present,
    between: between.map((text, index) => setConfigVersion(text, highest + index + 1)),
    after: setConfigVersion(after, version),
  };
}

/** The step of the stage that writes the last file. */
export const WRITE: PlannedStep = {
  id: 'install',
  title: 'Write corosync.conf to /etc/pve and install it on all nodes',
  command: 'editor /etc/pve/corosync.conf',
};

export const joinMemberNames = (members: readonly MemberStatus[]): string =>
  members.map(({ name, nodeId }) => name ?? `node ${nodeId}`).join(', ');
