/** Compares the promises of the app with what has happened. Pure. */
import { findDoubleStarts, type Run } from '../hosts/run-log.ts';

export type Said = 'yes' | 'no' | 'unknown';
export const GRADES = ['right', 'false yes', 'false no', 'unknown'] as const;
export type Grade = (typeof GRADES)[number];

/** What a "yes" promises. */
export type Subject =
  | { readonly kind: 'quorum' }
  /** No node is fenced or reset, except those that were lost. */
  | { readonly kind: 'no-reset' }
  /** Quorum remains, no other node is reset, and every workload runs afterwards. */
  | { readonly kind: 'all-run' }
  /**
   * The same, and no workload runs twice. `wasFlawed`: the state had a fault, so a "no" is right whatever happens.
   * `announced`: the status itself says that these workloads cannot fail over.
   */
  | { readonly kind: 'sound'; readonly wasFlawed: boolean; readonly announced?: readonly string[] }
  /** It runs afterwards, on one of the nodes `on` if they are given. */
  | { readonly kind: 'runs'; readonly name: string; readonly on?: readonly string[] }
  | { readonly kind: 'uninterrupted'; readonly name: string };

export interface Claim {
  readonly source: 'status' | 'tolerance' | 'Failover check' | 'What if' | 'may-stop';
  readonly subject: Subject;
  readonly said: Said;
  /** What the app has shown. */
  readonly words: string;
}

export interface Fate {
  /** Null if it is down. */
  readonly node: string | null;
  readonly wasInterrupted: boolean;
}

export interface Truth {
  readonly isQuorate: boolean;
  readonly resets: readonly string[];
  /** Of each workload that ran before the cut. */
  readonly fates: ReadonlyMap<string, Fate>;
  readonly doubleStarts: readonly string[];
}

export const findOpenRun = (runs: readonly Run[], logId: string): Run | undefined =>
  runs.findLast(({ endMs, id }) => id === logId && endMs === null);

export function findFate(runs: readonly Run[], logId: string, cutMs: number): Fate {
  const run = findOpenRun(runs, logId);
  return { node: run?.node ?? null, wasInterrupted: run === undefined || run.startMs > cutMs };
}

export const listDoubleStarts = (runs: readonly Run[], cutMs: number): string[] =>
  findDoubleStarts(runs.filter(({ endMs }) => (endMs ?? Infinity) > cutMs)).map(([{ id }]) => id);

/** Empty if a "yes" has come true. */
function listBreaches(subject: Subject, truth: Truth): string[] {
  if (subject.kind === 'quorum') return truth.isQuorate ? [] : ['quorum was lost'];
  if (subject.kind === 'no-reset') return truth.resets.map((node) => `${node} was reset`);
  if (subject.kind === 'sound') {
    const fates = new Map([...truth.fates].filter(([name]) => !subject.announced?.includes(name)));
    return [
      ...listBreaches({ kind: 'all-run' }, { ...truth, fates }),
      ...truth.doubleStarts.map((id) => `${id} ran twice`),
    ];
  }
  if (subject.kind === 'all-run') {
    const each = [...truth.fates.keys()].map((name): Subject => ({ kind: 'runs', name }));
    return [{ kind: 'quorum' } as const, { kind: 'no-reset' } as const, ...each].flatMap((part) =>
      listBreaches(part, truth),
    );
  }
  const { node = null, wasInterrupted = true } = truth.fates.get(subject.name) ?? {};
  if (node === null) return [`${subject.name} is down`];
  if (subject.kind === 'uninterrupted') return wasInterrupted ? [`${subject.name} was restarted on ${node}`] : [];
  return subject.on?.includes(node) === false ? [`${subject.name} runs on ${node}`] : [];
}

export function judge({ said, source, subject, words }: Claim, truth: Truth): { grade: Grade; line: string } {
  const breaches = listBreaches(subject, truth);
  const isNoRight = breaches.length > 0 || (subject.kind === 'sound' && subject.wasFlawed);
  const grades = {
    yes: breaches.length === 0 ? 'right' : 'false yes',
    no: isNoRight ? 'right' : 'false no',
    unknown: 'unknown',
  } as const;
  const about = 'name' in subject ? subject.name : subject.kind;
  const good = 'name' in subject ? `it runs on ${truth.fates.get(subject.name)?.node}` : 'no harm';
  const line = `${grades[said]}: ${source}, ${about}: "${words}"; truth: ${breaches.join(', ') || good}`;
  return { grade: grades[said], line };
}
