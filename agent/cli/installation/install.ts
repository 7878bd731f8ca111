/**
 * `ringmaster-agent install [--witness]`: makes this version the current one of the node, also while an older version runs. It is run
 * from agents/<version>. A second run changes nothing. With --witness the host gets neither the commands nor a tree.
 */
import {
  existsSync,
  lstatSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  renameSync,
  rmSync,
  symlinkSync,
} from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { agentVersion, isPackaged, programFolder } from '../../os/program.ts';
import { overrideCorosyncUnit, systemctl, underSystemd, UNIT_FOLDER } from '../../os/services.ts';
import { replaceFile } from '../../os/durable-file.ts';
import { noteRestart } from '../../os/planned-restart.ts';
import { connectSocket } from '../../os/socket-client.ts';
import type { SupervisorControl } from '../../os/supervisor-control.ts';
import { preferredEngine } from '../../os/engine-preference.ts';
import { eventLog } from '../../os/event-log.ts';
import { whyForeign } from '../../os/check-owner.ts';
import type { NodeLayout } from '../../os/layout.ts';
import { until } from '../../os/wait.ts';
import { messageOf } from '../../core/result.ts';
import { UNWATCHED } from '../../core/procedure.ts';
import { migrateAtInstall } from '../../migrations/list.ts';
import { ownTaskLog } from '../../node/task-log/record-task.ts';
import { MountKeeper } from '../../pmxcfs/fuse/mount-keeper.ts';
import { whyNoMount } from '../../pmxcfs/fuse/mountpoint.ts';
import { installFiles } from './installed-files.ts';
import { greet, startDetached } from './supervise.ts';
import { platformNotes, thisPlatform } from './platform.ts';
import { guardUpgrade, tellGuard } from './upgrade-guard.ts';

const QDEVICE = 'ringmaster-witness.service';
const PMXCFS = 'ringmaster-pmxcfs.service';
const GUESTS = 'ringmaster-guests.service';
const METRICS = 'ringmaster-metrics.service';
export const UNITS = [
  PMXCFS,
  'ringmaster-mountpoint.service',
  'ringmaster-firewall.service',
  QDEVICE,
  GUESTS,
  METRICS,
] as const;

/** Gives the services the names that they have on Proxmox VE (build/units/generator.sh). */
export const GENERATOR = '/etc/systemd/system-generators/ringmaster';

/** The host belongs to other software. */
const EXIT_FOREIGN = 3;

/** How long the supervisor may take to stop its services. */
const SHUTDOWN_MS = 30_000;

export async function run(args: string[], layout: NodeLayout): Promise<number> {
  const onlyQDevice = args[0] === '--witness';
  if (args.length > (onlyQDevice ? 1 : 0)) {
    process.stderr.write('install: the only valid option is --witness\n');
    return 2;
  }
  if (onlyQDevice && !underSystemd(layout)) {
    process.stderr.write('install: without systemd, a QDevice host needs the full agent: install it from the app\n');
    return 1;
  }
  const foreign = whyForeign(layout);
  if (foreign !== null) {
    process.stderr.write(`install: ${foreign}\n`);
    return EXIT_FOREIGN;
  }
  const version = agentVersion();
  const folder = programFolder();
  const agents = join(layout.home, 'agents');
  if (basename(folder) !== version || !existsSync(join(folder, 'ringmaster-agent'))) {
    process.stderr.write(
      `install: ${folder} is not an agent installation directory; the agent must be unpacked in ${agents}/VERSION\n`,
    );
    return 2;
  }
  // These come first, because they may explain why the services do not start. The app shows the lines with this prefix.
  if (layout.root === '')
    for (const note of platformNotes(await thisPlatform(), { home: layout.home, isQDevice: onlyQDevice }))
      process.stderr.write(`install: note: ${note}\n`);
  const before = currentVersion(layout);
  if (!isPackaged()) linkRuntimeModules(folder);
  switchCurrent(layout, folder);
  if (onlyQDevice) {
    replaceFile(join(UNIT_FOLDER, QDEVICE), readFileSync(join(folder, 'units', QDEVICE)));
    await systemctl('daemon-reload');
    await systemctl('enable', '--quiet', QDEVICE);
    process.stdout.write(`${version}\n`);
    return 0;
  }
  if (isPackaged() && !underSystemd(layout)) {
    process.stdout.write(
      'ringmaster-agent: this host has no systemd; start the agent with "ringmaster-agent supervise --detach"\n',
    );
    return 0;
  }
  if (!isPackaged()) for (const note of installFiles(layout)) process.stderr.write(`install: note: ${note}\n`);
  const former = before === null || before === version || isPackaged() ? null : await guardUpgrade(layout, before);
  const begin = (): Promise<number> =>
    underSystemd(layout) ? runUnderSystemd(folder, layout, before) : runSupervised(layout);
  const code = before === version ? await begin() : await recorded(layout, version + instead(before), begin);
  if (code !== 0) return code;
  tellGuard(layout);
  if (!isPackaged() && before !== version) prune(layout, [version, before, former]);
  if (before !== version) eventLog(layout, 'supervisor')('notice', `agent ${version} installed${instead(before)}`);
  process.stdout.write(`${version}\n`);
  return 0;
}

/** Records the installation in the log of tasks. `what`: the new version, and the one that it replaces. */
async function recorded(layout: NodeLayout, what: string, begin: () => Promise<number>): Promise<number> {
  const log = ownTaskLog(layout, (message) => process.stderr.write(`install: ${message}\n`));
  // The app passes the name of its user. Otherwise the name comes from the login.
  const by = process.env['RINGMASTER_AUTHOR'];
  const title = `Install agent ${what} on ${layout.hostname}`;
  let code = 0;
  const work = async (): Promise<void> => {
    code = await begin();
    if (code !== 0) throw new Error(`its services did not start (exit code ${code})`);
  };
  await log.record({ kind: 'install-agent', title, by }, UNWATCHED, work).catch((error: unknown) => {
    if (code === 0) throw error;
  });
  return code;
}

