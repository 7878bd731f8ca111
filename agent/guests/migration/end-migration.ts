/** Ends a migration on this node by the rules of migration-steps.ts, after the copy or after any interruption. */
import { dirname } from 'node:path';
import { bootId } from '../../os/boot-id.ts';
import { messageOf } from '../../core/result.ts';
import { makeFoldersAbove, toBase64 } from '../../node/tree/tree-files.ts';
import { UNWATCHED } from '../../core/procedure.ts';
import { readGuest, withRenamedVolumes } from '../../core/guests/conf/guest-conf.ts';
import type { GuestFile } from '../../core/guests/conf/guest-file.ts';
import { deleteArrival, deleteVolumes } from '../deletion/delete.ts';
import { holdGuest } from '../gate/gate.ts';
import { findGuest, guestPath, nameOf, storagesOf } from '../guest-files.ts';
import type { LocalGuest } from '../guest-runner.ts';
import {
  runningElsewhere,
  runningSince,
  withGuest,
  allPublished,
  publishGuests,
  type PublishedGuests,
} from '../reports/published-guests.ts';
import { startGuest } from '../power/start-guest.ts';
import type { GuestPorts } from '../guest-ports.ts';
import { existing, removeIfEmpty, factsOf, setOwner } from '../storages/storage-files.ts';
import { findVolume } from '../../core/guests/conf/storage-conf.ts';
import { vmSettings } from '../../core/guests/conf/vm-settings.ts';
import { putIntoVlan } from '../network.ts';
import { tapName } from '../vm/domain-xml.ts';
import { noteStartedFile, startedFile } from '../vm/started-file.ts';
import type { Receiver } from './arrival.ts';
import { arrivalFolder } from './copied-files.ts';
import { endLiveCopy } from './live-copy.ts';
import { forgetJournal, readJournal, writeJournal, type StoredMigration } from './migration-journal.ts';
import { decide, readRecord, removeRecord } from './migration-record.ts';
import {
  mayDelete,
  migrationStep,
  type MachineState,
  type MigrationStep,
  type SeenMigration,
} from './migration-steps.ts';
import { released } from './migration-volumes.ts';
import { reachTarget, type Target } from './reach-target.ts';

/**
 * Take at most this many steps at once. A migration that needs more shows that the two nodes disagree, and can wait for the next
 * call.
 */
const MAX_STEPS = 8;

interface Look {
  readonly seen: SeenMigration;
  readonly guest: GuestFile | null;
}

/**
 * Carries out the steps that are due now. The caller has the lock (migration-lock.ts). `calls`: a connection to the target, if there
 * is one. Resolves when it has to wait, or when the migration has ended.
 */
export async function endMigration(ports: GuestPorts, vmid: number, calls: Receiver | null): Promise<void> {
  let copy: SeenMigration['copy'] = null;
  for (let steps = 0; steps < MAX_STEPS; steps += 1) {
    const journal = readJournal(ports, vmid);
    if (journal === null) return;
    const look = await lookAt(ports, journal, copy);
    const step = migrationStep(look.seen);
    if (step.kind === 'wait') return;
    if (step.kind === 'ask-target') {
      copy = await askTarget(ports, journal, calls);
      if (copy === null) return;
    } else if (!(await carryOut(ports, journal, look, step, calls))) return;
  }
}

async function lookAt(ports: GuestPorts, journal: StoredMigration, copy: SeenMigration['copy']): Promise<Look> {
  const { node, tree } = ports;
  const status = await tree.status();
  const isCurrent = status?.synced === true && status.writability.kind === 'writable' && status.emptied === undefined;
  const guest = isCurrent ? await findGuest(tree, journal.vmid) : null;
  const record = isCurrent ? await readRecord(tree, journal.id) : null;
  return {
    guest,
    seen: {
      journal,
      self: node,
      isCurrent,
      owner: guest?.node ?? null,
      record: record?.state ?? null,
      copy,
      machine: isCurrent ? await machineOf(ports, journal) : 'unknown',
      isSameBoot: journal.boot === bootId(ports),
      silentMs: silenceOf(ports, journal),
      hasDisks: (await existing(journal.disks)).length === journal.disks.length,
    },
  };
}

