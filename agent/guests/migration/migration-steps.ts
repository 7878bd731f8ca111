/**
 * Decides the steps of a migration, so that after an interruption at any moment exactly one copy of the guest runs and the other one
 * is removed, without a person. Pure: test/sim/guests runs these rules with nodes, processes and links that fail.
 *
 * The guest belongs to the node whose folder in the tree has its file. The copy at the target never runs before that file is
 * renamed. A record in the tree says how the migration ends: the source makes it `kept`, or the target makes it `taken`, each on
 * condition that the file is where it was seen. Only then does the other node delete its disks, whatever people do to the file
 * meanwhile.
 */

/** A node writes this journal to its own disk before it does anything else for a migration. */
export interface MigrationJournal {
  /** A later migration of the same guest has another id. */
  readonly id: string;
  readonly role: 'source' | 'target';
  /** The other node. */
  readonly partner: string;
  /** The target's copy has the guest's memory too. It goes on when the file has been renamed. */
  readonly isLive: boolean;
  /** The guest ran when the migration began: it is to run afterwards too. */
  readonly runs: boolean;
  /** The target has everything on its disks, and the source has stopped. The target notes this first. */
  readonly isWhole: boolean;
  /** This node is about to say in the record that it has the guest. */
  readonly isDeciding: boolean;
}

/** `none`: it is not even defined. `unknown`: libvirt or lxc does not answer. */
export type MachineState = 'none' | 'off' | 'paused' | 'running' | 'unknown';

/** Null when the record is not written yet, or when both nodes have done their part and removed it. */
type MigrationRecordState = 'open' | 'kept' | 'taken' | null;

export interface SeenMigration {
  readonly journal: MigrationJournal;
  readonly self: string;
  /** The tree is in sync and has quorum, so its contents are those of now. */
  readonly isCurrent: boolean;
  /** The node whose folder has the guest's file; null when there is no such file. */
  readonly owner: string | null;
  readonly record: MigrationRecordState;
  readonly machine: MachineState;
  /** At the source: this node has not been off since the migration began. */
  readonly isSameBoot: boolean;
  /** At the source: whether the target has everything. Null while it has not answered. */
  readonly copy: 'whole' | 'missing' | null;
  /** At the source: how long the target has not answered. Milliseconds. */
  readonly silentMs: number;
  /** At the target: the disks that it has noted are there. */
  readonly hasDisks: boolean;
}

export type MigrationStep =
  | { readonly kind: 'wait' }
  /**
   * Source: ask the target to write its copy to stable storage and to note that it is whole. Then note it here too, and look
   * again.
   */
  | { readonly kind: 'ask-target' }
  /** Source: say that the guest does not run here, and rename its file into the target's folder. */
  | { readonly kind: 'hand-over' }
  /** Source: the record becomes `kept`. */
  | { readonly kind: 'keep' }
  /** Target: the record becomes `taken`. */
  | { readonly kind: 'take' }
  /** Rename the guest's file into the folder of the node that has its disks. */
  | { readonly kind: 'return-file'; readonly to: string }
  /** The guest is here for good: unlock its file, let it run if `runs`, from its memory if that is there, and forget the journal. */
  | { readonly kind: 'go-on'; readonly runs: boolean }
  /** The guest is elsewhere: end the machine, delete the disks that the journal lists, forget the journal, remove the record. */
  | { readonly kind: 'clear' }
  /** There is nothing to do: forget the journal. */
  | { readonly kind: 'forget' };

/**
 * When the target does not answer for this time, it does not get the guest: the guest starts again at the source, from its own
 * disks. Milliseconds.
 */
const TARGET_SILENT_MS = 60_000;

const WAIT: MigrationStep = { kind: 'wait' };
const KEEP: MigrationStep = { kind: 'keep' };

export function migrationStep(seen: SeenMigration): MigrationStep {
  if (!seen.isCurrent || seen.machine === 'unknown') return WAIT;
  return seen.journal.role === 'source' ? sourceStep(seen) : targetStep(seen);
}

function sourceStep(seen: SeenMigration): MigrationStep {
  const { journal, owner, record, self } = seen;
  if (record === 'taken') return { kind: 'clear' };
  if (record !== 'open') {
    if (owner === self) return { kind: 'go-on', runs: journal.runs && !hasEndedItself(seen) };
    // This node has the disks, and the target deletes its copy: so the file must come back.
    return journal.isDeciding && owner !== null ? { kind: 'return-file', to: self } : { kind: 'forget' };
  }
  if (owner === self) return stillOwner(seen);
  return owner === journal.partner && journal.isWhole ? WAIT : KEEP;
}

/** Decides for a source that still has the file, after the copy has ended or was interrupted. */
function stillOwner(seen: SeenMigration): MigrationStep {
  const { copy, silentMs } = seen;
  if (!isGivenUp(seen) || copy === 'missing') return KEEP;
  if (copy === 'whole') return { kind: 'hand-over' };
  return silentMs >= TARGET_SILENT_MS ? KEEP : { kind: 'ask-target' };
}

function isGivenUp({ isSameBoot, journal, machine }: SeenMigration): boolean {
  // libvirt removes the definition at the source only when the target has everything (virsh(1), --undefinesource).
  if (journal.isLive) return machine === 'none' && (isSameBoot || journal.isWhole);
  return journal.isWhole && (machine === 'none' || machine === 'off');
}

/**
 * The guest has shut down or crashed during the copy, and must not be started again. After a power cut it is off too, but then
 * it starts again.
 */
const hasEndedItself = ({ isSameBoot, journal, machine }: SeenMigration): boolean =>
  journal.isLive && isSameBoot && machine === 'off';

function targetStep({ hasDisks, journal, owner, record, self }: SeenMigration): MigrationStep {
  if (record === 'kept') return { kind: 'clear' };
  // A missing record means that the source has already removed its copy.
  if (record === 'taken' || (record === null && journal.isDeciding))
    return owner === self ? { kind: 'go-on', runs: journal.runs } : { kind: 'forget' };
  if (owner === self && journal.isWhole)
    return hasDisks ? { kind: 'take' } : { kind: 'return-file', to: journal.partner };
  return record === 'open' ? WAIT : { kind: 'clear' };
}

/**
 * Tells whether this node may delete its disks of the guest: only when the other node has said that it has the guest, or when
 * the copy here was never the guest's. Asked again right before the disks are deleted.
 */
export function mayDelete({
  journal,
  owner,
  record,
  self,
}: Omit<SeenMigration, 'machine' | 'copy' | 'silentMs'>): boolean {
  if (journal.role === 'source') return record === 'taken';
  return record === 'kept' || (record === null && !journal.isDeciding && !(journal.isWhole && owner === self));
}

export interface MigrationEnds {
  readonly source: string;
  readonly target: string;
  readonly state: Exclude<MigrationRecordState, null>;
}

/**
 * Tells whether this node may remove a record that no node needs any more: it was to remove its copy, and has no journal of the
 * migration.
 */
export const isSpent = ({ source, state, target }: MigrationEnds, self: string): boolean =>
  (state === 'taken' && source === self) || (state === 'kept' && target === self);
