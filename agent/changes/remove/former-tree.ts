/** `pvecm restore-tree`: gives a host that has left its cluster the tree from before it joined. */
import { quote } from '../../core/shell-word.ts';
import type { Node } from '../../node/node.ts';
import { Procedure, type Watcher } from '../../core/procedure.ts';
import { waitFor } from '../../node/wait-for.ts';

const START_MS = 20_000;

/** `wanted`: the name of a copy; null chooses the newest one from before a join. Resolves to the name. */
export async function restoreFormerTree(self: Node, wanted: string | null, watcher: Watcher): Promise<string> {
  const { files, paths, services } = self;
  if (files.readConf() !== null)
    throw new Error('this node is in a cluster and shares /etc/pve with the other nodes: run "pvecm leave" first');
  const copies = files.treeCopies();
  const copy = copies.find((name) => (wanted === null ? name.includes('before-join') : name === wanted));
  if (copy === undefined) {
    const there = copies.length === 0 ? 'there are none' : `there are ${copies.join(', ')}`;
    throw new Error(`${paths.tree} has no such backup of /etc/pve: ${there}`);
  }
  const procedure = new Procedure(
    [
      { id: 'stop', title: 'Stop pmxcfs', command: services.command('stop', 'pmxcfs') },
      {
        id: 'restore',
        title: `Replace the current /etc/pve with ${copy}`,
        command: `pmxcfs restore ${quote(paths.tree)}/${quote(copy)}`,
      },
      { id: 'start', title: 'Start pmxcfs', command: services.command('start', 'pmxcfs') },
    ],
    watcher,
  );
  await procedure.step('stop', () => services.stop('pmxcfs'));
  try {
    await procedure.step('restore', (say) => {
      const present = files.setTreeAside();
      files.restoreTree(copy);
      say(
        present === null ? 'there was no current database to back up' : `the current database is saved as ${present}`,
      );
    });
  } finally {
    await procedure.rollBack({ id: 'start', title: 'Start pmxcfs', command: services.command('start', 'pmxcfs') }, () =>
      services.start('pmxcfs'),
    );
  }
  await waitFor(self, watcher.signal, START_MS, 'pmxcfs did not respond', async () =>
    (await self.tree.status()) === null ? { missing: 'it has not started' } : { found: null },
  );
  return copy;
}
