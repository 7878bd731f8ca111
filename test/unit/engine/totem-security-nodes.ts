/** Nodes that have only Security, for its tests. */
import { createHash } from 'node:crypto';
import { clusterKey } from '../../../agent/engine/bundled/cipher.ts';
import { nodeId, type NodeId } from '../../../agent/core/totem/ids.ts';
import { clusterTag } from '../../../agent/core/totem/packet.ts';
import type { ClusterKey } from '../../../agent/core/totem/security/cluster-key.ts';
import { Security, type Opened } from '../../../agent/core/totem/security/security.ts';

export const TAG = clusterTag('prod');
export const ONE = nodeId(1);
export const TWO = nodeId(2);
export const THREE = nodeId(3);
export const STRANGER = nodeId(9);

export const keyOf = (letter: string): ClusterKey =>
  clusterKey(new Uint8Array(256).fill(letter.charCodeAt(0)), 'aes256');
export const KEY = keyOf('k');

let drawn = 0;
/** Random numbers that are the same in every run, and differ for each session. */
function random(bytes: number): Uint8Array {
  drawn += 1;
  return createHash('sha512').update(`draw ${drawn}`).digest().subarray(0, bytes);
}

/** Starts a node with a new session. */
export function life(self: NodeId, keys: readonly ClusterKey[] = [KEY], tag = TAG): Security {
  return new Security({ self, clusterTag: tag, peers: [ONE, TWO, THREE], keys, random });
}

export const text = (words: string): Uint8Array => new TextEncoder().encode(words);

/** `payload hello`, `refused replayed`, `proven`, `send`. */
export function said(opened: Opened): string {
  switch (opened.kind) {
    case 'payload':
      return `payload ${new TextDecoder().decode(opened.payload)}`;
    case 'refused':
      return `refused ${opened.reason}`;
    case 'proven':
    case 'send':
      return opened.kind;
  }
}

/** The challenge or proof that a node sends. Throws when it does anything else. */
export function sent(opened: Opened): Uint8Array {
  if (opened.kind !== 'send') throw new Error(`expected a challenge or a proof, and it was: ${said(opened)}`);
  return opened.datagram;
}

/** Makes `hearer` accept the session of `speaker`. */
export function introduce(speaker: Security, hearer: Security, now: number): void {
  const challenge = sent(hearer.open(speaker.seal(text('first')), now));
  const proof = sent(speaker.open(challenge, now));
  const opened = hearer.open(proof, now);
  if (opened.kind !== 'proven') throw new Error(`the proof was not taken: ${said(opened)}`);
}
