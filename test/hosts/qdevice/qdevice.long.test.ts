/** A QDevice on a real host with systemd that has no agent, for two nodes on either engine. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { until } from '../../../agent/os/wait.ts';
import { connect, installAgent } from '../app-on-host.ts';
import { HostLab, whyNoHosts } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';

describe('a host without an agent becomes the QDevice', { skip: whyNoHosts() }, () => {
  let lab: HostLab;
  let hosts: readonly [Host, Host, Host];

  const soon = async (host: Host, script: string, withinMs = 60_000): Promise<void> => {
    const is = await until(async () => (await host.attempt(script)).code === 0, withinMs, 1_000);
    assert.ok(
      is,
      `not within ${withinMs / 1000} s on ${host.name}: ${script}\n${(await host.attempt('pvecm status')).stdout}`,
    );
  };
  const votes = (count: number): string => `pvecm status | grep -q "^Total votes: *${count}$"`;

  /** One node without power: the other one writes. Then everything is whole again. */
  async function survives(): Promise<void> {
    const [hp1, hp2] = hosts;
    await hp1.cutPower();
    await soon(hp2, 'echo alone | dd of=/etc/pve/alone conv=fsync');
    await hp1.start();
    await soon(hp1, `${votes(3)} && grep -q alone /etc/pve/alone`);
  }

  before(async () => {
    lab = await HostLab.up(3);
    const [hp1, hp2, hp3] = lab.hosts;
    assert.ok(hp1 && hp2 && hp3);
    hosts = [hp1, hp2, hp3];
    for (const host of [hp1, hp2]) {
      const connection = await connect(lab, host);
      assert.ok(connection.ok);
      await installAgent(connection.value);
      connection.value.close();
    }
    await lab.allowLogin(hp2, hp1);
    await lab.allowLogin(hp1, hp3);
    await hp1.run('pvecm create two');
    await hp2.run(`pvecm add ${hp1.address}`);
  });
  after(() => lab?.down());

  test('of the bundled engine: it gets our agent without a tree, and votes again after a reboot', async () => {
    const [hp1, , hp3] = hosts;
    await hp1.run(`pvecm qdevice setup ${hp3.address}`);
    assert.equal(
      await hp3.run('systemctl is-active ringmaster-witness; ls /etc/pve 2>/dev/null; command -v pvecm; true'),
      'active\n',
    );
    await survives();
    await hp3.reboot();
    await soon(hp1, votes(3));
    await hp1.run('pvecm qdevice remove');
  });

  test('of Corosync: all three get their packages, and the client starts with the node', async () => {
    const [hp1, hp2, hp3] = hosts;
    for (const host of [hp1, hp2]) await host.run('pvecm install-corosync');
    await hp1.run('pvecm move-engine corosync');
    await hp3.run('systemctl disable --now ringmaster-witness');
    await hp1.run(`pvecm qdevice setup ${hp3.address}`);
    assert.match(await hp2.run('corosync-quorumtool'), /Total votes: +3/);
    await survives();
    await hp1.run('pvecm qdevice remove');
    assert.equal(await hp2.run('systemctl is-enabled corosync-qdevice || true'), 'disabled\n');
  });
});
