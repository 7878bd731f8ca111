/** Reports the guests to the desktop: their settings from the tree, and whether they run. */
import { availableParallelism } from 'node:os';
import { processAgeMs } from '../../os/process-state.ts';
import { messageOf } from '../../core/result.ts';
import { volumesOf } from '../clone/base-images.ts';
import { containerSettings } from '../../core/guests/conf/container-settings.ts';
import type { GuestFile, GuestKind } from '../../core/guests/conf/guest-file.ts';
import { isOn } from '../../core/guests/conf/properties.ts';
import { vmSettings } from '../../core/guests/conf/vm-settings.ts';
import { isProtected } from '../deletion/may-delete.ts';
import { shownSnapshots } from '../../core/guests/details/describe-guest.ts';
import { ListedAddresses } from '../details/read-details.ts';
import { obstaclesOf } from '../gate/obstacles.ts';
import { haGuests } from '../ha/ha-guests.ts';
import { guestFiles, storagesOf } from '../guest-files.ts';
import type { GuestRunner, GuestUsage, LocalGuest } from '../guest-runner.ts';
import { ownStorages } from '../../core/guests/storages/own-storages.ts';
import type { GuestPorts } from '../guest-ports.ts';
import type { GuestReport } from '../../core/guests/reports/report-schemas.ts';
import { allPublished, type PublishedGuest } from './published-guests.ts';

type Settings = Pick<
  GuestReport,
  'name' | 'cores' | 'memory' | 'onBoot' | 'startup' | 'lock' | 'isTemplate' | 'isProtected'
>;

const MIB = 1024 * 1024;

/** Reads the settings of a guest. A file with an error is shown too: its start says what is wrong. */
export function settingsOf({ conf, kind }: Pick<GuestFile, 'conf' | 'kind'>): Settings {
  const { options } = conf;
  const read = kind === 'vm' ? vmSettings(conf) : containerSettings(conf);
  const cores = !read.ok ? 1 : 'sockets' in read.value ? read.value.cores * read.value.sockets : read.value.cores;
  return {
    name: options.get(kind === 'vm' ? 'name' : 'hostname') ?? null,
    cores: cores ?? availableParallelism(),
    memory: (read.ok ? read.value.memory : 0) * MIB,
    onBoot: isOn(options.get('onboot')),
    startup: options.get('startup') ?? null,
    lock: options.get('lock') ?? null,
    isTemplate: isOn(options.get('template')),
    isProtected: isProtected(conf),
  };
}

function descentOf(file: GuestFile): Pick<GuestReport, 'snapshots' | 'parentSnapshot' | 'linkedTo'> {
  const templates = volumesOf(file).flatMap((volume) => /:([0-9]+)\/[^/]+\/[0-9]+\/[^/]+$/.exec(volume)?.[1] ?? []);
  return {
    snapshots: shownSnapshots(file.text),
    parentSnapshot: file.conf.options.get('parent') ?? null,
    linkedTo: [...new Set(templates)].map(Number),
  };
}

/** The result of one look at the programs that run guests. */
interface Look {
  readonly atMs: number;
  readonly local: ReadonlyMap<number, LocalGuest>;
  readonly usage: ReadonlyMap<number, GuestUsage>;
  /** Why the guests of a kind cannot be looked at. */
  readonly faults: ReadonlyMap<GuestKind, string>;
}

const NOTHING: Look = { atMs: -Infinity, local: new Map(), usage: new Map(), faults: new Map() };
/** Look at most this often, because several desktops may ask and each look starts programs. Milliseconds. */
const POLL_MS = 1_500;

interface ReporterPorts extends Pick<GuestPorts, 'clock' | 'node' | 'present' | 'tree'> {
  readonly runners: Readonly<Record<GuestKind, Pick<GuestRunner, 'list' | 'startedFile' | 'usage' | 'whyNot'>>>;
}

export class GuestReporter {
  readonly #ports: ReporterPorts;
  readonly #addresses: ListedAddresses;
  #last = NOTHING;
  #before = NOTHING;
  #looking: Promise<void> | null = null;

  constructor(ports: ReporterPorts) {
    this.#ports = ports;
    this.#addresses = new ListedAddresses(ports);
  }

