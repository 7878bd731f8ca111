/** Leads to the canvas on which a new cluster is designed. renderer/features/configuration/build has the rest. */
import { Rotate3d } from '@lucide/vue';
import { goTo } from '../routing/route.ts';
import { useFleet } from '../stores/fleet.ts';
import { whyNotNow } from '../stores/guard.ts';
import { disabledBecause, type MenuItem } from './guarded-entry.ts';

/** Opens a new file, which has this host as its first node. */
export const startDesign = (hostId = 'new'): void =>
  goTo({ screen: 'configuration', rest: 'file', query: { build: hostId } });

export const canBuild = (): boolean => useFleet().freeHosts.some(({ id }) => whyNotNow('create-cluster', id) === null);

export const buildEntry = (hostId: string): MenuItem => ({
  kind: 'item',
  text: 'Build a cluster…',
  icon: Rotate3d,
  ...disabledBecause(whyNotNow('create-cluster', hostId)),
  run: () => startDesign(hostId),
});
