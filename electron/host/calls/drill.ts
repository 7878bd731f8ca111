/** The calls that plan, start and stop a failure drill, and give its report. */
import * as z from 'zod';
import { drillRequestSchema } from '../../../agent/core/drill/drill.ts';
import { formatDrillReport } from '../../../agent/core/drill/report.ts';
import { gated, starts, type Calls } from './call.ts';
import { id } from './schemas.ts';

const name = z.string().max(255);

export const drillCalls = {
  planDrill: {
    input: z.tuple([id, drillRequestSchema]),
    permission: 'always',
    run: ({ drills }, clusterId, request) => drills.plan(clusterId, request),
  },
  startDrill: {
    input: z.tuple([id, drillRequestSchema, z.object({ clusterName: name, workloads: z.array(name).max(20_000) })]),
    permission: 'drill',
    run: (context, clusterId, request, consent) =>
      gated('start', () => context.drills.start(clusterId, request, consent))(context, clusterId),
  },
  // A drill must end also after the cluster was marked read-only.
  stopDrill: {
    input: z.tuple([id]),
    permission: 'always',
    run: ({ drills }, clusterId) => drills.stop(clusterId),
  },
  drills: {
    input: z.tuple([id]),
    permission: 'always',
    run: ({ drills }, clusterId) => drills.list(clusterId),
  },
  drillReport: {
    input: z.tuple([id, id, z.enum(['html', 'json'])]),
    permission: 'always',
    run: ({ drills }, clusterId, drillId, format) => {
      const report = drills.find(clusterId, drillId);
      return format === 'json' ? `${JSON.stringify(report, null, 2)}\n` : formatDrillReport(report);
    },
  },
  moveBackAfterDrill: {
    input: z.tuple([id, id]),
    permission: 'move-back',
    run: starts(({ drills }, clusterId, drillId) => drills.moveBack(clusterId, drillId)),
  },
} satisfies Partial<Calls>;
