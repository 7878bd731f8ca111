/** Says what the HA manager runs on each node, which role the node has, and how it is fenced. Pure. */
import type { Assessment } from '../cluster/assess.ts';
import { isAgentCluster } from '../cluster/hosts.ts';
import type { AssessedNode } from '../cluster/nodes.ts';
import { findPacemakerStatus, listPlacements, type Placement } from '../cluster/workloads.ts';
import { describeGap, findCoverage, type Coverage } from '../checks/fence-coverage.ts';
import { findPacemaker, readLiveCib } from '../cluster/pacemaker.ts';
import { valueOf, type FailedAction, type Observation, type PacemakerStatus } from '../observation/observation.ts';
import { whyUnmonitored } from '../pacemaker/monitoring.ts';
import type { StoppedGroup } from '../presenter/stopped-groups.ts';
import { listOffGuests, listOffResources } from './switched-off.ts';

interface NodeResource {
  /** The id of a resource, or `vm:100`. */
  readonly id: string;
  /** `promoted`, `unmanaged`, or a state such as `starting`; null while it simply runs. */
  readonly note: string | null;
  /** Why its state on this node is only the last one that Pacemaker has seen, as a sentence. */
  readonly doubt?: string;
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

/** A remote or guest node of Pacemaker. It runs resources, but has neither Corosync nor a vote. */
export interface RemoteNode extends NodeServices {
  readonly name: string;
  /** The resource that runs a guest node; null for a remote node. */
  readonly container: string | null;
  /** `online`, `standby`, `offline` and the like. */
  readonly state: string;
}

interface Services {
  /** Missing on other clusters than Pacemaker's. */
  readonly remoteNodes?: readonly RemoteNode[];
  readonly pause: string | null;
  readonly stopped: readonly string[];
  readonly off: readonly StoppedGroup[];
  ofNode(node: AssessedNode): NodeServices;
}

const NOTHING: NodeServices = { role: null, mode: null, fencing: null, resources: [], failures: [] };

function describeCoverage(coverage: Coverage, node: string): NodeServices['fencing'] {
  if (coverage.kind === 'missing')
    return {
      text: coverage.gap === 'device' ? 'No fence device' : 'Fencing not working',
      detail: describeGap(coverage, node),
      isMissing: true,
    };
  if (coverage.kind === 'disabled')
    return { text: 'Fencing disabled', detail: 'Fencing is disabled in the cluster properties.', isMissing: true };
  if (coverage.kind !== 'covered') return null;
  const { devices, unsure } = coverage;
  const caveat = unsure.length === 0 ? '' : ` Only ${unsure.join(', ')} itself knows whether it covers this node.`;
  return { text: devices.join(', '), detail: `Fenced by ${devices.join(', ')}.${caveat}`, isMissing: false };
}

function describePacemaker(assessment: Assessment, main: PacemakerStatus, placements: readonly Placement[]): Services {
  const cib = assessment.reporters.flatMap(({ isLive, observation }) => (isLive ? readLiveCib(observation) : []))[0];
  const isOurs = isAgentCluster(assessment.facts);
  const { observationOf } = findPacemaker(assessment.facts) ?? {};
  const describe = (status: PacemakerStatus, name: string, observation: Observation | null): NodeServices => {
    const { state } = status.nodes.find((node) => node.name === name) ?? {};
    const observe = (node: string): Observation | null =>
      node === name ? observation : (observationOf?.(node) ?? null);
    const resources = placements.flatMap(({ id, nodes, promotedOn }): NodeResource | [] => {
      const resource = status.resources.find((candidate) => candidate.id === id);
      if (!nodes.includes(name) || resource?.isFenceDevice === true) return [];
      // The state of a clone is that of its worst instance, which may be on another node.
      const change = resource?.isClone === false && resource.state !== 'running' ? resource.state : null;
      const unmanaged =
        resource?.isManaged === false && (resource.unmanagedOn?.includes(name) ?? true) && !status.isPaused
          ? 'unmanaged'
          : null;
      const doubt =
        resource && change === null && whyUnmonitored({ cib, status, observationOf: observe }, resource, name);
      return { id, note: promotedOn.includes(name) ? 'promoted' : (change ?? unmanaged), ...(doubt && { doubt }) };
    });
    return {
      role: null,
      mode: state === 'maintenance' || state === 'unclean' || state === 'pending' ? state : null,
      fencing: describeCoverage(findCoverage({ cib, status, isOurs, observationOf: observe }, name), name),
      resources,
      failures: (status.failedActions ?? []).filter((failure) => failure.node === name),
    };
  };
  const isPlaced = (wanted: string): boolean => placements.some(({ id, nodes }) => id === wanted && nodes.length > 0);
  // A resource may still run on a node that is not fenced yet, and without a DC nobody knows what runs.
  const knowsAll = main.dc !== null && main.nodes.every(({ state }) => state !== 'unclean' && state !== 'pending');
  const off = assessment.verdict.checks
    .flatMap(({ results }) => results)
    .flatMap(({ answer, check, subjects }) => (check === 'workloads' && answer === 'off' ? subjects : []));
  return {
    pause: main.isPaused ? 'Maintenance mode' : null,
    stopped: main.resources.flatMap(({ bundle, id, isFenceDevice, isWanted }) =>
      knowsAll && isWanted && !isFenceDevice && !isPlaced(id) && !off.includes(bundle ?? id) ? id : [],
    ),
    off: main.dc === null ? [] : listOffResources(assessment, main),
    remoteNodes: main.nodes.flatMap(({ name, nodeId, state }) =>
      nodeId === null ? { ...describe(main, name, null), name, container: main.containers?.[name] ?? null, state } : [],
    ),
    ofNode({ host, name: ours, nodeId }) {
      // Each partition has its own DC, and knows only its own nodes.
      const partition = assessment.partitions.find(({ nodeIds }) => nodeIds.includes(nodeId));
      const own = partition && findPacemakerStatus(partition)?.value;
      const { name = ours } = (own ?? main).nodes.find((node) => node.nodeId === nodeId) ?? {};
      const services = describe(own ?? main, name, host?.isLive === true ? host.observation : null);
      return { ...services, role: own?.dc === name ? 'DC' : null };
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

function describeProxmox(assessment: Assessment, placements: readonly Placement[]): Services {
  const { partitions } = assessment;
  // Only a quorate node has the current status of the manager.
  const quorate = partitions.filter((partition) => partition.quorate).flatMap(({ reporters }) => reporters);
  const manager = quorate.flatMap(({ observation }) => valueOf(observation.proxmoxHa)?.manager ?? [])[0];
  const services = manager?.services ?? [];
  return {
    pause: manager?.disarm ? 'HA disarmed' : null,
    stopped: [],
    off: listOffGuests(assessment, placements),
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
