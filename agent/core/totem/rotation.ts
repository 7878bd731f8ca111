/** One visit of the token: sends messages, asks for missing ones, and makes the next token (Totem, section 3). */
import type { NodeId } from './ids.ts';
import type { MessageLog } from './message-log.ts';
import { MISSING_BYTES, TOKEN_BYTES, type TokenPacket } from './packet.ts';

/** Most messages that some member may lack: limits memory and the burst of a recovery. */
const MAX_UNCONFIRMED = 2000;
/** The same in bytes, for large packets. */
const MAX_UNCONFIRMED_BYTES = 32 * 1024 * 1024;
/** Most missing messages that one token asks for. */
const MAX_MISSING = 60;
/** With at most so many messages in a rotation, the token may rest. */
const FEW = 2;
const NOTHING: ReadonlySet<number> = new Set();

/**
 * How long a node may hold the token. `briefly`: few messages are sent, and the node that sent the last one, or the
 * representative, may hold it for a moment. `long`: no node has sent anything for two rotations, and the representative may.
 */
type Rest = 'none' | 'briefly' | 'long';

/** Whether the token may be resting, after a rotation with so many messages. */
export const mayRest = (flow: number): boolean => flow <= 2 * FEW;

export interface NextBody {
  /** MESSAGE_OVERHEAD free bytes, then the body. */
  readonly buffer: Uint8Array;
  readonly safe: boolean;
  /** A message of an old ring, resent in recovery. */
  readonly encapsulated: boolean;
}

/** The node that the token visits. */
export interface Visitor {
  readonly self: NodeId;
  /** Number of members of the ring. */
  readonly members: number;
  /** Most messages of all nodes in one rotation. */
  readonly window: number;
  /** Largest packet in bytes. */
  readonly datagram: number;
  /** The ring is in recovery. */
  readonly recovering: boolean;
  /** Ask only for messages that were missing at the last visit too. */
  readonly patient: boolean;
  /** About how many messages wait here. */
  readonly waiting: () => number;
  readonly resend: (packet: Uint8Array) => void;
  readonly nextBody: () => NextBody | null;
  readonly originate: (seq: number, body: NextBody) => void;
}

/** The state that a node keeps between two visits of the token. */
export class Rotation {
  private lastAru = 0;
  private aruBefore = 0;
  private sentLastVisit = 0;
  private waitedLastVisit = 0;
  private idleVisits = 0;
  private stirred = false;
  private lastFlow = 0;
  private lastSeq = 0;
  /** Messages that this node has resent at its last visit. */
  private lastResent: ReadonlySet<number> = NOTHING;

  /** The value at the token's last visit. */
  rest: Rest = 'none';
  /** This node has sent something at the last visit, and is likely to go on. */
  get hasSent(): boolean {
    return this.sentLastVisit > 0;
  }
  /** The representative may keep the token for long now. It finds the ring idle one rotation before the other nodes do. */
  get mayRestLong(): boolean {
    return this.idleVisits > 0;
  }
  /** Another node has something to send: keeps the token moving. */
  stir(): void {
    this.idleVisits = 0;
    this.stirred = true;
  }

