/** Starts and stops the daemon of libvirt where systemd does not. systemd starts it when a program connects. */
import { randomUUID } from 'node:crypto';
import { existsSync, readdirSync } from 'node:fs';
import { createConnection } from 'node:net';
import { readFileOrNull, replaceFile } from '../../os/durable-file.ts';
import { processState } from '../../os/process-state.ts';
import { runProgram } from '../../os/run-program.ts';
import { systemctl } from '../../os/services.ts';
import { until } from '../../os/wait.ts';
import { withProcessLock } from '../gate/process-lock.ts';
import { canRun } from '../needs/programs.ts';
import { allowMigrations } from './apparmor.ts';
import { vmidOf } from './domain-xml.ts';
import { installStartHook } from './start-hook.ts';

const SOCKET = '/run/libvirt/libvirt-sock';
const CONF_FILE = '/etc/libvirt/libvirtd.conf';
const PID_FILE = '/run/libvirtd.pid';

/** Folders with the definitions, and with the states of running machines. */
const FOLDERS = ['/etc/libvirt/qemu', '/run/libvirt/qemu'] as const;

/**
 * Tells whether libvirt has one of our guests. Reads the files, because a question to the daemon would start it on nodes that
 * have containers only.
 */
export const hasDomains = (): boolean =>
  FOLDERS.some(
    (folder) =>
      existsSync(folder) && readdirSync(folder).some((name) => vmidOf(name.replace(/\.(?:xml|pid)$/, '')) !== null),
  );

const answers = (): Promise<boolean> =>
  new Promise((resolve) => {
    const socket = createConnection(SOCKET);
    socket.once('error', () => resolve(false));
    socket.once('connect', () => {
      socket.destroy();
      resolve(true);
    });
  });

const isUnderSystemd = (): boolean => existsSync('/run/systemd/system');

/** Installs our hook, and starts the daemon where virtual machines are defined. Does nothing without libvirt. */
export async function prepareLibvirt(): Promise<void> {
  if (!canRun('vm')) return;
  allowMigrations();
  await (hasDomains() ? ensureLibvirt() : exclusively(ensureHook));
}

/** Resolves when the daemon answers and has our hook. From then on no process of ours restarts it. */
export const ensureLibvirt = (): Promise<void> =>
  exclusively(async () => {
    await ensureHook();
    await startDaemon();
  });

/**
 * Gives libvirt an id in the place of the board's (SMBIOS), which some makers give to all their boards. Resolves to the changed file.
 * Only a node that needs it gets this, because each upgrade of the package asks about a changed file.
 */
export async function replaceHostId(): Promise<string> {
  await exclusively(async () => {
    const kept = (readFileOrNull(CONF_FILE)?.toString('utf8') ?? '').replace(/^[ \t]*host_uuid[ \t]*=/gm, '#$&');
    replaceFile(CONF_FILE, `${kept}\n# Ringmaster: another node had the same id.\nhost_uuid = "${randomUUID()}"\n`);
    await endDaemon();
  });
  return CONF_FILE;
}

/** Without the lock, one process would end the daemon for the hook while another one starts a machine with it. */
const exclusively = (work: () => Promise<void>): Promise<void> => withProcessLock('libvirt', 'libvirt', work);

/** The daemon looks for hooks only when it starts. Guests go on running while it restarts. */
async function ensureHook(): Promise<void> {
  if (installStartHook()) await endDaemon();
}

async function endDaemon(): Promise<void> {
  if (isUnderSystemd()) return void (await systemctl('try-restart', 'libvirtd.service'));
  const pid = Number(readFileOrNull(PID_FILE)?.toString('utf8') ?? 0);
  if (pid === 0 || !(await answers())) return;
  process.kill(pid, 'SIGTERM');
  await until(() => processState(pid) === null, START_MS, 50);
}

const START_MS = 20_000;

async function startDaemon(): Promise<void> {
  if (isUnderSystemd() || (await answers())) return;
  // This fails when another program has just started the daemon.
  const failure = await runProgram('libvirtd', ['-d']).then(
    () => null,
    (error: unknown) => error,
  );
  if (!(await until(answers, START_MS, 50)) && failure !== null) throw failure;
}
