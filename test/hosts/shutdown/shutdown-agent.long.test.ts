/** Shuts down and starts a cluster with our agent, which has VMs with and without HA, and a service. */
import assert from 'node:assert/strict';
import type { HaState } from '../../../agent/core/pacemaker/ha-state.ts';
import { GUEST_PACKAGES } from '../../../agent/guests/needs/programs.ts';
import { until } from '../../../agent/os/wait.ts';
import { diskOf, vmScript } from '../../../electron/lab/guests/tiny-guests.ts';
import { writeFile } from '../../broken-states/fault.ts';
import { FENCE_AGENT, PREPARE_AGENTS } from '../../power-cuts/pacemaker-target.ts';
import { installAgentOn, presentAgent } from '../app-on-host.ts';
import { HostLab, RUN_LOG } from '../lab/host-lab.ts';
import { DISABLE } from '../lab/host.ts';
import { PACEMAKER_PACKAGES } from '../pacemaker-hosts.ts';
import { PowerSwitch } from '../power-switch.ts';
import { describeShutdown, type Rig } from './rounds.ts';

/** libvirt logs why a domain has ended before it calls the hook. */
const HOOK = `#!/bin/sh
case $2 in
  started) action=start ;;
  stopped) if grep 'shutting down, reason=' "/var/log/libvirt/qemu/$1.log" | tail -n 1 | grep -q '=shutdown'; then action=stop; else action=kill; fi ;;
  *) exit 0 ;;
esac
echo "$(date +%s%3N) $action \${1#vm-} $(uname -n)" >> ${RUN_LOG}
`;

const SERVICE = `[Service]
ExecStartPre=sh -c 'echo "$$(date +%%s%%3N) start shop %H" >> ${RUN_LOG}'
ExecStart=sleep infinity
ExecStopPost=sh -c 'echo "$$(date +%%s%%3N) stop shop %H" >> ${RUN_LOG}'
`;

/** Debian's packages start an example cluster. The host is itself a container, so libvirt cannot use its cgroups. */
const PREPARE = `${DISABLE} --now pacemaker corosync
rm -f /etc/corosync/corosync.conf /var/lib/pacemaker/cib/*
${PREPARE_AGENTS}
mkdir -p /etc/libvirt/hooks
${writeFile('/etc/libvirt/hooks/qemu', HOOK)}
chmod 755 /etc/libvirt/hooks/qemu
${writeFile('/etc/systemd/system/shop.service', SERVICE)}
echo 'cgroup_controllers = []' >> /etc/libvirt/qemu.conf
systemctl daemon-reload
systemctl restart libvirtd`;

async function open(): Promise<Rig> {
  const lab = await HostLab.up(3, [...PACEMAKER_PACKAGES, ...GUEST_PACKAGES.vm]);
  let power: PowerSwitch | undefined;
  async function close(): Promise<void> {
    await power?.close();
    await lab.down();
  }
  try {
    const [hp1, hp2, hp3] = lab.hosts;
    assert.ok(hp1 && hp2 && hp3);
    const nodes = [hp1, hp2, hp3] as const;
    power = await PowerSwitch.install(nodes);
    const { fenced, withoutSupply } = power;
    await Promise.all(nodes.map((host) => host.runOnConsole(PREPARE)));
    await installAgentOn(lab);
    await hp1.run('pvecm create lab --engine corosync');
    for (const host of [hp2, hp3]) {
      await lab.allowLogin(host, hp1);
      await host.run(`pvecm add ${hp1.address}`);
    }
    // The first guest of a node starts its service for guests.
    await Promise.all(nodes.map((host) => host.run(`qm create 20${host.number} --memory 16`)));
    // 103 is off in spite of onboot, and 102 runs without it. 104 has an empty disk, so it ignores the power button.
    await Promise.all([
      hp1.run(`${vmScript('hp1', 100, ['startup: order=2'])}\n${vmScript('hp1', 103, ['onboot: 1'])}\nqm start 100`),
      hp2.run(`${vmScript('hp2', 101, ['startup: order=3', 'onboot: 1'])}
${vmScript('hp2', 104, ['startup: order=1,down=5'])}
dd if=/dev/zero of=${diskOf(104)} bs=512 count=1 conv=notrunc status=none
qm start 101`),
      hp3.run(`${vmScript('hp3', 102, ['startup: order=4'])}\nqm start 102`),
    ]);
    await hp1.run(`pvecm ha add service:shop --fence ${FENCE_AGENT} && pvecm ha add 100`);
    async function checkHa(): Promise<void> {
      let text = '';
      const isManaged = async (): Promise<boolean> => {
        text = (await nodes[0].attempt('pvecm ha status --json')).stdout;
        const { isPaused = true, resources = [] } = JSON.parse(text || '{}') as Partial<HaState>;
        const sound = resources.filter((one) => one.isManaged && one.state === 'running' && one.failures.length === 0);
        return !isPaused && sound.length === 2;
      };
      assert.ok(await until(isManaged, 120_000, 2000), text);
    }
    await checkHa();
    return {
      lab,
      nodes,
      bundleDirectory: await presentAgent(),
      hasGuests: true,
      ordered: ['100', '101', '102'],
      stubborn: { id: '104', isGuest: true, begin: () => hp2.run('qm start 104'), end: () => hp2.run('qm stop 104') },
      listResets: () => fenced,
      unplug: (host) => void withoutSupply.add(host),
      checkHa,
      close,
    };
  } catch (error) {
    await close();
    throw error;
  }
}

describeShutdown('our agent', open, '^(cancel|cycle)');
