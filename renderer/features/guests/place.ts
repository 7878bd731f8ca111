/** A place has guests: it is a cluster, or a host that is in none. The back end takes the id of either. Pure. */
import type { Capabilities, ClusterView, HostView } from '../../../electron/host/api.ts';
import type { Target } from '../../shared/routing/route.ts';

export interface GuestPlace extends Pick<ClusterView, 'id' | 'members' | 'name'> {
  readonly capabilities: Pick<
    Capabilities,
    'editGuests' | 'firewall' | 'keepsHaFailures' | 'listGuestsByNode' | 'realMachines' | 'shareFiles'
  >;
  /** A host has no HA, no migration, and no pages Files and Firewall. */
  readonly isHost?: boolean;
}

export const mayHaveOwnGuests = ({ agent, clusterId }: HostView): boolean =>
  clusterId === null && agent.kind === 'running';

export const placeOfHost = ({ host, id, simulated }: HostView): GuestPlace => ({
  id,
  name: host.name,
  members: [],
  capabilities: {
    editGuests: true,
    firewall: null,
    keepsHaFailures: false,
    listGuestsByNode: true,
    realMachines: simulated !== true,
    shareFiles: false,
  },
  isHost: true,
});

/** `#/guests/101` in a cluster, and `#/guests/host/ID/101` on a host. Without a number it is the list of the place. */
export function addressIn({ id, isHost }: Pick<GuestPlace, 'id' | 'isHost'>, vmid: number | null): Target {
  const number = vmid === null ? [] : [vmid];
  return isHost === true
    ? { screen: 'guests', rest: ['host', id, ...number].join('/') }
    : { screen: 'guests', rest: number.join(), cluster: id };
}

/** Reads the part of the address after `#/guests/`. */
export function readGuestAddress(rest: string): { readonly hostId: string | null; readonly vmid: number | null } {
  const [, hostId = null, number = rest] = /^host\/([^/]+)\/?(.*)$/.exec(rest) ?? [];
  return { hostId, vmid: /^[1-9][0-9]*$/.test(number) ? Number(number) : null };
}
