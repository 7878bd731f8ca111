/** Declares the calls with which the page plans, starts, resumes and aborts a rolling update or reboot. */
import * as z from 'zod';
import { requestSchema, resumptionSchema } from '../../../agent/core/rolling/stored.ts';
import type { Calls } from './call.ts';
import { id } from './schemas.ts';

export const rollingCalls = {
  planRolling: {
    input: z.tuple([id, requestSchema]),
    permission: 'always',
    run: ({ rolling }, clusterId, request) => rolling.of(clusterId).plan(clusterId, request),
  },
  beginRolling: {
    input: z.tuple([id, requestSchema]),
    permission: 'begin-rolling',
    run: ({ rolling }, clusterId, request) => rolling.of(clusterId).begin(clusterId, request),
  },
  resumeRolling: {
    input: z.tuple([id, resumptionSchema]),
    permission: 'continue-rolling',
    run: ({ rolling }, clusterId, asked) => rolling.of(clusterId).resume(clusterId, asked),
  },
  abortRolling: {
    input: z.tuple([id]),
    permission: 'end-change',
    run: ({ rolling }, clusterId) => rolling.of(clusterId).abort(clusterId),
  },
  repairAfterRolling: {
    input: z.tuple([id, z.string().max(300)]),
    permission: 'continue-rolling',
    run: ({ rolling }, clusterId, key) => rolling.repair(clusterId, key),
  },
} satisfies Partial<Calls>;
