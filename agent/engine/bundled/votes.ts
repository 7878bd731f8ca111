/** Runs the quorum's state machine with the ring's messages, the clock, the disk and the log. */
import { counted } from '../../core/counted.ts';
import { qdeviceMatter, type QDeviceMatter } from '../../core/quorum/halves.ts';
import { decodeQuorumMessage, encodeQuorumMessage, REPORT, type QuorumMessage } from '../../core/quorum/messages.ts';
import {
  quorumDeadline,
  quorumMemory,
  quorumStatus,
  quorumReport,
  startQuorum,
  stepQuorum,
  type QuorumInput,
  type QuorumSettings,
  type QuorumState,
  type QuorumStatus,
} from '../../core/quorum/quorum.ts';
import type { NodeId, RingId } from '../../core/totem/ids.ts';
import type { VotesState } from './engine-files.ts';

/** The first byte of messages about votes; messages of groups begin with smaller ones. */
const VOTES = 16;

interface VotesPorts {
  /** Milliseconds of a clock that only rises. */
  now(): number;
  /** Called after each view, and whenever quorum is won or lost. */
  quorate(quorate: boolean): void;
  log(severity: 'notice' | 'warning', message: string): void;
}

interface RegularView {
  readonly ring: RingId;
  readonly members: readonly NodeId[];
  /** The transitional configuration. */
  readonly from: readonly NodeId[];
  readonly left: readonly NodeId[];
}

export class Votes {
  readonly #store: VotesState;
  readonly #ports: VotesPorts;
  #state: QuorumState;

  constructor(settings: QuorumSettings, store: VotesState, ports: VotesPorts) {
    this.#store = store;
    this.#ports = ports;
    this.#state = startQuorum(settings, store.memory, { hasTree: true });
  }

  get status(): QuorumStatus {
    return quorumStatus(this.#state);
  }
  /** The question for the QDevice now, or null. */
  get matter(): QDeviceMatter | null {
    return qdeviceMatter(this.#state);
  }
  /** The QDevice's answers to the members of this ring. */
  get contacts(): ReadonlyMap<NodeId, boolean> {
    return this.#state.contacts;
  }
  deadline(): number {
    return quorumDeadline(this.#state);
  }
  timer(): void {
    if (this.deadline() <= this.#ports.now()) this.#step({ kind: 'timer', now: this.#ports.now() });
  }

  /** Handles a regular view. Returns the payload to multicast in it first. */
  view(view: RegularView): Uint8Array | null {
    this.#step({ kind: 'view', ...view, now: this.#ports.now() });
    this.#ports.quorate(this.status.quorate);
    const report = quorumReport(this.#state);
    return report === null ? null : message({ kind: 'report', report });
  }

  /** Handles a payload in the ring's order. False when it is not about votes. */
  deliver(sender: NodeId, payload: Uint8Array, nameOf: (node: NodeId) => string): boolean {
    if (payload[0] !== VOTES) return false;
    const decoded = decodeQuorumMessage(payload.subarray(1));
    if (!decoded.ok) {
      this.#ports.log(
        'warning',
        `${nameOf(sender)} sent vote information that this version does not understand: ${decoded.error}`,
      );
      return true;
    }
    const said = decoded.value;
    switch (said.kind) {
      case 'report':
        this.#step({ kind: 'report', node: sender, report: said.report, now: this.#ports.now() });
        break;
      case 'expected':
        this.#ports.log('warning', `expected votes were manually set to ${said.votes} on ${nameOf(said.by)}`);
        this.#step({ kind: 'expected', votes: said.votes });
        break;
      case 'qdevice':
        this.#step({ ...said, node: sender });
        break;
      case 'cancelWait':
        this.#ports.log('warning', `wait_for_all was manually canceled on ${nameOf(said.by)}`);
        this.#step({ kind: 'cancelWait' });
    }
    return true;
  }

  /** Returns the payload that sets the expected votes on all nodes. Throws when the number is impossible. */
  expected(votes: number, by: NodeId): Uint8Array {
    const tried = stepQuorum(this.#state, { kind: 'expected', votes });
    if (!tried.ok) throw new Error(tried.error);
    return message({ kind: 'expected', votes, by });
  }

  /** Returns the payload that tells all members whether the QDevice votes for this ring. */
  qdevice(ring: RingId, votes: boolean): Uint8Array {
    return message({ kind: 'qdevice', ring, votes });
  }

  /** See GroupEngine.treeInSync. */
  treeKept(ring: RingId): void {
    this.#step({ kind: 'kept', ring });
  }

  settings(settings: QuorumSettings): void {
    this.#step({ kind: 'settings', settings });
  }

  leave(): void {
    this.#step({ kind: 'leave' });
  }

  #step(input: QuorumInput): void {
    const before = this.status;
    const remembered = quorumMemory(this.#state);
    const next = stepQuorum(this.#state, input);
    // The number was possible when it was requested and may be impossible now: then all nodes refuse it.
    if (!next.ok) return this.#ports.log('warning', next.error);
    const memory = quorumMemory(next.value);
    if (memory !== remembered) this.#store.persist(memory);
    this.#state = next.value;
    if (before.quorate === this.status.quorate) return;
    if (input.kind === 'leave') this.#ports.log('notice', 'this node is leaving the membership');
    else if (this.status.quorate) this.#ports.log('notice', quorumWon(this.status));
    else this.#ports.log('warning', quorumLost(this.status));
    this.#ports.quorate(this.status.quorate);
  }
}

const quorumWon = ({ totalVotes, expectedVotes }: QuorumStatus): string =>
  `this node is in the quorate partition: ${totalVotes} of ${counted(expectedVotes, 'vote')}`;

function quorumLost({ totalVotes, quorum, flags }: QuorumStatus): string {
  if (totalVotes < quorum)
    return `quorum is lost: this partition has ${counted(totalVotes, 'vote')}, but needs ${quorum}`;
  if (flags.includes('2Node')) {
    return 'quorum is lost: the other node may be running alone. If you are sure that it is powered off, run "pvecm expected 1"';
  }
  return flags.includes('WaitForAll')
    ? `quorum is lost: ${counted(totalVotes, 'vote is', 'votes are')} normally enough for quorum, but wait_for_all first requires all nodes to be online at the same time`
    : `quorum is lost: ${counted(totalVotes, 'vote is', 'votes are')} normally enough for quorum, but this node may be out of date, because the unreachable nodes may have continued to operate without it`;
}

/** A node's message about its own votes belongs to one view and is not repeated in the next. */
export const isQuorumReport = (payload: Uint8Array): boolean => payload[0] === VOTES && payload[1] === REPORT;

function message(said: QuorumMessage): Uint8Array {
  const bytes = encodeQuorumMessage(said);
  const payload = new Uint8Array(1 + bytes.length);
  payload[0] = VOTES;
  payload.set(bytes, 1);
  return payload;
}
