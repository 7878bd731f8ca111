/** The faults of pmxcfs and of the membership on Proxmox VE. */
import assert from 'node:assert/strict';
import { findingKey } from '../../../agent/core/health/finding.ts';
import { listFailures } from '../../hosts/adopted/proxmox/procedures-on-pve.ts';
import { NODES } from '../../hosts/proxmox/pve-hosts.ts';
import type { Proof } from '../proof.ts';
import type { ProxmoxRig } from '../proxmox-rig.ts';

type PveProof = Proof<ProxmoxRig>;

const PMXCFS = '$(cat /run/pve-cluster.pid)';

export const GAVE_UP: PveProof = {
  faults: ['pmxcfs-gave-up'],
  async provoke(rig) {
    await rig.run('hp3', 'head -c 33M /dev/zero > /var/lib/pve-cluster/filler 2>/dev/null; :');
    // SQLite first uses up the space that its log already has. The write that fails never returns, and no signal ends it.
    await rig.run(
      'hp3',
      `systemd-run --quiet sh -c 'seq 60 | while read -r _; do head -c 100K /dev/urandom > /etc/pve/large || exit; done'`,
    );
    await rig.waitOn('hp3', "journalctl -u pve-cluster | grep -q 'disk is full'");
  },
  proves: 'fix',
  async byHand(rig, { remedy }) {
    assert.match(await rig.run('hp1', 'cat /etc/pve/.members'), /"hp3": \{ "id": 3, "online": 1/);
    assert.equal(rig.answerOf('configuration'), 'no');
    await rig.waitForStatus(() => /disk is full/.test(JSON.stringify(rig.listFaults())), 40_000);
    const { code, stderr } = await rig.on.hosts.attempt('hp3', remedy?.steps?.[0]?.command ?? assert.fail());
    assert.ok(code !== 0 && stderr.includes('No space left'), 'the fix stops before a restart that would fail');
    await rig.run('hp3', 'rm /var/lib/pve-cluster/filler');
  },
  verify: (rig) => rig.assertReplicates('hp3'),
  restore: async (rig) => void (await rig.run('hp1', 'rm -f /etc/pve/large')),
};

export const HANGS: PveProof = {
  faults: ['pmxcfs-hangs', 'tree-hangs'],
  provoke: async (rig) => void (await rig.run('hp3', `kill -STOP ${PMXCFS}`)),
  verify: (rig) => rig.assertReplicates('hp3'),
};

/** The node has an armed watchdog, so the alarm, the plan and the repair together have less than a minute. */
export const HANGS_WITH_GUEST: PveProof = {
  faults: ['pmxcfs-hangs'],
  async provoke(rig) {
    await rig.run('hp2', `kill -STOP ${PMXCFS}`);
    await rig.waitForStatus(() => rig.listFaults().some(({ fault }) => fault === 'pmxcfs-hangs'), 30_000);
  },
  verify: (rig) => rig.assertReplicates('hp2'),
};

export const DAMAGED_DATABASE: PveProof = {
  faults: ['pmxcfs-database-damaged', 'no-tree'],
  async provoke(rig) {
    const damage =
      'cd /var/lib/pve-cluster && rm -f config.db-* && yes | dd of=config.db bs=1K seek=4 count=16 conv=notrunc status=none';
    await rig.run('hp3', `systemctl stop pve-cluster && ${damage} && ! systemctl start pve-cluster 2>&1`);
  },
  async verify(rig) {
    await rig.assertReplicates('hp3');
    await rig.run(
      'hp3',
      'grep guest101 /etc/pve/nodes/hp1/qemu-server/101.conf && ls /var/lib/pve-cluster/damaged-*/config.db',
    );
  },
};

export const DELETED_DIRECTORY: PveProof = {
  faults: ['pve-directory-missing', 'no-recovery'],
  provoke: async (rig) => void (await rig.run('hp1', 'rm -r /etc/pve/nodes/hp3')),
  async verify(rig) {
    await rig.run('hp1', 'test -d /etc/pve/nodes/hp3/qemu-server');
    await rig.assertMigratesTo('hp3');
    await rig.assertHaStatus(/^lrm hp3 \((idle|active)/m);
  },
};

/** A resource limit keeps pmxcfs from connecting to Corosync again. The stand-in opens a file for each read, so it gets another limit. */
export const STALE: PveProof = {
  faults: ['tree-stale'],
  async provoke(rig) {
    const size = `$(awk '/^VmSize/ { print ($2 + 1024) * 1024 }' /proc/${PMXCFS}/status)`;
    const limit = rig.pve.isReal ? '--nofile=3:' : `--as=${size}:`;
    await rig.run(
      'hp3',
      `systemctl stop corosync && sleep 2 && prlimit --pid ${PMXCFS} ${limit} && systemctl start corosync`,
    );
  },
  verify: (rig) => rig.assertReplicates('hp3'),
};

/** A minute is short, so the administrator types the command that the alarm shows. */
export const STOPPED_WITH_GUEST: PveProof = {
  faults: ['no-tree', 'watchdog-stalled'],
  async provoke(rig) {
    await rig.run('hp2', 'systemctl stop pve-cluster');
    await rig.waitForResetAlarm();
  },
  proves: 'fix',
  async byHand(rig, finding) {
    assert.deepEqual(rig.on.cluster.health.reset?.nodes, ['hp2']);
    await rig.runSteps(finding);
  },
  verify: (rig) => rig.assertReplicates('hp2'),
};

export const LOCAL_MODE: PveProof = {
  faults: ['pmxcfs-local-ha', 'pmxcfs-local'],
  provoke: async (rig) => void (await rig.run('hp3', 'systemctl stop pve-cluster && pmxcfs -l <&- >/dev/null 2>&1')),
  async verify(rig) {
    await rig.assertReplicates('hp3');
    await rig.run('hp3', 'systemctl is-active pve-ha-crm');
  },
};

export const LOST_QUORUM: PveProof = {
  faults: ['reset-coming'],
  async provoke(rig) {
    await rig.pve.blockCorosync(rig.on.hosts.get('hp2'), true);
    await rig.waitForResetAlarm();
  },
  proves: 'detection',
  byHand: (rig) => rig.pve.blockCorosync(rig.on.hosts.get('hp2'), false),
  verify: async (rig) => assert.match(await rig.run('hp2', 'corosync-quorumtool -s'), /Quorate: +Yes/),
  restore: (rig) => rig.pve.blockCorosync(rig.on.hosts.get('hp2'), false),
};

export const DELETED: PveProof = {
  faults: ['node-deleted'],
  provoke: async (rig) => void (await rig.run('hp1', 'pvecm delnode hp3')),
  proves: 'fix',
  async byHand({ app, on }, finding) {
    assert.deepEqual(finding.remedy?.action, { kind: 'separate-node', nodeId: 3, name: 'hp3', canRejoin: true });
    assert.equal(listFailures(await app.api.planSeparation(on.cluster.id, 3)), '');
    const request = { fixes: { [findingKey(finding)]: true } };
    const { confirmations, id: planId } = await app.api.planRepair(on.cluster.id, request);
    const confirmed = confirmations.map(({ id }) => id);
    await on.finish(app.api.repair(on.cluster.id, request, { planId, confirmed }), 'done');
  },
  verify: (rig) => rig.on.assertCluster(NODES),
};
