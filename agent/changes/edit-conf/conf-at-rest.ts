/**
 * Keeps this node's corosync.conf at that of the cluster while no rollout is under way: a node that was away takes what the others
 * have confirmed.
 */
import { versionOf } from '../../core/conf/read-model.ts';
import { rollbackCauseIn } from '../../core/health/older-findings.ts';
import type { Writer } from '../../rollout/task-log/hand-edit.ts';
import { faultWords } from '../../rollout/last-good/choose-conf.ts';
import { isCommonConf, isRunInRing, wasCommonConf } from '../../rollout/last-good/common-conf.ts';
import type { MemberNews } from '../../rollout/news/news.ts';
import { BeginByHand } from './begin-by-hand.ts';
import type { ConfPartPorts } from './conf-ports.ts';
import { whyNotNewer } from './conf-refusal.ts';
import { noteConfirmed, type ConfTrial } from './conf-trial.ts';
import { RepairedFollower } from './repaired-follower.ts';
import type { Look } from '../../rollout/follower.ts';
import { isByHand, isOfConf, type Rollout } from '../../core/rollout/record.ts';
import type { ConfChange } from '../../core/rollout/kinds/conf-change.ts';

/** A new ring's nodes have written which file they run after this time. Milliseconds. */
const TOLD_MS = 3_000;
/** A file that cannot be used here is checked again after this time: a name may resolve later. Milliseconds. */
const AGAIN_MS = 10_000;

export class ConfAtRest {
  readonly #ports: ConfPartPorts;
  readonly #trial: ConfTrial;
  readonly #byHand: BeginByHand;
  readonly #repaired: RepairedFollower | null;
  /** The nodes of the present ring, and since when. */
  #ring: { readonly nodes: string; readonly since: number } | null = null;
  /** The last file that this node took from the others. It does not take it again after it has rolled back to an older one. */
  #taken = '';
  /** The confirmed file that could not be used here, and when. */
  #failed = { text: '', at: 0 };
  /** The last rollout whose end was noted. */
  #noted = '';
  #isFirst = true;
  #announced: MemberNews | null = null;

  constructor(ports: ConfPartPorts, trial: ConfTrial) {
    this.#ports = ports;
    this.#trial = trial;
    this.#byHand = new BeginByHand(ports);
    this.#repaired = ports.repaired === undefined ? null : new RepairedFollower(ports, ports.repaired);
  }

  wroteHere(text: string, writer: Writer): void {
    this.#byHand.wroteHere(text, writer);
  }

