/** Makes the request that destroys guests, and the sentences that name the snapshots which go with them. Pure. */
import type { GuestsRequest, GuestView } from '../../../electron/host/api.ts';
import { nameOf } from '../../shared/words/guest-facts.ts';

export function destructionOf(guests: readonly Pick<GuestView, 'name' | 'snapshots' | 'vmid'>[]): {
  readonly request: GuestsRequest;
  readonly sentences: readonly string[];
} {
  const losing = guests.filter(({ snapshots = [] }) => snapshots.length > 0);
  return {
    request: { kind: 'destroy', vmids: guests.map(({ vmid }) => vmid), withSnapshots: losing.map(({ vmid }) => vmid) },
    sentences: losing.map(
      (guest) =>
        `The snapshots of ${nameOf(guest)} are also deleted: ${(guest.snapshots ?? []).map(({ name }) => name).join(', ')}.`,
    ),
  };
}
