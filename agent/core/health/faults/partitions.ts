/** Faults of partitions and votes, and listed nodes that are no longer members. */
import { listed } from '../../conf/named-node.ts';
import { lowersVotesItself } from '../cluster/contest.ts';
import type { Facts } from '../cluster/facts.ts';
import { describeStray } from '../cluster/identify.ts';
import { loweredVotes } from '../../quorum/absent-votes.ts';
import { isProxmoxCluster, namesOf } from '../cluster/hosts.ts';
import type { Partition } from '../cluster/partitions.ts';
import { corosyncMajorOf, managerOfHost, hasAgent } from '../observation/host-state.ts';
import type { Fault } from './fault.ts';
import { confOf } from './on-demand.ts';
import { needsRepair, toReturnRemedy } from './return-advice.ts';
import { hostnameOf, valueOf, statusOf } from '../observation/observation.ts';

/** Each partition knows the names of its own members. */
const namesIn = ({ nodeIds, reporters }: Partition): string[] =>
  nodeIds.map((id) => {
    const member = reporters[0]?.status.members.find(({ nodeId }) => nodeId === id);
    return member?.name ?? member?.addresses[0]?.address ?? `node ${id}`;
  });

const reporterOf = ({ reporters: [first] }: Partition): string =>
  first === undefined ? '' : hostnameOf(first.observation);

/** The largest side comes first. */
function describeSplit(sides: readonly (readonly string[])[]): string {
  const [main = [], other = []] = sides;
  return sides.length > 2
    ? `Split brain: the partitions ${listed(sides.map((names) => `(${names.join(', ')})`))} each have quorum.`
    : `Split brain: ${listed(other)} ${other.length === 1 ? 'has' : 'have'} quorum separately from ${listed(main)}.`;
}

const VOTES = { check: 'quorum', needs: ['engine'], severity: 'error', fix: 'repair' } as const;

/** The nodes that are missing in the running nodelist of the partition with quorum. */
export function listOmittedNodes({ nodes, partitions }: Facts): string[] {
  const [quorate, ...others] = partitions.filter((partition) => partition.quorate);
  // With quorum on both sides this is a split brain already.
  if (quorate === undefined || others.length > 0) return [];
  const members = quorate.reporters[0]?.status.members ?? [];
  return namesOf(nodes.filter(({ nodeId }) => !members.some((member) => member.nodeId === nodeId)));
}

