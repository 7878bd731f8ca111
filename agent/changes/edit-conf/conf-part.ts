/**
 * A node's part in a new corosync.conf: it checks the file, installs it, has the engine load it, and rolls back by its own
 * clock unless the rollout is confirmed. Every step may be repeated from anywhere.
 */
import { startsToUseAuthkey } from '../../core/conf/encryption.ts';
import { versionOf } from '../../core/conf/read-model.ts';
import { messageOf } from '../../core/result.ts';
import { UNCONFIRMED } from '../../rollout/decide.ts';
import { faultWords } from '../../rollout/last-good/choose-conf.ts';
import type { Writer } from '../../rollout/task-log/hand-edit.ts';
import type { ExpectedFile } from '../../core/pmxcfs/control.ts';
import type { MemberNews } from '../../rollout/news/news.ts';
import { ConfAtRest } from './conf-at-rest.ts';
import { roundTripsOf } from '../../core/conf/index.ts';
import { installedReader } from '../../node/packages/installed-build.ts';
import { PLANS } from './ask-nodes.ts';
import { cannotWrite, checkConf, othersLeave, readPreflightFacts, whyNotHere } from './conf-check.ts';
import { changeTreeConf } from './conf-in-tree.ts';
import { ConfLoading } from './conf-load.ts';
import type { ConfPartPorts } from './conf-ports.ts';
import { ConfTrial } from './conf-trial.ts';
import { HEALTH, readLocalHealth } from './health/local-health.ts';
import { watchRollback } from './health/watch-rollback.ts';
import { startPacemaker, stopPacemaker } from './restart-stack.ts';
import { KeyRecipient } from './sealed-key.ts';
import { answerQuestion } from './tree-questions.ts';
import type { Look, PartOnTrial, Said } from '../../rollout/follower.ts';
import {
  isOfConf,
  type ConfRollout,
  type NodeFacts,
  type Rollout,
  type Stage,
  type Trial,
} from '../../core/rollout/record.ts';
import { textOf } from '../../core/rollout/kinds/conf-change.ts';
import { Renaming } from '../addresses-and-names/renaming.ts';
import type { RecordRead } from '../../rollout/store.ts';

export class ConfPart implements PartOnTrial {
  readonly #ports: ConfPartPorts;
  readonly #trial: ConfTrial;
  readonly #loading: ConfLoading;
  readonly #atRest: ConfAtRest;
  readonly #renaming: Renaming;
  readonly #recipient = new KeyRecipient();
  readonly #watchRollback: (look: Look) => void;

  constructor(ports: ConfPartPorts) {
    this.#ports = ports;
    this.#trial = new ConfTrial(ports);
    this.#loading = new ConfLoading(ports, this.#trial);
    this.#atRest = new ConfAtRest(ports, this.#trial);
    this.#renaming = new Renaming(ports);
    this.#watchRollback = watchRollback(ports);
  }

