/**
 * While /etc/pve has lost its files, each node notes the guests that it runs. A guest may have been created or migrated since the
 * last backup, and the restore must not make its node stop it.
 */
import type { TreeAccess } from '../../node/node.ts';
import { makeFoldersAbove, namesIn, readOrNull, removeAll, toBase64 } from '../../node/tree/tree-files.ts';
import type { GuestKind } from '../../core/guests/conf/guest-file.ts';
import { FOLDER } from '../../core/tree/file-calls.ts';
import type { GuestPorts } from '../guest-ports.ts';
import type { LocalGuest } from '../guest-runner.ts';

/** Has a folder for each node, like `nodes`. */
export const RUNNING = `${FOLDER}/running-guests`;
const FOLDERS: Readonly<Record<GuestKind, string>> = { vm: 'qemu-server', container: 'lxc' };

export async function noteRunningGuests(
  { node, runners, tree }: Pick<GuestPorts, 'node' | 'runners' | 'tree'>,
  local: readonly (LocalGuest & { readonly kind: GuestKind })[],
): Promise<void> {
  const running = local.filter(({ state }) => state !== 'off');
  for (const { kind, vmid } of running) {
    const path = `${RUNNING}/${node}/${FOLDERS[kind]}/${vmid}.conf`;
    if ((await readOrNull(tree, path)) !== null) continue;
    await makeFoldersAbove(tree, path);
    await tree.write(path, toBase64((await runners[kind].startedFile(vmid)) ?? ''));
  }
  for (const { path, vmid } of await listRunningGuests(tree))
    if (path.startsWith(`nodes/${node}/`) && !running.some((guest) => guest.vmid === vmid))
      await removeAll(tree, path.replace('nodes', RUNNING));
}

export interface RunningGuest {
  readonly vmid: number;
  /** Where its configuration belongs. */
  readonly path: string;
  /** The configuration with which it was started; empty when that is unknown. */
  readonly text: string;
}

export async function listRunningGuests(tree: TreeAccess): Promise<RunningGuest[]> {
  const guests: RunningGuest[] = [];
  for (const node of await namesIn(tree, RUNNING))
    for (const folder of Object.values(FOLDERS))
      for (const name of await namesIn(tree, `${RUNNING}/${node}/${folder}`)) {
        const below = `${node}/${folder}/${name}`;
        guests.push({
          vmid: parseInt(name, 10),
          path: `nodes/${below}`,
          text: (await readOrNull(tree, `${RUNNING}/${below}`)) ?? '',
        });
      }
  return guests;
}
