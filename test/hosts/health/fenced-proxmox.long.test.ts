/** On Proxmox VE, a watchdog reset keeps the status amber, and an orderly shutdown does not. The health check measures everything again. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { listAcknowledgements } from '../../../agent/core/health/past-events.ts';
import { until } from '../../../agent/os/wait.ts';
import { ProceduresOnPve } from '../adopted/proxmox/procedures-on-pve.ts';
import { whyNoHosts } from '../lab/host-lab.ts';
import { NODES } from '../proxmox/pve-hosts.ts';

const WAIT_MS = 200_000;

describe('resets on Proxmox VE', { skip: whyNoHosts() }, () => {
  let on: ProceduresOnPve;
  const listLogins = (): string[] =>
    (on.cluster.health.checks.find(({ id }) => id === 'management')?.results ?? []).flatMap(({ answer, subjects }) =>
      subjects.includes('hp3') ? answer : [],
    );

  async function waitFor(holds: () => boolean | Promise<boolean>): Promise<void> {
    if (await until(() => on.found() !== null && holds(), WAIT_MS, 500)) return;
    assert.fail(JSON.stringify([on.cluster.health.headline, on.cluster.findings, on.cluster.health.checks]));
  }

  const waitForStatus = (label: string): Promise<void> =>
    waitFor(() => on.cluster.facts.nodes.every((node) => node.hasReported) && on.cluster.health.label === label);

  before(async () => {
    on = await ProceduresOnPve.up({ hasShortHaRounds: true });
    const { hosts } = on;
    // hp1 becomes the manager, and stays it.
    for (const name of ['hp2', 'hp3']) await on.run(name, 'systemctl stop pve-ha-crm');
    await hosts.waitUntilWritable();
    await hosts.cluster.addGuests([2, 3].map((n) => ({ vmid: 100 + n, node: hosts.get(`hp${n}`), isHa: true })));
    for (const name of ['hp2', 'hp3']) await on.run(name, 'systemctl start pve-ha-crm');
    await on.addHosts(NODES);
    await waitForStatus('Healthy');
  });
  after(() => on?.remove());

  test('after a node has got new host keys, the health check tries the logins again', async () => {
    const keys = '/etc/ssh/ssh_host_*';
    await on.run('hp3', `mkdir /root/keys && mv ${keys} /root/keys && ssh-keygen -A && systemctl restart ssh`);
    assert.deepEqual(listLogins(), ['yes']);
    await on.app.api.checkUp(on.cluster.id);
    assert.notDeepEqual(listLogins(), ['yes']);
    await waitFor(() => on.cluster.findings.some(({ fault }) => fault === 'login-failed'));
    await on.run('hp3', `rm ${keys} && mv /root/keys/* /etc/ssh && systemctl restart ssh`);
    await on.app.api.checkUp(on.cluster.id);
    assert.deepEqual(listLogins(), ['yes']);
  });

  test('a reset is a warning until it is acknowledged, also after a restart of the app', async () => {
    const { cluster } = on.hosts;
    await on.run('hp3', 'kill -STOP "$(systemctl show --property MainPID --value pve-ha-lrm)"');
    await waitFor(() => cluster.resets.length > 0);
    await cluster.waitForBoots();
    await waitForStatus('hp3 was reset');
    const { findings, health, id } = on.cluster;
    assert.deepEqual([health.level, health.isSound], ['notice', true]);
    assert.match(health.headline, /hp3 was reset by its watchdog at/);
    await on.app.api.acknowledge(id, findings.flatMap(listAcknowledgements));
    assert.equal(on.cluster.health.level, 'good');
    on.app.close();
    on.reopen();
    await waitForStatus('Healthy');
  });

  test('an orderly shutdown raises no warning, although the manager fences the node', async () => {
    const { hosts } = on;
    await hosts.attempt('hp2', 'systemctl poweroff');
    const isFenced = `journalctl -t pve-ha-crm | grep -q "fencing: acknowledged .* 'hp2'"`;
    await waitFor(async () => (await hosts.attempt('hp1', isFenced)).code === 0);
    await hosts.boot(['hp2']);
    await waitFor(() => on.ringOf(3) && on.cluster.facts.nodes.every((node) => node.hasReported));
    await on.app.api.checkUp(on.cluster.id);
    const logs = on.app.observations().map(({ observation }) => JSON.stringify(observation.resetLog));
    assert.match(logs.join(), /"fencings":\[.*"node":"hp2"/);
    await waitForStatus('Healthy');
  });
});
