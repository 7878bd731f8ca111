/** The files and the outputs of tools that a report takes from a node. Nothing else is read, and nothing is written there. */
import { readScript } from '../../os/read-script.ts';
import { READ_STATS } from '../tool-output/read-cmap.ts';
import { askScript, readSections, type Answers, type Question } from '../tool-output/sections.ts';
import { gunzipped } from '../intake/gunzip.ts';
import type { LogSource } from '../incidents/nodes/read-nodes.ts';
import { messageOf } from '../result.ts';
import { quote, withValues } from '../shell-word.ts';
import { REMOVED } from '../tool-output/secrets.ts';
import { withoutFullStop } from '../typography.ts';

/** Patterns of the shell, by the words that name them when they are missing. */
const FILES: Readonly<Record<string, string>> = {
  'the Corosync and sbd files':
    '/etc/corosync/corosync.conf /etc/default/corosync /etc/sysconfig/corosync /etc/default/sbd /etc/sysconfig/sbd /etc/default/pve-ha-manager',
  'the system and network files': `/etc/os-release /etc/hostname /etc/hosts /etc/network/interfaces /etc/network/interfaces.d/*
    /etc/systemd/network/*.network /etc/systemd/network/*.link /etc/netplan/*.yaml /etc/sysconfig/network-scripts/ifcfg-* /proc/net/bonding/*`,
};
const TREE = 'the files in /etc/pve';
const TREE_FILES = `corosync.conf .members datacenter.cfg storage.cfg jobs.cfg replication.cfg ha/resources.cfg ha/groups.cfg ha/rules.cfg
  ha/fence.cfg ha/manager_status firewall/cluster.fw local/host.fw local/lrm_status qemu-server/*.conf lxc/*.conf`;

/** A node that lacks a tool, or does not run its daemon, has no such output. */
const TOOLS: Readonly<Record<string, string>> = {
  system: 'uname -a; date; uptime; free -m; grep . /proc/pressure/* 2>/dev/null; :',
  versions: `"$RINGMASTER_ROOT/var/lib/ringmaster/current/ringmaster-agent" version 2>/dev/null | sed 's/^/ringmaster-agent /'
    set -- corosync corosync-qdevice libknet1 pacemaker pcs sbd fence-agents pve-manager pve-cluster pve-ha-manager
    dpkg-query -W "$@" 2>/dev/null; rpm -q "$@" 2>/dev/null; corosync -v 2>/dev/null; :`,
  network: 'ip address && ip -s link && ip route && ip -6 route',
  disks: 'df -h / /var/lib /var/log',
  'corosync-quorumtool': 'pidof corosync >/dev/null || exit 127; corosync-quorumtool -s -i',
  'corosync-cfgtool': 'pidof corosync >/dev/null || exit 127; corosync-cfgtool -s',
  'corosync-cmapctl': `pidof corosync >/dev/null || exit 127; corosync-cmapctl | grep -v '^totem\\.key '; ${READ_STATS}`,
  crm_mon: 'pidof pacemakerd >/dev/null || exit 127; crm_mon --one-shot --inactive --failcounts',
  cibadmin: 'pidof pacemakerd >/dev/null || exit 127; cibadmin --query --scope configuration',
};
/** These are left out while /etc/pve hangs, because each would leave a process that waits there. */
const TREE_TOOLS: Readonly<Record<string, string>> = {
  'pvecm-status': 'pvecm status',
  'ha-manager-status': 'ha-manager status',
  pveversion: 'pveversion --verbose',
};

/** All questions of one script together must end within SCRIPT_MS, also when each of them hangs. */
const QUESTION_S = 7;
const TREE_TOOL_S = 20;
const MAX_FILE_BYTES = 1024 * 1024;

export interface NodeFiles {
  readonly node: string;
  /** By the path below the node's folder. They still have their secrets. */
  readonly files: ReadonlyMap<string, string>;
  /** Sentences on what could not be collected. */
  readonly missing: readonly string[];
}

const PRINT_FILES_SCRIPT = readScript('print-files.sh', import.meta.url);

// shellcheck allow unquoted paths: They are our own patterns.
const printing = (paths: string, mark: string): string =>
  withValues(`set -- ${paths.replace(/\s+/g, ' ')}\n${PRINT_FILES_SCRIPT}`, {
    file_mark: mark,
    max_file_bytes: MAX_FILE_BYTES,
  });

const below = (folder: string, paths: string): string => paths.replace(/\S+/g, `"$$RINGMASTER_ROOT"${folder}$&`);

