/**
 * Follows a corosync.conf that was installed outside a rollout (install-conf.ts). Without quorum the node keeps it. With quorum,
 * it goes into /etc/pve if all online nodes have it, and gives way to the cluster's file otherwise. Only that write raises
 * config_version. No command has to keep running for any of this.
 */
import { setConfigVersion } from '../../core/conf/index.ts';
import { modelOf, versionOf } from '../../core/conf/read-model.ts';
import { ConfChanged, replaceTreeConf } from '../../node/conf-write.ts';
import { isSameFile, type RepairedConf, type RepairedConfStore } from '../../node/repaired-conf.ts';
import { messageOf } from '../../core/result.ts';
import { fileChange } from '../../rollout/file-change.ts';
import type { Look } from '../../rollout/follower.ts';
import { faultWords } from '../../rollout/last-good/choose-conf.ts';
import { withoutVersion } from '../../rollout/last-good/outdated-conf.ts';
import { isOfConf } from '../../core/rollout/record.ts';
import { endedRollouts } from '../../rollout/store.ts';
import type { ConfPartPorts } from './conf-ports.ts';
import { noteConfirmed } from './conf-trial.ts';

/** While nodes are offline, the repair may still be starting them. Corosync exits when it joins with an older version. */
export const PUBLISH_AFTER_MS = 20_000;
export const DISCARD_AFTER_MS = 60_000;
/** The other nodes get this long to restore their files, because a reload of Corosync reads the file on every node. */
const RELOAD_AFTER_MS = 10_000;

export type RepairedPorts = Pick<
  ConfPartPorts,
  'clock' | 'digest' | 'log' | 'monotonic' | 'self' | 'startFault' | 'tree'
> & {
  readonly confirmed: Pick<ConfPartPorts['confirmed'], 'add'>;
  readonly disk: Pick<ConfPartPorts['disk'], 'writeConf'>;
  readonly engine: Pick<ConfPartPorts['engine'], 'kind' | 'readBack' | 'reload'>;
};

type Seen = Pick<Look, 'facts' | 'ring' | 'treeConf' | 'treeWritable'>;

export class RepairedFollower {
  readonly #ports: RepairedPorts;
  readonly #store: RepairedConfStore;
  /** Since when the same nodes have had quorum, while this node had the same file. */
  #steady = { key: '', since: 0 };
  #reloadAt: number | null = null;
  #lastFailure = '';

  constructor(ports: RepairedPorts, store: RepairedConfStore) {
    this.#ports = ports;
    this.#store = store;
  }

