/** Has the engine of this node run a new corosync.conf, and the old one again during a rollback. */
import { plannedChanges } from '../../core/conf/index.ts';
import { versionOf } from '../../core/conf/read-model.ts';
import { changesQDevice, derivePromises } from '../../core/health/baseline/promises.ts';
import { evidenceTimeouts } from '../../core/health/baseline/timeouts.ts';
import { messageOf } from '../../core/result.ts';
import { allowanceOf } from '../../core/engine/allowance.ts';
import { EngineDown } from '../../core/engine/engine.ts';
import { rollbackNeedsRestart } from './change-needs.ts';
import type { ConfPartPorts } from './conf-ports.ts';
import type { ConfTrial } from './conf-trial.ts';
import { restartStack, startPacemaker } from './restart-stack.ts';
import { faultWords } from '../../rollout/last-good/choose-conf.ts';
import { withoutVersion } from '../../rollout/last-good/outdated-conf.ts';
import type { Said } from '../../rollout/follower.ts';
import { regainVotes } from '../../rollout/expected-votes.ts';
import { keepsAddresses, silentLinks } from '../../core/rollout/links.ts';
import { isByHand, joiningOf, type ConfRollout, type Stage } from '../../core/rollout/record.ts';
import { textOf, type ApplyMethod, type ConfChange } from '../../core/rollout/kinds/conf-change.ts';

/** A node has at least this time to run the file after the request to load it. */
const LOAD_MS: Readonly<Record<ApplyMethod, number>> = {
  reload: 10_000,
  'rolling-restart': 40_000,
  'whole-restart': 40_000,
};
/** A node fails when it does not reach the others on a new link within this time after the request to load the file. */
const MEET_MS = 15_000;
/**
 * A node waits this long before it leaves the ring for another engine or other addresses. The other nodes must read the same
 * request first, and only the old ring can bring it to them.
 */
const READ_BY_ALL_MS = 800;
const READ_PER_NODE_MS = 100;
/** During a rollback an engine gets this long to show the settings of a reload. */
const ROLLBACK_RELOAD_MS = 5_000;
const POLL_MS = 200;
const RELOAD_AGAIN_MS = 1_000;
/** A node gives its reason this long before the stage is over. Afterwards the others would only say that it did not answer. */
const ANSWER_MS = 5_000;

/** Corosync ignores a whole file that changes the address of a live link, until it restarts (measured). */
const isRefusedLive = ({ after, before }: ConfChange): boolean =>
  plannedChanges(before, after, 'corosync3').some(({ reload }) => reload === 'refuses');

export class ConfLoading {
  readonly #ports: ConfPartPorts;
  readonly #trial: ConfTrial;
  /** Rollout and stage whose file this process has told the engine of. */
  #loaded = '';
  /** Since when this node meets all others on all links of that file; null while it does not. */
  #steadySince: number | null = null;
  /** Since when the engine runs that file. */
  #runsSince: number | null = null;

  constructor(ports: ConfPartPorts, trial: ConfTrial) {
    this.#ports = ports;
    this.#trial = trial;
  }

