/** Decides where the page offers a repair, and with which words. Pure. */
import { findingKey, isFixedByDefault, withEffects, type Finding } from '../../../agent/core/health/finding.ts';
import { isOfferedFor, listNotes } from '../../../agent/core/repair/diagnosis.ts';
import { offerFixes, type Offer } from '../../../agent/core/repair/offer.ts';
import type { ClusterMember, ClusterView, Snapshot } from '../../../electron/host/api.ts';
import { captureOf } from '../routing/address.ts';
import { isOnTrial } from '../words/trial-words.ts';

export type PageState = Pick<Snapshot, 'hosts' | 'lab' | 'operations'>;

/** A trial rolls back by itself, a cluster that is starting needs no repair, and Corosync 2 is read-only. */
export function canRepair({ hosts, operations }: PageState, cluster: ClusterView): boolean {
  const isRepairing = operations.some(
    ({ clusterId, isWatching, kind, state }) =>
      clusterId === cluster.id && kind === 'repair' && state === 'running' && !isWatching,
  );
  const isReachable = hosts.some(
    ({ clusterId, connection, id }) =>
      connection.kind === 'connected' &&
      (clusterId === cluster.id || cluster.members.some(({ hostId }) => hostId === id)),
  );
  // The repair of a capture shows its commands, unless the capture was edited.
  const mayPlan =
    captureOf(cluster.id) === null
      ? cluster.adopted?.readOnly === undefined
      : cluster.capabilities.procedures.repair.unavailable === undefined;
  return isReachable && !isRepairing && !isOnTrial(cluster) && !cluster.isShutDown && mayPlan;
}

const isConnected = ({ hosts }: PageState, { hostId }: ClusterMember): boolean =>
  hosts.some(({ connection, id }) => id === hostId && connection.kind === 'connected');

/** Repair can only print the steps for a node that the app is not logged in to. */
export const canRunSteps = (state: PageState, cluster: ClusterView, found: Finding): boolean =>
  found.fix === 'steps' &&
  canRepair(state, cluster) &&
  !listNotes(cluster.diagnosis?.notes ?? [], found).some(({ replacesSteps }) => replacesSteps) &&
  cluster.members.every(
    (node) => isConnected(state, node) || !found.remedy?.steps?.some((step) => step.node === node.name),
  );

function findClusterOffer(state: PageState, cluster: ClusterView): Offer | null {
  const { diagnosis, health } = cluster;
  const isFixable = (found: Finding): boolean => isFixedByDefault(found) && canRunSteps(state, cluster, found);
  const fixable = health.causes.filter(isFixable);
  const urgent = offerFixes(
    health.causes.flatMap(withEffects).filter((found) => found.remedy?.averts !== undefined && isFixable(found)),
  );
  // The other findings may be effects of what the diagnosis is about to find.
  return urgent ?? diagnosis?.offer ?? (diagnosis?.isPending ? null : offerFixes(fixable));
}

function findOfferFor(state: PageState, cluster: ClusterView, found: Finding): Offer | null {
  const { offer = null } = cluster.diagnosis ?? {};
  if (!canRunSteps(state, cluster, found)) return offer !== null && isOfferedFor(offer, found) ? offer : null;
  // Only a fix that runs against a clock may come before the protection of the data.
  return offer?.kind === 'sides' && found.remedy?.averts === undefined ? offer : offerFixes([found]);
}

/** The repair of this finding, or of the whole cluster. Null when there is nothing to run. */
export function findRepair(state: PageState, cluster: ClusterView, found?: Finding): Offer | null {
  if (!canRepair(state, cluster)) return null;
  return found === undefined ? findClusterOffer(state, cluster) : findOfferFor(state, cluster, found);
}

/** Tells whether the button for the whole cluster repairs this finding. */
export function isRepairedByOffer(state: PageState, cluster: ClusterView, found: Finding): boolean {
  const offer = findClusterOffer(state, cluster);
  return offer !== null && (offer.request.fixes?.[findingKey(found)] === true || isOfferedFor(offer, found));
}
