/** Runs containers with lxc's own tools, in a folder of our own. Containers of other people are never touched. */
import { existsSync, mkdirSync, readdirSync, rmdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readFileOrNull } from '../../os/durable-file.ts';
import { runProgram } from '../../os/run-program.ts';
import { until } from '../../os/wait.ts';
import { messageOf } from '../../core/result.ts';
import { containerSettings, type MountPoint } from '../../core/guests/conf/container-settings.ts';
import type { GuestFile } from '../../core/guests/conf/guest-file.ts';
import { pathsOfLxcLines } from '../../core/guests/conf/lxc-lines.ts';
import { withoutEffect, type GuestRunner, type LocalGuest } from '../guest-runner.ts';
import { bridgesFor, keepsVlansApart, whyNoBridge } from '../network.ts';
import { tryLock, withProcessLock } from '../gate/process-lock.ts';
import { appArmorState, canRun, whyNoPrograms } from '../needs/programs.ts';
import { pathsOf } from '../storages/storage.ts';
import { factsOf } from '../storages/storage-files.ts';
import type { GuestHost } from '../vm/vm-runner.ts';
import { leastUsed, nodeCgroups, processorsOf, type Cgroups } from './cgroups.ts';
import { containerConf, vethName } from './container-conf.ts';
import { releaseContainerFiles } from './container-files.ts';
import { isHeld, mountPointIn, mountVolume, unmountAll } from './container-mounts.ts';
import { ensureLxcfs } from './lxcfs.ts';
import { prepareRoot } from './prepare-root.ts';
import { allowIds } from './subordinate-ids.ts';

/** A container that does not come up within this time has failed. */
const START_MS = 30_000;

const homeIn = (run: string): string => join(run, 'containers');

/** The command that opens a shell in a running container. `run`: as in GuestHost. */
// shellcheck allow SC2164: The shell is to open also where the home is missing.
export const attachCommand = (run: string, vmid: number): [program: string, ...args: string[]] => [
  ...(['lxc-attach', '-P', homeIn(run), '-n', String(vmid), '--clear-env', '--keep-var', 'TERM'] as const),
  '--',
  '/bin/sh',
  '-c',
  'cd; command -v bash >/dev/null && exec bash -l; exec sh -l',
];

/** A command of lxc for one of our containers. */
export const lxcCommand = (run: string, tool: string, vmid: number, ...args: string[]): [string, ...string[]] => [
  ...([`lxc-${tool}`, '-P', homeIn(run), '-n', String(vmid)] as const),
  ...args,
];

