/** The calls about the files of /etc/pve. */
import * as z from 'zod';
import { dismissSetAside, fileVersion, listSetAside, readSetAsideFile } from '../drivers/agent/file-history.ts';
import { filesOn } from '../drivers/pick-driver.ts';
import type { CallContext, Calls } from './call.ts';
import { id, isMissing, seenFile, treePath } from './schemas.ts';

/** A path that may be changed. corosync.conf is excluded: it is changed by an apply, which every node can roll back. */
const changedPath = treePath
  .min(1, isMissing('The path'))
  .refine(
    (path) => path !== 'corosync.conf',
    'Edit corosync.conf under Configuration, where changes have automatic rollback.',
  );

/** Base64 of at most 1 MiB. */
const fileContents = z
  .string()
  .max(4 * Math.ceil((1024 * 1024) / 3), 'A file in /etc/pve cannot be larger than 1 MiB.')
  .regex(/^[A-Za-z0-9+/]*={0,2}$/, 'The contents are not valid base64.');

const setAsideId = z.string().regex(/^[0-9a-f]{8}$/, 'This is not a valid ID of set-aside changes.');

/** Proxmox VE sends no news of a changed file, so the last health check would stand until the next regular one. */
function checkAgain({ changed, checkups, fleet }: CallContext, hostId: string, ...paths: readonly string[]): void {
  const cluster = fleet.clusters().find(({ members }) => members.some((member) => member.hostId === hostId));
  if (cluster !== undefined && paths.some((path) => checkups.treeChanged(cluster.id, path))) changed();
}

export const fileCalls = {
  listPage: {
    input: z.tuple([
      id,
      treePath,
      z.object({
        from: z.number().int().min(0),
        most: z.number().int().min(1).max(5_000),
        around: z.string().max(255).exactOptional(),
        filter: z.string().max(255).exactOptional(),
      }),
    ]),
    permission: 'always',
    run: ({ fleet }, hostId, path, query) => filesOn(fleet, hostId).listPage(path, query),
  },
  readFile: {
    input: z.tuple([id, treePath]),
    permission: 'always',
    run: ({ fleet }, hostId, path) => filesOn(fleet, hostId).read(path),
  },
  writeFile: {
    input: z.tuple([id, changedPath, fileContents, seenFile]),
    permission: 'edit-files',
    run: (context, hostId, path, contents, seen) =>
      filesOn(context.fleet, hostId)
        .writeFile(path, contents, seen)
        .finally(() => checkAgain(context, hostId, path)),
  },
  removeFile: {
    input: z.tuple([id, changedPath, seenFile]),
    permission: 'edit-files',
    run: (context, hostId, path, seen) =>
      filesOn(context.fleet, hostId)
        .removeFile(path, seen)
        .finally(() => checkAgain(context, hostId, path)),
  },
  renameFile: {
    input: z.tuple([id, changedPath, changedPath]),
    permission: 'edit-files',
    run: (context, hostId, from, to) =>
      filesOn(context.fleet, hostId)
        .renameFile(from, to)
        .finally(() => checkAgain(context, hostId, from, to)),
  },
  makeFolder: {
    input: z.tuple([id, changedPath]),
    permission: 'edit-files',
    run: ({ fleet }, hostId, path) => filesOn(fleet, hostId).makeFolder(path),
  },
  fileHistory: {
    input: z.tuple([id, treePath]),
    permission: 'always',
    run: ({ fleet }, hostId, path) => filesOn(fleet, hostId).fileHistory(path),
  },
  fileVersion: {
    input: z.tuple([id, z.string().regex(/^[0-9a-f]{10}$/, 'This is not a valid version name.')]),
    permission: 'always',
    run: ({ fleet }, hostId, version) => fileVersion(fleet, hostId, version),
  },
  setAsideChanges: {
    input: z.tuple([id]),
    permission: 'always',
    run: ({ fleet }, clusterId) => listSetAside(fleet, clusterId),
  },
  setAsideFile: {
    input: z.tuple([id, setAsideId, treePath]),
    permission: 'always',
    run: ({ fleet }, clusterId, merge, path) => readSetAsideFile(fleet, clusterId, merge, path),
  },
  dismissSetAside: {
    input: z.tuple([id, setAsideId]),
    permission: 'edit-files',
    run: ({ fleet }, clusterId, merge) => dismissSetAside(fleet, clusterId, merge),
  },
} satisfies Partial<Calls>;
