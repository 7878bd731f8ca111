/** Rolls a virtual machine of this node back to a snapshot. A running one is ended first, as in Proxmox VE. */
import { randomBytes } from 'node:crypto';
import type { GuestFile } from '../../core/guests/conf/guest-file.ts';
import { isOn } from '../../core/guests/conf/properties.ts';
import { findSnapshot, rolledBack, type Snapshot } from '../../core/guests/conf/snapshots.ts';
import { newUuid } from '../../core/guests/conf/typed-options.ts';
import { quote } from '../../core/shell-word.ts';
import { deletionView } from '../deletion/delete.ts';
import { whyNotAlone, whyUnreadable } from '../deletion/may-delete.ts';
import { readAgain, whileLocked } from '../gate/edit-guest.ts';
import { stepThroughGate } from '../gate/gate.ts';
import { storagesOf, nameOf, type NamedGuest } from '../guest-files.ts';
import { markStarted } from '../ha/ha-aware.ts';
import { whileUnmanaged } from '../ha/leave-alone.ts';
import { ensureGuestService } from '../service/ensure-service.ts';
import { startGuest } from '../power/start-guest.ts';
import type { GuestPorts } from '../guest-ports.ts';
import { stopGuest } from '../power/stop-guest.ts';
import { pathsOf } from '../storages/storage.ts';
import type { Watcher } from '../../core/procedure.ts';
import { messageOf } from '../../core/result.ts';
import type { Node } from '../../node/node.ts';
import { hasSnapshot } from './disk-snapshots.ts';
import { finishRollback, snapshotPaths } from './finish-snapshots.ts';
import { canRestore } from './memory-file.ts';

export interface RollbackRequest {
  readonly name: string;
  /** Start it afterwards. A snapshot with memory always goes on running. */
  readonly start?: boolean | undefined;
  readonly by?: string | undefined;
}

/** Resolves to sentences for the person. */
export function rollBackGuest(
  self: Node,
  ports: GuestPorts,
  named: NamedGuest,
  { by, name, start = false }: RollbackRequest,
  watcher: Watcher,
): Promise<readonly string[]> {
  const title = `Roll ${nameOf(named)} back to ${name}`;
  const command = `qm rollback ${named.vmid} ${quote(name)}`;
  return stepThroughGate(ports, named, { operation: 'rollback', title, command, by }, watcher, async (guest) => {
    await ensureGuestService(self);
    const snapshot = await wholeSnapshot(ports, guest, name);
    const memory = await memoryOf(ports, snapshot);
    const lost = snapshot.vmstate !== null && memory === undefined;
    const notes = lost
      ? [`the memory in ${snapshot.vmstate} was saved by another program: the guest will boot instead of resuming`]
      : [];
    return whileUnmanaged(ports, guest, async () => {
      await stopGuest(ports, await readAgain(ports.tree, guest), { atOnce: true });
      // libvirt refuses the definition of the snapshot while it has one with another id.
      await ports.runners.vm.forget(guest.vmid);
      const rolled = await whileLocked(ports, guest, {
        lock: 'rollback',
        begun: rolledBack(guest.text, snapshot, newUuid(randomBytes)),
        work: (locked) => finishRollback(ports, locked),
      });
      if (!start && snapshot.vmstate === null) return notes;
      const started = await startGuest(ports, rolled, { memory }).catch((error: unknown) => {
        throw new Error(`${nameOf(guest)} was rolled back, but did not start: ${messageOf(error)}`, { cause: error });
      });
      await markStarted(guest);
      return [...notes, ...started];
    });
  });
}

/** Rejects unless every disk can go back, so that none does. */
async function wholeSnapshot(ports: GuestPorts, guest: GuestFile, name: string): Promise<Snapshot> {
  if (guest.kind !== 'vm') throw new Error('container snapshots are not supported');
  if (isOn(guest.conf.options.get('template'))) throw new Error("you can't rollback if vm is a template");
  const found = findSnapshot(guest.text, name);
  if (!found.ok) throw new Error(found.error);
  const { state } = found.value;
  if (state !== null) throw new Error(`unable to rollback to incomplete snapshot (snapstate = ${state})`);
  const refusal = whyUnreadable(guest, []) ?? ports.runners.vm.whyNot();
  if (refusal !== null) throw new Error(refusal);
  const paths = await snapshotPaths(ports, found.value);
  const view = await deletionView(ports, paths);
  for (const path of paths) {
    const shared = whyNotAlone(view, path, guest.vmid, ', and would lose its data: nothing was rolled back');
    if (shared !== null) throw new Error(shared);
    if (!(await hasSnapshot(path, name))) throw new Error(`${path} has no snapshot '${name}': nothing was rolled back`);
  }
  return found.value;
}

/** The path of the memory from which libvirt can continue the machine. */
async function memoryOf({ node, tree }: GuestPorts, { vmstate }: Snapshot): Promise<string | undefined> {
  const wanted = vmstate === null ? [] : [{ slot: 'vmstate', volume: vmstate }];
  const [path] = (await pathsOf(await storagesOf(tree), node, wanted)).values();
  return path !== undefined && (await canRestore(path)) ? path : undefined;
}
