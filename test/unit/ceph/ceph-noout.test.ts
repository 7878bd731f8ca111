/** Tests where the flag noout is set, whose flag is taken back, and which flags count as left behind. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { leftFlagsScript, readLeftFlags, setNoout, takeBackNoout } from '../../../agent/core/ceph/noout.ts';
import { CephNode, osdDump, osdTree } from './ceph-node.ts';

const changes = (node: CephNode): string[] =>
  node.calls().flatMap((line) => (/ (?:set|rm) |set-group/.test(line) ? line.replace(/ \{.*/, '') : []));
const flags = (...buckets: string[]) => ({
  crush_node_flags: Object.fromEntries(buckets.map((one) => [one, ['noout']])),
});
const owned = (target: string, run: string, node: string, untilS = 0) => ({
  [`ringmaster/noout/${target}`]: JSON.stringify({ run, node, untilS }),
});
const CLAIM = { run: 'r1', node: 'pve1', forS: 60 };

test('the flag goes to the hosts that have only OSDs of the node, after its owner is noted', async (context) => {
  const node = new CephNode(context).withDaemons(0).withDaemons(1);
  node.answer('osd tree', osdTree({ fast: [0], shared: [1, 2] }));
  // This `ceph` changes no map.
  assert.deepEqual(await setNoout(node.shell, CLAIM), {
    kind: 'unknown',
    reason: 'Ceph has not set noout on fast, osd.1.',
  });
  assert.deepEqual(changes(node), [
    'config-key set ringmaster/noout/fast',
    'config-key set ringmaster/noout/osd.1',
    'osd set-group noout fast osd.1',
  ]);
  node.answer('config-key set', 'Error EACCES: access denied', 13);
  assert.equal((await setNoout(node.shell, CLAIM)).kind, 'unknown');
  assert.deepEqual(changes(node), ['config-key set ringmaster/noout/fast']);
});

test("a flag of somebody else stays theirs, and the run's own is renewed", async (context) => {
  const node = new CephNode(context).withDaemons(0).answer('osd dump', osdDump({}, flags('h0')));
  for (const owners of [{}, owned('h0', 'r0', 'pve1'), { 'ringmaster/noout/h0': 'mine' }]) {
    node.answer('config-key dump', owners);
    assert.equal((await setNoout(node.shell, CLAIM)).kind, 'yes');
    assert.equal((await takeBackNoout(node.shell, CLAIM)).kind, 'yes');
    assert.deepEqual(changes(node), []);
  }
  node.answer('config-key dump', JSON.stringify(owned('h0', 'r1', 'pve1'), null, 4));
  assert.equal((await setNoout(node.shell, CLAIM)).kind, 'yes');
  assert.equal(changes(node)[0], 'config-key set ringmaster/noout/h0');
});

test('any node takes back the flags of one node or of the whole run, and keeps the note if that fails', async (context) => {
  const node = new CephNode(context).withDaemons(2).answer('osd dump', osdDump({}, flags('h0', 'h2')));
  node.answer('config-key dump', { ...owned('h0', 'r1', 'pve1'), ...owned('h1', 'r1', 'pve2') });
  await takeBackNoout(node.shell, { run: 'r1', node: 'pve2' });
  assert.deepEqual(changes(node), ['config-key rm ringmaster/noout/h1']);
  await takeBackNoout(node.shell, { run: 'r1' });
  assert.deepEqual(changes(node).slice(0, 2), ['osd unset-group noout h0', 'config-key rm ringmaster/noout/h0']);
  node.answer('osd unset-group', '', 124);
  assert.equal((await takeBackNoout(node.shell, { run: 'r1' })).kind, 'unknown');
  assert.deepEqual(changes(node), ['osd unset-group noout h0']);
});

test('a flag is left behind when its OSDs are up and no run holds it', async (context) => {
  const node = new CephNode(context).withDaemons(0);
  const left = async (): Promise<string[]> =>
    readLeftFlags(await node.shell(leftFlagsScript(20))).map(({ setFor, target }) => `${target} ${setFor}`);
  assert.deepEqual(await left(), []);
  assert.deepEqual(node.calls(), ['osd dump']);
  const all = { ...flags('h0', 'h1'), flags: 'noout,sortbitwise', device_class_flags: { ssd: ['noout'] } };
  node.answer('osd dump', osdDump({ 2: { state: ['exists', 'noout', 'up'] } }, all));
  node.answer('config-key dump', { ...owned('h0', 'r1', 'pve1', 2 ** 40), ...owned('h1', 'r0', 'pve2') });
  assert.deepEqual(await left(), ['null null', 'h1 pve2', 'osd.2 null', 'ssd null']);
  node.answer('osd dump', osdDump({ 1: { up: 0 } }, all));
  assert.deepEqual(await left(), []);
  node.answer('osd dump', osdDump({ 1: { up: 0, in: 0 } }, all));
  assert.deepEqual(await left(), ['null null', 'ssd null']);
});

test('a call that hangs is ended', async (context) => {
  const node = new CephNode(context).withDaemons(0).answer('osd dump', '', 'hang');
  const printed = await node.shell(leftFlagsScript(1));
  assert.throws(() => readLeftFlags(printed), /timed out: the monitors may have no quorum/);
});
