/**
 * The proofs of earlier cluster keys, in the part of the tree that only root reads. With them a node that has missed a new
 * key can still ask for news. A proof does not reveal its key.
 */
import type { TreeAccess } from '../../node/node.ts';
import { makeFolder, namesIn, readOrNull, toBase64 } from '../../node/tree/tree-files.ts';
import type { Proof } from './exchange.ts';

const FOLDER = 'priv/ringmaster/former-keys';

export async function keepProof(tree: TreeAccess, { digest, secret }: Proof): Promise<void> {
  for (const folder of ['priv', 'priv/ringmaster', FOLDER]) await makeFolder(tree, folder);
  await tree.write(`${FOLDER}/${digest}`, toBase64(secret.toString('hex')));
}

export async function formerProofs(tree: TreeAccess): Promise<Proof[]> {
  const found = await Promise.all(
    (await namesIn(tree, FOLDER)).map(async (digest) => ({
      digest,
      hex: await readOrNull(tree, `${FOLDER}/${digest}`),
    })),
  );
  return found.flatMap(({ digest, hex }) => (hex === null ? [] : [{ digest, secret: Buffer.from(hex, 'hex') }]));
}
