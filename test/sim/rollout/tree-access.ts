/** The tree as a process of a simulated machine uses it: the production code of the control socket, above the simulated cluster. */
import type { FileSystemStatus } from '../../../agent/core/pmxcfs/control.ts';
import { treeCalls } from '../../../agent/pmxcfs/control-server.ts';
import type { TreeAccess } from '../../../agent/node/node.ts';
import type { Tree } from '../../../agent/core/tree/tree.ts';
import type { AnyOperation, Errno } from '../../../agent/core/tree/types.ts';

interface TreeOwner {
  readonly id: number;
  readonly tree: Tree;
  /** How many operations this machine has applied. */
  readonly applied: number;
  readonly cluster: {
    isQuorate(node: TreeOwner): boolean;
    submit(operation: AnyOperation, by: TreeOwner, done: (errno: Errno | null) => void): void;
  };
  counted<T>(process: { readonly alive: boolean }, change: () => T): T;
}

const never = new Promise<never>(() => undefined);

export function treeAccess(machine: TreeOwner, process: { readonly alive: boolean }, count: boolean): TreeAccess {
  const { cluster } = machine;
  const status = (): FileSystemStatus => ({
    mode: 'cluster',
    pid: 1,
    mount: { kind: 'none', reason: 'a test' },
    writability: cluster.isQuorate(machine) ? { kind: 'writable' } : { kind: 'read-only', reason: 'no quorum' },
    synced: true,
    version: { epoch: 1, index: machine.applied },
    entries: 0,
    bytes: 0,
    limits: { entries: 9, bytes: 9 },
  });
  const submit = (operation: AnyOperation, done: (errno: Errno | null) => void): void =>
    cluster.submit(operation, machine, done);
  const control = treeCalls({
    hostname: `n${machine.id}`,
    startTimeS: 0,
    tree: () => machine.tree,
    status,
    virtual: () => null,
    submit,
    submitUnchecked: submit,
  });
  const reading =
    <Args extends unknown[], T>(of: (...args: Args) => T | Promise<T>) =>
    async (...args: Args): Promise<T> =>
      process.alive ? of(...args) : never;
  const writing =
    <Args extends unknown[], T>(of: (...args: Args) => Promise<T>) =>
    async (...args: Args): Promise<T> => {
      if (!process.alive) return never;
      const outcome = await (count ? machine.counted(process, () => of(...args)) : of(...args));
      return process.alive ? outcome : never;
    };
  return {
    status: reading(control.status),
    list: reading(control.list),
    stat: reading(control.stat),
    read: reading(control.read),
    write: writing(control.write),
    changeIf: writing(control.changeIf),
    rename: writing(control.rename),
    remove: writing(control.remove),
    makeDirectory: reading(control.makeDirectory),
  };
}
