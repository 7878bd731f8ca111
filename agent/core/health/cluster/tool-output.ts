/** Turns the output of a node's own tools into the evidence of a finding. Pure. */
import type { Evidence, Quote } from '../finding.ts';
import { valueOf, type Observation } from '../observation/observation.ts';

interface Named {
  readonly name: string;
  readonly observation: Observation;
}

/** The last log lines of a unit. There are none while it works. */
export const quoteLog = ({ name, observation }: Named, unit: string): Evidence[] =>
  (valueOf(observation.unitLogs)?.[unit] ?? []).map((line) => ({
    node: name,
    text: line.includes(`${unit}.service`) ? line : `${unit}.service: ${line}`,
  }));

/** The last line in the log of a unit that matches. `tool` is the program that writes such lines. */
export function findQuote(
  { name, observation }: Named,
  unit: string,
  tool: string,
  pattern: RegExp,
): Quote | undefined {
  const text = valueOf(observation.unitLogs)?.[unit]?.findLast((line) => pattern.test(line));
  return text === undefined ? undefined : { node: name, tool, text };
}

/** Quotes the status that a node reports about itself while it is not a member. */
export function quoteOutage(node: Named): Evidence[] {
  const { agent, engine, partial } = node.observation;
  const logs = ['corosync', 'ringmaster-pmxcfs'].flatMap((unit) => quoteLog(node, unit));
  if (engine.state !== 'known' || engine.value.state.kind === 'down' || valueOf(partial)?.lacksVotes) return logs;
  const { members, quorum } = engine.value;
  const status = [
    `Quorate: ${quorum.quorate ? 'Yes' : 'No'}`,
    `Expected votes: ${quorum.expectedVotes}`,
    `Total votes: ${quorum.totalVotes}`,
    `Members: ${members.flatMap(({ name, nodeId, state }) => (state === 'member' ? (name ?? nodeId) : [])).join(' ')}`,
  ];
  const tool = agent.state === 'known' ? 'pvecm status' : 'corosync-quorumtool';
  return [{ node: node.name, text: `${tool}: ${status.join(', ')}` }, ...logs];
}
