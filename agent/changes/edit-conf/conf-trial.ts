/** The corosync.conf that is on trial on this node: what the node rolls back to, and when. */
import type { EngineKind } from '../../core/conf/engines.ts';
import { versionOf } from '../../core/conf/read-model.ts';
import { messageOf } from '../../core/result.ts';
import type { ConfPartPorts } from './conf-ports.ts';
import { awaitsNode } from './hand-written.ts';
import { isConfirming, patienceMs } from '../../rollout/decide.ts';
import { isByHand, joiningOf, type ConfRollout, type Rollout, type Trial } from '../../core/rollout/record.ts';
import { deadlineIn, timeLeft } from '../../core/stored-deadline.ts';

interface Ports extends Pick<ConfPartPorts, 'disk' | 'instant' | 'log' | 'monotonic'> {
  readonly clock: Pick<ConfPartPorts['clock'], 'now'>;
  readonly confirmed: Pick<ConfPartPorts['confirmed'], 'add' | 'has'>;
  readonly engine: Pick<ConfPartPorts['engine'], 'kind'>;
}

export class ConfTrial {
  readonly #ports: Ports;
  #present: Trial | null;
  #deadline: number | null = null;

  constructor(ports: Ports) {
    this.#ports = ports;
    const trial = ports.disk.readTrial();
    // `end` confirms the file and then deletes the trial. This node may have stopped between the two.
    this.#present = trial?.undone === false && ports.confirmed.has(trial.change.after) ? null : trial;
    // A rollout that ended after its check has left staged files.
    if (this.#present === null) {
      ports.disk.clear();
      return;
    }
    // The note of an earlier agent has only the wall clock: never longer than an hour, whatever that clock says.
    const left = timeLeft(this.#present, ports.instant());
    this.#deadline = ports.monotonic() + Math.max(0, Math.min(left, 3_600_000));
  }

  get present(): Trial | null {
    return this.#present;
  }
  get deadline(): number | null {
    return this.#deadline;
  }

  /** Puts everything on disk that the change and its rollback need. Throws when there is no room. */
  stage(rollout: ConfRollout, authkey?: Uint8Array): void {
    this.#ports.disk.stage(this.#of(rollout), authkey);
  }

  #of(rollout: ConfRollout): Trial {
    const { disk, instant } = this.#ports;
    const { id, change } = rollout;
    const present = disk.readConf();
    // A node that already has the new file rolls back to the same old file as the others.
    const before = present === null || present === change.after ? change.before : present;
    return {
      id,
      change: { ...change, before },
      ...deadlineIn(patienceMs(rollout), instant()),
      stagedWallMs: this.#ports.clock.now(),
      confirming: false,
      loaded: false,
      undone: false,
      awaitsNode: awaitsNode(rollout),
    };
  }

  /** From now on this node rolls back by its own clock. */
  begin(rollout: ConfRollout): void {
    const { disk, monotonic } = this.#ports;
    if (this.#present?.id === rollout.id) return;
    this.#deadline = monotonic() + patienceMs(rollout);
    try {
      disk.begin();
      this.#present = disk.readTrial() ?? this.#of(rollout);
    } catch (error) {
      // The trial may have begun before the error.
      this.#present ??= disk.readTrial();
      throw error;
    }
  }

  /** The rollout has reached its next stage: the time limit of this node begins anew. */
  recordChanged(rollout: Rollout): void {
    if (this.#present?.id !== rollout.id || this.#present.undone || rollout.outcome !== null) return;
    const confirming = isConfirming(rollout);
    // A restarted pmxcfs reports the existing record as changed. If that restarted the countdown, this node would roll back after the others.
    // A join does restart it, because the cluster extends a join by changing its record (`renewal` in decide.ts).
    if (confirming && this.#present.confirming && joiningOf(rollout).length === 0) return;
    const patience = patienceMs(rollout);
    this.#deadline = this.#ports.monotonic() + patience;
    this.note({ ...deadlineIn(patience, this.#ports.instant()), confirming });
  }

  /** Changes the trial in memory even when the disk fails: a full disk must not keep the node from rolling back. */
  note(change: Partial<Trial>): void {
    if (this.#present === null) return;
    this.#present = { ...this.#present, ...change };
    try {
      this.#ports.disk.writeTrial(this.#present);
    } catch (error) {
      this.#ports.log('warning', `the unconfirmed corosync.conf change cannot be recorded: ${messageOf(error)}`);
    }
  }

  async end(kept: boolean): Promise<void> {
    const { disk, log } = this.#ports;
    if (kept && this.#present !== null) {
      const { after, engine } = this.#present.change;
      // Note it before the trial is deleted. Afterwards nothing else on this node says that the cluster confirmed the file.
      await noteConfirmed(this.#ports, after, engine?.to, !isByHand(this.#present));
      log('notice', `corosync.conf version ${versionOf(after) ?? '?'} is confirmed`);
    }
    this.#present = null;
    this.#deadline = null;
    disk.clear();
  }
}

/** Notes on this node's disk that the file is the cluster's. `isWhole`: all of its settings are in effect. */
export async function noteConfirmed(
  {
    confirmed,
    engine,
    log,
  }: Pick<ConfPartPorts, 'log'> & {
    readonly confirmed: Pick<ConfPartPorts['confirmed'], 'add'>;
    readonly engine: Pick<ConfPartPorts['engine'], 'kind'>;
  },
  text: string,
  kind: EngineKind = engine.kind(),
  isWhole = true,
): Promise<void> {
  try {
    await confirmed.add(text, kind, isWhole);
  } catch (error) {
    // A full disk must not keep a trial open. The node notes it later (last-good/keep-last-good.ts).
    log('warning', `the confirmed corosync.conf cannot be recorded: ${messageOf(error)}`);
  }
}