  /** The guests of these nodes, sorted by number; with none, those of all nodes. */
  async guests(nodes: readonly string[]): Promise<GuestReport[]> {
    const { node, present, runners, tree } = this.#ports;
    const lists = await Promise.all((nodes.length === 0 ? [null] : nodes).map((one) => guestFiles(tree, one)));
    const files = lists.flat().sort((a, b) => a.vmid - b.vmid);
    const own = files.filter((file) => file.node === node);
    if (own.length > 0) await this.#look(new Set(own.map(({ kind }) => kind)));
    const published = await allPublished(tree);
    const storages = await storagesOf(tree);
    const members = present();
    // The app asks about another node only when it cannot reach that node. A report of an older epoch may then predate its crash.
    const leastEpoch = nodes.some((one) => one !== node) ? ((await tree.status())?.version.epoch ?? 0) : 0;
    const inHa = new Set(haGuests().map(({ vmid }) => vmid));
    const running = [...this.#last.local].filter(([, { state }]) => state !== 'off');
    const addresses = this.#addresses.of(files, new Map(running));
    const noRunners = { vm: runners.vm.whyNot(), container: runners.container.whyNot() };
    return files.map((file) => {
      const report = published.get(file.node);
      const entry = report?.guests[file.vmid];
      const standing = { isPresent: members.has(file.node), isCurrent: (report?.epoch ?? 0) >= leastEpoch };
      const state = file.node === node ? this.#ownState(file, entry) : farState(entry, standing, file);
      const { conf, kind, node: owner, vmid } = file;
      const isInHa = inHa.has(vmid);
      const isOff = state.state === 'off' || state.state === 'failed';
      const targets = [...members].filter((name) => name !== owner);
      const noRunner = owner === node ? noRunners[kind] : null;
      const settings = settingsOf(file);
      const startedMemory = isOff ? settings.memory : (entry?.memory ?? settings.memory);
      return {
        vmid,
        kind,
        node: owner,
        ...settings,
        ...(startedMemory !== settings.memory && { startedMemory }),
        ownStorages: ownStorages(conf, kind, storages),
        ...descentOf(file),
        ...state,
        isInHa,
        ...(state.state === 'off' && report?.starting?.includes(vmid) === true && { isBootPending: true }),
        ...(kind === 'vm' && { sockets: Number(conf.options.get('sockets')) || 1 }),
        address: addresses.get(vmid) ?? null,
        obstacles: obstaclesOf({ ...file, isOff, isInHa }, { storages, targets, noRunner }),
      };
    });
  }

  #ownState({ conf, kind, vmid }: GuestFile, entry: PublishedGuest | undefined): State {
    const fault = this.#last.faults.get(kind);
    if (fault !== undefined) return { ...UNKNOWN, detail: fault };
    const here = this.#last.local.get(vmid);
    if (here === undefined || here.state === 'off')
      return entry?.state === 'failed' ? { ...OFF, state: 'failed', detail: entry.detail ?? null } : OFF;
    const { cores, memory } = settingsOf({ conf, kind });
    const used = this.#last.usage.get(vmid)?.memory ?? 0;
    return {
      state: here.state,
      detail: here.heldBy ?? null,
      // A container without cgroups has no measurement, and QEMU itself takes a little more memory than the machine has.
      memoryUsed: used === 0 ? null : Math.min(used, entry?.memory ?? memory),
      cpu: cpuBetween(this.#before, this.#last, vmid, cores),
      upMs: here.pid === null ? null : processAgeMs(here.pid),
    };
  }

  async #look(kinds: ReadonlySet<GuestKind>): Promise<void> {
    if (this.#ports.clock.monotonic() - this.#last.atMs < POLL_MS) return;
    this.#looking ??= this.#lookNow(kinds).finally(() => (this.#looking = null));
    await this.#looking;
  }

  async #lookNow(kinds: ReadonlySet<GuestKind>): Promise<void> {
    const faults = new Map<GuestKind, string>();
    const found = await Promise.all(
      [...kinds].map(async (kind) => {
        const runner = this.#ports.runners[kind];
        // Without their programs, no guests run here.
        if (runner.whyNot() !== null) return { local: [], usage: [] };
        try {
          return { local: await runner.list(), usage: await runner.usage() };
        } catch (error) {
          faults.set(kind, messageOf(error));
          return { local: [], usage: [] };
        }
      }),
    );
    this.#before = this.#last;
    this.#last = {
      atMs: this.#ports.clock.monotonic(),
      faults,
      local: new Map(found.flatMap(({ local }) => local.map((one) => [one.vmid, one] as const))),
      usage: new Map(found.flatMap(({ usage }) => usage.map((one) => [one.vmid, one] as const))),
    };
  }
}

type State = Pick<GuestReport, 'state' | 'detail' | 'cpu' | 'memoryUsed' | 'upMs'>;

const OFF: State = { state: 'off', detail: null, cpu: null, memoryUsed: null, upMs: null };
const UNKNOWN: State = { ...OFF, state: 'unknown' };

/** The state of a guest on another node, from that node's report in the tree. */
function farState(
  entry: PublishedGuest | undefined,
  { isCurrent, isPresent }: { isCurrent: boolean; isPresent: boolean },
  { node }: GuestFile,
): State {
  if (!isPresent) return { ...UNKNOWN, detail: `${node} is offline` };
  if (entry === undefined) return OFF;
  if (!isCurrent)
    return { ...UNKNOWN, detail: `${node} has not reported its guests since the cluster membership changed` };
  return { ...OFF, state: entry.state, detail: entry.detail ?? null };
}

const MS = 1_000_000;

/** The processor use between two looks. Null before the second look, and when the guest was restarted in between. */
function cpuBetween(before: Look, now: Look, vmid: number, cores: number): number | null {
  const first = before.usage.get(vmid)?.cpuTime;
  const second = now.usage.get(vmid)?.cpuTime;
  const passedMs = now.atMs - before.atMs;
  if (first === undefined || !second || second < first || passedMs <= 0) return null;
  return Math.min(1, (second - first) / MS / passedMs / cores);
}
