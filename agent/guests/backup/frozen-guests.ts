/**
 * Thaws guests that a backup has frozen or paused, whatever happens to its command. The command leaves a note in /run first; the
 * node's service thaws the guest when the note outlives its process.
 */
import * as z from 'zod/mini';
import { existsSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { readFileOrNull, replaceFile } from '../../os/durable-file.ts';
import { isLiving, processMark } from '../../os/process-state.ts';
import type { GuestFile } from '../../core/guests/conf/guest-file.ts';
import { nameOf } from '../guest-files.ts';
import type { GuestPorts } from '../guest-ports.ts';
import { domainName } from '../vm/domain-xml.ts';
import { thawFileSystems } from '../vm/guest-agent.ts';
import { virsh } from '../vm/virsh.ts';

const note = z.object({
  vmid: z.number(),
  kind: z.enum(['vm', 'container']),
  /** `paused`: the guest does not run. `frozen`: a machine runs, and its file systems take no writes. `copying`: QEMU copies its disks. */
  how: z.enum(['paused', 'frozen', 'copying']),
  /** The process that will thaw it; null when that has failed. */
  process: z.nullable(z.string()),
});
type Note = z.infer<typeof note>;
type Ports = Pick<GuestPorts, 'log' | 'run' | 'runners'>;

const folderIn = (run: string): string => join(run, 'frozen');
const fileOf = (run: string, { how, vmid }: Note): string => join(folderIn(run), `${vmid}-${how}.json`);

/** `work` freezes or pauses the guest. Afterwards the guest is thawed, also when freezing it has failed half way. */
export async function thawingAfter<T>(
  ports: Ports,
  { kind, vmid }: Pick<GuestFile, 'kind' | 'vmid'>,
  how: Note['how'],
  work: () => Promise<T>,
): Promise<T> {
  const own: Note = { vmid, kind, how, process: processMark(process.pid) };
  const file = fileOf(ports.run, own);
  replaceFile(file, JSON.stringify(own));
  try {
    return await work();
  } finally {
    await thaw(ports, own).catch(() => replaceFile(file, JSON.stringify({ ...own, process: null })));
  }
}

async function thaw({ run, runners }: Ports, found: Note): Promise<void> {
  const { how, kind, vmid } = found;
  const state = (await runners[kind].list()).find((one) => one.vmid === vmid)?.state ?? 'off';
  if (how === 'paused' && state === 'paused') await runners[kind].resume(vmid);
  if (how === 'copying' && state !== 'off') await endCopy(vmid);
  if (how === 'frozen' && state !== 'off') await thawFileSystems(vmid);
  rmSync(fileOf(run, found), { force: true });
}

/**
 * During a copy QEMU saves each block before the guest overwrites it. When the target is full, the guest's write fails too
 * (on-cbw-error in QEMU's qapi/block-core.json), and QEMU pauses the machine as it does for a full disk of its own.
 */
async function endCopy(vmid: number): Promise<void> {
  const name = domainName(vmid);
  if (/^Operation:\s+Backup/m.test(await virsh('domjobinfo', name))) {
    await virsh('domjobabort', name);
    throw new Error("the backup's disk copy job is still running");
  }
  if ((await virsh('domstate', name, '--reason')).includes('paused (I/O error)')) await virsh('resume', name);
}

/** To be called every second or so. Needs no quorum. */
export async function thawAbandoned(ports: Ports): Promise<void> {
  const folder = folderIn(ports.run);
  const names = existsSync(folder) ? readdirSync(folder).filter((name) => name.endsWith('.json')) : [];
  const thawed = names.map(async (name) => {
    const found = note.safeParse(JSON.parse(readFileOrNull(join(folder, name))?.toString('utf8') ?? 'null')).data;
    if (found === undefined || (found.process !== null && isLiving(found.process))) return;
    await thaw(ports, found);
    const left = found.how === 'copying' ? 'a disk copy job running' : `it ${found.how}`;
    ports.log('warning', `${nameOf(found)} was cleaned up after an interrupted backup, which had left ${left}`);
  });
  await Promise.all(thawed);
}
