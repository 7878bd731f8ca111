/** Boots and kills a node made of namespaces. */
import { spawn } from 'node:child_process';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { readScript } from '../../../agent/os/read-script.ts';
import { withValues } from '../../../agent/core/shell-word.ts';
import { SYSTEM_PATH } from '../../../agent/os/run-program.ts';
import { until } from '../../../agent/os/wait.ts';
import { EQUIPMENT_IN_NODE } from '../ha/fence-agent.ts';
import { isRunning, kill, readIdentity, type ProcessIdentity } from '../processes.ts';
import { run } from '../run.ts';
import { sshAnswers } from '../ssh-answers.ts';
import type { LabPaths, LabState, NodeState } from '../state.ts';
import { OCF_AGENTS } from './node-files.ts';
import { ensureNodeNetwork, namespacePath, nodeNamespace } from './network.ts';

/** Until the SSH server answers, on a machine that is busy booting other nodes. */
const BOOT_MS = 20_000;
/** Killing the first process ends all others at once, unless one hangs in a FUSE mount of the node. */
const END_MS = 3_000;

const bootLog = (paths: LabPaths, name: string): string => join(paths.node(name), 'var/log/boot.log');

/** The node's first process, if it runs. */
export function runningInit(paths: LabPaths, name: string): ProcessIdentity | null {
  const identity = readIdentity(join(paths.node(name), PID_FILE));
  return identity !== null && isRunning(identity) ? identity : null;
}

/** Boots the node unless it runs. Rejects with the path of its log when SSH does not answer in time. */
export async function bootNode(paths: LabPaths, state: LabState, node: NodeState): Promise<void> {
  if (runningInit(paths, node.name) === null) {
    await ensureNodeNetwork(state, node);
    await rm(join(paths.node(node.name), PID_FILE), { force: true });
    const log = openSync(bootLog(paths, node.name), 'a');
    const child = spawn(
      'nsenter',
      [
        `--net=${namespacePath(nodeNamespace(state.id, node.name))}`,
        // Keeps Corosync from taking real-time priority. All nodes share this machine, and the others would get too little CPU time.
        'setpriv',
        '--bounding-set=-sys_nice',
        'unshare',
        '--mount',
        '--uts',
        '--ipc',
        '--pid',
        '--fork',
        // Slave: unmounts on this machine also happen in the node, but not the other way round.
        '--propagation',
        'slave',
        '/bin/sh',
        paths.initScript,
        node.name,
      ],
      {
        cwd: paths.node(node.name),
        detached: true,
        stdio: ['ignore', log, log],
        env: { PATH: SYSTEM_PATH, HOME: '/root', USER: 'root', LOGNAME: 'root', SHELL: '/bin/sh', LANG: 'C.UTF-8' },
      },
    );
    closeSync(log);
    let failed: string | null = null;
    child.on('error', (error) => (failed = error.message));
    child.on('exit', () => (failed ??= 'its init process exited'));
    child.unref();
    await until(() => failed !== null || runningInit(paths, node.name) !== null, BOOT_MS);
    if (runningInit(paths, node.name) === null)
      throw notBooted(paths, node, failed ?? 'its init process did not start');
  }
  const up = await until(async () => {
    return runningInit(paths, node.name) === null || (await sshAnswers(node.address, state.port));
  }, BOOT_MS);
  if (runningInit(paths, node.name) === null) throw notBooted(paths, node, 'its init process exited');
  if (!up) throw notBooted(paths, node, `no SSH server is responding at ${node.address} port ${state.port}`);
}

function notBooted(paths: LabPaths, node: NodeState, why: string): Error {
  let last = '';
  try {
    last = readFileSync(bootLog(paths, node.name), 'utf8').trim().split('\n').at(-1) ?? '';
  } catch {
    // There is no log yet.
  }
  return new Error(
    `The node ${node.name} did not start: ${why}.${last === '' ? '' : ` Last output: ${last}.`} See ${bootLog(paths, node.name)}.`,
  );
}

/** Kills the node and all its processes, like a power cut. Resolves when it is gone. */
export async function endNode(paths: LabPaths, name: string): Promise<void> {
  const init = runningInit(paths, name);
  if (init === null) return;
  const connections = fuseConnections(init.pid);
  kill(init);
  if (await until(() => !isRunning(init), END_MS)) return;
  for (const connection of connections) await abortFuse(connection);
  if (await until(() => !isRunning(init), END_MS)) return;
  throw new Error(`The node ${name} (process ${init.pid}) was killed but has not exited.`);
}

/**
 * The FUSE connections (minor device numbers) that only the node has mounted. The node's mount table also lists mounts
 * of this machine, which must not be touched.
 */
function fuseConnections(pid: number): string[] {
  const mounted = (table: string): string[] => {
    try {
      return readFileSync(table, 'utf8')
        .split('\n')
        .flatMap((line) => (/ - fuse[. ]/.test(line) ? (/^\d+ \d+ \d+:(\d+) /.exec(line)?.[1] ?? []) : []));
    } catch {
      return [];
    }
  };
  const machine = mounted('/proc/self/mountinfo');
  return mounted(`/proc/${pid}/mountinfo`).filter((connection) => !machine.includes(connection));
}

/**
 * A process that waits for a FUSE file system which is being killed can ignore SIGKILL. Aborting the connection frees
 * it (Documentation/filesystems/fuse.rst). The control files are mounted in a private namespace.
 */
async function abortFuse(connection: string): Promise<void> {
  const control = '/sys/fs/fuse/connections';
  await run('unshare', [
    '--mount',
    'sh',
    '-c',
    `mount -t fusectl none ${control} 2>/dev/null; echo 1 > "${control}/$1/abort"`,
    'sh',
    connection,
  ]);
}

const PID_FILE = 'init.pid';

/** Directories that every node has of its own. */
const PRIVATE_DIRECTORIES = ['etc', 'var', 'root', 'usr/local/bin', 'usr/local/share'] as const;

/**
 * Devices of this machine that a node gets too. It does not get `kvm`, so that a lab behaves the same everywhere, nor
 * `watchdog`, which would reset this machine.
 */
const DEVICES = [
  'null',
  'zero',
  'full',
  'random',
  'urandom',
  'tty',
  'fuse',
  'net/tun',
  'loop-control',
  ...Array.from({ length: 16 }, (_, index) => `loop${index}`),
] as const;

const INIT_SCRIPT = readScript('init.sh', import.meta.url);

/**
 * The script of a node's first process. A shell is enough: while it waits for sshd it reaps all orphans (dash and bash
 * both wait for any child), and when it is killed the kernel kills the whole node (pid_namespaces(7)). It starts in the
 * node's directory and mounts the private directories from there over the machine's. The sources are relative, and `-c`
 * keeps mount(8) from making them absolute, because the lab may itself be below /var or /tmp, which get covered on the
 * way.
 */
export function initScript(): string {
  const script = withValues(INIT_SCRIPT, {
    pid_file: PID_FILE,
    equipment: EQUIPMENT_IN_NODE,
    ocf_agents: OCF_AGENTS,
    private_directories: PRIVATE_DIRECTORIES.join(' '),
    devices: DEVICES.join(' '),
  });
  return `#!/bin/sh\n${script}\n`;
}
