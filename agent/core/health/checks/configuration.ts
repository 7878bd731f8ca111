/** The second check: the shared configuration works on each node. That is /etc/pve, or the CIB of Pacemaker. */
import type { Facts } from '../cluster/facts.ts';
import { namesOf } from '../cluster/hosts.ts';
import { listLiveNodes, listProxmoxNodes, type LiveNode } from '../cluster/live-nodes.ts';
import type { AssessedNode } from '../cluster/nodes.ts';
import { haOf } from '../cluster/proxmox-ha.ts';
import {
  ageOf,
  findWatchdogStall,
  listGivenUp,
  LONG_SILENT_S,
  hasSilentLrm,
  isSteady,
  measureSilence,
  SILENT_S,
} from '../cluster/proxmox-node.ts';
import { quoteLog } from '../cluster/tool-output.ts';
import { findPacemakerStatus } from '../cluster/workloads.ts';
import { resumeCorosyncInTime } from '../faults/avert-reset.ts';
import { reportFault, type Fault } from '../faults/fault.ts';
import { restartPveCluster } from '../faults/pmxcfs-fixes.ts';
import { CIB_SILENT, TREE_STALE, WATCHDOG_STALLED, GUESTS_KEEP_RUNNING } from '../faults/pmxcfs.ts';
import type { Finding } from '../finding.ts';
import { isQuorateHost, runsDaemon, runsPacemaker } from '../observation/host-state.ts';
import { NOT_COLLECTED, NOT_INSTALLED, valueOf, type Observation } from '../observation/observation.ts';
import { answerFor, type Probe } from './answers.ts';
import { explainStoreFaults } from '../node/store-fault.ts';

/** Pacemaker needs this long after its start, and pmxcfs after a change of the membership or of corosync.conf. */
const SETTLE_MS = 20_000;

/** Compares the membership of pmxcfs with that of Corosync on the same node. Returns a sentence if they disagree. */
function compareView({ observation: host }: LiveNode): string | null {
  const { atMs, engine, pmxcfsView } = host;
  const { cluster = null } = valueOf(pmxcfsView) ?? {};
  if (cluster === null || engine.state !== 'known' || pmxcfsView?.state !== 'known') return null;
  if (atMs - Math.max(pmxcfsView.sinceMs, engine.sinceMs) < SETTLE_MS) return null;
  if (!cluster.isQuorate) return '/etc/pve/.members has "quorate": 0, although Corosync has quorum.';
  const isAlone = pmxcfsView.value.nodes.every(({ isOnline }) => !isOnline);
  return isAlone ? '/etc/pve/.members lists no node as online, although Corosync has quorum.' : null;
}

/**
 * Each LRM writes a timestamp every few seconds. Comparing them between two nodes shows an outdated copy of /etc/pve, even if the clocks
 * differ.
 */
function compareCopy(node: LiveNode, peers: readonly LiveNode[]): string | null {
  const own = haOf(node)?.lrms ?? {};
  for (const peer of peers) {
    const newer = haOf(peer)?.lrms[peer.name]?.timestamp;
    const older = own[peer.name]?.timestamp;
    const laterS = Math.max(0, peer.observation.proxmoxHa.atMs - node.observation.proxmoxHa.atMs) / 1000;
    // The copy of a node that has just returned catches up at once, so both nodes must have been members at both readings.
    const areSteady = [node, peer].every(({ observation }) => isSteady(observation, SILENT_S + laterS));
    if (newer && older && areSteady && newer - older - laterS > SILENT_S && hasSilentLrm(node.observation))
      return `Its copy of nodes/${peer.name}/lrm_status is ${newer - older} s older than that on ${peer.name}.`;
  }
  return null;
}

