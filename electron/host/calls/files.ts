/** Answers the page's calls about the files of /etc/pve. */
import type { BackendApi } from '../api.ts';
import type { Fleet } from '../fleet/fleet.ts';
import { fileVersion } from '../drivers/agent/file-history.ts';
import { filesOn } from '../drivers/agent/files.ts';

type FileCalls = Pick<
  BackendApi,
  'fileHistory' | 'fileVersion' | 'listPage' | 'makeFolder' | 'readFile' | 'removeFile' | 'renameFile' | 'writeFile'
>;

export const fileCalls = (fleet: Fleet): FileCalls => ({
  listPage: async (hostId, path, query) => filesOn(fleet, hostId).listPage(path, query),
  readFile: async (hostId, path) => filesOn(fleet, hostId).read(path),
  writeFile: async (hostId, path, contents, seen) => filesOn(fleet, hostId).writeFile(path, contents, seen),
  removeFile: async (hostId, path, seen) => filesOn(fleet, hostId).removeFile(path, seen),
  renameFile: async (hostId, from, to) => filesOn(fleet, hostId).renameFile(from, to),
  makeFolder: async (hostId, path) => filesOn(fleet, hostId).makeFolder(path),
  fileHistory: async (hostId, path) => filesOn(fleet, hostId).fileHistory(path),
  fileVersion: async (hostId, id) => fileVersion(fleet, hostId, id),
});
