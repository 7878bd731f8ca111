/** Gives the presenter the guests of a cluster, which only the page asks for. Pure. */
import type { KnownGuest } from '../../../agent/core/health/presenter/names.ts';
import type { ShownCluster } from '../../../agent/core/health/presenter/shown.ts';
import { toSentence } from '../../../agent/core/typography.ts';
import type { ClusterView, GuestView, HostView } from '../../../electron/host/api.ts';
import { isInHa, runs } from '../../shared/words/guest-facts.ts';

const toKnownGuest = (guest: GuestView): KnownGuest => ({
  id: `${guest.kind === 'vm' ? 'vm' : 'ct'}:${guest.vmid}`,
  name: guest.name,
  node: guest.node,
  state: runs(guest) ? 'running' : guest.state === 'unknown' ? 'unknown' : 'stopped',
  isInHa: isInHa(guest),
});

export const withGuests = (
  cluster: ClusterView,
  guests: readonly GuestView[],
  hosts: readonly HostView[] = [],
): ShownCluster => ({
  ...cluster,
  guests: guests.filter(({ isTemplate }) => !isTemplate).map(toKnownGuest),
  guestsWaiting: hosts.flatMap(({ clusterId, connection, report }) =>
    clusterId === cluster.id && connection.kind === 'connected' && report?.guestsWaiting
      ? toSentence(report.guestsWaiting)
      : [],
  ),
});
