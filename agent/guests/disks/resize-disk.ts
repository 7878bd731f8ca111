/** Enlarges a disk of a guest of this node. */
import { changeGuest } from '../../core/guests/conf/guest-conf.ts';
import { firstPart } from '../../core/guests/conf/named-volumes.ts';
import { formatOf } from '../../core/guests/conf/vm-disks.ts';
import { readProperties, writeProperties } from '../../core/guests/conf/properties.ts';
import { readSize, writeSize } from '../../core/guests/conf/sizes.ts';
import { quote } from '../../core/shell-word.ts';
import { releaseContainerFiles } from '../container/container-files.ts';
import { editGuest } from '../gate/edit-guest.ts';
import { stepThroughGate } from '../gate/gate.ts';
import type { HeldGuest } from '../gate/held-guest.ts';
import { refuse, resizeObstacle } from '../gate/obstacles.ts';
import { storagesOf, type NamedGuest, nameOf, toolOf } from '../guest-files.ts';
import { runs } from '../guest-runner.ts';
import type { GuestPorts } from '../guest-ports.ts';
import { pathsOf } from '../storages/storage.ts';
import { factsOf } from '../storages/storage-files.ts';
import { domainName } from '../vm/domain-xml.ts';
import { attachedDisks, virsh } from '../vm/virsh.ts';
import type { Watcher } from '../../core/procedure.ts';
import { enlargeFileSystem } from './file-system.ts';
import { enlargeImage, imageInfo } from './make-disk.ts';
import { isDiskSlot } from './new-disks.ts';

export interface ResizeRequest {
  /** scsi0, rootfs */
  readonly slot: string;
  /** 40G, or +8G. */
  readonly size: string;
  readonly skipLock?: boolean;
  readonly by?: string | undefined;
}

/** Resolves to the new size: 40G. A guest that runs sees it at once. */
export function resizeDisk(
  ports: GuestPorts,
  named: NamedGuest,
  request: ResizeRequest,
  watcher: Watcher,
): Promise<string> {
  const { by, size, skipLock, slot } = request;
  const title = `Enlarge ${slot} of ${nameOf(named)} (${size})`;
  const command = `${toolOf(named)} resize ${named.vmid} ${quote(slot)} ${quote(size)}`;
  return stepThroughGate(ports, named, { operation: 'resize', title, command, by, skipLock }, watcher, (guest) =>
    resize(ports, guest, request),
  );
}

async function resize(ports: GuestPorts, guest: HeldGuest, { size, slot }: ResizeRequest): Promise<string> {
  const { kind, vmid } = guest;
  const { node, tree } = ports;
  const first = firstPart(kind);
  const wanted = readSize(size.replace(/^\+/, ''));
  const parts = new Map(readProperties(guest.conf.options.get(slot) ?? '', first));
  const volume = parts.get(first);
  if (wanted === null) throw new Error(`size: "${size}" is neither a size like 40G nor an increase like +8G`);
  if (!isDiskSlot(kind, slot) || volume === undefined) throw new Error(`disk '${slot}' does not exist`);
  // The state counts only when the disk has to grow.
  refuse(resizeObstacle({ ...guest, isOff: true }, slot));
  const path = (await pathsOf(await storagesOf(tree), node, [{ slot, volume }])).get(volume) ?? volume;
  const facts = await factsOf(path);
  if (facts.kind === 'folder')
    throw new Error(`${slot} is a directory: it has no size limit and uses the free space of ${path}`);
  const format = formatOf(volume, parts.get('format'));
  const present = kind === 'vm' ? (await imageInfo(path, format)).size : facts.size;
  const bytes = size.startsWith('+') ? present + wanted : wanted;
  if (bytes < present)
    throw new Error(`shrinking disks is not supported: the size of ${slot} is ${writeSize(present)}`);
  if (bytes > present) {
    const isRunning = await runs(ports, guest);
    refuse(resizeObstacle({ ...guest, isOff: !isRunning }, slot));
    // A disk that was added since the start is not open yet.
    const attached = kind === 'vm' && isRunning ? await attachedDisks(domainName(vmid)) : [];
    if (attached.some((one) => one.path === path)) await virsh('blockresize', domainName(vmid), path, `${bytes}B`);
    else if (kind === 'vm') await enlargeImage(path, format, bytes);
    else await releaseContainerFiles(vmid).then(() => enlargeFileSystem(path, bytes));
  }
  const value = writeProperties(parts.set('size', writeSize(bytes)), first);
  await editGuest(tree, guest, (text) => changeGuest(text, new Map([[slot, value]])));
  return writeSize(bytes);
}