/** No signal ends a process that waits in a file system. It gets a pipe of its own, so that the script's output can end without it. */
const question = ([name, command]: readonly [string, string]): Question => ({
  name,
  command: `said=$(exec sh -c ${quote(command)} 2>&1); code=$?; printf '%s\\n' "$said"; exit $code`,
});

async function ask(
  { run }: LogSource,
  commands: Readonly<Record<string, string>>,
  mark: string,
  seconds: number,
): Promise<Answers> {
  const script = askScript(Object.entries(commands).map(question), mark, seconds);
  const decoder = new TextDecoder();
  let text = '';
  for await (const chunk of gunzipped(await run(`cd /\n(${script}) 2>/dev/null | gzip -1`)))
    text += decoder.decode(chunk, { stream: true });
  return readSections(text, mark);
}

/** Never rejects. `mark`: a word of letters and digits that no file contains. */
export async function readNodeFiles(source: LogSource, mark: string): Promise<NodeFiles> {
  const { node } = source;
  const files = new Map<string, string>();
  const missing: string[] = [];
  const take = (commands: Readonly<Record<string, string>>, answers: Answers): void => {
    for (const name of Object.keys(commands)) {
      const answer = answers.get(name) ?? { kind: 'cut' };
      const isTool = name in TOOLS || name in TREE_TOOLS;
      const what = isTool ? `the output "${name}"` : name;
      if (answer.kind === 'late' || answer.kind === 'cut') missing.push(`${node} did not return ${what} in time.`);
      if (answer.kind !== 'said') continue;
      if (isTool) files.set(`tools/${name}.out`, answer.text);
      else if (answer.code !== 0) missing.push(`${node} did not return ${what}: ${answer.text.trim()}.`);
      else for (const part of answer.text.split(`\n${mark} file /`).slice(1)) takeFile(part);
    }
  };
  const takeFile = (part: string): void => {
    const [, path = '', text = ''] = /^(.*)\n?([^]*)$/.exec(part) ?? [];
    if (path.split('/').includes('..')) return;
    if (text.includes(`${mark} unreadable`)) return void missing.push(`${node} could not read /${path}.`);
    if (new TextEncoder().encode(text).length >= MAX_FILE_BYTES)
      missing.push(`/${path} on ${node} was truncated to 1 MiB.`);
    files.set(path, withoutNotes(path, text));
  };
  const first = {
    ...Object.fromEntries(Object.entries(FILES).map(([name, paths]) => [name, printing(below('', paths), mark)])),
    ...TOOLS,
    // The kernel caches files, but passes statfs(2) on to pmxcfs.
    [TREE]: `said=$(stat -f "$RINGMASTER_ROOT/etc/pve" 2>&1) || case $said in *'No such file'*) exit 0 ;; *) echo "\${said##*: }"; exit 1 ;; esac
${printing(below('/etc/pve/', TREE_FILES), mark)}`,
  };
  try {
    const answers = await ask(source, first, mark, QUESTION_S);
    take(first, answers);
    if (answers.get(TREE)?.kind === 'said') take(TREE_TOOLS, await ask(source, TREE_TOOLS, mark, TREE_TOOL_S));
    else missing.push(`The tools that read /etc/pve were not run on ${node}, because access to /etc/pve hangs there.`);
  } catch (error) {
    const what = files.size === 0 ? 'its files are' : 'some of its command output is';
    missing.push(
      `${node} is not responding, so ${what} missing: ${withoutFullStop(messageOf(error)) || 'its response is invalid'}.`,
    );
  }
  return { node, files, missing };
}

/** The datacenter keeps its notes in comments, and HA, jobs and storages in options. The lines stay, because messages cite their numbers. */
export function withoutNotes(path: string, text: string): string {
  if (/^etc\/pve\/(?:qemu-server|lxc)\//.test(path)) return withoutFreeText(text);
  if (!/^etc\/pve\/.*\.(?:cfg|fw)$/.test(path)) return text;
  return text
    .replace(/^([ \t]*(?:comment|description|notes-template|consent-text):?)[ \t].*/gm, `$1 ${REMOVED}`)
    .replace(path.endsWith('.fw') ? /#.+/g : /^[ \t]*#.+/gm, `# ${REMOVED}`);
}

/** People keep passwords in the notes of a guest, in its arguments and in its environment, under any name. */
const withoutFreeText = (conf: string): string =>
  conf
    .replace(/^#.*\n?/gm, '')
    .replace(/^((?:description|args|env|sshkeys|lxc\.environment[\w.]*) *[:=]).*/gm, `$1 ${REMOVED}`);
