/**
 * Asks other nodes through /etc/pve. The question and the answers are files, which the asking node removes again. An answer proves that
 * the token has reached its node since the question.
 */
import { randomUUID } from 'node:crypto';
import type * as z from 'zod/mini';
import type { Node, TreeAccess } from '../../node/node.ts';
import { makeFolder, namesIn, readOrNull, toBase64 } from '../../node/tree/tree-files.ts';

const FORMAT = 1;
const POLL_MS = 25;
/** A command that is killed leaves its files behind. Those of so many other questions stay, because they may still be open. */
const MAX_OTHERS = 4;

export interface Topic<Question extends object, Answer extends object> {
  readonly folder: string;
  readonly question: z.ZodMiniType<Question>;
  readonly answer: z.ZodMiniType<Answer>;
}

export interface Asking<Answer> {
  readonly nodeIds: readonly number[];
  readonly withinMs: number;
  /** Gets the answers by node id as they arrive. */
  readonly answers: Map<number, Answer>;
  /** False ends the wait for this node. */
  readonly isAwaited?: (nodeId: number) => boolean;
}

/** Null for a damaged document, and for one of another format. */
export function parseDocument<T>(schema: z.ZodMiniType<T>, text: string | null): T | null {
  try {
    const document = JSON.parse(text ?? '') as { readonly format?: unknown };
    return document.format === FORMAT ? schema.parse(document) : null;
  } catch {
    return null;
  }
}

export const encodeDocument = (contents: object): string =>
  toBase64(`${JSON.stringify({ format: FORMAT, ...contents })}\n`);

/** `withinMs` does not limit a write, which blocks while the token is lost. */
export async function askQuestion<Question extends object, Answer extends object>(
  { tree, clock }: Pick<Node, 'tree' | 'clock'>,
  { answer, folder }: Topic<Question, Answer>,
  question: Question,
  { answers, isAwaited = () => true, nodeIds, withinMs }: Asking<Answer>,
): Promise<void> {
  if (nodeIds.length === 0) return;
  const id = `${clock.now()}-${randomUUID()}`;
  const missing = (): number[] => nodeIds.filter((nodeId) => !answers.has(nodeId) && isAwaited(nodeId));
  await makeFolder(tree, folder);
  await tree.write(`${folder}/${id}.question`, encodeDocument(question));
  try {
    for (const end = clock.monotonic() + withinMs; missing().length > 0 && clock.monotonic() < end;) {
      await clock.sleep(POLL_MS);
      const names = await namesIn(tree, folder);
      for (const nodeId of missing().filter((candidate) => names.includes(`${id}.${candidate}`))) {
        const found = parseDocument(answer, await readOrNull(tree, `${folder}/${id}.${nodeId}`));
        if (found !== null) answers.set(nodeId, found);
      }
    }
  } finally {
    const remove = (name: string): Promise<unknown> => tree.remove(`${folder}/${name}`).catch(() => undefined);
    // The question goes first, because no node answers without it.
    await remove(`${id}.question`);
    const names = await namesIn(tree, folder).catch((): string[] => []);
    const idOf = (name: string): string => name.split('.')[0] ?? '';
    const others = [...new Set(names.map(idOf))].filter((other) => other !== id).sort();
    const kept = new Set(others.slice(-MAX_OTHERS));
    await Promise.all(names.filter((name) => !kept.has(idOf(name))).map(remove));
  }
}

export const isQuestion = ({ folder }: { readonly folder: string }, path: string): boolean =>
  path.startsWith(`${folder}/`) && path.endsWith('.question');

/** Answers the question at this path, unless it is gone. */
export async function answerQuestion<Question extends object, Answer extends object>(
  { self, tree }: { readonly self: { readonly nodeId: number }; readonly tree: TreeAccess },
  topic: Topic<Question, Answer>,
  path: string,
  evaluate: (question: Question) => Promise<Answer>,
): Promise<void> {
  const text = await readOrNull(tree, path);
  const question = parseDocument(topic.question, text);
  if (text === null || question === null) return;
  const contents = encodeDocument(await evaluate(question));
  await tree.changeIf([{ path, contents: toBase64(text) }], {
    path: path.replace(/question$/, String(self.nodeId)),
    contents,
  });
}
