/** The nodes, links and faults of a simulated cluster. */
import type { EngineKind } from '../../../agent/core/conf/engines.ts';

/** Time for an engine to start and for the ring to form. Milliseconds. */
export const ENGINE_MS = 2_000;
/** How long a process of pmxcfs takes to start. Milliseconds. */
export const PROCESS_MS = 1_000;

/** A failure at one of the counted changes. */
export interface Fault {
  readonly kind: 'pmxcfs restarts' | 'pmxcfs is down' | 'power cut' | 'long power cut' | 'network cut';
  readonly node: number;
  /** The number of the change at which the fault happens, counted from 0. */
  readonly at: number;
  /** The fault happens right after the change, and not before it. */
  readonly after: boolean;
  /** The fault hits this node, and not the one that makes the change. */
  readonly victim?: number;
}

/** How long each failure lasts. */
export const OFF_MS: Readonly<Record<Fault['kind'], number>> = {
  'pmxcfs restarts': PROCESS_MS,
  'pmxcfs is down': 150_000,
  'power cut': 4_000,
  'long power cut': 150_000,
  'network cut': 40_000,
};

export interface Options {
  readonly seed: number;
  readonly nodes?: number;
  /** Ids of the nodes that are off at the beginning. */
  readonly off?: readonly number[];
  /** Ids of hosts that are in no cluster. */
  readonly free?: readonly number[];
  readonly conf: string;
  readonly engine?: EngineKind;
  readonly key?: string;
  readonly fault?: Fault | null;
  /** Tells whether a node cannot start with a text. */
  readonly refuses?: (node: number, text: string) => boolean;
  /** Tells whether engines with this text hear no other node. */
  readonly cutsNetwork?: (text: string) => boolean;
  /**
   * A deliberate defect: the nodes do not note which file was confirmed, and find out only by running it for some seconds.
   */
  readonly forgetsConfirmed?: boolean;
}
