/** Has the engine of this node run a new corosync.conf, and the old one again during a rollback. */
import { plannedChanges } from '../../conf/index.ts';
import { messageOf } from '../../result.ts';
import { allowanceOf } from '../../engine/allowance.ts';
import { EngineDown } from '../../engine/engine.ts';
import { versionOf } from '../../node/conf-write.ts';
import type { ConfPartPorts } from './conf-ports.ts';
import type { ConfTrial } from './conf-trial.ts';
import type { Said } from '../../rollout/follower.ts';
import { regainVotes } from '../../rollout/expected-votes.ts';
import { keepsAddresses, silentLinks } from '../../rollout/links.ts';
import { isByHand, type ConfRollout, type Stage } from '../../rollout/record.ts';
import { textOf, type ApplyMethod, type ConfChange } from '../../rollout/kinds/conf-change.ts';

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
/** During a rollback a reload gets this long before the engine is restarted. */
const ROLLBACK_RELOAD_MS = 5_000;
const POLL_MS = 200;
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

  constructor(ports: ConfPartPorts, trial: ConfTrial) {
    this.#ports = ports;
    this.#trial = trial;
  }

  /** Null until the engine runs the file, or it is too late. `forMs`: time since the first call. */
  async load(rollout: ConfRollout, stage: Stage, forMs: number): Promise<Said | null> {
    const { engine, monotonic, witness } = this.#ports;
    const text = textOf(rollout.change, stage);
    const lateMs = forMs - allowanceOf(engine.status());
    // No node gives up while the others still wait for it: a slow engine and the client of a witness have the whole stage.
    const isLate = lateMs >= LOAD_MS[rollout.change.method] && forMs >= stage.withinMs - ANSWER_MS;
    const key = `${rollout.id} ${rollout.stage}`;
    if (isByHand(rollout) && engine.kind() === 'corosync' && isRefusedLive(rollout.change))
      return { state: 'done', detail: `version ${versionOf(text) ?? '?'} waits until a person restarts Corosync` };
    if (this.#loaded !== key) {
      this.#loaded = key;
      this.#steadySince = null;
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
        return { state: 'failed', detail: `the engine did not take it: ${messageOf(error)}` };
      }
    }
    const { steadyMs } = stage;
    // An edit by hand may have settings that wait until a person restarts the engines.
    const unread = isByHand(rollout) && this.#hasTaken(text) ? [] : await engine.readBack(text);
    const missing = unread.length > 0 ? unread : await witness.take(rollout.change);
    if (missing.length > 0) return isLate ? { state: 'failed', detail: `not in effect: ${missing.join('; ')}` } : null;
    const runs = `version ${versionOf(text) ?? '?'} runs`;
    if (steadyMs === undefined) return { state: 'done', detail: runs };
    const silent = silentLinks(text, engine.status(), rollout.nodes);
    this.#steadySince = silent.length > 0 ? null : (this.#steadySince ?? monotonic());
    if (this.#steadySince === null) {
      const detail = `${silent.join('; ')}. This change needs every link: check the address, cable and firewall there, and try again`;
      return lateMs < MEET_MS || !isLate ? null : { state: 'failed', detail };
    }
    if (monotonic() - this.#steadySince < steadyMs) return null;
    return { state: 'done', detail: `${runs}, and every other node answers on every link` };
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
    if (change.method !== 'reload') return engine.restart();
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
    const { clock, disk, engine, log, witness } = this.#ports;
    const { present: trial } = this.#trial;
    if (trial === null) return;
    const { after, before, between, engine: change } = trial.change;
    // The other nodes must read the reason before this node leaves the ring.
    const isLeaving = change !== undefined || !keepsAddresses(disk.readConf() ?? after, before);
    if (isLeaving && trial.loaded && treeWritable) await clock.sleep(this.#readByAllMs());
    // When the engine changes too, `changeTo` puts the old file back after it has stopped the one engine and before it starts
    // the other.
    if (change === undefined) disk.putBack(before);
    log('warning', `corosync.conf version ${versionOf(after) ?? '?'} is rolled back on this node: ${why}`);
    const hasBegun = [after, ...(between ?? [])].some((text) => engine.status().configVersion === versionOf(text));
    if (trial.loaded || hasBegun) await this.#runOld(trial.change);
    await witness.follow(before);
  }

  /** Has the engine run the old file again. Tries a reload before a restart, because it disturbs less. */
  async #runOld({ before, engine: change, method }: ConfChange): Promise<void> {
    const { engine, log, monotonic, clock, disk } = this.#ports;
    if (change !== undefined) return engine.changeTo(change.from, () => disk.putBack(before));
    if (method === 'reload' && engine.status().state.kind !== 'down') {
      try {
        await engine.reload();
        for (
          const end = monotonic() + ROLLBACK_RELOAD_MS + allowanceOf(engine.status());
          monotonic() < end;
          await clock.sleep(POLL_MS)
        ) {
          if ((await engine.readBack(before)).length === 0) return await regainVotes(engine, before);
        }
        log('warning', 'the engine still runs something else after a reload of the old file; it is restarted');
      } catch (error) {
        log('warning', `the engine did not reload the old file (${messageOf(error)}); it is restarted`);
      }
    }
    await engine.restart();
  }
}
