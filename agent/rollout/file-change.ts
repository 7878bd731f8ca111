/**
 * Files a change of corosync.conf that was no rollout among the ended ones: one that was made without quorum, or refused at once. So
 * the history of corosync.conf and the log of tasks have every version.
 */
import { randomUUID } from 'node:crypto';
import { dialectOfEngine } from '../core/conf/engines.ts';
import { plannedChanges, setConfigVersion } from '../core/conf/index.ts';
import { versionOf } from '../core/conf/read-model.ts';
import type { Node } from '../node/node.ts';
import type { Outcome, Rollout } from '../core/rollout/record.ts';
import { fileEnded } from './store.ts';

export interface FiledChange {
  /** The id of its task, if that has begun already. */
  readonly id?: string;
  /** The request in words: "Add pve4 to corosync.conf". */
  readonly asked: string;
  readonly author: string;
  readonly before: string;
  readonly after: string;
  readonly startedMs: number;
  readonly outcome: Pick<Outcome, 'kind' | 'reason'>;
}

type Filing = Pick<Node, 'tree' | 'hostname' | 'login'> & {
  readonly clock: Pick<Node['clock'], 'now'>;
  readonly engine: Pick<Node['engine'], 'choice'>;
};

/** Rejects when the tree cannot be written to; the change itself is done by then. */
export async function fileChange(node: Filing, change: FiledChange): Promise<void> {
  const { after, asked, author, before, id = randomUUID(), outcome, startedMs } = change;
  const fromVersion = versionOf(before) ?? 0;
  const version = versionOf(after) ?? 0;
  const dialect = dialectOfEngine(node.engine.choice());
  const sentences = plannedChanges(before, setConfigVersion(after, fromVersion), dialect).map((one) => one.sentence);
  const ended: Rollout = {
    id,
    author,
    from: node.login.from,
    startedOn: node.hostname,
    startedMs,
    change: { kind: 'conf', fromVersion, version, before, after, method: 'reload', sentences, asked },
    nodes: [],
    stages: [],
    stage: 0,
    turn: null,
    undo: null,
    outcome: { ...outcome, by: author, atMs: node.clock.now() },
  };
  await fileEnded(node.tree, ended);
}
