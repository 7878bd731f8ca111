/** Formats the problems of a cluster as plain text, for a terminal or the support bundle. Pure. */
import { remedyText } from '../finding.ts';
import { listCheckRows } from './check-rows.ts';
import { listProblems, type Problem } from './problems.ts';
import type { AssessedCluster } from './shown.ts';

function formatProblem({ cause, effects, finding: { remedy }, isFailure, quotes }: Problem): string[] {
  const action = remedy === null ? '' : remedyText(remedy);
  return [
    `${isFailure ? 'Cause' : 'Warning'}: ${cause}`,
    ...quotes.map(({ node, text, tool }) => `${tool} on ${node}: ${text}`),
    ...(effects.length === 0 ? [] : [`Effect: ${effects.join(' ')}`]),
    ...(action === '' ? [] : [`Action: ${action}`]),
  ];
}

/** Returns the lines of each error and warning, the most harmful first. */
export const formatProblems = (cluster: AssessedCluster): string[][] =>
  listProblems(cluster)
    .filter(({ tone }) => tone !== 'quiet')
    .map(formatProblem);

/** Returns one line for each of the six checks. */
export const formatChecks = (cluster: AssessedCluster): string[] =>
  listCheckRows(cluster, listProblems(cluster), null).map(
    ({ state, status, title }) => `${title}: ${state === 'passed' ? 'Passed' : status}`,
  );
