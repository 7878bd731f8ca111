/** The name of this machine: read, and changed for the running system and its next start. */
import { accessSync, constants, existsSync, writeFileSync } from 'node:fs';
import { hostname, networkInterfaces } from 'node:os';
import { join } from 'node:path';
import { findRivalLines, renameAliases, withFormerAddresses, type NodeNames } from '../core/conf/renamed-host.ts';
import { editHostsFile, hasName, HOSTS_FILE, withNames } from '../core/conf/hosts-file.ts';
import { readFileOrNull, replaceFile } from './durable-file.ts';
import type { NodeLayout } from './layout.ts';
import { runProgramSync } from './run-program.ts';

const HOSTNAME_FILE = '/etc/hostname';

export interface HostName {
  /** The name that this process began with. */
  readonly known: string;
  /** Why this machine's name cannot be changed to this one, or null. */
  whyFixed(from: string, to: string): string | null;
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

function isReadOnly(file: string): boolean {
  try {
    accessSync(file, constants.W_OK);
    return false;
  } catch {
    return existsSync(file);
  }
}

const namesOf = (hosts: string, from: string, to: string): NodeNames =>
  withFormerAddresses(hosts, {
    from,
    to,
    addresses: Object.values(networkInterfaces()).flatMap((found) => found?.map(({ address }) => address) ?? []),
  });

export function hostNameOf({ home, hostname: known, root }: Pick<NodeLayout, 'home' | 'hostname' | 'root'>): HostName {
  const copy = join(home, 'hosts.before-rename');
  const read = (file: string): string | null => readFileOrNull(file)?.toString('utf8') ?? null;
  const beCalled = (name: string): void => {
    if (hostname() !== name) setRunningName(name);
    // A rollback must not fail at the same file as the change did.
    if (read(HOSTNAME_FILE)?.trim() !== name) replaceFile(HOSTNAME_FILE, `${name}\n`);
  };
  return {
    known,
    whyFixed: (from, to) => {
      if (root !== '' || process.env['RINGMASTER_HOSTNAME'] !== undefined)
        return 'the host name is set by RINGMASTER_HOSTNAME, and must be changed there';
      const fixed = ['/etc', HOSTNAME_FILE, HOSTS_FILE].find(isReadOnly);
      if (fixed !== undefined) return `${fixed} is read-only or immutable: make it writable`;
      const hosts = read(HOSTS_FILE) ?? '';
      const [rival] = findRivalLines(hosts.split('\n'), namesOf(hosts, from, to));
      return rival === undefined
        ? null
        : `${HOSTS_FILE} maps ${rival.names.join(', ')} to ${rival.address}, which is not an address of this node: correct that line, or choose another name`;
    },
    change: (from, to) => {
      const hosts = read(HOSTS_FILE) ?? '';
      const changed = withHostName(hosts, namesOf(hosts, from, to));
      if (changed !== hosts) {
        replaceFile(copy, hosts);
        replaceFile(HOSTS_FILE, changed);
      }
      beCalled(to);
    },
    changeBack: (from, to) => {
      const before = read(copy);
      // Somebody may have changed the file since: then the new name stays in it.
      if (before !== null && read(HOSTS_FILE) === withHostName(before, namesOf(before, from, to)))
        replaceFile(HOSTS_FILE, before);
      beCalled(from);
    },
  };
}

/** /etc/hosts with the new names before the old ones, which go on to work, on each line of this node. Pure. */
export const withHostName = (hosts: string, names: NodeNames): string =>
  editHostsFile(hosts, (entry) => {
    const added = renameAliases(entry, names).filter((name) => !hasName(entry, name));
    return withNames(entry, [...added, ...entry.names]);
  });