const instead = (before: string | null): string => (before === null ? '' : ` in place of ${before}`);

/** The version that `current` points to, or null. */
function currentVersion(layout: NodeLayout): string | null {
  try {
    return basename(readlinkSync(join(layout.home, 'current')));
  } catch {
    return null;
  }
}

/** `require('koffi')` looks for node_modules beside the program. It depends on the architecture, so it comes with the runtime. */
function linkRuntimeModules(folder: string): void {
  const modules = join(dirname(process.execPath), 'node_modules');
  if (existsSync(modules)) linkAtomically(relative(folder, modules), join(folder, 'node_modules'));
}

function switchCurrent(layout: NodeLayout, folder: string): void {
  linkAtomically(relative(layout.home, folder), join(layout.home, 'current'));
}

function linkAtomically(target: string, path: string): void {
  const partial = `${path}.${process.pid}`;
  rmSync(partial, { force: true });
  symlinkSync(target, partial);
  renameSync(partial, path);
}

/** `before`: the version that is replaced; null when there is none. */
async function runUnderSystemd(folder: string, layout: NodeLayout, before: string | null): Promise<number> {
  await migrateAtInstall(layout);
  if (!isPackaged()) {
    for (const unit of UNITS) replaceFile(join(UNIT_FOLDER, unit), readFileSync(join(folder, 'units', unit)));
    replaceFile(GENERATOR, readFileSync(join(folder, 'units', 'generator.sh')), 0o755);
  }
  if (preferredEngine(layout) === 'corosync') await overrideCorosyncUnit();
  await systemctl('daemon-reload');
  await systemctl('enable', '--quiet', ...UNITS);
  if (before === agentVersion()) {
    await systemctl('start', PMXCFS, GUESTS, METRICS);
    return 0;
  }
  const restart = (): Promise<string> => systemctl('restart', PMXCFS);
  await (before === null ? restart() : replace(layout, restart));
  // Restarting these services does not stop any guest.
  await systemctl('try-restart', QDEVICE, GUESTS, METRICS);
  await systemctl('start', GUESTS, METRICS);
  return 0;
}

/** Restarts pmxcfs by `restart`. Programs that use the mount wait meanwhile. */
async function replace<T>(layout: NodeLayout, restart: () => Promise<T>): Promise<T> {
  noteRestart(layout);
  // Debian's packaging tools restart the services themselves, after this process has ended.
  if (isPackaged() || whyNoMount(layout.root) !== null) return restart();
  // Ignore these signals: if this process ended before the restart, the mount would stay blocked.
  for (const signal of ['SIGHUP', 'SIGINT', 'SIGTERM'] as const) process.on(signal, () => undefined);
  const keeper = await Promise.try(() => new MountKeeper(layout)).catch((error: unknown) => {
    process.stderr.write(
      `install: ${layout.mountPoint} is unavailable until pmxcfs has restarted: ${messageOf(error)}\n`,
    );
    return null;
  });
  try {
    const outcome = await restart();
    await keeper?.passed();
    return outcome;
  } finally {
    keeper?.close();
  }
}

async function runSupervised(layout: NodeLayout): Promise<number> {
  const running = await greet(layout);
  if (running?.version === agentVersion()) return 0;
  const start = (): Promise<number> =>
    startDetached(layout, [join(layout.home, 'current', 'ringmaster-agent'), 'supervise']);
  if (running === null) return start();
  return replace(layout, async () => {
    await endSupervisor(layout, running.pid);
    return start();
  });
}

/** Stops the supervisor and its services. Resolves when its process has ended. */
export async function endSupervisor(layout: NodeLayout, pid: number): Promise<void> {
  const client = await connectSocket<SupervisorControl>(layout.supervisorSocket, {}, SHUTDOWN_MS);
  await client.remote.shutdown().catch(() => undefined);
  client.close();
  if (await until(() => !alive(pid), SHUTDOWN_MS, 50)) return;
  throw new Error(`the supervisor (process ${pid}) did not exit within ${SHUTDOWN_MS / 1000} s`);
}

function alive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    // A zombie has ended, although its parent has not collected it.
    return !/^State:\s+Z/m.test(readFileSync(`/proc/${pid}/status`, 'utf8'));
  } catch {
    return false;
  }
}

/**
 * Removes other versions and their runtimes. An upgrade that fails goes back to the version before, so that one is kept too.
 * Running processes keep the files that they have open.
 */
function prune(layout: NodeLayout, kept: readonly (string | null)[]): void {
  const versions = kept.filter((version) => version !== null);
  const agents = join(layout.home, 'agents');
  const runtimes = join(layout.home, 'runtimes');
  const inUse = versions.flatMap((version) => runtimeOf(join(agents, version)) ?? []);
  for (const [parent, names] of [
    [agents, versions],
    [runtimes, [basename(dirname(process.execPath)), ...inUse]],
  ] as const) {
    if (!existsSync(parent)) continue;
    for (const name of readdirSync(parent)) {
      const path = join(parent, name);
      if (!names.includes(name) && lstatSync(path).isDirectory()) rmSync(path, { recursive: true, force: true });
    }
  }
}

/** The runtime that `linkRuntimeModules` has linked to this version; null without one. */
function runtimeOf(folder: string): string | null {
  try {
    return basename(dirname(readlinkSync(join(folder, 'node_modules'))));
  } catch {
    return null;
  }
}
