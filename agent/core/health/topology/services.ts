/** Says what the HA manager runs on each node, which role the node has, and how it is fenced. Pure. */
import type { Assessment } from '../cluster/assess.ts';
import type { AssessedNode } from '../cluster/nodes.ts';
import { findPacemakerStatus, listPlacements, type Placement } from '../cluster/workloads.ts';
import { valueOf, type FailedAction, type PacemakerStatus } from '../observation/observation.ts';

interface NodeResource {
  /** The id of a resource, or `vm:100`. */
  readonly id: string;
  /** `promoted`, `unmanaged`, or a state such as `starting`; null while it simply runs. */
  readonly note: string | null;
}

export interface NodeServices {
  readonly role: 'DC' | 'HA master' | null;
  /** The state in Pacemaker, unless it is online, offline or in standby. */
  readonly mode: 'maintenance' | 'unclean' | 'pending' | null;
  /** Null when it is unknown. `isMissing`: HA cannot fence the node. */
  readonly fencing: { readonly text: string; readonly detail: string; readonly isMissing: boolean } | null;
  readonly resources: readonly NodeResource[];
  readonly failures: readonly FailedAction[];
}

interface Services {
  readonly pause: string | null;
  readonly stopped: readonly string[];
  ofNode(node: AssessedNode): NodeServices;
}

const NOTHING: NodeServices = { role: null, mode: null, fencing: null, resources: [], failures: [] };

function findPacemakerFencing(
  { reporters }: Assessment,
  { host }: AssessedNode,
  name: string,
  status: PacemakerStatus,
): NodeServices['fencing'] {
  const cib = reporters
    .flatMap(({ isLive, observation }) => (isLive ? (valueOf(observation.cib) ?? []) : []))
    .find(({ options }) => options);
  if (cib?.options === undefined) return null;
  if (!cib.options.isFencingEnabled)
    return { text: 'Fencing disabled', detail: 'Fencing is disabled in the cluster properties.', isMissing: true };
  const enabled = status.resources.filter(({ isFenceDevice, isWanted }) => isFenceDevice && isWanted);
  const devices = enabled.flatMap(({ id }) => {
    const targets = cib.fenceDevices?.find((device) => device.id === id)?.targets ?? [];
    return targets.length === 0 || targets.includes(name) ? { id, isListed: targets.length > 0 } : [];
  });
  const sbd = host?.isLive === true ? host.observation.sbd : undefined;
  const names = [...devices.map(({ id }) => id), ...(valueOf(sbd)?.runs === true ? ['sbd'] : [])];
  if (names.length === 0)
    return sbd !== undefined && sbd.state !== 'unreadable'
      ? {
          text: 'No fence device',
          detail: 'No enabled fence device lists this node, and it does not run sbd.',
          isMissing: true,
        }
      : null;
  const unsure = devices.filter(({ isListed }) => !isListed).map(({ id }) => id);
  const caveat = unsure.length === 0 ? '' : ` Only ${unsure.join(', ')} itself knows whether it covers this node.`;
  return { text: names.join(', '), detail: `Fenced by ${names.join(', ')}.${caveat}`, isMissing: false };
}

function describePacemaker(assessment: Assessment, main: PacemakerStatus, placements: readonly Placement[]): Services {
  const isPlaced = (wanted: string): boolean => placements.some(({ id, nodes }) => id === wanted && nodes.length > 0);
  // A resource may still run on a node that is not fenced yet, and without a DC nobody knows what runs.
  const knowsAll = main.dc !== null && main.nodes.every(({ state }) => state !== 'unclean' && state !== 'pending');
  return {
    pause: main.isPaused ? 'Maintenance mode' : null,
    stopped: main.resources.flatMap(({ id, isWanted }) => (knowsAll && isWanted && !isPlaced(id) ? id : [])),
    ofNode(node) {
      // Each partition has its own DC, and knows only its own nodes.
      const partition = assessment.partitions.find(({ nodeIds }) => nodeIds.includes(node.nodeId));
      const own = partition && findPacemakerStatus(partition)?.value;
      const status = own ?? main;
      const { name = node.name, state } = status.nodes.find(({ nodeId }) => nodeId === node.nodeId) ?? {};
      const resources = placements.flatMap(({ id, nodes, promotedOn }): NodeResource | [] => {
        const resource = status.resources.find((candidate) => candidate.id === id);
        if (!nodes.includes(name) || resource?.isFenceDevice === true) return [];
        // The state of a clone is that of its worst instance, which may be on another node.
        const change = resource?.isClone === false && resource.state !== 'running' ? resource.state : null;
        const unmanaged = resource?.isManaged === false && !status.isPaused ? 'unmanaged' : null;
        return { id, note: promotedOn.includes(name) ? 'promoted' : (change ?? unmanaged) };
      });
      return {
        role: own?.dc === name ? 'DC' : null,
        mode: state === 'maintenance' || state === 'unclean' || state === 'pending' ? state : null,
        fencing: findPacemakerFencing(assessment, node, name, status),
        resources,
        failures: (status.failedActions ?? []).filter((failure) => failure.node === name),
      };
    },
  };
}

const WATCHDOG = {
  armed: {
    text: 'Watchdog armed',
    detail: 'Its watchdog resets this node about a minute after it loses quorum.',
    isMissing: false,
  },
  idle: {
    text: 'Watchdog idle',
    detail: 'HA is not using the watchdog of this node now, so the node does not reset itself.',
    isMissing: false,
  },
};

function describeProxmox({ partitions }: Assessment, placements: readonly Placement[]): Services {
  // Only a quorate node has the current status of the manager.
  const quorate = partitions.filter((partition) => partition.quorate).flatMap(({ reporters }) => reporters);
  const manager = quorate.flatMap(({ observation }) => valueOf(observation.proxmoxHa)?.manager ?? [])[0];
  const services = manager?.services ?? [];
  return {
    pause: manager?.disarm ? 'HA disarmed' : null,
    stopped: [],
    ofNode({ host, name, state }) {
      const ha = host?.isLive === true ? valueOf(host.observation.proxmoxHa) : null;
      return {
        ...NOTHING,
        // The status names its last author until another node takes over.
        role: manager?.master === name && state === 'member' && services.length > 0 ? 'HA master' : null,
        fencing: ha && WATCHDOG[ha.isWatchdogArmed ? 'armed' : 'idle'],
        resources: placements.filter(({ nodes }) => nodes.includes(name)).map(({ id }) => ({ id, note: null })),
        failures: services
          .filter((service) => service.node === name && service.state === 'error')
          .map(({ sid }) => ({
            resource: sid,
            node: name,
            operation: 'HA',
            reason: 'the service is in the error state',
          })),
      };
    },
  };
}

export function describeServices(assessment: Assessment): Services {
  const placements = listPlacements(assessment.facts) ?? [];
  const [pacemaker] = assessment.partitions.flatMap((partition) => findPacemakerStatus(partition) ?? []);
  return pacemaker === undefined
    ? describeProxmox(assessment, placements)
    : describePacemaker(assessment, pacemaker.value, placements);
}
