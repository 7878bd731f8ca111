/** A node's part in its new name: the host is called so, pmxcfs starts anew with it, and the node's files move in the tree. */
import type { HostName } from '../../os/host-name.ts';
import { messageOf } from '../../core/result.ts';
import { renamePublished } from '../../guests/reports/published-guests.ts';
import { unless } from '../../node/tree/tree-files.ts';
import { NODE_LISTS, withRenamedNode } from './node-lists.ts';
import { moveNodeFolder } from './node-folder.ts';
import type { TreeAccess } from '../../node/node.ts';
import type { Said } from '../../rollout/follower.ts';
import type { ConfRollout, Rollout } from '../../core/rollout/record.ts';
import type { ConfChange } from '../../core/rollout/kinds/conf-change.ts';

export interface RenamingPorts {
  readonly self: { readonly nodeId: number };
  readonly tree: TreeAccess;
  readonly host: HostName & {
    /** Has pmxcfs started anew, which soon ends this process. */
    restartPmxcfs(): void;
  };
  log(severity: 'notice', message: string): void;
}

export class Renaming {
  readonly #ports: RenamingPorts;
  /** pmxcfs was told to start anew: the next process goes on where this one ends. */
  #isEnding = false;

  constructor(ports: RenamingPorts) {
    this.#ports = ports;
  }

  /** Why this host cannot take the name, or null. */
  whyNot({ rename }: ConfChange): string | null {
    const { host, self } = this.#ports;
    return rename?.nodeId === self.nodeId ? host.whyFixed(rename.from, rename.to) : null;
  }

  /** Null until pmxcfs has started anew. */
  carryOut({ rename }: Pick<ConfChange, 'rename'>): Said | null {
    const { host, log, self } = this.#ports;
    if (rename?.nodeId !== self.nodeId) return { state: 'done', detail: 'nothing to do here' };
    const { from, to } = rename;
    if (host.known === to) return { state: 'done', detail: `the host is now named ${to}` };
    if (this.#isEnding) return null;
    try {
      host.change(from, to);
    } catch (error) {
      return { state: 'failed', detail: `the host name cannot be changed: ${messageOf(error)}` };
    }
    log('notice', `this host was renamed from ${from} to ${to}`);
    this.#restart();
    return null;
  }

  rollBack({ rename }: ConfChange): void {
    const { host, self } = this.#ports;
    if (rename?.nodeId !== self.nodeId || this.#isEnding) return;
    host.changeBack(rename.from, rename.to);
    if (host.known !== rename.from) this.#restart();
  }

  /**
   * Called by one node before the record changes. The files move before the host is told, once more at the end for those that came
   * in between, and back when it is rolled back.
   */
  async moveFiles(present: Rollout | null, { change, outcome, stage, stages }: ConfRollout): Promise<void> {
    if (change.rename === undefined || present === null) return;
    const { tree } = this.#ports;
    const from = `nodes/${change.rename.from}`;
    const to = `nodes/${change.rename.to}`;
    if (outcome !== null && outcome.kind !== 'confirmed') {
      if (present.stage > 0) await moveNodeFolder(tree, to, from);
      if (present.stage > 0) await renamePublished(tree, change.rename.to, change.rename.from);
    } else if (stages[stage]?.name === 'rename') await moveNodeFolder(tree, from, to);
    if (outcome?.kind === 'confirmed') await followInFiles(tree, change.rename.from, change.rename.to);
  }

  #restart(): void {
    this.#isEnding = true;
    this.#ports.host.restartPmxcfs();
  }
}

/** Runs only when the renaming is certain, so nothing has to take it back. May be repeated. */
async function followInFiles(tree: TreeAccess, from: string, to: string): Promise<void> {
  await renamePublished(tree, from, to);
  for (const { option, path } of NODE_LISTS)
    for (let isDone = false; !isDone;) {
      const contents = await unless<string | null>('ENOENT', null, () => tree.read(path));
      const next = withRenamedNode(Buffer.from(contents ?? '', 'base64'), option, from, to).toString('base64');
      isDone = next === (contents ?? '') || (await tree.changeIf([{ path, contents }], { path, contents: next }));
    }
}
