/** The faults of the HA services and of the guests on Proxmox VE. */
import assert from 'node:assert/strict';
import { NODES } from '../../hosts/proxmox/pve-hosts.ts';
import type { Proof } from '../proof.ts';
import type { ProxmoxRig } from '../proxmox-rig.ts';

type PveProof = Proof<ProxmoxRig>;

async function assertManaged(rig: ProxmoxRig, vmid: number, node: string): Promise<void> {
  await rig.assertHaStatus(new RegExp(`^service vm:${vmid} \\(${node}, started\\)`, 'm'));
  assert.deepEqual(await rig.pve.nodesRunning(vmid), [node]);
  assert.ok(await rig.pve.isWatchdogActive(rig.on.hosts.get(node)));
}

async function assertServicesRun(rig: ProxmoxRig, node: string): Promise<void> {
  const states = await rig.run(
    node,
    'for verb in is-active is-enabled; do systemctl $verb pve-ha-crm pve-ha-lrm; done',
  );
  assert.equal(states, 'active\nactive\nenabled\nenabled');
  await rig.assertHaStatus(new RegExp(`^lrm ${node} \\((idle|active)`, 'm'));
}

const whatIfHp2Failed = async ({ app, on }: ProxmoxRig) =>
  (await app.api.forecastFailure(on.cluster.id, [2], true)).effects[0];

export const DISABLED_SERVICES: PveProof = {
  faults: ['lrm-dead', 'no-recovery', 'ha-not-enabled'],
  provoke: async (rig) => void (await rig.run('hp3', 'systemctl disable --now pve-ha-lrm pve-ha-crm 2>&1')),
  proves: 'fix',
  async byHand(rig) {
    assert.match((await whatIfHp2Failed(rig))?.reason ?? '', /assign it to hp3/);
    assert.equal(rig.answerOf('recovery'), 'no');
  },
  verify: (rig) => assertServicesRun(rig, 'hp3'),
};

export const SUSPENDED_LRM: PveProof = {
  faults: ['lrm-dead'],
  async provoke(rig) {
    await rig.run('hp3', 'systemctl kill --signal=STOP pve-ha-lrm');
    await rig.waitForHaStatus('^lrm hp3 .*dead');
  },
  verify: (rig) => assertServicesRun(rig, 'hp3'),
};

export const MASKED_WATCHDOG_MUX: PveProof = {
  faults: ['no-watchdog-mux'],
  provoke: async (rig) => void (await rig.run('hp3', 'systemctl mask --now watchdog-mux 2>&1')),
  verify: async (rig) =>
    void (await rig.run('hp3', 'systemctl is-active watchdog-mux && systemctl is-enabled watchdog-mux')),
};

export const FROZEN: PveProof = {
  faults: ['ha-frozen', 'guest-down'],
  async provoke(rig) {
    await rig.run('hp2', 'systemctl disable --now pve-ha-lrm 2>&1 && kill $(cat /run/qemu-server/102.pid)');
  },
  async verify(rig) {
    await assertServicesRun(rig, 'hp2');
    await assertManaged(rig, 102, 'hp2');
  },
};

/** The app's own disarming leaves the stopped guest frozen, and must not wait for it when it arms HA. */
export const FROZEN_IN_MAINTENANCE: PveProof = {
  faults: ['ha-frozen', 'guest-down'],
  async provoke(rig) {
    await rig.run('hp1', 'ha-manager set vm:102 --state stopped');
    await rig.waitForHaStatus('vm:102 .hp2, stopped');
    await rig.run('hp1', 'ha-manager crm-command node-maintenance enable hp2');
    await rig.waitForHaStatus('^lrm hp2 .maintenance');
    for (const isPaused of [true, false]) await rig.app.api.pauseHa(rig.on.cluster.id, isPaused);
    await rig.run('hp1', 'ha-manager set vm:102 --state started');
  },
  verify: (rig) => assertManaged(rig, 102, 'hp2'),
};

