/** Reads and changes the files of /etc/pve on one host, through its agent. */
import { inOrder, pageOf } from '../../../../agent/tree/folder-order.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import type { HostFiles } from '../driver.ts';
import { fileHistory } from './file-history.ts';
import { agentOn } from './members.ts';

/** Throws an Error for the user when the host cannot be reached. */
export function agentFiles(fleet: Fleet, hostId: string): HostFiles {
  const agent = agentOn(fleet, hostId);
  return {
    listPage: async (path, query) =>
      agent.can('listPage') ? agent.listPage(path, query) : pageOf((await agent.list(path)).sort(inOrder), query),
    read: (path) => agent.read(path),
    writeFile: (path, contents, seen) => agent.writeFile(path, contents, seen),
    removeFile: (path, seen) => agent.removeFile(path, seen),
    renameFile: (from, to) => agent.renameFile(from, to),
    makeFolder: (path) => agent.makeFolder(path),
    fileHistory: (path) => fileHistory(fleet, hostId, path),
  };
}
