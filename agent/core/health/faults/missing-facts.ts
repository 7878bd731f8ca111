/** A cluster is healthy only with evidence. These entries say what is not known. */
import { isSilenceExpected } from '../cluster/running-changes.ts';
import { listed } from '../../conf/named-node.ts';
import { isOrAre } from '../../counted.ts';
import { valueOf } from '../observation/observation.ts';
import { findPacemakerStatus } from '../cluster/workloads.ts';
import { listGaps, runsDaemon, hasAgent } from '../observation/host-state.ts';
import { namesOf, isProxmoxCluster, isAgentCluster } from '../cluster/hosts.ts';
import { onNodes, type Occurrence, type Fault } from './fault.ts';
import { describeUnknownHealth, describeUnknownQuorum, PRINTED_TROUBLE } from './partial-capture.ts';
import type { Facts, HostFacts } from '../cluster/facts.ts';

/** The nodes that nobody sees may well have quorum among themselves. */
export function isQuorumUnknown({ cluster, nodes }: Pick<Facts, 'cluster' | 'nodes'>): boolean {
  const haveAllTold = nodes.length > 1 && nodes.every(({ host, role }) => host !== undefined && role !== 'unknown');
  if (cluster.lacksVotes) return !cluster.quorum.quorate && !haveAllTold;
  const countVotes = (some: Facts['nodes']): number => some.reduce((sum, { votes }) => sum + votes, 0);
  const unknown = nodes.filter(({ role }) => role === 'unknown');
  const unnamed = cluster.quorum.quorate ? 0 : (cluster.unnamedVotes ?? 0);
  return unknown.length + unnamed > 0 && 2 * (countVotes(unknown) + unnamed) >= countVotes(nodes) + unnamed;
}

function describeUnknownState(facts: Facts): Occurrence {
  const { cluster, nodes } = facts;
  if (cluster.isPartial) return describeUnknownQuorum(facts);
  const engine = isAgentCluster(facts) ? 'the cluster engine' : 'Corosync';
  const { connected = [], unseen = [] } = Object.groupBy(
    nodes.filter(({ role }) => role === 'unknown'),
    ({ host }) => (host?.isLive === true ? 'connected' : 'unseen'),
  );
  const seen = nodes.filter(({ host, role }) => host?.isLive === true && role === undefined);
  const reasons = [
    [seen, cluster.reporter.engine === 'down' ? `${engine} is not running on` : 'there is no quorum on'] as const,
    [connected, `${engine} is not responding on`] as const,
    [unseen, 'this app is not connected to'] as const,
  ].flatMap(([some, reason]) => (some.length === 0 ? [] : `${reason} ${listed(namesOf(some))}`));
  return {
    message: `The state of the cluster is unknown: ${reasons.join(', and ')}.`,
    remedy:
      unseen.length === 0
        ? 'Check the load of the nodes, and "journalctl -b -u corosync".'
        : 'Add the other nodes as hosts. They may have quorum.',
  };
}

/** A fault of our agent explains what the tools on its node do not answer. */
const withoutAgentFaults = (hosts: readonly HostFacts[]): HostFacts[] =>
  hosts.filter(
    ({ findings, observation }) =>
      !hasAgent(observation) || (observation.agent.state === 'known' && findings.length === 0),
  );

function findMissingEvidence(hosts: readonly HostFacts[], facts: Facts): string | undefined {
  const [main] = facts.partitions;
  if (main?.quorate !== true || hosts.length === 0) return undefined;
  const [gap] = withoutAgentFaults(hosts).flatMap(({ name, observation }) =>
    listGaps(observation, ['engine', 'processes', 'diskConf', 'sharedConf']).map(
      (fact) => `${name} has not reported ${fact}`,
    ),
  );
  if (gap !== undefined) return gap;
  if (hosts.some(({ observation }) => runsDaemon(observation, 'pacemakerd')) && findPacemakerStatus(main) === null)
    return 'no node has reported the status of Pacemaker.';
  if (!isProxmoxCluster(facts)) return undefined;
  const observations = main.reporters.map(({ observation }) => observation);
  if (!observations.some(({ proxmoxHa }) => valueOf(proxmoxHa)?.manager && valueOf(proxmoxHa)?.requested))
    return 'no node has reported the status of HA.';
  const unseen = facts.nodes.filter(({ host, state }) => state === 'member' && host?.isLive !== true);
  return unseen.length === 0 || observations.some(({ pmxcfs }) => valueOf(pmxcfs)?.offline)
    ? undefined
    : `no node reports whether pve-cluster is running on ${listed(namesOf(unseen))}.`;
}

