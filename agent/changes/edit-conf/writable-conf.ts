/** Waits until corosync.conf can be changed. */
import { allowanceOf } from '../../core/engine/allowance.ts';
import { readTreeConf } from '../../node/conf-write.ts';
import type { Node } from '../../node/node.ts';
import { knownHoldingRun } from '../../node/rolling-run.ts';
import { Failure, throwIfCancelled, type Say } from '../../core/procedure.ts';
import { LONGEST_JOIN_MS } from '../../rollout/joining.ts';
import { isOpen, joiningOf } from '../../core/rollout/record.ts';
import { lastRollout, openRolloutText, readRecord, refuseNewer } from '../../rollout/store.ts';
import { whyNotWritable } from '../../node/wait-for.ts';

/**
 * How long to wait for another change: an apply, or the join of a node whose vote is already expected, takes some
 * seconds. An apply that waits for a person's confirmation may take longer; the error then names that person.
 */
const TURN_MS = 20_000;
const POLL_MS = 250;

interface WritableConf {
  /** The present corosync.conf. */
  readonly text: string;
}

/** Waits until the tree is writable and no rollout is open. Rejects with the reason when that takes too long. */
export async function writableConf(node: Node, signal: AbortSignal, say: Say): Promise<WritableConf> {
  const allowance = allowanceOf(node.engine.status());
  let end = node.clock.monotonic() + TURN_MS + allowance;
  let joining = '';
  for (let told = ''; ; await node.clock.sleep(POLL_MS, signal)) {
    const found = await confIfWritable(node);
    if (typeof found !== 'string') return found;
    const open = await lastRollout(node.tree).catch(() => null);
    // Hosts join one after the other. The members end a join by themselves as soon as it makes no progress.
    if (isOpen(open) && open.id !== joining && joiningOf(open).length > 0)
      [end, joining] = [node.clock.monotonic() + LONGEST_JOIN_MS + 2 * allowance, open.id];
    throwIfCancelled(signal);
    if (node.clock.monotonic() >= end) {
      const message = `the cluster cannot be changed now: ${found}`;
      throw node.engine.status()?.quorum.quorate === false
        ? new Failure(message, { code: 'no-quorum' })
        : new Error(message);
    }
    if (found !== told) say(`waiting: ${found}`);
    told = found;
  }
}

async function confIfWritable(node: Node): Promise<WritableConf | string> {
  const reason = await whyNotWritable(node);
  if (reason !== null) return reason;
  const { rollout, file } = await readRecord(node.tree);
  refuseNewer(file);
  if (isOpen(rollout)) return openRolloutText(rollout);
  const rolling = await knownHoldingRun(node.tree);
  if (rolling !== null) return rolling.sentence;
  const text = await readTreeConf(node);
  if (text === null) throw new Error('there is no corosync.conf in /etc/pve');
  return { text };
}
