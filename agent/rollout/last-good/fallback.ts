/**
 * A confirmed corosync.conf with which the ring does not form any more, and how the nodes return to the one before it. Silence
 * proves nothing against a file: the network may be down, or the others off. So a node that has had no quorum for long says so
 * over TCP (rollout/news/), at its address in the older file. It returns only when as many nodes say the same as the older file needs
 * for quorum. Pure.
 */
import { model, parse } from '../../core/conf/index.ts';
import { couldHaveQuorum } from '../../core/conf/two-quorums.ts';
import type { News } from '../news/news.ts';
import { isConfirmed, mayReturnTo, olderThan, type Fault } from './choose-conf.ts';
import type { ConfRecord } from '../../node/conf-record.ts';

/** People who repair a network or start machines need minutes, in which a confirmed file must stay. */
export const FALLBACK_AFTER_MS = 600_000;

export interface Fallback {
  readonly conf: string;
  readonly older: string;
}

/** `text`: the present file, with which this node has been without quorum for so long. Null while nothing speaks against it. */
export function fallbackConf(record: ConfRecord, text: string, withoutQuorumMs: number): Fallback | null {
  const { proven, refused } = record;
  // This node has returned to the older file. It goes on to say so, because the others return only when enough nodes do.
  if (refused?.again === true && refused.text !== text) return { conf: refused.text, older: text };
  if (withoutQuorumMs < FALLBACK_AFTER_MS || !isConfirmed(record, text)) return null;
  const older = olderThan(text, proven).find((one) => mayReturnTo(one.text, text, proven));
  return older === undefined ? null : { conf: text, older: older.text };
}

/** Why node `self` returns to the older file now, or null. */
export function whyReturn({ conf, older }: Fallback, self: number, answers: readonly News[]): Fault | null {
  const members = answers.filter((one) => one.kind === 'member');
  if (members.some((one) => one.conf === older))
    return { kind: 'alone', reason: 'the cluster has reverted to the previous file', line: null };
  if (members.length > 0) return null;
  const fellows = answers.filter((one) => one.kind === 'fruitless').filter((one) => one.conf === conf);
  const nodes = new Set([self, ...fellows.map(({ nodeId }) => nodeId)]);
  if (!couldHaveQuorum(model(parse(older)), nodes)) return null;
  const names = ['this node', ...fellows.map(({ from }) => from)].join(', ');
  const minutes = FALLBACK_AFTER_MS / 60_000;
  return { kind: 'alone', reason: `with this file, ${names} had no quorum for ${minutes} minutes`, line: null };
}
