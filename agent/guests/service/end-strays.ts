/** Ends guests that run on this node although the tree has their file elsewhere. */
import { messageOf } from '../../core/result.ts';
import type { GuestKind } from '../../core/guests/conf/guest-file.ts';
import type { GuestPorts } from '../guest-ports.ts';
import { nameOf } from '../guest-files.ts';
import { withGuest, publishGuests } from '../reports/published-guests.ts';
import { stopPastGate } from '../power/stop-guest.ts';
import type { LocalGuest } from '../guest-runner.ts';

/**
 * Wait this long after a guest's file has vanished, because an editor may remove a file for a moment before it writes the new
 * one. Milliseconds.
 */
const GONE_MS = 10_000;

export interface StrayGuests {
  /** Begins the steps that are due, and does not wait for their end. `monotonicMs`: now. */
  carryOut(steps: readonly GuestStep[], monotonicMs: number): void;
}

export function strayGuests(ports: GuestPorts): StrayGuests {
  const { log, runners, tree } = ports;
  /** When the file of each guest vanished. */
  const goneSince = new Map<number, number>();
  const busy = new Set<number>();

  const isDue = (step: GuestStep, nowMs: number): boolean =>
    step.owner !== null || nowMs - (goneSince.get(step.guest.vmid) ?? nowMs) >= GONE_MS;

  async function end({ guest, kind, owner }: GuestStep): Promise<void> {
    const runner = runners[guest.kind];
    if (kind === 'stop') await runner.stop(guest.vmid);
    if (kind === 'shut-down') await stopPastGate(ports, guest, { force: true });
    await runner.forget(guest.vmid);
    await publishGuests(tree, ports.node, withGuest(guest.vmid, null));
    if (kind === 'stop')
      log('warning', `${nameOf(guest)} was stopped on this node: its configuration is on ${owner ?? 'no node'}`);
    if (kind === 'shut-down') log('warning', `${nameOf(guest)} was shut down: its configuration no longer exists`);
  }

  return {
    carryOut: (steps, nowMs) => {
      const gone = new Set(steps.filter(({ owner }) => owner === null).map(({ guest }) => guest.vmid));
      for (const vmid of goneSince.keys()) if (!gone.has(vmid)) goneSince.delete(vmid);
      for (const vmid of gone) if (!goneSince.has(vmid)) goneSince.set(vmid, nowMs);
      for (const step of steps) {
        const { vmid } = step.guest;
        if (busy.has(vmid) || !isDue(step, nowMs)) continue;
        busy.add(vmid);
        end(step)
          .catch((error: unknown) => log('error', `${nameOf(step.guest)} could not be stopped: ${messageOf(error)}`))
          .finally(() => busy.delete(vmid));
      }
    },
  };
}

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
 * Decides which guests a node must end, so that a guest runs only where the tree has its file. Pure.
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
