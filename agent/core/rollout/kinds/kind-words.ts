/** The sentences with which each kind of rollout describes itself to people. */
import * as z from 'zod/mini';

export const nodeName = z.object({ nodeId: z.number(), name: z.string() });
export type NamedNode = z.infer<typeof nodeName>;

/** Facts of the record besides the change. */
interface AboutRollout {
  readonly author: string;
  readonly startedOn: string;
  /** The nodes whose arrival ends it. */
  readonly joining: readonly NamedNode[];
}

export type KindWords<Change> = (
  change: Change,
  about: AboutRollout,
) => {
  /** The beginning of a sentence: "the new cluster key". */
  readonly title: string;
  /** For whoever has to wait for its end. */
  readonly underWay: string;
  /** Its entry in the log of tasks. */
  readonly task: { readonly kind: string; readonly title: string; readonly leaving?: string[] };
  /** When every node has rolled back. */
  readonly rolledBack: string;
};
