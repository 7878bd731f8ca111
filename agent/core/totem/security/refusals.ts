/** Why datagrams are refused, and the messages about it for the administrator. */
import type { NodeId } from '../ids.ts';

export type Refusal =
  /** Not in this format, or cut short. */
  | 'malformed'
  | 'other-cluster'
  /** Has this node's id: returned by multicast, or sent by another node with the same id. */
  | 'own'
  /** The sender is not in the nodelist. */
  | 'stranger'
  /** Not encrypted, though this node has a key. */
  | 'plain'
  /** Encrypted, though this node has no key. */
  | 'sealed'
  | 'unknown-key'
  /** Not encrypted with the key that it names, or changed on the way. */
  | 'forged'
  | 'replayed'
  /** The sender's session has not been proven yet. */
  | 'unproven'
  /** A challenge to another session, or an unexpected proof. */
  | 'not-asked';

/** The message for the log, or null when none is needed. `node`: the name of the alleged sender. */
function refusalSentence(reason: Refusal, node: string | null): string | null {
  const who = node === null ? 'an unknown node' : `node ${node}`;
  switch (reason) {
    case 'malformed':
      return 'invalid packets are arriving on the cluster port: another program is using it, or packets are being corrupted in transit';
    case 'other-cluster':
      return `packets from another cluster are arriving (sender's node ID ${node ?? 'unknown'}): two clusters share addresses, or a multicast group and port`;
    case 'stranger':
      return 'packets are arriving from a node ID that is not in this node’s nodelist: that node was removed, or this node has an outdated corosync.conf';
    case 'plain':
      return `${who} sends unencrypted packets: crypto_cipher or secauth differs there, or it has no key`;
    case 'sealed':
      return `${who} sends encrypted packets, but this node has no key: crypto_cipher or secauth differs here, or the key file is missing`;
    case 'unknown-key':
      return `${who} uses a different key or crypto_cipher than this node: compare /etc/corosync/authkey on both`;
    case 'forged':
      return `packets claiming to be from ${who} failed authentication: they use a different key, or were modified in transit`;
    case 'replayed':
    case 'unproven':
    case 'own':
    case 'not-asked':
      return null;
  }
}

/** Milliseconds between two messages about the same reason and sender. */
const SILENCE_MS = 60_000;

/** Limits the messages about refusals. Memory is bounded by the number of reasons and configured nodes. */
export class RefusalReports {
  private readonly told = new Map<string, number>();

  /** The message to log now, or null. `node`: the name of the alleged sender if it is a configured node. */
  note(reason: Refusal, sender: NodeId | null, node: string | null, now: number): string | null {
    const subject = node === null ? reason : `${reason} ${sender ?? ''}`;
    const before = this.told.get(subject);
    if (before !== undefined && now - before < SILENCE_MS) return null;
    const sentence = refusalSentence(reason, node);
    if (sentence !== null) this.told.set(subject, now);
    return sentence;
  }

  /** Call this when the nodelist changes. */
  clear(): void {
    this.told.clear();
  }
}