  get trial(): Trial | null {
    return this.#trial.present;
  }
  get deadline(): number | null {
    return this.#trial.deadline;
  }
  facts(): Pick<NodeFacts, 'disk' | 'running' | 'kept' | 'answersPlans' | 'answersHealth'> {
    const { disk, engine, digest } = this.#ports;
    const text = disk.readConf();
    const { state, configVersion } = engine.status();
    const kept = engine.startupSettings?.() ?? null;
    return {
      ...(this.#ports.machine !== undefined && { answersPlans: true as const }),
      ...(this.#ports.stack !== undefined && { answersHealth: true as const }),
      disk: text === null ? null : { version: versionOf(text), digest: digest(text) },
      running: state.kind === 'down' ? null : configVersion,
      ...(kept !== null && { kept }),
    };
  }

  recordChanged(rollout: Rollout): void {
    this.#trial.recordChanged(rollout);
  }

  async carryOut(rollout: Rollout, stage: Stage, forMs: number): Promise<Said | null> {
    const { name } = stage;
    if (!isOfConf(rollout)) throw new Error('the change does not include corosync.conf');
    if (name === 'check')
      return checkConf(
        this.#ports,
        { recipient: this.#recipient, renaming: this.#renaming, trial: this.#trial },
        rollout,
      );
    if (name === 'depart') return othersLeave(this.#ports, rollout);
    if (name === 'install') return this.#install(rollout, stage);
    if (name === 'load') return this.#loading.load(rollout, stage, forMs);
    if (name === 'rename') return this.#renaming.carryOut(rollout.change);
    return { state: 'failed', detail: `the agent on this node does not support the apply stage "${name}"` };
  }

  /** Answers the question of a plan at this path of the tree. `tryWrite` throws when the disk would not take the text. */
  answerPlan(path: string, tryWrite: (text: string) => void): Promise<void> {
    const ports = this.#ports;
    return answerQuestion(ports, PLANS, path, async (asked) => {
      const own = await ports.machine?.(asked);
      const machine = { addresses: [], ...own, roundTrips: roundTripsOf(ports.engine.status().links) };
      const [refusal, preflight] = await Promise.all([
        whyNotHere(ports, { ...asked, getsAuthkey: startsToUseAuthkey(asked) }, own).then(
          (fault) => fault && faultWords(fault),
        ),
        readPreflightFacts(ports, asked.before, asked.after),
      ]);
      try {
        if (refusal === null) tryWrite(asked.before + asked.after);
        const { builds } = installedReader(ports.engine.kind());
        return { refusal, machine, preflight, builds, publicKey: this.#recipient.publicKey };
      } catch (error) {
        return { refusal: cannotWrite(error), machine };
      }
    });
  }

  /** Answers the question for this node's health at this path of the tree. */
  answerHealth(path: string): Promise<void> {
    const ports = this.#ports;
    return answerQuestion(ports, HEALTH, path, ({ expected }) => readLocalHealth(ports, this.#trial.present, expected));
  }

  async #install(rollout: ConfRollout, stage: Stage): Promise<Said> {
    const { disk, log } = this.#ports;
    const { after, engine, method } = rollout.change;
    const text = textOf(rollout.change, stage);
    const version = versionOf(text) ?? '?';
    try {
      // Note the trial before the file is written: a node that stops between the two then rolls back.
      this.#trial.begin(rollout);
      // A node that restarts before its engine was changed must start with the old file.
      if (text !== after) disk.writeConf(text);
      else if (engine === undefined) disk.install(after);
      // The next stage begins when all nodes have finished this one, so Pacemaker stops everywhere before it starts anywhere.
      if (method === 'whole-restart' && engine === undefined) await stopPacemaker(this.#ports, this.#trial);
    } catch (error) {
      return { state: 'failed', detail: `it cannot be installed here: ${messageOf(error)}` };
    }
    log(
      'notice',
      `corosync.conf version ${version} by ${rollout.author} is installed on this node and waiting for confirmation`,
    );
    return { state: 'done', detail: `version ${version} is on disk` };
  }

  async rollBack(why: string, treeWritable: boolean): Promise<string> {
    const trial = this.#trial.present;
    if (trial === null) {
      this.#ports.disk.clear();
      return 'nothing was changed here';
    }
    if (!trial.undone) {
      await this.#loading.rollBack(why, treeWritable);
      this.#trial.note({ undone: true });
    }
    this.#renaming.rollBack(trial.change);
    return !trial.undone && trial.confirming && why === UNCONFIRMED.reason
      ? why
      : `version ${versionOf(trial.change.before) ?? '?'} is running again`;
  }

  async endTrial(kept: boolean): Promise<void> {
    await startPacemaker(this.#ports, this.#trial);
    return this.#trial.end(kept);
  }

  async beforeRecord(record: RecordRead, next: Rollout): Promise<readonly ExpectedFile[]> {
    if (!isOfConf(next)) throw new Error('the change does not include corosync.conf');
    return changeTreeConf(this.#ports, this.#renaming, record, next);
  }

  /** A program on this node has written this corosync.conf into the tree. */
  wroteHere(text: string, writer: Writer): void {
    this.#atRest.wroteHere(text, writer);
  }
  rest(seen: Look): Promise<boolean> {
    this.#watchRollback(seen);
    return this.#atRest.look(seen);
  }
  hear(announced: MemberNews): void {
    this.#atRest.hear(announced);
  }
  heed(): Promise<void> {
    return this.#atRest.heed();
  }
}
