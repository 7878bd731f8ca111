/** Finds the recent fencings that this node knows of. `pvecm status` must answer quickly, so it asks no other node. */
import { assessCluster } from '../../core/health/cluster/assess.ts';
import { NODE_FENCED } from '../../core/health/faults/fenced-nodes.ts';
import type { Finding } from '../../core/health/finding.ts';
import { observeAgent, type AgentReport } from '../../core/health/observation/from-agent.ts';
import { known, knownOrAbsent } from '../../core/health/observation/observation.ts';
import { CRM_MON } from '../../core/pacemaker/scheduler.ts';
import { readPacemakerStatus } from '../../core/pacemaker/status.ts';
import { BOOTS_SHELL, readBoots } from '../../core/read-host/observation/boots.ts';
import { FENCING_LOG_SHELL, readFencingLog } from '../../core/read-host/observation/fencing-log.ts';
import { runProgram } from '../../os/run-program.ts';

/** Resolves to null if the script fails. "timeout" also ends the programs that the shell has started. */
const ask = <T>(script: string, read: (text: string) => T): Promise<T | null> =>
  runProgram('timeout', ['-k', '1', '2', 'sh', '-c', script], { cwd: '/' })
    .then(read)
    .catch(() => null);

export async function findOwnFencings(report: AgentReport): Promise<{ hasHa: boolean; findings: Finding[] }> {
  if (report.engine?.engine !== 'corosync') return { hasHa: false, findings: [] };
  const [status, logged, boots] = await Promise.all([
    ask(`pidof pacemakerd >/dev/null || exit 1\n${CRM_MON}`, readPacemakerStatus),
    ask(FENCING_LOG_SHELL, readFencingLog),
    ask(BOOTS_SHELL, readBoots),
  ]);
  const nowMs = Date.now();
  const fencingLog = known([...(status?.fencings ?? []), ...(logged ?? [])], nowMs);
  const observation = { ...observeAgent(report, nowMs), fencingLog, boots: knownOrAbsent(boots, nowMs) };
  const { findings = [] } = assessCluster({ hosts: [{ id: report.hostname, isLive: true, observation }] }) ?? {};
  return { hasHa: status !== null, findings: findings.filter(({ id }) => id === NODE_FENCED.id) };
}
