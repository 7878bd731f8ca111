/**
 * Migrates a guest of this node to another one. This process leads the copy; the rules of migration-steps.ts decide how the migration ends.
 */
import { randomUUID } from 'node:crypto';
import { modelOf } from '../../core/conf/read-model.ts';
import { quote } from '../../core/shell-word.ts';
import { bootId } from '../../os/boot-id.ts';
import { Procedure, throwIfCancelled, type PlannedStep, type Say, type Watcher } from '../../core/procedure.ts';
import { messageOf } from '../../core/result.ts';
import { readStandby } from '../../node/standby.ts';
import { readOrNull, toBase64 } from '../../node/tree/tree-files.ts';
import { refuseUsedBases } from '../clone/base-images.ts';
import { isCloudInitDrive } from '../../core/guests/conf/cloud-init.ts';
import type { GuestFile } from '../../core/guests/conf/guest-file.ts';
import { whyUnreadable } from '../deletion/may-delete.ts';
import { flattenImage, imageInfo } from '../disks/make-disk.ts';
import type { GuestTask } from '../gate/gate.ts';
import type { HeldGuest } from '../gate/held-guest.ts';
import { findGuest, storagesOf, nameOf, type NamedGuest } from '../guest-files.ts';
import type { GuestPorts } from '../guest-ports.ts';
import { stopGuest } from '../power/stop-guest.ts';
import { activate, pathsOf } from '../storages/storage.ts';
import { whyNotShared } from '../storages/prove-shared.ts';
import { domainName } from '../vm/domain-xml.ts';
import { attachedDisks, hostId, needsOfDomain } from '../vm/virsh.ts';
import { publishedBy } from '../reports/published-guests.ts';
import { existing, exists, factsOf } from '../storages/storage-files.ts';
import { hasKvm, socketFolder } from '../vm/vm-runner.ts';
import type { Arrival } from './arrival.ts';
import { allocatedBytes, measured, sendFile } from './copied-files.ts';
import { endMigration } from './end-migration.ts';
import { copyLive, liveForwards, refuseInactive } from './live-copy.ts';
import { newJournal, readJournal, writeJournal, lockMigration } from './migration-journal.ts';
import { openRecord } from './migration-record.ts';
import {
  asItRuns,
  locked,
  neededSnippets,
  planVolumes,
  type MigrationPlan,
  type MigratingVolume,
} from './migration-volumes.ts';
import { Progress } from './progress.ts';
import { reachForData, reachTarget, type Target } from './reach-target.ts';

export interface MigrationRequest {
  /** The name of the other node. */
  readonly target: string;
  /**
   * Migrate a virtual machine while it runs; without this option a running one is refused. A running container is stopped, and
   * started on the other node.
   */
  readonly online: boolean;
  /** The storage of the other node for the disks; null uses storages of the same names. */
  readonly storage: string | null;
  /** The network for the guest's data, as a CIDR, in place of that in datacenter.cfg. */
  readonly network?: string | undefined;
  /** For `checkMigration`: the target installs and changes nothing. */
  readonly onlyLooks?: boolean;
  /** A rolling run has checked the target, and brings guests home also to a node that it has found in standby. */
  readonly isOfRun?: boolean;
  /** The person, where the caller knows more than this machine. */
  readonly by?: string | undefined;
}

interface Migration {
  readonly target: Target;
  readonly ports: GuestPorts;
  readonly guest: HeldGuest;
  readonly plan: MigrationPlan;
  readonly arrival: Arrival;
  readonly request: MigrationRequest;
}

/**
 * Wait this long for the other node to take the guest, or to give it up. Then the services of both nodes finish the migration.
 * Milliseconds.
 */
const END_MS = 120_000;
const POLL_MS = 100;

const stepsOf = (guest: GuestFile, { online, target }: MigrationRequest): readonly PlannedStep[] => {
  const name = nameOf(guest);
  const command = `${guest.kind === 'vm' ? 'qm' : 'pct'} migrate ${guest.vmid} ${quote(target)}${online ? ' --online' : ''}`;
  return [
    { id: 'check', title: `Check whether ${name} can be migrated to ${target}`, command: null },
    { id: 'prepare', title: `Prepare ${target} for ${name}`, command: null },
    { id: 'copy', title: `Copy ${name} to ${target}`, command },
    { id: 'end', title: `Hand ${name} over to ${target}`, command: null },
  ];
};

