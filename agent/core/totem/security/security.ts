/**
 * Encrypts every datagram with the cluster's key, and accepts none twice, even across restarts.
 *
 * An engine draws a random session when it starts. Its packets are encrypted with a key derived from (cluster key, sender,
 * session, epoch) and have a counter that is the nonce, so that no nonce repeats. Within a session a window over the counters
 * refuses replays. An unknown session is accepted only after a proof that its sender is alive now:
 *
 *     pve2 -> pve1   payload, session S                 pve1 does not know S, and drops it
 *     pve1 -> pve2   challenge to (pve2, S), nonce N
 *     pve2 -> pve1   proof in S, nonce N                S is pve2's session from here on, any other is dead
 *
 * Replayed packets of an earlier session of pve2 cause at most challenges, which remain unanswered: N is new, and pve2
 * answers only for its present session. Nothing is stored on disk, and no clocks are compared.
 *
 * The proof is for the session, not for the key: after a change of keys the session goes on without a lost packet. A node
 * with the cluster's key can impersonate any other; members are trusted, as in Corosync.
 */
import { briefBytes, briefCopy } from '../brief-bytes.ts';
import { u32At } from '../bytes.ts';
import { nodeId, type NodeId } from '../ids.ts';
import { KeyInUse, TAG_BYTES, type ClusterKey, type SessionKey } from './cluster-key.ts';
import {
  addresseeOf,
  CHALLENGE,
  CHALLENGE_HEAD,
  clusterOf,
  counterOf,
  envelopeBytes,
  keyIdOf,
  kindOf,
  MAX_DATAGRAM_LENGTH,
  NONCE_BYTES,
  PAYLOAD,
  PLAIN,
  PLAIN_HEAD,
  PROOF,
  PROOF_HEAD,
  putHead,
  putSeal,
  putU32,
  SEALED_HEAD,
  senderOf,
  SESSION_AT,
  SESSION_BYTES,
  sessionHighOf,
  sessionLowOf,
  voucherOf,
} from './envelope.ts';
import { Peer } from './peer.ts';
import type { Refusal } from './refusals.ts';

export type Opened =
  | { readonly kind: 'payload'; readonly sender: NodeId; readonly payload: Uint8Array }
  /** A challenge or a proof, to be sent back on the way the datagram came. */
  | { readonly kind: 'send'; readonly to: NodeId; readonly datagram: Uint8Array }
  /** The sender's session is accepted from now on. */
  | { readonly kind: 'proven'; readonly sender: NodeId }
  /** `sender`: the configured node that the datagram names, genuine or not; null when it names none. */
  | { readonly kind: 'refused'; readonly sender: NodeId | null; readonly reason: Refusal };

interface SecurityConfig {
  readonly self: NodeId;
  /** clusterTag of the cluster's name. */
  readonly clusterTag: number;
  /** Every configured node; this one may be among them. */
  readonly peers: readonly NodeId[];
  /** The first one encrypts, all decrypt. Empty: no encryption. */
  readonly keys: readonly ClusterKey[];
  /** Random bytes fit for keys. */
  readonly random: (bytes: number) => Uint8Array;
}

/**
 * Packets per subkey. AES-GCM should not seal more than 2^24.5 records of 16 KiB with one key (RFC 8446, section 5.5);
 * a datagram is no longer than four of those, and mostly a tenth of one.
 */
const EPOCH = 2 ** 22;
const EPOCH_BYTES = 4;
/** The last counter: reached after nine years at a million packets a second. */
const LAST_COUNTER = 2 ** 48 - 1;
const NOTHING = new Uint8Array(0);

export class Security {
  private readonly self: NodeId;
  private readonly cluster: number;
  private readonly random: (bytes: number) => Uint8Array;
  private readonly salt: number;
  private keys: readonly ClusterKey[];
  private peers: Map<number, Peer>;
  private session: Uint8Array;
  private counter = 0;
  private own: KeyInUse | null = null;
  private readonly subject = new Uint8Array(SESSION_BYTES + EPOCH_BYTES);
  private readonly counts = new Map<Refusal, number>();

  constructor(config: SecurityConfig) {
    this.self = config.self;
    this.cluster = config.clusterTag;
    this.random = config.random;
    this.keys = config.keys;
    this.session = config.random(SESSION_BYTES);
    this.salt = u32At(config.random(4), 0);
    this.peers = new Map();
    this.setPeers(config.peers);
  }

  /** Bytes that `seal` adds to a payload. Changes when the first key comes or the last one goes. */
  get overhead(): number {
    return envelopeBytes(this.keys.length > 0);
  }

