/**
 * Tests virtual machines on a Debian host with systemd: the programs for them are installed on demand, and the machines stop
 * and start with the host.
 */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { until } from '../../../agent/os/wait.ts';
import { diskOf, readPulse, vmScript } from '../../../electron/lab/guests/tiny-guests.ts';
import { installAgentOn } from '../app-on-host.ts';
import { HostLab, whyNoHosts } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';

const START_MS = 60_000;

describe('guests on a host with systemd', { skip: whyNoHosts() }, () => {
  let lab: HostLab;
  let host: Host;
  const boots = async (vmid: number): Promise<number> => {
    const { stdout } = await host.attempt(`dd if=${diskOf(vmid)} bs=512 skip=1 count=1 status=none | head -c 27`);
    return readPulse(stdout)?.boots ?? 0;
  };

  before(async () => {
    lab = await HostLab.up(1);
    const [first] = lab.hosts;
    assert.ok(first);
    host = first;
    await installAgentOn(lab);
    await host.run('pvecm create lab');
  });
  after(() => lab?.down());

  test('a host without guests has neither packages nor a service for them', async () => {
    assert.equal((await host.attempt('command -v virsh')).code, 1);
    assert.equal((await host.attempt('systemctl is-active ringmaster-guests')).stdout, 'inactive\n');
  });

  test('the first guest brings both', async () => {
    const { code, stderr, stdout } = await host.attempt('qm create 200 --memory 16');
    assert.equal(code, 0, stdout + stderr);
    assert.match(stdout, /installed the packages libvirt-daemon-system/);
    for (const name of ['ringmaster-guests', 'pve-guests', 'pve-manager'])
      assert.equal(await host.run(`systemctl is-active ${name}`), 'active\n');
    // The host is itself a container, so libvirt cannot use its cgroups.
    await host.run(`echo 'cgroup_controllers = []' >> /etc/libvirt/qemu.conf && systemctl restart libvirtd`);
    for (const vmid of [100, 101])
      await host.run(vmScript('hp1', vmid, ['onboot: 1', `startup: order=${vmid},down=20`]));
    await host.run('qm start 100 && qm start 101');
    assert.ok(await until(async () => (await boots(101)) === 1, START_MS, 300), 'guest 101 does not run');
  });

  test('the guests go on running while the services restart', async () => {
    const pids = await host.run('pgrep qemu-system');
    await host.run('systemctl restart ringmaster-guests libvirtd ringmaster-pmxcfs');
    assert.equal(await host.run('sleep 3; pgrep qemu-system'), pids);
  });

  test('a reboot shuts them down in the reverse order, and starts them again', async () => {
    await host.reboot();
    assert.ok(await until(async () => (await boots(101)) === 2, START_MS, 300), 'guest 101 did not start again');
    assert.equal(await boots(100), 2);
    const log = await host.run('cat /var/log/ringmaster/events.jsonl');
    const last = log.indexOf('VM 101 was stopped');
    const first = log.indexOf('VM 100 was stopped');
    assert.ok(last > 0 && first > last, `${last} ${first}`);
  });
});
