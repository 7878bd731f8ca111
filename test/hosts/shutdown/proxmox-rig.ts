/** Builds a Proxmox VE cluster with HA for the shutdown tests. Its shutdown policy is "migrate", so a plain poweroff would hang. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import type { Host } from '../lab/host.ts';
import { PveCluster } from '../proxmox/pve-cluster.ts';
import type { Rig } from './rounds.ts';

const createVm = (host: Host, vmid: number, ...lines: string[]): string =>
  `printf '%s\\n' 'memory: 64' ${lines.map((line) => `'${line}'`).join(' ')} > /etc/pve/nodes/${host.name}/qemu-server/${vmid}.conf`;

/** Keeps the lines in which the LRM has taken its lock since the job announced the power-off. The unit stops after the LRM. */
const WATCH_POWER_OFF = `set -e
cat > /root/watch-power-off <<'END'
journalctl -b -o cat | sed -n '/powers off for the cluster shutdown/,$p' | grep 'wait_for_agent_lock => active' > /root/watchdog-at-power-off
END
printf '%s\\n' '[Unit]' 'Before=pve-ha-lrm.service' '[Service]' 'RemainAfterExit=yes' 'ExecStart=true' 'ExecStop=-sh /root/watch-power-off' \\
  '[Install]' 'WantedBy=multi-user.target' > /etc/systemd/system/watch-power-off.service
systemctl --quiet enable --now watch-power-off`;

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
    await Promise.all(cluster.nodes.map((host) => host.runOnConsole(WATCH_POWER_OFF)));
    await cluster.waitForHa();
    return {
      lab: cluster.lab,
      nodes: cluster.nodes,
      hasGuests: true,
      ordered: ['100', '101', '102'],
      stubborn: {
        id: '104',
        isGuest: true,
        begin: () => hp2.runOnConsole('touch /run/hung-104 && qm start 104'),
        end: () => hp2.runOnConsole('rm /run/hung-104 && qm stop 104'),
      },
      listResets: () => cluster.resets.map(({ node }) => node),
      checkPowerOff() {
        const logs = cluster.nodes.map((host) => readFileSync(host.path('/root/watchdog-at-power-off'), 'utf8'));
        assert.deepEqual(logs, ['', '', ''], 'the LRM has opened the watchdog again');
      },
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
