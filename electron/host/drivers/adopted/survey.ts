/** The cluster that a procedure works on: its nodes as they are now, and whether it can be changed from here. */
import { createHash } from 'node:crypto';
import { listed } from '../../../../agent/core/conf/named-node.ts';
import { describeQuorumRecovery, USE_REPAIR } from '../../../../agent/core/conf/repair-advice.ts';
import { recoverRunningConf } from '../../../../agent/core/conf/running-conf.ts';
import { isOrAre } from '../../../../agent/core/counted.ts';
import type { EngineStatus } from '../../../../agent/core/engine/engine.ts';
import {
  hasLostProvider,
  runsCorosync,
  isQuorateHost,
  listMissingTools,
  runningKeysOf,
  lacksSharedConf,
} from '../../../../agent/core/health/observation/host-state.ts';
import { statusOf, hostnameOf, type Observation } from '../../../../agent/core/health/observation/observation.ts';
import type { AdoptedManager, ClusterView } from '../../api.ts';
import { noMemberReachable } from '../../fleet/clusters.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import type { RemoteHost } from '../../fleet/remote-host.ts';
import { managerOf, whyReadOnly } from '../../read-host/adopted-cluster.ts';
import { runningKeysWithSecret, diskTextOf, clusterTextOf, type HostReading } from '../../read-host/host-reading.ts';
import { TrialHost } from './trial/trial-host.ts';

export interface SurveyedNode {
  readonly name: string;
  readonly nodeId: number;
  readonly link: RemoteHost;
  readonly facts: HostReading;
  readonly observation: Observation;
  readonly host: TrialHost;
  /** Only in a rehearsal (trial/rehearsal.ts), where no change takes place that a wait could see. */
  readonly rehearseWait?: () => Promise<null>;
}

export interface Survey {
  readonly view: ClusterView;
  readonly manager: AdoptedManager;
  /** Nodes that answer, the best informed first. */
  readonly nodes: readonly SurveyedNode[];
  /** The status that the first of these nodes reports. */
  readonly status: EngineStatus;
  /** The cluster's corosync.conf, of the first of them. */
  readonly present: string;
  /** The configuration that its Corosync runs. It equals `present`, unless the file has changed since Corosync read it. */
  readonly running: string;
}

export const digestOf = (text: string): string => createHash('sha256').update(text).digest('hex');

/** Inspects these hosts again. Resolves to those that answer, the best informed first. */
export async function inspectNodes(links: readonly RemoteHost[]): Promise<SurveyedNode[]> {
  const looked = await Promise.all(
    links.map(async (link): Promise<SurveyedNode | null> => {
      const facts = await link.inspect().catch(() => null);
      const status = facts && statusOf(facts.observation);
      if (facts === null || status === null || link.ssh === null) return null;
      const member = status.members.find(({ local }) => local);
      const name = member?.name ?? hostnameOf(facts.observation);
      return {
        name,
        nodeId: status.localNode,
        link,
        facts,
        observation: facts.observation,
        host: new TrialHost(name, status.localNode, link.ssh, facts.observation),
      };
    }),
  );
  // A removed host may keep a corosync.conf that no longer lists it.
  return looked
    .filter((node) => node !== null)
    .filter(
      ({ facts, nodeId }, _, all) =>
        runsCorosync(facts.observation) ||
        !all.some((other) => runsCorosync(other.facts.observation) && (other.nodeId === nodeId || !isListed(facts))),
    )
    .sort((a, b) => knows(b) - knows(a));
}

const isListed = ({ observation }: HostReading): boolean =>
  statusOf(observation)?.members.some(({ local }) => local) === true;

/** `drafts`: further texts whose comments and layout the running configuration may take when the files on disk are broken. */
function findRunningConf(nodes: readonly SurveyedNode[], present: string, drafts: readonly string[]): string {
  const cmap = nodes[0] && runningKeysWithSecret(nodes[0].facts);
  if (cmap?.has('totem.version') !== true) return present;
  const files = new Set([present, ...nodes.flatMap(({ facts }) => diskTextOf(facts) ?? []), ...drafts]);
  return recoverRunningConf(cmap, [...files]);
}

/** Inspects every reachable node again. Rejects with a sentence when nobody answers. */
export async function surveyCluster(fleet: Fleet, clusterId: string, drafts: readonly string[] = []): Promise<Survey> {
  const view = fleet.cluster(clusterId);
  const nodes = await inspectNodes(fleet.adoptedMembers(clusterId));
  const [first] = nodes;
  const status = first === undefined ? null : statusOf(first.facts.observation);
  const present = first === undefined ? null : clusterTextOf(first.facts);
  if (first === undefined || status === null) throw new Error(noMemberReachable(view.name));
  if (present === null) throw new Error(`${first.name} has no corosync.conf.`);
  return {
    view,
    manager: managerOf(asked(nodes)),
    nodes,
    status,
    present,
    running: findRunningConf(nodes, present, drafts),
  };
}