  /** Call it while no rollout is open. Returns true while nothing else may replace this node's file. */
  async follow(local: string | null, seen: Seen): Promise<boolean> {
    await this.#reloadRestored(seen);
    const repaired = this.#store.read();
    if (repaired === null) return this.#reloadAt !== null;
    if (local === null || !isSameFile(repaired.text, local)) {
      if (local !== repaired.before) this.#store.remove();
      return false;
    }
    const { monotonic } = this.#ports;
    const { ring, treeConf, treeWritable } = seen;
    const key = JSON.stringify([repaired.startedMs, treeWritable, [...ring].sort()]);
    if (key !== this.#steady.key) this.#steady = { key, since: monotonic() };
    if (!treeWritable) return true;

    const steadyMs = monotonic() - this.#steady.since;
    const installed = versionOf(local) ?? 0;
    const wanted = versionOf(repaired.text) ?? 0;
    const shared = versionOf(treeConf) ?? 0;
    const isCurrent = treeConf !== null && isSameFile(local, treeConf) && shared >= wanted;
    if (isCurrent) await this.#takePublished(local, treeConf);
    else if (repaired.state === 'discard') await this.#discard(seen, 'that was requested');
    else if (shared > installed && shared >= wanted) await this.#discard(seen, 'the cluster has a newer file');
    else if (steadyMs >= DISCARD_AFTER_MS) await this.#discard(seen, 'the repair was not completed');
    else if (repaired.state !== 'temporary' && this.#isOnAllNodes(local, seen)) {
      const isComplete = modelOf(local).nodelist.every(({ nodeId }) => ring.has(nodeId ?? 0));
      if (repaired.state === 'publish' || isComplete || steadyMs >= PUBLISH_AFTER_MS)
        await this.#publish(repaired, local, seen);
    }
    return true;
  }

  /** A Corosync node that had a lower version has joined without one (outdated-conf.ts). */
  #isOnAllNodes(local: string, { facts, ring }: Seen): boolean {
    const digests = [local, withoutVersion(local)].map(this.#ports.digest);
    return [...ring].every((node) => digests.includes(facts.get(node)?.disk?.digest ?? ''));
  }

  async #publish({ author, startedMs, text }: RepairedConf, local: string, { facts, treeConf }: Seen): Promise<void> {
    const { clock, engine, log, self, tree } = this.#ports;
    const shared = versionOf(treeConf) ?? 0;
    const wanted = versionOf(text) ?? 0;
    // A node that returns must not mistake this file for another one that had the same version.
    const used = [
      shared,
      ...[...facts.values()].flatMap(({ disk, running }) => [disk?.version ?? 0, running ?? 0]),
      ...(await endedRollouts(tree)).flatMap((ended) => (isOfConf(ended) ? ended.change.version : [])),
    ];
    const isUnused = wanted > Math.max(...used) || (text === local && wanted > shared);
    const after = isUnused ? text : setConfigVersion(text, Math.max(...used) + 1);
    try {
      await replaceTreeConf({ tree }, treeConf, after, () => undefined);
    } catch (error) {
      const failure = `the repaired corosync.conf could not be written to /etc/pve: ${messageOf(error)}`;
      // With ConfChanged, another node was quicker.
      if (!(error instanceof ConfChanged) && failure !== this.#lastFailure) log('error', failure);
      this.#lastFailure = failure;
      return;
    }
    await this.#takePublished(local, after);
    if (treeConf === null) return;
    await fileChange(
      { tree, clock, hostname: self.name, login: { user: author, from: null }, engine: { choice: engine.kind } },
      {
        asked: 'Write the repaired corosync.conf to /etc/pve',
        author,
        before: treeConf,
        after,
        startedMs,
        outcome: { kind: 'confirmed', reason: 'all online nodes had installed it' },
      },
    );
  }

  async #takePublished(local: string, published: string): Promise<void> {
    const { disk, engine, log } = this.#ports;
    const isInEffect = (await engine.readBack(local)).length === 0;
    await noteConfirmed(this.#ports, published, undefined, isInEffect);
    if (published !== local) disk.writeConf(published);
    // The record goes last, so that a node that stops here repeats the reload.
    try {
      if (published !== local || !isInEffect) await engine.reload();
    } finally {
      this.#store.remove();
    }
    log('notice', `the repaired corosync.conf is now version ${versionOf(published) ?? '?'} of the cluster`);
  }

  async #discard({ treeConf }: Seen, reason: string): Promise<void> {
    const { disk, engine, log, monotonic, startFault } = this.#ports;
    const fault = treeConf === null ? null : await startFault(treeConf, engine.kind(), true);
    if (treeConf === null || fault !== null) {
      const why = fault === null ? 'it does not exist' : faultWords(fault);
      log('error', `this node keeps the repaired corosync.conf, because it cannot use the one in /etc/pve: ${why}`);
    } else {
      disk.writeConf(treeConf);
      this.#reloadAt = monotonic() + RELOAD_AFTER_MS;
      log('warning', `the repaired corosync.conf was replaced by the one in /etc/pve, because ${reason}`);
    }
    this.#store.remove();
  }

  async #reloadRestored({ facts, ring, treeConf }: Seen): Promise<void> {
    const { digest, engine, monotonic } = this.#ports;
    if (this.#reloadAt === null) return;
    const isRestored = [...ring].every((node) => facts.get(node)?.disk?.digest === digest(treeConf ?? ''));
    if (!isRestored && monotonic() < this.#reloadAt) return;
    this.#reloadAt = null;
    await engine.reload();
  }
}
