/** Restarts the rollback timers that have stopped, so that their trial can end. */
import { listed } from '../../../../../agent/core/conf/named-node.ts';
import { valueOf } from '../../../../../agent/core/health/observation/observation.ts';
import { hasStoppedTimer } from '../../../../../agent/core/health/observation/stopped-timer.ts';
import { isFinished } from '../../../../../agent/core/health/observation/trial-state.ts';
import type { Fleet } from '../../../fleet/fleet.ts';
import { onAll } from '../on-nodes.ts';
import { inspectNodes, type SurveyedNode } from '../survey.ts';
import { until } from '../wait.ts';
import { sortedNodeNames } from './file-state.ts';

/** A rollback may restart Corosync and Pacemaker. */
const FINISH_MS = 300_000;

/** An open trial is rolled back by that. Resolves to the nodes whose timer had stopped. */
export async function restartStoppedTimers(nodes: readonly SurveyedNode[], by: string): Promise<SurveyedNode[]> {
  const stopped = nodes.filter(({ facts }) => hasStoppedTimer(facts.observation));
  await onAll(stopped, ({ facts, host }) =>
    host.restartTimer(valueOf(facts.observation.trial)?.meta.id ?? '', `${by} rolled it back.`),
  );
  return stopped;
}

/** Finishes a trial of corosync.conf or the firewall whose timers stopped after it was decided. Resolves to their reports. */
export async function finishStoppedTrial(fleet: Fleet, clusterId: string, by: string): Promise<string> {
  const nodes = await inspectNodes(fleet.adoptedMembers(clusterId));
  const stopped = await restartStoppedTimers(
    nodes.filter(({ facts }) => valueOf(facts.observation.trial)?.decided !== 'open'),
    by,
  );
  if (stopped.length === 0) throw new Error('No rollback timer is stopped any more.');
  let reports: string[] = [];
  await until(FINISH_MS, async () => {
    const seen = await inspectNodes(stopped.map(({ link }) => link));
    reports = seen.flatMap(
      ({
        facts: {
          observation: { trial },
        },
        name,
      }) => (trial.state === 'known' ? `${name}: ${trial.value.outcome}` : []),
    );
    const busy = seen.filter(
      ({
        facts: {
          observation: { trial },
        },
      }) => trial.state === 'known' && !isFinished(trial.value),
    );
    return busy.length === 0
      ? null
      : `The rollback timer was restarted, but has not finished on ${listed(sortedNodeNames(busy))}`;
  });
  return [`The rollback timer has finished on ${listed(sortedNodeNames(stopped))}.`, ...reports].join(' ');
}
