/** A topic of the consequences judges one file. consequences.ts compares its judgements of two. */
import type { Change } from '../difference.ts';
import type { ConfFacts } from '../facts.ts';
import type { ConfDocument } from '../syntax.ts';

export interface Judgement {
  /** A few words. */
  readonly words: string;
  /** The value with the faults that the cluster has now; missing when they make no difference. */
  readonly now?: { readonly words: string; readonly cause: string } | undefined;
  /** One failure would stop the cluster or cut off a node, by design or because of the present faults. */
  readonly isSinglePointOfFailure?: boolean;
  /** The value has a catch that `detail` names, so it never counts as an improvement. */
  readonly isUnsafe?: boolean;
  /** One more sentence. */
  readonly detail: string | null;
  /** The line that decides it, where no change of the draft does. */
  readonly line: number | null;
}

export interface Topic<Judged extends Judgement> {
  readonly topic: 'nodes' | 'links' | 'votes' | 'outage' | 'security';
  readonly title: string;
  judge(document: ConfDocument, facts: ConfFacts): Judged;
  /** The warning when `after` is worse than `before`; otherwise null. */
  harm(before: Judged, after: Judged): { readonly message: string; readonly why: string } | null;
  /** Can this change alter the judgement? */
  concerns(change: Change): boolean;
}
