/** Decides where the page offers a repair, and with which words. */
import { findingKey, isFixedByDefault, withEffects, type Finding } from '../../../agent/core/health/finding.ts';
import { isOfferedFor, listNotes } from '../../../agent/core/repair/diagnosis.ts';
import { offerFixes, type Offer } from '../../../agent/core/repair/offer.ts';
import { lowerFirst } from '../../../agent/core/typography.ts';
import type { ClusterMember, ClusterView, RepairRequest } from '../../../electron/host/api.ts';
import { isOnTrial } from '../words/trial-words.ts';
import { captureOf } from '../routing/address.ts';
import { useDialogs } from './dialogs.ts';
import { useFleet } from './fleet.ts';

/** A trial rolls back by itself, a cluster that is starting needs no repair, and Corosync 2 is read-only. */
export function canRepair(cluster: ClusterView): boolean {
  const { allHosts, operations } = useFleet();
  const isRepairing = operations.some(
    ({ clusterId, isWatching, kind, state }) =>
      clusterId === cluster.id && kind === 'repair' && state === 'running' && !isWatching,
  );
  const isReachable = allHosts.some(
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

const isConnected = ({ hostId }: ClusterMember): boolean => useFleet().host(hostId)?.connection.kind === 'connected';

/** Repair can only print the steps for a node that the app is not logged in to. */
export const canRunSteps = (cluster: ClusterView, found: Finding): boolean =>
  found.fix === 'steps' &&
  canRepair(cluster) &&
  !listNotes(cluster.diagnosis?.notes ?? [], found).some(({ replacesSteps }) => replacesSteps) &&
  cluster.members.every((node) => isConnected(node) || !found.remedy?.steps?.some((step) => step.node === node.name));

/** `opensFile`: the review begins with the proposed corosync.conf. */
export const openRepair = (clusterId: string, request: RepairRequest, opensFile = false): void =>
  useDialogs().open({ kind: 'repair', clusterId, request, opensFile });

export interface RepairOffer {
  readonly text: string;
  run(): void;
}

function toButton({ capabilities, id }: ClusterView, offer: Offer | null | undefined): RepairOffer | null {
  if (!offer) return null;
  const { kind, request, text } = offer;
  return {
    // The repair of a capture only shows its commands.
    text: capabilities.isLive || kind !== 'steps' ? text : `Show how to ${lowerFirst(text)}`,
    run: () => openRepair(id, request, kind === 'file'),
  };
}

function findClusterOffer(cluster: ClusterView): Offer | null {
  const { diagnosis, health } = cluster;
  const isFixable = (found: Finding): boolean => isFixedByDefault(found) && canRunSteps(cluster, found);
  const fixable = health.causes.filter(isFixable);
  const urgent = offerFixes(
    health.causes.flatMap(withEffects).filter((found) => found.remedy?.averts !== undefined && isFixable(found)),
  );
  // The other findings may be effects of what the diagnosis is about to find.
  return urgent ?? diagnosis?.offer ?? (diagnosis?.isPending ? null : offerFixes(fixable));
}

function findOffer(cluster: ClusterView, found: Finding): Offer | null {
  const { offer = null } = cluster.diagnosis ?? {};
  if (!canRunSteps(cluster, found)) return offer !== null && isOfferedFor(offer, found) ? offer : null;
  // Only a fix that runs against a clock may come before the protection of the data.
  return offer?.kind === 'sides' && found.remedy?.averts === undefined ? offer : offerFixes([found]);
}

/** The button that repairs this finding, or the whole cluster. Give it the test id `repair`. Null when there is nothing to run. */
export const offerRepair = (cluster: ClusterView, found?: Finding): RepairOffer | null =>
  canRepair(cluster)
    ? toButton(cluster, found === undefined ? findClusterOffer(cluster) : findOffer(cluster, found))
    : null;

/** Tells whether the button for the whole cluster repairs this finding. */
export function isRepairedByOffer(cluster: ClusterView, found: Finding): boolean {
  const offer = findClusterOffer(cluster);
  return offer !== null && (offer.request.fixes?.[findingKey(found)] === true || isOfferedFor(offer, found));
}

/** The choice of a side that no finding calls for. */
export const offerSideChoice = (cluster: ClusterView): RepairOffer | null =>
  canRepair(cluster) ? toButton(cluster, cluster.diagnosis?.sideChoice) : null;
