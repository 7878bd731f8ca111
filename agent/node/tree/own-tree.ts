/** The tree of pmxcfs for code that runs inside pmxcfs: the calls of its control socket without the socket. */
import type { TreeCalls } from '../../pmxcfs/control-server.ts';
import type { TreeAccess } from '../node.ts';

/** `control` gives null while the tree is not open. */
export function ownTree(control: () => TreeCalls | null): TreeAccess {
  const open = (): TreeCalls => {
    const present = control();
    if (present === null) throw new Error('the cluster file system is not open yet');
    return present;
  };
  return {
    status: async () => control()?.status() ?? null,
    list: async (path) => open().list(path),
    stat: async (path) => open().stat(path),
    read: async (path) => open().read(path),
    write: async (path, base64) => open().write(path, base64),
    changeIf: async (held, change) => open().changeIf(held, change),
    rename: async (from, to) => open().rename(from, to),
    remove: async (path) => open().remove(path),
    makeDirectory: async (path) => open().makeDirectory(path),
  };
}
