/** Assesses a report or a post without an app, which is fast enough for hundreds of texts. */
import { assessCluster } from '../../../agent/core/health/cluster/assess.ts';
import { remedyText, withEffects } from '../../../agent/core/health/finding.ts';
import { listProblems } from '../../../agent/core/health/presenter/problems.ts';
import { readExcerpts } from '../../../agent/core/intake/reports.ts';
import { observeExcerpts } from '../../../agent/core/read-host/partial/observe-excerpts.ts';

/** A text that is refused has no findings. `faults` leaves out the notes and the requests for more output. */
export function assessText(text: string) {
  const observed = observeExcerpts(readExcerpts([{ name: 'sent', text }]), 1e12);
  const { hosts = [], notes = [] } = observed.ok ? observed.value : {};
  const byCluster = Map.groupBy(hosts, ({ observation: { configured } }) =>
    configured.state === 'known' ? configured.value.members.map(({ nodeId }) => nodeId).join() : '',
  );
  const all = [...byCluster.values()].flatMap(
    (own) =>
      assessCluster({ hosts: own.map(({ name, observation }) => ({ id: name, isLive: true, observation })) }) ?? [],
  );
  const findings = all.flatMap(({ verdict }) => verdict.causes.flatMap(withEffects));
  const members = all.flatMap(({ facts }) => facts.cluster.nodes.map(({ name, status }) => ({ name, ...status })));
  const problems = all
    .flatMap(({ facts, verdict }) => listProblems({ facts: facts.cluster, health: verdict }))
    .filter(({ tone }) => tone !== 'quiet');
  return {
    refusal: observed.ok ? null : observed.error,
    notes: notes.join(' '),
    members,
    nodes: members.map(({ name, state }) => `${name} ${state}`).join(', '),
    headline: all[0]?.verdict.headline ?? '',
    passed: all.flatMap(({ verdict }) => verdict.checks.flatMap(({ answer, id }) => (answer === 'yes' ? id : []))),
    faults: findings.filter(({ impact, severity }) => severity !== 'info' && impact !== 'unknown'),
    outages: all.flatMap(({ verdict }) => verdict.outages),
    printed: findings.flatMap(({ printed = [] }) => printed.map((line) => line.text)),
    /** The words of the tools that the user sees. */
    quotes: problems.flatMap(({ quotes }) => quotes.map((quote) => quote.text)),
    /** Our own words that the user sees. */
    sentences: problems.flatMap(({ cause, effects, finding: { remedy } }) => [
      cause,
      ...effects,
      ...(remedy === null ? [] : [remedyText(remedy)]),
    ]),
  };
}

export type Answer = ReturnType<typeof assessText>;
