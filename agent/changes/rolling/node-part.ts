/** A node's part in a rolling update or reboot: it tells its state, and carries out the leader's actions after checks of its own. */
import { cpus, freemem } from 'node:os';
import type { EngineStatus } from '../../core/engine/engine.ts';
import { readGuest, usesHostProcessor } from '../../core/guests/conf/guest-conf.ts';
import type { GuestFile } from '../../core/guests/conf/guest-file.ts';
import { uncheckedLxcLines } from '../../core/guests/conf/lxc-lines.ts';
import { operationOn } from '../../guests/gate/gate.ts';
import { holderOf, tryLock } from '../../guests/gate/process-lock.ts';
import { findGuest, guestFiles, storagesOf } from '../../guests/guest-files.ts';
import type { GuestPorts } from '../../guests/guest-ports.ts';
import { runs, type GuestRunner, type LocalGuest } from '../../guests/guest-runner.ts';
import { migrateHaAware } from '../../guests/ha/ha-aware.ts';
import { checkHaMove } from '../../guests/ha/resource-actions.ts';
import { migratingGuests } from '../../guests/migration/migration-journal.ts';
import { whyNoForwarding } from '../../guests/migration/own-forwarding.ts';
import { openGuests } from '../../guests/open-guests.ts';
import { readBootStarts } from '../../guests/power/boot-starts.ts';
import { whyNoRestart } from '../../guests/power/check-start.ts';
import { powerGuest } from '../../guests/power/power-guest.ts';
import { publishedBy } from '../../guests/reports/published-guests.ts';
import { settingsOf } from '../../guests/reports/report-guests.ts';
import { copiedStorages } from '../../core/guests/storages/own-storages.ts';
import { storageReports } from '../../guests/storages/status.ts';
import { readStartup } from '../../core/guests/conf/startup.ts';
import type { Storage } from '../../core/guests/conf/storage-conf.ts';
import type { AgentReport } from '../../core/health/observation/from-agent.ts';
import { packages } from '../../core/may-stop/gates/packages.ts';
import type { Node } from '../../node/node.ts';
import { knownRun } from '../../node/rolling-run.ts';
import { readGuestsNote } from '../../os/guests-note.ts';
import type { NodeLayout } from '../../os/layout.ts';
import { isRebootOrdered, orderReboot, whyNoReboot } from '../../os/reboot.ts';
import { runProgram } from '../../os/run-program.ts';
import { until } from '../../os/wait.ts';
import type { SeenState } from '../../core/pacemaker/monitor.ts';
import { lookAtPacemaker, storedConfiguration } from '../../pacemaker/pacemaker.ts';
import { UNWATCHED, type Watcher } from '../../core/procedure.ts';
import type { Replies, SeenGuest, SeenNode } from '../../core/rolling/facts.ts';
import { lastCheck } from '../../core/rolling/last-check.ts';
import type { Run } from '../../core/rolling/run.ts';
import { rebootLine, type ShellAction } from '../../core/rolling/scripts.ts';
import type { Action } from '../../core/rolling/steps.ts';
import { BOOT_ID_SCRIPT } from '../../core/updates/node-shell.ts';
import { markStandby, standbyHa } from '../ha/standby.ts';

export type ClusterReport = AgentReport & { readonly engine: EngineStatus };

export interface NodeLook {
  readonly report: ClusterReport;
  readonly node: SeenNode;
  readonly guests: readonly SeenGuest[];
  /** Pacemaker's configuration on its disk has a resource. */
  readonly hasHa: boolean;
}

type NodeAction = Exclude<Action, ShellAction | { kind: 'start-services' }>;

/** The calls of `ringmaster-agent rolling-part`. */
export interface RollingPart {
  look(): Promise<NodeLook>;
  lookAtHa(): Promise<Pick<SeenState, 'isPaused' | 'nodes' | 'resources' | 'rules'>>;
  checkUp(): Promise<Replies['checkup']>;
  /** Resolves to the reason why the guest cannot migrate there, or to null. */
  checkMigration(vmid: number, target: string): Promise<string | null>;
  /** Resolves to the reason why the guest would not start here again, or to null. */
  checkStart(vmid: number): Promise<string | null>;
  /** Resolves to false, and does nothing, while another action runs here, or when the record has changed since this revision. */
  act(action: NodeAction, run: Pick<Run, 'author' | 'id' | 'kind' | 'revision'>): Promise<boolean>;
}

const ACTION_LOCK = 'rolling';
/** This node's tree may be a moment behind that of the leader. */
const RECORD_MS = 10_000;

const hasHa = (): boolean => (storedConfiguration()?.primitives.length ?? 0) > 0;