function checkPmxcfs(facts: Facts): Finding[] {
  const members = listProxmoxNodes(facts).filter(
    ({ observation, state }) => state === 'member' && isQuorateHost(observation),
  );
  const writers = members.filter(({ observation }) => measureSilence(observation).lrm !== null);
  if (writers.length > 1 && writers.every(({ observation }) => hasSilentLrm(observation)))
    return [
      reportFault(TREE_STALE, {
        message: 'No node can write to /etc/pve, although the cluster has quorum.',
        nodes: namesOf(writers),
        evidence: writers.map(({ name }) => ({ node: name, text: `ha-manager: lrm ${name} (old timestamp - dead?)` })),
        remedy: restartPveCluster(
          facts,
          namesOf(facts.nodes.filter(({ state }) => state === 'member')),
          `One pmxcfs can block all others, and only the logs of pve-cluster may tell which. ${GUESTS_KEEP_RUNNING}`,
        ),
      }),
    ];
  return members.flatMap((node) => {
    const text =
      compareView(node) ??
      compareCopy(
        node,
        members.filter((peer) => peer !== node),
      );
    if (text === null) return [];
    return reportFault(TREE_STALE, {
      message: `/etc/pve is not current on ${node.name}: its pmxcfs does not follow the cluster.`,
      nodes: [node.name],
      evidence: [{ node: node.name, text }, ...quoteLog(node, 'pve-cluster')],
      remedy: restartPveCluster(facts, [node.name], GUESTS_KEEP_RUNNING),
    });
  });
}

const AVERT_RESET = 'The reset is averted if HA can renew its lock in /etc/pve within a minute of the fault.';

const checkWatchdogs = (facts: Facts): Finding[] =>
  listProxmoxNodes(facts).flatMap((node) => {
    const { entry, name, observation } = node;
    const stall = entry?.resetsAtMs === undefined ? null : findWatchdogStall(observation);
    if (stall === null) return [];
    return reportFault(WATCHDOG_STALLED, {
      message: `${name} ${stall.reason}, so its watchdog will reset it.`,
      cause: `${name} ${stall.reason}.`,
      nodes: [name],
      resets: [name],
      evidence: [{ node: name, text: '/run/watchdog-mux.active exists.' }],
      remedy: resumeCorosyncInTime(facts, node) ?? AVERT_RESET,
    });
  });

/** The app often cannot log in to a node without /etc/pve, which holds root's keys. If that node has active HA guests, its watchdog is armed. */
function checkUnseenWatchdogs(facts: Facts): Finding[] {
  const peers = listProxmoxNodes(facts).filter(({ observation }) => isQuorateHost(observation));
  const source = peers.find((peer) => haOf(peer)?.manager?.disarm === null);
  const ha = source && haOf(source);
  if (source === undefined || !ha) return [];
  return facts.nodes.flatMap(({ faults, host, name, nodeId, state }) => {
    const lacksPmxcfs = faults[0]?.part === 'files' || listGivenUp(source.observation).includes(nodeId);
    const guest = ha.manager?.services.find((service) => service.node === name && service.state === 'started');
    if (state !== 'member' || host?.isLive === true || !lacksPmxcfs || guest === undefined) return [];
    if (ageOf(source.observation, ha.lrms[name]?.timestamp ?? 0) > LONG_SILENT_S) return [];
    return reportFault(WATCHDOG_STALLED, {
      message: `${name} runs HA guests without a working /etc/pve, so its watchdog will reset it within a minute.`,
      cause: `${name} runs HA guests without a working /etc/pve.`,
      nodes: [name],
      resets: [name],
      evidence: [{ node: source.name, text: `ha-manager: service ${guest.sid} (${name}, started)` }],
      remedy: AVERT_RESET,
    });
  });
}

const checkCib = (facts: Facts): Finding[] =>
  listLiveNodes(facts).flatMap(({ name, observation: host, state }) => {
    const { atMs, cib, pacemaker, processes } = host;
    if (state !== 'member' || !runsPacemaker(host) || valueOf(cib)?.options !== undefined) return [];
    if (pacemaker.state !== 'unreadable' || pacemaker.reason === NOT_COLLECTED) return [];
    if (processes.state !== 'known' || Math.min(atMs, pacemaker.atMs) - processes.sinceMs < SETTLE_MS) return [];
    const seen = { nodes: [name], evidence: [{ node: name, text: `crm_mon: ${pacemaker.reason}` }] };
    if (pacemaker.reason === NOT_INSTALLED)
      return reportFault(CIB_SILENT, {
        ...seen,
        message: `Pacemaker is running on ${name}, but its command line tools are missing, so its state is unknown.`,
        severity: 'warning',
        impact: 'unknown',
        fix: 'remedy',
        remedy: 'Install the package pacemaker-cli-utils there, which is called pacemaker-cli on RHEL and SUSE.',
      });
    return reportFault(CIB_SILENT, {
      ...seen,
      message: `Pacemaker is running on ${name}, but its CIB is not responding.`,
      remedy: {
        text: 'A suspended daemon only needs to continue. Otherwise check the load and the disk of the node, and "journalctl -b -u pacemaker". Pacemaker restarts a daemon that stays unresponsive.',
        steps: [
          { node: name, title: 'Resume the daemons of Pacemaker', command: 'systemctl kill --signal=CONT pacemaker' },
        ],
      },
    });
  });

