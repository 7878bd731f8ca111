/** The calls that shut a whole cluster down, and start it again. */
import * as z from 'zod';
import { beginShutdown, planShutdown } from '../drivers/shutdown/begin.ts';
import { starts, type Calls } from './call.ts';
import { id } from './schemas.ts';

const LIMIT = 'The time limit must be a whole number from 10 to 7200 seconds.';
const request = z.object({ killAfterS: z.number().int(LIMIT).min(10, LIMIT).max(7200, LIMIT).nullable() });

/** A cluster that is off has no ID, so `Shutdowns` checks the read-only mode of its hosts itself. */
export const shutdownCalls = {
  planShutdown: { input: z.tuple([id, request]), permission: 'always', run: planShutdown },
  shutDownCluster: { input: z.tuple([id, request]), permission: 'shut-down-cluster', run: starts(beginShutdown) },
  shutdowns: { input: z.tuple([]), permission: 'always', run: ({ shutdowns }) => shutdowns.read() },
  startCluster: {
    input: z.tuple([id]),
    permission: 'start-cluster',
    run: ({ shutdowns }, own) => shutdowns.start(own),
  },
  answerShutdown: {
    input: z.tuple([
      id,
      z.enum(['cancel', 'force', 'skip-nodes', 'skip-storage', 'join-nodes', 'force-quorum', 'dismiss']),
    ]),
    permission: (_shutdownId, answer) => (answer === 'dismiss' ? null : { action: 'start-cluster' }),
    run: ({ shutdowns }, own, answer) => shutdowns.answer(own, answer),
  },
} satisfies Partial<Calls>;
