/** Turns the repairs of repair-buttons.ts into buttons that open the dialog. */
import type { Finding } from '../../../agent/core/health/finding.ts';
import type { Offer } from '../../../agent/core/repair/offer.ts';
import { lowerFirst } from '../../../agent/core/typography.ts';
import type { ClusterView, RepairRequest } from '../../../electron/host/api.ts';
import { useDialogs } from './dialogs.ts';
import { useFleet } from './fleet.ts';
import { canRepair, findRepair, type PageState } from './repair-buttons.ts';
import { whyNotNow } from './guard.ts';

export function readPageState(): PageState {
  const { allHosts: hosts, lab, operations } = useFleet();
  return { hosts, lab, operations };
}

/** `opensFile`: the review begins with the proposed corosync.conf. */
export const openRepair = (clusterId: string, request: RepairRequest, opensFile = false): void =>
  useDialogs().open({ kind: 'repair', clusterId, request, opensFile });

export interface RepairOffer {
  readonly text: string;
  run(): void;
}

export function toRepairButton({ id }: ClusterView, { kind, request, text }: Offer): RepairOffer {
  return {
    // While the guard refuses a repair, its dialog only shows the commands.
    text: whyNotNow('repair', id) === null || kind !== 'steps' ? text : `Show how to ${lowerFirst(text)}`,
    run: () => openRepair(id, request, kind === 'file'),
  };
}

/** The button that repairs this finding, or the whole cluster. Give it the test id `repair`. Null when there is nothing to run. */
export function offerRepair(cluster: ClusterView, found?: Finding): RepairOffer | null {
  const offer = findRepair(readPageState(), cluster, found);
  return offer && toRepairButton(cluster, offer);
}

/** The choice of a side that no finding calls for. */
export function offerSideChoice(cluster: ClusterView): RepairOffer | null {
  const offer = cluster.diagnosis?.sideChoice;
  return offer && canRepair(readPageState(), cluster) ? toRepairButton(cluster, offer) : null;
}
