/** Changes to /etc/pve that a merge has discarded are a finding until an administrator dismisses it. Only our agent keeps them. */
import { listed } from '../../conf/named-node.ts';
import { quote } from '../../shell-word.ts';
import type { AgentFacts } from '../observation/observation.ts';
import { describeMissingCopy, describePaths, type SetAsideSummary } from '../set-aside.ts';
import { agentOf } from '../cluster/nodes.ts';
import type { Occurrence, Fault } from './fault.ts';

export function describeSetAside(summary: SetAsideSummary): Occurrence {
  const { copies, id, isCertain } = summary;
  const losers = listed([...new Set(copies.map(({ node }) => node))]);
  const cause = isCertain
    ? `Changes to /etc/pve on ${losers} were set aside when the cluster merged`
    : `Changes to /etc/pve on ${losers} may have been lost when an outdated copy was set aside`;
  const advice = copies.every(({ isGone }) => isGone)
    ? `${describeMissingCopy(copies)} Repeat the changes that you need, then dismiss this warning.`
    : 'Compare the files, restore those that you need, then dismiss this warning.';
  return {
    message: `${cause}: ${describePaths(summary)}.`,
    evidence: copies.map(({ file, isGone, node }) => ({
      node,
      text: isGone ? `${file} has been deleted.` : `The previous database is saved as ${file}.`,
    })),
    remedy: { text: advice, action: { kind: 'review-set-aside', id }, command: `pvecm set-aside list ${quote(id)}` },
  };
}

/** A read-only node may have missed a dismissal, so it counts only while no writable node reports. */
export function listOpenMerges(reports: readonly Partial<AgentFacts>[]): SetAsideSummary[] {
  const agents = reports.filter(({ setAside }) => setAside !== undefined);
  const writable = agents.filter(({ fileSystem }) => fileSystem?.writability.kind === 'writable');
  const summaries = (writable.length > 0 ? writable : agents).flatMap(({ setAside }) => setAside ?? []);
  return [...new Map(summaries.map((summary) => [summary.id, summary])).values()];
}

export const SET_ASIDE: Fault = {
  id: 'set-aside',
  check: 'configuration',
  needs: ['agent'],
  severity: 'warning',
  impact: 'advice',
  explanation: 'Two partitions have both changed /etc/pve, and the merge has kept the changes of only one.',
  fixSummary:
    'Click *Review files…*, restore the files that you need, and dismiss the warning. See [Set-aside changes](file-system.md#set-aside-changes).',
  find: (_hosts, { nodes }) => listOpenMerges(nodes.flatMap((node) => agentOf(node) ?? [])).map(describeSetAside),
};
