/**
 * Says whether an action is possible now, and why not. The page, the command line and the back end all ask here. The guard knows only the
 * last state of the cluster, so the plan of a procedure, which reads the nodes again, may still refuse what the guard allows.
 */
import { whyOtherVersion } from '../agent-version.ts';
import { listNames } from '../conf/named-node.ts';
import { isOrAre } from '../counted.ts';
import { explainStoreFaults } from '../health/node/store-fault.ts';
import { ruleOf, type Action, type NeededProcedure, type Rule } from './actions.ts';
import { whyUnfit } from './host-fitness.ts';
import { MONITORING_KEY_READS } from './monitoring-key.ts';
import { findClusterChange, findHostChange, isExclusive, whyRepairWaits } from './running-change.ts';
import type { GuardedCluster, GuardedHost, GuardState, Unsupported } from './state.ts';

export interface Attempt {
  readonly action: Action;
  /** A cluster or a host. For a retry it is the operation, and for the start of a cluster its shutdown. */
  readonly id: string;
  readonly nodeId?: number | undefined;
  /** The hosts that the action changes beside the cluster, such as those that join. */
  readonly hostIds?: readonly string[] | undefined;
}

export type RefusalCode =
  | 'monitoring-key'
  | 'capture'
  | 'unsupported'
  | 'old-corosync'
  | 'other-version'
  | 'read-only-mode'
  | 'change-running'
  | 'unreachable'
  | 'split-brain'
  | 'no-quorum'
  | 'not-writable'
  | 'node-offline'
  | 'not-connected'
  | 'last-node'
  | 'host-unfit';

export interface Refusal {
  readonly code: RefusalCode;
  readonly message: string;
}

/** An attempt with the things that its ids name. */
interface Subject extends Pick<Attempt, 'action' | 'nodeId'> {
  readonly state: GuardState;
  readonly rule: Rule<NeededProcedure>;
  readonly cluster: GuardedCluster | null;
  readonly hosts: readonly GuardedHost[];
}

type Check = (subject: Subject) => Refusal | null;

const refuse = (code: RefusalCode, message: string | null | undefined): Refusal | null =>
  typeof message === 'string' ? { code, message } : null;

export const explainUnsupported = ({ command, reason }: Unsupported): string =>
  command === undefined ? reason : `${reason} Use “${command}”.`;

const checkKey: Check = ({ cluster, hosts }) =>
  cluster?.capabilities.isMonitored === true || hosts.some(({ connection }) => connection.isMonitoring)
    ? refuse('monitoring-key', MONITORING_KEY_READS)
    : null;

const checkCapture: Check = ({ cluster }) =>
  cluster?.capabilities.isLive === false ? refuse('capture', 'This is a capture, so nothing can be changed.') : null;

const checkSupport: Check = ({ cluster, rule: { procedure } }) => {
  const unavailable = procedure && cluster?.capabilities.procedures[procedure].unavailable;
  return refuse('unsupported', unavailable && explainUnsupported(unavailable));
};

const checkCorosync: Check = ({ cluster, rule }) =>
  rule.endsWork ? null : refuse('old-corosync', cluster?.adopted?.readOnly);

const checkVersions: Check = ({ cluster, hosts, rule, state }) => {
  if (rule.endsWork || rule.allowsOtherAgent) return null;
  const members = state.hosts.filter(({ id }) => cluster?.members.some(({ hostId }) => hostId === id));
  const others = [...new Set([...members, ...hosts])].flatMap(({ agent: { gap, version = '' }, host: { name } }) =>
    gap === undefined ? [] : { name, version, gap },
  );
  return refuse('other-version', whyOtherVersion(others));
};

const checkMode: Check = ({ cluster, hosts, state: { clusters, marks, onlyReads } }) => {
  if (onlyReads === true) return refuse('read-only-mode', 'This command changes nothing.');
  const places = [
    ...(cluster === null ? [] : [cluster]),
    ...hosts.map(({ clusterId, host, id }) => clusters.find((own) => own.id === clusterId) ?? { id, name: host.name }),
  ];
  const marked = places.find(({ id }) => marks[id]?.readOnly === true);
  // Every page of a cluster has the button that ends the mode.
  const advice = hosts.some(({ id }) => id === marked?.id) ? ' You can allow changes under Hosts.' : '';
  return refuse('read-only-mode', marked && `${marked.name} is in read-only mode.${advice}`);
};

