/** The marks of nodes that are off on purpose: their file, their end, and the plans to wake them. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import type { ClusterMember, ClusterState } from '../../../electron/host/api.ts';
import { readEthersPlan, readProxmoxPlan } from '../../../electron/host/drivers/off-nodes/wake.ts';
import { OffMarks, type OffRecord } from '../../../electron/host/fleet/off-marks.ts';
import { adoptedCluster } from '../../../electron/host/read-host/adopted-cluster.ts';
import { addressOf, assess, read } from '../health/proxmox-scenes.ts';

const HOUR_MS = 3_600_000;
const RECORD: OffRecord = {
  cluster: 'payroll',
  nodeId: 3,
  addresses: [addressOf('db3')],
  sinceMs: 0,
  state: 'off',
  version: 1,
};

function makeFolder(t: TestContext): string {
  const folder = mkdtempSync(join(tmpdir(), 'ringmaster-off-'));
  t.after(() => rmSync(folder, { recursive: true }));
  return folder;
}

const readings = read(() => ({}));
const whole = assess(readings);
const hosts = readings.map((facts, index) => ({ hostId: `db${index + 1}`, name: `db${index + 1}`, facts, live: true }));

const withNode = (own: Partial<ClusterMember>, configVersion = 1): ClusterState => ({
  ...whole,
  configVersion,
  adopted: adoptedCluster(hosts, whole.members),
  members: whole.members.map((member) => (member.nodeId === 3 ? { ...member, ...own } : member)),
});
const OFF = {
  state: 'absent',
  runningVersion: null,
  offMark: { isOff: true, objection: null, sinceMs: 0, version: 1 },
} as const;

test('marks outlast the app, those of a second app stay, and the demo leaves none', (t) => {
  const folder = makeFolder(t);
  const first = new OffMarks(folder, assert.fail);
  const second = new OffMarks(folder, assert.fail);
  const other = { ...RECORD, nodeId: 2 };
  const ofDemo = { ...RECORD, cluster: 'demo', isDemo: true } as const;
  first.replace(RECORD, RECORD);
  second.replace(ofDemo, ofDemo);
  second.replace(other, other);
  assert.deepEqual(JSON.parse(readFileSync(join(folder, 'off-nodes.json'), 'utf8')), {
    version: 1,
    nodes: [RECORD, other],
  });
  assert.deepEqual(new OffMarks(folder, assert.fail).list(), [RECORD, other]);
  first.reload();
  assert.deepEqual(first.list(), [RECORD, other]);
});

test('a mark ends when its node has rejoined, or has not shut down within an hour', (t) => {
  const follow = (record: OffRecord, ...views: (readonly [ClusterState, number])[]) => {
    const marks = new OffMarks(makeFolder(t), assert.fail);
    marks.replace(record, record);
    for (const [view, nowMs] of views) marks.follow([view], nowMs);
    return marks.isEmpty ? 'gone' : (marks.list()[0]?.state ?? 'ended');
  };
  const leaving = { ...RECORD, state: 'leaving' } as const;
  assert.equal(follow(leaving, [withNode({}), HOUR_MS]), 'leaving');
  assert.equal(follow(leaving, [withNode({}), HOUR_MS + 1]), 'gone');
  assert.equal(follow(leaving, [withNode(OFF), 1], [withNode(OFF), 99 * HOUR_MS]), 'off');
  assert.equal(follow(leaving, [withNode(OFF), 1], [withNode({}), 2]), 'gone');
  assert.equal(follow(RECORD, [{ ...withNode({}), reportedBy: null }, 1]), 'off');
  // The record of a node that has joined with its old file stays until the node has the new one.
  assert.equal(follow(RECORD, [withNode({}, 2), 1]), 'ended');
  assert.equal(follow(RECORD, [withNode({}, 2), 1], [withNode({ runningVersion: 2 }, 2), 2]), 'gone');
});

test('the plan to wake a node has the command, or says what is missing', () => {
  const node = { name: 'db3', addresses: [{ link: 0, address: '192.0.2.3' }] };
  const describe = (plan: ReturnType<typeof readProxmoxPlan>) => (plan.kind === 'ready' ? plan.command : plan.reason);
  const onProxmox = (line: string) => describe(readProxmoxPlan(`program /usr/bin/pvenode\n${line}\n`, node, 'db1'));
  assert.equal(onProxmox('wakeonlan: 02:00:00:AA:00:03'), 'pvenode wakeonlan db3');
  assert.equal(onProxmox('wakeonlan: bind-interface=vmbr1,mac=02:00:00:aa:00:03'), 'pvenode wakeonlan db3');
  assert.match(onProxmox(''), /no MAC address for db3.*\/etc\/pve\/nodes\/db3\/config/);
  const byEthers = (printed: string) => describe(readEthersPlan(`interface eno1\n${printed}`, node, 'db1'));
  const ethers = 'ethers 02:00:00:aa:00:30 db30\nethers 02:00:00:aa:00:03\t192.0.2.3\n';
  assert.match(
    byEthers(`program /usr/sbin/etherwake\n${ethers}`),
    /in eno1; do \S+etherwake -b -i "\$nic" 02:00:00:aa:00:03 /,
  );
  assert.match(byEthers(ethers), /^Wake-on-LAN is not set up for db3\. Install etherwake on db1/);
  assert.match(
    byEthers('program /usr/sbin/etherwake\nethers $(reboot) db3\n'),
    /Add the line "MAC db3" to \/etc\/ethers on db1\.$/,
  );
});
