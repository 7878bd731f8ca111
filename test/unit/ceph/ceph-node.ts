/**
 * A node in a folder, on which the real scripts run. Its `ceph` prints answers in the form of Ceph's source: the functions that
 * agent/core/ceph/maps.ts names, and DaemonServer.cc for "osd ok-to-stop". node/ceph runs the same scripts against the real Ceph.
 */
import { execFile } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import type { TestContext } from 'node:test';
import { promisify } from 'node:util';
import type { RootShell } from '../../../agent/core/ceph/script.ts';

/** It answers with the file that the first two words name. The first line of that file is its exit code. */
const CEPH = `#!/bin/sh
shift 4
echo "$*" >> "$RINGMASTER_ROOT/calls"
file=$RINGMASTER_ROOT/answers/$(echo $1 $2)
[ -f "$file" ] || exit 0
{ read -r code; cat; } < "$file"
[ "$code" != hang ] || exec sleep 30
exit "$code"
`;

export const uuidOf = (osd: number): string => `${osd}a1f6c1e-5d0b-4f43-9d55-0c1f4c7e2b10`;

/** Three OSDs, which came up in the epochs 10, 11 and 12, and a pool of two groups. */
export const osdDump = (changes: Readonly<Record<number, object>> = {}, more: object = {}) => ({
  flags: 'sortbitwise,recovery_deletes,purged_snapdirs,pglog_hardlimit',
  pools: [{ pool: 1, pg_num: 2 }],
  osds: [0, 1, 2].map((osd) => ({
    osd,
    uuid: uuidOf(osd),
    up: 1,
    in: 1,
    up_from: 10 + osd,
    state: ['exists', 'up'],
    ...changes[osd],
  })),
  crush_node_flags: {},
  device_class_flags: {},
  ...more,
});

export const quorumStatus = (quorum = ['a', 'b', 'c']) => ({
  quorum_names: quorum,
  monmap: { mons: ['a', 'b', 'c'].map((name, rank) => ({ rank, name })) },
});

/** `more` changes the second group. */
export const pgList = (more: object = {}, isReady = true) => ({
  pg_ready: isReady,
  pg_stats: [{}, more].map((own, index) => ({
    pgid: `1.${index}`,
    reported_epoch: 20,
    state: 'active+clean',
    up: [0, 1, 2],
    acting: [0, 1, 2],
    acting_primary: 0,
    ...own,
  })),
});

/** `hosts`: the OSDs of each host. */
export const osdTree = (hosts: Readonly<Record<string, readonly number[]>> = { h0: [0], h1: [1], h2: [2] }) => ({
  nodes: [
    { id: -1, name: 'default', type: 'root', children: Object.keys(hosts).map((_, index) => -2 - index) },
    ...Object.entries(hosts).map(([name, children], index) => ({ id: -2 - index, name, type: 'host', children })),
    ...[0, 1, 2].map((id) => ({ id, device_class: 'ssd', name: `osd.${id}`, type: 'osd' })),
  ],
  stray: [],
});

export class CephNode {
  readonly root = mkdtempSync(join(tmpdir(), 'ringmaster-ceph-'));
  readonly #context: TestContext;

  /** A client of a healthy Ceph. */
  constructor(context: TestContext) {
    this.#context = context;
    context.after(() => rmSync(this.root, { recursive: true }));
    this.write('bin/ceph', CEPH).write('etc/ceph/ceph.conf', '[global]\n');
    this.answer('quorum_status', quorumStatus()).answer('osd dump', osdDump()).answer('pg ls', pgList());
    this.answer('osd tree', osdTree()).answer('config-key dump', {}).answer('health', { checks: {} });
  }

  readonly shell: RootShell = async (script) => {
    const env = { PATH: `${this.root}/bin:/usr/bin:/bin`, RINGMASTER_ROOT: this.root };
    return (await promisify(execFile)('sh', ['-c', script], { env })).stdout;
  };

  write(path: string, text: string): this {
    mkdirSync(dirname(join(this.root, path)), { recursive: true });
    writeFileSync(join(this.root, path), text, { mode: 0o755 });
    return this;
  }

  link(path: string): this {
    mkdirSync(dirname(join(this.root, path)), { recursive: true });
    symlinkSync(join(this.root, 'nowhere'), join(this.root, path));
    return this;
  }

  async socket(name: string): Promise<void> {
    mkdirSync(join(this.root, 'run/ceph'), { recursive: true });
    const server = createServer();
    await new Promise<void>((resolve) => server.listen(join(this.root, 'run/ceph', name), resolve));
    this.#context.after(() => void server.close());
  }

  /** Gives it the folders of OSD N and of the Nth monitor. */
  withDaemons(osd: number): this {
    this.write(`var/lib/ceph/mon/ceph-${'abc'[osd]}/kv_backend`, 'rocksdb\n');
    return this.write(`var/lib/ceph/osd/ceph-${osd}/fsid`, `${uuidOf(osd)}\n`);
  }

  answer(command: string, output: object | string, code: number | 'hang' = 0): this {
    const text = typeof output === 'string' ? output : JSON.stringify(output);
    return this.write(`answers/${command}`, `${code}\n\n${text}\n`);
  }

  /** The calls of `ceph` since the last look. */
  calls(): string[] {
    const file = join(this.root, 'calls');
    const lines = existsSync(file) ? readFileSync(file, 'utf8').trimEnd().split('\n') : [];
    rmSync(file, { force: true });
    return lines;
  }
}
