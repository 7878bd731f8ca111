/** The thread of membership.ts. */
import { parentPort, type MessagePort } from 'node:worker_threads';
import type { EngineStatus } from '../../agent/core/engine/engine.ts';
import { connectSocket } from '../../agent/os/socket-client.ts';
import type { MembershipControl } from '../../agent/core/pmxcfs/control.ts';

/** Null when no pmxcfs runs, or the node is in no cluster. `unanswered`: pmxcfs runs, and the call failed. */
export type Membership = EngineStatus | null | 'unanswered';

export interface Question {
  readonly socket: string;
  readonly answerTo: MessagePort;
  /** The caller waits until this is 1. */
  readonly answered: Int32Array;
}

const ANSWER_MS = 2_000;

async function ask(socket: string): Promise<Membership> {
  const client = await connectSocket<MembershipControl>(socket, {}, ANSWER_MS).catch(() => null);
  if (client === null) return null;
  try {
    return await client.remote.membership();
  } catch {
    return 'unanswered';
  } finally {
    client.close();
  }
}

parentPort?.on('message', async ({ socket, answerTo, answered }: Question) => {
  answerTo.postMessage(await ask(socket));
  Atomics.store(answered, 0, 1);
  Atomics.notify(answered, 0);
});
