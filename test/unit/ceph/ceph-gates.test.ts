/** Tests which daemons of Ceph a node has, whether they may stop, and whether they are back. */
import assert from 'node:assert/strict';
import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { cephIsBack, cephMayStop } from '../../../agent/core/ceph/gates.ts';
import type { CephAnswer } from '../../../agent/core/ceph/script.ts';
import { CephNode, osdDump, pgList, quorumStatus, uuidOf } from './ceph-node.ts';

const words = async (asked: Promise<CephAnswer>): Promise<string> => {
  const answer = await asked;
  return 'reason' in answer ? `${answer.kind}: ${answer.reason}` : answer.kind;
};
const stopped = (node: CephNode): string[] => node.calls().filter((line) => line.includes('ok-to-stop'));
const CALM = { flags: [], errors: [] };
const DOWN = { up: 0, state: ['exists'] };

test('a client and the leftovers of a purged Ceph are no daemons, and Ceph is not called for them', async (context) => {
  const node = new CephNode(context);
  mkdirSync(join(node.root, 'var/lib/ceph/osd/ceph-0'), { recursive: true });
  await node.socket('ceph-client.admin.7.asok');
  assert.equal(await words(cephMayStop(node.shell)), 'none');
  rmSync(join(node.withDaemons(0).root, 'etc/ceph/ceph.conf'));
  assert.equal(await words(cephIsBack(node.shell)), 'none');
  assert.deepEqual(node.calls(), []);
});

test('a daemon counts by its folder, its unit or its socket, and the UUID says whose an OSD is', async (context) => {
  const node = new CephNode(context).write('var/lib/ceph/osd/ceph-0/fsid', uuidOf(7));
  node.write('var/lib/ceph/mon/ceph-a.old/kv_backend', '');
  assert.equal(await words(cephMayStop(node.shell)), 'none');
  rmSync(join(node.root, 'etc/ceph/ceph.conf'));
  node
    .link('etc/ceph/ceph.conf')
    .link(`etc/systemd/system/multi-user.target.wants/ceph-volume@lvm-1-${uuidOf(1)}.service`);
  node.write(`var/lib/ceph/${uuidOf(9)}/mon.b/config`, '');
  node.answer('pg ls', { pg_ready: true }).answer('osd dump', osdDump({ 1: DOWN }, { pools: [] }));
  await node.socket('ceph-osd.2.asok');
  assert.deepEqual(await cephMayStop(node.shell), {
    kind: 'yes',
    running: ['osd.2', 'mon.b'],
    degraded: null,
    uncleanGroups: 0,
    ...CALM,
  });
  assert.deepEqual(stopped(node), ['osd ok-to-stop 2 1', 'mon ok-to-stop b']);
  await node.socket('ceph-osd.0.asok');
  assert.match(
    await words(cephMayStop(node.shell)),
    /^unknown: The node runs osd\.0, which is not part of the Ceph cluster/,
  );
});

test("Ceph's refusal is no, and every other failure is unknown", async (context) => {
  const node = new CephNode(context).withDaemons(0);
  const said = (): Promise<string> => words(cephMayStop(node.shell));
  node.answer('mon ok-to-stop', 'Error EBUSY: not enough monitors would be available (b) after stopping mons [a]', 16);
  assert.match(await said(), /^no: Ceph refuses to stop mon\.a: not enough monitors .* \[a\]\.$/);
  node.answer(
    'osd ok-to-stop',
    '{"ok_to_stop":false}\nError EAGAIN: 2 pgs have unknown state; cannot draw any conclusions',
    11,
  );
  assert.match(await said(), /^unknown: "ceph osd ok-to-stop" failed: 2 pgs have unknown state/);
  node.answer('pg ls', '', 124);
  assert.equal(await said(), 'unknown: "ceph pg ls" timed out: there may be no active manager.');
  node.answer('osd dump', '{"osds":7}');
  assert.equal(await said(), 'unknown: The output of "ceph osd dump" has an unknown format.');
  node.answer('quorum_status', '[errno 13] RADOS permission denied (error connecting to the cluster)', 13);
  assert.match(await said(), /^unknown: "ceph quorum_status" failed: \[errno 13\]/);
  node.answer('quorum_status', '', 127);
  assert.match(await said(), /the "ceph" command is missing/);
  const cut = async (script: string): Promise<string> => (await node.shell(script)).slice(0, 12);
  assert.equal(await words(cephMayStop(cut)), 'unknown: The response from the node was incomplete.');
  assert.match(await words(cephMayStop(() => Promise.reject(new Error('no route')))), /^unknown: .*no route\.$/);
});

