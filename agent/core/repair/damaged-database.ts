/** Replaces a damaged config.db of our agent, on which pmxcfs does not start. */
import { valueOf } from '../health/observation/observation.ts';
import { quote } from '../shell-word.ts';
import type { ClusterEvidence } from './evidence.ts';
import { isRunning, nameOf } from './host.ts';
import type { RepairCause } from './plan-types.ts';
import { correctionOn } from './roster.ts';
import { stepOn, type Draft } from './step.ts';

const NO_SOURCE =
  'No reachable node has a working database. If none comes online, /etc/pve will be empty: run the repair again to restore the newest backup.';

/**
 * The node starts with an empty database, and the damaged one is kept beside it. That loses nothing: such a node cannot make /etc/pve
 * writable while a node that may have the files is absent (replica/agreement.ts).
 */
export function withDamagedDatabases(plan: Draft, evidence: ClusterEvidence): Draft {
  const damaged = evidence.hosts.flatMap((node) => {
    const reported = valueOf(node.observation.agent)?.findings.find(({ id }) => id === 'database-damaged');
    const damage = reported?.message ?? node.agent?.damage;
    return damage === undefined ? [] : { name: nameOf(node), node, damage };
  });
  if (damaged.length === 0) return plan;
  const names = damaged.map(({ name }) => name);
  const details = damaged.map(({ damage, name }) => `${name}: ${damage}`);
  const found = correctionOn('database-damaged', damaged, 'Reset the database on', details);
  const isSymptom = ({ kind, nodes }: RepairCause): boolean =>
    kind === 'service-stopped' && nodes.every((name) => names.includes(name));
  const causes = [...found, ...plan.causes.filter((other) => !isSymptom(other))];
  if (plan.steps.length === 0) return { ...plan, causes };
  const agent = quote(evidence.agentProgram);
  const command = `${agent} service stop pmxcfs && ${agent} pmxcfs restore --from-cluster > /dev/null`;
  const title = 'Set the damaged database aside, so that the node resynchronizes from the others';
  const resets = damaged.map((host) => stepOn(host, { kind: 'reset-database' }, title, command));
  const firstStart = plan.steps.findIndex(({ action }) => action.kind === 'start');
  const steps = plan.steps.toSpliced(Math.max(0, firstStart), 0, ...resets);
  const hasSource = evidence.hosts.some((node) => isRunning(node, 'pmxcfs'));
  return { ...plan, causes, steps, warnings: [...plan.warnings, ...(hasSource ? [] : [NO_SOURCE])] };
}
