/**
 * Carries out the target's part of a migration: it makes room for the guest's disks, and confirms when everything has arrived.
 */
import { dirname, join } from 'node:path';
import { lacksOf } from '../../core/tool-output/vm-support.ts';
import { bootId } from '../../os/boot-id.ts';
import { runProgram } from '../../os/run-program.ts';
import { messageOf } from '../../core/result.ts';
import { isCloudInitDrive } from '../../core/guests/conf/cloud-init.ts';
import { containerSettings } from '../../core/guests/conf/container-settings.ts';
import type { GuestFile } from '../../core/guests/conf/guest-file.ts';
import { vmSettings } from '../../core/guests/conf/vm-settings.ts';
import { deleteVolumes } from '../deletion/delete.ts';
import { flushDisk } from '../disks/make-disk.ts';
import { protect, type FirewallHost } from '../firewall/guest-firewalls.ts';
import { findGuest, storagesOf, nameOf } from '../guest-files.ts';
import { bridgesFor, whyNoBridge, type GuestLink } from '../network.ts';
import { activate } from '../storages/storage.ts';
import type { GuestPorts } from '../guest-ports.ts';
import {
  ensureFolder,
  existing,
  exists,
  factsOf,
  freeBytes,
  removeFile,
  renameFile,
  writeText,
} from '../storages/storage-files.ts';
import { ensureLibvirt, replaceHostId } from '../vm/libvirt-daemon.ts';
import { ownSupport } from '../vm/node-support.ts';
import { hostId } from '../vm/virsh.ts';
import { hasKvm, socketFolder } from '../vm/vm-runner.ts';
import { parseArrival, type Arrival, type Receiver } from './arrival.ts';
import { arrivalFolder, measured } from './copied-files.ts';
import { endMigration, machineOf } from './end-migration.ts';
import { hasArrivedWhole, migrationSockets } from './live-copy.ts';
import {
  migratingGuests,
  newJournal,
  readJournal,
  writeJournal,
  type StoredMigration,
  lockMigration,
} from './migration-journal.ts';
import { readRecord } from './migration-record.ts';
import { whyNoForwarding } from './own-forwarding.ts';
import { inUnits } from './progress.ts';

const LOCK_MS = 10_000;
/**
 * Wait this long for the record of the migration, because this node's tree may be behind that of the source. Milliseconds.
 */
const RECORD_MS = 10_000;
const END_MS = 20_000;
const POLL_MS = 50;
/** Bytes that must stay free on the disk for other uses. */
const RESERVE = 64 * 1024 * 1024;

export interface TargetNode {
  /** Installs the packages that the guest needs. */
  install(guest: GuestFile): Promise<void>;
  /** Starts the service for guests, which ends the migration if the source cannot. */
  startService(): Promise<void>;
  readonly firewalls: FirewallHost;
}

export const receiver = (ports: GuestPorts, { firewalls, install, startService }: TargetNode): Receiver => ({
  check: (value) => whyNoArrival(ports, parseArrival(value), install),
  prepare: async (value) => {
    const arrival = parseArrival(value);
    await startService();
    await locked(ports, arrival.vmid, () => prepare(ports, arrival));
  },
  protect: async (vmid, started) => {
    const guest = await findGuest(ports.tree, vmid);
    if (guest === null) throw new Error(`${ports.node} cannot find the configuration of guest ${vmid}`);
    await protect(firewalls, { guest, started });
  },
  place: (vmid, id, path, measure) => locked(ports, vmid, () => place(journalOf(ports, vmid, id), path, measure)),
  settle: (vmid, id) => locked(ports, vmid, () => settle(ports, vmid, id)),
  end: async (vmid) => {
    const { clock, node } = ports;
    for (const last = clock.monotonic() + END_MS; ; await clock.sleep(POLL_MS)) {
      await locked(ports, vmid, () => endMigration(ports, vmid, null));
      if (readJournal(ports, vmid) === null) return;
      if (clock.monotonic() > last) throw new Error(`${node} is waiting for the migration to finish`);
    }
  },
});

/** Waits for the lock: the service of this node takes it for a moment each second. */
async function locked<T>(ports: GuestPorts, vmid: number, work: () => Promise<T>): Promise<T> {
  const { clock, journals, node } = ports;
  for (const last = clock.monotonic() + LOCK_MS; ; await clock.sleep(POLL_MS)) {
    const unlock = await lockMigration(journals, vmid);
    if (unlock !== null) return work().finally(unlock);
    if (clock.monotonic() > last)
      throw new Error(`${node} is busy with an earlier migration of guest ${vmid}: try again`);
  }
}

