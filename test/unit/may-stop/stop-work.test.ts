/**
 * Tests how Ceph, backups and replication come into the answer of may-stop. The files of Proxmox VE follow write_active_workers in
 * PVE/INotify.pm and record_job_start in PVE/ReplicationState.pm.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { test } from 'node:test';
import { tryLock } from '../../../agent/guests/gate/process-lock.ts';
import { stopFacts } from '../../../agent/core/may-stop/collect.ts';
import type { StopKind } from '../../../agent/core/may-stop/facts.ts';
import { mayStop } from '../../../agent/core/may-stop/may-stop.ts';
import { askWork } from '../../../agent/core/may-stop/gates/list.ts';
import { describeStopAnswer } from '../../stop-sentences.ts';
import { CephNode, osdDump, quorumStatus } from '../ceph/ceph-node.ts';

interface Case {
  readonly isProxmox?: boolean;
  readonly isAway?: boolean;
  readonly lock?: string;
  readonly kind?: StopKind;
}

/** The answer for pve1, without the lines on votes. A node that is null cannot be reached. */
async function said(nodes: readonly (CephNode | null)[], more: Case = {}): Promise<string> {
  const { isAway = false, isProxmox = false, kind = 'off', lock = null } = more;
  const members = nodes.map((node, index) => ({
    nodeId: index + 1,
    name: `pve${index + 1}`,
    votes: 1,
    isInRing: index > 0 || !isAway,
    shell: node?.shell ?? (() => Promise.reject(new Error('it is not connected'))),
  }));
  const cluster = {
    nodes: members.map((one) => ({
      ...one,
      state: one.isInRing ? ('member' as const) : ('absent' as const),
      status: { state: one.isInRing ? 'online' : 'offline' } as const,
    })),
    quorum: { quorate: true, expectedVotes: 3, totalVotes: 3, quorum: 2, flags: [] },
    ...({ deciding: 'totem', hasFiles: true, apart: [], linksDown: [], qdeviceAway: false, underWay: [] } as const),
  };
  const guest = {
    vmid: 101,
    name: 'web',
    kind: 'vm',
    memory: 1,
    node: 'pve1',
    state: 'off',
    isTemplate: false,
  } as const;
  const details = { pacemaker: null, free: {}, ownStorages: {}, work: await askWork(members, 'pve1', { isProxmox }) };
  const answer = mayStop(stopFacts({ cluster, guests: [{ ...guest, lock }], details }, 1, kind));
  return describeStopAnswer({
    ...answer,
    findings: answer.findings.filter(({ id }) => !['quorum', 'nodes', 'away'].includes(id)),
  });
}

const startTime = Number(readFileSync('/proc/self/stat', 'utf8').split(') ')[1]?.split(' ')[19]);
const hex = (value: number): string => value.toString(16).toUpperCase().padStart(8, '0');
const task = (type: string, id: string, since = startTime): string =>
  `UPID:pve1:${hex(process.pid)}:${hex(since)}:6950A1B2:${type}:${id}:root@pam:`;
const ACTIVE = 'var/log/pve/tasks/active';
const STATE = 'var/lib/pve-manager/pve-replication-state.json';
const PROXMOX = { isProxmox: true };

test('Ceph says yes or no for a node that is switched off, and nothing for one whose engine pauses', async (context) => {
  const node = new CephNode(context).withDaemons(0);
  assert.equal(await said([node, null, null]), 'Yes.\n  Ceph can run without osd.0 and mon.a.\n');
  node.answer(
    'osd ok-to-stop',
    'Error EBUSY: unsafe to stop osd(s) at this time (2 PGs are or would become offline)',
    16,
  );
  const refused = /^No: Ceph needs the node\.\n {2}Ceph refuses to stop osd\.0: unsafe/;
  assert.match(await said([node, null, null]), refused);
  const others = [1, 2].map((osd) => new CephNode(context).withDaemons(osd));
  assert.match(await said([node, ...others], { isAway: true }), refused);
  assert.equal(await said([node, null, null], { kind: 'pause', lock: 'backup' }), 'Yes.\n');
});

