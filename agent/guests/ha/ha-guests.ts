/** Finds the guests that Pacemaker manages, in the copy of its configuration on the disk of every node. */
import { readFileOrNull } from '../../os/durable-file.ts';
import { guestOf, readConfiguration, type Primitive } from '../../pacemaker/configuration.ts';
import { CONFIGURATION_FILE, isInstalled } from '../../pacemaker/pacemaker.ts';

export interface HaGuest {
  readonly vmid: number;
  readonly resource: Primitive;
}

/** Answers also while Pacemaker does not run. */
export function haGuests(): readonly HaGuest[] {
  const text = isInstalled() ? readFileOrNull(CONFIGURATION_FILE)?.toString('utf8') : undefined;
  if (text === undefined) return [];
  return primitivesIn(text).flatMap((resource) => {
    const vmid = guestOf(resource)?.vmid;
    return vmid === undefined ? [] : [{ vmid, resource }];
  });
}

function primitivesIn(text: string): readonly Primitive[] {
  try {
    return readConfiguration(text).primitives;
  } catch {
    // Ignore a damaged file: Pacemaker replaces it by an older one, or by that of another node.
    return [];
  }
}

/** Null for a guest that Pacemaker leaves alone. */
export const haGuest = (vmid: number): HaGuest | null => haGuests().find((one) => one.vmid === vmid) ?? null;
