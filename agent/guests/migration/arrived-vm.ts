/** Prepares the node on which a virtual machine has arrived, before the machine goes on. */
import { withRenamedVolumes } from '../conf/guest-conf.ts';
import { findVolume } from '../conf/storage-conf.ts';
import { vmSettings } from '../conf/vm-settings.ts';
import { storagesOf, type GuestFile } from '../guest-files.ts';
import { putIntoVlan } from '../network.ts';
import type { GuestPorts } from '../guest-ports.ts';
import { factsOf, setOwner } from '../storages/storage-files.ts';
import { tapName } from '../vm/domain-xml.ts';
import { noteStartedFile, startedFile } from '../vm/started-file.ts';

export async function connectArrived({ node, runners, tree }: GuestPorts, { conf, vmid }: GuestFile): Promise<void> {
  const read = vmSettings(conf);
  if (!read.ok) return;
  const { disks, networks } = read.value;
  // libvirt has connected the network cards; this puts them into their VLANs.
  for (const network of networks) await putIntoVlan(tapName(vmid, network.index), network);
  const storages = await storagesOf(tree);
  const shared = disks.flatMap(({ isCdrom, volume }) => {
    const found = volume === null || isCdrom ? null : findVolume(storages, volume, node);
    const isFolder = found?.ok === true && found.value.storage?.isShared === true && found.value.storage.type === 'dir';
    return isFolder ? [found.value.path] : [];
  });
  if (shared.length === 0) return;
  const pid = (await runners.vm.list()).find((one) => one.vmid === vmid)?.pid ?? null;
  if (pid === null) return;
  const { gid, uid } = await factsOf(`/proc/${pid}`);
  // libvirt at the source gives the disk back to root, unless it knows that the file system is shared. So the disk gets its
  // owner again here.
  for (const path of shared) await setOwner(path, uid, gid);
}

/** Without this, `qm pending` would take the new names of its volumes for changes that wait. A failure does no other harm. */
export async function renameInStartedFile(vmid: number, renamed: Readonly<Record<string, string>>): Promise<void> {
  const started = Object.keys(renamed).length === 0 ? null : await startedFile(vmid);
  if (started !== null) await noteStartedFile(vmid, withRenamedVolumes(started, renamed)).catch(() => '');
}
