/**
 * `ringmaster-agent mount-storage ID`: mounts a storage whose section comes on standard input. The node that adds the storage calls it
 * through SSH, before storage.cfg has the section.
 */
import { text } from 'node:stream/consumers';
import { prepareStorage } from '../../changes/storage/check-shared.ts';
import { readStorages } from '../../core/guests/conf/storage-conf.ts';
import type { NodeLayout } from '../../os/layout.ts';
import { openContext } from '../pvecm-context.ts';

export async function run([id, ...rest]: string[], layout: NodeLayout): Promise<number> {
  if (id === undefined || rest.length > 0) {
    process.stderr.write(
      'mount-storage: internal command, used by other cluster nodes; "pvesm status" mounts all storages\n',
    );
    return 2;
  }
  const storage = readStorages(await text(process.stdin)).find((one) => one.id === id);
  if (storage === undefined) throw new Error(`internal error: the input does not define the storage ${id}`);
  await using context = openContext(layout, new AbortController().signal);
  await prepareStorage(context.node, storage, () => undefined);
  return 0;
}
