/**
 * The agent's files in /usr/local: the commands, their manual pages and completions. Files of other packages are never
 * replaced or removed, and never hidden by ours.
 */
import { existsSync, readdirSync, readFileSync, rmdirSync, rmSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { quote } from '../../core/shell-word.ts';
import { replaceFile } from '../../os/durable-file.ts';
import type { NodeLayout } from '../../os/layout.ts';
import { programFolder } from '../../os/program.ts';
import { MARK } from './installed-mark.ts';

const COMMANDS = ['pvecm', 'pmxcfs', 'qm', 'pct', 'vzdump', 'qmrestore', 'pvesm', 'pvesh'] as const;

interface InstalledFile {
  /** Below /usr/local. */
  readonly path: string;
  readonly text: string;
  readonly mode: number;
}

function filesOf({ home }: NodeLayout): InstalledFile[] {
  const commands = COMMANDS.map((name) => ({
    path: `bin/${name}`,
    text: `#!/bin/sh\n# ${MARK}\nexec ${quote(home)}/current/ringmaster-agent ${name} "$@"\n`,
    mode: 0o755,
  }));
  // build/agent-bundle.ts puts manual pages and completions there. A checkout has none.
  const share = join(programFolder(), 'share');
  const shared = existsSync(share) ? readdirSync(share, { recursive: true, withFileTypes: true }) : [];
  return [
    ...commands,
    ...shared
      .filter((entry) => entry.isFile())
      .map((entry) => join(entry.parentPath, entry.name))
      .map((file) => ({ path: file.slice(programFolder().length + 1), text: readFileSync(file, 'utf8'), mode: 0o644 })),
  ];
}

const placeOf = ({ root }: NodeLayout, path: string): string => join(root === '' ? '/' : root, 'usr/local', path);

/** Returns a sentence for each command that another package has. */
export function installFiles(layout: NodeLayout): string[] {
  const notes: string[] = [];
  for (const { path, text, mode } of filesOf(layout)) {
    const place = placeOf(layout, path);
    const other = [place, ...(layout.root === '' ? elsewhere(path) : [])].find(
      (file) => existsSync(file) && !isOurs(file),
    );
    if (other === undefined) {
      replaceFile(place, text, mode);
    } else if (path.startsWith('bin/')) {
      notes.push(
        `${other} belongs to another program and was not replaced; to use the Ringmaster command, run ${layout.home}/current/ringmaster-agent ${basename(path)}`,
      );
    }
  }
  return notes;
}

/** The path at which a package of the distribution has the same file. */
const elsewhere = (path: string): string[] => [
  `/usr/${path}`,
  `/usr/${path}.gz`,
  `/usr/${path.replace(/^bin/, 'sbin')}`,
];

export function removeInstalledFiles(layout: NodeLayout): void {
  for (const { path } of filesOf(layout)) {
    const place = placeOf(layout, path);
    if (!isOurs(place)) continue;
    rmSync(place, { force: true });
    // base-files of Debian owns /usr/local/share/man.
    for (let folder = dirname(path); !['bin', 'share', 'share/man'].includes(folder); folder = dirname(folder))
      removeIfEmpty(placeOf(layout, folder));
  }
}

export function removeIfEmpty(folder: string): void {
  try {
    rmdirSync(folder);
  } catch {
    // It does not exist, or has files of another owner.
  }
}

function isOurs(file: string): boolean {
  try {
    return readFileSync(file, 'utf8').includes(MARK);
  } catch {
    return false;
  }
}
