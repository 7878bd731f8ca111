/**
 * Validates data from other machines, which may be compromised or of another version. Limits keep one value from
 * freezing the page, and control characters are made visible. Pure.
 */
import { ENGINES } from '../../../agent/core/conf/engines.ts';
import {
  foundStorage,
  foundVolume,
  guestDetails,
  guestMaterial,
  guestReport,
  type GuestDetails,
} from '../../../agent/core/guests/reports/report-schemas.ts';
import { SEVERITIES } from '../../../agent/core/health/finding.ts';
import { MAX_POINTS, type NodeSeries } from '../../../agent/core/health/link-history/series.ts';
import { visibleText } from '../../../agent/core/visible-text.ts';
import * as z from 'zod';
import { MAX_ACKNOWLEDGED } from '../../../agent/core/health/past-events.ts';
import type { GuestNumbers } from '../../../agent/core/conf/guest-numbers.ts';
import { readReport, type HostReport } from '../../../agent/core/probe/report.ts';
import { parseTask } from '../../../agent/core/task-log/task.ts';
import type { EventEntry, GuestMaterial, GuestReport, NodeReport, Step, Task } from '../../../agent/rpc/api.ts';

/** Received data exceeds a limit that no real cluster reaches. The message is for the user. */
export class LimitExceeded extends Error {
  override readonly name = 'LimitExceeded';
}

/** Falls back to the last value after an error, unless the host exceeded a limit. */
export const unlessLimitExceeded =
  <T>(before: T) =>
  (error: unknown): T => {
    if (error instanceof LimitExceeded) throw error;
    return before;
  };

const MAX_TEXT_LENGTH = 100_000;
const MAX_LIST_LENGTH = 10_000;
/** The sum of all fields, list entries and characters. */
const MAX_SIZE = 1_000_000;
/** The eight nested network devices that a kernel allows take two levels each. */
const DEEPEST = 24;

/** A copy with visible control characters. Throws LimitExceeded. */
export function sanitized<T>(given: T): T {
  let sum = 0;
  const count = (amount: number, at: string): void => {
    sum += amount;
    if (sum > MAX_SIZE) throw new LimitExceeded(`the report is too large: the size limit was exceeded at "${at}"`);
  };
  const copy = (value: unknown, at: string, depth: number): unknown => {
    count(1, at);
    if (typeof value === 'number') {
      if (Math.abs(value) <= Number.MAX_SAFE_INTEGER) return value;
      throw new LimitExceeded(`the number "${at}" is too large`);
    }
    if (typeof value === 'string') {
      count(value.length, at);
      if (value.length <= MAX_TEXT_LENGTH) return visibleText(value);
      throw new LimitExceeded(`the text "${at}" is too long`);
    }
    if (typeof value !== 'object' || value === null) return value;
    if (depth > DEEPEST) throw new LimitExceeded(`"${at}" is nested too deeply`);
    if (Array.isArray(value)) {
      if (value.length > MAX_LIST_LENGTH) throw new LimitExceeded(`the list "${at}" is too long`);
      return value.map((one, index) => copy(one, `${at}.${index}`, depth + 1));
    }
    const within = at === '' ? '' : `${at}.`;
    return Object.fromEntries(Object.entries(value).map(([key, one]) => [key, copy(one, within + key, depth + 1)]));
  };
  return copy(given, '', 0) as T;
}

/** Votes and other counters. */
const count = z.number().int().min(0).max(1_000_000);
/** Host names have at most 64 characters, IPv6 addresses 45. */
const name = z.string().max(255);
const sentence = z.string().max(20_000);
/** Milliseconds since 1970, in the range of Date (ECMA-262, 21.4.1.1); outside it Date throws. */
const time = z.number().min(0).max(8.64e15);
const duration = z.number().max(1e9);
/** Corosync supports at most 8 links and 384 nodes (PROCESSOR_COUNT_MAX). */
const MAX_LINKS = 8;
const MAX_NODES = 384;
const address = z.looseObject({ link: z.number().int().min(0).max(255), address: name });

const engine = z.looseObject({
  engine: z.enum(ENGINES),
  state: z.discriminatedUnion('kind', [
    z.object({ kind: z.literal('operational') }),
    z.object({ kind: z.literal('forming') }),
    z.object({ kind: z.literal('outdated'), reason: sentence }),
    z.object({ kind: z.literal('down'), reason: sentence, silentSinceMs: time.optional() }),
  ]),
  clusterName: name,
  configVersion: z.number(),
  transport: name,
  localNode: z.number(),
  ringId: z.looseObject({ representative: z.number(), sequence: z.number() }).nullable(),
  members: z
    .array(
      z.looseObject({
        nodeId: z.number(),
        name: name.nullable(),
        votes: count,
        addresses: z.array(address).max(MAX_LINKS),
        state: z.enum(['member', 'absent']),
        local: z.boolean(),
      }),
    )
    .max(MAX_NODES),
  links: z
    .array(z.looseObject({ link: z.number(), peer: z.number(), connected: z.boolean() }))
    .max(MAX_NODES * MAX_LINKS),
  quorum: z.looseObject({
    quorate: z.boolean(),
    expectedVotes: count,
    highestExpected: count,
    totalVotes: count,
    quorum: count,
    flags: z.array(name).max(20),
    witness: z
      .looseObject({
        host: name,
        votes: count,
        members: z
          .array(
            z.looseObject({
              nodeId: z.number(),
              client: z.enum(['none', 'silent', 'answers']),
              votes: z.boolean(),
            }),
          )
          .max(MAX_NODES),
      })
      .optional(),
  }),
});