export const NO_MANAGER: PveProof = {
  faults: ['no-ha-manager'],
  async provoke(rig) {
    for (const name of NODES.toReversed()) await rig.run(name, 'systemctl disable --now pve-ha-crm 2>&1');
  },
  async verify(rig) {
    for (const name of NODES) await assertServicesRun(rig, name);
    await rig.assertHaStatus(/^master hp\d \(active/m);
  },
};

export const DISARMED: PveProof = {
  faults: ['ha-disarmed'],
  async provoke(rig) {
    await rig.run('hp1', 'ha-manager crm-command disarm-ha freeze');
    await rig.waitOn('hp1', `grep '"state": *"disarmed"' /etc/pve/ha/manager_status`);
  },
  async verify(rig) {
    await assertManaged(rig, 101, 'hp1');
    await assertManaged(rig, 102, 'hp2');
  },
};

const CONF_101 = '/etc/pve/nodes/hp1/qemu-server/101.conf';

/** A backup has left its lock, so the guest cannot start. */
export const GUEST_IN_ERROR: PveProof = {
  faults: ['guest-failed'],
  async provoke(rig) {
    await rig.run(
      'hp1',
      `ha-manager set vm:101 --max_restart 0 --max_relocate 0 && echo 'lock: backup' >> ${CONF_101} && kill $(cat /run/qemu-server/101.pid)`,
    );
  },
  proves: 'fix',
  async byHand(rig) {
    const findFailure = () => rig.listFaults().find(({ fault }) => fault === 'guest-failed');
    await rig.waitForStatus(() => findFailure()?.quote !== undefined, 30_000);
    const { cause, quote, remedy } = findFailure() ?? assert.fail();
    assert.equal(cause, 'The start of vm:101 has failed on hp1.');
    assert.deepEqual(quote, { node: 'hp1', tool: 'qmstart', text: 'TASK ERROR: VM is locked (backup)' });
    await rig.run('hp1', /run "(.+)" on hp1/.exec(remedy?.text ?? '')?.[1] ?? assert.fail(remedy?.text));
  },
  verify: (rig) => assertManaged(rig, 101, 'hp1'),
};

export const STRICT_RULE: PveProof = {
  faults: ['no-recovery'],
  async provoke(rig) {
    const rule = String.raw`node-affinity: near\n\tnodes hp2\n\tresources vm:102\n\tstrict 1\n`;
    await rig.run('hp1', `printf '${rule}' > /etc/pve/ha/rules.cfg`);
  },
  proves: 'detection',
  async byHand(rig, { message }) {
    assert.match(message, /"near" allows none/);
    assert.equal((await whatIfHp2Failed(rig))?.fate, 'stops');
    await rig.run('hp1', 'ha-manager rules set node-affinity near --nodes hp2:2,hp1:1');
  },
  verify: async (rig) => assert.match(await rig.run('hp1', 'pvesh get /cluster/ha/rules'), /hp1:1/),
  restore: async (rig) => void (await rig.run('hp1', 'rm -f /etc/pve/ha/rules.cfg')),
};

export const TWICE = [104, 105, 106];

/** The administrator takes hp3 for dead, and starts its guests on hp1. One of the old copies ignores SIGTERM. */
export const RUNNING_TWICE: PveProof = {
  faults: ['running-twice'],
  async provoke(rig) {
    await rig.pve.addGuests(TWICE.map((vmid) => ({ vmid, node: rig.on.hosts.get('hp3'), isHa: false })));
    await rig.run(
      'hp3',
      'touch /run/hung-105; mv /etc/pve/nodes/hp3/qemu-server/*.conf /etc/pve/nodes/hp1/qemu-server/',
    );
    await rig.run('hp1', TWICE.map((vmid) => `qm start ${vmid}`).join(' && '));
  },
  proves: 'fix',
  byHand: (rig) =>
    rig.waitForStatus(() => /vm:104, vm:105 and vm:106 are running twice/.test(rig.on.cluster.health.headline), 60_000),
  async verify(rig) {
    for (const vmid of TWICE) assert.deepEqual(await rig.pve.nodesRunning(vmid), ['hp1']);
  },
  async restore(rig) {
    await rig.run('hp1', TWICE.map((vmid) => `qm stop ${vmid}; rm /etc/pve/local/qemu-server/${vmid}.conf`).join('\n'));
  },
};

export const FROZEN_OFFLINE: PveProof = {
  faults: ['frozen-offline'],
  async provoke(rig) {
    await rig.run('hp2', 'systemctl stop pve-ha-lrm pve-ha-crm');
    await rig.on.hosts.cutPower(['hp2']);
  },
  proves: 'fix',
  async byHand({ app, on }, { remedy }) {
    assert.deepEqual(remedy?.action, { kind: 'recover-guests', nodeId: 2, name: 'hp2' });
    await on.finish(app.api.recoverGuests(on.cluster.id, 2, true), 'done');
  },
  verify: async (rig) => assert.match((await rig.pve.nodesRunning(102)).join(), /^hp[13]$/),
};

export const NO_NODE_LEFT: PveProof = {
  faults: ['no-node-left'],
  provoke: (rig) => rig.on.hosts.cutPower(['hp2']),
  proves: 'detection',
  byHand: (rig) => rig.on.hosts.boot(['hp2']),
  async verify(rig) {
    await rig.on.assertVotes(['hp1'], 3);
    await assertServicesRun(rig, 'hp2');
  },
};

/** Half of the minute until the reset has passed when the alarm comes, so the administrator types its commands. */
export const SUSPENDED_MANAGER: PveProof = {
  faults: ['no-ha-manager'],
  async provoke(rig) {
    const { master_node: master = '' } = await rig.pve.readManagerStatus(rig.on.hosts.get('hp1'));
    await rig.run(master, 'systemctl kill --signal=STOP pve-ha-crm');
    await rig.waitForStatus(() => rig.listFaults().some(({ fault }) => fault === 'no-ha-manager'), 45_000);
  },
  proves: 'fix',
  byHand: (rig, finding) => rig.runSteps(finding),
  verify: (rig) => rig.assertHaStatus(/^master hp\d \(active/m),
};

export const MISSING_CONFIGURATION: PveProof = {
  faults: ['guest-down'],
  provoke: async (rig) =>
    void (await rig.run('hp1', String.raw`printf '\nvm: 999\n\tstate started\n' >> /etc/pve/ha/resources.cfg`)),
  proves: 'fix',
  byHand: async (rig, { remedy }) => void (await rig.run('hp1', remedy?.commands?.[0] ?? assert.fail(remedy?.text))),
  verify: async (rig) =>
    assert.doesNotMatch(await rig.run('hp1', 'cat /etc/pve/ha/resources.cfg; ha-manager status'), /999/),
};