/** The part of a guest that its file tells. */
export function guestOfFile(file: GuestFile, storages: readonly Storage[]): SeenGuest {
  const { conf, kind, node, vmid } = file;
  const { isTemplate, memory, name, onBoot } = settingsOf(file);
  const startup = readStartup(conf.options.get('startup'));
  return {
    vmid,
    kind,
    name,
    node,
    state: 'unknown',
    memory,
    memoryUsed: null,
    onBoot: onBoot && !isTemplate,
    ...(startup.ok && { startup: startup.value }),
    busyWith: null,
    ownStorages: copiedStorages(conf, kind, storages),
    // The tables of guests/conf know every other line, and a start allows the ids of a map.
    unchecked: kind === 'vm' ? [] : uncheckedLxcLines(conf.raw.filter(([key]) => key !== 'lxc.idmap')),
    needsSameProcessor: usesHostProcessor(conf),
    ha: null,
  };
}

/** A machine migrates with the memory and the processor of its start. Changes of its file wait for the next one. */
async function asStarted({ runners }: GuestPorts, { kind, vmid }: GuestFile): Promise<Partial<SeenGuest>> {
  const text = kind === 'vm' ? await runners.vm.startedFile(vmid) : null;
  if (text === null) return {};
  const conf = readGuest(text);
  return { memory: settingsOf({ conf, kind }).memory, needsSameProcessor: usesHostProcessor(conf) };
}

const usableRunners = ({ runners }: GuestPorts): GuestRunner[] =>
  Object.values(runners).filter((runner) => runner.whyNot() === null);

/** Asks libvirt and lxc, so it also finds a guest whose file is elsewhere. */
const processesHere = async (ports: GuestPorts): Promise<LocalGuest[]> =>
  (await Promise.all(usableRunners(ports).map((runner) => runner.list())))
    .flat()
    .filter(({ state }) => state !== 'off');

const runningHere = async (ports: GuestPorts): Promise<number[]> =>
  (await processesHere(ports)).map(({ vmid }) => vmid);

