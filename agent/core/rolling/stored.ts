/** The stored format of a rolling update or reboot, and the schemas of the requests that become part of it. Pure. */
import * as z from 'zod/mini';
import { err, ok, type Result } from '../result.ts';
import type { RollingRequest } from './plan.ts';
import type { Resumption, Run } from './run.ts';

/**
 * An update may install a newer agent in the middle of a run, and a node that cannot read the record refuses every action. So a new field is
 * optional, and an enumeration gets no new value.
 */
export const RUN_FORMAT = 1;

const words = z.array(z.string());
const text = z.nullable(z.string());

const choices = { copyDisks: words, migrate: z.optional(words), shutDown: words };

export const requestSchema = z.object({
  ...choices,
  kind: z.enum(['update', 'reboot']),
  nodes: words,
  skip: words,
  holds: z.boolean(),
  patienceS: z.number().check(z.minimum(1)),
  accepts: z.exactOptional(words),
}) satisfies z.ZodMiniType<RollingRequest>;

export const resumptionSchema = z.object({
  ...choices,
  leave: words,
  accepts: z.boolean(),
  skipsNode: z.boolean(),
}) satisfies z.ZodMiniType<Resumption>;

const placements = z.array(
  z.object({
    vmid: z.number(),
    name: z.string(),
    way: z.enum(['live', 'restart', 'shut-down']),
    target: text,
    copiesDisks: z.boolean(),
    byHa: z.boolean(),
  }),
);

const packages = z.object({ count: z.number(), names: words });

const ledger = z.object({
  ran: z.array(
    z.object({
      kind: z.enum(['guest', 'resource', 'promoted', 'ceph']),
      id: z.string(),
      name: z.string(),
      nodes: words,
      isInHa: z.exactOptional(z.literal(true)),
    }),
  ),
  boots: z.record(z.string(), z.string()),
  trips: z.array(
    z.object({
      key: z.string(),
      name: z.string(),
      node: z.string(),
      moves: z.number(),
      offMs: z.number(),
      offSinceMs: z.nullable(z.number()),
    }),
  ),
  restarted: z.exactOptional(words),
  migrated: z.exactOptional(words),
  turns: z.array(z.object({ node: z.string(), tookMs: z.number(), packages: z.nullable(packages) })),
  strays: z.array(z.object({ vmid: z.number(), name: z.string(), home: z.string() })),
  lost: z.exactOptional(words),
});

const turn = z.object({
  node: z.string(),
  phase: z.enum(['check', 'empty', 'update', 'reboot', 'return', 'home', 'settle']),
  guests: placements,
  isPlaced: z.boolean(),
  staysOff: z.array(z.number()),
  wasStandby: z.boolean(),
  daemons: words,
  noout: z.enum(['none', 'wanted', 'set']),
  isRefreshed: z.boolean(),
  updateByHand: text,
  attempt: z.number(),
  boot: text,
  isSkipped: z.boolean(),
  tries: z.record(z.string(), z.number()),
  startedMs: z.exactOptional(z.number()),
  isOrdered: z.exactOptional(z.boolean()),
  packages: z.exactOptional(packages),
});

const pause = z.object({
  kind: z.enum(['planned', 'overdue', 'failed', 'update-failed']),
  reason: z.string(),
  choices: z.array(z.enum(['resume', 'copy-disks', 'shut-down', 'leave', 'accept', 'skip-node', 'abort'])),
  ids: words,
  mayMigrate: z.exactOptional(words),
  faults: words,
});

export const runSchema = z.object({
  id: z.string().check(z.regex(/^[0-9a-z-]{1,40}$/)),
  revision: z.number(),
  author: z.string(),
  from: text,
  startedOn: z.string(),
  startedMs: z.number(),
  kind: z.enum(['update', 'reboot']),
  holds: z.boolean(),
  patienceS: z.number(),
  copyDisks: words,
  shutDown: words,
  migrate: z.optional(words),
  nodes: z.array(z.object({ name: z.string(), state: z.enum(['waiting', 'done', 'skipped']), guests: placements })),
  known: words,
  turn: z.nullable(turn),
  doing: text,
  waitsFor: text,
  pause: z.nullable(pause),
  abort: z.nullable(z.object({ by: z.string(), waitsForNode: z.boolean(), givenUp: z.nullable(words) })),
  notes: words,
  staying: z.exactOptional(z.array(z.object({ vmid: z.number(), node: z.string() }))),
  outcome: z.nullable(z.object({ kind: z.enum(['done', 'aborted']), atMs: z.number() })),
  ledger: z.exactOptional(ledger),
}) satisfies z.ZodMiniType<Run>;

export const storedText = (run: Run): string => `${JSON.stringify({ format: RUN_FORMAT, ...run })}\n`;

/** The error is a clause. */
export function readStoredRun(json: string): Result<Run, string> {
  try {
    const value: unknown = JSON.parse(json);
    const { format } = z.object({ format: z.number() }).parse(value);
    if (format === RUN_FORMAT) return ok(runSchema.parse(value));
    return err(`has format ${format}, but this agent supports format ${RUN_FORMAT}: use a node with the newer agent`);
  } catch {
    return err(
      'is damaged: take the affected nodes out of standby, unset any Ceph noout flag set for the maintenance, and then remove the file',
    );
  }
}

/** For a record that cannot be read whole. Every format has an `outcome` once its run is over. */
export function hasEnded(json: string): boolean {
  try {
    return z.object({ outcome: z.object({}) }).safeParse(JSON.parse(json)).success;
  } catch {
    return false;
  }
}
