/** The fifth check: the nodes can manage each other. */
import { namesOf } from '../cluster/hosts.ts';
import { agentOf } from '../cluster/nodes.ts';
import { answerFor, type Probe } from './check.ts';

/** Our agent watches root's keys itself, and reports `ssh-refused`. */
export const probeManagement: Probe = ({ nodes }) => {
  const { known = [], unknown = [] } = Object.groupBy(nodes, (node) => (agentOf(node) === null ? 'unknown' : 'known'));
  return [...answerFor('management', 'yes', namesOf(known)), ...answerFor('management', 'unknown', namesOf(unknown))];
};