const nodePart = z.enum(['engine', 'ring', 'files', 'machine']);

const nodeFinding = z
  .object({
    id: name,
    severity: z.enum(SEVERITIES),
    message: sentence,
    lead: sentence.exactOptional(),
    detail: sentence.exactOptional(),
    clauses: z.object({ cause: sentence, step: sentence }).exactOptional(),
    silentProgram: z.enum(['pmxcfs', 'Corosync']).exactOptional(),
    summary: sentence,
    nodes: z.array(name).max(MAX_NODES),
    evidence: z.array(z.object({ node: name, text: sentence })).max(100),
    remedy: z.object({ text: sentence }).nullable(),
    localFix: z
      .object({
        text: sentence,
        steps: z.array(z.object({ title: sentence, command: sentence })).max(10),
        confirmation: sentence.exactOptional(),
        isManual: z.literal(true).exactOptional(),
      })
      .exactOptional(),
    part: nodePart,
    sinceMs: time.nullable(),
  })
  // The captures of releases up to 0.4.0 have only the whole sentences.
  .transform(({ clauses, lead, ...found }) => ({
    ...found,
    lead: lead ?? found.message,
    clauses: clauses ?? { cause: found.summary, step: '' },
  }));

const watchdog = z
  .object({ by: z.enum(['sbd', 'Proxmox VE']), timeoutS: count })
  .optional()
  .catch(undefined);

const addresses = z.array(z.looseObject({ interface: name, address: name, prefix: z.number() }));
const writability = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('writable') }),
  z.object({ kind: z.literal('read-only'), reason: sentence }),
]);
const findings = z.array(nodeFinding).max(100);
const load = z.object({
  cpu: z.number().min(0).max(1),
  memoryUsed: z.number().min(0),
  memoryTotal: z.number().positive(),
});
const guestCounts = z.array(z.object({ node: name, guests: count })).max(MAX_NODES);
const setAside = z
  .array(
    z.object({
      id: z.string().regex(/^[0-9a-f]{8}$/),
      isCertain: z.boolean(),
      copies: z.array(z.object({ node: name, file: sentence, isGone: z.boolean() })).max(1000),
      paths: z.array(sentence).max(100),
      count,
    }),
  )
  .max(100)
  .optional()
  .catch(undefined);
const standby = z
  .array(
    z.object({ nodeId: z.number(), sinceMs: time.nullable(), by: name.nullable(), isForeign: z.boolean().optional() }),
  )
  .max(MAX_NODES);

const report = z
  .looseObject({
    hostname: name,
    agentVersion: name,
    os: name,
    supervision: z.enum(['systemd', 'self']),
    clockMs: time,
    addresses,
    services: z
      .array(z.looseObject({ name, state: name, restarts: z.number(), reason: sentence.nullable().optional() }))
      .max(20),
    engine: engine.nullable(),
    fileSystem: z.looseObject({ mode: z.enum(['local', 'cluster']), writability }).nullable(),
    localConfigVersion: z.number().nullable(),
    hold: z
      .looseObject({ keptNodes: z.array(name).max(64) })
      .nullable()
      .optional(),
    leftCluster: z.looseObject({ state: name, clusterName: name, by: name, atMs: time }).nullable().optional(),
    rejectedConf: z
      .looseObject({
        version: z.number().nullable(),
        runs: z.number().nullable(),
        reason: z.string().max(2_000),
        line: z.number().nullable(),
        sinceMs: z.number(),
      })
      .nullable(),
    trouble: z
      .object({ part: nodePart, reason: sentence, sinceMs: time.nullable() })
      .nullable()
      .optional()
      .catch(undefined),
    findings: findings.optional().catch(undefined),
    underWay: sentence.nullable().optional(),
    isChanging: z.boolean().optional(),
    joining: z.array(z.number()).max(1_000).optional(),
    apply: z
      .looseObject({
        id: name,
        author: name,
        startedMs: time,
        version: z.number(),
        method: z.enum(['reload', 'rolling-restart', 'whole-restart']),
        phase: z.enum(['prepare', 'install', 'effect', 'confirm', 'revert']),
        changes: z.array(sentence).max(1000),
        remainingMs: duration.nullable(),
        membershipMs: duration.optional().catch(undefined),
      })
      .nullable(),
    firewallChange: z
      .looseObject({
        id: name,
        author: name,
        leader: name,
        startedMs: time,
        paths: z.array(sentence).max(1000),
        phase: z.enum(['check', 'load', 'confirm', 'undo']),
        warnings: z.array(sentence).max(20_000).optional(),
        remainingMs: duration.nullable(),
      })
      .nullable()
      .optional(),
    load: load.optional(),
    guests: guestCounts.optional(),
    archivedGuests: z.array(z.object({ node: name, ids: z.array(name), removedMs: time })).optional(),
    guestsWaiting: sentence.nullable().optional(),
    watchdog,
    armedWatchdog: watchdog,
    standby: standby.optional().catch(undefined),
    setAside,
    acknowledged: z
      .array(z.object({ fault: name, node: name, atMs: time }))
      .max(MAX_ACKNOWLEDGED)
      .optional()
      .catch(undefined),
  })
  // Some captures have an observation here. The app makes its own.
  .transform(({ observation: _, ...fields }) => fields);