test('a yes of Ceph does not count while its statistics still have an OSD that is down', async (context) => {
  const node = new CephNode(context).withDaemons(0).answer('osd dump', osdDump({ 1: DOWN }));
  assert.match(await words(cephMayStop(node.shell)), /^unknown: The Ceph manager does not have current statistics/);
  const shards = { state: 'active+undersized', acting: [0, 0x7fffffff, 2] };
  node.answer('pg ls', { pg_ready: true, pg_stats: pgList().pg_stats.map((one) => ({ ...one, ...shards })) });
  assert.deepEqual(await cephMayStop(node.shell), {
    kind: 'yes',
    running: ['osd.0', 'mon.a'],
    degraded: '2 of 2 placement groups are not clean: 2 active+undersized.',
    uncleanGroups: 2,
    ...CALM,
  });
});

test('scrubs, our flag, a warning and the "inf" of Reef do not keep the gate shut', async (context) => {
  const node = new CephNode(context).withDaemons(0);
  const map = JSON.stringify(osdDump({}, { crush_node_flags: { h0: ['noout'] } }));
  node.answer(
    'osd dump',
    `WARNING: {slow}\n${map.replace('"pool":1', '"read_balance":{"score_acting":inf,"a":-nan}')}`,
  );
  // Early releases of Pacific print the epoch as a string.
  node.answer('pg ls', pgList({ state: 'active+clean+scrubbing+deep+repair', reported_epoch: '12' }));
  assert.equal(await words(cephIsBack(node.shell)), 'yes');
});

test('the gate is shut until the daemons answer and fresh statistics show all groups clean', async (context) => {
  const node = new CephNode(context).withDaemons(0);
  const said = (running?: string[]): Promise<string> => words(cephIsBack(node.shell, running));
  for (const state of ['active+recovering+degraded', 'stale+active+clean', 'active+clean+inconsistent', 'unknown']) {
    node.answer('pg ls', pgList({ state }));
    assert.equal(await said(), `no: 1 of 2 placement groups is not clean: 1 ${state}.`);
  }
  for (const list of [pgList({ reported_epoch: 11 }), pgList({}, false), { pg_ready: true }]) {
    node.answer('pg ls', list);
    assert.match(await said(), /^unknown: The Ceph manager does not have current statistics/);
  }
  node.answer('pg ls', pgList()).answer('tell osd.0', 'Error ENXIO: problem getting command descriptions', 6);
  assert.equal(await said(), "no: Ceph's osd.0 is not running again yet.");
  node.answer('osd dump', osdDump({ 0: DOWN })).answer('quorum_status', quorumStatus(['b', 'c']));
  assert.equal(await said(), "no: Ceph's osd.0 and mon.a are not running again yet.");
  rmSync(join(node.root, 'var'), { recursive: true });
  assert.equal(await said(['osd.0']), "no: Ceph's osd.0 is not running again yet.");
});

test('the gate waits for managers and metadata servers that ran, and not for a dead disk', async (context) => {
  const node = new CephNode(context).withDaemons(0).write('var/lib/ceph/mgr/ceph-a/keyring', '');
  const withMds = (state: string) => ({
    standbys: [],
    filesystems: [{ mdsmap: { info: { gid_7: { name: 'a', state } } } }],
  });
  const others = { pg_ready: true, pg_stats: pgList().pg_stats.map((one) => ({ ...one, acting: [1, 2] })) };
  node.write('var/lib/ceph/mds/ceph-a/keyring', '').answer('fs dump', withMds('up:replay')).answer('pg ls', others);
  node.answer('mgr dump', { active_name: 'b', standbys: [] }).answer('osd dump', osdDump({ 0: { ...DOWN, in: 0 } }));
  assert.equal(await words(cephIsBack(node.shell)), "no: Ceph's mgr.a and mds.a are not running again yet.");
  node.answer('fs dump', withMds('up:active'));
  assert.deepEqual(await cephMayStop(node.shell), {
    kind: 'yes',
    running: ['mon.a', 'mds.a'],
    degraded: null,
    uncleanGroups: 0,
    ...CALM,
  });
  assert.equal(stopped(node).at(-1), 'mds ok-to-stop a');
  assert.equal(await words(cephIsBack(node.shell, ['mon.a', 'mds.a'])), 'yes');
});
