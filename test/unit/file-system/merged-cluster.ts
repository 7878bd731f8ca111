/** Five real replicas, of which pve1 and pve2 lose a merge. Their copies are SQLite files, as on a node. */
import assert from 'node:assert/strict';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { CopyPublisher } from '../../../agent/changes/set-aside/publish-copies.ts';
import type { Node } from '../../../agent/node/node.ts';
import { ownTree } from '../../../agent/node/tree/own-tree.ts';
import { makeFoldersAbove, toBase64 } from '../../../agent/node/tree/tree-files.ts';
import { treeCalls, type ControlPort } from '../../../agent/pmxcfs/control-server.ts';
import { Store } from '../../../agent/pmxcfs/store/store.ts';
import { runJobs } from '../../../agent/pmxcfs/store/store-thread.ts';
import type { Replica } from '../../../agent/core/replica/replica.ts';
import type { ReplicaImage } from '../../../agent/core/replica/types.ts';
import type { Operation } from '../../../agent/core/tree/types.ts';
import { memoryNode } from '../members/memory-node.ts';
import { formed } from './replica-group.ts';

export class MergedCluster {
  readonly group = formed(5);
  /** The log lines of all publishers. */
  readonly logged: string[] = [];
  readonly #base: string;

  constructor(base: string) {
    this.#base = base;
  }

  #replica(id: number): Replica {
    return this.group.node(id).replica ?? assert.fail(`node ${id} is off`);
  }

  node(id: number): Node {
    const { group } = this;
    const submit: ControlPort['submitUnchecked'] = (operation, done) => {
      group.submitOperation(group.node(id), operation as Operation, '');
      group.settle();
      done(group.answers.at(-1)?.errno ?? null);
    };
    const calls = treeCalls({
      hostname: `pve${id}`,
      startTimeS: 0,
      tree: () => this.#replica(id).tree,
      status: () => ({
        ...this.#replica(id).status(),
        mode: 'cluster',
        pid: 0,
        mount: { kind: 'none', reason: 'in memory' },
        entries: 0,
        bytes: 0,
        limits: { entries: 0, bytes: 0 },
      }),
      virtual: () => new Uint8Array(),
      submit,
      submitUnchecked: submit,
    });
    const { ports } = memoryNode(`pve${id}`);
    const paths = { ...ports.paths, tree: join(this.#base, String(id)) };
    mkdirSync(paths.tree, { recursive: true });
    return {
      ...ports,
      paths,
      ssh: null,
      tree: { ...ownTree(() => calls), write: async (...args) => calls.write(...args) },
    };
  }

  /** Null removes a file. */
  async write(id: number, files: Readonly<Record<string, string | null>>): Promise<void> {
    const { tree } = this.node(id);
    for (const [path, text] of Object.entries(files)) {
      await makeFoldersAbove(tree, path);
      await (text === null ? tree.remove(path) : tree.write(path, toBase64(text)));
    }
  }

  /** Both sides take writes. The larger one forms more memberships, and wins by every rule. */
  split(): void {
    const { group } = this;
    const losers = group.nodes.slice(0, 2);
    const winners = group.nodes.slice(2);
    group.partition([losers, winners], 0);
    for (const node of losers) group.special.set(node, { quorate: true, needed: 2, expected: 2 });
    for (const node of group.nodes) group.hearQuorum(node);
    group.settle();
    this.reform([3, 4, 5], 3);
  }

  reform(ids: readonly number[], times = 1): void {
    for (let round = 0; round < times; round += 1) {
      this.group.partition([ids.map((id) => this.group.node(id))], 0);
      this.group.settle();
    }
  }

  /** Returns the paths of the databases that were set aside. */
  merge(ids: readonly number[] = [1, 2, 3, 4, 5]): string[] {
    for (const id of ids) this.group.special.delete(this.group.node(id));
    this.reform(ids);
    return ids.flatMap((id) =>
      this.group
        .node(id)
        .asides.splice(0)
        .map((image) => this.save(id, image)),
    );
  }

  save(id: number, { nodes, ...rest }: ReplicaImage): string {
    const store = Store.open(this.node(id).paths.tree);
    const removed = store.load().nodes.map(({ inode }) => inode);
    store.commit([{ kind: 'adopt', put: nodes, removed, rest }]);
    const [file = ''] = runJobs(store, [{ kind: 'set-aside' }]);
    store.close();
    return file;
  }

  /** A new one, as after a restart of pmxcfs. */
  publisher(id: number): CopyPublisher {
    const { hostname, paths, tree } = this.node(id);
    return new CopyPublisher({
      directory: paths.tree,
      self: { nodeId: id, name: hostname },
      tree,
      present: () => ({ ...this.#replica(id).header, tree: this.#replica(id).tree }),
      log: (_, message) => void this.logged.push(message),
    });
  }

  async publish(ids: readonly number[] = [1, 2]): Promise<void> {
    for (const id of ids) assert.equal(await this.publisher(id).publish(), true);
  }
}
