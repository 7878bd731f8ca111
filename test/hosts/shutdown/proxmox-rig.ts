/** Builds a Proxmox VE cluster with HA for the shutdown tests. Its shutdown policy is "migrate", so a plain poweroff would hang. */
import assert from 'node:assert/strict';
import type { Host } from '../lab/host.ts';
import { PveCluster } from '../proxmox/pve-cluster.ts';
import type { Rig } from './rounds.ts';

const createVm = (host: Host, vmid: number, ...lines: string[]): string =>
  `printf '%s\\n' 'memory: 64' ${lines.map((line) => `'${line}'`).join(' ')} > /etc/pve/nodes/${host.name}/qemu-server/${vmid}.conf`;

export async function openProxmox(release: 8 | 9): Promise<Rig> {
  const cluster = await PveCluster.up({ hasShortHaRounds: true, release });
  try {
    const [hp1, hp2, hp3] = cluster.nodes;
    // 103 is off in spite of onboot, and 102 runs without it. 104 ignores the power button.
    await hp1.runOnConsole(`set -e
echo 'ha: shutdown_policy=migrate' >> /etc/pve/datacenter.cfg
${createVm(hp1, 100, 'startup: order=2')}
${createVm(hp2, 101, 'startup: order=3', 'onboot: 1')}
${createVm(hp3, 102, 'startup: order=4')}
${createVm(hp1, 103, 'onboot: 1')}
${createVm(hp2, 104, 'startup: order=2,down=5', 'acpi: 0')}
${createVm(hp3, 105, 'startup: order=2')}`);
    await Promise.all([
      hp1.runOnConsole('qm start 100'),
      hp2.runOnConsole('qm start 101'),
      hp3.runOnConsole('qm start 102 && qm start 105'),
    ]);
    await hp1.runOnConsole(
      `mkdir -p /etc/pve/ha && printf 'vm: %s\\n\\tstate started\\n\\n' 100 101 105 > /etc/pve/ha/resources.cfg`,
    );
    await cluster.waitForHa();
    return {
      lab: cluster.lab,
      nodes: cluster.nodes,
      ordered: ['100', '101', '102'],
      stubborn: {
        id: '104',
        isGuest: true,
        begin: () => hp2.runOnConsole('touch /run/hung-104 && qm start 104'),
        end: () => hp2.runOnConsole('rm /run/hung-104 && qm stop 104'),
      },
      listResets: () => cluster.resets.map(({ node }) => node),
      async checkHa() {
        await cluster.waitForHa();
        assert.doesNotMatch(await hp1.runOnConsole('ha-manager status'), /disarm|ignored/);
        // Otherwise the next reboot would kill the guests.
        assert.equal(await hp1.runOnConsole('systemctl is-active pve-guests'), 'active\n');
      },
      close: () => cluster.down(),
    };
  } catch (error) {
    await cluster.down();
    throw error;
  }
}
