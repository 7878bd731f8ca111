/** Notes the files that a process is making for a guest, so that the node's service deletes them when the process is killed. */
import { basename } from 'node:path';
import { isLiving, processMark } from '../../os/process-state.ts';
import { releaseContainerFiles } from '../container/container-files.ts';
import { deleteUnfinished, type DeletionPorts } from '../deletion/delete.ts';
import { findGuest } from '../guest-files.ts';
import { publishedBy, publishGuests } from '../reports/published-guests.ts';

type Ports = Pick<DeletionPorts, 'node' | 'tree'>;

/** `owner`: the process that is to finish or delete the file. */
export async function noteUnfinished(
  { node, tree }: Ports,
  vmid: number,
  path: string,
  owner = processMark(process.pid) ?? '',
): Promise<void> {
  const entry = { vmid, path, process: owner };
  await publishGuests(tree, node, (present) => ({
    ...present,
    unfinished: [...(present.unfinished ?? []).filter((one) => one.path !== path), entry],
  }));
}

/** The files are in their guest's file by now, or deleted. */
export async function forgetUnfinished({ node, tree }: Ports, paths: readonly string[]): Promise<void> {
  if (paths.length === 0) return;
  await publishGuests(tree, node, ({ unfinished = [], ...present }) => {
    const left = unfinished.filter(({ path }) => !paths.includes(path));
    return left.length === 0 ? present : { ...present, unfinished: left };
  });
}

export async function deleteAbandoned(ports: DeletionPorts): Promise<void> {
  const { locks = [], unfinished = [] } = await publishedBy(ports.tree, ports.node);
  for (const { path, process, vmid } of unfinished) {
    // The repair of a locked guest decides first whether its file keeps the name.
    if (isLiving(process) || locks.some((lock) => lock.vmid === vmid)) continue;
    // The process may have ended after its last step, and the guest's file may be on another node by now.
    if ((await findGuest(ports.tree, vmid))?.text.includes(basename(path)) !== true) {
      await releaseContainerFiles(vmid);
      await deleteUnfinished(ports, vmid, [path]);
    }
    await forgetUnfinished(ports, [path]);
  }
}
