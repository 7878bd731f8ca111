/** Calls node-part.ts on a node. Each call to another node is a new SSH connection, so its answer proves that the node is reached. */
import type { MemberStatus } from '../../core/engine/engine.ts';
import { Unreachable, type Peers } from '../../node/peers/peers.ts';
import { DISK_JOB_MS, failureOf } from '../../os/run-program.ts';
import type { Result } from '../../core/result.ts';
import type { BridgeCall } from './node-part.ts';

export const nameOf = ({ name, nodeId }: MemberStatus): string => name ?? `node ${nodeId}`;

export const remotePart =
  (peers: Peers, node: string): BridgeCall =>
  async (name, argument) => {
    const ran = await peers
      .runAgent(node, ['bridge-part'], {
        input: JSON.stringify({ name, argument }),
        // Only the preparation downloads a package.
        ...(name === 'prepare' && { timeoutMs: DISK_JOB_MS }),
      })
      .catch((error: unknown) => {
        throw error instanceof Unreachable ? new Error(`it cannot be reached (${error.reason})`) : error;
      });
    if (ran.code !== 0) throw new Error(`it cannot be reached (${failureOf('ssh', ran).message})`);
    const answer = JSON.parse(ran.stdout.trim().split('\n').at(-1) ?? '') as Result<never, string>;
    if (!answer.ok) throw new Error(answer.error);
    return answer.value;
  };
