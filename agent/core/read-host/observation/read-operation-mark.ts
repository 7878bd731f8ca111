/**
 * Reads the mark of an operation from a node. The file has one line: the uptime at which the mark expires, the process with which it
 * ends, its id, and the mark as JSON. Pure.
 */
import * as z from 'zod/mini';
import type { OperationMark } from '../../health/observation/operation-mark.ts';

export const MARK_DIRECTORY = '/run/ringmaster-operation';

/** Prints the mark unless it has ended. The uptime needs no process, and no change of a clock affects it. */
export const PRINT_MARK = `if read -r mark_until mark_pid _ mark_text < ${MARK_DIRECTORY}/mark && read -r mark_now _ < /proc/uptime; then
  [ "\${mark_now%.*}" -ge "$mark_until" ] || [ ! -d "/proc/$mark_pid" ] || printf '%s\\n' "$mark_text"
fi 2>/dev/null
true`;

const text = z.string().check(z.maxLength(1000));
const names = z.array(text).check(z.maxLength(20_000));

const expectation = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('link'), link: z.int(), node: z.nullable(text) }),
  z.object({ kind: z.literal('qdevice') }),
  z.object({ kind: z.literal('node'), node: text, workloads: names }),
  z.object({
    kind: z.literal('shutdown'),
    phase: z.enum(['stopping', 'off', 'starting']),
    nodes: names,
    message: text,
  }),
]);

const mark = z.object({
  id: text,
  kind: text,
  title: text,
  author: text,
  effects: names,
  nodes: names,
  // The mark of a newer app still refuses other changes, although it explains nothing here.
  expects: z.catch(z.optional(expectation), undefined),
  admitsRepair: z.optional(z.literal(true)),
}) satisfies z.ZodMiniType<OperationMark>;

/** Returns null without a mark. Throws for any other text. */
export const readOperationMark = (output: string): OperationMark | null =>
  output.trim() === '' ? null : mark.parse(JSON.parse(output));
