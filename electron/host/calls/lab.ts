/** The calls about the lab and the demo. */
import * as z from 'zod';
import type { Calls } from './call.ts';
import { link, nodeName } from './schemas.ts';

/** Read-only mode allows them, because it does not prevent real failures either. */
export const labCalls = {
  labKill: {
    input: z.tuple([nodeName]),
    permission: 'always',
    run: ({ fleet }, name) => fleet.lab.change((lab) => lab.kill(name)),
  },
  labStart: {
    input: z.tuple([nodeName]),
    permission: 'always',
    run: ({ fleet }, name) => fleet.lab.change((lab) => lab.start(name)),
  },
  labCut: {
    input: z.tuple([z.array(nodeName).min(1, 'Select at least one node.').max(64)]),
    permission: 'always',
    run: ({ fleet }, names) => fleet.lab.change((lab) => lab.cut(names)),
  },
  labHeal: {
    input: z.tuple([]),
    permission: 'always',
    run: ({ fleet }) => fleet.lab.change((lab) => lab.heal()),
  },
} satisfies Partial<Calls>;

/** The calls that start and end the demo. Those of the lab play failures on it. */
export const demoCalls = {
  startDemo: {
    input: z.tuple([z.enum(['agent', 'proxmox']).optional()]),
    permission: 'always',
    run: ({ fleet }, kind) => fleet.lab.startDemo(kind),
  },
  leaveDemo: {
    input: z.tuple([]),
    permission: 'always',
    run: ({ fleet }) => fleet.lab.leaveDemo(),
  },
  labCutLink: {
    input: z.tuple([nodeName, link]),
    permission: 'always',
    run: ({ fleet }, name, number) =>
      fleet.lab.change((lab) => lab.cutLink?.(name, number) ?? Promise.reject(new Error('The demo is not running.'))),
  },
  labReplaceKey: {
    input: z.tuple([nodeName]),
    permission: 'always',
    run: ({ fleet }, name) =>
      fleet.lab.change((lab) => lab.replaceKey?.(name) ?? Promise.reject(new Error('The demo is not running.'))),
  },
} satisfies Partial<Calls>;
