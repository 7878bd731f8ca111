/** The calls that start and end the demo. Those of the lab play failures on it. */
import { z } from 'zod';
import type { Calls } from './call.ts';
import { link, nodeName } from './schemas.ts';

export const demoCalls = {
  startDemo: {
    input: z.tuple([]),
    permission: 'always',
    run: ({ fleet }) => fleet.startDemo(),
  },
  leaveDemo: {
    input: z.tuple([]),
    permission: 'always',
    run: ({ fleet }) => fleet.leaveDemo(),
  },
  labCutLink: {
    input: z.tuple([nodeName, link]),
    permission: 'always',
    run: ({ fleet }, name, number) =>
      fleet.withLab((lab) => lab.cutLink?.(name, number) ?? Promise.reject(new Error('The demo does not run.'))),
  },
} satisfies Partial<Calls>;
