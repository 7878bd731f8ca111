/** Design advice: a weakness of a valid corosync.conf, with its remedy. It is neither an error nor a warning. */
import type { ConfFacts } from '../facts.ts';
import type { Machine } from '../machines/machine.ts';
import type { Fix } from '../rules/report.ts';

export interface Advice {
  /** Stable name of the rule. */
  readonly rule: string;
  readonly line: number | null;
  readonly message: string;
  readonly why: string;
  /** One or two sentences that say what to do. */
  readonly remedy: string;
  readonly isSinglePointOfFailure: boolean;
  /** The dialogs of the editor that carry out the remedy, the preferred one first. */
  readonly actions: readonly ('add-link' | 'add-node' | 'add-qdevice')[];
  /** An edit of the text that carries out the remedy. */
  readonly fix: Fix | null;
}

/** The result of a rule. */
export interface Weakness extends Omit<Advice, 'actions' | 'fix'>, Partial<Pick<Advice, 'actions' | 'fix'>> {
  /** The advice is left out when one of these rules has reported the same thing as a problem. */
  readonly coveredBy?: readonly string[];
}

export interface DesignFacts extends ConfFacts {
  /** With them the subnets and NICs of the links are known, not guessed. */
  readonly machines?: readonly Machine[];
}
