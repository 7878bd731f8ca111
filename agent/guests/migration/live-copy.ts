/**
 * Migrates the memory of a running machine, and the disks that it uses, through libvirt. The copy at the target stays paused: if
 * libvirt alone decided, both copies could run after a connection is lost at the wrong moment (virsh(1), migrate --suspend).
 */
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { escapeUTF8 } from 'entities/escape';
import { boundProgram } from '../../os/bound-program.ts';
import { Cancelled, throwIfCancelled, type Say, type Clock } from '../../core/procedure.ts';
import { messageOf } from '../../core/result.ts';
import { hasInactiveImages } from '../snapshots/disk-snapshots.ts';
import { domainName } from '../vm/domain-xml.ts';
import { ensureLibvirt } from '../vm/libvirt-daemon.ts';
import { attachedDisks, virsh, VIRSH_OPTIONS, type AttachedDisk } from '../vm/virsh.ts';
import { jobProgress, Progress } from './progress.ts';
import type { MigratingVolume } from './migration-volumes.ts';

/** The sockets at which QEMU at the target takes the memory and the disks. */
export const migrationSockets = (folder: string, vmid: number): readonly [memory: string, disks: string] => [
  join(folder, `${vmid}.memory`),
  join(folder, `${vmid}.disks`),
];
const libvirtSocket = (folder: string, vmid: number): string => join(folder, `${vmid}.libvirt`);

/** The sockets of this node that must lead to sockets of the target. */
export function liveForwards(folder: string, vmid: number): ReadonlyMap<string, string> {
  const same = migrationSockets(folder, vmid).map((path) => [path, path] as const);
  return new Map([...same, [libvirtSocket(folder, vmid), '/run/libvirt/libvirt-sock'] as const]);
}

const POLL_MS = 1_000;

export interface LiveCopy {
  readonly vmid: number;
  /** The folder of the sockets. */
  readonly folder: string;
  readonly copied: readonly MigratingVolume[];
  /** The administrator has declared that both nodes see the same files, which libvirt cannot check. */
  readonly trustsShared: boolean;
  readonly clock: Clock;
}

/**
 * Resolves when the target has everything and the machine has ended here. Rejects with a sentence; migration-steps.ts then decides
 * who has the guest.
 */
export async function copyLive(copy: LiveCopy, say: Say, signal: AbortSignal): Promise<void> {
  const { clock, copied, folder, trustsShared, vmid } = copy;
  const name = domainName(vmid);
  const attached = copied.filter(({ isAttached }) => isAttached);
  const disks = targetsOf(await attachedDisks(name), attached);
  const [memorySocket, diskSocket] = migrationSockets(folder, vmid);
  const mustPause = await losesWritesWhenLive(name);
  if (mustPause) say('the guest is emulated, so it is paused while its memory is copied');
  const files = await definitions(copy);
  // The calls above do not listen to the signal, so ask it now.
  throwIfCancelled(signal);
  const { child, ended } = boundProgram('virsh', [
    ...VIRSH_OPTIONS,
    'migrate',
    name,
    `qemu+unix:///system?socket=${libvirtSocket(folder, vmid)}`,
    ...(mustPause ? [] : ['--live']),
    '--suspend',
    '--persistent',
    '--undefinesource',
    '--auto-converge',
    '--abort-on-error',
    '--migrateuri',
    `unix://${memorySocket}`,
    ...(disks.length === 0
      ? []
      : ['--copy-storage-all', '--migrate-disks', disks.join(','), '--disks-uri', `unix://${diskSocket}`]),
    ...(trustsShared ? ['--unsafe'] : []),
    ...files.flatMap(({ file, option }) => [option, file]),
  ]);
  child.stdout.resume();
  const abort = (): void => void virsh('domjobabort', name).catch(() => child.kill());
  signal.addEventListener('abort', abort);
  const watching = new AbortController();
  void watch(name, clock, say, watching.signal);
  try {
    await ended;
  } catch (error) {
    if (signal.aborted) throw new Cancelled();
    const toolError = messageOf(error);
    if (!/Cannot (recv|write) data|End of file while reading data/.test(toolError)) throw error;
    throw new Error(`${toolError}. The connection to the target's libvirt (through SSH) was lost`, {
      cause: error,
    });
  } finally {
    watching.abort();
    signal.removeEventListener('abort', abort);
    for (const { file } of files) rmSync(file, { force: true });
  }
}

