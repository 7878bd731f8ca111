/** Offers the start of a cluster that was shut down, in its menu and in the palette. */
import { Power } from '@lucide/vue';
import type { ShutdownView } from '../../../electron/host/api.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import { opens, type MenuItem } from '../../shared/ui/guarded-entry.ts';

export const canStart = ({ nodes, phase }: ShutdownView): boolean =>
  phase === 'off' || (phase === 'starting' && nodes.some(({ activity }) => activity === null));

/** `clusterId` is null for the clusters of which no node has reported since the app started. */
export const startEntries = (clusterId: string | null): MenuItem[] =>
  (useFleet().snapshot?.shutdowns ?? [])
    .filter((shutdown) => shutdown.clusterId === clusterId && canStart(shutdown))
    .map(({ cluster: name, id: shutdownId }) => ({
      kind: 'item',
      text: `Start cluster${clusterId === null ? ` ${name}` : ''}…`,
      icon: Power,
      ...opens({ kind: 'start-cluster', shutdownId, name }),
    }));