export const migrationTask = (guest: NamedGuest, { by, target }: MigrationRequest): GuestTask => ({
  operation: 'migrate',
  title: `Migrate ${nameOf(guest)} to ${target}`,
  by,
});

/**
 * Resolves when the other node has the guest, and runs it if it ran here. Rejects with a sentence, which also says so when the
 * guest has already left this node.
 */
export async function migrateGuest(
  ports: GuestPorts,
  guest: HeldGuest,
  request: MigrationRequest,
  watcher: Watcher,
): Promise<void> {
  const unlock = await lockMigration(ports.journals, guest.vmid);
  if (unlock === null) throw new Error(`${nameOf(guest)} is already being migrated`);
  await lead(ports, guest, request, watcher).finally(unlock);
}

async function lead(ports: GuestPorts, guest: HeldGuest, request: MigrationRequest, watcher: Watcher): Promise<void> {
  const steps = stepsOf(guest, request);
  const procedure = new Procedure(steps, watcher);
  let target: Target | null = null;
  try {
    const migration = await procedure.step('check', (say) => checked(ports, guest, request, say));
    target = migration.target;
    let failure: Error | null = null;
    try {
      await procedure.step('prepare', () => prepare(migration));
      await procedure.step('copy', (say) => copy(migration, say, watcher.signal));
    } catch (error) {
      failure = error instanceof Error ? error : new Error(String(error));
    }
    // This step runs after a failure too, and when the person has cancelled the migration.
    await procedure.rollBack(steps.at(-1) ?? { id: 'end', title: '', command: null }, () => end(migration, failure));
  } finally {
    target?.close();
    procedure.end();
  }
}

/** Rejects as the migration would before it changes anything. */
export async function checkMigration(ports: GuestPorts, guest: HeldGuest, request: MigrationRequest): Promise<void> {
  const unlock = await lockMigration(ports.journals, guest.vmid);
  if (unlock === null) throw new Error(`${nameOf(guest)} is already being migrated`);
  (await checked(ports, guest, request, () => undefined).finally(unlock)).target.close();
}

/** The caller closes the connection to the target. */
async function checked(ports: GuestPorts, guest: HeldGuest, request: MigrationRequest, say: Say): Promise<Migration> {
  const found = await check(ports, guest, request);
  const { disks, isLive } = found.arrival;
  const forwards = isLive ? liveForwards(socketFolder(ports.run), guest.vmid) : undefined;
  const target = await (isLive || disks.length > 0
    ? reachForData(ports, request, forwards, say)
    : reachTarget(ports, request.target));
  try {
    const refusal = await target.calls.check(found.arrival);
    if (refusal !== null) throw new Error(refusal);
    // The target has mounted the storages by now.
    const unproven = await whyNotShared(ports, guest, await storagesOf(ports.tree), [request.target]);
    if (unproven !== null) throw new Error(`${unproven}. The guest remains on ${ports.node}`);
    return { ...found, target };
  } catch (error) {
    target.close();
    throw error;
  }
}

export function refuseAbsentTarget({ peers, present }: GuestPorts, target: string): void {
  if (!peers.has(target)) throw new Error(`no such cluster node '${target}'`);
  if (!present().has(target)) throw new Error(`target node '${target}' is not online`);
}

/** A node in standby is being updated, or may reboot at any moment. */
export async function refuseStandby({ tree }: Pick<GuestPorts, 'tree'>, target: string): Promise<void> {
  const marked = await readStandby(tree);
  if (marked.length === 0) return;
  const { nodelist } = modelOf((await readOrNull(tree, 'corosync.conf')) ?? '');
  const standby = marked.find(({ nodeId }) => nodelist.some((one) => one.nodeId === nodeId && one.name === target));
  if (standby !== undefined)
    throw new Error(
      `target node '${target}' is in standby, set by ${standby.by}: it will accept guests again once standby ends`,
    );
}

