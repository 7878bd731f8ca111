/** Asks every online node what it would say in the check of an apply, so that the plan can say it first. */
import * as z from 'zod/mini';
import type { Builds } from '../../core/conf/builds.ts';
import type { PreflightFacts } from '../../core/health/baseline/preflight.ts';
import type { Node } from '../../node/node.ts';
import type { OwnMachine } from '../../node/own-machine.ts';
import { FOLDER } from '../../core/tree/file-calls.ts';
import { askQuestion, type Topic } from './tree-questions.ts';

/** A node needs some seconds for a name that no resolver answers. */
const ANSWER_MS = 10_000;

const question = z.object({
  before: z.string(),
  after: z.string(),
  method: z.enum(['reload', 'rolling-restart', 'whole-restart']),
});
type PlanQuestion = z.infer<typeof question>;

const answer = z.object({
  refusal: z.nullable(z.string()),
  machine: z.object({
    hostname: z.optional(z.string()),
    addresses: z.array(z.object({ address: z.string(), prefix: z.number() })),
    resolved: z.optional(z.array(z.object({ name: z.string(), addresses: z.array(z.string()) }))),
    ports: z.optional(z.array(z.object({ address: z.string(), port: z.number(), program: z.nullable(z.string()) }))),
    onlyInDns: z.optional(z.array(z.string())),
    transient: z.optional(z.array(z.object({ address: z.string(), isLeased: z.boolean() }))),
    storageServers: z.optional(z.array(z.object({ address: z.string(), protocol: z.string() }))),
    roundTrips: z.optional(z.array(z.object({ link: z.number(), peer: z.number(), latencyUs: z.number() }))),
  }),
  publicKey: z.optional(z.string()),
  builds: z.optional(
    z.readonly(z.array(z.object({ version: z.string(), hasUdpu: z.boolean(), allowsUnencrypted: z.boolean() }))),
  ),
  preflight: z.optional(
    z.object({
      rollbackFault: z.optional(z.nullable(z.string())),
      keyDigest: z.optional(z.nullable(z.string())),
      keyBytes: z.optional(z.number()),
      maskedServices: z.optional(z.array(z.string())),
      runsDlm: z.optional(z.boolean()),
      sbdStart: z.optional(z.object({ delayS: z.number(), timeoutS: z.number() })),
    }),
  ),
});
export interface PlanAnswer {
  readonly refusal: string | null;
  readonly machine: OwnMachine;
  /** For a new authkey (sealed-key.ts). */
  readonly publicKey?: string | undefined;
  /** The installed Corosync, where that is the engine. */
  readonly builds?: Builds | undefined;
  readonly preflight?: PreflightFacts | undefined;
}

export const PLANS: Topic<PlanQuestion, PlanAnswer> = { folder: `${FOLDER}/plans`, question, answer };

/** The answers by node id. A node that does not answer in time is missing. */
export async function askNodes(
  node: Pick<Node, 'tree' | 'clock'>,
  nodeIds: readonly number[],
  asked: PlanQuestion,
): Promise<Map<number, PlanAnswer>> {
  const answers = new Map<number, PlanAnswer>();
  await askQuestion(node, PLANS, asked, { nodeIds, withinMs: ANSWER_MS, answers });
  return answers;
}
