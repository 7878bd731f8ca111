/** The calls that repair a broken cluster. One planner serves every kind of cluster, so they need no driver. */
import * as z from 'zod';
import { CHECK_IDS } from '../../../agent/core/health/finding.ts';
import { checkAgain } from '../drivers/repair/check-fixes.ts';
import { reviewRepair, startRepair } from '../drivers/repair/run-repair.ts';
import { starts, type Calls } from './call.ts';
import { confText, id } from './schemas.ts';
import type { FindingId } from '../../../agent/core/health/finding-ids.ts';

const request = z.object({
  text: confText.optional(),
  missingNodes: z.enum(['wait', 'temporary', 'permanent']).optional(),
  keepDataOf: z.string().max(255).optional(),
  isSplit: z.boolean().optional(),
  strayNodes: z.enum(['rejoin', 'remove']).optional(),
  fileEdit: z.enum(['undo', 'complete']).optional(),
  fixes: z.record(z.string().max(100_000), z.boolean()).optional(),
  onlyFixes: z.boolean().optional(),
});

const names = z.array(z.string().max(1000)).max(10_000);
const target = z.object({
  // A finding of another release may have an id that this one does not know.
  fault: z
    .string()
    .max(255)
    .transform((fault) => fault as FindingId),
  check: z.union([z.null(), z.enum(CHECK_IDS)]),
  nodes: names,
  subjects: names,
  sources: names,
});

const approval = z.object({
  planId: z.string().regex(/^\d{8}-\d{6}-[0-9a-f]{16}$/, 'This is not a valid repair plan ID.'),
  confirmed: z.array(z.string().max(100_000)).max(1000),
});

export const repairCalls = {
  planRepair: {
    input: z.tuple([id, request]),
    permission: 'always',
    run: reviewRepair,
  },
  repair: {
    input: z.tuple([id, request, approval]),
    permission: 'repair',
    run: starts(startRepair),
  },
  checkAgain: {
    input: z.tuple([id, target]),
    permission: 'always',
    run: checkAgain,
  },
} satisfies Partial<Calls>;
