/** Assesses a report or a post without an app, which is fast enough for hundreds of texts. */
import { assessCluster } from '../../../agent/core/health/cluster/assess.ts';
import { withEffects } from '../../../agent/core/health/finding.ts';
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
  return {
    refusal: observed.ok ? null : observed.error,
    notes: notes.join(' '),
    nodes: all
      .flatMap(({ facts }) => facts.cluster.nodes.map(({ name, status }) => `${name} ${status.state}`))
      .join(', '),
    headline: all[0]?.verdict.headline ?? '',
    passed: all.flatMap(({ verdict }) => verdict.checks.flatMap(({ answer, id }) => (answer === 'yes' ? id : []))),
    faults: findings.filter(({ impact, severity }) => severity !== 'info' && impact !== 'unknown'),
  };
}
