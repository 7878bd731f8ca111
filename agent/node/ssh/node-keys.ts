/**
 * The keys with which the nodes of a cluster trust each other's SSH. As with Proxmox VE they are in /etc/pve/priv:
 * authorized_keys has the keys that log in as root, known_hosts the keys of the SSH servers. Administrators may add lines
 * of their own to both files.
 */
import { createHash } from 'node:crypto';
import type { EngineNode } from '../../core/engine/settings.ts';
import { errnoOf } from '../../core/tree/file-calls.ts';
import type { SshKeys, TreeAccess } from '../node.ts';
import { makeFolder } from '../tree/tree-files.ts';

export const LOGINS = 'priv/authorized_keys';
export const HOSTS = 'priv/known_hosts';

export interface NodePlace {
  readonly name: string;
  /** On all links. */
  readonly addresses: readonly string[];
}

/** Enters the node's keys, in place of those that it had before. Resolves to false when they were there. */
export async function publishNodeKeys(tree: TreeAccess, node: NodePlace, keys: SshKeys): Promise<boolean> {
  await makeFolder(tree, 'priv');
  const owner = ownerOf(node);
  const places = [...new Set([node.name, ...node.addresses])].join(',');
  const hosts = keys.hosts.map((key) => `${places} ${key} ${owner}`);
  let changed = false;
  for (const [path, rule, lines] of [
    [LOGINS, withoutLogin(node), [`${keys.login} ${owner}`]],
    [HOSTS, withoutHost(node), hosts],
  ] as const) {
    const before = await edit(tree, path, (text) => replaceLines(text, rule, lines));
    if (replaceLines(before, rule, lines) !== before) changed = true;
  }
  return changed;
}

/**
 * Removes the keys of one node, and no others: it can no longer log in at the rest of the cluster, and its name and
 * addresses may get another host key. Resolves to a description of each removed key. Needs quorum.
 */
export async function forgetNodeKeys(tree: TreeAccess, node: NodePlace): Promise<string[]> {
  const removed: string[] = [];
  for (const [path, rule] of [
    [LOGINS, withoutLogin(node)],
    [HOSTS, withoutHost(node)],
  ] as const) {
    const before = await edit(tree, path, (text) => replaceLines(text, rule, []));
    const gone = linesOf(before).filter((line) => rule(line) !== line);
    removed.push(...gone.map((line) => `/etc/pve/${path}: ${describe(line)}`));
  }
  return removed;
}

/** Keeps this node from logging in as root. Its host keys stay known. */
export const forgetLogin = async (tree: TreeAccess, name: string): Promise<void> =>
  void (await edit(tree, LOGINS, (text) => replaceLines(text, withoutLogin({ name, addresses: [] }), [])));

/** After nodes got other names or addresses, the lines of their keys name the new ones. May be repeated. */
export async function renameNodeKeys(tree: TreeAccess, before: readonly EngineNode[], after: readonly EngineNode[]) {
  for (const old of before) {
    const now = after.find(({ nodeId }) => nodeId === old.nodeId);
    const from = placeOf(old);
    const to = now === undefined ? null : placeOf(now);
    if (from === null || to === null || JSON.stringify(from) === JSON.stringify(to)) continue;
    const places = new Set([from.name, ...from.addresses]);
    const renamed = (line: string): string => line.trimEnd().slice(0, -ownerOf(from).length) + ownerOf(to);
    const moved = (line: string): string => {
      const [hosts = '', ...rest] = renamed(line).split(' ');
      const others = hosts.split(',').filter((host) => !places.has(host));
      return [[...new Set([to.name, ...to.addresses, ...others])].join(','), ...rest].join(' ');
    };
    for (const [path, change] of [
      [LOGINS, renamed],
      [HOSTS, moved],
    ] as const)
      await edit(tree, path, (text) =>
        text
          .split('\n')
          .map((line) => (isOwnedBy(line, from) ? change(line) : line))
          .join('\n'),
      );
  }
}

const placeOf = ({ name, addresses }: EngineNode): NodePlace | null =>
  name === null ? null : { name, addresses: addresses.map(({ address }) => address) };

/** The rest of a line without the node; null when the whole line is the node's. */
type Rule = (line: string) => string | null;

/** The comment of the node's own lines. ssh-keygen(1) uses the same one. */
const ownerOf = ({ name }: NodePlace): string => `root@${name}`;
const isOwnedBy = (line: string, node: NodePlace): boolean =>
  !line.startsWith('#') && line.trimEnd().endsWith(` ${ownerOf(node)}`);

const withoutLogin =
  (node: NodePlace): Rule =>
  (line) =>
    isOwnedBy(line, node) ? null : line;

/** A line of an administrator may name other hosts too: those stay (sshd(8), SSH_KNOWN_HOSTS FILE FORMAT). */
function withoutHost(node: NodePlace): Rule {
  const places = new Set([node.name, ...node.addresses]);
  return (line) => {
    if (isOwnedBy(line, node)) return null;
    const [hosts = '', ...rest] = line.split(' ');
    if (hosts.startsWith('#') || hosts.startsWith('@')) return line;
    const others = hosts.split(',').filter((host) => !places.has(host));
    if (others.length === hosts.split(',').length) return line;
    return others.length === 0 ? null : [others.join(','), ...rest].join(' ');
  };
}

const linesOf = (text: string): string[] => text.split('\n').filter((line) => line !== '');

/** Applies the rule to every line and adds `lines` at the end. Returns the same text when all of them are there already. */
function replaceLines(text: string, rule: Rule, lines: readonly string[]): string {
  const present = text.split('\n');
  const owned = present.filter((line) => line !== '' && rule(line) !== line);
  if (owned.join('\n') === lines.join('\n')) return text;
  const kept = present.flatMap((line) => (line === '' ? line : (rule(line) ?? []))).join('\n');
  const gap = kept === '' || kept.endsWith('\n') ? '' : '\n';
  return lines.length === 0 ? kept : `${kept}${gap}${lines.join('\n')}\n`;
}

/** Names a key by its fingerprint, as ssh-keygen -l does. */
function describe(line: string): string {
  const [, type = 'key', key = '', comment = ''] = /(\S+) (AAAA\S+) ?(.*)$/.exec(line) ?? [];
  const digest = createHash('sha256').update(Buffer.from(key, 'base64')).digest('base64').replace(/=+$/, '');
  return `${type} SHA256:${digest} ${comment}`.trimEnd();
}

/** Comments may be in any encoding: latin1 keeps every byte. */
const decode = (base64: string): string => Buffer.from(base64, 'base64').toString('latin1');
const encode = (text: string): string => Buffer.from(text, 'latin1').toString('base64');

const MAX_ATTEMPTS = 20;

/** Changes a file while other nodes change it too. Resolves to the text before. */
async function edit(tree: TreeAccess, path: string, change: (text: string) => string): Promise<string> {
  for (let attempt = 1; ; attempt += 1) {
    const contents = await tree.read(path).catch((error: unknown) => {
      if (errnoOf(error) !== 'ENOENT') throw error;
      return null;
    });
    const before = contents === null ? '' : decode(contents);
    const after = change(before);
    if (after === before) return before;
    try {
      if (await tree.changeIf([{ path, contents }], { path, contents: encode(after) })) return before;
    } catch (error) {
      // EIO: the ring changed before the answer came. The next look at the file tells whether it was written.
      if (errnoOf(error) !== 'EIO') throw error;
    }
    if (attempt === MAX_ATTEMPTS) throw new Error(`/etc/pve/${path} is repeatedly being changed by other processes`);
  }
}
