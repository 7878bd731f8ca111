/** The packages of the machine this process runs on. */
import { accessSync, constants, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { loadCorosync } from '../../engine/corosync/libraries.ts';
import type { NodeLayout } from '../../os/layout.ts';
import { runProgram, startProgram, SYSTEM_PATH } from '../../os/run-program.ts';
import { systemctl, underSystemd } from '../../os/services.ts';
import type { Packages } from '../node.ts';

const UNIT = 'corosync.service';
const ANSWER_MS = 10_000;
/** QEMU and libvirt are 200 MB, which take five hours at 100 kbit/s. */
const APT_MS = 24 * 3_600_000;
/** Bytes of apt-get's output that are kept to find the cause of a failure. */
const MAX_OUTPUT = 64 * 1024;

/**
 * RUNLEVEL: without systemd, invoke-rc.d(8) leaves a
 * service alone that does not belong to the runlevel; the package's own Corosync must not start, because it would run
 * with its example configuration, a cluster of its own called "debian".
 */
const APT_ENVIRONMENT = { DEBIAN_FRONTEND: 'noninteractive', RUNLEVEL: '1' };

export function nodePackages(layout: NodeLayout): Packages {
  return {
    installedCorosync,
    osName: () => osRelease()['PRETTY_NAME'] ?? 'Linux',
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
    const stdout = await runProgram(program, ['-v'], { timeoutMs: ANSWER_MS });
    return /version '([^']+)'/.exec(stdout)?.[1] ?? 'of an unknown version';
  } catch {
    return null;
  }
}

export function programPath(name: string): string | null {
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

/** The fields of os-release(5). */
export function osRelease(): Readonly<Record<string, string>> {
  for (const file of ['/etc/os-release', '/usr/lib/os-release']) {
    try {
      const lines = [...readFileSync(file, 'utf8').matchAll(/^(\w+)=(["']?)(.*)\2$/gm)];
      return Object.fromEntries(lines.map(([, name = '', , value = '']) => [name, value]));
    } catch {
      continue;
    }
  }
  return {};
}

/** Without systemd the supervisor runs Corosync, so the package's own start script must not. */
async function stopBySysV(): Promise<void> {
  const script = '/etc/init.d/corosync';
  try {
    accessSync(script, constants.X_OK);
    await runProgram(script, ['stop'], { timeoutMs: ANSWER_MS });
  } catch {
    // There is no such script, or it had not started Corosync.
  }
}

const aptGet: Packages['aptGet'] = async (args, say, signal) => {
  // Its own process group: Ctrl-C at a terminal must not reach a dpkg that is unpacking.
  const { child, ended } = startProgram('apt-get', args, {
    input: '',
    env: APT_ENVIRONMENT,
    detached: true,
    timeoutMs: APT_MS,
  });
  let output = '';
  const take = (line: string): void => {
    const text = line.replace(/^.*\r(?=.)/, '').trimEnd();
    if (text === '') return;
    output = `${output}${text}\n`.slice(-MAX_OUTPUT);
    say(text);
  };
  for (const stream of [child.stdout, child.stderr]) createInterface(stream).on('line', take);
  // The runner would follow up with SIGKILL, while apt-get lets dpkg finish first.
  const stop = (): void => void child.kill('SIGTERM');
  signal?.addEventListener('abort', stop);
  if (signal?.aborted === true) stop();
  const { code } = await ended.finally(() => signal?.removeEventListener('abort', stop));
  return { code, output };
};
