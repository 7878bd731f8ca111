/** Writes the cloud-init drive of a virtual machine: an ISO 9660 image with the label "cidata", in which NoCloud looks. */
import { mkdirSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { readFileOrNull } from '../../os/durable-file.ts';
import { runProgram } from '../../os/run-program.ts';
import { savedText } from '../../os/saved-text.ts';
import { SEED_PARTS, type CloudInit, type SeedPart } from '../../core/guests/conf/cloud-init.ts';
import { findVolume, type Storage } from '../../core/guests/conf/storage-conf.ts';
import { wordsOf } from '../../core/guests/conf/tables/checks.ts';
import type { VmDisk } from '../../core/guests/conf/vm-disks.ts';
import type { VmSettings } from '../../core/guests/conf/vm-settings.ts';
import { nodeServers } from '../container/root/names.ts';
import { isOwnDisk } from '../deletion/may-delete.ts';
import { withProcessLock } from '../gate/process-lock.ts';
import { activate, pathsOf } from '../storages/storage.ts';
import { ensureFolder, factsOf, firstBytes, removeFile, renameFile, writeText } from '../storages/storage-files.ts';
import type { Identity } from '../vm/domain-xml.ts';
import { seedOf, type Resolver, type Seed } from './nocloud.ts';

/** The size that Proxmox VE gives the drive. It never changes, because a live migration needs the same on both nodes. */
export const DRIVE_BYTES = 4 * 1024 * 1024;
const MAX_SNIPPET_BYTES = 1024 * 1024;
/** Leaves room for the tables of the image. */
const MAX_SEED_BYTES = 3 * 1024 * 1024;

const FILES: Seed = { user: 'user-data', network: 'network-config', meta: 'meta-data', vendor: 'vendor-data' };

export interface SeedPlace extends Identity {
  readonly node: string;
  readonly storages: readonly Storage[];
  /** A folder in memory. */
  readonly run: string;
}

export function nodeResolver(): Resolver {
  const text = readFileOrNull('/etc/resolv.conf')?.toString() ?? '';
  const [, domains = ''] = [...text.matchAll(/^(?:search|domain)[ \t]+(.*)$/gm)].at(-1) ?? [];
  return { servers: nodeServers(), domains: wordsOf(domains).filter((domain) => domain !== '.') };
}

/** Rejects with a sentence that names the snippet. */
export async function readSnippets(
  { snippets }: CloudInit,
  { node, storages }: Pick<SeedPlace, 'node' | 'storages'>,
): Promise<Partial<Seed>> {
  const texts: Partial<Record<SeedPart, string>> = {};
  for (const { part, volume } of snippets) {
    const path = (await pathsOf(storages, node, [{ slot: 'cicustom', volume }])).get(volume) ?? volume;
    const facts = await factsOf(path);
    if (facts.kind !== 'file' || facts.size > MAX_SNIPPET_BYTES)
      throw new Error(`cicustom: ${path} must be a regular file of at most 1 MiB`);
    texts[part] = savedText(await firstBytes(path, MAX_SNIPPET_BYTES), path);
  }
  return texts;
}

/** The path of the drive, which need not exist. Rejects when writing there could harm another file. */
export async function drivePath({ slot, volume }: VmDisk, { node, storages, vmid }: SeedPlace): Promise<string> {
  const found = findVolume(storages, volume ?? '', node);
  if (!found.ok) throw new Error(`${slot}: ${found.error}`);
  const { path, storage } = found.value;
  if (storage === null || !isOwnDisk(path, vmid))
    throw new Error(`${slot}: ${volume} is not the cloud-init drive of VM ${vmid}: set --${slot} STORAGE:cloudinit`);
  await activate(storage);
  return path;
}

/** Replaces the drive in one step. A running machine goes on reading the former one. */
export async function writeDrive(settings: VmSettings, drive: VmDisk, place: SeedPlace): Promise<void> {
  const path = await drivePath(drive, place);
  const seed = seedOf(settings, place, nodeResolver(), await readSnippets(settings.cloudInit, place));
  if (Buffer.byteLength(Object.values(seed).join('')) > MAX_SEED_BYTES)
    throw new Error('cicustom: the snippets exceed 3 MiB in total');
  const folder = join(place.run, `cloud-init-${place.vmid}`);
  const files = join(folder, 'files');
  const image = join(folder, 'iso');
  const draft = join(dirname(path), `.${basename(path)}`);
  await withProcessLock(`cloud-init-${place.vmid}`, `the cloud-init drive of VM ${place.vmid}`, async () => {
    try {
      mkdirSync(files, { recursive: true, mode: 0o700 });
      for (const part of SEED_PARTS) writeFileSync(join(files, FILES[part]), seed[part], { mode: 0o600 });
      await runProgram('genisoimage', ['-quiet', '-iso-level', '3', '-J', '-R', '-V', 'cidata', '-o', image, files]);
      truncateSync(image, DRIVE_BYTES);
      await ensureFolder(dirname(path));
      // qemu-img would make the file readable for everybody.
      await writeText(draft, '', 0o640);
      await runProgram('qemu-img', ['convert', '-t', 'writeback', '-f', 'raw', '-O', drive.format, image, draft]);
      await renameFile(draft, path);
    } finally {
      rmSync(folder, { recursive: true, force: true });
      await removeFile(draft);
    }
  });
}
