/** Runs the commands of pvecm on a stored node with --json, and lists the fields of what they print. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { StoredNode } from './stored-node.ts';

export interface ListedDocument {
  readonly exitCode: number | null;
  /** The type of each value, by its path: `members[].name`. */
  readonly fields: Readonly<Record<string, string>>;
}

/** The order matters: some commands need what earlier ones did. `FILE` is a new version of corosync.conf. */
const COMMANDS = [
  'status',
  'nodes',
  'link status',
  'qdevice status',
  'removed',
  'set-aside list',
  'rolling status',
  'metrics status',
  'expected 1 --dry-run',
  'expected 1',
  'history',
  'history storage.cfg',
  'history --show cd93fc7cff',
  'history --restore cd93fc7cff',
  'conf history',
  'conf check FILE',
  'conf diff',
  'conf diff FILE',
  'conf apply FILE --yes',
  'conf revert 3 --yes --confirm-within 60',
  'conf revert',
  'addnode pve2 --link0 127.85.185.2 --dry-run',
  'rename-node pve1 pve8 --dry-run',
  'rename-cluster other --dry-run',
  'keygen KEY',
  'rekey',
  'log',
] as const;

export function listDocuments(node: StoredNode): Record<string, ListedDocument> {
  const place = (name: string): string => join(node.root, name);
  const conf = readFileSync(place('etc/corosync/corosync.conf'), 'utf8');
  writeFileSync(place('FILE'), conf.replace(/token: \d+/, 'token: 4100'));
  return Object.fromEntries(
    COMMANDS.map((line) => {
      const words = line.split(' ').map((word) => (/^[A-Z]+$/.test(word) ? place(word) : word));
      const { code, out } = node.run('pvecm', ...words, '--json');
      return [line, { exitCode: code, fields: fieldsIn(out) }];
    }),
  );
}

/** Lists no field when the output is no document. */
function fieldsIn(output: string): Record<string, string> {
  try {
    return fieldsOf(JSON.parse(output));
  } catch {
    return {};
  }
}

function fieldsOf(value: unknown, path = ''): Record<string, string> {
  if (Array.isArray(value)) {
    const items = value.map((one: unknown) => fieldsOf(one, `${path}[]`));
    return Object.assign({ [path]: 'array' }, ...items) as Record<string, string>;
  }
  if (typeof value !== 'object' || value === null) return { [path]: value === null ? 'null' : typeof value };
  const inner = Object.entries(value).map(([name, one]) => fieldsOf(one, path === '' ? name : `${path}.${name}`));
  return Object.assign({}, ...inner) as Record<string, string>;
}

/** Returns a sentence for each field or exit code that is missing or changed. */
export function brokenPromises(
  promised: Readonly<Record<string, ListedDocument>>,
  present: Readonly<Record<string, ListedDocument>>,
): string[] {
  return Object.entries(promised).flatMap(([line, { exitCode, fields }]) => {
    const now = present[line];
    const command = `pvecm ${line} --json`;
    if (now === undefined) return [`"${command}" is no longer tried.`];
    if (now.exitCode !== exitCode) return [`"${command}" ended with ${exitCode}, and now with ${now.exitCode}.`];
    return Object.entries(fields).flatMap(([path, type]) => {
      const found = now.fields[path];
      // A value that was null may now be an object, whose fields have paths of their own.
      if (type === 'null' && Object.keys(now.fields).some((one) => one.startsWith(path))) return [];
      if (found === undefined) return [`"${command}" no longer prints ${path}.`];
      return found === type ? [] : [`"${command}" printed ${path} as ${type}, and now as ${found}.`];
    });
  });
}