function journalOf(ports: GuestPorts, vmid: number, id: string): StoredMigration {
  const journal = readJournal(ports, vmid);
  if (journal?.id !== id) throw new Error(`${ports.node} has aborted this migration of guest ${vmid}`);
  return journal;
}

async function whyNoArrival(
  ports: GuestPorts,
  arrival: Arrival,
  install: TargetNode['install'],
): Promise<string | null> {
  const { node, tree } = ports;
  const { disks, isLive, kind, needed, onlyLooks = false, source, vmid } = arrival;
  const status = await tree.status();
  if (status?.writability.kind !== 'writable') return `${node} has no quorum`;
  if (isLive && arrival.hasKvm && !hasKvm())
    return `the running guest requires /dev/kvm, which is missing on ${node}: stop the guest first`;
  // First remove the remains of an earlier migration.
  await locked(ports, vmid, () => endMigration(ports, vmid, null));
  const guest = await findGuest(tree, vmid);
  if (guest === null) return `the configuration of ${nameOf(arrival)} has not reached ${node} yet: try again`;
  try {
    if (!onlyLooks) await install(guest);
    if (!onlyLooks && kind === 'vm') await ensureLibvirt();
    for (const storage of await storagesOf(tree))
      if ([...disks, ...needed].some(({ path }) => storage.path !== null && path.startsWith(`${storage.path}/`)))
        await activate(storage);
    const noBridge = whyNoBridge(linksOf(guest));
    if (noBridge !== null) return `${node}: ${noBridge}`;
    if (!onlyLooks) await bridgesFor(linksOf(guest));
  } catch (error) {
    return `${node}: ${messageOf(error)}`;
  }
  const closed = isLive ? await whyNoForwarding(node, source) : null;
  if (closed !== null) return `${closed}. The guest remains on ${source}`;
  const unfit = await whyNotRunning(ports, arrival);
  if (unfit !== null) return unfit;
  const present = await existing([...needed, ...disks].map(({ path }) => path));
  const absent = needed.find(({ path }) => !present.includes(path));
  if (absent !== undefined)
    return `${absent.slot}: ${absent.path} does not exist on ${node}: copy it there, or remove it from the guest`;
  const taken = disks.find(({ path }) => present.includes(path) && !isCloudInitDrive(path));
  if (taken !== undefined)
    return (
      `${taken.slot}: ${taken.path} already exists on ${node}. If both nodes access the same files there, set "shared 1" for ` +
      `the storage. Otherwise remove or rename the file, provided that no guest on ${node} uses it and you do not need its data. ` +
      `The guest remains on ${source}`
    );
  // A failover leaves the guest's cloud-init drive on the node that had it.
  const stale = disks.map(({ path }) => path).filter(isCloudInitDrive);
  if (!onlyLooks) await deleteVolumes(ports, { vmid, paths: stale, cause: 'migrated' });
  return whyNoRoom(node, disks);
}

/** Says why libvirt here would refuse the running machine. When it has the id of the source, it gets a new one. */
async function whyNotRunning(ports: GuestPorts, { onlyLooks, running, source }: Arrival): Promise<string | null> {
  if (running === undefined) return null;
  const { log, node } = ports;
  const [lack] = lacksOf(running, await ownSupport(), node);
  if (lack?.option === 'machine')
    return `${lack.reason}, which the running guest uses. Unless its configuration pins a machine type, the guest's next start will use one that all nodes support. The guest remains on ${source}`;
  if (lack !== undefined)
    return `${lack.reason}, which the running guest uses. ${lack.remedy} The guest remains on ${source}`;
  if (onlyLooks === true || running.hostId === '' || running.hostId !== (await hostId())) return null;
  const same = `libvirt has the same host UUID on ${source} and ${node} (${running.hostId}), and would treat them as one host`;
  // A restart of the daemon would break those migrations.
  if (migratingGuests(ports).size > 0)
    return `${same}. ${node} cannot be assigned a new UUID while a migration to or from it is running: try again later`;
  const file = await replaceHostId();
  if (running.hostId === (await hostId()))
    return `${same}. Restart libvirt on ${node} to load the new host_uuid from ${file}`;
  log('notice', `${same}. ${node} was assigned a new host_uuid in ${file}`);
  return null;
}

const linksOf = ({ conf, kind }: GuestFile): readonly GuestLink[] => {
  const settings = kind === 'vm' ? vmSettings(conf) : containerSettings(conf);
  if (!settings.ok) throw new Error(settings.error);
  return settings.value.networks;
};

