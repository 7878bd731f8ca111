/** The faults of the name, the address and the SSH keys of a Proxmox VE node. */
import assert from 'node:assert/strict';
import type { Proof } from '../proof.ts';
import type { ProxmoxRig } from '../proxmox-rig.ts';

type PveProof = Proof<ProxmoxRig>;

const mapName = (name: string, address: string): string => `sed -i '/ ${name}$/s/^[^ ]*/${address}/' /etc/hosts`;

/** pmxcfs makes the same lookup at its start. */
async function assertResolves(rig: ProxmoxRig, name: string): Promise<void> {
  const addresses = await rig.run(name, `getent ahosts ${name} | cut -d ' ' -f 1 | sort -u`);
  assert.equal(addresses, rig.on.hosts.address(name));
}

export const LOOPBACK: PveProof = {
  faults: ['own-name-loopback'],
  provoke: async (rig) => void (await rig.run('hp1', mapName('hp1', '127.0.1.1'))),
  async verify(rig) {
    await assertResolves(rig, 'hp1');
    assert.equal(await rig.run('hp1', 'hostname --fqdn'), 'hp1.example.com');
  },
};

export const UNRESOLVABLE: PveProof = {
  faults: ['own-name-unresolvable'],
  provoke: async (rig) => void (await rig.run('hp2', "sed -i '/ hp2$/d' /etc/hosts")),
  verify: (rig) => assertResolves(rig, 'hp2'),
};

/** The spare host has that address. */
export const FOREIGN: PveProof = {
  faults: ['own-name-foreign', 'members-address'],
  async provoke(rig) {
    await rig.run('hp3', `${mapName('hp3', rig.on.hosts.address('hp4'))} && systemctl restart pve-cluster`);
  },
  async verify(rig) {
    await assertResolves(rig, 'hp3');
    await rig.assertMigratesTo('hp3');
  },
};

/** /etc/hosts is correct again, and the watchdog of the node is open during both restarts. */
export const OLD_ADDRESS: PveProof = {
  faults: ['members-address'],
  async provoke(rig) {
    const { hosts } = rig.on;
    const restart = `${mapName('hp2', hosts.address('hp4'))} && systemctl restart pve-cluster`;
    await rig.run('hp2', `${restart} && ${mapName('hp2', hosts.address('hp2'))}`);
  },
  verify: (rig) => rig.assertMigratesTo('hp2'),
};

const replaceKey = (path: string): string => `rm ${path}* && ssh-keygen -qt rsa -b 2048 -N '' -f ${path}`;

export const NEW_HOST_KEY: PveProof = {
  faults: ['login-failed'],
  async provoke(rig) {
    await rig.run('hp3', `${replaceKey('/etc/ssh/ssh_host_rsa_key')} && systemctl reload ssh`);
  },
  proves: 'fix',
  async byHand(rig, { evidence }) {
    assert.match(evidence[0]?.text ?? '', /Host key verification failed/);
    assert.equal(rig.answerOf('management'), 'no');
  },
  verify: (rig) => rig.assertMigratesTo('hp3'),
};

export const NEW_ROOT_KEY: PveProof = {
  faults: ['login-failed'],
  provoke: async (rig) => void (await rig.run('hp1', replaceKey('/root/.ssh/id_rsa'))),
  verify: (rig) => rig.assertMigratesTo('hp3'),
};

/** The sessions of the app stay open. */
export const NO_SSHD: PveProof = {
  faults: ['login-failed'],
  provoke: async (rig) => void (await rig.run('hp3', 'systemctl disable --now ssh 2>&1 && systemctl mask ssh 2>&1')),
  async verify(rig) {
    await rig.assertMigratesTo('hp3');
    await rig.run('hp3', 'systemctl is-enabled ssh');
  },
};

/** The node has an HA guest. Its services restart under the new name, as they would at a reboot, and a guest follows the name. */
export const RENAMED: PveProof = {
  faults: ['host-renamed', 'lrm-dead'],
  async provoke(rig) {
    const folder = '/etc/pve/nodes/renamed/qemu-server';
    await rig.run('hp2', `mkdir -p ${folder} && echo 'name: moved' > ${folder}/107.conf`);
    const rename = "hostnamectl set-hostname renamed && sed -i 's/hp2/renamed/g' /etc/hosts";
    await rig.run(
      'hp2',
      `systemctl stop pve-ha-lrm pve-ha-crm && ${rename} && systemctl restart pve-cluster pve-ha-crm pve-ha-lrm`,
    );
  },
  proves: 'fix',
  async byHand(rig) {
    assert.deepEqual(
      rig.listFaults().map(({ fault }) => fault),
      ['host-renamed'],
    );
  },
  async verify(rig) {
    assert.equal(
      await rig.run('hp2', 'cat /etc/hostname; qm status 102; qm status 107'),
      'hp2\nstatus: running\nstatus: stopped',
    );
    await assertResolves(rig, 'hp2');
    await rig.assertHaStatus(/^lrm hp2 \(active/m, /^service vm:102 \(hp2, started\)/m);
  },
  restore: async (rig) =>
    void (await rig.run('hp1', 'rm -rf /etc/pve/nodes/*/qemu-server/107.conf /etc/pve/nodes/renamed')),
};

const ROOT_BAN = '/etc/ssh/sshd_config.d/00-ban.conf';

export const ROOT_REFUSED: PveProof = {
  faults: ['login-failed'],
  provoke: async (rig) =>
    void (await rig.run(
      'hp2',
      `printf 'PermitRootLogin no\\nAllowUsers admin\\n' > ${ROOT_BAN} && systemctl reload ssh`,
    )),
  verify: (rig) => rig.assertMigratesTo('hp2'),
  restore: async (rig) => void (await rig.run('hp2', `rm ${ROOT_BAN} && systemctl reload ssh`)),
};

/** A removal or a rename by hand leaves such a directory. */
export const ORPHANED_GUEST: PveProof = {
  faults: ['guests-orphaned'],
  async provoke(rig) {
    const folder = '/etc/pve/nodes/old/qemu-server';
    await rig.run('hp1', `mkdir -p ${folder} && echo 'memory: 64' > ${folder}/190.conf`);
  },
  verify: async (rig) => void (await rig.run('hp1', `grep -q '"190": { "node": "hp' /etc/pve/.vmlist`)),
  restore: async (rig) => void (await rig.run('hp1', 'rm -r /etc/pve/nodes/*/qemu-server/190.conf /etc/pve/nodes/old')),
};
