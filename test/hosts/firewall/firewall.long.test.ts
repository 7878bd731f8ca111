/** Tests the firewall on a Debian host with apt and systemd. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '../../../agent/os/wait.ts';
import { installAgentOn } from '../app-on-host.ts';
import { HostLab, whyNoHosts } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';

const UNIT = 'ringmaster-firewall.service';
const RULES = 'nft list chain inet ringmaster input';

describe('the firewall of a Debian host', { skip: whyNoHosts() }, () => {
  let lab: HostLab;
  let host: Host;
  const works = async (script: string): Promise<boolean> => (await host.attempt(script)).code === 0;

  before(async () => {
    lab = await HostLab.up(1);
    const [first] = lab.hosts;
    assert.ok(first);
    host = first;
    await host.run('apt-get -q -y purge nftables');
    await installAgentOn(lab);
    await host.run('pvecm create lab');
  });
  after(() => lab?.down());

  test('nftables is installed when the firewall is switched on, and not before', async () => {
    await host.run("mkdir -p /etc/pve/firewall && echo '[OPTIONS]' > /etc/pve/firewall/cluster.fw");
    await sleep(5_000);
    assert.equal(await works('command -v nft'), false);
    await host.run("printf '[OPTIONS]\\nenable: 1\\n' > /etc/pve/firewall/cluster.fw");
    assert.ok(await until(() => works(RULES), 120_000, 500), await host.run('pvecm firewall status || true'));
    // The node reports the change a moment later.
    assert.ok(await until(() => works('pvecm firewall status'), 20_000, 500));
    assert.match(await host.run('pvecm firewall status'), /^hp1 +on since /);
  });

  test('after a reboot the rules are there before the network', async () => {
    assert.ok(await until(() => works('test -e /var/lib/ringmaster/firewall.nft'), 30_000, 300));
    await host.reboot();
    await host.run(RULES);
    assert.ok(await until(() => works('systemctl is-active ringmaster-pmxcfs'), 60_000, 300));
    const since = async (unit: string): Promise<number> =>
      Number(await host.run(`systemctl show --property=ActiveEnterTimestampMonotonic --value ${unit}`));
    const rules = await since(UNIT);
    const pmxcfs = await since('ringmaster-pmxcfs.service');
    assert.ok(rules > 0 && rules < pmxcfs, `the rules after ${rules} µs, pmxcfs after ${pmxcfs} µs`);
  });

  test('its rules are removed together with the agent', async () => {
    await host.run('/var/lib/ringmaster/current/ringmaster-agent uninstall');
    assert.equal(await host.run('nft list tables'), '');
    assert.equal(await works(`systemctl cat ${UNIT}`), false);
  });
});
