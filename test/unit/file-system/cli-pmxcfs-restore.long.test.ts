/** `pmxcfs restore --from-cluster`: its warnings about the other nodes, and how to roll it back. */
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { spawnSync } from 'node:child_process';
import { after, describe, test } from 'node:test';
import { Store } from '../../../agent/pmxcfs/store/store.ts';
import { nodeLayout, type NodeLayout } from '../../../agent/os/layout.ts';
import { Tree } from '../../../agent/core/tree/tree.ts';
import { changed } from './mount-store-changes.ts';

const entry = join(import.meta.dirname, '../../../agent/cli/main.ts');
const base = mkdtempSync(join(tmpdir(), 'ringmaster-pmxcfs-restore-'));
after(() => rmSync(base, { recursive: true, force: true }));
let nodes = 0;

/** A node of a cluster whose pmxcfs is stopped, with one file in its database. */
function stoppedNode(): NodeLayout {
  const layout = nodeLayout({ RINGMASTER_ROOT: join(base, String((nodes += 1))), RINGMASTER_HOSTNAME: 'pve1' });
  mkdirSync(dirname(layout.corosyncConf), { recursive: true });
  writeFileSync(layout.corosyncConf, '');
  const store = Store.open(layout.treeState);
  store.commit(changed(new Tree(), [{ kind: 'write', target: 'kept', data: new Uint8Array(3_000), create: true }], 1));
  store.close();
  return layout;
}
function restore(layout: NodeLayout, ...args: readonly string[]): { code: number | null; out: string } {
  const env = { ...process.env, RINGMASTER_ROOT: layout.root, RINGMASTER_HOSTNAME: layout.hostname };
  const { status, stdout } = spawnSync(process.execPath, [entry, 'pmxcfs', 'restore', ...args], {
    encoding: 'utf8',
    env,
  });
  return { code: status, out: stdout };
}
/** The file in the command that rolls back the restore. */
const backTo = (out: string): string | undefined =>
  /To roll back: stop pmxcfs, run `pmxcfs restore (\S+)`/.exec(out)?.[1];
const entriesOf = (layout: NodeLayout): number => {
  const store = Store.open(layout.treeState);
  const { nodes: held } = store.load();
  store.close();
  return held.length;
};

describe('pmxcfs restore --from-cluster', () => {
  test('warns that another node must have the tree, and never to run it on all nodes', () => {
    const { code, out } = restore(stoppedNode(), '--from-cluster');
    assert.equal(code, 0);
    const words = out.replaceAll('\n', ' ');
    assert.match(words, /writable on another node: this command cannot verify that, because pmxcfs is stopped here/);
    assert.match(words, /Until then it accepts no writes/);
    assert.match(words, /Never use --from-cluster on all nodes, or \/etc\/pve will be empty on the whole cluster/);
  });

  test('the command that it prints for rolling back restores the former database', () => {
    const layout = stoppedNode();
    const before = entriesOf(layout);
    const { out } = restore(layout, '--from-cluster');
    assert.notEqual(entriesOf(layout), before);
    const aside = backTo(out);
    assert.ok(aside !== undefined && existsSync(aside), out);
    assert.equal(restore(layout, aside).code, 0);
    assert.equal(entriesOf(layout), before);
  });

  test('a damaged former database is reported, and the backups are offered instead', () => {
    const layout = stoppedNode();
    const file = join(layout.treeState, 'config.db');
    const bytes = readFileSync(file);
    bytes.fill(0xa5, 4096 + 8, 4096 + 900);
    writeFileSync(file, bytes);
    const { code, out } = restore(layout, '--from-cluster');
    assert.equal(code, 0);
    assert.equal(backTo(out), 'BACKUP', out);
    assert.match(out, /^The previous database is damaged\. .*`pmxcfs restore --list` lists the backups/m);
  });

  test('without a former database the backups are offered', () => {
    const layout = stoppedNode();
    rmSync(layout.treeState, { recursive: true });
    const { out } = restore(layout, '--from-cluster');
    assert.match(out, /There was no previous database/);
    assert.equal(backTo(out), 'BACKUP', out);
    assert.doesNotMatch(out, /is damaged/);
  });

  test('--help has the same warning', () => {
    assert.match(restore(stoppedNode(), '--help').out.replaceAll(/\s+/g, ' '), /Never use --from-cluster on all nodes/);
  });
});
