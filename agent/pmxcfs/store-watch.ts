/** Finds the members of the ring that cannot store writes. The status, may-stop and the app all get that fact from here. */
import type { EngineStatus } from '../core/engine/engine.ts';
import {
  endingInRestart,
  type StoreFault,
  type StoreHealth,
  type StoreProblem,
} from '../core/health/node/store-fault.ts';

/** A pmxcfs that starts or restarts joins the group a moment after its node has joined the ring. */
const JOINING_MS = 5_000;

export interface StoreEvidence {
  readonly ring: readonly Pick<EngineStatus['members'][number], 'name' | 'nodeId' | 'state'>[];
  readonly hasQuorum: boolean;
  /** The nodes whose pmxcfs takes part in the replication; null while that is unknown. */
  readonly replicas: readonly number[] | null;
  /** The problems that the nodes have found on their own disks. */
  readonly published: ReadonlyMap<number, StoreProblem>;
  /** The nodes whose pmxcfs is a member and does not respond. */
  readonly silent: readonly number[];
  /** This node refuses writes, so a missing replica needs an explanation at once. */
  readonly isRefusing: boolean;
}

export class StoreWatch {
  readonly #restart: string;
  /** Since when each member of the ring has been missing from the replicas. */
  #missingSince = new Map<number, number>();

  /** `restart`: the shell command that restarts pmxcfs. */
  constructor(restart: string) {
    this.#restart = restart;
  }

  /** `nowMs`: of a monotonic clock. */
  evaluate({ hasQuorum, isRefusing, published, replicas, ring, silent }: StoreEvidence, nowMs: number): StoreHealth {
    const members = ring.filter(({ state }) => state === 'member');
    const missing = members.filter(({ nodeId }) => replicas !== null && !replicas.includes(nodeId));
    this.#missingSince = new Map(missing.map(({ nodeId }) => [nodeId, this.#missingSince.get(nodeId) ?? nowMs]));
    const describe = (cause: string): StoreProblem =>
      endingInRestart(cause, 'check "pvecm status" for the cause', this.#restart);
    const faults = members.flatMap(({ name, nodeId }): StoreFault | [] => {
      const node = { nodeId, name: name ?? `node ${nodeId}` };
      const since = this.#missingSince.get(nodeId);
      if (since === undefined && silent.includes(nodeId))
        return { ...node, ...describe('pmxcfs is not responding'), isFrozen: true };
      const problem = published.get(nodeId);
      if (problem !== undefined) return { ...node, ...problem };
      if (since === undefined || (nowMs - since < JOINING_MS && !isRefusing)) return [];
      return { ...node, ...describe('pmxcfs is not running, or has stopped writing') };
    });
    return { hasQuorum, faults };
  }
}
