/** Archives a container: its configuration file and its file system. */
import { confForArchive } from '../../core/guests/conf/archived-conf.ts';
import { containerSettings } from '../../core/guests/conf/container-settings.ts';
import { withContainerFiles } from '../container/container-files.ts';
import { packRoot } from '../container/root-archive.ts';
import { storagesOf } from '../guest-files.ts';
import { pathsOf } from '../storages/storage.ts';
import { messageOf } from '../../core/result.ts';
import { thawingAfter } from './frozen-guests.ts';
import { type ArchiveWork, whileStopped } from './archive-work.ts';

export async function archiveContainer(work: ArchiveWork): Promise<void> {
  const { excludedPaths, firewall, guest, mode, ports, reach, say, signal, store } = work;
  const settings = containerSettings(guest.conf);
  if (!settings.ok) throw new Error(`${guest.path}: ${settings.error}`);
  const { idMap, mounts, root: rootPoint } = settings.value;
  const [included, excluded] = [true, false].map((wanted) => mounts.filter(({ backup }) => backup === wanted));
  for (const { at, slot } of excluded ?? []) say(`excluding mount point ${slot} ('${at}') from backup`);
  const about = new Map([
    ['./etc/vzdump/pct.conf', confForArchive(guest.text, [])],
    ['./etc/vzdump/pct.fw', firewall ?? ''],
  ]);
  const pack = (root: string): Promise<void> =>
    store(
      packRoot(
        {
          about,
          root,
          idMap,
          excludedPaths,
          included: (included ?? []).map(({ at }) => at),
          excluded: (excluded ?? []).map(({ at }) => at),
        },
        signal,
      ),
    );
  const runner = ports.runners.container;
  const local = runner.whyNot() === null ? (await runner.list()).find(({ vmid }) => vmid === guest.vmid) : undefined;
  const packStopped = async (): Promise<void> => {
    const points = [rootPoint, ...(included ?? [])];
    const paths = await pathsOf(await storagesOf(ports.tree), ports.node, points);
    const volumes = points.map(({ at, volume }) => ({ at, path: paths.get(volume) ?? volume }));
    await withContainerFiles(guest.vmid, volumes, pack);
  };
  if (local === undefined || local.state === 'off') return packStopped();
  if (local.pid === null) throw new Error(local.heldBy ?? 'it is starting or stopping: try again');
  if (mode === 'stop') return whileStopped(work, packStopped);
  // A folder has no snapshots. Proxmox VE uses the mode "suspend" there too.
  if (mode === 'snapshot')
    say("its storage does not support snapshots: the container is paused while it is backed up ('suspend' mode)");
  const root = `/proc/${local.pid}/root`;
  // One that a person has paused stays paused.
  if (local.state === 'paused') return pack(root);
  await reach('pre-stop');
  await thawingAfter(ports, guest, 'paused', async () => {
    await runner
      .pause(guest.vmid)
      .catch((error: unknown) =>
        say(`the container keeps running during the backup because it cannot be paused: ${messageOf(error)}`),
      );
    await pack(root);
    await reach('pre-restart');
  });
  await reach('post-restart');
}
