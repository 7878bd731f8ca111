/** The commands for the relay of a test network (namespaces-relay.ts). */

export interface Impairment {
  /** Milliseconds of delay for every frame. */
  readonly delay: number;
  /** Most milliseconds of additional random delay; frames keep their order. */
  readonly jitter: number;
  /** Share of frames (0 to 1) that later ones overtake: they come `reorderBy` milliseconds later. */
  readonly reorder: number;
  readonly reorderBy: number;
  /** Share of frames (0 to 1) that come twice, the second after up to 10 ms. */
  readonly duplicate: number;
}
export const PERFECT: Impairment = { delay: 0, jitter: 0, reorder: 0, reorderBy: 0, duplicate: 0 };

export interface Cable {
  readonly namespace: string;
  readonly name: string;
  readonly host: number;
  readonly network: number;
}

/** Sent to the relay's process, which answers each with one message. */
export type RelayRequest =
  | { readonly kind: 'cables'; readonly cables: readonly Cable[] }
  | { readonly kind: 'impair'; readonly impairment: Impairment }
  /** Records the UDP packets that pass from now on, and keeps the last ones. */
  | { readonly kind: 'record' }
  /** Sends the recorded packets again, with their old source and destination. */
  | { readonly kind: 'replay'; readonly change: Change; readonly times: number };

/** How a replayed packet is changed: not at all, in one byte, or truncated. */
export type Change = 'none' | 'flip' | 'cut';
