/** The end of a cluster: every node becomes a host of its own. */
import * as z from 'zod/mini';
import { nodeName, type KindWords } from './kind-words.ts';

export const dissolution = z.object({ kind: z.literal('dissolution'), leaving: z.array(nodeName) });

export const DISSOLUTION_WORDS: KindWords<z.infer<typeof dissolution>> = (_change, { author, startedOn }) => ({
  title: 'the dissolution of the cluster',
  underWay: `${author} is dissolving the cluster (started on ${startedOn})`,
  task: { kind: 'dissolve', title: 'Make all nodes standalone' },
  rolledBack: 'The cluster was not dissolved.',
});
