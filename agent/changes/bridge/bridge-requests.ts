/** The types of a request for a bridge and of its plan. The app imports them too. */
import type { WithDependents } from '../../core/changes/dependents/change.ts';
import type { NetworkFile } from '../../core/changes/addresses/network-file.ts';

export interface BridgeRequest {
  readonly bridge: string;
  /** The card of each node, by the node's name. A node without an entry is planned with its usual card, and is not changed. */
  readonly cards: Readonly<Record<string, string>>;
  /** Seconds after which a node rolls back. */
  readonly withinS?: number | undefined;
}

export interface NodeBridgePlan {
  readonly node: string;
  /** `present`: it has the bridge. `by-hand`: a person must write the files. `refused`: there is no plan for it. */
  readonly state: 'present' | 'possible' | 'by-hand' | 'refused';
  /** A clause that says why, for `by-hand` and `refused`. */
  readonly reason: string | null;
  /** The cards that can be chosen. */
  readonly cards: readonly { readonly name: string; readonly addresses: readonly string[] }[];
  readonly card: string | null;
  readonly files: readonly NetworkFile[];
}

export interface BridgePlan extends WithDependents {
  readonly bridge: string;
  readonly nodes: readonly NodeBridgePlan[];
  /** Why no node may be changed now, as a sentence; or null. */
  readonly refusal: string | null;
  readonly warnings: readonly string[];
}

export interface BridgeApi {
  /** Changes nothing. */
  planBridge(request: BridgeRequest): Promise<BridgePlan>;
  /** Makes the bridge on one node after the other, each on trial. Rejects at the first node that rolls back. */
  createBridge(operation: string, request: { readonly order: BridgeRequest; readonly author: string }): Promise<void>;
}