const checkRunningChange: Check = ({ action, cluster, hosts, rule: { waitsFor }, state: { operations } }) => {
  if (action === 'repair') return refuse('change-running', cluster && whyRepairWaits(cluster));
  if (waitsFor === undefined) return null;
  // A paused run lets the administrator fix the cluster, but only one run can be open.
  const isSecondRun = action === 'begin-rolling' && cluster?.rolling?.run.outcome === null;
  const changes = [
    waitsFor === 'cluster' && cluster !== null ? findClusterChange(operations, cluster) : null,
    isSecondRun ? 'A rolling update or reboot is paused. Resume or abort it first.' : null,
    ...hosts.map(({ id }) => findHostChange(operations, id)),
  ];
  return refuse(
    'change-running',
    changes.find((change) => change !== null),
  );
};

const checkQuorum: Check = ({ cluster, rule: { needs, waitsFor } }) => {
  if (cluster === null || needs === undefined) return null;
  const { facts, islands, quorum, reportedBy, writability } = cluster;
  if (reportedBy === null) return refuse('unreachable', 'No node is reachable.');
  if (waitsFor === 'cluster' && islands.filter(({ quorate }) => quorate).length > 1)
    return refuse('split-brain', 'The cluster has a split brain. Repair that first.');
  if (needs === 'one-node' || (needs === 'writable' && !facts.hasFiles)) return null;
  if (facts.writeFault !== undefined)
    return refuse('not-writable', `/etc/pve is read-only. ${explainStoreFaults(facts.writeFault.faults)}`);
  if (!quorum.quorate)
    return refuse('no-quorum', `The cluster has no quorum${facts.hasFiles ? ', so /etc/pve is read-only' : ''}.`);
  return writability === 'read-only' ? refuse('not-writable', '/etc/pve is read-only while it synchronizes.') : null;
};

const checkNodes: Check = ({ cluster, nodeId, rule, state }) => {
  const members = cluster?.members ?? [];
  const offline = members.filter((member) => member.state === 'absent');
  if (rule.needs === 'all-nodes' && offline.length > 0)
    return refuse('node-offline', `This needs all nodes, and ${listNames(offline)} ${isOrAre(offline)} offline.`);
  if (rule.node === 'removable' && members.length === 1) return refuse('last-node', 'The last node cannot be removed.');
  // A node that corosync.conf no longer lists can still be separated.
  const node = members.find((member) => member.nodeId === nodeId);
  if (node === undefined) return null;
  if (rule.node === 'online' && offline.includes(node)) return refuse('node-offline', `${node.name} is offline.`);
  const isConnected = state.hosts.some(({ connection, id }) => id === node.hostId && connection.kind === 'connected');
  return rule.node === 'connected' && !isConnected ? refuse('not-connected', `${node.name} is not connected.`) : null;
};

const checkHosts: Check = ({ cluster, hosts, rule }) => {
  const check = (host: GuardedHost): Refusal | null => {
    const { name } = host.host;
    if (host.connection.kind !== 'connected') return refuse('not-connected', `${name} is not connected.`);
    if (host.agent.kind === 'installing') return refuse('change-running', `The agent is being installed on ${name}.`);
    return refuse('host-unfit', whyUnfit(host, rule.host, cluster));
  };
  return rule.host === undefined ? null : (hosts.map(check).find((refusal) => refusal !== null) ?? null);
};

/** The most lasting reason comes first, so that nobody waits for something that would not help. */
const CHECKS: readonly Check[] = [
  checkKey,
  checkCapture,
  checkSupport,
  checkCorosync,
  checkVersions,
  checkMode,
  checkRunningChange,
  checkQuorum,
  checkNodes,
  checkHosts,
];

function findSubject(state: GuardState, { action, hostIds = [], id, nodeId }: Attempt): Subject {
  const places = [state, ...(state.captures ?? [])];
  const known = places.flatMap((place) => place.hosts);
  const operation = state.operations.find((own) => own.id === id);
  const shutdown = state.shutdowns?.find((own) => own.id === id);
  const ids = [id, ...hostIds, ...(operation?.hostIds ?? [])];
  // A cluster that is off may be known only by the addresses of its nodes.
  const isShutDown = ({ address, port }: GuardedHost['host']): boolean =>
    shutdown?.clusterId === null && shutdown.nodes.some(({ host }) => host.address === address && host.port === port);
  const clusterId = (operation ?? shutdown ?? known.find((host) => host.id === id))?.clusterId ?? id;
  return {
    state,
    action,
    nodeId,
    rule: operation === undefined || isExclusive(operation) ? ruleOf(action) : {},
    cluster: places.flatMap((place) => place.clusters).find((cluster) => cluster.id === clusterId) ?? null,
    hosts: known.filter((host) => ids.includes(host.id) || isShutDown(host.host)),
  };
}

/** Returns null when nothing is known to speak against the attempt. The call itself rejects an id that names nothing. */
export function whyRefused(state: GuardState, attempt: Attempt): Refusal | null {
  const subject = findSubject(state, attempt);
  for (const check of CHECKS) {
    const refusal = check(subject);
    if (refusal !== null) return refusal;
  }
  return null;
}
