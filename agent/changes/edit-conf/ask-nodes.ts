/**
 * Asks every node of the ring what it would say in the check of an apply, so that the plan can say it first. The question and the
 * answers are files in the tree, which the asking node removes again.
 */
import { randomUUID } from 'node:crypto';
import * as z from 'zod/mini';
import type { Node, TreeAccess } from '../../node/node.ts';
import type { OwnMachine } from '../../node/own-machine.ts';
import { FOLDER, makeFolder, namesIn, readOrNull, toBase64 } from '../../node/tree/tree-files.ts';

const QUESTIONS = `${FOLDER}/plans`;
const FORMAT = 1;
/** A node needs some seconds for a name that no resolver answers. */
const ANSWER_MS = 10_000;
const POLL_MS = 25;
/** A command that is killed leaves its files behind. Those of so many other plans stay, because they may still be under way. */
const MAX_OTHERS = 4;

const question = z.object({
  format: z.literal(FORMAT),
  before: z.string(),
  after: z.string(),
  method: z.enum(['reload', 'rolling-restart', 'whole-restart']),
});
export type PlanQuestion = Omit<z.infer<typeof question>, 'format'>;

const answer = z.object({
  format: z.literal(FORMAT),
  refusal: z.nullable(z.string()),
  machine: z.object({
    hostname: z.optional(z.string()),
    addresses: z.array(z.object({ address: z.string(), prefix: z.number() })),
    resolved: z.optional(z.array(z.object({ name: z.string(), addresses: z.array(z.string()) }))),
    ports: z.optional(z.array(z.object({ address: z.string(), port: z.number(), program: z.nullable(z.string()) }))),
    onlyInDns: z.optional(z.array(z.string())),
    transient: z.optional(z.array(z.object({ address: z.string(), isLeased: z.boolean() }))),
    roundTrips: z.optional(z.array(z.object({ link: z.number(), peer: z.number(), latencyUs: z.number() }))),
  }),
});
export interface PlanAnswer {
  readonly refusal: string | null;
  readonly machine: OwnMachine;
}

function read<T>(schema: z.ZodMiniType<T>, text: string | null): T | null {
  try {
    return schema.parse(JSON.parse(text ?? ''));
  } catch {
    return null;
  }
}

const written = (contents: object): string => toBase64(`${JSON.stringify({ format: FORMAT, ...contents })}\n`);

/** The answers by node id. A node that does not answer in time is missing. */
export async function askNodes(
  { tree, clock }: Pick<Node, 'tree' | 'clock'>,
  nodeIds: readonly number[],
  asked: PlanQuestion,
): Promise<Map<number, PlanAnswer>> {
  const answers = new Map<number, PlanAnswer>();
  if (nodeIds.length === 0) return answers;
  const id = `${clock.now()}-${randomUUID()}`;
  await makeFolder(tree, QUESTIONS);
  await tree.write(`${QUESTIONS}/${id}.question`, written(asked));
  try {
    for (const end = clock.monotonic() + ANSWER_MS; answers.size < nodeIds.length && clock.monotonic() < end;) {
      await clock.sleep(POLL_MS);
      const names = await namesIn(tree, QUESTIONS);
      for (const nodeId of nodeIds.filter((one) => !answers.has(one) && names.includes(`${id}.${one}`))) {
        const found = read(answer, await readOrNull(tree, `${QUESTIONS}/${id}.${nodeId}`));
        if (found !== null) answers.set(nodeId, found);
      }
    }
  } finally {
    const remove = (name: string): Promise<unknown> => tree.remove(`${QUESTIONS}/${name}`).catch(() => undefined);
    // The question goes first, because no node answers without it.
    await remove(`${id}.question`);
    const names = await namesIn(tree, QUESTIONS).catch((): string[] => []);
    const idOf = (name: string): string => name.split('.')[0] ?? '';
    const others = [...new Set(names.map(idOf))].filter((one) => one !== id).sort();
    const kept = new Set(others.slice(-MAX_OTHERS));
    await Promise.all(names.filter((name) => !kept.has(idOf(name))).map(remove));
  }
  return answers;
}

export const isPlanQuestion = (path: string): boolean => path.startsWith(`${QUESTIONS}/`) && path.endsWith('.question');

/** Answers the question at this path, unless it is gone. */
export async function answerPlan(
  tree: TreeAccess,
  path: string,
  nodeId: number,
  judge: (asked: PlanQuestion) => Promise<PlanAnswer>,
): Promise<void> {
  const text = await readOrNull(tree, path);
  const asked = read(question, text);
  if (text === null || asked === null) return;
  const own = { path: path.replace(/question$/, String(nodeId)), contents: written(await judge(asked)) };
  await tree.changeIf([{ path, contents: toBase64(text) }], own);
}
