/** The mark by which an operation of the app announces itself on the nodes, so that every computer knows of it. Pure. */

/** The faults that an operation causes on purpose. */
export type Expectation =
  /** Without a node, the link fails on all nodes. */
  | { readonly kind: 'link'; readonly link: number; readonly node: string | null }
  | { readonly kind: 'qdevice' }
  /** `workloads` fail over from this node. */
  | { readonly kind: 'node'; readonly node: string; readonly workloads: readonly string[] }
  /** `nodes` take part. `message` is a sentence on the progress. */
  | {
      readonly kind: 'shutdown';
      readonly phase: 'stopping' | 'off' | 'starting';
      readonly nodes: readonly string[];
      readonly message: string;
    };

export interface OperationMark {
  readonly id: string;
  readonly kind: string;
  readonly title: string;
  /** The person who has started it: `ann@laptop`. */
  readonly author: string;
  /** Its temporary effects on all nodes (`ChangeEffect`). A newer app may name others. */
  readonly effects: readonly string[];
  /** The names of the nodes that it changes, which may be absent meanwhile. */
  readonly nodes: readonly string[];
  readonly expects?: Expectation | undefined;
  /** A repair may start beside it. */
  readonly admitsRepair?: true | undefined;
  /** The process that makes this assessment runs the operation. The nodes do not store this field. */
  readonly isOwn?: true;
}

/** Every operation admits a repair after this time. */
export const ADMITS_REPAIR_AFTER_MINUTES = 10;

export const describeOperation = ({ author, title }: Pick<OperationMark, 'author' | 'title'>): string =>
  `"${title}" is in progress, started by ${author}.`;

/** Returns the reason why another change must wait for this operation, or null if it need not. */
export function whyOperationRefuses(mark: OperationMark, isEmergency = false): string | null {
  if (isEmergency && mark.admitsRepair === true) return null;
  const advice = isEmergency
    ? `A repair can start when it has ended, or ${ADMITS_REPAIR_AFTER_MINUTES} minutes after it began.`
    : 'Wait until it has ended.';
  return `${describeOperation(mark)} ${advice}`;
}
