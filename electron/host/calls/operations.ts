/** The calls about operations that have been started. */
import { z } from 'zod';
import type { Calls } from './call.ts';
import { id } from './schemas.ts';

export const operationCalls = {
  cancel: {
    input: z.tuple([id]),
    permission: 'always',
    run: ({ operations }, operation) => operations.cancel(operation),
  },
  retry: {
    input: z.tuple([id]),
    permission: 'changes',
    run: ({ operations }, operation) => ({ operation: operations.retry(operation) }),
  },
  dismiss: {
    input: z.tuple([id]),
    permission: 'always',
    run: ({ operations }, operation) => operations.dismiss(operation),
  },
} satisfies Partial<Calls>;