test('a node that cannot be asked has Ceph only if daemons are up that no other node has', async (context) => {
  const second = new CephNode(context);
  const third = new CephNode(context);
  assert.equal(
    await said([null, second, third]),
    'Yes.\n  The state of backups and other jobs on pve1 is unknown: it is not connected.\n',
  );
  const nodes = [null, second.withDaemons(1), third.withDaemons(2)];
  assert.match(
    await said(nodes),
    /^No: Ceph's state is unknown\.\n {2}The node could not be queried: it is not connected/,
  );
  for (const node of [second, third])
    node.answer('osd dump', osdDump({ 0: { up: 0 } })).answer('quorum_status', quorumStatus(['b', 'c']));
  assert.equal(await said(nodes, { isAway: true }), 'Yes.\n');
  second.answer('quorum_status', '', 124);
  assert.match(await said(nodes, { isAway: true }), /^No: Ceph's state is unknown/);
});

test('a backup counts by the lock of its guest, and on Proxmox VE by the living process of its task', async (context) => {
  const node = new CephNode(context);
  const waits = (guests: string): string =>
    `No: a backup is running.\n  pve1 is backing up ${guests}. Wait for that job to finish.\n`;
  assert.equal(await said([node, null, null], { lock: 'backup' }), waits('web (101)'));
  const over = `${task('vzdump', '101', 1)} 0\n${task('vzdump', '')} 1 6950A1C0 OK\n${task('vncshell', '')} 0\n`;
  assert.equal(await said([node.write(ACTIVE, over), null, null], { ...PROXMOX, lock: 'backup' }), 'Yes.\n');
  node.write(ACTIVE, `${task('vzdump', '')} 0\n${over}`);
  assert.equal(await said([node, null, null], PROXMOX), waits('its guests'));
  node.write(ACTIVE, `${task('vzdump', '101')} 0\n`);
  assert.equal(await said([node, null, null], PROXMOX), waits('web (101)'));
});

test('a job of ours shows progress by its archive, and also counts while it prunes, when its guest has no lock', async (context) => {
  const { root, shell } = new CephNode(context);
  const nodes = [
    {
      name: 'pve1',
      isInRing: true,
      shell: (script: string) => shell(script.replaceAll('-z "$RINGMASTER_ROOT"', '-z ""')),
    },
  ];
  const vmid = 900_000_000 + process.pid;
  const written = async (): Promise<number | undefined> =>
    (await askWork(nodes, 'pve1', { isProxmox: false })).backups?.jobs.find((job) => job.vmid === vmid)?.bytes;
  const unlock = await tryLock(`vzdump-${vmid}`);
  const archive = await open(`${root}/vzdump-qemu-${vmid}-2026_01_01-00_00_00.dat`, 'w');
  await archive.write(Buffer.alloc(5000));
  assert.equal(await written(), 5000);
  await archive.close();
  assert.equal(await written(), 0);
  await unlock?.();
  assert.equal(await written(), undefined);
});

test('a replication counts from the node and to it, while its process lives', async (context) => {
  const node = new CephNode(context);
  const source = new CephNode(context);
  const state = (vmid: number, target: string, ptime: number): string =>
    JSON.stringify({ [vmid]: { [`local/${target}`]: { pid: process.pid, ptime: `${ptime}`, fail_count: 0 } } });
  const answer = (): Promise<string> => said([node, source, source], PROXMOX);
  node.write(STATE, state(101, 'pve2', startTime));
  assert.equal(
    await answer(),
    'No: a replication job is running.\n  pve1 is replicating web (101) to pve2. Wait for it to finish.\n',
  );
  node.write(STATE, state(101, 'pve2', 1)).write('etc/pve/replication.cfg', 'local: 200-0\n\ttarget pve1\n');
  source.write(STATE, state(200, 'pve3', startTime));
  assert.equal(await answer(), 'Yes.\n');
  source.write(STATE, state(200, 'pve1', startTime));
  assert.match(await answer(), /^No: a replication job is running\.\n {2}pve2 is replicating guest 200 to pve1\./);
  node.write(STATE, '{"101":');
  assert.match(
    await answer(),
    /The state of backups and other jobs on pve1 is unknown: pve-replication-state\.json cannot be read/,
  );
});

test('a failed replication names its job, its reason and the command that repeats it', async (context) => {
  const node = new CephNode(context);
  const source = new CephNode(context);
  const state = JSON.stringify({ 200: { 'local/pve1': { fail_count: 1, error: 'ssh failed: exit code 255' } } });
  const jobs = (more: string): Promise<string> => {
    for (const one of [node, source]) one.write('etc/pve/replication.cfg', `local: 200-3\n\ttarget pve1\n${more}`);
    return said([node, source.write(STATE, state), new CephNode(context)], PROXMOX);
  };
  assert.equal(
    await jobs(''),
    'Yes, but a replica is out of date.\n  The replica of guest 200 on pve1 is out of date, because the job 200-3 has failed: ssh failed: exit code 255. Repeat the replication on pve2: "pvesr schedule-now 200-3".\n',
  );
  assert.equal(await jobs('\tdisable 1\n'), 'Yes.\n');
});

test('a lock is stale unless a living task works on its guest', async (context) => {
  const node = new CephNode(context).write('etc/pve/nodes/pve1/qemu-server/101.conf', 'lock: snapshot-delete\n');
  node.write('etc/pve/nodes/pve1/qemu-server/102.conf', 'lock: suspended\n');
  const answer = (tasks: string): Promise<string> => said([node.write(ACTIVE, tasks), null, null], PROXMOX);
  const stale =
    /^Yes, but a guest has a stale lock\.\n.*"snapshot-delete" lock on web \(101\).*on pve1: "qm unlock 101"\.\n$/;
  assert.match(await answer(`${task('qmdelsnapshot', '101', 1)} 0\n${task('vncproxy', '101')} 0\n`), stale);
  assert.equal(await answer(`${task('qmdelsnapshot', '101')} 0\n`), 'Yes.\n');
});

test("Ceph's flags and errors say no, and its warnings do not", async (context) => {
  const node = new CephNode(context).withDaemons(0);
  const answer = (): Promise<string> => said([node, null, null]);
  const check = (severity: string, muted = false) => ({ severity, summary: { message: '1 scrub errors' }, muted });
  const harmless = {
    RECENT_CRASH: check('HEALTH_WARN'),
    AUTH_INSECURE_KEYS: check('HEALTH_ERR'),
    PG_DAMAGED: check('HEALTH_ERR', true),
  };
  node.answer('health', { checks: harmless }).answer('osd dump', osdDump({}, { flags: 'noout,noscrub,sortbitwise' }));
  assert.match(await answer(), /^Yes\./);
  node.answer('osd dump', osdDump({}, { flags: 'nodown,sortbitwise', crush_node_flags: { h1: ['noup', 'noout'] } }));
  assert.match(
    await answer(),
    /^No: Ceph has nodown set\.\n.*"ceph osd unset nodown"\.\n.*"ceph osd unset-group noup h1"\.\n$/,
  );
  node.answer('osd dump', osdDump()).answer('health', { checks: { OSD_SCRUB_ERRORS: check('HEALTH_ERR') } });
  assert.match(await answer(), /^No: Ceph reports an error\.\n.*HEALTH_ERR: 1 scrub errors \(OSD_SCRUB_ERRORS\)/);
});

/** The lines follow tests/v9/events2-sync.test of drbd-utils, and print_notifications in its user/v84/drbdsetup.c. */
test('DRBD says no unless a connected peer is up to date', async (context) => {
  const node = new CephNode(context).write('bin/drbdsetup', '#!/bin/sh\ncat "$RINGMASTER_ROOT/events"\n');
  const answer = (
    ...peers: readonly (readonly [name: string, replication: string, disk: string])[]
  ): Promise<string> => {
    const lines = peers.map(
      ([name, replication, disk]) =>
        `exists peer-device name:r0 peer-node-id:1 conn-name:${name} volume:0 replication:${replication} peer-disk:${disk} resync-suspended:no received:5 sent:10 out-of-sync:2500 pending:0 unacked:0\n`,
    );
    node.write('events', `exists device name:r0 volume:0 minor:1000 disk:UpToDate size:5\n${lines.join('')}exists -\n`);
    return said([node, null, null]);
  };
  assert.equal(await answer(), 'Yes.\n', 'without the module nobody calls drbdsetup');
  node.write('proc/drbd', 'version: 9.2.13\n');
  const whole = ['pve2', 'Established', 'UpToDate'] as const;
  assert.equal(await answer(whole, ['pve3', 'Established', 'Diskless']), 'Yes.\n');
  assert.equal(await answer(whole, ['pve3', 'Established', 'Diskless peer-client:yes']), 'Yes.\n');
  assert.match(
    await answer(whole, ['pve3', 'Established', 'Diskless peer-client:no']),
    /^Yes, but DRBD is missing a peer[^]*pve3 has lost its disk/,
  );
  assert.match(
    await answer(['pve2', 'SyncSource', 'Inconsistent']),
    /^No: DRBD is resync.*\n.*r0 between pve1 and pve2: 3 MiB left/,
  );
  assert.match(
    await answer(['peer', 'Off', 'DUnknown']),
    /^No: .*\n.*complete copy of DRBD resource r0: its peer is not connected/,
  );
  assert.match(await answer(['pve2', 'Established', 'Diskless']), /^No: .*\n.*pve2 is Diskless/);
  assert.match(await answer(whole, ['pve3', 'Off', 'DUnknown']), /^Yes, but DRBD is missing a peer/);
  node.write('bin/drbdsetup', '#!/bin/sh\necho "Could not connect to the driver" >&2; exit 20\n');
  assert.match(await answer(), /DRBD's state on pve1 is unknown: Could not connect to the driver\./);
});
