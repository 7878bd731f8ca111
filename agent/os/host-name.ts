/** The name of this machine: read, and changed for the running system and its next start. */
import { writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { readFileOrNull, replaceFile } from './durable-file.ts';
import type { NodeLayout } from './layout.ts';
import { runProgramSync } from './run-program.ts';

const HOSTS = '/etc/hosts';

export interface HostName {
  /** The name that this process began with. */
  readonly known: string;
  /** Why this machine's name cannot be changed, or null. */
  whyFixed(): string | null;
  /** Has an effect at once, for processes that start from now on. May be repeated. */
  change(from: string, to: string): void;
  /** Takes that back. May be repeated. */
  changeBack(from: string, to: string): void;
}

/** This also works where systemd does not run. A container mounts /proc/sys read-only, but allows the system call of hostname(1). */
function setRunningName(name: string): void {
  try {
    writeFileSync('/proc/sys/kernel/hostname', name);
  } catch {
    runProgramSync('hostname', [name]);
  }
}

export function hostNameOf({ home, hostname: known, root }: Pick<NodeLayout, 'home' | 'hostname' | 'root'>): HostName {
  const copy = join(home, 'hosts.before-rename');
  const read = (file: string): string | null => readFileOrNull(file)?.toString('utf8') ?? null;
  const beCalled = (name: string): void => {
    replaceFile('/etc/hostname', `${name}\n`);
    if (hostname() !== name) setRunningName(name);
  };
  return {
    known,
    whyFixed: () =>
      root === '' && process.env['RINGMASTER_HOSTNAME'] === undefined
        ? null
        : 'the host name is set by RINGMASTER_HOSTNAME, and must be changed there',
    change: (from, to) => {
      const hosts = read(HOSTS) ?? '';
      const changed = withHostName(hosts, from, to);
      if (changed !== hosts) {
        replaceFile(copy, hosts);
        replaceFile(HOSTS, changed);
      }
      beCalled(to);
    },
    changeBack: (from, to) => {
      const before = read(copy);
      // Somebody may have changed the file since: then the new name stays in it.
      if (before !== null && read(HOSTS) === withHostName(before, from, to)) replaceFile(HOSTS, before);
      beCalled(from);
    },
  };
}

/**
 * /etc/hosts with the new name before the old one on each line that has the old one, which goes on to work. Lines that have the new
 * name stay as they are. Pure.
 */
export function withHostName(hosts: string, from: string, to: string): string {
  const isOf = (name: string, host: string): boolean => name === host || name.startsWith(`${host}.`);
  const lines = hosts.split('\n').map((line) => {
    const [entry = ''] = line.split('#');
    const [address, ...names] = entry.trim().split(/\s+/);
    const own = names.filter((name) => isOf(name, from));
    if (own.length === 0 || names.some((name) => isOf(name, to))) return line;
    const next = [address, ...own.map((name) => to + name.slice(from.length)), ...names].join(' ');
    return `${next}${entry.length === line.length ? '' : ` ${line.slice(entry.length)}`}`;
  });
  return lines.join('\n');
}
