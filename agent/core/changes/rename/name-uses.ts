/**
 * Sorts the lines in which a node's name occurs into those that follow a rename, those that block it, and the rest. Each line is
 * judged by itself, so an edit still applies when somebody has changed other lines of its file. Pure.
 */
import { parseHostsLine, withNames } from '../../conf/hosts-file.ts';
import { renameAliases, type Names, type NodeNames } from '../../conf/renamed-host.ts';

export interface FoundLine {
  /** Absolute. */
  readonly path: string;
  readonly line: string;
}

export interface LineEdit extends FoundLine {
  /** Empty to delete the line. */
  readonly next: string;
}

export interface NameUses {
  readonly edits: readonly LineEdit[];
  /** A sentence for each use that a rename would break. */
  readonly blockers: readonly string[];
  /** Each file that has the name in other places, with excerpts of those lines. A rename leaves them as they are. */
  readonly others: readonly string[];
}

type Replace = (line: string, names: NodeNames) => string;

const escape = (name: string): string => name.replaceAll('.', String.raw`\.`);

/** Replaces the name where these two patterns match the text before and after it. */
const between =
  (before: string, after: string, flags = 'g'): Replace =>
  (line, { from, to }) =>
    line.replace(new RegExp(`(?<=${before})${escape(from)}(?=${after})`, flags), to);

/** An entry of HA may have a priority: `pve1:2`. */
const inOption = (keys: string): Replace => between(String.raw`^\s+(?:${keys})\s(?:.*[\s,;])?`, String.raw`$|[\s,;:]`);
const inProperty = between(String.raw`^[^#]*[\s,]node=`, String.raw`$|[\s,]`);
/** A host name may have a domain. */
const asHost = (before: string): Replace => between(before, String.raw`$|[\s,.]`, 'gi');
const inKeyComment = between(String.raw`\sroot@`, String.raw`(?:\.\S+)?\s*$`);

const inHostsFile: Replace = (line, names) => {
  const entry = parseHostsLine(line);
  return entry === null ? line : withNames(entry, renameAliases(entry, names));
};

const FOLLOWING: readonly (readonly [path: RegExp, replace: Replace])[] = [
  [/^\/etc\/pve\/(?:storage|ha\/groups|ha\/rules)\.cfg$/, inOption('nodes')],
  [/^\/etc\/pve\/jobs\.cfg$/, inOption('node')],
  [/^\/etc\/pve\/replication\.cfg$/, inOption('source|target')],
  [/^\/etc\/pve\/sdn\/zones\.cfg$/, inOption('nodes|exitnodes|exitnodes-primary')],
  [/^\/etc\/pve\/(?:mapping\/\w+|ha\/fence)\.cfg$/, inProperty],
  [/^\/etc\/pve\/vzdump\.cron$/, between(String.raw`^[^#]*\s--node[ =]`, String.raw`$|\s`)],
  [/^\/etc\/pve\/user\.cfg$/, between('^acl:[01]:(?:[^:]*,)?/nodes/', '[:,/]')],
  [/^\/etc\/pve\/notifications\.cfg$/, between(String.raw`^\s+match-field\s+(?:exact:)?hostname=(?:.*,)?`, '$|,')],
  [
    /^\/etc\/pve\/priv\/known_hosts$/,
    (line, names) =>
      between(String.raw`^(?:\S+,)?`, '[ ,]')(line, {
        ...names,
        from: names.from.toLowerCase(),
        to: names.to.toLowerCase(),
      }),
  ],
  [/^(?:\/etc\/pve\/priv\/authorized_keys|\/root\/\.ssh\/id_rsa\.pub)$/, inKeyComment],
  [/^\/etc\/hosts$/, inHostsFile],
  [/^\/etc\/(?:mailname|hostname)$/, asHost('^')],
  [/^\/etc\/postfix\/main\.cf$/, asHost(String.raw`^(?:myhostname|mydestination)\s*=(?:.*[\s,])?`)],
];

function findBlocker({ line, path }: FoundLine, { from }: Names): string | null {
  const has = (before: string, after = String.raw`(?![\w-])`): boolean =>
    new RegExp(`${before}${escape(from)}${after}`).test(line);
  if (path === '/etc/pve/ceph.conf' && has(String.raw`^\s*(?:\[(?:mon|mds|mgr)\.|host\s*=\s*)`))
    return describeCeph(from);
  if (
    /^\/etc\/pve\/sdn\/(?:controllers|fabrics)\.cfg$/.test(path) &&
    has(String.raw`^(?:\s+nodes?\s(?:.*,)?|\w+_node:\s*[\w-]+_)`)
  )
    return `${path} has an SDN controller or fabric for ${from}, whose ID contains the node name. Remove it, and create it again after the rename.`;
  if (path === '/etc/pve/storage.cfg' && has(String.raw`^\s+(?:server|portal|monhost)\s(?:.*[\s,;])?`))
    return `A storage connects to the host name ${from}, which will no longer resolve. Replace it with the IP address in ${path} first.`;
  return null;
}

export const describeCeph = (node: string): string =>
  `${node} runs Ceph services, and Ceph stores their host name in its own maps. Remove the monitors, managers, metadata servers and OSDs from this node first.`;

/** "pve" is a common node name, and also part of many paths and user names. */
const isMention = (line: string, name: string): boolean =>
  !/^\s*#/.test(line) &&
  new RegExp(String.raw`(?<![\w@/.-])${escape(name)}(?![\w-])`).test(line.replace(/^\s+vgname .*/, ''));

const MAX_EXCERPTS = 3;

/** Quotes only the first word of the line and the word with the name. The rest may be a secret, and plans are logged. */
function excerptOf(line: string, name: string): string {
  const words = line.trim().split(/\s+/);
  const index = words.findIndex((word) => isMention(word.replace(/^#+/, ''), name));
  return `"${(index < 2 ? words.slice(0, index + 1) : [words[0], '…', words[index]]).join(' ')}"`;
}

function describeMentions([path, found]: readonly [string, ReadonlySet<string>]): string {
  const more = found.size > MAX_EXCERPTS ? ` and ${found.size - MAX_EXCERPTS} more` : '';
  return `${path} (${[...found].slice(0, MAX_EXCERPTS).join(', ')}${more})`;
}

export function sortUses(found: readonly FoundLine[], names: NodeNames): NameUses {
  const edits: LineEdit[] = [];
  const blockers = new Set<string>();
  const others = new Map<string, Set<string>>();
  for (const use of found) {
    const { line, path } = use;
    const next = FOLLOWING.find(([pattern]) => pattern.test(path))?.[1](line, names) ?? line;
    const blocker = findBlocker(use, names);
    if (blocker !== null) blockers.add(blocker);
    else if (next !== line) edits.push({ path, line, next });
    else if (isMention(line, names.from)) others.getOrInsert(path, new Set<string>()).add(excerptOf(line, names.from));
  }
  return { edits, blockers: [...blockers], others: [...others].map(describeMentions) };
}

/** Reads the output of `grep --with-filename`. */
export const readFoundLines = (output: string): FoundLine[] =>
  output.split('\n').flatMap((printed) => {
    const [, path, line = ''] = /^(\/[^:]+):(.*)$/s.exec(printed) ?? [];
    return path === undefined ? [] : { path, line };
  });

/** The input of `apply_edits` in the node scripts. */
export const formatEdits = (edits: readonly LineEdit[]): string =>
  edits.map(({ line, next, path }) => `${path}\n${line}\n${next}\n`).join('');
