/** The repair of the causes from public reports, on Proxmox VE. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { until } from '../../../agent/os/wait.ts';
import { waitFor } from '../../broken-states/fault.ts';
import { whyNoHosts } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';
import { PveCluster } from '../proxmox/pve-cluster.ts';
import { breakNetwork, replaceQnetdCa, testRepairCauses } from './repair-causes.ts';

/** "Separate a Node Without Reinstalling" of the administration guide. */
const separate = (host: Host): Promise<string> =>
  host.runOnConsole(`systemctl stop pve-cluster corosync
pmxcfs -l < /dev/null > /dev/null 2>&1
rm -f /etc/pve/corosync.conf /etc/corosync/corosync.conf /etc/corosync/authkey
kill $(cat /run/pve-cluster.pid)
${waitFor('! pidof pmxcfs', 20)}
systemctl start pve-cluster`);

describe('causes from public reports on Proxmox VE', { skip: whyNoHosts() }, () => {
  let pve: PveCluster;
  const session = testRepairCauses(async () => {
    pve = await PveCluster.up({ hasSecondLink: true, hasQnetd: true });
    const works = `grep -c '"online": 1' /etc/pve/.members | grep -x 3 && cmp /etc/pve/corosync.conf /etc/corosync/corosync.conf && touch /etc/pve/local/writable`;
    return {
      name: 'virt',
      lab: pve.lab,
      nodes: pve.nodes,
      works,
      wipe: separate,
      down: () => pve.down(),
    };
  });

  test('each network fault is named, and its command ends it', () => breakNetwork(session()));

  test('the QDevice server has a new CA, and then one node loses its certificates', async () => {
    const { backend } = session();
    const id = backend.snapshot().clusters[0]?.id ?? '';
    const server = backend.snapshot().hosts.find(({ host }) => host.address === pve.qnetd.address)?.id ?? '';
    const { procedure } = await backend.api.planWitness(id, server);
    const confirmed = procedure?.confirmations.map((confirmation) => confirmation.id) ?? [];
    const { operation } = await backend.api.addWitness(id, server, { confirmed, passwords: {} });
    const find = () => backend.snapshot().operations.find((candidate) => candidate.id === operation);
    await until(() => (find()?.state ?? 'running') !== 'running', 300_000, 250);
    assert.equal(find()?.state, 'done', find()?.error ?? '');
    await replaceQnetdCa(session(), pve.qnetd);
  });

  test('pve-cluster cannot start over a file in /etc/pve, and without an address for its own name', async () => {
    const { app, last } = session();
    await last.runOnConsole(`set -e
cat /root/.ssh/authorized_keys > /root/keys
cp --remove-destination /root/keys /root/.ssh/authorized_keys
systemctl stop pve-cluster
echo kept > /etc/pve/notes
sed '/hp3/s/^[^ ]*/127.0.1.1/' /etc/hosts > /root/hosts && cat /root/hosts > /etc/hosts`);
    const { backupDirectory, causes } = await app.repair(['name-resolution', 'service-stopped']);
    assert.match(
      causes.flatMap(({ details, title }) => [title, ...details]).join(),
      /on hp3, because the directory is not empty/,
    );
    assert.equal(await last.runOnConsole(`cat ${backupDirectory}/mount-point/notes`), 'kept\n');
    await last.runOnConsole(
      `getent ahosts hp3 | grep -w ${last.address} && ${waitFor('touch /etc/pve/local/writable', 30)}`,
    );
  });

  test('a separated node is removed, and its copy of the HA configuration cannot start the guests', async () => {
    const { app, backend, first, last } = session();
    await pve.addGuests([{ vmid: 101, node: first, isHa: true }]);
    await separate(last);
    await app.plan(['not-a-member']);
    const { procedure } = (await backend.api.planRemoval(backend.snapshot().clusters[0]?.id ?? '', [3])) ?? {};
    assert.match(
      procedure?.checks.map(({ detail }) => detail).join() ?? '',
      /still has an HA configuration with vm:101/,
    );
    await app.repairInPage(['not-a-member'], { strayNodes: 'remove' });
    await last.runOnConsole('! test -e /etc/pve/ha/resources.cfg');
    assert.doesNotMatch(await first.run('pvecm nodes; cat /etc/pve/corosync.conf'), /hp3/);
    assert.deepEqual(await pve.nodesRunning(101), [first.name]);
  });
});
