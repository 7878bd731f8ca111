/** The configuration, effects and status of the links. */
import type { NodeId } from '../ids.ts';

/**
 * How the links that work share the load. `passive`: the best one carries everything (knet). `rr`: each packet takes
 * the next one (knet, and rrp_mode passive). `active`: every packet goes over all of them (knet, and rrp_mode active).
 */
export type LinkMode = 'passive' | 'rr' | 'active';

/** Milliseconds, and a count. */
export interface LinkTimes {
  /** Between two probes of a peer. */
  readonly pingInterval: number;
  /** Silence after which a link is down. */
  readonly pingTimeout: number;
  /** Answers in a row before a link is up. */
  readonly pongCount: number;
}

export interface HealthTimes extends LinkTimes {
  /** The cluster is so large that a link which works is probed less often, by this factor (crowd.ts). */
  readonly slowdown?: number;
  /** How late answers are in such a cluster (lag.ts). */
  readonly lag?: { readonly ms: number };
}

export interface LinkConfig extends LinkTimes {
  readonly link: number;
  /** knet_link_priority: the highest of the working links is preferred. */
  readonly priority: number;
  /** Bytes of all headers and the envelope around a payload. */
  readonly overhead: number;
  /** Packets for several nodes are multicast. */
  readonly multicast?: boolean;
}

interface LinkPeer {
  readonly node: NodeId;
  /** A link with a changed address counts as a new one. */
  readonly links: readonly { readonly link: number; readonly address: string }[];
}

export interface LinksConfig {
  readonly self: NodeId;
  readonly mode: LinkMode;
  readonly links: readonly LinkConfig[];
  /** All other nodes. A node without a common link cannot be reached. */
  readonly peers: readonly LinkPeer[];
  /** Bytes of the largest IP packet to try. */
  readonly netmtu: number;
}

export type LinkState = 'up' | 'down' | 'untested';

export type LinkEffect =
  | { readonly kind: 'send'; readonly link: number; readonly to: NodeId; readonly payload: Uint8Array }
  /** Multicast to these nodes. */
  | { readonly kind: 'cast'; readonly link: number; readonly to: readonly NodeId[]; readonly payload: Uint8Array }
  /** The peer does not receive multicast on the link, though it receives unicast; or it does again. */
  | { readonly kind: 'multicast'; readonly link: number; readonly peer: NodeId; readonly works: boolean }
  | { readonly kind: 'up' | 'down'; readonly link: number; readonly peer: NodeId; readonly reason: string }
  /** The peer has begun to answer on a link, after it answered on none. */
  | { readonly kind: 'reachable'; readonly node: NodeId }
  /** Bytes of the largest payload that passes on every link to every peer that answers. */
  | { readonly kind: 'datagram'; readonly bytes: number };

/** The status of one link to one peer. */
export interface PathStatus {
  readonly link: number;
  readonly peer: NodeId;
  readonly address: string;
  readonly state: LinkState;
  /** The time of the last change of `state`, on the owner's clock. */
  readonly since: number;
  /** When any packet of the peer came over it last, on the owner's clock; null before the first. */
  readonly heardAt: number | null;
  /** Smoothed round trip in microseconds; null before the first answer. */
  readonly latencyUs: number | null;
  /** Largest IP packet in bytes known to pass; null before it was measured. */
  readonly mtu: number | null;
  /** How often it went down. */
  readonly failures: number;
}

/** One copy of a packet: over one link, to one or several nodes. */
export interface Way {
  readonly link: number;
  readonly to: NodeId[];
}
