/** Rules for partitions, votes, and listed nodes that are no longer members. */
import { listed } from '../../conf/named-node.ts';
import { USE_REPAIR } from '../../conf/repair-advice.ts';
import { loweredVotes } from '../../quorum/absent-votes.ts';
import { finding, type Rule } from '../finding.ts';
import { hostnameOf, statusOf } from '../observation/observation.ts';
import type { Facts } from './facts.ts';
import { STRAY_STATES } from './identify.ts';
import { answering } from './inspected.ts';
import type { Partition } from './partitions.ts';

/** Each partition knows the names of its own members. */
const namesIn = ({ nodeIds, reporters }: Partition): string[] =>
  nodeIds.map((id) => {
    const member = reporters[0]?.status.members.find(({ nodeId }) => nodeId === id);
    return member?.name ?? member?.addresses[0]?.address ?? `node ${id}`;
  });

const reporterOf = ({ reporters: [first] }: Partition): string =>
  first === undefined ? '' : hostnameOf(first.observation);

const splitBrain: Rule<Facts> = (facts) => {
  const quorate = facts.partitions.filter((partition) => partition.quorate);
  if (quorate.length < 2) return [];
  const sides = quorate.map((partition) => `(${namesIn(partition).join(', ')})`);
  const hasAgent = facts.cluster.hasFiles && answering(facts).every((host) => host.facts.manager !== 'proxmox');
  const prefer = hasAgent ? ', run "pmxcfs prefer" on one of its nodes' : '';
  return [
    finding('split-brain', 'error', `Split brain: the partitions ${listed(sides)} each have quorum.`, {
      evidence: quorate.map((partition) => ({
        node: reporterOf(partition),
        text: `Quorate with ${partition.votes.total} of ${partition.votes.expected} expected votes. Members: ${namesIn(partition).join(', ')}.`,
      })),
      remedy: `Each partition may start the same guests or resources. ${USE_REPAIR} By hand: decide which partition keeps its data${prefer}, and power off the nodes of the others.`,
    }),
  ];
};

/** With quorum on both sides this is a split brain already. */
const forkedNodelist: Rule<Facts> = ({ nodes, partitions }) => {
  const [quorate, ...others] = partitions.filter((partition) => partition.quorate);
  if (quorate === undefined || others.length > 0) return [];
  const members = quorate.reporters[0]?.status.members ?? [];
  const names = nodes.flatMap(({ name, nodeId }) => (members.some((member) => member.nodeId === nodeId) ? [] : name));
  if (names.length === 0) return [];
  const message = `The partition (${namesIn(quorate).join(', ')}) has quorum with a nodelist that lacks ${listed(names)}.`;
  return [
    finding('forked-nodelist', 'error', message, {
      evidence: [{ node: reporterOf(quorate), text: `The running nodelist does not have ${listed(names)}.` }],
      remedy: `If the omitted nodes reach quorum too, that is a split brain. If they were removed, stop Corosync there and delete their corosync.conf. Otherwise, restore the full nodelist. ${USE_REPAIR}`,
    }),
  ];
};

const forcedQuorum: Rule<Facts> = ({ partitions }) =>
  partitions.flatMap((partition) => {
    const status = partition.reporters[0]?.status;
    if (status === undefined || !partition.quorate || status.quorum.quorum === 0) return [];
    const expected = loweredVotes(status);
    // With these options Corosync lowers the votes by itself.
    const isAutomatic = status.quorum.flags.some((flag) => flag === 'LastManStanding' || flag === 'AllowDownscale');
    if (expected === null || isAutomatic) return [];
    const all = status.members.reduce((sum, { votes }) => sum + votes, 0);
    const message = `Quorum is forced on ${listed(namesIn(partition))}: the expected votes were lowered from ${all} to ${expected}.`;
    return finding('forced-quorum', 'warning', message, {
      summary: 'Forced quorum',
      remedy:
        'Make sure that the other nodes stay off until they can reach this partition. The expected votes rise again when they join.',
    });
  });

const noProvider: Rule<Facts> = (facts) => {
  const hosts = answering(facts).filter(
    ({
      facts: {
        major,
        observation: { engine },
      },
    }) => major !== 1 && engine.state === 'known' && engine.value.quorum.quorum === 0,
  );
  if (hosts.length === 0) return [];
  const names = hosts.map(({ name }) => name);
  const isAlone = hosts.every((host) => host.facts.manager === 'plain');
  const effect = isAlone
    ? 'No votes are counted, so every partition acts as if it had quorum.'
    : `${hosts.some((host) => host.facts.manager === 'proxmox') ? '/etc/pve' : 'Pacemaker'} never gets quorum.`;
  return [
    finding(
      'no-quorum-provider',
      isAlone ? 'warning' : 'error',
      `Corosync runs without a quorum provider on ${listed(names)}. ${effect}`,
      {
        summary: 'No quorum provider',
        evidence: names.map((node) => ({
          node,
          text: 'corosync-quorumtool reports no votes, and votequorum is not loaded.',
        })),
        remedy: `${USE_REPAIR} By hand: set "provider: corosync_votequorum" in the quorum section of corosync.conf on every node, and restart Corosync on all of them.`,
      },
    ),
  ];
};

const notAMember: Rule<Facts> = ({ nodes }) =>
  nodes.flatMap(({ name, role, stray }) => {
    if (stray === undefined || role === undefined || role === 'unknown') return [];
    const { observation } = stray;
    const own = statusOf(observation)?.clusterName;
    const hasHa =
      observation.proxmoxHa.state === 'known' && Object.keys(observation.proxmoxHa.value.requested ?? {}).length > 0;
    const stopHa = hasHa
      ? `It still has HA resources, and can start the cluster's guests a second time: run "systemctl stop pve-ha-lrm pve-ha-crm" there first. `
      : '';
    return finding(
      'not-a-member',
      'error',
      `${name} is listed as a node and is reachable, but ${STRAY_STATES[role]}.`,
      {
        nodes: [name],
        evidence: [
          {
            node: hostnameOf(observation),
            text: own === undefined ? 'No corosync.conf of a cluster was found.' : `Its cluster is ${own}.`,
          },
        ],
        remedy: `${stopHa}The repair can bring ${name} back with its node ID, or remove it. ${USE_REPAIR} By hand: remove ${name} from this cluster, and join it again.`,
      },
    );
  });

export const PARTITION_RULES = [splitBrain, forkedNodelist, noProvider, forcedQuorum, notAMember];
