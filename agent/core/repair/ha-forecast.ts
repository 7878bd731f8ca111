/** Says what HA will fence or start once the cluster has quorum again. */
import { listed } from '../conf/named-node.ts';
import { valueOf } from '../health/observation/observation.ts';
import type { ClusterEvidence, RepairHost } from './evidence.ts';
import { findGuestOwners } from './guests.ts';
import { resourcesOf, isInstalled } from './host.ts';
import { nodeNames, type ListedNode } from './roster.ts';
import type { Findings } from './plan-types.ts';

interface Outcome {
  /** The host whose data is kept. */
  readonly keeper: RepairHost | undefined;
  /** Nodes that stay in the cluster and are still absent. */
  readonly absent: readonly ListedNode[];
  readonly removed: readonly ListedNode[];
}

/** Names the guests that a removal leaves without a node. */
export function describeGuestsLeft({ keeper, removed }: Outcome): Findings {
  if (keeper === undefined) return {};
  const names = nodeNames(removed);
  const managed = resourcesOf(keeper).map(({ id }) => id);
  const ids = [...findGuestOwners(keeper)].flatMap(([id, node]) =>
    names.includes(node) && !managed.includes(id) ? id : [],
  );
  const counted = valueOf(keeper.observation.agent)?.guestCounts?.some(({ node }) => names.includes(node)) === true;
  if (ids.length === 0 && !counted) return {};
  const guests = ids.length > 0 ? listed(ids) : `the guests of ${listed(names)}`;
  return { warnings: [`After the removal, the Health panel offers to recover ${guests} on another node.`] };
}

/** Starting what is configured to run is the purpose of the repair. Only the consequences for absent nodes are warnings. */
export function forecastHa({ absent, keeper, removed }: Outcome, { hosts, kind }: ClusterEvidence): Findings {
  const resources = keeper === undefined ? [] : resourcesOf(keeper);
  const ids = (some: typeof resources): string => listed(some.map(({ id }) => id));
  const gone = nodeNames([...absent, ...removed]);
  if (kind === 'agent')
    return {
      notes: ['Guests that are waiting for quorum will start.'],
      warnings:
        gone.length > 0 && hosts.some((host) => isInstalled(host, 'pacemaker'))
          ? [`HA recovers the resources of ${listed(gone)} after fencing.`]
          : [],
    };
  if (kind === 'proxmox') {
    const stranded = resources.filter(({ nodes }) => nodes.some((node) => gone.includes(node)));
    const others = resources.filter((resource) => !stranded.includes(resource));
    return {
      notes: [
        'Once quorum returns, any node that booted without quorum starts the guests that are set to start at boot.',
        ...(others.length === 0
          ? []
          : [`HA will start any of these resources that are not already running: ${ids(others)}.`]),
      ],
      warnings:
        stranded.length === 0
          ? []
          : [
              `Two to three minutes after quorum returns, HA considers ${listed(gone)} fenced and starts ${ids(stranded)} on the other nodes. A guest that is still running there would then run twice and corrupt its disks.`,
            ],
    };
  }
  if (resources.length === 0) return {};
  const names = listed(nodeNames(absent));
  const fencing = keeper?.ha?.hasFencing
    ? `Once quorum returns, Pacemaker fences ${names} (except after a clean shutdown) and starts no resources until fencing has succeeded. Fencing by reboot also powers on a node that is off.`
    : `Fencing is disabled, so Pacemaker assumes that nothing is running on ${names}.`;
  return {
    notes: [`With quorum, Pacemaker starts ${ids(resources)}, except those that are disabled or unmanaged.`],
    warnings: [
      ...(absent.length === 0 ? [] : [fencing]),
      ...(removed.length === 0
        ? []
        : [
            `Pacemaker does not fence ${listed(nodeNames(removed))} and assumes that nothing is running there. Constraints and fence devices that refer to a removed node remain in the CIB.`,
          ]),
    ],
  };
}
