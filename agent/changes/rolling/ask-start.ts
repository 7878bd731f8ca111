/** Asks a node whether a guest would start there again. An update may leave an older agent on the nodes that wait. */
import { isCloudInitDrive } from '../../core/guests/conf/cloud-init.ts';
import { isUnusedSlot, namedVolumes } from '../../core/guests/conf/named-volumes.ts';
import { locateVolume } from '../../core/guests/conf/storage-conf.ts';
import { findGuest, storagesOf } from '../../guests/guest-files.ts';
import type { TreeAccess } from '../../node/node.ts';
import type { Connection } from '../../node/peers/peers.ts';
import { quoteAll } from '../../core/shell-word.ts';
import type { RollingPart } from './node-part.ts';

interface StartQuestion {
  readonly node: string;
  readonly vmid: number;
  readonly tree: TreeAccess;
  readonly part: Pick<Connection<Pick<RollingPart, 'checkStart'>>, 'calls' | 'can'>;
  readonly shell: (script: string) => Promise<string>;
}

/** Resolves to the reason why it would not, or to null. For an older agent, which cannot check a start, this looks for the volumes. */
export async function askStart({ node, part, shell, tree, vmid }: StartQuestion): Promise<string | null> {
  if (part.can('rolling-part checkStart')) return part.calls.checkStart(vmid);
  const guest = await findGuest(tree, vmid);
  const storages = await storagesOf(tree);
  const paths = (guest === null ? [] : namedVolumes(guest.conf, guest.kind))
    .filter(({ slot, volume }) => !isUnusedSlot(slot) && !isCloudInitDrive(volume))
    .flatMap(({ volume }) => locateVolume(storages, volume)?.path ?? []);
  const missing = await shell(
    `for path in ${quoteAll(paths)}; do [ -e "$path" ] || { printf %s "$path"; break; }; done`,
  );
  return missing === '' ? null : `${missing} does not exist on ${node}`;
}
