/** Saves the memory of a paused machine in a file from which `virsh restore` continues it. */
import { flushDisk } from '../disks/make-disk.ts';
import { firstBytes } from '../storages/storage-files.ts';
import { domainName } from '../vm/domain-xml.ts';
import { attachedDisks, longVirsh } from '../vm/virsh.ts';

/** The first bytes of a whole file (QEMU_SAVE_MAGIC in libvirt's qemu_saveimage.h). */
const MAGIC = 'LibvirtQemudSave';

export async function saveMemory(vmid: number, path: string): Promise<void> {
  const name = domainName(vmid);
  const disks = (await attachedDisks(name)).flatMap(({ target }) => ['--diskspec', `${target},snapshot=no`]);
  const memory = `file=${path.replaceAll(',', ',,')},snapshot=external`;
  await longVirsh('snapshot-create-as', name, '--no-metadata', '--memspec', memory, ...disks);
  await flushDisk({ path });
}

/** Proxmox VE saves memory in a format of its own QEMU. */
export async function canRestore(path: string): Promise<boolean> {
  return (await firstBytes(path, MAGIC.length)).toString('latin1') === MAGIC;
}