export const PARTITION_FAULTS: readonly Fault[] = [
  {
    ...VOTES,
    id: 'split-brain',
    isSafeInContest: true,
    impact: 'data',
    during: 'never',
    explains: ['node-absent'],
    explanation: 'Two partitions each have quorum, so both may start the same workloads and change the same files.',
    fixSummary:
      '*Repair* lets you choose the side to keep, and stops the other one. Follow [Recover from split brain](guides/split-brain.md).',
    find(_hosts, facts) {
      const quorate = facts.partitions.filter((partition) => partition.quorate);
      if (quorate.length < 2) return [];
      return {
        message: describeSplit(quorate.map(namesIn).sort((a, b) => b.length - a.length)),
        evidence: quorate.map((partition) => ({
          node: reporterOf(partition),
          text: `Quorate${facts.cluster.lacksVotes ? '' : ` with ${partition.votes.total} of ${partition.votes.expected} expected votes`}. Members: ${namesIn(partition).join(', ')}.`,
        })),
        remedy: {
          text: 'The repair lets you choose the side to keep, and stops the other one safely.',
          doNot: "Do not reconnect or restart any node yet: the wrong side's data may win.",
        },
      };
    },
  },
  {
    ...VOTES,
    id: 'forked-nodelist',
    isSafeInContest: true,
    impact: 'redundancy',
    during: ['files'],
    explanation: 'Some nodes have quorum with a nodelist that lacks the others.',
    fixSummary:
      'If the missing nodes were removed on purpose, stop Corosync on them and delete their `corosync.conf`. Otherwise stop Corosync on the nodes with the shortened nodelist, and use *Repair* to restore the full one.',
    find(_hosts, facts) {
      const quorate = facts.partitions.find((partition) => partition.quorate);
      const names = listOmittedNodes(facts);
      if (quorate === undefined || names.length === 0) return [];
      return {
        message: `The partition (${namesIn(quorate).join(', ')}) has quorum with a nodelist that lacks ${listed(names)}.`,
        evidence: [{ node: reporterOf(quorate), text: `The running nodelist does not have ${listed(names)}.` }],
        remedy: `If the omitted nodes reach quorum too, that is a split brain. If they were removed, stop Corosync there and delete their corosync.conf. Otherwise stop Corosync on ${listed(namesIn(quorate))}, so that the repair can restore the full nodelist.`,
      };
    },
  },
  {
    ...VOTES,
    id: 'no-quorum-provider',
    impact: 'redundancy',
    explains: ['no-quorum'],
    explanation: 'corosync.conf has no quorum provider, so no votes are counted.',
    fixSummary:
      '*Repair* sets `provider: corosync_votequorum` in the `quorum` section, and restarts Corosync on all nodes.',
    find(all, facts) {
      const hosts = all.filter(
        // Our agent runs no file without a provider, and reports an engine that is down with no votes.
        ({ observation }) =>
          !hasAgent(observation) &&
          valueOf(observation.partial)?.lacksVotes !== true &&
          corosyncMajorOf(observation) !== 1 &&
          valueOf(observation.engine)?.quorum.quorum === 0,
      );
      if (hosts.length === 0) return [];
      const isAlone = hosts.every(({ observation }) => managerOfHost(observation) === 'plain');
      const effect = isAlone
        ? 'No votes are counted, so every partition acts as if it had quorum.'
        : `${isProxmoxCluster(facts) ? '/etc/pve' : 'Pacemaker'} never gets quorum.`;
      return {
        message: `Corosync runs without a quorum provider on ${listed(namesOf(hosts))}.`,
        detail: effect,
        severity: isAlone ? 'warning' : 'error',
        summary: 'No quorum provider',
        evidence: hosts.map(({ name }) => ({
          node: name,
          text: 'corosync-quorumtool reports no votes, and votequorum is not loaded.',
        })),
        remedy: {
          text: '',
          byHand:
            'Set "provider: corosync_votequorum" in the quorum section of corosync.conf on every node, and restart Corosync on all of them.',
        },
      };
    },
  },
  {
    check: 'quorum',
    needs: ['engine', 'diskConf'],
    id: 'surplus-votes',
    severity: 'warning',
    impact: 'redundancy',
    during: ['membership', 'restart'],
    explains: ['no-node-left'],
    explanation:
      'All nodes are online, but the cluster expects more votes than they have. Corosync keeps the highest number that it has seen.',
    fixSummary: '*Repair* lowers the expected votes to those of the nodes.',
    find(hosts, { cluster }) {
      const { expectedVotes, quorate, totalVotes, witness: qdevice } = cluster.quorum;
      const [host] = hosts.filter(({ observation }) => observation.diskConf.state === 'known');
      const isWhole = quorate && !cluster.isPartial && cluster.nodes.every(({ state }) => state !== 'absent');
      if (host === undefined || !isWhole || cluster.qdeviceAway || totalVotes >= expectedVotes) return [];
      const { nodelist, quorum } = confOf(host);
      // The file itself may ask for these votes.
      const lacksQDevice = quorum.device !== null && !qdevice?.votes;
      if (lacksQDevice || quorum.expectedVotes !== null || nodelist.length !== cluster.nodes.length) return [];
      const command = hasAgent(host.observation)
        ? `pvecm expected ${totalVotes}`
        : `corosync-quorumtool -e ${totalVotes}`;
      return {
        message: `The cluster expects ${expectedVotes} votes, but corosync.conf has only ${totalVotes}.`,
        summary: 'Too many expected votes',
        remedy: {
          text: 'Lower the expected votes. This is safe while all nodes are online.',
          steps: [{ node: host.name, title: `Expect ${totalVotes} votes`, command }],
        },
      };
    },
  },
  {
    ...VOTES,
    id: 'forced-quorum',
    isSafeInContest: true,
    severity: 'warning',
    impact: 'redundancy',
    during: ['membership'],
    explanation: 'An administrator has lowered the expected votes, so a minority of the nodes has quorum.',
    fixSummary:
      'Do not start or reconnect the other nodes yet. First start *Repair* and choose the side to keep. Then start them one at a time, only with a working network to the running nodes. See [Bring the other nodes back](guides/lost-quorum.md#bring-the-other-nodes-back).',
    find: (_hosts, { cluster: { contest }, partitions }) =>
      partitions.flatMap((partition) => {
        const status = partition.reporters[0]?.status;
        if (status === undefined || !partition.quorate || status.quorum.quorum === 0) return [];
        const expected = loweredVotes(status);
        if (expected === null || lowersVotesItself(status)) return [];
        const all = status.members.reduce((sum, { votes }) => sum + votes, 0);
        return {
          message: `Quorum is forced on ${listed(namesIn(partition))}: the expected votes were lowered from ${all} to ${expected}.`,
          summary: 'Forced quorum',
          fix: contest !== undefined && needsRepair(contest) ? 'repair' : 'remedy',
          remedy:
            contest === undefined
              ? 'These nodes are a majority, so the others can return at any time. The expected votes then rise again.'
              : toReturnRemedy(contest),
        };
      }),
  },
  {
    ...VOTES,
    id: 'not-a-member',
    impact: 'redundancy',
    during: ['membership'],
    explains: ['node-absent'],
    isLasting: true,
    explanation: 'A node of the nodelist was reinstalled or separated, or has joined another cluster.',
    fixSummary:
      '*Repair* either brings the node back with its node ID or removes it. See [A rebuilt node](recovery.md#a-rebuilt-node).',
    find: (_hosts, { nodes }) =>
      nodes.flatMap(({ name, role, stray }) => {
        if (stray === undefined || role === undefined || role === 'unknown') return [];
        const { observation } = stray;
        const own = statusOf(observation)?.clusterName;
        const stopHa =
          Object.keys(valueOf(observation.proxmoxHa)?.requested ?? {}).length > 0
            ? `It still has HA resources, and can start the cluster's guests a second time: run "systemctl stop pve-ha-lrm pve-ha-crm" there first. `
            : '';
        const text = own === undefined ? 'No corosync.conf of a cluster was found.' : `Its cluster is ${own}.`;
        return {
          message: `${name} is listed as a node and is reachable, but ${describeStray(role, stray)}.`,
          nodes: [name],
          evidence: [{ node: hostnameOf(observation), text }],
          remedy: {
            text: `${stopHa}The repair can bring ${name} back with its node ID, or remove it.`,
            byHand: `Remove ${name} from this cluster, and join it again.`,
          },
        };
      }),
  },
];
