/** Compares the files of hosts before and after a procedure with the table on the manual's security page. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { MARK_DIRECTORY } from '../../../agent/core/read-host/observation/read-operation-mark.ts';
import type { Host } from '../lab/host.ts';

const PAGE = readFileSync(new URL('../../../agent/manual/security.md', import.meta.url), 'utf8');

/** No procedure under test installs a package, and listing the packages' own directories would take most of the time. */
const LIST_FILES = `list() { find "$@" \\( -type f -o -type l \\) -printf '%p\\t%s %T@ %m %u %l\\n' 2>/dev/null; }
list / -xdev \\( -path /usr/share -o -path /usr/lib -o -path /var/log -o -path /run -o -path /tmp -o -path /etc/pve \\) -prune -o
list /tmp /etc/pve; list /run -path '*ringmaster*'; list /run/tmp.*; exit 0`;

/** The cluster's daemons, systemd and the test's guests write these by themselves. */
const WRITTEN_BY_OTHERS = [
  // pcsd 0.11 keeps the temporary files of its requests: DATE-PID-RANDOM.
  '/tmp/????????-*-*',
  // dpkg-db-backup.timer runs at midnight.
  '/var/backups/dpkg.*',
  '/var/backups/alternatives.tar.*',
  '/var/lib/corosync',
  '/var/lib/pacemaker/pengine',
  '/var/lib/pacemaker/cib',
  '/var/lib/pve-cluster/config.db*',
  '/var/lib/pve-cluster/.pmxcfs.lockfile',
  // pvescheduler writes it every minute.
  '/var/lib/pve-manager/pve-replication-state.json',
  '/var/lib/pmxcfs-stand-in*',
  '/var/lib/rrdcached',
  '/var/lib/systemd',
  '/var/lib/watchdog-device',
  '/etc/pve/.*',
  '/etc/pve/ha/manager_status*',
  '/etc/pve/ha/crm_commands*',
  '/etc/pve/nodes/*/lrm_status*',
];

/** A pattern also covers what is below it. */
const matches = (pattern: string, path: string): boolean =>
  new RegExp(`^${pattern.replaceAll('.', '\\.').replaceAll('*', '[^/]*').replaceAll('?', '.')}(?:/|$)`).test(path);

function readRows(): { procedures: string[]; patterns: string[]; isTemporary: boolean }[] {
  return [...PAGE.matchAll(/^\| ([A-Z][\w, ]+) \| (.+) \| (.+) \|$/gm)].map(
    ([, names = '', files = '', after = '']) => {
      const paths = [...files.matchAll(/`(\/[^`]+)`/g)].map(([, path = '']) => path);
      const patterns = files.includes('`.bak`') ? paths.flatMap((path) => [path, `${path}.bak`]) : paths;
      return { procedures: names.split(', '), patterns, isTemporary: after.endsWith('removes them.') };
    },
  );
}

async function listFiles(hosts: readonly Host[]): Promise<Map<string, string>> {
  const outputs = await Promise.all(
    hosts.map(async (host) => [host.name, await host.runOnConsole(LIST_FILES)] as const),
  );
  return new Map(
    outputs.flatMap(([name, output]) =>
      [...output.matchAll(/^(.+)\t(.*)$/gm)].map(([, path, state = '']) => [`${name}:${path}`, state] as const),
    ),
  );
}

const TIMER_ENDS_S = 120;

/**
 * Fails when `work` leaves a change that the page does not list for `procedure`, or lists as temporary. Without a procedure, nothing
 * may change. Resolves to the changed files.
 */
export async function checkFootprint(
  hosts: readonly Host[],
  procedure: string | null,
  work: () => Promise<unknown>,
): Promise<string[]> {
  const rows = readRows().filter(({ procedures }) => procedures.includes(procedure ?? ''));
  assert.equal(rows.length > 0, procedure !== null, `the page has no row for ${procedure}`);
  const before = await listFiles(hosts);
  await work();
  // Wait for the clean-up: the files of the rollback timer and the operation's mark may outlast the end of `work`.
  const isBusy = `[ -e /var/lib/ringmaster-trial ] || [ -e ${MARK_DIRECTORY}/mark ]`;
  const wait = `for _ in $(seq ${TIMER_ENDS_S}); do ${isBusy} || break; sleep 1; done`;
  await Promise.all(hosts.map((host) => host.runOnConsole(wait)));
  const after = await listFiles(hosts);
  const isIn = (patterns: readonly string[], file: string): boolean =>
    patterns.some((pattern) => matches(pattern, file.slice(file.indexOf(':') + 1)));
  // An app that an earlier test has killed leaves an expired mark, which the next change removes.
  if (procedure !== null)
    for (const file of before.keys()) if (isIn([MARK_DIRECTORY], file) && !after.has(file)) before.delete(file);
  const changed = [...new Set([...before.keys(), ...after.keys()])].filter(
    (file) => before.get(file) !== after.get(file) && !isIn(WRITTEN_BY_OTHERS, file),
  );
  const patternsOf = (isTemporary: boolean): string[] =>
    rows.flatMap((row) => (row.isTemporary === isTemporary ? row.patterns : []));
  const unlisted = changed.filter((file) => !isIn(patternsOf(false), file) || isIn(patternsOf(true), file));
  assert.deepEqual(unlisted, [], `${procedure ?? 'Reading'} has changed files that the security page does not list`);
  return changed;
}
