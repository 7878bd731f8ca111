/**
 * Watches a running node: records the corosync.conf with which it is in a quorate ring, returns to that file when a newer
 * one forms no ring, and restores a file that somebody removed. The rule is in choose-conf.ts.
 */
import type { EngineKind } from '../../core/conf/engines.ts';
import { versionOf } from '../../core/conf/read-model.ts';
import type { EngineStatus } from '../../core/engine/engine.ts';
import type { EventSeverity } from '../../os/event-log.ts';
import { messageOf } from '../../core/result.ts';
import type { News } from '../news/news.ts';
import { giveUp, givesUp, isConfirmed, prove, type Fault } from './choose-conf.ts';
import type { StoredRecord } from '../../node/conf-record.ts';
import { fallbackConf, whyReturn, type Fallback } from './fallback.ts';
import type { Idle } from '../../os/idle.ts';
import type { Instant } from '../../core/stored-deadline.ts';

const POLL_MS = 1_000;
/** A file counts as proven after this time with quorum: at a reload the old ring may still have quorum for a moment. */
const PROVEN_AFTER_MS = 3_000;
/** How often a node asks whether the others have no quorum with their confirmed file either. */
const ASK_MS = 10_000;

export interface LastGoodPorts {
  status(): EngineStatus;
  engine(): EngineKind;
  /** This node's corosync.conf, restored if somebody removed it; null when this node is in no cluster. */
  conf(): string | null;
  readonly record: StoredRecord;
  /** A file is on trial: the apply rolls it back by its own clock. */
  onTrial(): boolean;
  restartEngine(): Promise<void>;
  /**
   * Another node has quorum and the same file on its disk. It has yet to restart its engine with it: so a cluster moves to
   * another network by hand, node by node (pvecm(1) of Proxmox VE, "Separate After Cluster Creation").
   */
  isAwaited(text: string): Promise<boolean>;
  /** The answers of the other nodes, at their addresses in this file. */
  ask(older: string): Promise<readonly News[]>;
  /** Milliseconds of a clock that never goes back. */
  monotonic(): number;
  instant(): Instant;
  log(severity: EventSeverity, message: string): void;
}

export class LastGood {
  readonly #ports: LastGoodPorts;
  /** Since when this node has had, or lacked, quorum with this text. */
  #state: { readonly text: string; readonly quorate: boolean; readonly since: number } | null = null;
  #askedAt = -Infinity;
  #said = '';

  constructor(ports: LastGoodPorts) {
    this.#ports = ports;
  }

  /** A confirmed file that has brought this node no quorum for long, or null. The others may ask for it. */
  fallback(): Fallback | null {
    const { monotonic, record } = this.#ports;
    if (this.#state === null || this.#state.quorate) return null;
    return fallbackConf(record.read(), this.#state.text, monotonic() - this.#state.since);
  }

  async look(): Promise<void> {
    const { record, monotonic, onTrial, status } = this.#ports;
    if (onTrial()) {
      this.#state = null;
      return;
    }
    const text = this.#ports.conf();
    const known = record.read();
    if (text === null) return;
    const { state, quorum, members, configVersion } = status();
    const quorate = state.kind === 'operational' && quorum.quorate;
    if (this.#state?.text !== text || this.#state.quorate !== quorate) {
      this.#state = { text, quorate, since: monotonic() };
    }
    const lasted = monotonic() - this.#state.since;
    if (quorate) {
      const proof = { text, engine: this.#ports.engine(), started: false };
      if (lasted >= PROVEN_AFTER_MS && configVersion === versionOf(text))
        await record.change((one) => prove(one, proof));
      return;
    }
    if (state.kind === 'operational' && (known.starts?.count ?? 0) > 0) {
      await record.change((one) => ({ ...one, starts: one.starts && { ...one.starts, count: 0 } }));
    }
    if (isConfirmed(known, text)) return this.#returnTogether();
    const others = members.filter((member) => !member.local && member.state === 'member').length;
    const fault = givesUp(known, text, { withoutQuorumMs: lasted, others });
    if (fault === null) return;
    if (fault.kind === 'alone' && (await this.#ports.isAwaited(text))) {
      this.#say(
        'warning',
        `${fault.reason}. The other nodes have the same file: restart the cluster engine on them too`,
      );
      this.#state = null;
      return;
    }
    await this.#giveUp(text, fault);
  }

  async #returnTogether(): Promise<void> {
    const { ask, monotonic, status } = this.#ports;
    const fallback = this.fallback();
    if (fallback === null || fallback.conf !== this.#state?.text || monotonic() - this.#askedAt < ASK_MS) return;
    this.#askedAt = monotonic();
    const fault = whyReturn(fallback, status().localNode, await ask(fallback.older));
    if (fault !== null && fallback.conf === this.#ports.conf()) await this.#giveUp(fallback.conf, fault);
  }

  async #giveUp(text: string, fault: Fault): Promise<void> {
    const { instant, record, restartEngine } = this.#ports;
    await record.change((one) => giveUp(one, text, fault, instant()));
    this.#say('error', `${fault.reason}: restarting the cluster engine with the last corosync.conf that worked`);
    this.#state = null;
    // The start chooses the file (prepare-engine.ts).
    await restartEngine();
  }

  #say(severity: EventSeverity, message: string): void {
    if (message !== this.#said) this.#ports.log(severity, message);
    this.#said = message;
  }
}

/** Checks again and again until it is closed. */
export function keepLastGood(
  ports: LastGoodPorts & Pick<Idle, 'regularly'>,
): Pick<LastGood, 'fallback'> & { close(): void } {
  const lastGood = new LastGood(ports);
  let looking = false;
  const end = ports.regularly(POLL_MS, () => {
    if (looking) return;
    looking = true;
    void lastGood
      .look()
      .catch((error: unknown) => ports.log('warning', `the last good corosync.conf: ${messageOf(error)}`))
      .finally(() => (looking = false));
  });
  return { close: end, fallback: () => lastGood.fallback() };
}