const event = z.object({
  timeMs: time,
  severity: z.enum(['info', 'notice', 'warning', 'error']),
  source: z.enum(['engine', 'pmxcfs', 'supervisor', 'cluster']),
  message: z.string().max(20_000),
});

const cause = z
  .discriminatedUnion('code', [
    z.object({ code: z.literal('conf'), line: z.number().int().min(1) }),
    z.object({ code: z.literal('no-quorum') }),
    z.object({ code: z.literal('network') }),
  ])
  .optional();

const step = z.object({
  id: z.string().max(200),
  title: z.string().max(2000),
  command: z.string().max(100_000).nullable(),
  state: z.enum(['waiting', 'running', 'done', 'failed', 'skipped']),
  output: z.array(z.string()).max(10_000),
  cause,
});

const material = guestMaterial.loose().extend({
  storages: z.array(foundStorage.loose()),
  volumes: z.array(foundVolume.loose()),
});

const points = z.array(z.number().min(0).nullable()).max(MAX_POINTS);
const linkSeries = z.object({
  meanUs: points,
  peakUs: points,
  loss: points,
  retransmits: points,
  load: z.object({ meanCpu: points, peakCpu: points, memory: points }).exactOptional(),
});

export const parseLinkSeries = (given: unknown): NodeSeries => linkSeries.parse(given);
export const parseGuests = (given: unknown): GuestReport[] => z.array(guestReport.loose()).parse(sanitized(given));
const guestNumbers = z.object({ taken: z.array(z.number()), range: z.string(), unseen: z.array(z.string()) });
export const parseNumbers = (given: unknown): GuestNumbers => guestNumbers.parse(sanitized(given));
export const parseDetails = (given: unknown): GuestDetails => guestDetails.parse(sanitized(given));
export const parseMaterial = (given: unknown): GuestMaterial => material.parse(sanitized(given));

/** Unknown fields are kept. Throws an Error with a message for the user when it is not a report, and LimitExceeded. */
export function parseReport(given: unknown): NodeReport {
  const parsed = report.safeParse(within(given));
  // The schema names only the fields that the app relies on, because captures and agents of other releases may lack some.
  if (parsed.success) return parsed.data as unknown as NodeReport;
  const issue = parsed.error.issues[0];
  const at = issue?.path.join('.') ?? '';
  if (issue?.code === 'too_big') throw refusal(`"${at}" exceeds ${issue.maximum}`);
  throw new Error(`The agent's report cannot be read (${at}). Reinstall the agent.`);
}
/** Leaves out what is no report of a network test. */
export const parseProbeReports = (given: unknown): HostReport[] =>
  Array.isArray(given) ? sanitized(given).flatMap((one) => readReport(one) ?? []) : [];
/** Leaves out tasks of a newer format. */
export const parseTasks = (given: unknown): Task[] =>
  Array.isArray(given) ? sanitized(given).flatMap((one) => parseTask(one) ?? []) : [];
export const parseEvent = (given: unknown): EventEntry => event.parse(sanitized(given));
export const parseStep = (given: unknown): Step => step.parse(sanitized(given));

function within(given: unknown): unknown {
  try {
    return sanitized(given);
  } catch (error) {
    throw error instanceof LimitExceeded ? refusal(error.message) : error;
  }
}

const refusal = (why: string): LimitExceeded =>
  new LimitExceeded(
    `The report from this host was rejected, because it is larger than any real cluster would produce: ${why}. The host may be compromised.`,
  );

const applyHealth = z
  .object({
    id: z.string(),
    version: z.number(),
    stage: z.enum(['trial', 'rollback']),
    rows: z.array(z.object({ label: z.string(), before: z.string(), after: z.string(), isWorse: z.boolean() })),
    losses: z.array(z.object({ key: z.string(), text: z.string(), canOverride: z.boolean() })),
  })
  .nullable();

export const parseApplyHealth = (value: unknown): z.infer<typeof applyHealth> => applyHealth.parse(sanitized(value));
