/** Copies the disks of a running virtual machine as they are at one moment (virsh backup-begin in push mode). */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Cancelled, type Say } from '../../core/procedure.ts';
import { thawingAfter } from '../backup/frozen-guests.ts';
import type { GuestPorts } from '../guest-ports.ts';
import { withNfsCause } from '../storages/nfs.ts';
import { createNew, freeBytes, setSize, writeText } from '../storages/storage-files.ts';
import { domainName } from './domain-xml.ts';
import { agentAnswers, freezeFileSystems } from './guest-agent.ts';
import { attachedDisks, virsh } from './virsh.ts';
import { escaped } from './xml-text.ts';

export interface RunningCopy {
  readonly vmid: number;
  /** The disks to copy, by the slot: their paths and sizes. */
  readonly disks: ReadonlyMap<string, { readonly path: string; readonly size: number }>;
  /** A folder that QEMU may enter. */
  readonly folder: string;
  /** The guest has the QEMU guest agent, which can write its file systems to disk first. */
  readonly hasAgent: boolean;
  /** Pause the guest until the copy has begun. */
  readonly pauses: boolean;
  readonly signal: AbortSignal;
}

const POLL_MS = 250;
/** QEMU copies this many bytes at once. */
const FULL = 1024 * 1024;

/** Resolves to the copies: raw images, by the slot. */
export async function copyRunning(
  ports: GuestPorts,
  request: RunningCopy,
  say: Say,
): Promise<ReadonlyMap<string, string>> {
  const { disks, folder, vmid } = request;
  const name = domainName(vmid);
  const copies = new Map([...disks.keys()].map((slot) => [slot, join(folder, `${slot}.raw`)]));
  const lines = await attachedDisks(name);
  const parts = lines.map(({ path: source, target }) => {
    const slot = [...disks].find(([, { path }]) => path === source)?.[0];
    const copy = slot === undefined ? undefined : copies.get(slot);
    if (copy === undefined) return `<disk name='${target}' backup='no'/>`;
    return `<disk name='${target}' backup='yes' type='file'><driver type='raw'/><target file='${escaped(copy)}'/></disk>`;
  });
  const missing = [...disks].find(([, { path }]) => !lines.some((line) => line.path === path));
  if (missing !== undefined)
    throw new Error(`${missing[0]} is not attached to the running guest yet: restart the guest first`);
  for (const [slot, { size }] of disks) {
    const copy = copies.get(slot) ?? '';
    if (!(await createNew(copy, 'file', 0o600))) throw new Error(`${copy} already exists`);
    await setSize(copy, size);
  }
  const xml = join(folder, 'backup.xml');
  await writeText(xml, `<domainbackup mode='push'><disks>${parts.join('')}</disks></domainbackup>\n`);
  await thawingAfter(ports, { kind: 'vm', vmid }, 'copying', async () => {
    await atOneMoment(ports, request, say, () => virsh('backup-begin', name, xml, '--reuse-external'));
    await untilCopied(name, request.signal);
  }).catch(async (error: unknown) => {
    // Look for a full disk, because libvirt says only that the copy has failed.
    throw (await freeBytes(folder).catch(() => Infinity)) < FULL
      ? new Error(`there is not enough space in ${folder} to copy the disks`, { cause: error })
      : await withNfsCause(ports, error, 'backup');
  });
  return copies;
}

/** Calls `begin` while the file systems are frozen and the guest is paused, as far as the request asks for that. */
export async function atOneMoment(
  ports: GuestPorts,
  { hasAgent, pauses, vmid }: Pick<RunningCopy, 'hasAgent' | 'pauses' | 'vmid'>,
  say: Say,
  begin: () => Promise<unknown>,
): Promise<unknown> {
  const guest = { kind: 'vm', vmid } as const;
  const paused = (): Promise<unknown> =>
    pauses ? thawingAfter(ports, guest, 'paused', () => ports.runners.vm.pause(vmid).then(begin)) : begin();
  const noAnswer = (): void => say('the guest agent did not respond: the file systems are only crash-consistent');
  if (!hasAgent) return paused();
  if (!(await agentAnswers(vmid))) return (noAnswer(), paused());
  // A paused guest cannot freeze or thaw, so the pause lies within.
  return thawingAfter(ports, guest, 'frozen', () => freezeFileSystems(vmid).catch(noAnswer).then(paused));
}

async function untilCopied(name: string, signal: AbortSignal): Promise<void> {
  const typeOf = (text: string): string => /^Job type:\s*(.+?)\s*$/m.exec(text)?.[1] ?? 'None';
  while (typeOf(await virsh('domjobinfo', name)) !== 'None') {
    if (signal.aborted) {
      await virsh('domjobabort', name);
      throw new Cancelled();
    }
    await sleep(POLL_MS);
  }
  const done = await virsh('domjobinfo', name, '--completed');
  if (typeOf(done) !== 'Completed')
    throw new Error(`the disks could not be copied: ${/^Error message:\s*(.+)$/m.exec(done)?.[1] ?? typeOf(done)}`);
}
