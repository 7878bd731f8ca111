/** Changes the discs of a running machine. */
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { changeGuest, readGuest } from '../../core/guests/conf/guest-conf.ts';
import type { Storage } from '../../core/guests/conf/storage-conf.ts';
import { vmSettings } from '../../core/guests/conf/vm-settings.ts';
import { pathsOf } from '../storages/storage.ts';
import { targetName } from './disk-xml.ts';
import { domainName } from './domain-xml.ts';
import { noteStartedFile, startedFile } from './started-file.ts';
import { attachedDisks, virsh } from './virsh.ts';

/** Carries out those of the options that put a disc into a drive of the machine, or eject one. Resolves to their names. */
export async function changeDiscs(
  vmid: number,
  options: ReadonlyMap<string, string>,
  storages: readonly Storage[],
  node: string,
): Promise<string[]> {
  const discs = new Map([...options].filter(([, value]) => /(?:^|,)media=cdrom/.test(value)));
  const started = discs.size === 0 ? null : await startedFile(vmid);
  if (started === null) return [];
  const before = vmSettings(readGuest(started));
  const after = vmSettings(readGuest(changeGuest(started, discs)));
  if (!before.ok || !after.ok) return [];
  const hasDrive = (slot: string): boolean =>
    before.value.disks.some((disk) => disk.slot === slot && disk.isCdrom && !disk.isCloudInit);
  const changed = after.value.disks.filter(
    ({ isCloudInit, slot }) => discs.has(slot) && !isCloudInit && hasDrive(slot),
  );
  const attached = await attachedDisks(domainName(vmid));
  for (const { slot, volume } of changed) {
    const target = targetName(before.value.disks, slot);
    const path = volume === null ? null : ((await pathsOf(storages, node, [{ slot, volume }])).get(volume) ?? null);
    if (attached.find((disk) => disk.target === target)?.path === path) continue;
    await virsh(
      'change-media',
      domainName(vmid),
      target,
      ...(path === null ? ['--eject'] : [path, '--update']),
      '--live',
      '--force',
    );
  }
  const done = changed.map(({ slot }) => slot);
  await noteStartedFile(vmid, changeGuest(started, new Map([...discs].filter(([slot]) => done.includes(slot)))));
  return done;
}

/** Makes a running machine open a disc again whose file was replaced. Resolves to false when no drive has it. `run`: a folder in memory. */
export async function reinsertDisc(vmid: number, path: string, run: string): Promise<boolean> {
  const name = domainName(vmid);
  const target = (await attachedDisks(name)).find((disk) => disk.path === path)?.target;
  const disks = (await virsh('dumpxml', name)).match(/<disk .*?<\/disk>/gs) ?? [];
  const xml = disks.find((disk) => disk.includes(`<target dev='${target}'`));
  if (target === undefined || xml === undefined) return false;
  const file = join(run, `disc-${vmid}.xml`);
  writeFileSync(file, xml, { mode: 0o600 });
  try {
    await virsh('change-media', name, target, '--eject', '--live', '--force');
    // The former definition has the format of the image, which an empty drive does not keep.
    await virsh('update-device', name, file, '--live', '--force');
  } finally {
    rmSync(file);
  }
  return true;
}
