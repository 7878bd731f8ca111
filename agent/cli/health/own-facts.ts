/** The facts of the cluster as a command has them: from the report of one node, where the app has those of all. */
import { keepOnline, listOtherAgents } from '../../rollout/other-agents.ts';
import { reportFault } from '../../core/health/faults/fault.ts';
import { AGENT_VERSION, reportOtherAgents } from '../../core/health/faults/agent-version.ts';
import { readApplyHealth } from '../../changes/edit-conf/health/apply-health.ts';
import { describeLosses } from '../../core/health/baseline/compare.ts';
import { buildChecks } from '../../core/health/checks/answers.ts';
import { withPassedCheckup } from '../../core/health/checks/evidence-age.ts';
import { runChecks } from '../../core/health/checks/run-checks.ts';
import { loginsRefused } from '../../core/health/faults/ssh.ts';
import { assessReports } from '../../core/health/cluster/assess.ts';
import { TREE_EMPTIED } from '../../core/health/faults/emptied-tree.ts';
import type { ArmedWatchdog, Facts } from '../../core/health/cluster/facts.ts';
import { finding, type Finding } from '../../core/health/finding.ts';
import type { AssessedCluster } from '../../core/health/presenter/shown.ts';
import { verdictOf } from '../../core/health/verdict.ts';
import { lastCheckup, type LastCheckup } from '../../inspect/full-check/last-checkup.ts';
import { readAcknowledged } from '../../node/acknowledged.ts';
import type { Node } from '../../node/node.ts';
import { nodesWithLostLogins } from '../../node/ssh/lost-logins.ts';
import { readStandby } from '../../node/standby.ts';
import { withinOr } from '../../os/wait.ts';
import type { Standby } from '../../rpc/api.ts';
import { diskVersionOf, rejectedConf } from '../../rpc/report.ts';
import type { NodeState } from '../pvecm-context.ts';
import { findOwnFencings } from './own-fencings.ts';

/** `underWay`: the open change of the cluster, from a command that may wait for /etc/pve. */
export function ownReport(node: Node, state: NodeState, underWay: string | null = node.onTrial() && ON_TRIAL) {
  const { findings, status, tree, trouble } = state;
  return {
    hostname: node.hostname,
    engine: status,
    fileSystem: tree,
    services: [],
    localConfigVersion: diskVersionOf(node),
    rejectedConf: rejectedConf(node),
    trouble,
    findings,
    underWay,
    ...(state.setAside !== undefined && { setAside: state.setAside }),
  };
}

export type OwnReport = ReturnType<typeof ownReport>;

export function ownFacts(
  node: Node,
  state: NodeState,
  underWay?: string | null,
  standby: readonly Standby[] = [],
  armedWatchdog: ArmedWatchdog | null = null,
): Facts {
  return assessReports([{ ...ownReport(node, state, underWay), standby, ...(armedWatchdog && { armedWatchdog }) }])
    .facts;
}

/** A pmxcfs that hangs must not hold up `pvecm status`. */
const TREE_MS = 1_000;

const orNone = <T>(read: Promise<readonly T[]>): Promise<readonly T[]> =>
  withinOr(
    read.catch(() => []),
    TREE_MS,
    [],
  );

/** The comparison waits five seconds for the other nodes. */
const COMPARE_MS = 8_000;

/** A finding while a rollback has not restored the health from before its apply. */
async function findApplyLosses(node: Node): Promise<Finding[]> {
  // During a trial the command that keeps it makes the comparison.
  if (node.onTrial() !== null) return [];
  const health = await withinOr(
    readApplyHealth(node).catch(() => null),
    COMPARE_MS,
    null,
  );
  if (health?.stage !== 'rollback' || health.losses.length === 0) return [];
  const message = `The rollback of corosync.conf version ${health.version} is not complete.`;
  return [finding('rollback-incomplete', 'error', message, { detail: describeLosses(health.losses) })];
}

export const readOwnAcknowledged = async (node: Node, state: NodeState) =>
  state.tree === null ? [] : orNone(readAcknowledged(node.tree));

/** The report of a node says nothing about HA, so these checks would otherwise count as not used. */
const UNSEEN_HA = (['workloads', 'recovery'] as const).map(
  (check) => ({ check, answer: 'unknown', subjects: [] }) as const,
);

/**
 * The verdict as this node sees it, with the findings of the last check-up. `refusing` has the findings whose advice `pvecm status`
 * prints: an emptied /etc/pve, the nodes that let no other in, an incomplete rollback, a recent fencing, and agents of
 * another release.
 */
export async function ownVerdict(
  node: Node,
  state: NodeState,
): Promise<AssessedCluster & { checkup: LastCheckup | null; refusing: readonly Finding[] }> {
  const fencingsRead = readOwnAcknowledged(node, state).then((acknowledged) =>
    findOwnFencings({ ...ownReport(node, state), acknowledged }),
  );
  const [checkup, standby, lost, harm, others] =
    state.tree === null
      ? [null, [], [], [], []]
      : await Promise.all([
          lastCheckup(node, state.status),
          orNone(readStandby(node.tree)),
          orNone(nodesWithLostLogins(node.tree)),
          findApplyLosses(node),
          orNone(listOtherAgents(node.tree)),
        ]);
  const facts = ownFacts(node, state, undefined, standby);
  const examined = checkup?.findings ?? [];
  // This node has its own fault in its report.
  const refusing = lost
    .filter((name) => name !== node.hostname && state.status.members.some((one) => one.name === name))
    .filter((name) => !examined.some(({ id, nodes }) => id === 'ssh-refused' && nodes.includes(name)))
    .map(loginsRefused);
  const versions = reportOtherAgents(keepOnline(others, state.status.members)).map((found) =>
    reportFault(AGENT_VERSION, found),
  );
  const { checks, findings } = runChecks(facts);
  const { findings: fencings, hasHa } = await fencingsRead;
  const own = buildChecks([...checks.flatMap(({ results }) => results), ...(hasHa ? UNSEEN_HA : [])], []);
  const known = checkup?.isEvidence === true ? withPassedCheckup(own, checkup.atMs) : own;
  const verdict = verdictOf(facts.cluster, known, [
    ...findings,
    ...refusing,
    ...harm,
    ...examined,
    ...fencings,
    ...versions,
  ]);
  const emptied = findings.filter(({ id }) => id === TREE_EMPTIED.id);
  return {
    facts: facts.cluster,
    health: verdict,
    checkup,
    refusing: [...emptied, ...refusing, ...harm, ...fencings, ...versions],
  };
}

const ON_TRIAL = 'A cluster change is waiting for confirmation. Wait until it is confirmed or rolled back.';