/** How long the target has not answered. After a boot of this node the count begins anew. */
const silenceOf = (ports: GuestPorts, { silence }: StoredMigration): number =>
  silence?.boot === bootId(ports) ? ports.clock.monotonic() - silence.sinceMs : 0;

export async function machineOf(
  { clock, runners }: GuestPorts,
  { isLive, kind, role, vmid }: StoredMigration,
): Promise<MachineState> {
  const find = async (): Promise<LocalGuest | undefined> =>
    (await runners[kind].list()).find((one) => one.vmid === vmid);
  try {
    const found = await find();
    // Do not ask libvirt more than necessary: the guest is paused until this function answers.
    if (found === undefined || !isLive || role === 'target') return found?.state ?? 'none';
    const { isGivenUp } = await endLiveCopy(vmid, clock);
    const state = (await find())?.state ?? 'none';
    return isGivenUp && state === 'off' ? 'none' : state;
  } catch {
    return 'unknown';
  }
}

async function askTarget(
  ports: GuestPorts,
  journal: StoredMigration,
  calls: Receiver | null,
): Promise<SeenMigration['copy']> {
  const { clock } = ports;
  const { id, partner, vmid } = journal;
  let target: Target | null = null;
  try {
    if (calls === null) target = await reachTarget(ports, partner);
    const copy = await (calls ?? target?.calls)?.settle(vmid, id);
    writeJournal(ports, { ...journal, isWhole: copy === 'whole', silentSinceMs: null, silence: undefined });
    return copy ?? null;
  } catch {
    if (journal.silence?.boot !== bootId(ports))
      writeJournal(ports, {
        ...journal,
        silentSinceMs: clock.now(),
        silence: { boot: bootId(ports), sinceMs: clock.monotonic() },
      });
    return null;
  } finally {
    target?.close();
  }
}

/** Resolves to false when the rest has to wait. */
async function carryOut(
  ports: GuestPorts,
  journal: StoredMigration,
  { guest, seen }: Look,
  step: Exclude<MigrationStep, { kind: 'wait' | 'ask-target' }>,
  calls: Receiver | null,
): Promise<boolean> {
  const { node, tree } = ports;
  const { id, partner, role, vmid } = journal;
  switch (step.kind) {
    case 'hand-over':
      if (guest !== null) await handOver(ports, guest, partner);
      // Tell the target at once. Its own service would find the file a second later.
      void calls?.end(vmid).catch(() => undefined);
      return true;
    case 'keep':
    case 'take': {
      if (guest === null) return false;
      writeJournal(ports, { ...journal, isDeciding: true });
      const [source, target] = role === 'source' ? [node, partner] : [partner, node];
      return decide(tree, id, step.kind === 'keep' ? 'kept' : 'taken', { vmid, source, target }, guest);
    }
    case 'return-file':
      if (guest !== null) await renameTo(ports, guest, step.to);
      return true;
    case 'go-on':
      return guest !== null && (await goOn(ports, journal, guest, step.runs, seen.machine));
    case 'clear':
      await clear(ports, journal, seen);
      return true;
    case 'forget':
      forgetJournal(ports, vmid);
      return true;
  }
}

async function handOver(ports: GuestPorts, guest: GuestFile, to: string): Promise<void> {
  await publishGuests(ports.tree, ports.node, withGuest(guest.vmid, null));
  await renameTo(ports, guest, to);
}

async function renameTo({ tree }: GuestPorts, { kind, path, vmid }: GuestFile, to: string): Promise<void> {
  const next = guestPath(to, kind, vmid);
  await makeFoldersAbove(tree, next);
  await tree.rename(path, next, true);
}