export function containerRunner(host: GuestHost): GuestRunner {
  const { run, storages } = host;
  const home = homeIn(run);
  const folder = (vmid: number): string => join(home, String(vmid));
  const lxc = (tool: string, vmid: number, ...args: string[]): Promise<string> =>
    runProgram(`lxc-${tool}`, ['-P', home, '-n', String(vmid), ...args], { timeoutMs: START_MS }).catch(
      (error: unknown) => {
        // Remove the place in lxc's source code: "lxc-freeze: 202: ../src/lxc/tools/lxc_freeze.c: main: 87 ".
        const toolError = messageOf(error);
        throw new Error(toolError.replace(/lxc-\w+: \S+: \S+\.c: \w+: \d+ /, ''), { cause: error });
      },
    );
  /** A start mounts the images before the container runs. The lock keeps others from unmounting them then. */
  const lockOf = (vmid: number): string => `container-${vmid}`;
  const exclusively = <T>(vmid: number, work: () => Promise<T>): Promise<T> =>
    withProcessLock(lockOf(vmid), `CT ${vmid}`, work);

  /** Null when lxc has no process of the container. */
  const running = async (vmid: number): Promise<LocalGuest | null> => {
    const text = await lxc('info', vmid, '-s', '-p').catch(() => '');
    const state = /^State:\s+(\w+)/m.exec(text)?.[1] ?? 'STOPPED';
    const pid = /^PID:\s+(\d+)/m.exec(text)?.[1];
    // lxc-info also says STOPPED in the middle of a restart, and nothing when it fails.
    if (state === 'STOPPED' && !hasMonitor(home, vmid)) return null;
    return { vmid, state: state === 'FROZEN' ? 'paused' : 'running', pid: pid === undefined ? null : Number(pid) };
  };

  /** A container that has ended in any way is off only when its images are unmounted. So this unmounts them. */
  const look = async (vmid: number): Promise<LocalGuest> => {
    const off: LocalGuest = { vmid, state: 'off', pid: null };
    const found = await running(vmid);
    if (found !== null || !isHeld(folder(vmid))) return found ?? off;
    const unlock = await tryLock(lockOf(vmid));
    if (unlock === null) return { ...off, state: 'running' };
    try {
      return (await running(vmid)) ?? (await unmountAll(folder(vmid)), off);
    } catch (error) {
      return { ...off, state: 'running', heldBy: messageOf(error) };
    } finally {
      await unlock();
    }
  };
  const list = (): Promise<LocalGuest[]> => {
    const names = existsSync(home) ? readdirSync(home).filter((name) => /^[1-9][0-9]*$/.test(name)) : [];
    return Promise.all(names.map((name) => look(Number(name))));
  };

  /** Call it with the lock. Rejects while the container runs, or something else holds its disks. */
  const release = async (vmid: number): Promise<void> => {
    if (!(await until(async () => (await running(vmid)) === null, START_MS, 50)))
      throw new Error(`CT ${vmid} did not stop`);
    await unmountAll(folder(vmid));
  };

  /** None for all of the node's. */
  const processorsFor = async (cores: number | null): Promise<number[]> => {
    const all = processorsOf(1);
    if (cores === null || cores >= all.length) return [];
    const taken = (await list()).flatMap(({ pid }) => (pid === null ? [] : processorsOf(pid)));
    return leastUsed(all, taken, cores);
  };

  const start = async ({ conf, path, text, vmid }: GuestFile): Promise<string[]> => {
    const read = containerSettings(conf);
    if (!read.ok) throw new Error(`${path}: ${read.error}`);
    const settings = read.value;
    const { networks } = settings;
    const paths = await pathsOf(await storages(), host.node, [settings.root, ...settings.mounts]);
    const bridges = await bridgesFor(networks);
    const folderOf = async ({ options, slot, volume }: MountPoint): Promise<string> => {
      const source = paths.get(volume) ?? volume;
      const at = join(folder(vmid), slot === 'rootfs' ? 'root' : slot);
      if ((await factsOf(source)).kind === 'folder') return source;
      mkdirSync(at, { recursive: true });
      await mountVolume(source, at, options);
      return at;
    };
    const root = await folderOf(settings.root);
    const mounts = new Map<string, string>();
    for (const point of settings.mounts) {
      // lxc could not make the folder in a root that is read-only.
      if (settings.root.isReadOnly) await mountPointIn(root, point.at);
      mounts.set(point.slot, await folderOf(point));
    }
    const { hasSystemd = false, notes, setsAddresses } = await prepareRoot({ job: 'own', root, text });
    allowIds(settings.idMap);
    const tagged = new Set(
      networks.filter(({ bridge }) => bridge !== null && keepsVlansApart(bridge)).map(({ slot }) => slot),
    );
    const cgroups = nodeCgroups();
    const withoutLxcfs = cgroups.controllers.length === 0 ? null : await ensureLxcfs();
    const place = {
      vmid,
      root,
      mounts,
      bridges,
      tagged,
      cgroups,
      hasAppArmor: appArmorState() === 'ready',
      hasSystemd,
      processors: cgroups.controllers.includes('cpuset') ? await processorsFor(settings.cores) : [],
      setsAddresses,
    };
    const file = join(folder(vmid), 'config');
    const log = join(folder(vmid), 'log');
    writeFileSync(file, containerConf(settings, place));
    writeFileSync(join(folder(vmid), 'started.conf'), text, { mode: 0o600 });
    rmSync(log, { force: true });
    await lxc('start', vmid, '-f', file, '-d', '-o', log, '-l', 'ERROR').catch((error: unknown) => {
      throw new Error(causeInLog(readFileOrNull(log)?.toString('utf8') ?? '') ?? messageOf(error), { cause: error });
    });
    for (const { index, isDown } of networks)
      if (isDown) await runProgram('ip', ['link', 'set', vethName(vmid, index), 'down']);
    const unlimited = [withoutLimits(host.node, cgroups), withoutLxcfs].filter((sentence) => sentence !== null);
    const { allowsNesting, hasOwnProfile, idMap } = settings;
    if (place.hasAppArmor && hasSystemd && idMap.length === 0 && !allowsNesting && !hasOwnProfile)
      notes.push(
        "AppArmor denies systemd's mounts in a privileged container, so its journal or logins may fail. Use an unprivileged " +
          `container, or run "pct set ${vmid} --features nesting=1". With nesting, root in this container can take over the node`,
      );
    return [...settings.ignored.map(withoutEffect), ...notes, ...unlimited];
  };

  return {
    whyNot: () => (canRun('container') ? null : whyNoPrograms('container', host.node)),
    list,
    usage: async () => (await list()).flatMap(({ pid, vmid }) => (pid === null ? [] : [{ vmid, ...usageOf(pid) }])),
    start: (guest) =>
      exclusively(guest.vmid, async () => {
        const { vmid } = guest;
        if ((await running(vmid)) !== null) throw new Error(`CT ${vmid} already running`);
        await unmountAll(folder(vmid));
        await releaseContainerFiles(vmid);
        mkdirSync(folder(vmid), { recursive: true, mode: 0o755 });
        return start(guest).catch(async (error: unknown) => {
          // When this fails too, the next look at the container says so.
          await release(vmid).catch(() => undefined);
          throw error;
        });
      }),
    checkStart: async ({ conf, path }) => {
      const read = containerSettings(conf);
      if (!read.ok) throw new Error(`${path}: ${read.error}`);
      const { mounts, networks, raw, root } = read.value;
      const ofLxc = pathsOfLxcLines(raw).map(({ path: volume, slot }) => ({ slot, volume }));
      await pathsOf(await storages(), host.node, [root, ...mounts, ...ofLxc]);
      const noBridge = whyNoBridge(networks);
      if (noBridge !== null) throw new Error(noBridge);
    },
    startedFile: (vmid) =>
      Promise.resolve(readFileOrNull(join(folder(vmid), 'started.conf'))?.toString('utf8') ?? null),
    shutdown: async (vmid) => {
      const found = await running(vmid);
      // A frozen container would not hear the request.
      if (found?.state === 'paused') await lxc('unfreeze', vmid);
      if (found !== null) await lxc('stop', vmid, '--nokill', '--nowait');
    },
    stop: (vmid) =>
      exclusively(vmid, async () => {
        // It fails for a container that has just ended. One that goes on makes `release` fail.
        await lxc('stop', vmid, '-k').catch(() => '');
        await release(vmid);
      }),
    pause: async (vmid) => void (await lxc('freeze', vmid)),
    resume: async (vmid) => void (await lxc('unfreeze', vmid)),
    forget: (vmid) =>
      exclusively(vmid, async () => {
        await release(vmid);
        await releaseContainerFiles(vmid);
        if (!existsSync(folder(vmid))) return;
        // Never with its contents: rmdir(2) fails on a folder where the container's files are still mounted.
        for (const entry of readdirSync(folder(vmid), { withFileTypes: true }))
          (entry.isDirectory() ? rmdirSync : rmSync)(join(folder(vmid), entry.name));
        rmdirSync(folder(vmid));
      }),
  };
}