async function check(
  ports: GuestPorts,
  guest: HeldGuest,
  request: MigrationRequest,
): Promise<Omit<Migration, 'target'>> {
  const { node, runners, tree } = ports;
  const { kind, vmid } = guest;
  if (request.target === node) throw new Error('target is local node.');
  refuseAbsentTarget(ports, request.target);
  await endMigration(ports, vmid, null);
  if (readJournal(ports, vmid) !== null)
    throw new Error(`an earlier migration of ${nameOf(guest)} is still in progress: try again`);
  const state = (await runners[kind].list()).find((one) => one.vmid === vmid)?.state ?? 'off';
  const isLive = kind === 'vm' && state !== 'off';
  if (isLive && !request.online) throw new Error("can't migrate running VM without --online");
  if (isLive && state === 'paused') await refuseInactive(vmid);
  const route = { source: node, target: request.target, storage: request.storage, isLive };
  const storages = await storagesOf(tree);
  const byFile = planVolumes(guest, storages, route);
  const attached = isLive ? (await attachedDisks(domainName(vmid))).flatMap(({ path }) => path ?? []) : [];
  const planned = byFile.ok ? asItRuns(byFile.value, attached) : byFile;
  if (!planned.ok) throw new Error(planned.error);
  // A cloud-init drive that no start has generated yet has nothing to copy.
  const drives = await existing(planned.value.copied.map(({ from }) => from).filter(isCloudInitDrive));
  const copied = planned.value.copied.filter(({ from }) => !isCloudInitDrive(from) || drives.includes(from));
  const needed = [...planned.value.needed, ...neededSnippets(guest.conf, storages, request.target)];
  await refuseUsedBases(
    ports,
    copied.map(({ volume }) => volume),
    `migrate ${nameOf(guest)}`,
  );
  // The disks of this node are deleted at the end.
  const unreadable = copied.length === 0 ? null : whyUnreadable(guest, storages);
  if (unreadable !== null) throw new Error(unreadable);
  await pathsOf(storages, node, copied);
  // whyNotShared() writes a test file to each shared storage. If the guest is off, this node may not have mounted them yet.
  if (state === 'off')
    for (const storage of new Set(planned.value.shared.map((one) => one.storage))) await activate(storage);
  // A paused container is stopped for the copy too, and started on the other node.
  const runs = state === 'running' || (state === 'paused' && kind === 'container');
  const disks = await Promise.all(copied.map((one) => diskOf(guest, one)));
  const renamed = planned.value.copied
    .filter(({ becomes, volume }) => becomes !== volume)
    .map(({ becomes, volume }) => [volume, becomes]);
  return {
    ports,
    guest,
    request,
    plan: { ...planned.value, copied },
    arrival: {
      id: randomUUID(),
      vmid,
      kind,
      source: node,
      isLive,
      runs,
      hasKvm: isLive && hasKvm(),
      ...(isLive && { running: { ...(await needsOfDomain(vmid)), hostId: await hostId() } }),
      disks,
      needed,
      ...(request.onlyLooks === true && { onlyLooks: true }),
      renamed: Object.fromEntries(renamed) as Record<string, string>,
    },
  };
}

async function diskOf(
  { kind }: GuestFile,
  { base, format, from, isAttached, slot, to }: MigratingVolume,
): Promise<Arrival['disks'][number]> {
  const bytes = (await allocatedBytes(from)) + (base !== null && (await exists(base)) ? await allocatedBytes(base) : 0);
  const disk = { slot, path: to, bytes, image: null };
  if (kind !== 'vm') return disk;
  const { backing, size, snapshots } = await imageInfo(from, format);
  if (backing !== null && (base === null || snapshots.length > 0))
    throw new Error(`can't migrate '${from}' as it's a clone of '${backing}'`);
  return isAttached ? { ...disk, image: { format, size } } : disk;
}

/** Writes the journal first, so that everything after it can be undone. */
async function prepare({ arrival, guest, request, plan, ports, target }: Migration): Promise<void> {
  const { node, tree } = ports;
  const { id, isLive, kind, renamed, runs, vmid } = arrival;
  const disks = plan.copied.map(({ from }) => from);
  const { target: partner } = request;
  writeJournal(
    ports,
    newJournal({ boot: bootId(ports), disks, id, isLive, kind, partner, renamed, role: 'source', runs, vmid }),
  );
  const { path, text } = guest;
  const held = { path, contents: toBase64(text) };
  const isOpen =
    (await openRecord(tree, id, { vmid, source: node, target: partner }, guest)) &&
    (await tree.changeIf([held], { path, contents: toBase64(locked(text)) }));
  if (!isOpen) throw new Error(`${path} was just changed or moved: try again`);
  await target.calls.prepare(arrival);
  await protectAtTarget(ports, guest, target, isLive);
}

