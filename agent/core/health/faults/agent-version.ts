/** The finding for nodes whose agent is of another release than the app or the command that looks at them. */
import { describeOtherAgents, type OtherAgent } from '../../agent-version.ts';
import { valueOf } from '../observation/observation.ts';
import type { Fault, Occurrence } from './fault.ts';

/** A compatible agent reports everything, so it leaves no check unknown. */
export function reportOtherAgents(agents: readonly OtherAgent[]): Occurrence[] {
  if (agents.length === 0) return [];
  const { advice, cause, nodes } = describeOtherAgents(agents);
  const isReadable = agents.every(({ gap }) => gap === 'older');
  const refused = 'Only an upgrade can change the cluster.';
  return [
    {
      message: cause,
      summary: 'Upgrade required',
      detail: isReadable
        ? refused
        : `${refused} Apart from membership and quorum, the state reported by such an agent is unknown.`,
      nodes,
      remedy: advice,
      ...(isReadable && { severity: 'info', impact: 'advice' }),
    },
  ];
}

export const AGENT_VERSION: Fault = {
  id: 'agent-version',
  check: 'management',
  needs: [],
  severity: 'warning',
  impact: 'unknown',
  explanation:
    'A node has the agent of another release, so only an upgrade can change the cluster. For an agent that can be upgraded node by node, this is only a note.',
  fixSummary: '[Upgrade the agents](upgrading.md). If an agent is newer than the app, update the app first.',
  find: (hosts) =>
    reportOtherAgents(
      hosts.flatMap(({ name, observation }) => {
        const other = valueOf(observation.agent)?.otherVersion;
        return other === undefined ? [] : { ...other, name };
      }),
    ),
};