/** The process of lxc that watches a container lives as long as the container, and through its restarts. */
function hasMonitor(home: string, vmid: number): boolean {
  const title = `[lxc monitor] ${home} ${vmid}`;
  return readdirSync('/proc').some((pid) => {
    try {
      return (
        /^[0-9]+$/.test(pid) &&
        readFileOrNull(`/proc/${pid}/cmdline`)?.toString('latin1').split('\0')[0]?.trim() === title
      );
    } catch {
      // The process has ended during the read.
      return false;
    }
  });
}

function withoutLimits(node: string, { controllers, version }: Cgroups): string | null {
  if (controllers.length === 0)
    return `cgroups are not available on ${node}, so the memory, swap and cores limits have no effect`;
  if (!controllers.includes('memory'))
    return `the memory cgroup is not available on ${node}, so the memory and swap limits have no effect`;
  return version === 1 ? `${node} uses cgroup v1, so the swap limit has no effect` : null;
}

/** Reads what the container uses from its cgroup, or from its first process where there is no cgroup. */
function usageOf(pid: number): { readonly cpuTime: number; readonly memory: number } {
  const group = /^0::(.*)$/m.exec(readFileOrNull(`/proc/${pid}/cgroup`)?.toString() ?? '')?.[1] ?? '/';
  const at = `/sys/fs/cgroup${group.replace(/\/(?:init\.scope|\.lxc)$/, '')}`;
  const memory = Number(readFileOrNull(`${at}/memory.current`)?.toString() ?? 0);
  const spent = /^usage_usec (\d+)$/m.exec(readFileOrNull(`${at}/cpu.stat`)?.toString() ?? '')?.[1];
  return { cpuTime: Number(spent ?? 0) * 1_000, memory };
}

/** lxc logs the optional mount of common.conf as an error and goes on. The others only report that something before them has failed. */
const NO_CAUSE =
  /sys\/fs\/fuse\/connections|Received container state|Failed to (?:setup|spawn) container|An error occurred in another process|The container failed to start|To get more details|Additional information can be obtained/i;
/** lxc goes on after most errors about cgroups. */
const SELDOM_CAUSE = /cgroup|cgfsng/i;

/** Finds in lxc's log why a container did not start: lxc-start itself says only that it has failed. Pure. */
export function causeInLog(text: string): string | null {
  const errors = [...text.matchAll(/^lxc-start \S+ \S+ ERROR\s+(\S+) - \S+:\S+:\d+ - (.+)$/gm)].filter(
    ([line]) => !NO_CAUSE.test(line),
  );
  const [, , said] = errors.find(([, part, output]) => !SELDOM_CAUSE.test(`${part} ${output}`)) ?? errors.at(-1) ?? [];
  return said === undefined ? null : `lxc-start: ${said}`;
}