/** Adds up the disks of different storages, which may lie in one file system. */
async function whyNoRoom(node: string, disks: Arrival['disks']): Promise<string | null> {
  const wanted = new Map<string, { bytes: number; free: number; folder: string }>();
  for (const { bytes, path } of disks) {
    const folder = await existingFolder(path);
    const { device } = await factsOf(folder);
    wanted.set(device, { bytes: (wanted.get(device)?.bytes ?? 0) + bytes, free: await freeBytes(folder), folder });
  }
  const short = [...wanted.values()].find(({ bytes, free }) => bytes + RESERVE > free);
  if (short === undefined) return null;
  const { bytes, folder, free } = short;
  return (
    `${node} does not have enough space for the disks: they need ${inUnits(bytes)}, and ${folder} has ${inUnits(free)} free, ` +
    `of which ${inUnits(RESERVE)} are reserved`
  );
}

const existingFolder = async (path: string): Promise<string> =>
  (await exists(dirname(path))) ? dirname(path) : existingFolder(dirname(path));

async function prepare(ports: GuestPorts, arrival: Arrival): Promise<void> {
  const { clock, node, run, tree } = ports;
  const { disks, id, isLive, kind, renamed, runs, source, vmid } = arrival;
  const present = readJournal(ports, vmid);
  if (present !== null && present.id !== id)
    throw new Error(`${node} is still cleaning up an earlier migration of guest ${vmid}`);
  for (
    const last = clock.monotonic() + RECORD_MS;
    (await readRecord(tree, id))?.state !== 'open';
    await clock.sleep(POLL_MS)
  )
    if (clock.monotonic() > last) throw new Error(`the record of this migration has not been replicated to ${node}`);
  const refusal = present === null ? await whyNoPlace(ports, arrival) : null;
  if (refusal !== null) throw new Error(refusal);
  const paths = disks.map(({ path }) => path);
  writeJournal(
    ports,
    newJournal({
      boot: bootId(ports),
      disks: paths,
      id,
      isLive,
      kind,
      partner: source,
      renamed,
      role: 'target',
      runs,
      vmid,
    }),
  );
  for (const { image, path } of disks) {
    await ensureFolder(dirname(path));
    if (image === null) await ensureFolder(arrivalFolder(path, id), 0o700);
    else {
      // qemu-img would make the file readable for everybody.
      await writeText(path, '', 0o640);
      await runProgram('qemu-img', ['create', '-q', '-f', image.format, path, String(image.size)]);
    }
  }
  if (isLive) for (const socket of migrationSockets(socketFolder(run), vmid)) await removeFile(socket);
}

/** Checks again whether there is room and nothing in the way, because that may have changed since `check`. */
const whyNoPlace = async ({ node, runners }: GuestPorts, { disks, kind, vmid }: Arrival): Promise<string | null> => {
  const [taken] = await existing(disks.map(({ path }) => path));
  if (taken !== undefined) return `${taken} already exists on ${node}`;
  const other = (await runners[kind].list()).find((one) => one.vmid === vmid);
  if (other === undefined) return null;
  if (other.state !== 'off') return `${node} is already running guest ${vmid}`;
  // libvirt refuses a live migration while this node has a definition with another id.
  await runners[kind].forget(vmid);
  return null;
};

async function place({ disks, id }: StoredMigration, path: string, measure: string): Promise<void> {
  if (!disks.includes(path)) throw new Error(`${path} is not part of this migration`);
  if (await exists(path)) return;
  const arrived = join(arrivalFolder(path, id), path.slice(dirname(path).length + 1));
  const found = await measured(arrived);
  if (found !== measure) throw new Error(`${path} was not transferred completely: ${found} instead of ${measure}`);
  // Sync the whole file system with one call, because a folder may have many files (sync(1), --file-system).
  await runProgram('sync', ['--file-system', arrived], { timeoutMs: 600_000 });
  await renameFile(arrived, path);
}

async function settle(ports: GuestPorts, vmid: number, id: string): Promise<'whole' | 'missing'> {
  const journal = readJournal(ports, vmid);
  if (journal?.id !== id) return 'missing';
  if (journal.isWhole) return 'whole';
  if ((await existing(journal.disks)).length < journal.disks.length) return 'missing';
  const machine = await machineOf(ports, journal);
  if (machine === 'unknown') throw new Error(`the guests on ${ports.node} cannot currently be listed`);
  if (journal.isLive && (machine !== 'paused' || !(await hasArrivedWhole(vmid)))) return 'missing';
  for (const path of journal.disks) await flushDisk({ path });
  writeJournal(ports, { ...journal, isWhole: true });
  return 'whole';
}
