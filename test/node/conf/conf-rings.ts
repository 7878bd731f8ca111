/**
 * Records how real Corosync behaves with files that stop a cluster: three nodes in namespaces start with the same file.
 * `corosync -t` accepts most of these files. Run it as root, after a change of conf-ring-files.ts:
 *   node test/node/conf/conf-rings.ts > test/fixtures/corosync-rings.jsonl
 */
import { execFileSync, spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { closeSync, mkdirSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { NODES, ringFiles } from './conf-ring-files.ts';

/** Three nodes form a ring on knet in 2.7 s (measured); a busy machine needs longer. */
const PATIENCE_MS = 15_000;
const POLL_MS = 300;

const id = `rmc${process.pid}`;
const home = mkdtempSync(join(tmpdir(), 'ringmaster-rings-'));
const space = (node: number): string => `${id}-${node}`;
const folder = (node: number): string => join(home, String(node));
const ip = (...args: string[]): void => void execFileSync('ip', args);

interface Outcome {
  readonly verdict: 'ring' | 'no-ring' | 'no-quorum' | 'exits' | 'crash';
  /** The messages of the nodes, without repetitions. */
  readonly reason: string;
}

function makeNodes(): void {
  ip('netns', 'add', space(0));
  for (const bridge of ['net0', 'net1']) {
    ip('-n', space(0), 'link', 'add', bridge, 'type', 'bridge', 'forward_delay', '0', 'mcast_snooping', '0');
    ip('-n', space(0), 'link', 'set', bridge, 'up');
  }
  for (const node of NODES) {
    ip('netns', 'add', space(node));
    ip('-n', space(node), 'link', 'set', 'lo', 'up');
    for (const [index, bridge] of ['net0', 'net1'].entries()) {
      const near = `${bridge}-${node}`;
      const far = ['type', 'veth', 'peer', 'name', `eth${index}`, 'netns', space(node)];
      ip('-n', space(0), 'link', 'add', near, ...far);
      ip('-n', space(0), 'link', 'set', near, 'master', bridge, 'up');
      ip('-n', space(node), 'address', 'add', `10.${99 - index}.0.${node}/24`, 'dev', `eth${index}`);
      ip('-n', space(node), 'link', 'set', `eth${index}`, 'up');
    }
  }
}

function start(node: number, text: string): ChildProcess {
  const at = folder(node);
  rmSync(at, { recursive: true, force: true });
  for (const part of ['etc/folder', 'lib']) mkdirSync(join(at, part), { recursive: true });
  writeFileSync(join(at, 'etc/corosync.conf'), text);
  writeFileSync(join(at, 'etc/authkey'), Buffer.alloc(256, 7));
  writeFileSync(join(at, 'etc/shortkey'), Buffer.alloc(64, 7));
  writeFileSync(join(at, 'hosts'), '127.0.0.1 localhost\n');
  writeFileSync(join(at, 'resolv.conf'), '');
  const script = [
    'mount --bind "$0/etc" /etc/corosync',
    'mount --bind "$0/hosts" /etc/hosts',
    'mount --bind "$0/resolv.conf" /etc/resolv.conf',
    'mkdir -p /var/lib/corosync && mount --bind "$0/lib" /var/lib/corosync',
    'mount -t tmpfs none /dev/shm',
    'mount -t tmpfs none /run',
    `hostname n${node}`,
    'ulimit -c 0',
    'exec corosync -f',
  ].join(' && ');
  const log = openSync(join(at, 'output'), 'a');
  const inside = ['unshare', '--mount', '--uts', '--ipc', '--propagation', 'private', 'sh', '-c', script, at];
  const child = spawn('nsenter', [`--net=/run/netns/${space(node)}`, ...inside], { stdio: ['ignore', log, log] });
  closeSync(log);
  return child;
}

const isOver = ({ exitCode, signalCode }: ChildProcess): boolean => exitCode !== null || signalCode !== null;

/** The number of members that this node sees, and whether it has quorum. */
function look({ pid }: ChildProcess): { members: number; quorate: boolean } {
  const inside = ['--mount', '--net', '--ipc', '--uts', '--target', String(pid), 'corosync-quorumtool', '-s', '-i'];
  const { stdout } = spawnSync('nsenter', inside, { encoding: 'utf8', timeout: 3000 });
  return { members: Number(/^Nodes: +(\d+)/m.exec(stdout)?.[1] ?? 0), quorate: /^Quorate: +Yes/m.test(stdout) };
}

/** The last error in a node's output. */
function complaint(node: number): string {
  const lines = readFileSync(join(folder(node), 'output'), 'utf8').split('\n');
  const found = lines.findLast(
    (line) => /error|crit|alert|assert|emerg/i.test(line) && !/exiting with status/.test(line),
  );
  return (found ?? '').replace(/^.*\] */, '').slice(0, 200);
}

async function outcomeOf(text: string): Promise<Outcome> {
  const children = NODES.map((node) => start(node, text));
  const until = performance.now() + PATIENCE_MS;
  let seen: { members: number; quorate: boolean }[] = [];
  while (performance.now() < until) {
    await sleep(POLL_MS);
    if (children.every(isOver)) break;
    seen = children.map((child) => (isOver(child) ? { members: 0, quorate: false } : look(child)));
    if (seen.every(({ members, quorate }) => members === NODES.length && quorate)) break;
  }
  const ends = children.map(({ exitCode, signalCode }) => signalCode ?? exitCode);
  for (const child of children) {
    if (isOver(child)) continue;
    const ended = new Promise((resolve) => child.once('exit', resolve));
    child.kill('SIGKILL');
    await ended;
  }
  const words = [...new Set(NODES.map(complaint))].filter((one) => one !== '').join(' | ');
  const state = ends.map((end, index) => end ?? `${seen[index]?.members ?? 0}${seen[index]?.quorate ? 'Q' : ''}`);
  const reason = `${state.join(' ')} ${words}`.trim();
  if (ends.some((end) => end === 'SIGABRT' || end === 'SIGSEGV' || (typeof end === 'number' && end > 128)))
    return { verdict: 'crash', reason };
  if (ends.some((end) => end !== null)) return { verdict: 'exits', reason };
  if (seen.some(({ members }) => members !== NODES.length)) return { verdict: 'no-ring', reason };
  return { verdict: seen.every(({ quorate }) => quorate) ? 'ring' : 'no-quorum', reason };
}

try {
  makeNodes();
  const only = process.argv.slice(2);
  for (const { rule, text } of ringFiles()) {
    if (only.length > 0 && !only.some((word) => rule.startsWith(word))) continue;
    process.stdout.write(`${JSON.stringify({ rule, ...(await outcomeOf(text)) })}\n`);
  }
} finally {
  for (const node of [0, ...NODES]) spawnSync('ip', ['netns', 'delete', space(node)]);
  rmSync(home, { recursive: true, force: true });
}