  /** The datagram for a payload, ready for the socket. Throws a RangeError when it would be longer than 65535 bytes. */
  seal(payload: Uint8Array): Uint8Array {
    const length = payload.length + this.overhead;
    if (length > MAX_DATAGRAM_LENGTH) throw new RangeError(`a datagram of ${length} bytes is longer than UDP allows`);
    const datagram = briefBytes(length);
    if (this.keys.length > 0) return this.sealed(datagram, PAYLOAD, SEALED_HEAD, payload);
    putHead(datagram, PLAIN, this.cluster, this.self);
    datagram.set(payload, PLAIN_HEAD);
    return datagram;
  }

  /** Checks and decrypts one piece of splitDatagrams. Keeps no part of it. Never throws. `now`: milliseconds of a monotonic clock. */
  open(datagram: Uint8Array, now: number): Opened {
    const kind = kindOf(datagram);
    if (kind < 0) return this.refuse(null, 'malformed');
    if (clusterOf(datagram) !== this.cluster) return this.refuse(null, 'other-cluster');
    const sender = senderOf(datagram);
    if (sender === this.self) return this.refuse(null, 'own');
    const peer = this.peers.get(sender);
    if (peer === undefined) return this.refuse(null, 'stranger');
    if (kind === PLAIN) {
      if (this.keys.length > 0) return this.refuse(peer, 'plain');
      return { kind: 'payload', sender: peer.node, payload: briefCopy(datagram.subarray(PLAIN_HEAD)) };
    }
    if (this.keys.length === 0) return this.refuse(peer, 'sealed');
    if (kind === PAYLOAD) return this.openPayload(peer, datagram, now);
    return kind === CHALLENGE ? this.answer(peer, datagram, now) : this.check(peer, datagram, now);
  }

  /** Changes the keys. Packets under way stay readable as long as their key is in the list. */
  setKeys(keys: readonly ClusterKey[]): void {
    this.keys = keys;
    this.own = null;
    const used = (id: number): boolean => keys.some((key) => key.id === id);
    for (const peer of this.peers.values()) peer.keepOnly(used);
  }

  /** Changes the configured nodes. Keeps the sessions of those that stay. */
  setPeers(peers: readonly NodeId[]): void {
    const others = peers.filter((node) => node !== this.self);
    this.peers = new Map(others.map((node) => [node, this.peers.get(node) ?? new Peer(node)]));
  }

  /** How many datagrams were refused, by reason. */
  stats(): ReadonlyMap<Refusal, number> {
    return this.counts;
  }

  private openPayload(peer: Peer, datagram: Uint8Array, now: number): Opened {
    const window = peer.windowOf(sessionHighOf(datagram), sessionLowOf(datagram));
    if (window === null) return this.challenge(peer, datagram, now);
    const counter = counterOf(datagram);
    if (window.seen(counter)) return this.refuse(peer, 'replayed');
    const payload = this.unseal(peer, datagram, SEALED_HEAD, counter, true);
    if (typeof payload === 'string') return this.refuse(peer, payload);
    window.mark(counter);
    return { kind: 'payload', sender: peer.node, payload };
  }

  /** Answers a packet of an unknown session with a challenge, if its sender has the cluster's key. */
  private challenge(peer: Peer, datagram: Uint8Array, now: number): Opened {
    // The voucher shows that the sender has, or once had, the key. That is enough here, because no state is kept.
    const key = this.derive(datagram, counterOf(datagram));
    if (typeof key === 'string') return this.refuse(peer, key);
    if (!peer.challenges.take(sessionLowOf(datagram), this.salt, now)) return this.refuse(peer, 'unproven');
    const challenge = new Uint8Array(CHALLENGE_HEAD + NONCE_BYTES + TAG_BYTES);
    putU32(challenge, SEALED_HEAD, peer.node);
    putU32(challenge, SEALED_HEAD + 4, sessionHighOf(datagram));
    putU32(challenge, SEALED_HEAD + 8, sessionLowOf(datagram));
    this.sealed(challenge, CHALLENGE, CHALLENGE_HEAD, peer.nonceFor(this.random, now));
    this.count('unproven');
    return { kind: 'send', to: peer.node, datagram: challenge };
  }

