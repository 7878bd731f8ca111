/** Copies an image into a storage, as an unused disk of a virtual machine of this node (qm disk import). */
import { basename } from 'node:path';
import { readGuest } from '../../core/guests/conf/guest-conf.ts';
import { namedVolumes } from '../../core/guests/conf/named-volumes.ts';
import type { ImageFormat } from '../../core/guests/conf/vm-disks.ts';
import { withChange, withUnused } from '../../core/guests/conf/unused-disks.ts';
import { quote } from '../../core/shell-word.ts';
import { editGuest } from '../gate/edit-guest.ts';
import { stepThroughGate } from '../gate/gate.ts';
import { storagesOf, type NamedGuest, nameOf } from '../guest-files.ts';
import type { GuestPorts } from '../guest-ports.ts';
import { pathsOf } from '../storages/storage.ts';
import type { Watcher } from '../../core/procedure.ts';
import type { Node } from '../../node/node.ts';
import { checkOptions, nodeFacts } from '../options/check-options.ts';
import { prepareNode } from '../needs/prepare-node.ts';
import { isDiskSlot, makeDisk, makingDisks, type DiskPlace } from './new-disks.ts';

export interface ImportRequest {
  /** A volume, or an absolute path on the guest's node. */
  readonly source: string;
  readonly storage: string;
  /** Without it the disk gets the format of the storage, or qcow2. */
  readonly format?: ImageFormat | undefined;
  /** The free slot that gets the disk, such as scsi0. Without it the disk is unused. */
  readonly slot?: string | undefined;
  readonly by?: string | undefined;
}

/** Resolves to the sentence of Proxmox VE that names the new volume. */
export function importDisk(
  self: Node,
  ports: GuestPorts,
  named: NamedGuest,
  { by, format, slot, source, storage }: ImportRequest,
  watcher: Watcher,
): Promise<string> {
  const { node, tree } = ports;
  const { kind, vmid } = named;
  const title = `Import ${basename(source)} into ${nameOf(named)}`;
  const command = `qm disk import ${vmid} ${quote(source)} ${quote(storage)}`;
  const refuseTaken = (text: string): void => {
    if (slot !== undefined && readGuest(text).options.has(slot)) throw new Error(`${slot} is already in use`);
  };
  return stepThroughGate(ports, named, { operation: 'import', title, command, by }, watcher, async (guest, say) => {
    if (kind !== 'vm') throw new Error('disks can be imported only into virtual machines');
    if (slot !== undefined && !isDiskSlot(kind, slot))
      throw new Error(`target-disk: "${slot}" is not a valid disk slot (for example, scsi0)`);
    if (slot !== undefined) checkOptions(kind, `${slot}: ${storage}:1\n`, [], nodeFacts());
    refuseTaken(guest.text);
    const storages = await storagesOf(tree);
    await pathsOf(storages, node, [{ slot: 'source', volume: source }]);
    await prepareNode(self, ports, guest, say, watcher.signal);
    const place: DiskPlace = { kind, vmid, node, tree, storages, idMap: [], signal: watcher.signal, made: [] };
    return makingDisks(ports, place, async () => {
      const disk = { slot: slot ?? 'unused', storage, size: 0, format: format ?? null, importFrom: source };
      const value = await makeDisk(place, { ...disk, parts: new Map() }, () => undefined);
      const [volume = ''] = value.split(',');
      const written = await editGuest(tree, guest, (text) => {
        refuseTaken(text);
        return slot === undefined
          ? withUnused(kind, text, [volume])
          : withChange(guest, text, new Map([[slot, value]]), []).text;
      });
      const taken = namedVolumes(written.conf, kind).find((one) => one.volume === volume);
      return `${taken?.slot}: successfully imported disk '${volume}'`;
    });
  });
}