/** The same without the hosts that the cluster has removed. They keep their old corosync.conf, and take part in no new change. */
export async function surveyMembers(fleet: Fleet, clusterId: string): Promise<Survey> {
  const survey = await surveyCluster(fleet, clusterId);
  const removed = new Set(fleet.hosts().flatMap(({ id, leftCluster }) => (leftCluster ? id : [])));
  return { ...survey, nodes: survey.nodes.filter(({ link }) => !removed.has(link.id)) };
}

/** A node that is stopped has its file to tell of, and nothing of the ring. */
const knows = ({ facts }: SurveyedNode): number =>
  isQuorateHost(facts.observation) ? 2 : runsCorosync(facts.observation) ? 1 : 0;

const asked = (nodes: readonly SurveyedNode[]) => nodes.map(({ name, facts }) => ({ name, facts, live: true }));

/** The nodes that would miss a new corosync.conf now. */
export const absentOf = ({ status }: Pick<Survey, 'status'>): { nodeId: number; name: string }[] =>
  status.members.flatMap(({ nodeId, name, state }) =>
    state === 'absent' ? [{ nodeId, name: name ?? `node ${nodeId}` }] : [],
  );

/** The names of the nodes that are online, and on which this app can run nothing. */
export const unconnectedOf = ({ nodes, status }: Pick<Survey, 'nodes' | 'status'>): string[] =>
  status.members.flatMap(({ nodeId, name, state }) =>
    state === 'member' && !nodes.some((node) => node.nodeId === nodeId) ? (name ?? `node ${nodeId}`) : [],
  );

export const NO_QUORUM_FOR_TREE = `The cluster has no quorum, so /etc/pve is read-only. ${describeQuorumRecovery(true)}`;

const unreachableInRing = (names: readonly string[]): string =>
  `${listed(names)} ${isOrAre(names)} online but unreachable from this app. Add every node as a host first, because all nodes must receive the same file.`;

export const treeNotMounted = (name: string): string =>
  `/etc/pve is not mounted on ${name}: pve-cluster is not running. No guest can be started or changed there.`;

export const START_PVE_CLUSTER =
  'Check "journalctl -b -u pve-cluster" there, then start it: systemctl start pve-cluster.';

/** Why this cluster cannot be changed from here; null when it can. */
export function whyNotChanged({ nodes, status, manager }: Survey): string | null {
  const readOnly = whyReadOnly(asked(nodes));
  if (readOnly !== null) return readOnly;
  const lacking = nodes.find(({ facts }) => listMissingTools(facts.observation).length > 0);
  if (lacking !== undefined) {
    return `${lacking.name} is missing ${listMissingTools(lacking.facts.observation).join(', ')}, which the automatic rollback needs.`;
  }
  const slow = nodes.find(({ facts }) => facts.observation.processes.state !== 'known');
  if (slow !== undefined)
    return `${slow.name} did not report its running services in time. It may be overloaded: try again.`;
  if (status.state.kind === 'down') return `Corosync is not responding: ${status.state.reason}. ${USE_REPAIR}`;
  const blind = nodes.find(({ facts }) => hasLostProvider(runningKeysOf(facts.observation)));
  if (blind !== undefined)
    return `Corosync on ${blind.name} has reloaded a file without a quorum provider, so the automatic rollback could not see the membership. ${USE_REPAIR}`;
  const withoutTree = nodes.find(({ facts }) => lacksSharedConf(facts.observation));
  if (withoutTree !== undefined) return `${treeNotMounted(withoutTree.name)} ${START_PVE_CLUSTER}`;
  if (manager === 'proxmox' && !status.quorum.quorate) {
    return NO_QUORUM_FOR_TREE;
  }
  if (!status.quorum.quorate)
    return `The cluster has no quorum, and a change now could split it. ${describeQuorumRecovery(false)}`;
  const unconnected = unconnectedOf({ nodes, status });
  // pmxcfs carries the file to nodes that we do not reach; elsewhere nobody would.
  return manager !== 'proxmox' && unconnected.length > 0 ? unreachableInRing(unconnected) : null;
}

export const treeUnread = (name: string): string => `/etc/pve/corosync.conf cannot be read on ${name}`;
