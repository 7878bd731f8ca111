/** A finding is the result of a rule over the facts. The app and the commands have no other type for it. */

/** The worst first. `error`: something does not work, or must not be done now. `warning`: it works, at a risk or a cost. */
export const SEVERITIES = ['error', 'warning', 'info'] as const;
export type Severity = (typeof SEVERITIES)[number];

/** An observation that a finding rests on: a value that was read or measured, or a line of a log. */
export interface Evidence {
  /** The name of the node on which it was seen. */
  readonly node: string;
  readonly text: string;
}

/** A remedy that the app can carry out with one click. */
export type Action =
  | { readonly kind: 'bring-back' | 'recover-guests'; readonly nodeId: number; readonly name: string }
  | { readonly kind: 'review-set-aside'; readonly id: string }
  /** These open the dialog or the page for it. */
  | { readonly kind: 'add-link' | 'add-witness' | 'edit-conf' };

interface Remedy {
  /** Whole sentences. */
  readonly text: string;
  readonly action?: Action;
  /** A shell command for the node, which is safe to run at any time. */
  readonly command?: string;
}

export interface Finding {
  /** The kind of finding. Programs may rely on it. Several findings may have the same one. */
  readonly id: string;
  readonly severity: Severity;
  /** Whole sentences. */
  readonly message: string;
  /** The same as one clause without a full stop, where a headline or a line of a log needs it. */
  readonly summary?: string;
  /** The names of the nodes that it is about. Empty when it is about the whole cluster. */
  readonly nodes: readonly string[];
  readonly evidence: readonly Evidence[];
  /** Null when nothing needs to be done, or no remedy is known. */
  readonly remedy: Remedy | null;
}

/** A pure function. A rule whose facts are unknown finds nothing. */
export type Rule<Facts, Found extends Finding = Finding> = (facts: Facts) => readonly Found[];

export interface Details extends Partial<Pick<Finding, 'evidence' | 'nodes' | 'summary'>> {
  readonly remedy?: Remedy | string | null;
}

export function finding(id: string, severity: Severity, message: string, details: Details = {}): Finding {
  const { evidence = [], nodes = [], remedy = null, summary } = details;
  return {
    id,
    severity,
    message,
    ...(summary !== undefined && { summary }),
    nodes,
    evidence,
    remedy: typeof remedy === 'string' ? { text: remedy } : remedy,
  };
}

/** Findings of the same severity keep their order. */
export const worstFirst = <Found extends Finding>(findings: readonly Found[]): Found[] =>
  findings.toSorted((a, b) => SEVERITIES.indexOf(a.severity) - SEVERITIES.indexOf(b.severity));

export const applyRules = <Facts, Found extends Finding>(rules: readonly Rule<Facts, Found>[], facts: Facts): Found[] =>
  worstFirst(rules.flatMap((rule) => rule(facts)));

/** The message and the remedy, for one line of text. */
export const findingText = ({ message, remedy }: Finding): string =>
  remedy === null ? message : `${message} ${remedy.text}`;