  /** Null until the engine runs the file, or it is too late. `forMs`: time since the first call. */
  async load(rollout: ConfRollout, stage: Stage, forMs: number): Promise<Said | null> {
    const { engine, monotonic, qdevice } = this.#ports;
    const text = textOf(rollout.change, stage);
    const lateMs = forMs - allowanceOf(engine.status());
    // No node gives up while the others still wait for it: a slow engine and the client of a QDevice have the whole stage.
    const isLate = lateMs >= LOAD_MS[rollout.change.method] && forMs >= stage.withinMs - ANSWER_MS;
    const key = `${rollout.id} ${rollout.stage}`;
    if (isByHand(rollout) && engine.kind() === 'corosync' && isRefusedLive(rollout.change))
      return {
        state: 'done',
        detail: `version ${versionOf(text) ?? '?'} takes effect after a manual restart of Corosync`,
      };
    if (this.#loaded !== key) {
      this.#loaded = key;
      this.#steadySince = null;
      this.#runsSince = null;
      this.#trial.note({ loaded: true });
      try {
        await this.#tellEngine(rollout, stage);
      } catch (error) {
        // The person may restart the engines already, as the manual says. They start with the new file.
        const isRestarted = isByHand(rollout) && engine.status().state.kind === 'down';
        const isSilent = rollout.change.method === 'reload' && error instanceof EngineDown;
        if ((isRestarted || isSilent) && !isLate) {
          this.#loaded = '';
          return null;
        }
        return {
          state: 'failed',
          detail: `the cluster engine did not load it: ${messageOf(error)}`,
          cause: { code: 'not-in-effect' },
        };
      }
    }
    const { steadyMs } = stage;
    // An edit by hand may have settings that wait until a person restarts the engines.
    const unread = isByHand(rollout) && this.#hasTaken(text) ? [] : await engine.readBack(text);
    const missing = unread.length > 0 ? unread : await qdevice.take(rollout.change);
    if (missing.length > 0 && !isLate) return null;
    if (missing.length > 0) {
      const keys = (await engine.listUnreadKeys?.(text)) ?? [];
      return {
        state: 'failed',
        detail: `not in effect: ${missing.join('; ')}`,
        cause: { code: 'not-in-effect', keys },
      };
    }
    const runs = `version ${versionOf(text) ?? '?'} is running`;
    await startPacemaker(this.#ports, this.#trial);
    this.#runsSince ??= monotonic();
    if (steadyMs === undefined)
      return !isLate && this.#awaitsLinks(rollout, this.#runsSince) ? null : { state: 'done', detail: runs };
    const silent = silentLinks(text, engine.status(), rollout.nodes);
    this.#steadySince = silent.length > 0 ? null : (this.#steadySince ?? monotonic());
    if (this.#steadySince === null) {
      const detail = `${silent.join('; ')}. This change requires all links to be up: check the address, cable and firewall for that link, and try again`;
      return lateMs < MEET_MS || !isLate ? null : { state: 'failed', detail, cause: { code: 'other' } };
    }
    if (monotonic() - this.#steadySince < steadyMs) return null;
    return { state: 'done', detail: `${runs}, and every other node responds on every link` };
  }

  /** The trial begins when the new links are up, or have had their time. A link that stays down is then a loss, which Keep names. */
  #awaitsLinks(rollout: ConfRollout, sinceMs: number): boolean {
    const { engine, monotonic } = this.#ports;
    const { change, nodes, stages } = rollout;
    if (!stages.some(({ name }) => name === 'confirm') || joiningOf(rollout).length > 0) return false;
    if (monotonic() - sinceMs >= evidenceTimeouts(change.before, change.after).settleMs) return false;
    const { newLinks } = derivePromises(change.before, change.after);
    const { links, localNode } = engine.status();
    // Corosync reports link states only with knet. In a rolling restart the later nodes do not have the link yet.
    const peers =
      links.length === 0
        ? []
        : nodes.filter((node) => (change.method === 'rolling-restart' ? node < localNode : node !== localNode));
    const isUp = (link: number, peer: number): boolean =>
      links.some((state) => state.link === link && state.peer === peer && state.connected);
    return newLinks.some((link) => peers.some((peer) => !isUp(link, peer)));
  }

  #readByAllMs(): number {
    return Math.max(READ_BY_ALL_MS, READ_PER_NODE_MS * this.#ports.engine.status().members.length);
  }

  #hasTaken(text: string): boolean {
    const { configVersion, state } = this.#ports.engine.status();
    return state.kind === 'operational' && configVersion === versionOf(text);
  }

