/** The repair of the causes from public reports, on a cluster that the real pcs created. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { until } from '../../../agent/os/wait.ts';
import { waitFor } from '../../broken-states/fault.ts';
import { whyNoHosts } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';
import { PASSWORD, PcsCluster } from '../pcs-cluster.ts';
import { completeEdit, replaceQnetdCa, testRepairCauses } from './repair-causes.ts';

const wipe = (host: Host): Promise<string> =>
  host.runOnConsole(`systemctl stop pacemaker corosync-qdevice corosync
rm -rf /etc/corosync/{corosync.conf,authkey,qdevice/net/nssdb} /etc/pacemaker/authkey /var/lib/pacemaker/cib/* /var/lib/pcsd/{known-hosts,pcs_users.conf}`);

describe('causes from public reports on pcs', { skip: whyNoHosts() }, () => {
  let pcs: PcsCluster;
  const session = testRepairCauses(async () => {
    pcs = await PcsCluster.up();
    const conf = await pcs.nodes[0].run('cat /etc/corosync/corosync.conf');
    await pcs.restart(conf.replace(/^( *)ring0_addr: .*\.(\d+)$/gm, '$&\n$1ring1_addr: 10.10.10.$2'));
    await pcs.waitForResources();
    const works = `crm_mon -1 | grep 'Online: . hp1 hp2 hp3 ' && crm_resource --locate -r app | grep -c running | grep -x 1`;
    return { name: 'web', lab: pcs.lab, nodes: pcs.nodes, works, wipe, down: () => pcs.down() };
  });

  test('pcs reaches the rebuilt node in both directions, and no node was fenced', async () => {
    const { first, last } = session();
    // The second command also sends the tokens to the other nodes, through pcsd.
    for (const host of [first, last])
      await host.run(`pcs status pcsd && pcs host auth hp2 -u hacluster -p ${PASSWORD}`);
    assert.deepEqual(pcs.power.fenced, []);
  });

  test('the printed commands stop the second copy of a resource that Pacemaker does not manage', async () => {
    const { app, cluster, first } = session();
    const listCopies = async (): Promise<string[]> => {
      const found = await Promise.all(pcs.nodes.map((host) => host.attemptOnConsole('test -e /run/Dummy-app.state')));
      return pcs.nodes.flatMap(({ name }, index) => (found[index]?.code === 0 ? name : []));
    };
    const original = await listCopies();
    const second = pcs.nodes.find(({ name }) => !original.includes(name)) ?? assert.fail();
    await first.runOnConsole('crm_attribute --name maintenance-mode --update true');
    await second.runOnConsole('crm_resource --resource app --force-start --force && crm_resource --refresh -r app');
    const { causes } = await app.plan(['finding'], {}, (plan) => plan.causes.some(({ title }) => /twice/.test(title)));
    const commands = causes.find(({ title }) => /twice/.test(title))?.commands ?? [];
    assert.ok(commands[0]?.where.split(' or ').includes(second.name), JSON.stringify(commands));
    for (const { command } of commands) await second.runOnConsole(command);
    assert.deepEqual(await listCopies(), original);
    await first.runOnConsole(`${waitFor(cluster.works, 60)} && crm_attribute --name maintenance-mode --delete`);
  });

  test('an edit on one node is completed on all', () => completeEdit(session()));

  test('the QDevice server has a new CA, and then one node loses its certificates', async () => {
    const { name } = pcs.qnetd;
    await pcs.qnetd.run(`echo hacluster:${PASSWORD} | chpasswd && systemctl start pcsd corosync-qnetd`);
    await session().first
      .run(`until pcs host auth ${name} -u hacluster -p ${PASSWORD}; do sleep 2; [ $SECONDS -lt 90 ] || exit; done
pcs quorum device add model net host=${name} algorithm=lms`);
    await replaceQnetdCa(session(), pcs.qnetd);
  });

  test('Remove works for a rebuilt node, whose pcsd refuses the cluster', async () => {
    const { app, backend, first, last } = session();
    await wipe(last);
    await app.plan(['not-a-member']);
    const id = backend.snapshot().clusters.find(({ name }) => name === 'web')?.id ?? '';
    const { procedure } = (await backend.api.planRemoval(id, [3])) ?? {};
    const answers = { confirmed: procedure?.confirmations.map((confirmation) => confirmation.id) ?? [], passwords: {} };
    const { operation } = await backend.api.removeNodes(id, [3], false, answers);
    const find = () => backend.snapshot().operations.find((candidate) => candidate.id === operation);
    await until(() => (find()?.state ?? 'running') !== 'running', 300_000, 250);
    assert.equal(find()?.state, 'done', find()?.error ?? '');
    assert.doesNotMatch(await first.run('pcs status nodes both'), /hp3/);
  });
});
