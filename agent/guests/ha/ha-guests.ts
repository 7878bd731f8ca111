/** Finds the guests that Pacemaker manages, in the copy of its configuration on the disk of every node. */
import { guestOf, type Primitive } from '../../core/pacemaker/configuration.ts';
import { storedConfiguration } from '../../pacemaker/pacemaker.ts';

export interface HaGuest {
  readonly vmid: number;
  readonly resource: Primitive;
}

/** Answers also while Pacemaker does not run. */
export function haGuests(): readonly HaGuest[] {
  return (storedConfiguration()?.primitives ?? []).flatMap((resource) => {
    const vmid = guestOf(resource)?.vmid;
    return vmid === undefined ? [] : [{ vmid, resource }];
  });
}

/** Null for a guest that Pacemaker leaves alone. */
export const haGuest = (vmid: number): HaGuest | null => haGuests().find((one) => one.vmid === vmid) ?? null;
