/** Converts a guest of this node to a template. The disks of a virtual machine become base images for linked clones. */
import { changeGuest, withRenamedVolumes } from '../../core/guests/conf/guest-conf.ts';
import { isOn } from '../../core/guests/conf/properties.ts';
import { deletionView } from '../deletion/delete.ts';
import { whyNotAlone } from '../deletion/may-delete.ts';
import { whileLocked } from '../gate/edit-guest.ts';
import { stepThroughGate } from '../gate/gate.ts';
import type { HeldGuest } from '../gate/held-guest.ts';
import { refuse, templateObstacle } from '../gate/obstacles.ts';
import { storagesOf, type NamedGuest, nameOf, toolOf } from '../guest-files.ts';
import { runs } from '../guest-runner.ts';
import { haGuest } from '../ha/ha-guests.ts';
import { ensureGuestService } from '../service/ensure-service.ts';
import type { GuestPorts } from '../guest-ports.ts';
import { exists } from '../storages/storage-files.ts';
import type { Watcher } from '../../core/procedure.ts';
import type { Node } from '../../node/node.ts';
import { futureBases, turnIntoBase } from './base-images.ts';

export function makeTemplate(
  self: Node,
  ports: GuestPorts,
  named: NamedGuest,
  { by }: { readonly by?: string | undefined },
  watcher: Watcher,
): Promise<void> {
  const title = `Convert ${nameOf(named)} to a template`;
  const command = `${toolOf(named)} template ${named.vmid}`;
  return stepThroughGate(ports, named, { operation: 'template', title, command, by }, watcher, async (guest) => {
    await ensureGuestService(self);
    if ((await asTemplate(ports, guest)) === guest) throw new Error("you can't convert a template to a template");
  });
}

/** Resolves to the template's file, which is `guest` itself when there was nothing to convert. */
export async function asTemplate(ports: GuestPorts, guest: HeldGuest): Promise<HeldGuest> {
  const { conf, kind, text, vmid } = guest;
  const bases = kind === 'vm' ? await futureBases(guest, await storagesOf(ports.tree)) : [];
  if (bases.length === 0 && isOn(conf.options.get('template'))) return guest;
  const isInHa = haGuest(vmid) !== null;
  // Only the lock below keeps a start out, so the state counts there.
  refuse(templateObstacle({ ...guest, isInHa, isOff: true }));
  const view = await deletionView(
    ports,
    bases.map(({ path }) => path),
  );
  for (const { basePath, path, slot } of bases) {
    const shared = whyNotAlone(view, path, vmid);
    if (shared !== null) throw new Error(`${slot}: ${shared}`);
    if (!(await exists(path))) throw new Error(`${slot}: ${path} does not exist on ${ports.node}`);
    if (await exists(basePath)) throw new Error(`${slot}: ${basePath} already exists`);
  }
  const renamed = Object.fromEntries(bases.map(({ becomes, volume }) => [volume, becomes]));
  return whileLocked(ports, guest, {
    lock: 'template',
    begun: text,
    work: async () => {
      refuse(templateObstacle({ ...guest, isInHa, isOff: !(await runs(ports, guest)) }));
      for (const base of new Map(bases.map((one) => [one.path, one])).values()) await turnIntoBase(base);
    },
    end: (locked) => changeGuest(withRenamedVolumes(locked, renamed), new Map([['template', '1']])),
  });
}