  /** Answers a challenge to this node's present session. */
  private answer(peer: Peer, datagram: Uint8Array, now: number): Opened {
    if (addresseeOf(datagram) !== this.self) return this.refuse(peer, 'not-asked');
    for (let index = 0; index < SESSION_BYTES; index += 1)
      if (datagram[SEALED_HEAD + 4 + index] !== this.session[index]) return this.refuse(peer, 'not-asked');
    const window = peer.windowOf(sessionHighOf(datagram), sessionLowOf(datagram));
    const counter = counterOf(datagram);
    if (window !== null && window.seen(counter)) return this.refuse(peer, 'replayed');
    const nonce = this.unseal(peer, datagram, CHALLENGE_HEAD, counter, window !== null);
    if (typeof nonce === 'string') return this.refuse(peer, nonce);
    window?.mark(counter);
    if (!peer.answers.take(u32At(nonce, 0), this.salt, now)) return this.refuse(peer, 'replayed');
    const proof = new Uint8Array(PROOF_HEAD + TAG_BYTES);
    proof.set(nonce, SEALED_HEAD);
    this.sealed(proof, PROOF, PROOF_HEAD, NOTHING);
    return { kind: 'send', to: peer.node, datagram: proof };
  }

  /** Checks a proof: it must return the nonce that this node drew. */
  private check(peer: Peer, datagram: Uint8Array, now: number): Opened {
    if (!peer.asked(datagram, SEALED_HEAD, now)) return this.refuse(peer, 'not-asked');
    const counter = counterOf(datagram);
    const nothing = this.unseal(peer, datagram, PROOF_HEAD, counter, false);
    if (typeof nothing === 'string') {
      peer.countForged();
      return this.refuse(peer, nothing);
    }
    peer.believe(sessionHighOf(datagram), sessionLowOf(datagram), counter);
    return { kind: 'proven', sender: peer.node };
  }

  /** `known`: it belongs to the accepted session, whose keys are cached. */
  private unseal(
    peer: Peer,
    datagram: Uint8Array,
    head: number,
    counter: number,
    known: boolean,
  ): Uint8Array | Refusal {
    const epoch = Math.floor(counter / EPOCH);
    const kept = known ? peer.key(keyIdOf(datagram), epoch, voucherOf(datagram)) : null;
    const key = kept ?? this.derive(datagram, counter);
    if (typeof key === 'string') return key;
    const plain = key.open(counter, datagram, head);
    if (plain === null) return 'forged';
    if (known && kept === null) peer.keep(keyIdOf(datagram), epoch, key);
    return plain;
  }

  /** The session key that a datagram names. Its voucher must match. */
  private derive(datagram: Uint8Array, counter: number): SessionKey | 'unknown-key' | 'forged' {
    const id = keyIdOf(datagram);
    let reason: 'unknown-key' | 'forged' = 'unknown-key';
    for (const cluster of this.keys) {
      if (cluster.id !== id) continue;
      reason = 'forged';
      this.subject.set(datagram.subarray(SESSION_AT, SESSION_AT + SESSION_BYTES));
      putU32(this.subject, SESSION_BYTES, Math.floor(counter / EPOCH));
      const key = cluster.session(nodeId(senderOf(datagram)), this.subject);
      if (key.voucher === voucherOf(datagram)) return key;
    }
    return reason;
  }

  /** Writes the common fields and encrypts. The caller has written the fields of the kind before `head`. */
  private sealed(datagram: Uint8Array, kind: number, head: number, plain: Uint8Array): Uint8Array {
    if (this.counter > LAST_COUNTER) this.renew();
    const counter = this.counter;
    this.counter += 1;
    const { id, key } = this.sealing(Math.floor(counter / EPOCH));
    putHead(datagram, kind, this.cluster, this.self);
    putSeal(datagram, id, key.voucher, this.session, counter);
    key.seal(counter, datagram, head, plain);
    return datagram;
  }

  private sealing(epoch: number): KeyInUse {
    if (this.own !== null && this.own.epoch === epoch) return this.own;
    const [first] = this.keys;
    if (first === undefined) throw new Error('cannot encrypt without a key');
    this.subject.set(this.session);
    putU32(this.subject, SESSION_BYTES, epoch);
    this.own = new KeyInUse(first.id, epoch, first.session(this.self, this.subject));
    return this.own;
  }

  /** Starts a new session, which the peers ask to prove as after a restart. */
  private renew(): void {
    this.session = this.random(SESSION_BYTES);
    this.counter = 0;
    this.own = null;
  }

  private refuse(peer: Peer | null, reason: Refusal): Opened {
    this.count(reason);
    return { kind: 'refused', sender: peer === null ? null : peer.node, reason };
  }

  private count(reason: Refusal): void {
    this.counts.set(reason, (this.counts.get(reason) ?? 0) + 1);
  }
}