/** The target's journal must be written before: without it, the target's service removes the rules of a guest that is not its own. */
async function protectAtTarget(ports: GuestPorts, guest: GuestFile, target: Target, isLive: boolean): Promise<void> {
  const started = isLive ? await ports.runners.vm.startedFile(guest.vmid) : null;
  await target.calls.protect(guest.vmid, started);
}

async function copy({ arrival, guest, plan, ports, target }: Migration, say: Say, signal: AbortSignal): Promise<void> {
  const { clock, run } = ports;
  const { disks, id, isLive, runs, vmid } = arrival;
  throwIfCancelled(signal);
  if (runs && !isLive) {
    await stopGuest(ports, guest, { force: true });
    say('the guest remains stopped while its disks are copied');
  }
  // A killed backup may have left its images mounted.
  if (guest.kind === 'container') await ports.runners.container.forget(vmid);
  for (const { base, slot } of plan.copied)
    if (base !== null) say(`${slot} is a linked clone: ${target.node} will receive a full copy`);
  const files = plan.copied.filter(({ isAttached }) => !isAttached);
  const total = disks.reduce((sum, { bytes, image }) => sum + (image === null ? bytes : 0), 0);
  const progress = new Progress(clock.monotonic());
  let sent = 0;
  for (const { base, from, to } of files) {
    if (base !== null) await flattenImage(from, signal);
    const measure = await measured(from);
    const { written } = await factsOf(from);
    const onBytes = (count: number): void => {
      const line = progress.line((sent += count), total, clock.monotonic());
      if (line !== null) say(line);
    };
    await sendFile(ports.peers, target, { from, to, id }, onBytes, signal);
    if ((await factsOf(from)).written !== written) throw new Error(`${from} was changed while it was being copied`);
    await target.calls.place(vmid, id, to, measure);
  }
  if (isLive) {
    // libvirt checks by itself whether NFS is shared, but it cannot know that of an ordinary folder.
    const trustsShared = plan.shared.some(({ storage }) => storage.abilities.isSharedByHand);
    const folder = socketFolder(run);
    return copyLive({ vmid, folder, copied: plan.copied, trustsShared, clock }, say, signal);
  }
  throwIfCancelled(signal);
  if ((await target.calls.settle(vmid, id)) !== 'whole') throw new Error(`${target.node} has not received all disks`);
  const journal = readJournal(ports, vmid);
  if (journal !== null) writeJournal(ports, { ...journal, isWhole: true });
}

/** Carries out the rules until both nodes agree who has the guest. `failure`: the error that ended the copy early. */
async function end({ arrival, guest, request, ports, target }: Migration, failure: Error | null): Promise<void> {
  const { clock, node, tree } = ports;
  const { vmid } = guest;
  const name = nameOf(guest);
  const last = clock.monotonic() + END_MS;
  let isLost = false;
  void target.lost.then(() => (isLost = true));
  let trouble = '';
  for (; readJournal(ports, vmid) !== null; await clock.sleep(POLL_MS)) {
    await endMigration(ports, vmid, isLost ? null : target.calls).catch(
      (error: unknown) => (trouble = `: ${messageOf(error)}`),
    );
    if (clock.monotonic() < last) continue;
    const owner = (await findGuest(tree, vmid).catch(() => null))?.node ?? node;
    throw new Error(
      `${name} now belongs to ${owner}, but the migration is incomplete${trouble}. The nodes will complete or undo it once they can reach each other`,
      { cause: failure },
    );
  }
  const owner = (await findGuest(tree, vmid))?.node;
  if (owner !== request.target)
    throw (
      failure ?? new Error(`${name} remains on ${node}: ${request.target} no longer has the transferred guest data`)
    );
  if (!arrival.runs) return;
  if (!isLost)
    await target.calls.end(vmid).catch((error: unknown) => {
      throw new Error(`${name} is now on ${owner}, but is not running there yet: ${messageOf(error)}`, {
        cause: error,
      });
    });
  await untilItRuns(ports, guest, owner, last);
}

async function untilItRuns({ clock, tree }: GuestPorts, guest: GuestFile, node: string, last: number): Promise<void> {
  for (; ; await clock.sleep(POLL_MS)) {
    const found = (await publishedBy(tree, node)).guests[guest.vmid];
    if (found?.state === 'running') return;
    if (found === undefined && clock.monotonic() < last) continue;
    throw new Error(
      `${nameOf(guest)} is now on ${node}, but is not running there: ${found?.detail ?? `${node} is not responding`}`,
    );
  }
}
