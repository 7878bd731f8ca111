/** Generates the cloud-init drive of a virtual machine anew, and gives it to the machine if that runs (qm cloudinit update). */
import { isCloudInitOption } from '../../core/guests/conf/cloud-init.ts';
import { changeGuest, readGuest } from '../../core/guests/conf/guest-conf.ts';
import { vmSettings } from '../../core/guests/conf/vm-settings.ts';
import { stepThroughGate } from '../gate/gate.ts';
import { storagesOf, type NamedGuest, nameOf } from '../guest-files.ts';
import { firstClusterName } from '../first-cluster-name.ts';
import { runs } from '../guest-runner.ts';
import type { GuestPorts } from '../guest-ports.ts';
import { reinsertDisc } from '../vm/change-disc.ts';
import { noteStartedFile, startedFile } from '../vm/started-file.ts';
import type { Watcher } from '../../core/procedure.ts';
import type { Node } from '../../node/node.ts';
import { prepareNode } from '../needs/prepare-node.ts';
import { drivePath, writeDrive, type SeedPlace } from './write-drive.ts';

export async function seedPlace(self: Node, { node, run, tree }: GuestPorts, vmid: number): Promise<SeedPlace> {
  return { vmid, node, run, cluster: await firstClusterName(self), storages: await storagesOf(tree) };
}

/** Resolves to sentences for the person. */
export function updateCloudInit(
  self: Node,
  ports: GuestPorts,
  named: NamedGuest,
  { by }: { readonly by?: string | undefined },
  watcher: Watcher,
): Promise<readonly string[]> {
  const { vmid } = named;
  const title = `Generate the cloud-init drive of ${nameOf(named)}`;
  const command = `qm cloudinit update ${vmid}`;
  return stepThroughGate(ports, named, { operation: 'cloudinit', title, command, by }, watcher, async (guest, say) => {
    const { conf, path: file } = guest;
    const settings = vmSettings(conf);
    if (!settings.ok) throw new Error(`${file}: ${settings.error}`);
    const drive = settings.value.disks.find(({ isCloudInit }) => isCloudInit);
    if (drive === undefined)
      throw new Error(`${nameOf(guest)} has no cloud-init drive: add one with "qm set ${vmid} --ide2 local:cloudinit"`);
    await prepareNode(self, ports, guest, say, watcher.signal);
    const place = await seedPlace(self, ports, vmid);
    await writeDrive(settings.value, drive, place);
    if (!(await runs(ports, guest))) return [];
    if (!(await reinsertDisc(vmid, await drivePath(drive, place), ports.run)))
      return [`${nameOf(guest)} is running: the cloud-init drive will be attached at the next start`];
    const started = await startedFile(vmid);
    const keys = [...conf.options.keys(), ...readGuest(started ?? '').options.keys()].filter(isCloudInitOption);
    if (started !== null)
      await noteStartedFile(
        vmid,
        changeGuest(started, new Map(keys.map((key) => [key, conf.options.get(key) ?? null]))),
      );
    return [`${nameOf(guest)} is running: cloud-init will read the new drive at the next boot`];
  });
}
