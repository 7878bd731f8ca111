/** Archives a virtual machine: its configuration file, and the contents of all its disks at one moment. */
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { confForArchive, type ArchivedPlace } from '../../core/guests/conf/archived-conf.ts';
import { namedVolumes } from '../../core/guests/conf/named-volumes.ts';
import type { ImageFormat } from '../../core/guests/conf/vm-disks.ts';
import { vmSettings } from '../../core/guests/conf/vm-settings.ts';
import { imageInfo } from '../disks/make-disk.ts';
import { mapOf, piecesOf } from '../disks/read-image.ts';
import { storagesOf } from '../guest-files.ts';
import { pathsOf } from '../storages/storage.ts';
import { copyRunning } from '../vm/copy-running.ts';
import { DISK_JOB_MS, runProgram } from '../../os/run-program.ts';
import { writeVma, type ArchivedDisk } from './write-vma.ts';
import { CLUSTER } from './vma-format.ts';
import { type ArchiveWork, whileStopped } from './archive-work.ts';

interface Source {
  readonly slot: string;
  readonly volume: string;
  readonly path: string;
  readonly format: ImageFormat;
  readonly size: number;
}

export async function archiveVm(work: ArchiveWork): Promise<void> {
  const { firewall, folder, guest, mode, ports, say, signal, store } = work;
  const settings = vmSettings(guest.conf);
  if (!settings.ok) throw new Error(`${guest.path}: ${settings.error}`);
  const sources = await sourcesOf(work);
  const runner = ports.runners.vm;
  const state =
    (runner.whyNot() === null ? await runner.list() : []).find(({ vmid }) => vmid === guest.vmid)?.state ?? 'off';
  const isRunning = state !== 'off';
  // The firmware's variables are not copied live: the running machine does not have them as a disk, and they change only when
  // somebody changes the firmware's settings.
  const live = isRunning && mode !== 'stop' ? sources.filter(({ slot }) => !/^(?:efidisk|tpmstate)0$/.test(slot)) : [];
  const write = async (copies: ReadonlyMap<string, string>): Promise<void> => {
    const disks = await Promise.all(sources.map((source) => readable(source, copies.get(source.slot) ?? null, work)));
    const files = new Map([['qemu-server.conf', confForArchive(guest.text, sources.map(placeOf))]]);
    if (firewall !== null) files.set('qemu-server.fw', firewall);
    await store(writeVma({ uuid: randomBytes(16), atMs: ports.clock.now(), files, disks }));
  };
  if (live.length > 0) {
    const { vmid } = guest;
    const hasAgent = settings.value.hasAgent && settings.value.freezes && state === 'running';
    const disks = new Map(live.map((one) => [one.slot, one]));
    return write(
      await copyRunning(
        ports,
        { vmid, disks, folder, hasAgent, pauses: mode === 'suspend' && state === 'running', signal },
        say,
      ),
    );
  }
  await (isRunning && mode === 'stop' ? whileStopped(work, () => write(new Map())) : write(new Map()));
}

async function sourcesOf({ guest, ports, say }: ArchiveWork): Promise<Source[]> {
  const named = namedVolumes(guest.conf, 'vm').filter(({ isCdrom }) => !isCdrom);
  for (const { isBackedUp, slot } of named)
    if (!isBackedUp) say(`exclude disk '${slot}' (${/^unused|^vmstate/.test(slot) ? 'not attached' : 'backup=no'})`);
  if (guest.conf.snapshots.length > 0) say('snapshots found (not included into backup): they are kept with the guest');
  const wanted = named.filter(({ isBackedUp }) => isBackedUp);
  const paths = await pathsOf(await storagesOf(ports.tree), ports.node, wanted);
  return Promise.all(
    wanted.map(async ({ format, slot, volume }) => {
      const path = paths.get(volume) ?? volume;
      return { slot, volume, path, format, size: (await imageInfo(path, format)).size };
    }),
  );
}

const placeOf = ({ format, slot, volume }: Source): ArchivedPlace => ({
  slot,
  format,
  device: `drive-${slot}`,
  storage: volume.startsWith('/') ? '' : (volume.split(':')[0] ?? ''),
});

/** `copy`: a raw image with the contents of the running guest's disk. */
async function readable(
  { format, path, size, slot }: Source,
  copy: string | null,
  { folder, signal }: ArchiveWork,
): Promise<ArchivedDisk> {
  let from = copy ?? path;
  let map = await mapOf(from, copy === null ? format : 'raw');
  if (map === null) {
    from = join(folder, `${slot}.raw`);
    await runProgram('qemu-img', ['convert', '-f', format, '-O', 'raw', path, from], {
      timeoutMs: DISK_JOB_MS,
      signal,
    });
    map = await mapOf(from, 'raw');
  }
  const extents = map ?? [];
  return { name: `drive-${slot}`, size, clusters: () => piecesOf(from, extents, size, CLUSTER) };
}