/**
 * Before 9.0, QEMU misses writes of an emulated machine while it copies the memory, and the guest crashes at the target (QEMU's commit
 * "physmem: Fix migration dirty bitmap coherency with TCG memory access"). Without --live, libvirt pauses the machine for that copy.
 */
async function losesWritesWhenLive(name: string): Promise<boolean> {
  if (!(await virsh('dumpxml', name)).startsWith("<domain type='qemu'")) return false;
  return (await qemuMajor()) < 9;
}

const qemuMajor = async (): Promise<number> => Number(/hypervisor: QEMU (\d+)/.exec(await virsh('version'))?.[1] ?? 0);

/** Before 10.0, QEMU aborts when it migrates a machine whose images are inactive (bdrv_inactivate_recurse in block.c). */
export async function refuseInactive(vmid: number): Promise<void> {
  if ((await qemuMajor()) < 10 && (await hasInactiveImages(vmid)))
    throw new Error(
      `VM ${vmid} has been paused since its last migration or snapshot, and this QEMU version would crash during a migration: run "qm resume ${vmid}" first`,
    );
}

async function watch(name: string, clock: Clock, say: Say, signal: AbortSignal): Promise<void> {
  const progress = new Progress(clock.monotonic());
  for (; !signal.aborted; await clock.sleep(POLL_MS, signal)) {
    const found = jobProgress(await virsh('domjobinfo', name).catch(() => ''));
    const line = found === null || signal.aborted ? null : progress.line(found.done, found.total, clock.monotonic());
    if (line !== null) say(line);
  }
}

/** The names by which the machine knows its disks: vda. */
function targetsOf(attached: readonly AttachedDisk[], disks: readonly MigratingVolume[]): string[] {
  return disks.map(({ from, slot }) => {
    const name = attached.find(({ path }) => path === from)?.target;
    if (name === undefined)
      throw new Error(
        `the running guest is not using the configured disk ${slot} (${from}): restart the guest, then migrate it`,
      );
    return name;
  });
}

/** Definitions for the target, when disks have another path there, or lose their base image. */
async function definitions({ copied, folder, vmid }: LiveCopy): Promise<{ option: string; file: string }[]> {
  const moved = copied.filter(({ base, from, to }) => from !== to || base !== null);
  if (moved.length === 0) return [];
  const isFlattened = (disk: string): boolean =>
    copied.some(({ base, from }) => base !== null && disk.includes(`'${escapeUTF8(from)}'`));
  const text = (await virsh('dumpxml', domainName(vmid), '--migratable')).replace(/<disk .*?<\/disk>/gs, (disk) =>
    isFlattened(disk) ? disk.replace(/<backingStore .*<\/backingStore>/s, '') : disk,
  );
  const changed = moved.reduce(
    (xml, { from, to }) => xml.replaceAll(`'${escapeUTF8(from)}'`, `'${escapeUTF8(to)}'`),
    text,
  );
  return ['--xml', '--persistent-xml'].map((option) => {
    const file = join(folder, `${vmid}${option}`);
    writeFileSync(file, changed, { mode: 0o600 });
    return { option, file };
  });
}

const JOB_ENDS_MS = 10_000;

/**
 * Ends a live copy whose leading process has died. Resolves to whether libvirt has given up the guest on this node; its
 * definition may still be there.
 */
export async function endLiveCopy(vmid: number, clock: Clock): Promise<{ readonly isGivenUp: boolean }> {
  const name = domainName(vmid);
  // All questions below need the daemon: without it, they would seem to be answered.
  await ensureLibvirt();
  const isBusy = async (): Promise<boolean> =>
    /^Job type:\s+(?!None)\w/m.test(await virsh('domjobinfo', name).catch(() => ''));
  for (const last = clock.monotonic() + JOB_ENDS_MS; await isBusy(); await clock.sleep(100)) {
    if (clock.monotonic() > last) throw new Error(`libvirt did not abort the migration of ${name}`);
    await virsh('domjobabort', name).catch(() => '');
  }
  // A daemon that was restarted after the machine had ended cannot say whether the guest has migrated. The target can.
  const state = await virsh('domstate', name, '--reason').catch(() => '');
  return { isGivenUp: /shut off \((?:migrated|unknown)\)/.test(state) };
}

/** Asked at the target: libvirt makes the definition permanent when the source has sent everything. */
export const hasArrivedWhole = async (vmid: number): Promise<boolean> =>
  /^Persistent:\s+yes/m.test(await virsh('dominfo', domainName(vmid)));
