/** Faults of our agent that it cannot report itself. The app finds them over SSH. */
import { BUNDLED } from '../../conf/engines.ts';
import { listClones } from '../cluster/clones.ts';
import type { Facts, HostFacts } from '../cluster/facts.ts';
import { isAgentCluster } from '../cluster/hosts.ts';
import { corosyncMajorOf, hasAgent, runsCorosync } from '../observation/host-state.ts';
import { NOT_COLLECTED, statusOf, valueOf, type Observation } from '../observation/observation.ts';
import type { Fault, Occurrence } from './fault.ts';

/** The agent may have been deleted without a trace. Only a node with Corosync can be a member without it. */
export function lacksAgent(host: Observation, { hosts }: Pick<Facts, 'hosts'>): boolean {
  if (hasAgent(host)) return host.agent.state !== 'known' && valueOf(host.installation)?.isDeleted === true;
  const ours = hosts.flatMap(({ observation }) => (hasAgent(observation) ? observation : []));
  if (ours.length === 0 || host.installation?.state !== 'absent' || runsCorosync(host)) return false;
  return corosyncMajorOf(host) === null || ours.every((other) => statusOf(other)?.engine === BUNDLED);
}

const offerInstallation = (
  { name, nodeId }: Pick<HostFacts, 'name' | 'nodeId'>,
  text: string,
): NonNullable<Occurrence['remedy']> =>
  nodeId === null ? text : { text, action: { kind: 'install-agent', nodeId, name } };

export const SEPARATE_CLONE =
  'Give it a unique name with "hostnamectl set-hostname NAME", and then run "pvecm leave" there.';

/** A reinstalled host is no node any more, so it is not among the hosts of the cluster. */
const findBareHosts = (facts: Facts): Occurrence[] =>
  facts.nodes.flatMap(({ name, nodeId, role, stray }) => {
    if (role !== 'wiped' || stray === undefined || hasAgent(stray.observation) || !isAgentCluster(facts)) return [];
    return {
      message: `${name} is listed as a node, but has neither the Ringmaster agent nor the cluster configuration.`,
      summary: `The agent is missing on ${name}`,
      nodes: [name],
      remedy: offerInstallation(
        { name, nodeId },
        'Install the agent. Repair can then bring the node back with its node ID.',
      ),
    };
  });

const OF_AGENT = {
  needs: ['installation'],
  impact: 'redundancy',
  during: ['host'],
  explains: ['node-absent', 'node-failed', 'node-silent', 'node-trouble', 'state-unknown'],
} as const;

export const AGENT_FAULTS: readonly Fault[] = [
  {
    ...OF_AGENT,
    id: 'agent-missing',
    check: 'reboot',
    severity: 'error',
    explanation: 'The Ringmaster agent was deleted from a node, so its cluster services cannot start again.',
    fixSummary:
      'Click *Install the agent* in the finding. The node then rejoins, and fetches `/etc/pve` from the others.',
    explains: [...OF_AGENT.explains, 'not-a-member'],
    find: (hosts, facts) => [
      ...findBareHosts(facts),
      ...hosts
        .filter(({ observation }) => lacksAgent(observation, facts))
        .map((host) => ({
          message: `The Ringmaster agent is missing on ${host.name}, so its cluster services cannot start.`,
          summary: `The agent is missing on ${host.name}`,
          nodes: [host.name],
          evidence: [{ node: host.name, text: '/var/lib/ringmaster/current/ringmaster-agent does not exist.' }],
          remedy: offerInstallation(
            host,
            'Install the agent. The node then rejoins, and gets /etc/pve from the other nodes.',
          ),
        })),
    ],
  },
  {
    ...OF_AGENT,
    id: 'agent-silent',
    check: 'management',
    severity: 'warning',
    explanation: 'The app can log in to a node, but the Ringmaster agent there does not start or does not respond.',
    fixSummary:
      'Run `pvecm status` on that node, and check its load and free disk space. If that command fails too, install the agent again.',
    find: (hosts) =>
      hosts
        .filter(
          ({ observation: { agent, installation } }) =>
            agent.state === 'unreadable' &&
            agent.reason !== NOT_COLLECTED &&
            valueOf(installation)?.isDeleted === false,
        )
        .map((host) => ({
          message: `The Ringmaster agent on ${host.name} is not responding, although SSH works.`,
          summary: `The agent on ${host.name} is not responding`,
          nodes: [host.name],
          remedy: offerInstallation(
            host,
            'Run "pvecm status" there, and check the load and the free space of the node. If that command fails too, install the agent again.',
          ),
        })),
  },
  {
    id: 'clone',
    check: 'quorum',
    needs: [],
    severity: 'warning',
    impact: 'advice',
    during: ['membership'],
    explanation: 'A host was copied from the disk of a node, and still has the identity of that node.',
    fixSummary:
      '*Repair* makes the copy a standalone host. See [A server was cloned from a node](recovery.md#a-server-was-cloned-from-a-node).',
    fix: 'repair',
    find: (_hosts, facts) =>
      listClones(facts).map(({ isAmbiguous, message, name, original }) => ({
        ...(isAmbiguous === true && { fix: 'diagnosis' }),
        message,
        summary: original === null ? `${name} is a clone` : `${original} has a clone`,
        remedy: isAmbiguous
          ? 'Both hosts have its cluster address. Find out which one is the copy, and shut that one down.'
          : original === null
            ? { text: '', byHand: 'To join it as a new node, first run this there.', commands: ['pvecm leave'] }
            : { text: `The clone can start the guests of ${original} a second time.`, byHand: SEPARATE_CLONE },
      })),
  },
];