  async #tellEngine({ change, nodes }: ConfRollout, stage: Stage): Promise<void> {
    const { clock, disk, engine, holdWrites, log, self } = this.#ports;
    if (change.engine !== undefined) {
      holdWrites();
      await clock.sleep(this.#readByAllMs());
      log('notice', `this node changes its engine from ${change.engine.from} to ${change.engine.to}`);
      return engine.changeTo(change.engine.to, () => disk.install(change.after));
    }
    if (change.method === 'whole-restart') {
      holdWrites();
      await clock.sleep(this.#readByAllMs());
    }
    if (change.method !== 'reload') {
      const refusal = await restartStack(this.#ports, this.#trial, textOf(change, stage));
      if (refusal !== null) throw new Error(refusal);
      return;
    }
    const steps = [change.before, ...(change.between ?? []), change.after];
    const next = steps.indexOf(textOf(change, stage));
    if (!keepsAddresses(steps[next - 1] ?? change.before, steps[next] ?? change.after))
      await clock.sleep(this.#readByAllMs());
    // One reload of Corosync reaches the whole cluster (corosync-cfgtool(8)); a reload of the bundled engine reaches its own
    // node only.
    if (engine.kind() === 'corosync' && Math.min(...nodes) !== self.nodeId) return;
    const { needsRestart } = await engine.reload();
    for (const words of needsRestart) log('warning', words);
  }

  /** Puts the old file back, and has the engine run it where it has heard of the new one. */
  async rollBack(why: string, treeWritable: boolean): Promise<void> {
    const { clock, disk, engine, log } = this.#ports;
    const { present: trial } = this.#trial;
    if (trial === null) return;
    const { after, before, between, engine: change } = trial.change;
    const fault = await this.#whyNotRestored(trial.change);
    if (fault !== null)
      return log(
        'error',
        `corosync.conf version ${versionOf(after) ?? '?'} is kept on this node, because the previous file would not work (${fault})`,
      );
    // The other nodes must read the reason before this node leaves the ring.
    const isLeaving = change !== undefined || !keepsAddresses(disk.readConf() ?? after, before);
    if (isLeaving && trial.loaded && treeWritable) await clock.sleep(this.#readByAllMs());
    // When the engine changes too, `changeTo` puts the old file back after it has stopped the one engine and before it starts
    // the other.
    if (change === undefined) disk.putBack(before);
    log('warning', `corosync.conf version ${versionOf(after) ?? '?'} is rolled back on this node: ${why}`);
    const hasBegun = [after, ...(between ?? [])].some((text) => engine.status().configVersion === versionOf(text));
    if (trial.loaded || hasBegun) await this.#runOld(trial.change);
    await this.#restoreClient(trial.change, trial.loaded || hasBegun);
    // After a restart of all nodes it starts when the rollout has ended, and so has stopped everywhere.
    if (trial.change.method !== 'whole-restart') await startPacemaker(this.#ports, this.#trial);
  }

  /** The fault of an old file that must not replace a new one that works; otherwise null. */
  async #whyNotRestored({ after, before, engine: move, rename }: ConfChange): Promise<string | null> {
    const { disk, engine, startFault } = this.#ports;
    // These old files work only after the rest of the rollback.
    if (move !== undefined || rename !== undefined || disk.readConf() !== after) return null;
    const fault = await startFault(before, engine.kind(), true);
    return fault !== null && (await startFault(after, engine.kind(), true)) === null ? faultWords(fault) : null;
  }

  /** qnetd turns a client away until all nodes have given up the other settings, so one restart may not be enough. */
  async #restoreClient({ after, before }: ConfChange, wasLoaded: boolean): Promise<void> {
    const { clock, engine, monotonic, qdevice } = this.#ports;
    if (!wasLoaded || engine.kind() !== 'corosync' || !changesQDevice(before, after)) return qdevice.follow(before);
    qdevice.protectQuorum(before);
    const end = monotonic() + evidenceTimeouts(before, after).settleMs;
    while ((await qdevice.take({ before: after, after: before })).length > 0 && monotonic() < end) {
      await clock.sleep(POLL_MS);
      // It reads the votes again.
      await engine.readBack(before);
    }
  }

  /** Has the engine run the old file again, and disturbs it no more than the change did. */
  async #runOld(change: ConfChange): Promise<void> {
    const { disk, engine, log } = this.#ports;
    const { before, between, engine: move, method } = change;
    if (move !== undefined) return engine.changeTo(move.from, () => disk.putBack(before));
    if (method === 'reload' && engine.status().state.kind !== 'down') {
      const needsRestart = between !== undefined || rollbackNeedsRestart(change, engine.kind());
      const failure = await this.#reloadOld(change, needsRestart);
      if (failure === null)
        return regainVotes(engine, before).catch((error: unknown) => log('warning', messageOf(error)));
      // A reload travels with the token. An engine that the change has left without a working ring can only be restarted.
      const restarts = needsRestart || failure.isStuck;
      log(
        'warning',
        `the cluster engine did not reload the old file (${failure.reason}); it ${restarts ? 'is restarted' : 'keeps running'}`,
      );
      if (!restarts) return;
    }
    const refusal = await this.#restartWithOld(change);
    if (refusal !== null) log('error', `the cluster engine is not running with the previous file: ${refusal}`);
  }

  /** Other nodes may still run the newer file, so Corosync starts without a version (outdated-conf.ts) and reloads it later. */
  async #restartWithOld({ after, before }: ConfChange): Promise<string | null> {
    const { clock, disk, engine, log, monotonic } = this.#ports;
    const restart = (): Promise<string | null> => restartStack(this.#ports, this.#trial, before);
    if (engine.kind() !== 'corosync' || versionOf(before) === null) return restart();
    try {
      disk.writeConf(withoutVersion(before));
    } catch {
      // A full disk must not stop the rollback.
      return restart();
    }
    // Corosync compares the versions when it first meets another node.
    const hasJoined = (): boolean => {
      const { members, state } = engine.status();
      const online = members.filter((member) => member.state === 'member').length;
      return state.kind === 'operational' && online >= Math.min(2, members.length);
    };
    try {
      const refusal = await restart();
      if (refusal !== null) return refusal;
      const end = monotonic() + evidenceTimeouts(before, after).membershipMs;
      do await clock.sleep(POLL_MS);
      while (!hasJoined() && monotonic() < end);
    } finally {
      disk.writeConf(before);
    }
    await engine.reload().catch((error: unknown) => log('warning', `the reload failed: ${messageOf(error)}`));
    return null;
  }

  /** Null when the engine runs the old file. `mayRestart`: there is another way, so it does not wait for a new membership. */
  async #reloadOld(
    { after, before }: ConfChange,
    mayRestart: boolean,
  ): Promise<{ reason: string; isStuck: boolean } | null> {
    const { clock, engine, monotonic } = this.#ports;
    const showMs = ROLLBACK_RELOAD_MS + allowanceOf(engine.status());
    const giveUpAt = monotonic() + (mayRestart ? 0 : evidenceTimeouts(before, after).membershipMs);
    for (; ; await clock.sleep(RELOAD_AGAIN_MS)) {
      const error = await engine.reload().then(
        () => null,
        (thrown: unknown) => thrown,
      );
      let unread = await engine.readBack(before);
      for (const end = monotonic() + showMs; error === null && unread.length > 0 && monotonic() < end;) {
        await clock.sleep(POLL_MS);
        unread = await engine.readBack(before);
      }
      if (unread.length === 0) return null;
      const { configVersion, quorum, state } = engine.status();
      const hasOld = state.kind !== 'down' && configVersion === versionOf(before);
      if (!hasOld && state.kind !== 'down' && monotonic() < giveUpAt) continue;
      const isStuck = !hasOld && (error instanceof EngineDown || state.kind !== 'operational' || !quorum.quorate);
      return { reason: error === null ? unread.join('; ') : messageOf(error), isStuck };
    }
  }
}
