/** Runs virtual machines with virsh. It never touches machines whose names are not ours. */
import {
  accessSync,
  chownSync,
  constants,
  existsSync,
  mkdirSync,
  readFileSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { lacksOf, preventsStart } from '../../core/tool-output/vm-support.ts';
import type { TreeAccess } from '../../node/node.ts';
import { toBase64 } from '../../node/tree/tree-files.ts';
import type { AsksNode } from '../../os/layout.ts';
import { runProgramSync, stderrOf } from '../../os/run-program.ts';
import { messageOf } from '../../core/result.ts';
import { drivePath, readSnippets, writeDrive, type SeedPlace } from '../cloud-init/write-drive.ts';
import { changeGuest } from '../../core/guests/conf/guest-conf.ts';
import type { GuestFile } from '../../core/guests/conf/guest-file.ts';
import type { Storage } from '../../core/guests/conf/storage-conf.ts';
import { vmSettings, type VmSettings } from '../../core/guests/conf/vm-settings.ts';
import { withoutEffect, type GuestRunner, type GuestUsage, type LocalGuest } from '../guest-runner.ts';
import { canRun, whyNoPrograms } from '../needs/programs.ts';
import { bridgesFor, putIntoVlan, whyNoBridge } from '../network.ts';
import { nodeFacts } from '../options/check-options.ts';
import { pathsOf } from '../storages/storage.ts';
import { exists, factsOf } from '../storages/storage-files.ts';
import { domainName, domainXml, tapName, vmidOf } from './domain-xml.ts';
import { firmwareFile, SMALL_VARIABLES } from './firmware.ts';
import { hasDomains } from './libvirt-daemon.ts';
import { machineForAll, notesOfOthers, pinnedOption, refusalOf, type ClusterSupport } from './node-support.ts';
import { canEmulate } from './processor-xml.ts';
import { startedFile } from './started-file.ts';
import { longVirsh, needsOfDomain, startDomain, virsh } from './virsh.ts';

export interface GuestHost extends AsksNode {
  /** See first-cluster-name.ts. */
  cluster(): Promise<string>;
  /** The folder for sockets and the like, gone after a restart of the machine. */
  readonly run: string;
  storages(): Promise<readonly Storage[]>;
  readonly tree: TreeAccess;
  support(isUnattended: boolean): Promise<ClusterSupport>;
}

/** Looks for hardware virtualisation. Without it a guest is slow, and its definition must say so. */
export function hasKvm(): boolean {
  // The machines are x86, and KVM runs only the architecture of its host.
  if (process.arch !== 'x64') return false;
  try {
    accessSync('/dev/kvm', constants.R_OK | constants.W_OK);
    return true;
  } catch {
    return false;
  }
}

/** Makes a folder for the sockets of guests, because Debian runs QEMU as a user of its own. */
export function socketFolder(run: string): string {
  const folder = join(run, 'guests');
  mkdirSync(folder, { recursive: true, mode: 0o750 });
  const owner = ownerOfQemu();
  if (owner !== null && statSync(folder).uid !== owner) chownSync(folder, owner, 0);
  return folder;
}

function ownerOfQemu(): number | null {
  try {
    return Number(runProgramSync('id', ['-u', 'libvirt-qemu']));
  } catch {
    return null;
  }
}

export function vmRunner(host: GuestHost): GuestRunner {
  const { run, storages } = host;
  const unlessGone = async (vmid: number, work: Promise<string>): Promise<void> => {
    try {
      await work;
    } catch (error) {
      if ((await list()).some((one) => one.vmid === vmid && one.state !== 'off')) throw error;
    }
  };
  const forget = async (vmid: number): Promise<void> => {
    if ((await list()).some((one) => one.vmid === vmid)) await virsh('undefine', domainName(vmid), '--keep-nvram');
  };
  return {
    whyNot: () => (canRun('vm') ? null : whyNoPrograms('vm', host.node)),
    startedFile,
    list,
    usage,
    checkStart: async (guest) => {
      const read = vmSettings(guest.conf);
      if (!read.ok) throw new Error(`${guest.path}: ${read.error}`);
      const settings = read.value;
      const { node } = host;
      const here = { vmid: guest.vmid, cluster: await host.cluster(), node, run, storages: await storages() };
      const paths = await pathsOf(here.storages, node, volumesOf(settings));
      for (const drive of settings.disks.filter(({ isCloudInit }) => isCloudInit)) {
        await drivePath(drive, here);
        await readSnippets(settings.cloudInit, here);
      }
      await onThisNode(settings, paths, await host.support(true));
      const { memory } = nodeFacts();
      if (settings.memory > memory)
        throw new Error(`memory: ${settings.memory} MiB is more than the ${memory} MiB that this node has`);
      const noBridge = whyNoBridge(settings.networks);
      if (noBridge !== null) throw new Error(noBridge);
    },
    start: async (guest, { isUnattended = false, memory } = {}) => {
      const read = vmSettings(guest.conf);
      if (!read.ok) throw new Error(`${guest.path}: ${read.error}`);
      const cluster = await host.cluster();
      const node = host.node;
      const here = { vmid: guest.vmid, cluster, node, run, storages: await storages() };
      const paths = new Map(await pathsOf(here.storages, node, volumesOf(read.value)));
      const ofCloudInit = await addCloudInit(read.value, here, paths, isUnattended);
      const support = await host.support(isUnattended);
      // Saved memory has its own type.
      const first = memory === undefined ? await firstMachine(guest.vmid, read.value, support) : null;
      const wanted = { ...read.value, pinnedMachine: first ?? read.value.pinnedMachine };
      const { notes, settings } = await onThisNode(wanted, paths, support);
      const bridges = await bridgesFor(settings.networks);
      const sockets = socketFolder(run);
      const place = { vmid: guest.vmid, cluster, hasKvm: hasKvm(), sockets, paths, bridges };
      const file = join(sockets, `${guest.vmid}.xml`);
      const text = first === null ? guest.text : await pinMachine(host, guest, first);
      if (text !== guest.text)
        notes.push(`machine: pinned to ${first}, so that Windows keeps the same virtual hardware`);
      writeFileSync(file, domainXml(settings, { ...place, startedFile: text }), { mode: 0o600 });
      await virsh('define', file).catch(async (error: unknown) => {
        // libvirt keeps the definition of the last start, and a restore or "qm set --smbios1" may have changed the id since.
        if (!stderrOf(error).includes('already exists with uuid')) throw error;
        await forget(guest.vmid);
        await virsh('define', file);
      });
      await (memory === undefined ? startDomain(guest.vmid) : longVirsh('restore', memory, '--running'));
      for (const network of settings.networks) await putIntoVlan(tapName(guest.vmid, network.index), network);
      return [...settings.ignored.map(withoutEffect), ...ofCloudInit, ...notes];
    },
    shutdown: async (vmid) => void (await virsh('shutdown', domainName(vmid))),
    stop: (vmid) => unlessGone(vmid, virsh('destroy', domainName(vmid))),
    pause: async (vmid) => void (await virsh('suspend', domainName(vmid))),
    resume: async (vmid) => void (await virsh('resume', domainName(vmid))),
    forget,
  };
}

/** Generates the cloud-init drive, and adds it to `paths`. Resolves to sentences. */
async function addCloudInit(
  settings: VmSettings,
  place: SeedPlace,
  paths: Map<string, string>,
  isUnattended: boolean,
): Promise<string[]> {
  const { cloudInit, disks, networks } = settings;
  const { addresses, keys, password, snippets, user } = cloudInit;
  const drive = disks.find(({ isCloudInit }) => isCloudInit);
  if (drive === undefined)
    return user === null && password === null && addresses.length + keys.length + snippets.length === 0
      ? []
      : [
          `cloud-init options have no effect without a cloud-init drive: add one with "qm set ${place.vmid} --ide2 local:cloudinit"`,
        ];
  const notes = addresses
    .filter(({ index }) => !networks.some((card) => card.index === index))
    .map(({ index }) => `ipconfig${index} has no effect: there is no net${index}`);
  try {
    await writeDrive(settings, drive, place);
  } catch (error) {
    if (!isUnattended) throw error;
    notes.push(`the cloud-init drive was not regenerated: ${messageOf(error)}`);
  }
  const path = await drivePath(drive, place).catch(() => null);
  if (path !== null && (await exists(path))) paths.set(drive.volume ?? '', path);
  return notes;
}

/** Fits the settings to the QEMU and the firmware of this node. `notes` say where they differ from the file. */
async function onThisNode(
  wanted: VmSettings,
  paths: ReadonlyMap<string, string>,
  cluster: ClusterSupport,
): Promise<{ settings: VmSettings; notes: string[] }> {
  const { node, own } = cluster;
  const { cpu, efiDisk, isQ35, isUefi, pinnedMachine, wantsKvm } = wanted;
  const usesKvm = wantsKvm && hasKvm();
  // The firmware must fit the variables that the disk has, whatever the file says.
  const hasSmallFirmware = efiDisk !== null && (await factsOf(paths.get(efiDisk) ?? efiDisk)).size === SMALL_VARIABLES;
  const needs = { machine: pinnedMachine, model: usesKvm ? cpu.model : null, hasSmallFirmware };
  const lacks = lacksOf(needs, own, node);
  const fatal = lacks.find(preventsStart);
  if (fatal !== undefined) throw new Error(refusalOf(fatal));
  const machine = (lacks.length === 0 ? pinnedMachine : null) ?? machineForAll(cluster, isQ35);
  const notes = lacks.map(
    ({ reason }) => `machine: ${reason}, so the guest uses ${machine ?? 'the newest available type'}`,
  );
  const missing = process.arch === 'x64' ? '/dev/kvm' : 'KVM for x86 machines';
  if (wantsKvm && !hasKvm())
    notes.push(`${missing} is not available on ${node}, so the guest is emulated and runs slowly`);
  if (!usesKvm && cpu.model !== null && !canEmulate(cpu.model))
    notes.push('the cpu option has no effect on an emulated guest');
  else if (!usesKvm && Object.keys(cpu.flags).length > 0) notes.push('cpu: flags have no effect on an emulated guest');
  const settings = { ...wanted, hasSmallFirmware, pinnedMachine: machine };
  if (isUefi && !existsSync(firmwareFile(settings)))
    throw new Error(
      `bios: UEFI needs ${firmwareFile(settings)}, which is missing on ${node}: run "apt-get install ovmf"`,
    );
  return { settings, notes: [...notes, ...notesOfOthers(cluster, { ...needs, machine })] };
}

/**
 * The type of a Windows machine whose file pins none. libvirt has the type of its last start, also of one by an older agent. Null for
 * other machines.
 */
async function firstMachine(vmid: number, settings: VmSettings, cluster: ClusterSupport): Promise<string | null> {
  const { isQ35, isWindows, pinnedMachine } = settings;
  if (!isWindows || pinnedMachine !== null) return null;
  const last = (await list()).some((one) => one.vmid === vmid) ? (await needsOfDomain(vmid)).machine : '';
  const isUsable = last.includes('q35') === isQ35 && cluster.own.machines?.includes(last) === true;
  return isUsable ? last : machineForAll(cluster, isQ35);
}

/** Resolves to the text of the file. A locked file stays as it is, because its operation relies on that; the next start pins it. */
async function pinMachine({ tree }: GuestHost, { conf, path, text }: GuestFile, machine: string): Promise<string> {
  if (conf.options.has('lock')) return text;
  const next = changeGuest(text, new Map([['machine', pinnedOption(conf.options.get('machine'), machine)]]));
  const isWritten = await tree.changeIf([{ path, contents: toBase64(text) }], { path, contents: toBase64(next) });
  return isWritten ? next : text;
}

const volumesOf = (settings: VmSettings): { readonly slot: string; readonly volume: string }[] => [
  ...settings.disks.flatMap(({ isCloudInit, slot, volume }) =>
    volume === null || isCloudInit ? [] : [{ slot, volume }],
  ),
  ...(settings.efiDisk === null ? [] : [{ slot: 'efidisk0', volume: settings.efiDisk }]),
];

/** The states of libvirt (virDomainState). */
const STATES: Readonly<Record<string, LocalGuest['state']>> = {
  '1': 'running',
  '2': 'running',
  '3': 'paused',
  '4': 'running',
  '5': 'off',
  '6': 'off',
  '7': 'paused',
};

async function list(): Promise<readonly LocalGuest[]> {
  if (!hasDomains()) return [];
  return (await statistics('--state')).map(({ values, vmid }) => {
    const state = STATES[values.get('state.state') ?? ''] ?? 'off';
    return { vmid, state, pid: state === 'off' ? null : pidOf(vmid) };
  });
}

async function usage(): Promise<readonly GuestUsage[]> {
  if (!hasDomains()) return [];
  return (await statistics('--cpu-total', '--balloon')).map(({ values, vmid }) => ({
    vmid,
    cpuTime: Number(values.get('cpu.time') ?? 0),
    memory: Number(values.get('balloon.rss') ?? 0) * 1024,
  }));
}

interface Statistics {
  readonly vmid: number;
  readonly values: ReadonlyMap<string, string>;
}

async function statistics(...which: string[]): Promise<Statistics[]> {
  const blocks = (await virsh('domstats', ...which)).split(/^Domain: /m);
  return blocks.flatMap((block) => {
    const [first = '', ...lines] = block.split('\n');
    const vmid = vmidOf(first.trim().replaceAll("'", ''));
    const values = lines.map((line) => line.trim().split('=', 2) as [string, string]);
    return vmid === null ? [] : [{ vmid, values: new Map(values) }];
  });
}

/** Reads the process id from the file that libvirt keeps (virPidFile). */
function pidOf(vmid: number): number | null {
  try {
    return Number(readFileSync(`/run/libvirt/qemu/${domainName(vmid)}.pid`, 'utf8'));
  } catch {
    return null;
  }
}
