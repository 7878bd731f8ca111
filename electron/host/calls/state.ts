/** The calls about the app itself: its state, its operations, its events and the log of tasks. */
import * as z from 'zod';
import type { OperationKind } from '../api.ts';
import { checkGate } from '../drivers/check-gate.ts';
import { findTasks } from '../task-log/find-tasks.ts';
import type { Calls } from './call.ts';
import { id, TOO_LONG } from './schemas.ts';

export const stateCalls = {
  watch: {
    input: z.tuple([z.enum(['visible', 'hidden']).optional()]),
    permission: 'always',
    run: (context) => context.snapshot(),
  },
  eventLog: {
    input: z.tuple([]),
    permission: 'always',
    run: (context) => context.events(),
  },
  tasks: {
    input: z.tuple([
      z.object({
        text: z.string().max(1000, TOO_LONG).optional(),
        beforeMs: z.number().optional(),
        sinceMs: z.number().optional(),
        most: z.number().int().min(1).max(200),
      }),
      id.optional(),
    ]),
    permission: 'always',
    run: ({ fleet, ownTasks }, query, clusterId) =>
      findTasks(fleet, ownTasks, query, clusterId === undefined ? null : fleet.cluster(clusterId)),
  },
} satisfies Partial<Calls>;

/** The operations that change the cluster and can be repeated. */
const GATED_KINDS = new Set<OperationKind>([
  'join',
  'remove-node',
  'add-qdevice',
  'remove-qdevice',
  'live-change',
  'move-engine',
]);

/** The calls about operations that have been started. */
export const operationCalls = {
  cancel: {
    input: z.tuple([id]),
    permission: 'always',
    run: ({ operations }, operation) => operations.cancel(operation),
  },
  retry: {
    input: z.tuple([id]),
    permission: 'retry',
    run: async ({ fleet, operations }, operation) => {
      const view = operations.views().find((known) => known.id === operation);
      if (view?.canRetry === true && view.clusterId !== null && GATED_KINDS.has(view.kind)) {
        const { members } = fleet.cluster(view.clusterId);
        const hostIds = view.kind === 'remove-node' ? view.hostIds : [];
        const leaving = members.flatMap(({ hostId, nodeId }) => (hostIds.includes(hostId ?? '') ? nodeId : []));
        await checkGate(fleet, view.clusterId, 'start', leaving);
      }
      return { operation: operations.retry(operation) };
    },
  },
} satisfies Partial<Calls>;
