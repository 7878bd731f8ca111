/** Asks crm_simulate(8) what Pacemaker would do if nodes failed. It works on a copy of the CIB, and changes nothing. Pure. */
import { listed } from '../conf/named-node.ts';
import { describeObstacles } from '../health/checks/pacemaker-words.ts';
import type { Effect, FailureForecast, NodeLoss } from '../health/failure-forecast.ts';
import { CRM_MON, readTransition, withCibCopy } from './scheduler.ts';
import { readPacemakerStatus } from './status.ts';
import { diagnose, type Scene } from '../health/pacemaker/why-stopped.ts';
import {
  applyTransition,
  isService,
  listWorkloads,
  withGuestNodes,
  type Outcome,
  type Workload,
} from '../health/pacemaker/workloads.ts';

/**
 * The script for root's shell on a node. It prints nothing where no Pacemaker runs, and otherwise the status, a form feed and the
 * transition. Pacemaker may have other names for the nodes than corosync.conf, so they are found by their ids.
 */
// shellcheck allow SC2154 CIB_file: withCibCopy sets it.
export const failureScript = ({ isQuorate, lost }: NodeLoss): string =>
  `PATH=$PATH:/usr/sbin:/sbin
command -v crm_simulate >/dev/null || exit 0
timeout -k 1 5 cibadmin --query --scope crm_config >/dev/null 2>&1 || exit 0
${withCibCopy(`status=$(${CRM_MON}) || exit
printf '%s\\n\\f' "$status"
for name in $(printf '%s\\n' "$status" | sed -nE 's/.*<node name="([^"]*)" id="(${lost.map(({ nodeId }) => nodeId).join('|') || 0})" online=.*/\\1/p'); do
  set -- "$@" --node-fail "$name"
done
# crm_simulate 2.1 ignores its option --quorum unless a node changes too.
sed -i 's/ have-quorum="[^"]*"/ have-quorum="${Number(isQuorate)}"/' "$CIB_file"
timeout -k 1 20 crm_simulate --xml-file "$CIB_file" --run "$@" && echo '= done'`)} 2>/dev/null || echo failed`;

function compare({ id: name, ...before }: Workload, after: Outcome): Effect[] {
  const gained = after.nodes.filter((node) => !before.nodes.includes(node));
  const promoted = after.promotedOn.filter((node) => !before.promotedOn.includes(node));
  if (after.nodes.length === 0) return [{ name, fate: 'stops', to: [] }];
  if (promoted.length > 0) return [{ name, fate: 'promoted', to: promoted }];
  if (before.promotedOn.length > 0 && after.promotedOn.length === 0) return [{ name, fate: 'demoted', to: [] }];
  if (gained.length > 0) return [{ name, fate: 'moves', to: gained }];
  return after.startedOn.length > 0 ? [{ name, fate: 'restarts', to: after.startedOn }] : [];
}

function explainStop(scene: Scene, workload: Workload): Pick<Effect, 'reason'> {
  const { reason } = diagnose(scene, workload);
  const clause = reason.kind === 'placement' && reason.isComplete ? describeObstacles(reason.obstacles) : '';
  if (reason.kind === 'unmanaged') return { reason: 'Pacemaker does not manage it.' };
  return clause === '' ? {} : { reason: `No other node takes it: ${clause}.` };
}

/**
 * Null where no Pacemaker runs. Throws when crm_simulate has given no result. `unfenceable`: the ids of the nodes that Pacemaker cannot
 * fence. The simulation takes every fencing for a success, but the real recovery would wait for it.
 */
export function readFailureForecast(
  printed: string,
  loss: NodeLoss,
  unfenceable: readonly number[],
): FailureForecast | null {
  if (printed.trim() === '') return null;
  const [first = '', second = ''] = printed.split('\f');
  if (!/^= done$/m.test(second)) throw new Error('"crm_simulate" returned no result');
  const status = readPacemakerStatus(first);
  const transition = readTransition(second);
  const failed = status.nodes.filter(({ nodeId }) => loss.lost.some((node) => node.nodeId === nodeId));
  const names = failed.map(({ name }) => name);
  const stuck = failed.flatMap(({ name, nodeId }) =>
    transition.fenced.includes(name) && unfenceable.includes(nodeId ?? 0) ? name : [],
  );
  const lost = withGuestNodes(status, names);
  const isStuck = ({ nodes }: Workload): boolean => stuck.length > 0 && nodes.some((node) => lost.includes(node));
  const placeOf = (workload: Workload): Outcome =>
    applyTransition(workload, isStuck(workload) ? { actions: [], fenced: [] } : transition, lost);
  const workloads = listWorkloads(status);
  const scene = { status, workloads, constraints: undefined, lost: names, placeOf };
  const effects = workloads
    .filter((workload) => isService(workload) && workload.nodes.length > 0)
    .flatMap((workload) =>
      compare(workload, placeOf(workload)).map((effect): Effect => {
        if (effect.to.length > 0 || !loss.isQuorate) return effect;
        const reason = `Pacemaker cannot fence ${listed(stuck)}, so it does not recover the resource.`;
        return { ...effect, ...(isStuck(workload) ? { reason } : explainStop(scene, workload)) };
      }),
    );
  const assumed = transition.fenced.filter((node) => !stuck.includes(node));
  const assumption = assumed.length === 0 ? '' : ` It assumes that the fencing of ${assumed.join(', ')} succeeds.`;
  return { effects, basis: `Predicted by crm_simulate.${assumption}` };
}
