/** Decides which guests a node must end, so that a guest runs only where the tree has its file. Pure. */
import type { GuestKind } from '../guest-files.ts';
import type { LocalGuest } from '../guest-runner.ts';

export interface SeenGuests {
  /** The tree is in sync and has quorum, so its contents are those of now. */
  readonly isCurrent: boolean;
  /** The names of the other nodes of the cluster. */
  readonly others: ReadonlySet<string>;
  /** The node of each guest's file. */
  readonly owners: ReadonlyMap<number, string>;
  readonly local: readonly (LocalGuest & { readonly kind: GuestKind })[];
  /** Guests that are being migrated from or to this node: migration-steps.ts decides about them. */
  readonly migrating: ReadonlySet<number>;
}

export interface GuestStep {
  /**
   * `stop` ends a guest at once, because another node has its file and may start it at any moment. `shut-down` gives it time,
   * because no node has its file and its disks are here. `forget` removes the definition of a guest that does not run.
   */
  readonly kind: 'stop' | 'shut-down' | 'forget';
  readonly guest: LocalGuest & { readonly kind: GuestKind };
  /** The node that has the guest's file; null when there is no such file. */
  readonly owner: string | null;
}

/**
 * Ends nothing without quorum. A node that a failed switch has cut off goes on with its guests, and no other node starts them,
 * because none can know that they have stopped. A guest also goes on while its file is in a folder that belongs to no other
 * node, as during the renaming of this one.
 */
export function guestSteps({ isCurrent, local, migrating, others, owners }: SeenGuests): GuestStep[] {
  if (!isCurrent) return [];
  return local.flatMap((guest): GuestStep[] => {
    const owner = owners.get(guest.vmid) ?? null;
    if ((owner !== null && !others.has(owner)) || migrating.has(guest.vmid)) return [];
    if (guest.state === 'off') return [{ kind: 'forget', guest, owner }];
    return [{ kind: owner === null ? 'shut-down' : 'stop', guest, owner }];
  });
}
