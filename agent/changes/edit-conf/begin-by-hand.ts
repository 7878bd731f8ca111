/** Begins a rollout when the tree has a corosync.conf that somebody has written there by hand. */
import { versionOf } from '../../core/conf/read-model.ts';
import type { Writer } from '../../rollout/task-log/hand-edit.ts';
import { ConfChanged, TREE_CONF } from '../../node/conf-write.ts';
import { whyNotNewer } from './conf-refusal.ts';
import { wasCommonConf } from '../../rollout/last-good/common-conf.ts';
import { toBase64 } from '../../node/tree/tree-files.ts';
import { REFUSED_CONF } from './conf-in-tree.ts';
import type { ConfPartPorts } from './conf-ports.ts';
import type { Look } from '../../rollout/follower.ts';
import { rolloutByHand } from './hand-written.ts';
import { beginRollout, RolloutOpen } from '../../rollout/store.ts';

/**
 * How long the other nodes wait before they begin the rollout. The node on which the file was written begins at once, because
 * it knows the author, but it may have died.
 */
const BY_OTHERS_MS = 1_000;
/**
 * Nodes reject a file within some seconds of each other, and each may try it once more a minute later. A node waits this long
 * before it begins that second rollout.
 */
const ONCE_MORE_MS = 15_000;

export class BeginByHand {
  readonly #ports: ConfPartPorts;
  /** The file in the tree that this node does not have, and since when. */
  #found = { text: '', since: 0 };
  #written: { readonly text: string; readonly writer: Writer } | null = null;
  #said = '';

  constructor(ports: ConfPartPorts) {
    this.#ports = ports;
  }

  /** A program on this node has written the file. */
  wroteHere(text: string, writer: Writer): void {
    this.#written = { text, writer };
  }

  /** The tree has this node's file. */
  settled(): void {
    this.#found = { text: '', since: 0 };
  }

  /** `text`: the tree's file; `local`: this node's. True when it must be called again soon. */
  async look(text: string, local: string, seen: Look): Promise<boolean> {
    const { clock, confirmed, digest, engine, monotonic, self, startFault, tree } = this.#ports;
    if (this.#found.text !== text) this.#found = { text, since: monotonic() };
    const notNewer = whyNotNewer(text, local);
    if (notNewer !== null) return this.#putBack(text, local, notNewer, seen);
    // This node was away and has an older file than the others: it must not put that file into the tree.
    if (isOutdated(local, digest(text), seen)) return false;
    const isOnceMore = confirmed.triesAgain(text);
    if (isOnceMore && (await startFault(text, engine.kind())) !== null) {
      this.#found = { text, since: monotonic() };
      return false;
    }
    const writer = this.#written?.text === text ? this.#written.writer : null;
    const afterMs = isOnceMore ? ONCE_MORE_MS : writer === null ? BY_OTHERS_MS : 0;
    if (monotonic() - this.#found.since < afterMs) return true;
    const begun = { node: { hostname: self.name, clock }, status: engine.status() };
    const rollout = rolloutByHand(begun, { before: local, after: text }, writer ?? (await this.#unknown(text, seen)));
    try {
      await beginRollout(tree, rollout);
      this.#written = null;
    } catch (error) {
      // Another node was quicker, or somebody has written another file.
      if (!(error instanceof RolloutOpen || error instanceof ConfChanged)) throw error;
    }
    return true;
  }

  async #unknown(text: string, { nameOf }: Look): Promise<Writer> {
    const { writer } = await this.#ports.tree.stat(TREE_CONF);
    const author = `unknown@${writer === undefined ? this.#ports.self.name : nameOf(writer)}`;
    return { author, from: null, asked: `Write corosync.conf version ${versionOf(text) ?? 'unknown'}` };
  }

  /**
   * Restores the file of the nodes in the tree after somebody has restored an older database. No running engine loads an older
   * file.
   */
  async #putBack(text: string, local: string, why: string, seen: Look): Promise<boolean> {
    const { confirmed, digest, log, tree } = this.#ports;
    const version = versionOf(local) ?? '?';
    // The engines report only their version, so an edit that keeps it looks as if they had loaded it.
    if (confirmed.isEdited(local)) return false;
    if (!wasCommonConf(local, digest(local), seen)) {
      if (why !== this.#said) log('warning', `corosync.conf from /etc/pve was not installed: ${why}`);
      this.#said = why;
      return false;
    }
    const present = { path: TREE_CONF, contents: toBase64(text) };
    await tree.changeIf([present], { ...present, path: REFUSED_CONF });
    if (await tree.changeIf([present], { ...present, contents: toBase64(local) }))
      log(
        'warning',
        `corosync.conf in /etc/pve was reset to version ${version}, which the nodes are running. The replaced file was rejected: ${why}`,
      );
    return false;
  }
}

/** Tells whether another node has a newer file than this node, and that file is not the one in the tree. */
const isOutdated = (local: string, inTree: string, { facts, ring }: Look): boolean =>
  [...ring].some((node) => {
    const disk = facts.get(node)?.disk;
    return disk?.digest !== inTree && (disk?.version ?? 0) > (versionOf(local) ?? 0);
  });
