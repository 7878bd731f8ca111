/** The calls about the lab: the failures that a user plays. */
import { z } from 'zod';
import type { Calls } from './call.ts';
import { nodeName } from './schemas.ts';

/** Read-only mode allows them, because it does not prevent real failures either. */
export const labCalls = {
  labKill: {
    input: z.tuple([nodeName]),
    permission: 'always',
    run: ({ fleet }, name) => fleet.withLab((lab) => lab.kill(name)),
  },
  labStart: {
    input: z.tuple([nodeName]),
    permission: 'always',
    run: ({ fleet }, name) => fleet.withLab((lab) => lab.start(name)),
  },
  labCut: {
    input: z.tuple([z.array(nodeName).min(1, 'Name at least one node.').max(64)]),
    permission: 'always',
    run: ({ fleet }, names) => fleet.withLab((lab) => lab.cut(names)),
  },
  labHeal: {
    input: z.tuple([]),
    permission: 'always',
    run: ({ fleet }) => fleet.withLab((lab) => lab.heal()),
  },
} satisfies Partial<Calls>;