async function goOn(
  ports: GuestPorts,
  journal: StoredMigration,
  guest: GuestFile,
  runs: boolean,
  machine: MachineState,
): Promise<boolean> {
  const { clock, log, node, present, runners, tree } = ports;
  const { kind, partner, role, vmid } = journal;
  const other = runningElsewhere(await allPublished(tree), node, vmid, present());
  // The other node still runs the guest and must end it first. A node that is away does not count: it has given the guest up,
  // or the guest could not have been taken.
  if (!other.ok && other.error.isPresent) return false;
  const text = released(guest.text, guest.conf, role === 'target' ? journal.renamed : {});
  const { path } = guest;
  if (text !== guest.text) {
    const before = { path, contents: toBase64(guest.text) };
    if (!(await tree.changeIf([before], { path, contents: toBase64(text) }))) return false;
  }
  const own: GuestFile = { ...guest, text, conf: readGuest(text) };
  const words =
    role === 'target' ? `has migrated here from ${partner}` : `remains on ${node}: it has not migrated to ${partner}`;
  if (machine === 'paused' || machine === 'running') {
    const held = [{ path, contents: toBase64(text) }];
    const started = kind === 'vm' ? await runners.vm.startedFile(vmid) : null;
    const entered = withGuest(vmid, runningSince(clock.now(), started));
    const unlessThere = (published: PublishedGuests): PublishedGuests =>
      published.guests[vmid]?.state === 'running' ? published : entered(published);
    if (!(await publishGuests(tree, node, unlessThere, held))) return false;
    if (role === 'target' && kind === 'vm') await connectArrived(ports, own);
    if (runs && machine === 'paused') await runners[kind].resume(vmid);
    if (role === 'target' && kind === 'vm') await renameInStartedFile(vmid, journal.renamed);
  } else if (runs) {
    // The guest belongs to this node even when it does not start. Its entry in the tree then says why.
    await holdGuest(ports, own, { operation: 'arrive', skipLock: true }, UNWATCHED, (held) =>
      startGuest(ports, held, { skipLock: true }),
    ).catch((error: unknown) => log('error', `${nameOf(guest)} ${words}, and did not start: ${messageOf(error)}`));
  }
  if (role === 'target') for (const disk of journal.disks) await deleteArrival(arrivalFolder(disk, journal.id));
  forgetJournal(ports, vmid);
  log('notice', `${nameOf(guest)} ${words}`);
  return true;
}

async function clear(ports: GuestPorts, journal: StoredMigration, { machine }: SeenMigration): Promise<void> {
  const { log, node, runners, tree } = ports;
  const { disks, id, kind, partner, role, vmid } = journal;
  if (machine !== 'none' && machine !== 'off') await runners[kind].stop(vmid);
  await runners[kind].forget(vmid);
  // Ending the machine took some time, so look again before any disk is deleted.
  const { seen } = await lookAt(ports, journal, null);
  if (!seen.isCurrent || !mayDelete(seen))
    throw new Error(`the disks of guest ${vmid} are kept: ${node} cannot determine which node owns the guest`);
  await deleteVolumes(ports, { vmid, paths: disks, cause: 'migrated' });
  for (const path of disks) {
    await deleteArrival(arrivalFolder(path, id));
    await removeIfEmpty(dirname(path));
  }
  if (role === 'source') await publishGuests(tree, node, withGuest(vmid, null));
  forgetJournal(ports, vmid);
  await removeRecord(tree, id);
  const name = nameOf({ kind, vmid });
  log(
    'notice',
    role === 'source'
      ? `${name} has migrated to ${partner}`
      : `the data of ${name} received from ${partner} was removed, because the guest was not migrated`,
  );
}

/** Prepares the node on which a virtual machine has arrived, before the machine goes on. */
async function connectArrived({ node, runners, tree }: GuestPorts, { conf, vmid }: GuestFile): Promise<void> {
  const read = vmSettings(conf);
  if (!read.ok) return;
  const { disks, networks } = read.value;
  // libvirt has connected the network cards; this puts them into their VLANs.
  for (const network of networks) await putIntoVlan(tapName(vmid, network.index), network);
  const storages = await storagesOf(tree);
  const shared = disks.flatMap(({ isCdrom, volume }) => {
    const found = volume === null || isCdrom ? null : findVolume(storages, volume, node);
    if (found?.ok !== true) return [];
    const { path, storage } = found.value;
    return storage?.isShared === true && storage.abilities.isSharedByHand ? [path] : [];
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
async function renameInStartedFile(vmid: number, renamed: Readonly<Record<string, string>>): Promise<void> {
  const started = Object.keys(renamed).length === 0 ? null : await startedFile(vmid);
  if (started !== null) await noteStartedFile(vmid, withRenamedVolumes(started, renamed)).catch(() => '');
}