function describeLostContact({ nodes }: Facts): Occurrence {
  const lost = nodes.flatMap(({ entry }) => (entry?.contact === 'unreachable' ? entry : []));
  if (lost.length === 0)
    return {
      message: 'The app is not connected to any node.',
      remedy: 'Check the connection of each node under Hosts.',
    };
  if (lost.every(({ responds }) => responds === true))
    return {
      message: 'The nodes refuse SSH connections.',
      remedy: 'Check that the SSH server is running on the nodes, and that no firewall rejects this computer.',
    };
  return {
    message: 'SSH is not responding on any node.',
    remedy: {
      text: 'Check that the nodes are powered on, and that this computer can reach their network.',
      task: { kind: 'power-on', nodes: nodes.map(({ name }) => name) },
    },
  };
}

/** All other facts are old then, so catalogue.ts runs no other entry. */
export const NO_CONTACT: Fault = {
  id: 'no-contact',
  check: 'quorum',
  needs: [],
  severity: 'error',
  impact: 'unknown',
  explanation: 'No node responds to the app. The cluster may still be running.',
  fixSummary:
    'Check that the nodes are powered on, that their SSH server is running, and that this computer can reach their network. The app reconnects by itself.',
  find: (_hosts, facts) =>
    facts.cluster.reporter.isLive || isSilenceExpected(facts.cluster) ? [] : describeLostContact(facts),
};

const MISSING = { check: 'reboot', needs: [], severity: 'info', impact: 'advice' } as const;

export const MISSING_FACT_FAULTS: readonly Fault[] = [
  NO_CONTACT,
  PRINTED_TROUBLE,
  {
    ...MISSING,
    id: 'state-unknown',
    check: 'quorum',
    severity: 'warning',
    impact: 'unknown',
    explanation: 'The app cannot tell whether the cluster has quorum, because too few nodes have reported their state.',
    fixSummary:
      'Add the other nodes under *Hosts*. If they are connected already, check their load and `journalctl -b -u corosync`.',
    find: (_hosts, facts) => (isQuorumUnknown(facts) ? describeUnknownState(facts) : []),
  },
  {
    ...MISSING,
    id: 'unverified',
    check: 'workloads',
    severity: 'warning',
    impact: 'unknown',
    during: ['restart'],
    explanation: 'A check has no result, because a tool that it needs, such as crm_mon, has not responded on a node.',
    fixSummary: 'Check the load of the node that the finding names, and whether that tool hangs there.',
    find(hosts, facts) {
      if (facts.cluster.isPartial) return facts.cluster.quorum.quorate ? describeUnknownHealth(facts) : [];
      const reason = findMissingEvidence(hosts, facts);
      return reason === undefined
        ? []
        : { message: `The health of the cluster is unknown: ${reason}`, summary: 'Unknown' };
    },
  },
  {
    ...MISSING,
    id: 'unreachable',
    explanation: 'The app has lost its connection to a node.',
    fixSummary: 'Check that the node is running and that SSH works. The app reconnects by itself.',
    find: (_hosts, facts) =>
      // The other agents report the state of a node with our agent.
      facts.hosts.flatMap(({ isLive, name, observation }) =>
        isLive || hasAgent(observation)
          ? []
          : { message: `${name} is unreachable.`, detail: 'Its last known state is shown.', nodes: [name] },
      ),
  },
  {
    ...MISSING,
    id: 'gaps',
    explanation: 'Some commands on a node have failed or timed out.',
    fixSummary: 'Check the load of that node, and run the commands that the finding names there.',
    find: (hosts) =>
      withoutAgentFaults(hosts).flatMap(({ name, observation }) => {
        const [gap, ...more] = runsDaemon(observation, 'corosync') ? listGaps(observation) : [];
        return gap === undefined
          ? []
          : { message: `${name} returned incomplete data: ${gap}`, detail: more.join(' '), nodes: [name] };
      }),
  },
  {
    ...MISSING,
    id: 'unseen',
    explanation: 'A node of the cluster is not in the app’s list of hosts.',
    fixSummary: 'Add the node under *Hosts*.',
    find(_hosts, facts) {
      // Our agents compare their files among themselves.
      if (!facts.hasHostList || isAgentCluster(facts) || facts.cluster.isPartial) return [];
      const unseen = facts.nodes.filter(
        ({ entry, host, state }) => host === undefined && (entry === undefined || state === 'member'),
      );
      return onNodes(unseen, (names) => ({
        message: `${names} ${isOrAre(namesOf(unseen))} not connected to this app, so files and versions there are not compared.`,
        remedy: 'Add these nodes as hosts to monitor them and to make cluster changes.',
      }));
    },
  },
];
