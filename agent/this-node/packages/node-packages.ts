/** The packages of the machine this process runs on. */
import { execFile, spawn } from 'node:child_process';
import { accessSync, constants, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import { loadCorosync } from '../../engine/corosync/libraries.ts';
import type { NodeLayout } from '../../node/layout.ts';
import { systemctl, underSystemd } from '../../node/services.ts';
import type { Packages } from '../node.ts';

const run = promisify(execFile);

/** The agent may have been started with a short PATH. */
export const SYSTEM_PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';
const UNIT = 'corosync.service';
const ANSWER_MS = 10_000;
/** Bytes of apt-get's output that are kept to find the cause of a failure. */
const KEPT = 64 * 1024;

/**
 * LC_ALL: the cause of a failure is recognised by English words. RUNLEVEL: without systemd, invoke-rc.d(8) leaves a
 * service alone that does not belong to the runlevel; the package's own Corosync must not start, because it would run
 * with its example configuration, a cluster of its own called "debian".
 */
const APT_ENVIRONMENT = { PATH: SYSTEM_PATH, LC_ALL: 'C.UTF-8', DEBIAN_FRONTEND: 'noninteractive', RUNLEVEL: '1' };

export function nodePackages(layout: NodeLayout): Packages {
  return {
    installedCorosync,
    osName,
    hasProgram: (name) => programPath(name) !== null,
    aptGet,
    holdService: async () => {
      if (!underSystemd(layout)) return async (stop) => (stop ? stopBySysV() : undefined);
      // In /run, so that a power failure undoes it. deb-systemd-invoke(1p) does not start masked units.
      await systemctl('mask', '--runtime', UNIT);
      return async (stop) => {
        await systemctl('unmask', '--runtime', UNIT);
        await systemctl('daemon-reload');
        if (stop) await systemctl('stop', UNIT).catch(() => undefined);
      };
    },
  };
}

async function installedCorosync(): Promise<string | null> {
  const program = programPath('corosync');
  if (program === null) return null;
  try {
    loadCorosync();
    const { stdout } = await run(program, ['-v'], { timeout: ANSWER_MS });
    return /version '([^']+)'/.exec(stdout)?.[1] ?? 'of an unknown version';
  } catch {
    return null;
  }
}

function programPath(name: string): string | null {
  for (const folder of SYSTEM_PATH.split(':')) {
    const path = join(folder, name);
    try {
      accessSync(path, constants.X_OK);
      return path;
    } catch {
      continue;
    }
  }
  return null;
}

/** `PRETTY_NAME` of os-release(5). */
function osName(): string {
  for (const file of ['/etc/os-release', '/usr/lib/os-release']) {
    try {
      const line = /^PRETTY_NAME=(.*)$/m.exec(readFileSync(file, 'utf8'))?.[1];
      if (line !== undefined) return line.replace(/^(["'])(.*)\1$/, '$2');
    } catch {
      continue;
    }
  }
  return 'Linux';
}

/** Without systemd the supervisor runs Corosync, so the package's own start script must not. */
async function stopBySysV(): Promise<void> {
  const script = '/etc/init.d/corosync';
  try {
    accessSync(script, constants.X_OK);
    await run(script, ['stop'], { timeout: ANSWER_MS, env: { ...process.env, PATH: SYSTEM_PATH } });
  } catch {
    // There is no such script, or it had not started Corosync.
  }
}

const aptGet: Packages['aptGet'] = (args, say, signal) =>
  new Promise((resolve, reject) => {
    const child = spawn('apt-get', args, {
      stdio: ['ignore', 'pipe', 'pipe'],
      env: { ...process.env, ...APT_ENVIRONMENT },
      // Its own process group: Ctrl-C at a terminal must not reach a dpkg that is unpacking.
      detached: true,
    });
    let output = '';
    const take = (line: string): void => {
      const text = line.replace(/^.*\r(?=.)/, '').trimEnd();
      if (text === '') return;
      output = `${output}${text}\n`.slice(-KEPT);
      say(text);
    };
    for (const stream of [child.stdout, child.stderr]) createInterface(stream).on('line', take);
    const stop = (): void => void child.kill('SIGTERM');
    signal?.addEventListener('abort', stop);
    if (signal?.aborted === true) stop();
    const over = (): void => signal?.removeEventListener('abort', stop);
    child.once('error', (error) => {
      over();
      reject(error);
    });
    child.once('close', (code) => {
      over();
      resolve({ code, output });
    });
  });
