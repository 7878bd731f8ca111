/**
 * Controls the services of a node through the agent's supervisor or through systemd. The engine is a service of its own where the
 * node uses Corosync; the bundled one runs in pmxcfs.
 */
import { existsSync, rmdirSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { BUNDLED, type EngineKind } from '../core/conf/engines.ts';
import { readFileOrNull, replaceFile } from './durable-file.ts';
import { changeEngine, engineState, type ServiceVerb } from './engine-in-pmxcfs.ts';
import { noteGuests } from './guests-note.ts';
import { metricsPortFile } from './metrics-port.ts';
import { notePacemaker } from './pacemaker-note.ts';
import type { NodeLayout } from './layout.ts';
import { messageOf } from '../core/result.ts';
import { programFolder } from './program.ts';
import { runProgram, stderrOf } from './run-program.ts';
import { connectSocket } from './socket-client.ts';
import type { ServiceName, ServiceState, SupervisorControl } from './supervisor-control.ts';
import { AGENT_PROGRAM } from './engine-preference.ts';
import { createUnitReader, toServiceState } from './unit-states.ts';

interface ChangeOptions {
  /** Leaves as it is whether the service starts at boot. */
  readonly keepsBootState?: boolean;
}

export interface Services {
  readonly supervision: 'systemd' | 'self';
  /** With `maxAgeMs`, an earlier answer may be repeated for that long while nothing shows a change. */
  list(maxAgeMs?: number): Promise<ServiceState[]>;
  start(name: ServiceName, options?: ChangeOptions): Promise<void>;
  stop(name: ServiceName, options?: ChangeOptions): Promise<void>;
  restart(name: ServiceName): Promise<void>;
  /** Enables the service of the chosen engine and disables the other one's. */
  engineAtBoot(): Promise<void>;
  /** The shell command that does the same by hand. */
  command(verb: ServiceVerb, name: ServiceName): string;
}

const COROSYNC = 'corosync.service';

/** Does systemd run this machine (sd_booted(3))? Always false for a lab node with its own root directory. */
export const underSystemd = (layout: NodeLayout): boolean => layout.root === '' && existsSync('/run/systemd/system');

/** `choice` returns the engine that the node uses. */
export function openServices(layout: NodeLayout, choice: () => EngineKind): Services {
  return underSystemd(layout) && !existsSync(layout.supervisorSocket)
    ? systemdServices(layout, choice)
    : supervisedServices(layout, choice);
}

const byHand = (verb: ServiceVerb, name: ServiceName): string => `${AGENT_PROGRAM} service ${verb} ${name}`;

/** A service may take long to end. */
const CHANGE_MS = 60_000;
const LIST_MS = 2_000;

/** The supervisor is there and does not answer. */
function explainSilence(error: unknown): never {
  // birpc gives its timeout no code.
  const toolError = messageOf(error);
  if (!toolError.includes('timeout')) throw error;
  throw new Error("the agent's service supervisor on this node is not responding", {
    cause: error,
  });
}

function supervisedServices(layout: NodeLayout, choice: () => EngineKind): Services {
  const call = async <T>(ask: (remote: SupervisorControl) => T | Promise<T>, withinMs = CHANGE_MS): Promise<T> => {
    using client = await connectSocket<SupervisorControl>(layout.supervisorSocket, {}, withinMs).catch(() => {
      throw new Error(
        `the agent's supervisor is not running on ${layout.hostname}. ` +
          `Start it with: ${layout.home}/current/ringmaster-agent supervise --detach`,
      );
    });
    // The proxy has the methods of the interface, and returns promises.
    return await ask(client.remote as unknown as SupervisorControl);
  };
  const change = (verb: ServiceVerb, name: ServiceName, options?: ChangeOptions): Promise<void> => {
    if (name === 'guests' && verb !== 'stop') noteGuests(layout);
    if (name === 'pacemaker' && options?.keepsBootState !== true) notePacemaker(layout, verb !== 'stop');
    return isInPmxcfs(name, choice()) ? changeEngine(layout, verb) : call((remote) => remote[verb](name));
  };
  return {
    supervision: 'self',
    list: async () => {
      const all = await call((remote) => remote.services(), LIST_MS).catch(explainSilence);
      return Promise.all(all.map((one) => (isInPmxcfs(one.name, choice()) ? engineState(layout) : one)));
    },
    start: (name, options) => change('start', name, options),
    stop: (name, options) => change('stop', name, options),
    restart: (name) => change('restart', name),
    // The supervisor reads the choice at each start.
    engineAtBoot: () => Promise.resolve(),
    command: byHand,
  };
}

const isInPmxcfs = (name: ServiceName, engine: EngineKind): boolean => name === 'engine' && engine === BUNDLED;

const UNITS: Readonly<Record<ServiceName, string>> = {
  engine: COROSYNC,
  pmxcfs: 'ringmaster-pmxcfs.service',
  qdevice: 'corosync-qdevice.service',
  witness: 'ringmaster-witness.service',
  guests: 'ringmaster-guests.service',
  metrics: 'ringmaster-metrics.service',
  pacemaker: 'pacemaker.service',
};

/** systemctl itself waits 180 s for a daemon-reload. */
const SYSTEMCTL_MS = 5 * 60_000;
/** It also waits for the units that it starts or stops, and pacemaker.service alone may take 30 minutes to stop. */
const UNIT_JOB_MS = 2 * 3_600_000;
const WAITS_FOR_UNIT = /^(start|stop|restart|try-restart|--now)$/;

/** Runs systemctl. Rejects with its output. */
export const systemctl = (...args: string[]): Promise<string> => systemctlWith({}, args);

async function systemctlWith(env: Readonly<Record<string, string>>, args: readonly string[]): Promise<string> {
  const timeoutMs = args.some((word) => WAITS_FOR_UNIT.test(word)) ? UNIT_JOB_MS : SYSTEMCTL_MS;
  try {
    // The Debian package puts a systemctl that does nothing first in PATH (build/maintainer-scripts.ts).
    return await runProgram('systemctl', args, { env, timeoutMs, inheritsEnv: true });
  } catch (error) {
    throw new Error(`systemctl ${args.join(' ')}: ${stderrOf(error) || messageOf(error)}`, { cause: error });
  }
}

/** Starts a command as a unit of its own, which disappears when it ends. Rejects when systemd refuses. */
export async function systemdRun(unit: string, description: string, command: readonly string[]): Promise<void> {
  const args = ['--quiet', '--collect', `--unit=${unit}`, `--description=${description}`, ...command];
  await runProgram('systemd-run', args, { timeoutMs: SYSTEMCTL_MS });
}

const OVERRIDE = `/etc/systemd/system/${COROSYNC}.d/ringmaster.conf`;

/** Makes systemd start Corosync like the supervisor does: after its preparation, and again whenever it ends. */
export async function overrideCorosyncUnit(): Promise<void> {
  const wanted = readFileOrNull(join(programFolder(), 'units', 'corosync-override.conf'));
  if (wanted === null || readFileOrNull(OVERRIDE)?.equals(wanted) === true) return;
  replaceFile(OVERRIDE, wanted);
  await systemctl('daemon-reload');
}

/** The node has used Corosync as its engine, even if the agent's directory has been deleted since. */
export const hasCorosyncOverride = (): boolean => existsSync(OVERRIDE);

export const UNIT_FOLDER = '/etc/systemd/system';

/** Stops a unit that the app has installed, and removes it. */
export async function removeUnit(unit: string): Promise<void> {
  if (!existsSync(join(UNIT_FOLDER, unit))) return;
  await systemctl('disable', '--now', '--quiet', unit);
  rmSync(join(UNIT_FOLDER, unit), { force: true });
}

/** Returns false when there was none. */
export function removeCorosyncOverride(): boolean {
  if (!existsSync(OVERRIDE)) return false;
  rmSync(OVERRIDE, { force: true });
  try {
    rmdirSync(dirname(OVERRIDE));
  } catch {
    // The directory has overrides of somebody else.
  }
  return true;
}

/** The package starts this service when it is installed, and gives up without a device: systemd then counts that failure. */
async function changeQdevice(verb: ServiceVerb): Promise<void> {
  const unit = UNITS.qdevice;
  if (verb === 'stop') return void (await systemctl('disable', '--now', '--quiet', unit));
  await systemctl('reset-failed', unit).catch(() => undefined);
  await systemctl('enable', '--quiet', unit);
  await systemctl(verb, unit);
}

/**
 * The clock of a trial may run meanwhile. For the SysV script of Debian's package, which the unit hides anyway, systemctl would reload
 * systemd three more times: 8 to 14 s each on a busy server (measured). The variable is in systemd's ENVIRONMENT.md.
 */
const corosyncAtBoot = (verb: 'enable' | 'disable'): Promise<string> =>
  systemctlWith({ SYSTEMCTL_SKIP_SYSV: '1' }, [verb, '--quiet', COROSYNC]);

function systemdServices(layout: NodeLayout, choice: () => EngineKind): Services {
  const change = async (verb: ServiceVerb, name: ServiceName, options?: ChangeOptions): Promise<void> => {
    if (options?.keepsBootState === true) return void (await systemctl(verb, UNITS[name]));
    if (name === 'qdevice') return changeQdevice(verb);
    if (isInPmxcfs(name, choice())) {
      // Debian's package starts an example cluster when it is installed.
      if (verb !== 'stop' && (await hasCorosyncUnit())) await systemctl('stop', COROSYNC);
      return changeEngine(layout, verb);
    }
    if (name === 'guests' && verb !== 'stop') noteGuests(layout);
    if (name === 'pacemaker') await systemctl(verb === 'stop' ? 'disable' : 'enable', '--quiet', UNITS.pacemaker);
    if (name === 'engine' && verb !== 'stop') await overrideCorosyncUnit();
    await systemctl(verb, UNITS[name]);
  };
  return {
    supervision: 'systemd',
    list: async (maxAgeMs = 0) => {
      const isBundled = choice() === BUNDLED;
      const names: ServiceName[] = isBundled ? ['pmxcfs'] : ['engine', 'pmxcfs', 'qdevice'];
      names.push('witness', 'guests');
      if (existsSync(metricsPortFile(layout))) names.push('metrics');
      const states = [...(isBundled ? [await engineState(layout)] : []), ...(await readStates(names, maxAgeMs))];
      return states.filter(({ name, state }) => name === 'engine' || name === 'pmxcfs' || state !== 'stopped');
    },
    start: (name, options) => change('start', name, options),
    stop: (name, options) => change('stop', name, options),
    restart: (name) => change('restart', name),
    engineAtBoot: async () => {
      if (choice() === 'corosync') await corosyncAtBoot('enable');
      else {
        if (await hasCorosyncUnit()) await corosyncAtBoot('disable');
        // Without a package of that name it would apply to pmxcfs, which has that name too.
        if (removeCorosyncOverride()) await systemctl('daemon-reload');
      }
    },
    command: (verb, name) => (isInPmxcfs(name, choice()) ? byHand(verb, name) : `systemctl ${verb} ${UNITS[name]}`),
  };
}

/** Is there a unit of the package corosync? Otherwise the name stands for pmxcfs (build/units/generator.sh). */
const hasCorosyncUnit = async (): Promise<boolean> =>
  (await systemctl('show', '--property=Id,LoadState', COROSYNC)).trim() === `Id=${COROSYNC}\nLoadState=loaded`;

const readUnits = createUnitReader(systemctl);

async function readStates(names: readonly ServiceName[], maxAgeMs: number): Promise<ServiceState[]> {
  try {
    const found = await readUnits(
      names.map((name) => UNITS[name]),
      maxAgeMs,
    );
    return names.map((name, index) => toServiceState(name, UNITS[name], found[index] ?? new Map()));
  } catch (error) {
    return names.map((name) => ({ name, state: 'failed', pid: null, restarts: 0, reason: messageOf(error) }));
  }
}
