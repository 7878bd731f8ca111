/** Records the health of a cluster before a membership change, and compares it afterwards by the rules of an apply. */
import { compareHealth, describeLosses } from '../../../../../agent/core/health/baseline/compare.ts';
import type { HealthComparison } from '../../../../../agent/core/health/baseline/compare.ts';
import { derivePromises, NO_PROMISES, type Promises } from '../../../../../agent/core/health/baseline/promises.ts';
import type { ClusterSnapshot } from '../../../../../agent/core/health/baseline/snapshot.ts';
import { evidenceTimeouts } from '../../../../../agent/core/health/baseline/timeouts.ts';
import { fullSentence } from '../../../../../agent/core/procedure.ts';
import type { RemoteHost } from '../../../fleet/remote-host.ts';
import { inspectNodes, type Survey, type SurveyedNode } from '../survey.ts';
import { takeSnapshot } from '../trial/health.ts';
import { compareUntilSettled } from '../trial/verify.ts';
import type { HealthGuard } from './procedure.ts';

interface Change {
  /** corosync.conf as the tool will write it. Only its nodes, links, timeouts and QDevice matter. */
  readonly after: string;
  /** The hosts that join. */
  readonly joining?: readonly RemoteHost[];
  /** The keys of the losses that the administrator has confirmed, such as `resource:web`. */
  readonly accepted?: readonly string[];
}

export function guardHealth(
  { nodes, running: before }: Survey,
  { after, joining = [], accepted = [] }: Change,
): HealthGuard {
  const promises = derivePromises(before, after);
  const members = nodes.map(({ link }) => link);
  const staying = nodes.filter(({ nodeId }) => !promises.removedNodes.includes(nodeId));
  const where = staying[0]?.name ?? '';
  const snapshot = (of: readonly SurveyedNode[], depth: 'baseline' | 'proof'): Promise<ClusterSnapshot> =>
    takeSnapshot(of, { depth, before, after, expected: null });
  let baseline: ClusterSnapshot = { nodes: [], ha: null, workloads: null };
  const compare = (links: readonly RemoteHost[], promised: Promises): Promise<HealthComparison> =>
    compareUntilSettled(
      async () => {
        const { losses, rows } = compareHealth(baseline, await snapshot(await inspectNodes(links), 'proof'), promised);
        return { rows, losses: losses.filter(({ key }) => promised === NO_PROMISES || !accepted.includes(key)) };
      },
      evidenceTimeouts(before, after).settleMs,
      true,
    );

  return {
    record: {
      id: 'baseline',
      title: 'Record the cluster health',
      where,
      command: null,
      async run() {
        baseline = await snapshot(nodes, 'baseline');
        if (baseline.nodes.length === 0) throw new Error('No node is responding. Nothing was changed.');
      },
    },
    compare: {
      id: 'health',
      title: 'Compare the cluster health before and after the change',
      where,
      command: null,
      async run({ log }) {
        const { losses, rows } = await compare([...staying.map(({ link }) => link), ...joining], promises);
        for (const row of rows) log(`${row.label}: ${row.before} → ${row.after}`);
        if (losses.length > 0)
          throw new Error(
            `The change was made, but the health check found unexpected problems. ${describeLosses(losses)}`,
          );
      },
    },
    describeAfterUndo: () =>
      compare(members, NO_PROMISES).then(
        ({ losses }) =>
          losses.length === 0
            ? 'The cluster is as healthy as before.'
            : `The cluster is less healthy than before. ${describeLosses(losses)}`,
        (error: unknown) => `The health of the cluster could not be checked: ${fullSentence(error)}`,
      ),
  };
}
