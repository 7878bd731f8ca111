/** build/demo.ts puts these in place of the few parts of the agent that call the kernel directly, or that would only cost time. */
import { mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import type { FuseMount as RealMount, MountPort } from '../../../agent/pmxcfs/fuse/fuse-mount.ts';
import type { watchTurns as realWatch } from '../../../agent/pmxcfs/missed-turns.ts';
import type { WarmUp as RealWarmUp } from '../../../agent/pmxcfs/warm-up.ts';
import type { TreeNode } from '../../../agent/core/tree/types.ts';

export { ownerOf } from '../../../agent/os/check-owner.ts';

/** The real one runs a script while its process blocks, which no simulated process can. A simulated machine has no Proxmox VE. */
export const whyForeign = (): null => null;

/** The real one makes a server's first writes fast with 800 operations, which would only cost a laptop some seconds of its processor. */
export class WarmUp implements Pick<RealWarmUp, keyof RealWarmUp> {
  readonly changed = (): void => undefined;
  readonly begin = (): void => undefined;
}

/** A simulated process is never paused, and its date moves on while all machines stand still (../clock.ts). Neither is news. */
export const watchTurns: typeof realWatch = () => () => undefined;

/** Without FUSE, programs read a copy of the tree that follows each change. The agent itself reads and writes through a socket. */
export class FuseMount implements Pick<RealMount, keyof RealMount> {
  readonly at: string;
  readonly #port: MountPort;
  #copied = new Map<string, TreeNode>();

  static open(at: string, port: MountPort): FuseMount {
    return new FuseMount(at, port);
  }

  private constructor(at: string, port: MountPort) {
    [this.at, this.#port] = [at, port];
    this.#empty();
    const own = `${at}/nodes/${port.hostname}`;
    symlinkSync(own, `${at}/local`);
    for (const folder of ['qemu-server', 'lxc']) symlinkSync(`${own}/${folder}`, `${at}/${folder}`);
    this.changed();
  }

  readonly changed = (): void => {
    const tree = this.#port.tree();
    const present = new Map<string, TreeNode>();
    const walk = (folder: string, inode: number): void => {
      for (const node of tree.list(inode)) {
        present.set(`${folder}/${node.name}`, node);
        if (node.kind === 'directory') walk(`${folder}/${node.name}`, node.inode);
      }
    };
    walk(this.at, tree.root.inode);
    for (const [path, { kind }] of this.#copied)
      if (present.get(path)?.kind !== kind) rmSync(path, { recursive: true, force: true });
    for (const [path, node] of present) {
      if (this.#copied.get(path) === node) continue;
      if (node.kind === 'directory') mkdirSync(path, { recursive: true });
      else writeFileSync(path, node.data);
    }
    this.#copied = present;
  };

  readonly replaced = this.changed;
  readonly setWritable = (): void => undefined;
  readonly virtualChanged = (): void => undefined;
  readonly leaveToKeeper = (): boolean => false;
  readonly pause = async (): Promise<void> => undefined;
  readonly handOver = (): null => null;
  readonly close = async (): Promise<void> => this.#empty();

  #empty(): void {
    rmSync(this.at, { recursive: true, force: true });
    mkdirSync(this.at);
  }
}
