/** The request, the plan and the record of a failure drill. The record is stored, and it is the report in JSON. Pure. */
import * as z from 'zod/mini';
import type { Inferred } from '../inferred.ts';

export const DRILL_FORMAT = 1;

const names = z.array(z.string());
const nodeName = z.string().check(z.minLength(1), z.maxLength(255));

/** `link`: without a node, the link fails on all nodes. `power`: a person cuts the power, and the app only watches. */
const fault = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('link'), link: z.int().check(z.gte(0), z.lte(7)), node: z.nullable(nodeName) }),
  z.object({ kind: z.literal('qdevice') }),
  z.object({ kind: z.literal('isolate'), node: nodeName }),
  z.object({ kind: z.literal('power'), node: nodeName }),
]);

export const drillRequestSchema = z.object({
  fault,
  /** What may happen first to the guests without HA on the victim. */
  guests: z.nullable(z.enum(['migrate', 'shut-down'])),
  /** A service that the app connects to during the drill, as a client would. */
  watch: z.nullable(
    z.object({
      address: z.string().check(z.regex(/^[\w:][\w.:-]{0,252}$/, 'Enter a host name or an IP address to watch.')),
      port: z.int().check(z.gte(1), z.lte(65_535, 'Enter a port from 1 to 65535.')),
    }),
  ),
});

const workload = z.object({
  /** The id of a resource, or `vm:100`. */
  name: z.string(),
  nodes: names,
  promotedOn: names,
  isHa: z.boolean(),
  /** The names by which the log of its HA manager calls it. */
  logNames: names,
  /** The systemd service that Pacemaker runs for it, without the suffix. */
  unit: z.optional(z.string()),
});

/** What one node drops: the packets from these addresses to these ports, and its connection to the QDevice. */
const block = z.object({
  node: z.string(),
  sources: z.array(z.object({ address: z.string(), port: z.number() })),
  qdevicePort: z.nullable(z.number()),
});

export const STEP_IDS = ['detection', 'membership', 'fencing', 'restart', 'back'] as const;
const stepId = z.enum(STEP_IDS);

const plan = z.object({
  title: z.string(),
  /** Sentences. The drill can start only if there is none. */
  refusals: names,
  warnings: names,
  before: z.object({
    nodes: z.array(z.object({ name: z.string(), nodeId: z.number() })),
    votes: z.object({ total: z.number(), needed: z.number() }),
    checks: z.array(z.object({ title: z.string(), answer: z.string() })),
    workloads: z.array(workload),
  }),
  forecast: z.object({
    /** The range in which each step is due, in seconds since the failure. */
    steps: z.array(z.object({ id: stepId, earliestS: z.number(), latestS: z.number() })),
    /** `to`: the nodes on which it may run again. */
    interrupted: z.array(z.object({ name: z.string(), isPromotion: z.boolean(), to: names })),
    basis: z.string(),
  }),
  /** The guests without HA on the victim, and the node to which they would migrate. */
  unprotected: z.object({ guests: names, target: z.nullable(z.string()) }),
  blocks: z.array(block),
  /** The kernel ends each block after this time. */
  blockS: z.number(),
});

const line = z.object({ time: z.string(), node: z.string(), program: z.string(), text: z.string() });
/** `atS`: seconds since the failure. */
const proof = { atS: z.number(), line };

const measurement = z.object({
  /** The time of the failure by the nodes' clocks, and the line that it rests on. Null until it has happened. */
  failure: z.nullable(z.object({ atMs: z.number(), afterStartS: z.number(), line })),
  steps: z.array(z.object({ id: stepId, ...proof })),
  recovered: z.array(z.object({ name: z.string(), node: z.string(), ...proof })),
  /** Events that the forecast does not have. `text` is a sentence. */
  surprises: z.array(z.object({ kind: z.enum(['fencing-failed', 'other']), text: z.string(), line })),
});

const outcome = z.object({
  kind: z.enum(['passed', 'failed', 'stopped']),
  /** Sentences. */
  reasons: names,
  wayOut: z.nullable(z.string()),
});

export const drillSchema = z.object({
  format: z.literal(DRILL_FORMAT),
  id: z.string().check(z.regex(/^[0-9a-z-]+$/)),
  /** The name of the cluster. */
  cluster: z.string(),
  author: z.string(),
  appVersion: z.string(),
  request: drillRequestSchema,
  plan,
  /** These times are by the app's clock. `faultMs`: when the blocks were installed, or the wait for the power cut began. */
  startedMs: z.number(),
  faultMs: z.nullable(z.number()),
  endedMs: z.nullable(z.number()),
  measured: measurement,
  /** The times in which the watched service accepted no connection. `toMs` is null while that lasts. */
  outages: z.array(z.object({ fromMs: z.number(), toMs: z.nullable(z.number()) })),
  /** The app was closed during the drill, so `outages` has a gap. */
  wasUnattended: z.boolean(),
  /** A sentence on what the open drill waits for. */
  waitsFor: z.nullable(z.string()),
  outcome: z.nullable(outcome),
  /** The nodes that have not confirmed the removal of their block. */
  uncleaned: names,
  /** The workloads that have not returned to the victim. */
  away: names,
});

export type DrillRequest = Inferred<typeof drillRequestSchema>;
export type Fault = DrillRequest['fault'];
export type DrillPlan = Inferred<typeof plan>;
export type DrillWorkload = Inferred<typeof workload>;
export type Block = Inferred<typeof block>;
export type DrillStepId = (typeof STEP_IDS)[number];
export type Measurement = Inferred<typeof measurement>;
export type DrillOutcome = Inferred<typeof outcome>;
export type Drill = Inferred<typeof drillSchema>;

export const NOT_MEASURED: Measurement = { failure: null, steps: [], recovered: [], surprises: [] };

/** The node that the cluster loses. */
export const victimOf = (given: Fault): string | null =>
  given.kind === 'isolate' || given.kind === 'power' ? given.node : null;

export function describeFault(given: Fault): string {
  switch (given.kind) {
    case 'link':
      return `Block link ${given.link} ${given.node === null ? 'on all nodes' : `of ${given.node}`}`;
    case 'qdevice':
      return 'Block the QDevice';
    case 'isolate':
      return `Isolate ${given.node}`;
    case 'power':
      return `Cut the power of ${given.node} by hand`;
  }
}

/** The names that the administrator confirms before the start. */
export const listAffected = ({ forecast, unprotected }: DrillPlan): string[] => [
  ...forecast.interrupted.map(({ name }) => name),
  ...unprotected.guests,
];
