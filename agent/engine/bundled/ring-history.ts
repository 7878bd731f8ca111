/** Says why the ring changed, and when and why each absent node left it. */
import type { NodeId } from '../../core/totem/ids.ts';
import type { PathStatus } from '../../core/totem/links/link-types.ts';
import type { Absence, LostNode, RingCause } from '../../core/totem/ring-change.ts';
import type { Departure } from '../../core/engine/engine.ts';

interface RingHistoryPorts {
  nameOf(node: NodeId): string;
  /** The token timeout in milliseconds. */
  tokenTimeout(): number;
  links(): readonly PathStatus[];
  log(severity: 'warning', message: string): void;
}

export class RingHistory {
  readonly #ports: RingHistoryPorts;
  readonly #departures = new Map<NodeId, Departure>();

  constructor(ports: RingHistoryPorts) {
    this.#ports = ports;
  }

  /** When and why a node left; undefined for members, and for nodes not seen since this engine started. */
  departure(node: NodeId): Departure | undefined {
    return this.#departures.get(node);
  }

  /**
   * Takes note of a new ring and returns the cause in words. `now` is on the clock of the links; `atMs` is the same
   * moment in milliseconds since 1970.
   */
  changed(
    members: readonly NodeId[],
    cause: RingCause | null,
    lost: readonly LostNode[],
    now: number,
    atMs: number,
  ): string {
    const { nameOf, log } = this.#ports;
    const words = cause === null ? 'unknown cause' : this.#causeWords(cause);
    const noAnswer = cause?.kind === 'token-lost' || cause?.kind === 'stood-still' ? words : 'it did not respond';
    for (const node of members) this.#departures.delete(node);
    for (const { node, absence } of lost) {
      const reason = this.#reason(node, absence, noAnswer, now);
      this.#departures.set(node, { atMs, reason });
      log('warning', `${nameOf(node)} (node ${node}) left the membership: ${reason}`);
    }
    return words;
  }

  #causeWords(cause: RingCause): string {
    const { nameOf, tokenTimeout } = this.#ports;
    switch (cause.kind) {
      case 'started':
        return 'the cluster engine on this node started';
      case 'token-lost':
        return `token lost after ${tokenTimeout()} ms`;
      case 'stood-still':
        return `this node stalled for ${cause.ms} ms`;
      case 'joined':
        return `${nameOf(cause.node)} asked to join`;
      case 'merged':
        return `merged with the partition of ${nameOf(cause.node)}`;
      case 'restarted':
        return `the engine of ${nameOf(cause.node)} restarted`;
      case 'stopped':
        return `the cluster engine on ${nameOf(cause.node)} was stopped`;
      case 'left-behind':
        return `${nameOf(cause.node)} formed a new membership without this node`;
      case 'outdated':
        return `${nameOf(cause.node)} had a newer corosync.conf`;
      case 'reconfigured':
        return 'corosync.conf changed';
    }
  }

  #reason(node: NodeId, absence: Absence, noAnswer: string, now: number): string {
    switch (absence.kind) {
      case 'stopped':
        return 'its engine was stopped';
      case 'removed':
        return 'it is no longer in the nodelist';
      case 'other-version':
        return 'it has a different version of corosync.conf';
      case 'deaf':
        return 'it receives no packets from this node';
      case 'unheard':
        return `${this.#ports.nameOf(absence.by)} receives no packets from it`;
      case 'silent':
        return `${noAnswer}; ${this.#lastHeard(node, now)}`;
    }
  }

  #lastHeard(node: NodeId, now: number): string {
    const [last] = this.#ports
      .links()
      .filter(({ peer, heardAt }) => peer === node && heardAt !== null)
      .sort((a, b) => (b.heardAt ?? 0) - (a.heardAt ?? 0));
    if (last === undefined || last.heardAt === null) return 'no packets were received from it on any link';
    return `last heard ${Math.round(now - last.heardAt)} ms earlier, on link ${last.link}`;
  }
}
