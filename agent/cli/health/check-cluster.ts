/** The health check as a command makes it. */
import { reportFault } from '../../core/health/faults/fault.ts';
import { AGENT_VERSION, reportOtherAgents } from '../../core/health/faults/agent-version.ts';
import { haState } from '../../changes/ha/state.ts';
import { answerFor } from '../../core/health/checks/answers.ts';
import { checkUp, listNews, withFindings, type Checkup } from '../../core/health/full-check/checkup.ts';
import { listSetupGaps } from '../../core/health/full-check/ha-setup.ts';
import { assessCluster, assessReports } from '../../core/health/cluster/assess.ts';
import type { ClusterFacts } from '../../core/health/cluster/facts.ts';
import { withEntry } from '../../core/health/faults/catalogue.ts';
import { loginsRefused } from '../../core/health/faults/ssh.ts';
import { NODE_FENCED } from '../../core/health/faults/fenced-nodes.ts';
import type { Finding } from '../../core/health/finding.ts';
import { verdictOf, type Verdict } from '../../core/health/verdict.ts';
import { keepCheckup } from '../../inspect/full-check/last-checkup.ts';
import type { Node } from '../../node/node.ts';
import { within } from '../../os/wait.ts';
import { err, messageOf, ok, type Result } from '../../core/result.ts';
import type { NodeState } from '../pvecm-context.ts';
import { observeNodes } from './observe-nodes.ts';

const HA_MS = 30_000;

export interface CommandCheckup extends Checkup {
  /** The status of the cluster, as the app has it. Missing if no node belongs to a cluster. */
  readonly status?: Pick<Verdict, 'headline' | 'label' | 'level'>;
}

export async function checkCluster(node: Node, state: NodeState): Promise<CommandCheckup> {
  const observed = await observeNodes(node, state, true);
  const { acknowledged, asked, examined, hosts, local, own, refusing } = observed;
  // This command logs in as the nodes do, so a refusal here is one for all of them.
  const refused = asked.flatMap(({ name }) => (refusing.has(name) ? withEntry(loginsRefused(name)) : []));
  const others = examined.flatMap(({ name, otherVersion }) => (otherVersion ? { ...otherVersion, name } : []));
  const versions = reportOtherAgents(others).map((found) => reportFault(AGENT_VERSION, found));
  const checkup = withFindings(checkUp({ hosts, acknowledged }, asked), [...refused, ...versions]);
  const reported = assessReports([own, ...examined.flatMap(({ report }) => (report === own ? [] : (report ?? [])))]);
  const hasHa = local?.observation.pacemaker.state === 'known' && local.observation.treeHang?.state !== 'known';
  const ha = hasHa ? await examineHa(node, reported.facts.cluster) : ok([]);
  const gaps = ha.ok ? ha.value : [];
  const verdict = rateCluster(observed, [...refused, ...versions, ...gaps]);
  const hasPassed = verdict?.unverified.length === 0 && verdict.checks.every(({ answer }) => answer !== 'no');
  await keepCheckup(node, [...listNews(checkup, reported.allFindings), ...gaps], hasPassed);
  const unchecked = ha.ok ? [] : [{ check: 'the HA state', node: node.hostname, reason: ha.error }];
  return {
    ...withFencingAsNote(withFindings(checkup, gaps)),
    unchecked: [...checkup.unchecked, ...unchecked],
    ...(verdict && { status: { level: verdict.level, label: verdict.label, headline: verdict.headline } }),
  };
}

function rateCluster(observed: Awaited<ReturnType<typeof observeNodes>>, more: readonly Finding[]): Verdict | null {
  const assessment = assessCluster(observed);
  if (assessment === null) return null;
  const { facts, verdict } = assessment;
  const reached = observed.examined.flatMap((node) => (node === observed.local ? [] : node.name));
  const checks = verdict.checks.map((check) => {
    if (check.id !== 'management') return check;
    // This node has just logged in to the nodes that have answered. They may have had no other login to test them.
    const results = check.results.flatMap((result) => {
      if (result.answer !== 'unknown' || result.message !== undefined) return result;
      const { no = [], yes = [] } = Object.groupBy(result.subjects, (name) => (reached.includes(name) ? 'yes' : 'no'));
      return [...answerFor(check.id, 'yes', yes), ...answerFor(check.id, 'unknown', no)];
    });
    return { ...check, results };
  });
  return verdictOf(facts.cluster, checks, [...verdict.causes, ...more]);
}

/** A past fencing has never changed the exit code of `pvecm doctor`, and timers depend on that. */
function withFencingAsNote(checkup: Checkup): Checkup {
  const findings = checkup.findings.map((found): Finding =>
    found.id === NODE_FENCED.id ? { ...found, severity: 'info' } : found,
  );
  return withFindings(
    { ...checkup, findings: [], verdict: checkup.silent.length > 0 ? 'incomplete' : 'healthy' },
    findings,
  );
}

async function examineHa(node: Node, cluster: ClusterFacts): Promise<Result<Finding[], string>> {
  try {
    const ha = await within(haState(node), HA_MS, `no response within ${HA_MS / 1000} s`);
    return ok(listSetupGaps(ha, cluster));
  } catch (error) {
    return err(messageOf(error));
  }
}