const isReplicating = ({ givenUp }: Observation, { nodeId }: AssessedNode): boolean =>
  valueOf(givenUp)?.includes(nodeId) === false;

/** Returns true only if there is evidence that the shared configuration works on the node. A known failure has its own finding. */
function isServed(node: AssessedNode, facts: Facts): boolean {
  const { cluster, partitions } = facts;
  const host = node.host?.isLive === true ? node.host.observation : null;
  if (!cluster.hasFiles) {
    const status = partitions[0] && findPacemakerStatus(partitions[0])?.value;
    const state = status?.nodes.find(({ nodeId }) => nodeId === node.nodeId)?.state ?? 'offline';
    const isAnswering = host === null || host.pacemaker.state === 'known';
    return (
      isAnswering &&
      !cluster.lacksQuorumState &&
      status?.dc !== null &&
      !['offline', 'pending', 'unclean'].includes(state)
    );
  }
  if (cluster.nodes.some(({ nodeId, state }) => nodeId === node.nodeId && state !== 'member')) return false;
  if (host?.agent.state === 'known') return true;
  const peers = (partitions[0]?.reporters ?? []).map(({ observation }) => observation);
  if (peers.some(({ agent }) => valueOf(agent)?.fileSystem?.stores)) return true;
  // The process group in Corosync shows that the node replicates, and the reports of its LRM show that it can write.
  if (host !== null)
    return (
      host.sharedConf.state === 'known' &&
      (isReplicating(host, node) || (measureSilence(host).lrm ?? Infinity) <= SILENT_S)
    );
  return peers.some(
    (peer) =>
      isReplicating(peer, node) &&
      valueOf(peer.pmxcfsView)?.nodes.some(({ isOnline, nodeId }) => isOnline && nodeId === node.nodeId),
  );
}

export const probeConfiguration: Probe = (facts) => {
  const { hasFiles, quorum, writeFault } = facts.cluster;
  const usesPacemaker = listLiveNodes(facts).some(({ observation }) => runsDaemon(observation, 'pacemakerd') !== false);
  if (!hasFiles && !usesPacemaker && !facts.cluster.isPartial)
    return answerFor('configuration', 'off', namesOf(facts.nodes), 'The nodes share no configuration.');
  if (writeFault?.scope === 'cluster')
    return [
      reportFault(READ_ONLY, {
        message: '/etc/pve is read-only on all nodes.',
        detail: explainStoreFaults(writeFault.faults),
      }),
    ];
  const served = facts.nodes.filter((node) => quorum.quorate && node.state === 'member' && isServed(node, facts));
  return [
    ...checkPmxcfs(facts),
    ...checkWatchdogs(facts),
    ...checkUnseenWatchdogs(facts),
    ...checkCib(facts),
    ...answerFor('configuration', 'yes', namesOf(served)),
    ...answerFor('configuration', 'unknown', namesOf(facts.nodes.filter((node) => !served.includes(node)))),
  ];
};

export const READ_ONLY: Fault = {
  id: 'read-only',
  check: 'configuration',
  needs: ['agent'],
  severity: 'error',
  impact: 'service',
  isInHeadline: true,
  explanation: 'The cluster has quorum, but too few nodes can store changes to /etc/pve.',
  fixSummary:
    'Fix the nodes that cannot store changes, for example by freeing disk space. `pvecm status` gives the reason for each.',
};
