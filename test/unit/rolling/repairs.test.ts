/** Runs the scripts with which a run lists Ceph's daemons, and with which its buttons start a daemon and repeat a replication. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { ok } from '../../../agent/core/result.ts';
import { repair } from '../../../agent/core/rolling/repairs.ts';
import type { Run } from '../../../agent/core/rolling/run.ts';
import { askByShell, type Shells } from '../../../agent/core/rolling/scripts.ts';
import { readStoredRun } from '../../../agent/core/rolling/stored.ts';
import { CephNode, osdDump, uuidOf } from '../ceph/ceph-node.ts';

const NOTES_CALL = '#!/bin/sh\necho "${0##*/} $*" >> "$RINGMASTER_ROOT/calls"\n';

const shellsOf = (...nodes: CephNode[]): Shells => ({
  nodes: nodes.map((_, index) => `pve${index + 1}`),
  isProxmox: true,
  run: (name, script) => (nodes[Number(name.slice(3)) - 1] ?? assert.fail(name)).shell(script),
});

function pausedFor(...faults: string[]): Run {
  const read = readStoredRun(
    readFileSync(new URL('../../fixtures/formats/rolling-1/rolling.json', import.meta.url), 'utf8'),
  );
  const run = read.ok ? read.value : assert.fail(read.error);
  return { ...run, pause: run.pause && { ...run.pause, faults } };
}

test('a node with an OSD lists the managers and metadata servers of all nodes', async (context) => {
  const node = new CephNode(context).withDaemons(0).answer('osd dump', osdDump({ 1: { up: 0 } }));
  node.answer('mgr dump', { active_name: 'b', standbys: [{ name: 'c' }] });
  const info = { gid_7: { name: 'b', state: 'up:replay' } };
  node.answer('fs dump', { standbys: [{ name: 'c', state: 'up:standby' }], filesystems: [{ mdsmap: { info } }] });
  const up = (name: string) => askByShell(shellsOf(node, new CephNode(context)), { kind: 'ceph-daemons', node: name });
  assert.deepEqual(await up('pve1'), ok('mon.a mon.b mon.c osd.0 osd.2 mgr.b mgr.c mds.c mds.b'.split(' ')));
  assert.deepEqual(await up('pve2'), ok(null));
});

test('a daemon starts on the node that has it, by the unit of the packages or of cephadm', async (context) => {
  const other = new CephNode(context).withDaemons(0).write('bin/systemctl', NOTES_CALL);
  const own = new CephNode(context).withDaemons(1).write('bin/systemctl', NOTES_CALL);
  own.write(`var/lib/ceph/${uuidOf(9)}/mgr.b/config`, '');
  const run = pausedFor('ceph:osd.1', 'ceph:mgr.b');
  const started = (): string[] => [...other.calls(), ...own.calls()].filter((line) => line.startsWith('systemctl'));
  assert.equal(await repair(shellsOf(other, own), run, 'ceph:osd.1'), 'pve2 has started osd.1.');
  assert.deepEqual(started(), ['systemctl reset-failed ceph-osd@1.service', 'systemctl start ceph-osd@1.service']);
  await repair(shellsOf(own), run, 'ceph:mgr.b');
  assert.equal(started()[1], `systemctl start ceph-${uuidOf(9)}@mgr.b.service`);
  await assert.rejects(repair(shellsOf(other), run, 'ceph:osd.1'), /osd\.1 was not found on any connected node/);
  await assert.rejects(repair(shellsOf(other), run, 'ceph:osd.0'), /no longer waiting for this/);
  own.write('bin/systemctl', '#!/bin/sh\necho Job failed >&2; exit 1\n');
  await assert.rejects(repair(shellsOf(own), run, 'ceph:osd.1'), /pve1: [^]*Job failed/);
  assert.deepEqual(started(), []);
});

test('a replication is repeated on its source', async (context) => {
  const nodes = [1, 2].map(() =>
    new CephNode(context)
      .write('bin/pvesr', NOTES_CALL)
      .write('etc/pve/replication.cfg', 'local: 200-3\n\ttarget pve1\n'),
  );
  nodes[1]?.write('var/lib/pve-manager/pve-replication-state.json', '{"200":{"local/pve1":{"fail_count":1}}}');
  assert.match(
    await repair(shellsOf(...nodes), pausedFor('replica:200-3'), 'replica:200-3'),
    /^pve2 will run the job 200-3 again/,
  );
  assert.deepEqual(
    nodes.map((node) => node.calls()),
    [[], ['pvesr schedule-now 200-3']],
  );
});