  /** Called while nothing is under way. Returns true to be called again soon. */
  async look(seen: Look): Promise<boolean> {
    const { treeConf, rollout } = seen;
    const { confirmed, digest, disk, monotonic } = this.#ports;
    this.#noteRing(seen.ring);
    const local = disk.readConf();
    this.#noteRefusal(rollout, local);
    if ((await this.#repaired?.follow(local, seen)) === true) {
      // Without quorum this may last for days, and the node may still need its QDevice.
      if (local !== null && treeConf !== null) await this.#ports.qdevice.keep(local);
      return seen.treeWritable;
    }
    if (treeConf === null) return false;
    // Not before this: a new node gets the credentials for the QDevice with the tree.
    if (local !== null) await this.#ports.qdevice.keep(local);
    if (treeConf === local) {
      await this.#hasTreeConf(local, seen);
      return false;
    }
    // config_version was removed so that Corosync can join (outdated-conf.ts). Until the node has joined, its copy of /etc/pve is
    // outdated too. Installing that file would restore the old version, and Corosync would exit when it joins.
    if (local !== null && versionOf(local) === null && !seen.treeWritable) return false;
    const isMissed =
      isOfConf(rollout) &&
      rollout.outcome?.kind === 'confirmed' &&
      treeConf === rollout.change.after &&
      !confirmed.hasGivenUp(treeConf) &&
      (versionOf(local) ?? 0) < rollout.change.version;
    if (isMissed) return this.#catchUp(rollout.change, seen, !isByHand(rollout));
    // Without a local file this node is in no cluster; only a join changes that.
    if (local === null || treeConf === '' || !seen.treeWritable) return false;
    if (monotonic() - (this.#ring?.since ?? 0) < TOLD_MS) return true;
    const { engine, startFault } = this.#ports;
    // The cluster confirmed this file while this node was cut off, and another node runs it: nobody has edited it by hand.
    const isFollowed =
      isRunInRing(treeConf, digest(treeConf), seen) &&
      whyNotNewer(treeConf, local) === null &&
      (await startFault(treeConf, engine.kind(), true)) === null;
    if (isFollowed || wasCommonConf(treeConf, digest(treeConf), seen))
      return this.#catchUp({ after: treeConf, method: 'reload', version: versionOf(treeConf) ?? 0 }, seen, false);
    // A node whose file has no version asks the others for theirs instead (outdated-conf.ts).
    return versionOf(local) === null ? false : this.#byHand.look(treeConf, local, seen);
  }

  #noteRing(ring: Look['ring']): void {
    const nodes = [...ring].sort().join();
    if (this.#ring?.nodes === nodes) return;
    this.#ring = { nodes, since: this.#ring === null ? -Infinity : this.#ports.monotonic() };
  }

  /** Whoever has written the file looks for the reason in `pvecm status` and in the app. */
  #noteRefusal(rollout: Rollout | null, local: string | null): void {
    if (!isOfConf(rollout) || !isByHand(rollout) || rollout.outcome === null || this.#noted === rollout.id) return;
    this.#noted = rollout.id;
    const { change, outcome } = rollout;
    const { after: text, version } = change;
    if (outcome.kind === 'confirmed' || version <= (versionOf(local) ?? 0)) return;
    const { line = null, reason = outcome.reason } = rollbackCauseIn(outcome).rejected ?? {};
    this.#ports.refused({ text, version, kind: 'cannot-start', reason, line });
  }

  async #hasTreeConf(local: string, seen: Look): Promise<void> {
    const { digest: digestOf, engine } = this.#ports;
    const { configVersion, state } = engine.status();
    this.#byHand.settled();
    // An earlier process may have put the file there and ended before its engine heard of it.
    if (this.#isFirst && state.kind !== 'down' && configVersion < (versionOf(local) ?? 0)) await engine.reload();
    const digest = digestOf(local);
    const isCommon = isCommonConf(local, digest, seen) || (this.#isFirst && wasCommonConf(local, digest, seen));
    this.#isFirst = false;
    if (!isCommon) return;
    this.#taken = '';
    await noteConfirmed(this.#ports, local, undefined, false);
  }

  /**
   * Takes the file that the others confirmed while this node was away. `isWhole`: all of its settings are in effect there.
   */
  async #catchUp(
    { after: text, engine: moved, method, version }: Pick<ConfChange, 'after' | 'engine' | 'method' | 'version'>,
    { spares, self }: Look,
    isWhole: boolean,
  ): Promise<boolean> {
    const { disk, engine, log, monotonic, refused, startFault } = this.#ports;
    const isKnown = this.#failed.text === text;
    if (this.#taken === text) return false;
    if (isKnown && monotonic() - this.#failed.at < AGAIN_MS) return false;
    const fault = await startFault(text, moved?.to ?? engine.kind(), true);
    if (fault !== null) {
      this.#failed = { text, at: monotonic() };
      refused({ text, version, ...fault });
      if (!isKnown)
        log('error', `the cluster's corosync.conf (version ${version}) is not installed here: ${faultWords(fault)}`);
      return false;
    }
    // Do not restart the engine while that would cost the quorum.
    if (method === 'rolling-restart' && !spares(self)) return true;
    this.#taken = text;
    await noteConfirmed(this.#ports, text, moved?.to, isWhole);
    if (moved === undefined) disk.writeConf(text);
    else await engine.changeTo(moved.to, () => disk.writeConf(text));
    log('notice', `corosync.conf version ${version}, confirmed while this node was offline, is installed`);
    if (moved === undefined) await (method === 'reload' ? engine.reload() : engine.restart());
    return false;
  }

  /** A node with quorum has said which engine and which file the cluster runs. */
  hear(announced: MemberNews): void {
    this.#announced = announced;
  }

  /** Follows what was heard, unless a file is on trial here. */
  async heed(): Promise<void> {
    const { engine, disk, log, startFault } = this.#ports;
    const news = this.#announced;
    if (news === null || this.#trial.present?.undone === false) return;
    this.#announced = null;
    const { engine: to, conf, from } = news;
    const isMoved = engine.kind() !== to;
    if (!isMoved && (versionOf(conf) ?? 0) <= (versionOf(disk.readConf()) ?? 0)) return;
    const fault = await startFault(conf, to, true);
    const words = isMoved
      ? `the cluster switched to the ${to} cluster engine while this node was offline (reported by ${from})`
      : `the cluster changed to corosync.conf version ${versionOf(conf) ?? '?'} while this node was offline (reported by ${from})`;
    if (fault !== null) return log('error', `${words}; this node cannot apply the change: ${faultWords(fault)}`);
    log('notice', `${words}: this node is applying the change`);
    await noteConfirmed(this.#ports, conf, to);
    if (isMoved) return engine.changeTo(to, () => disk.writeConf(conf));
    disk.writeConf(conf);
    await engine.restart();
  }
}
