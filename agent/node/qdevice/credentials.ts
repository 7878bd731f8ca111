/** The credentials by which the QDevice knows the nodes. They lie in the part of the tree that only root reads. */
import * as z from 'zod/mini';
import { errnoOf } from '../../core/tree/file-calls.ts';
import type { TreeAccess } from '../node.ts';
import { makeFolder, readOrNull, toBase64 } from '../tree/tree-files.ts';

const certificate = z.object({
  kind: z.literal('certificate'),
  /** The certificate of the QDevice's authority, and the cluster's own with its key (PKCS 12). Base64. */
  authority: z.string(),
  cluster: z.string(),
});
/** For the QDevice of the bundled engine. Base64. */
const key = z.object({ kind: z.literal('key'), key: z.string() });
const credentials = z.discriminatedUnion('kind', [certificate, key]);

export type QDeviceCertificate = z.infer<typeof certificate>;
export type QDeviceCredentials = z.infer<typeof credentials>;

const FOLDER = 'priv/ringmaster';
const FILE = `${FOLDER}/witness.json`;

/** Null when no QDevice was set up, or by hand only. */
export async function readCredentials(tree: Pick<TreeAccess, 'read'>): Promise<QDeviceCredentials | null> {
  const text = await readOrNull(tree, FILE);
  return text === null ? null : credentials.parse(JSON.parse(text));
}

export async function writeCredentials(tree: TreeAccess, value: QDeviceCredentials): Promise<void> {
  for (const folder of ['priv', FOLDER]) await makeFolder(tree, folder);
  await tree.write(FILE, toBase64(`${JSON.stringify(value)}\n`));
}

export async function removeCredentials(tree: TreeAccess): Promise<void> {
  await tree.remove(FILE).catch((error: unknown) => {
    if (errnoOf(error) !== 'ENOENT') throw error;
  });
}