  /** `rested`: the token has not gone round since the last visit. `stable`: every member has the messages up to here. */
  visit(
    token: TokenPacket,
    log: MessageLog,
    visitor: Visitor,
    rested = false,
  ): { readonly next: TokenPacket; readonly stable: number } {
    log.high = Math.max(log.high, token.seq);
    const others = Math.max(0, token.flow - this.sentLastVisit);
    const waiting = visitor.waiting();
    const backlog = Math.max(0, token.backlog - this.waitedLastVisit) + waiting;
    const { resent, stillMissing } = resend(token.missing, log, this.lastResent, visitor);
    this.lastResent = resent;
    const sent = sendNew(token, visitor, allowance(token, visitor, others + resent.size, waiting, backlog));
    const seq = token.seq + sent;
    let { aru, aruSetter } = token;
    if (log.aru < aru || aruSetter === visitor.self || aruSetter === 0) {
      aru = log.aru;
      aruSetter = aru === seq ? 0 : visitor.self;
    }
    const overdue = visitor.patient && !visitor.recovering ? Math.min(seq, this.lastSeq) : seq;
    this.lastSeq = seq;
    const room = Math.floor((visitor.datagram - TOKEN_BYTES) / MISSING_BYTES);
    const missing = withOwn(stillMissing, log, overdue, Math.min(MAX_MISSING, room));
    // All members have seen the aru of the last visit and not lowered it.
    if (!rested) this.aruBefore = this.lastAru;
    const stable = Math.min(aru, this.aruBefore);
    this.lastAru = aru;
    this.sentLastVisit = sent + resent.size;
    this.waitedLastVisit = waiting;
    const quiet = countQuiet(token.quiet, sent === 0 && log.aru >= seq, visitor);
    const flow = others + sent + resent.size;
    const isWhole = resent.size === 0 && missing.length === 0;
    this.idleVisits = isWhole && sent + others === 0 && stable === seq ? this.idleVisits + 1 : 0;
    // A small cluster mostly waits for its disks, and each rotation of the token meanwhile costs every node two packets and
    // a wakeup. A node with something to send wakes the token: all nodes see a flow of at most twice FEW (mayRest).
    const isCalm = isWhole && sent <= FEW && aru === seq && token.flow <= FEW && this.lastFlow <= FEW;
    this.rest = this.idleVisits > 1 ? 'long' : isCalm && !this.stirred ? 'briefly' : 'none';
    this.stirred = false;
    this.lastFlow = flow;
    const { kind, ring } = token;
    const hop = token.hop + 1;
    const next = { kind, sender: visitor.self, ring, hop, seq, aru, aruSetter, flow, backlog, quiet, missing };
    return { next, stable };
  }
}

/**
 * Resends the requested messages that this node has, and removes them from the list. A message that it resent at its last
 * visit too stays on the list: the requesting node may not hear this one, so the next node resends it as well.
 */
function resend(
  asked: readonly number[],
  log: MessageLog,
  lastResent: ReadonlySet<number>,
  visitor: Visitor,
): { readonly resent: ReadonlySet<number>; readonly stillMissing: readonly number[] } {
  if (asked.length === 0) return { resent: NOTHING, stillMissing: asked };
  const resent = new Set<number>();
  const stillMissing: number[] = [];
  for (const seq of asked) {
    const message = log.get(seq);
    if (message !== undefined) {
      resent.add(seq);
      visitor.resend(message.packet);
    }
    if (message === undefined || lastResent.has(seq)) stillMissing.push(seq);
  }
  return { resent, stillMissing };
}

function withOwn(stillMissing: readonly number[], log: MessageLog, overdue: number, most: number): readonly number[] {
  const own = log.missing(overdue, most);
  if (own.length === 0) return stillMissing;
  if (stillMissing.length === 0) return own;
  return [...stillMissing, ...own.filter((seq) => !stillMissing.includes(seq))].slice(0, most);
}

/**
 * How many new messages this visit may send (Totem, section 3.3): the rest of the window, shared in proportion to the
 * waiting messages of each node. Every node may always send half of an equal share, so that no sender can starve others.
 */
function allowance(token: TokenPacket, visitor: Visitor, used: number, waiting: number, backlog: number): number {
  if (waiting === 0) return 0;
  const { window, members, datagram } = visitor;
  const own = Math.floor((window * waiting) / backlog);
  const sure = Math.max(1, Math.floor(window / (2 * members)));
  const unconfirmed = Math.min(MAX_UNCONFIRMED, Math.max(2 * window, Math.floor(MAX_UNCONFIRMED_BYTES / datagram)));
  return Math.min(Math.max(sure, Math.min(own, window - used)), unconfirmed - (token.seq - token.aru));
}

function sendNew(token: TokenPacket, visitor: Visitor, allowed: number): number {
  let sent = 0;
  while (sent < allowed) {
    const body = visitor.nextBody();
    if (body === null) break;
    sent += 1;
    visitor.originate(token.seq + sent, body);
  }
  return sent;
}

/** Recovery is over when all members in a row lacked nothing and had nothing to resend. */
function countQuiet(quiet: number, lacksNothing: boolean, visitor: Visitor): number {
  if (!visitor.recovering || quiet >= visitor.members) return quiet;
  return lacksNothing && visitor.waiting() === 0 ? quiet + 1 : 0;
}
