/**
 * A corosync.conf that somebody has written into /etc/pve, or has tried to: who did it with which program. An accepted file becomes
 * a rollout (changes/edit-conf/hand-written.ts), which is in the log of tasks by itself. A refused one is written down here.
 */
import { randomUUID } from 'node:crypto';
import type { EngineKind } from '../../core/conf/engines.ts';
import { versionOf } from '../../core/conf/read-model.ts';
import type { ConfAttempt } from '../../pmxcfs/checked-tree.ts';
import type { TreeAccess } from '../../node/node.ts';
import type { Clock } from '../../core/procedure.ts';
import { fileChange } from '../file-change.ts';
import { TASK_FORMAT, type Task } from '../../core/task-log/task.ts';

export interface Writer {
  readonly author: string;
  /** The address from which they logged in. */
  readonly from: string | null;
  /** The request in words. */
  readonly asked: string;
}

export interface HandEditPorts {
  readonly hostname: string;
  readonly tree: TreeAccess;
  readonly clock: Pick<Clock, 'now'>;
  engine(): EngineKind;
  /** The mark of this process. */
  readonly process: string | null;
  append(task: Task): void;
}

export function writerOf({ text, writer }: Pick<ConfAttempt, 'text' | 'writer'>, hostname: string): Writer {
  const { user, from } = writer?.login ?? { user: 'unknown', from: null };
  const program = writer === null ? '' : ` with ${writer.program}`;
  const asked = `Write corosync.conf version ${versionOf(text) ?? 'unknown'}${program}`;
  return { asked, author: `${user}@${hostname}`, from };
}

export async function noteRefusedEdit(ports: HandEditPorts, attempt: ConfAttempt): Promise<void> {
  const { append, clock, engine, hostname, process: mark, tree } = ports;
  const { before, refusal: reason, text } = attempt;
  if (reason === null) return;
  const { asked, author, from } = writerOf(attempt, hostname);
  const id = randomUUID();
  const startedMs = clock.now();
  const node = { hostname, tree, clock, login: { user: author, from }, engine: { choice: engine } };
  const outcome = { kind: 'refused', reason } as const;
  try {
    await fileChange(node, { id, asked, author, before: before ?? '', after: text, startedMs, outcome });
  } catch {
    // Without quorum it is only on this node at first, which shares it later.
    append({
      format: TASK_FORMAT,
      id,
      kind: 'change-conf',
      title: asked,
      by: author,
      from,
      node: hostname,
      startedMs,
      endedMs: startedMs,
      outcome: 'failed',
      detail: reason,
      ...(mark !== null && { process: mark }),
    });
  }
}
