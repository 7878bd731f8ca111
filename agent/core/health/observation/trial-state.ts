/** The trial that a host's rollback timer keeps, as the host tells it. Pure. */
import * as z from 'zod/mini';
import { clusterSnapshot } from '../baseline/snapshot.ts';

/** A trial is stored on the node's disk, because a reboot in the middle of it must not make the new file stay. */
export const TRIAL_DIRECTORY = '/var/lib/ringmaster-trial';

const meta = z.object({
  id: z.string().check(z.regex(/^[0-9a-f-]{8,64}$/)),
  author: z.string().check(z.maxLength(200)),
  leader: z.string().check(z.maxLength(200)),
  startedMs: z.number(),
  fromVersion: z.number(),
  version: z.number(),
  method: z.enum(['reload', 'rolling-restart', 'whole-restart']),
  changes: z.array(z.string()),
  confirmWithinMs: z.number(),
  /** Ids of the nodes that take part: each has to be told that the file stays. */
  nodes: z.array(z.number()),
  /** High availability is disarmed until the trial is over. */
  disarmed: z.boolean(),
  /** Only in a trial of the firewall: its files in /etc/pve, each with its SHA-256 before and after; null for no file. */
  firewall: z.optional(
    z.array(z.object({ path: z.string(), before: z.nullable(z.string()), after: z.nullable(z.string()) })),
  ),
  /** Sentences for the person who confirms it. */
  warnings: z.optional(z.array(z.string())),
});

export type TrialMeta = z.infer<typeof meta>;

/** baseline.json in the trial's directory. A trial of an earlier release has none. */
export const trialBaseline = z.object({
  snapshot: clusterSnapshot,
  /** The configuration that ran, and the file on trial. */
  before: z.string(),
  after: z.string(),
  pausesHa: z.boolean(),
  /** The second at which the trial began, by node id and by that node's clock. */
  startedS: z.record(z.string(), z.number()),
});

export type TrialBaseline = z.infer<typeof trialBaseline>;

export interface TrialState {
  readonly meta: TrialMeta;
  /** Seconds of the host's uptime at which it rolls back: sooner than planned while its ring lacks a node or the quorum. */
  readonly deadline: number;
  /** `effect`: it is being brought into effect, or a procedure will confirm it. `confirm`: a person is waited for. */
  readonly phase: 'effect' | 'confirm';
  readonly decided: 'open' | 'confirmed' | 'reverted';
  /** Why it rolled back; '' while it has not. */
  readonly why: string;
  /** The rollback timer's report on its rollback; '' until then. */
  readonly outcome: string;
  /** The reason why the rollback is incomplete on this node. */
  readonly incomplete?: string;
  /** The process of the timer is gone or suspended. Missing in older recordings. */
  readonly isTimerDown?: true;
}

/** The timer has reported on its rollback. */
export const isFinished = ({ outcome }: Pick<TrialState, 'outcome'>): boolean =>
  outcome !== '' && !outcome.startsWith('waits ');

/** Lines: meta.json, the deadline, the phase, what was decided, why, when a broken ring is due, the outcome. Null when it is no trial. */
export function readTrialState(output: string): TrialState | null {
  const [json = '', deadline = '', phase = '', decided = '', ...rest] = output
    .split('\n')
    .filter((line) => line !== '');
  let parsed;
  try {
    parsed = meta.safeParse(JSON.parse(json));
  } catch {
    return null;
  }
  if (!parsed.success || !/^\d+$/.test(deadline)) return null;
  if (phase !== 'effect' && phase !== 'confirm') return null;
  if (decided !== 'open' && decided !== 'confirmed' && decided !== 'reverted') return null;
  const why = rest.find((line) => line.startsWith('why '))?.slice(4) ?? '';
  const outcome = rest
    .filter((line) => !/^(why|due|incomplete) /.test(line))
    .join(' ')
    .trim();
  const due = rest.flatMap((line) => /^due (\d+)$/.exec(line)?.[1] ?? []).map(Number);
  const incomplete = rest.find((line) => line.startsWith('incomplete '))?.slice('incomplete '.length);
  const state = {
    meta: parsed.data,
    deadline: Math.min(Number(deadline), ...due),
    phase,
    decided,
    why,
    outcome,
  } as const;
  return incomplete === undefined ? state : { ...state, incomplete };
}
