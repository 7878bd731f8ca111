/**
 * `npm run bench -- sizes`: measures what takes longer in a larger cluster, at the usual size and at ten times that, beside
 * `corosync -t` with the same files. A ratio well above 10 means that the time grows faster than the input.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { diagnose, format, mergeConf, newConf, plannedChanges } from '../../agent/core/conf/index.ts';
import { latest, matching, type Task } from '../../agent/core/task-log/task.ts';
import { find } from '../../renderer/features/palette/match.ts';

const RUNS = 7;
const NODES = 32;
const TASKS = 1_000;
const PATHS = 1_000;

const conf = (nodes: number): string =>
  newConf({
    clusterName: 'bench',
    transport: 'knet',
    secauth: 'off',
    nodes: Array.from({ length: nodes }, (_, index) => ({
      nodeId: index + 1,
      // One node needs the name of this host, because Corosync looks for it in the file.
      name: index === 0 ? hostname() : `node${index + 1}`,
      votes: 1,
      addresses: [0, 1].map((link) => ({ link, address: `10.${44 + link}.${index >> 8}.${index & 255}` })),
    })),
  });

const tasks = (count: number): Task[] =>
  Array.from({ length: count }, (_, index) => ({
    format: 1,
    id: `${index}`,
    kind: 'join',
    title: `Join with pve${index}`,
    by: 'ann@laptop',
    from: null,
    node: 'pve1',
    startedMs: index,
    endedMs: index + 1,
    outcome: 'done',
    detail: '',
  }));

const paths = (count: number): { text: string }[] =>
  Array.from({ length: count }, (_, index) => ({ text: `nodes/pve${index % NODES}/qemu-server/${100 + index}.conf` }));

/** The fastest of several runs, in milliseconds. */
function fastest(work: (run: number) => unknown): number {
  const times = Array.from({ length: RUNS }, (_, run) => {
    const begun = performance.now();
    work(run);
    return performance.now() - begun;
  });
  return Math.min(...times);
}

/** Changes the text for each run, because the same text is parsed only once. */
const edited = (text: string, run: number): string => text.replace('version: 2', `version: 2\n  token: ${2000 + run}`);

function line(what: string, size: number, measure: (size: number) => number): void {
  const usual = measure(size);
  const large = measure(10 * size);
  const ratio = (large / usual).toFixed(1);
  const times = `${usual.toFixed(1).padStart(8)} ms ${large.toFixed(1).padStart(8)} ms   ratio ${ratio.padStart(5)}`;
  console.log(`  ${`${what} (${size}, ${10 * size})`.padEnd(50)} ${times}`);
}

export async function benchSizes(): Promise<void> {
  line('check corosync.conf: nodes', NODES, (size) => {
    const text = conf(size);
    return fastest((run) => diagnose(edited(text, run)));
  });
  peer();
  line('tell what an edit changes: nodes', NODES, (size) => {
    const text = conf(size);
    return fastest((run) => plannedChanges(text, edited(text, run)));
  });
  line('merge two edits: nodes', NODES, (size) => {
    const text = conf(size);
    const other = text.replace(/quorum_votes: 1(?![\s\S]*quorum_votes: 1)/, 'quorum_votes: 2');
    return fastest((run) => mergeConf(text, edited(text, run), other));
  });
  line('format corosync.conf: nodes', NODES, (size) => {
    const text = conf(size);
    return fastest((run) => format(edited(text, run)));
  });
  line('search the log: tasks', TASKS, (size) => {
    const all = tasks(size);
    return fastest(() => matching(latest(all), { text: 'ann pve7', most: 100 }));
  });
  line('palette, its first search: paths', PATHS, (size) => fastest(() => find('st', paths(size))));
  // All paths match the first query, few the second, and none the third, which is also searched with a letter left out.
  for (const query of ['qemu', 'pve7 711', 'maintenance'])
    line(`palette, "${query}": paths`, PATHS, (size) => {
      const all = paths(size);
      return fastest(() => find(query, all));
    });
}

function peer(): void {
  if (!existsSync('/usr/sbin/corosync'))
    return console.log("  not compared: Debian's package corosync is not installed");
  const directory = mkdtempSync(join(tmpdir(), 'ringmaster-bench-'));
  const file = join(directory, 'corosync.conf');
  line('corosync -t of the same file: nodes', NODES, (size) => {
    writeFileSync(file, conf(size));
    return fastest(() => spawnSync('/usr/sbin/corosync', ['-t', '-c', file]));
  });
  rmSync(directory, { recursive: true, force: true });
}
