/** A bridge under link 1 loses its NIC in three ways, with the real ifupdown2. Each must have its own cause, and advice that works. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { until } from '../../../agent/os/wait.ts';
import { AppOnCluster } from '../../node/app-on-cluster.ts';
import { whyNoHosts } from '../lab/host-lab.ts';
import { useIfupdown2 } from '../lab/ifupdown.ts';
import { CLUSTER_NAME, NODES, PveHosts } from '../proxmox/pve-hosts.ts';

const INTERFACES = '/etc/network/interfaces';

const USE_BRIDGE = String.raw`set -e
ifdown net10
sed -i 's/^auto net10/auto vmbr1/; s/^iface net10 inet static/iface net10 inet manual\n\niface vmbr1 inet static\n\tbridge-ports net10\n\tbridge-stp off\n\tbridge-fd 0/' ${INTERFACES}
ifup --with-depends vmbr1`;

describe('a bridge without its NIC', { skip: whyNoHosts(), timeout: 600_000 }, () => {
  let hosts: PveHosts;
  let on: AppOnCluster;

  /** The earlier tests make the link flap, which has a finding of its own. */
  const listAdvice = (): string =>
    on.cluster.findings
      .filter(({ fault }) => fault !== 'link-flaps')
      .map(({ message, remedy }) => `${message} ${remedy?.text}`)
      .join('\n');

  async function waitFor(holds: () => boolean): Promise<void> {
    if (await until(() => on.found() !== null && holds(), 60_000, 200)) return;
    assert.fail(`${listAdvice()}\n${await hosts.run('hp3', `ip address; cat ${INTERFACES}`)}`);
  }

  const waitForLinks = (): Promise<void> => waitFor(() => on.ringOf(3) && on.cluster.health.isSound);

  async function diagnose() {
    await waitFor(() => on.cluster.facts.linksDown.length === 2);
    const { causes } = await on.app.api.planRepair(on.cluster.id, {});
    return causes.find(({ kind }) => kind === 'network') ?? assert.fail(JSON.stringify(causes));
  }

  before(async () => {
    hosts = await PveHosts.up({ hasSecondLink: true });
    await useIfupdown2(hosts.get('hp3'));
    await hosts.run('hp3', USE_BRIDGE);
    await hosts.waitUntilWritable();
    on = new AppOnCluster(hosts, CLUSTER_NAME);
    for (const name of NODES) await on.app.api.addHost(hosts.login(name));
    await waitForLinks();
  });
  after(async () => {
    await on?.app.close();
    await hosts?.remove();
  });

  test('a port that is shut down is named as such', async () => {
    await hosts.run('hp3', 'ifdown net10');
    await waitFor(() => listAdvice().includes('Bring net10 on hp3 up again.'));
    const { commands = [], title } = await diagnose();
    assert.equal(title, 'Link 1: The interface net10 is down on hp3');
    for (const { command, where } of commands) await hosts.run(where, command);
    await waitForLinks();
  });

  test('a port that has left the bridge is attached again by a reload', async () => {
    await hosts.run('hp3', 'ip link set net10 nomaster');
    const { advice, title } = await diagnose();
    assert.equal(title, 'Link 1: net10 is not attached to vmbr1 on hp3');
    await hosts.run('hp3', /"(ifreload.*?)"/.exec(advice ?? '')?.[1] ?? assert.fail(title));
    await waitForLinks();
  });

  test('a NIC with a new name is not taken for a cable fault', async () => {
    // As at a boot, ifup fails for the port, and creates the bridge with its address all the same.
    await hosts.run(
      'hp3',
      'ifdown vmbr1; ip link set net10 down && ip link set net10 name enp5s0 && { ifup -a 2>&1; :; }',
    );
    await waitFor(() => listAdvice().includes('No NIC is attached to vmbr1 on hp3.'));
    assert.doesNotMatch(listAdvice(), /cable/);
    const { details, title } = await diagnose();
    assert.equal(title, 'Link 1: The port net10 of vmbr1 does not exist on hp3');
    assert.match(details.join(), /Not in use: .*enp5s0/);
    await hosts.run('hp3', `sed -i s/net10/enp5s0/ ${INTERFACES} && ifreload -a`);
    await waitForLinks();
  });
});
