/** Has every node that is to have a storage mount it, and proves that it is shared. */
import { withNewSection } from '../../core/guests/conf/edit-sections.ts';
import type { FolderStorage, Storage } from '../../core/guests/conf/storage-conf.ts';
import { mounts } from '../../guests/storages/mounts.ts';
import { canMountNfs } from '../../guests/needs/programs.ts';
import { activate, nfsSource } from '../../guests/storages/storage.ts';
import { limited } from '../../guests/storages/limited-script.ts';
import { proveShared, reasonOf, runOnNode, whyShared, type ProofPorts } from '../../guests/storages/prove-shared.ts';
import type { SharedProof } from '../../core/guests/storages/schemas.ts';
import { namesInFolder } from '../../guests/storages/storage-files.ts';
import type { Node } from '../../node/node.ts';
import { installByApt } from '../../node/packages/apt-get.ts';
import { Peers } from '../../node/peers/peers.ts';
import type { Say } from '../../core/procedure.ts';
import { messageOf } from '../../core/result.ts';

/** It includes the installation of nfs-common. */
const MOUNT_MS = 300_000;

export const clusterNodes = ({ engine, hostname }: Node): string[] => [
  ...new Set([hostname, ...(engine.status()?.members ?? []).flatMap(({ name }) => name ?? [])]),
];

export const proofPorts = (self: Node): ProofPorts => ({ node: self.hostname, peers: new Peers(self) });

/** Activates a storage that may be new. It installs the client for NFS, and mounts over nothing. Rejects with a sentence. */
export async function prepareStorage({ packages }: Node, storage: Storage, say: Say): Promise<void> {
  const { nfs, path } = storage;
  if (nfs !== null && path !== null) {
    const mounted = mounts().findLast(({ at }) => at === path)?.source;
    const plain = (source: string): string => source.replace(/\/+$/, '');
    if (mounted !== undefined && plain(mounted) !== plain(nfsSource(nfs)))
      throw new Error(`${mounted} is mounted at ${path}: unmount it first`);
    if (mounted === undefined && (await namesInFolder(path)).length > 0)
      throw new Error(`${path} contains files, which the mount would hide`);
    if (!canMountNfs() && packages.hasProgram('apt-get'))
      await installByApt(packages, { names: ['nfs-common'], what: 'the NFS client' }, say, null);
  }
  await activate(storage);
}

/** The nodes that are to have the storage, and are in the ring. */
export function onlineNodes(self: Node, storage: Storage): string[] {
  const members = self.engine.status()?.members ?? [];
  return clusterNodes(self).filter(
    (node) =>
      (storage.nodes.length === 0 || storage.nodes.includes(node)) &&
      (node === self.hostname || members.some(({ name, state }) => name === node && state === 'member')),
  );
}

/** A sentence when nodes have the folder of a storage in common that is not marked as shared; otherwise null. */
export const checkUnshared = (self: Node, storage: FolderStorage): Promise<string | null> =>
  whyShared(proofPorts(self), storage, onlineNodes(self, storage));

/** Ends with 0 when nothing from the source is mounted at the path any more. umount(8) refuses a mount that is in use. */
const UNMOUNT = `mounted=$(findmnt -n -o SOURCE -M "$1" | tail -n 1)
[ "\${mounted%/}" != "\${2%/}" ] || { [ "$3" = 1 ] && umount -- "$1"; }`;
const UNMOUNT_MS = 10_000;

/** Resolves to the nodes that still have this mount, or did not answer. `unmounts`: each one first tries to end it. */
export async function nodesWithMount(
  self: Node,
  nodes: readonly string[],
  { path, source, unmounts }: { readonly path: string; readonly source: string; readonly unmounts: boolean },
): Promise<string[]> {
  const command = limited(UNMOUNT, [path, source, unmounts ? '1' : '0'], UNMOUNT_MS);
  const ends = await Promise.all(nodes.map((node) => runOnNode(proofPorts(self), node, command)));
  return nodes.filter((_, index) => ends[index]?.code !== 0);
}

/** This node must have activated the storage. `mounts`: the other nodes mount it first. */
export async function checkShared(self: Node, storage: FolderStorage, mounts = true): Promise<SharedProof> {
  const { id, nfs, options, type } = storage;
  const ports = proofPorts(self);
  const wanted = clusterNodes(self).filter((node) => storage.nodes.length === 0 || storage.nodes.includes(node));
  const members = self.engine.status()?.members ?? [];
  const away = wanted.filter(
    (node) => node !== self.hostname && !members.some(({ name, state }) => name === node && state === 'member'),
  );
  const present = wanted.filter((node) => !away.includes(node));
  const input = withNewSection(Buffer.alloc(0), type, id, options).toString('utf8');
  const unmounted = await Promise.all(
    (nfs === null || !mounts ? [] : present.filter((node) => node !== self.hostname)).map(async (node) => {
      const why = await new Peers(self)
        .runAgent(node, ['mount-storage', id], { input, timeoutMs: MOUNT_MS })
        .then((ran) => (ran.code === 0 ? null : reasonOf(ran)), messageOf);
      return why === null ? [] : [{ node, why }];
    }),
  );
  const failed = unmounted.flat();
  const proof = await proveShared(
    ports,
    storage,
    present.filter((node) => !failed.some((one) => one.node === node)),
  );
  const gaps = [
    ...away.map((node) => `${node} is not online`),
    ...failed.map(({ node, why }) => `${node} has not mounted it (${why})`),
  ];
  if (proof.verdict === 'refuted' || gaps.length === 0) return proof;
  return { verdict: 'open', sentence: `${proof.sentence}; ${gaps.join('; ')}` };
}
