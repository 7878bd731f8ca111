/** The faults for which a guest of Proxmox VE cannot start on another node, or migrate to it. */
import assert from 'node:assert/strict';
import { NODES } from '../../hosts/proxmox/pve-hosts.ts';
import type { Proof } from '../proof.ts';
import type { ProxmoxRig } from '../proxmox-rig.ts';

type PveProof = Proof<ProxmoxRig>;

const STORAGES = '/etc/pve/storage.cfg';
const confOf = (vmid: number): string => `/etc/pve/nodes/*/qemu-server/${vmid}.conf`;

/** pmxcfs allows no temporary file with other permissions, so sed cannot edit in place. */
const removeLines = (file: string, lines: string): string =>
  `file=$(echo ${file}) && text=$(sed '${lines}d' "$file") && echo "$text" > "$file"`;

/** The storage has no option is_mountpoint, so Proxmox VE itself takes the empty directory on hp3 for it. */
export const NOT_MOUNTED: PveProof = {
  faults: ['storage-inactive'],
  async provoke(rig) {
    const prepare = `mkdir -p /mnt/nas /srv/export/images/900 && touch /srv/export/images/900/vm-900-disk-0.raw
echo '/srv/export /mnt/nas none bind 0 0' >> /etc/fstab`;
    for (const name of NODES) await rig.run(name, `${prepare}${name === 'hp3' ? '' : '\nmount /mnt/nas 2>&1'}`);
    await rig.run(
      'hp1',
      String.raw`printf '\ndir: nas\n\tpath /mnt/nas\n\tcontent images\n\tshared 1\n' >> ${STORAGES}`,
    );
  },
  verify: async (rig) => assert.match(await rig.run('hp3', 'pvesm list nas'), /vm-900-disk-0/),
  async restore(rig) {
    await rig.run('hp1', removeLines(STORAGES, '/^dir: nas$/,/shared 1/'));
    for (const name of NODES) await rig.run(name, "umount /mnt/nas; sed -i '/mnt.nas/d' /etc/fstab");
  },
};

export const SUSPENDED_PVESTATD: PveProof = {
  faults: ['pvestatd-hung'],
  provoke: async (rig) => void (await rig.run('hp3', 'systemctl kill --signal=STOP pvestatd')),
  async verify(rig) {
    const age = await rig.run(
      'hp3',
      `echo $(($(date +%s) - $(grep -a 'node[^/]*/hp3:' /etc/pve/.rrd | cut -d : -f 4)))`,
    );
    assert.ok(Number(age) < 20, `the last report is ${age} s old`);
  },
};

export const LOCAL_IMAGE: PveProof = {
  faults: ['no-recovery'],
  async provoke(rig) {
    await rig.run('hp2', 'mkdir -p /var/lib/vz/template/iso && truncate -s 1M /var/lib/vz/template/iso/setup.iso');
    await rig.run('hp2', `echo 'ide2: local:iso/setup.iso,media=cdrom' >> $(echo ${confOf(102)})`);
  },
  verify: async (rig) => assert.match(await rig.run('hp2', `cat ${confOf(102)}`), /^ide2: none,media=cdrom/m),
  restore: async (rig) => void (await rig.run('hp2', removeLines(confOf(102), '/^ide2:/'))),
};

/** No node but hp2 has the bridge, and the maintenance mode makes HA try for ever. */
export const FAILING_MIGRATION: PveProof = {
  faults: ['ha-migration-failing'],
  async provoke(rig) {
    await rig.run(
      'hp2',
      `ip link add vmbr7 up type bridge && echo 'net0: virtio=BC:24:11:00:00:07,bridge=vmbr7' >> $(echo ${confOf(102)})`,
    );
    await rig.run('hp1', 'ha-manager crm-command node-maintenance enable hp2');
  },
  proves: 'fix',
  async byHand(rig, { remedy }) {
    assert.notEqual(rig.on.cluster.health.label, 'Healthy');
    assert.match(remedy?.text ?? '', /Create the bridge vmbr7 on hp[13]/);
    await rig.run('hp1', remedy?.commands?.[0] ?? assert.fail(remedy?.text));
  },
  async verify(rig) {
    await rig.assertHaStatus(/^service vm:102 \(hp2, started\)/m);
    // An LRM keeps its state "maintenance" for as long as it has a guest (work in src/PVE/HA/LRM.pm), so the manager is asked.
    const status = JSON.parse(await rig.run('hp1', 'cat /etc/pve/ha/manager_status')) as {
      node_status: Record<string, string>;
    };
    assert.equal(status.node_status['hp2'], 'online');
  },
  restore: async (rig) => void (await rig.run('hp2', `${removeLines(confOf(102), '/^net0:/')}; ip link delete vmbr7`)),
};

/** The backup is killed, as by a crash, and cannot remove its lock. */
export const KILLED_BACKUP: PveProof = {
  faults: ['stale-lock'],
  async provoke(rig) {
    await rig.run(
      'hp2',
      String.raw`printf '#!/bin/sh\n[ "$1" != backup-start ] || kill -KILL $PPID\n' > /root/hook && chmod 755 /root/hook
vzdump 102 --script /root/hook > /dev/null 2>&1; grep -x 'lock: backup' ${confOf(102)}`,
    );
  },
  verify: async (rig) => assert.doesNotMatch(await rig.run('hp2', `cat ${confOf(102)}`), /^lock:/m),
};