/** `health` comes from the commands, which have the report and the check-up of a node. */
export function rollingPart(
  self: Node,
  layout: NodeLayout,
  health: Pick<RollingPart, 'checkUp'> & { report(): Promise<ClusterReport> },
): RollingPart {
  const { tree } = self;
  const ports = openGuests(layout, self);
  // A process does not outlive its boot.
  let boot: string | undefined;
  const bootId = async (): Promise<string> => (boot ??= (await runProgram('sh', ['-c', BOOT_ID_SCRIPT])).trim());

  // A copy that stands still goes on reporting "40 % of 12 GiB, 1 MiB/s", so only a new share counts.
  const reached = new Set<string>();
  const counting: Watcher = {
    ...UNWATCHED,
    onStep: ({ id, output }) => void reached.add(`${id} ${output.at(-1)?.split(',')[0]}`),
  };

  // A look comes every second, and each answer takes a call of virsh.
  const settings = new Map<string, ReturnType<typeof asStarted>>();
  function startOf(file: GuestFile, { pid, vmid }: LocalGuest): ReturnType<typeof asStarted> {
    if (pid === null) return asStarted(ports, file);
    return settings.getOrInsertComputed(`${vmid} ${pid}`, () => asStarted(ports, file));
  }

  async function look(): Promise<NodeLook> {
    // The lock is read first: an action that ends during the look then still counts as running.
    const isActing = (await holderOf(ACTION_LOCK)) !== null;
    const starts = readBootStarts(layout);
    const [files, storages, processes] = await Promise.all([
      guestFiles(tree, self.hostname),
      storagesOf(tree),
      processesHere(ports),
    ]);
    const running = processes.map(({ vmid }) => vmid);
    const [report, states, usage] = await Promise.all([
      health.report(),
      storageReports(storages, self.hostname),
      Promise.all((running.length === 0 ? [] : usableRunners(ports)).map((runner) => runner.usage().catch(() => []))),
    ]);
    const published = await publishedBy(tree, self.hostname);
    const guests = files.map(async (file): Promise<SeenGuest> => {
      const process = processes.find(({ vmid }) => vmid === file.vmid);
      const guest = { ...guestOfFile(file, storages), ...(process && (await startOf(file, process))) };
      const used = usage.flat().find(({ vmid }) => vmid === file.vmid)?.memory ?? 0;
      const failure = published.guests[file.vmid]?.detail;
      return {
        ...guest,
        ...(failure !== undefined && { failure }),
        state: running.includes(file.vmid) ? 'running' : 'off',
        memoryUsed: used === 0 ? null : Math.min(used, guest.memory),
        busyWith: await operationOn(file),
      };
    });
    const [migrating] = migratingGuests(ports);
    const stray = running.find((vmid) => !files.some((file) => file.vmid === vmid));
    const strayWords = stray === undefined ? null : `guest ${stray} is running there without a configuration file`;
    const node: SeenNode = {
      boot: await bootId(),
      isRebooting: isRebootOrdered(layout),
      rebootByHand: whyNoReboot(layout),
      isActing,
      actionProgress: reached.size,
      isStarting: readGuestsNote(layout) !== null && (starts?.isSettled !== true || starts.pending.length > 0),
      keepsGuestsOff: true,
      busyWith: migrating === undefined ? strayWords : `guest ${migrating} is migrating`,
      freeMemory: freemem(),
      processor: cpus()[0]?.model ?? '',
      storagesDown: states.flatMap(({ id, state }) => (state === 'inactive' ? id : [])),
    };
    return { report, node, guests: await Promise.all(guests), hasHa: hasHa() };
  }

  async function reboot(wantedBoot: string, run: Pick<Run, 'author' | 'kind'>): Promise<void> {
    const node = { name: self.hostname, isInRing: true, shell: (script: string) => runProgram('sh', ['-c', script]) };
    const isDue = await lastCheck(wantedBoot, {
      name: self.hostname,
      boot: bootId,
      isRebooting: () => isRebootOrdered(layout),
      guests: async () => [...(await runningHere(ports)), ...migratingGuests(ports)],
      installers: async () => (await packages.ask({ node, others: [], isProxmox: false })).installers,
      ring: () => self.engine.status(),
    });
    if (!isDue.ok) throw new Error(isDue.error);
    if (!isDue.value) return;
    self.log('notice', rebootLine(self.hostname, run));
    await orderReboot(layout);
  }

  async function carryOut(action: NodeAction, run: Pick<Run, 'author' | 'kind'>): Promise<unknown> {
    const { author: by } = run;
    if (action.kind === 'reboot') return reboot(action.boot, run);
    if (action.kind === 'standby')
      return (hasHa() ? standbyHa : markStandby)(self, { author: by, isStandby: action.isOn, node: action.node });
    const guest = await findGuest(tree, action.vmid);
    if (guest?.node !== self.hostname) return undefined;
    if (action.kind === 'migrate')
      return migrateHaAware(
        ports,
        guest,
        { target: action.target, online: true, storage: null, by, isOfRun: true },
        counting,
      );
    if ((await runs(ports, guest)) === (action.kind === 'start')) return undefined;
    if (action.kind === 'start') return powerGuest(ports, guest, { operation: 'start', by }, UNWATCHED);
    // The guest gets the time that it gets when its node shuts down. Then the run pauses, and does not cut its power.
    const startup = readStartup(guest.conf.options.get('startup'));
    const timeoutS = (startup.ok ? startup.value.down : null) ?? undefined;
    return powerGuest(ports, guest, { operation: 'shutdown', by, timeoutS }, UNWATCHED);
  }

  return {
    look,
    checkUp: health.checkUp,
    lookAtHa: async () => {
      const { isPaused, nodes, resources, rules } = await lookAtPacemaker();
      return { isPaused, nodes, resources, rules };
    },
    checkMigration: async (vmid, target) => {
      const guest = await findGuest(tree, vmid);
      if (guest === null) return `guest ${vmid} no longer exists`;
      const { busyWith, reason } = await checkHaMove(ports, guest, target, true);
      // The run waits for the other operation, and checks again before the node's turn.
      if (busyWith === null && reason !== null) return reason;
      const closed = guest.kind === 'vm' ? await whyNoForwarding(self.hostname, target) : null;
      return closed === null ? null : `The guest would not be able to migrate back: ${closed}`;
    },
    checkStart: async (vmid) => {
      const guest = await findGuest(tree, vmid);
      return guest === null ? `guest ${vmid} no longer exists` : whyNoRestart(ports, guest);
    },
    act: async (action, run) => {
      const unlock = await tryLock(ACTION_LOCK, 'rolling');
      if (unlock === null) return false;
      try {
        const isAsNew = (stored: Run | null): boolean => stored?.id === run.id && stored.revision >= run.revision;
        await until(async () => isAsNew(await knownRun(tree)), RECORD_MS, 100);
        const stored = await knownRun(tree);
        if (stored?.id !== run.id || stored.revision !== run.revision) return false;
        reached.clear();
        await carryOut(action, run);
        return true;
      } finally {
        await unlock();
      }
    },
  };
}
