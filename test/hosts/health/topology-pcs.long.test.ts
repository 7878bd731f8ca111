/** The facts of the diagram on a real pcs cluster, and its prediction of a failure beside what then happens. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { Topology } from '../../../agent/core/health/topology/topology.ts';
import { until } from '../../../agent/os/wait.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import { waitFor as waitInShell } from '../../broken-states/fault.ts';
import { RepairThroughApp } from '../../node/repair/repair-through-app.ts';
import { whyNoHosts } from '../lab/host-lab.ts';
import { PcsCluster } from '../pcs-cluster.ts';
import { PcsApp } from '../pcs-membership.ts';

/** The counters of knet are read every 30 s, and two readings are needed. */
const SETTLE_MS = 150_000;

describe('the topology of a pcs cluster', { skip: whyNoHosts() }, () => {
  let cluster: PcsCluster;
  let ours: PcsApp;
  let id = '';
  const view = (): ClusterView =>
    ours.app.snapshot().clusters.find((shown) => shown.id === id) ?? assert.fail('no cluster');
  const waitFor = async (holds: (topology: Topology) => boolean): Promise<void> =>
    assert.ok(await until(() => holds(view().topology), SETTLE_MS, 200), JSON.stringify(view().topology));
  const findNode = (wanted: string, note: string | null): number | undefined =>
    view().topology.nodes.find(({ resources }) => resources.some((own) => own.id === wanted && own.note === note))
      ?.nodeId;

  before(async () => {
    cluster = await PcsCluster.up();
    ours = await PcsApp.open(cluster.lab);
    id = await ours.findCluster(cluster.nodes);
    await waitFor(
      ({ nodes, stopped }) => stopped.length === 0 && nodes.every(({ cabling, fencing }) => cabling && fencing),
    );
  });

  after(async () => {
    ours.close();
    await cluster.down();
  });

  it('names the DC, the fence device, the NIC under the link, and the link in use', async () => {
    const dc = /DC: (hp\d)/.exec(await cluster.nodes[0].run('crm_mon -1'))?.[1];
    const { nodes } = view().topology;
    assert.deepEqual(
      nodes.flatMap(({ nodeId, role }) => (role === 'DC' ? `hp${nodeId}` : [])),
      [dc],
    );
    for (const { cabling, fencing } of nodes) {
      assert.equal(fencing?.detail, 'Fenced by power.');
      assert.deepEqual(
        cabling?.links.map(({ device }) => [device.kind, device.hasCarrier]),
        [['nic', true]],
      );
    }
    await waitFor(({ linksInUse }) => linksInUse?.join() === '0');
    assert.equal(
      (await ours.app.api.linkPairs(id, 0)).filter(({ mtu, state }) => state === 'up' && mtu !== null).length,
      6,
    );
  });

  it('predicts that everything stops without quorum', async () => {
    const { effects } = await ours.app.api.forecastFailure(id, [], false);
    assert.deepEqual(
      effects.map(({ fate, name }) => `${name} ${fate}`),
      ['address stops', 'app stops', 'db stops'],
    );
  });

  it('predicts the node to which a group moves when its node loses power', async () => {
    const lost = findNode('app', null) ?? assert.fail();
    const { basis, effects } = await ours.app.api.forecastFailure(id, [lost], true);
    assert.match(basis, new RegExp(`fencing of hp${lost} and each start succeed`));
    const moved = effects.find(({ name }) => name === 'app');
    assert.equal(moved?.fate, 'moves');
    await cluster.nodes[lost - 1]?.cutPower();
    await waitFor(() => ![undefined, lost].includes(findNode('app', null)));
    // When the two remaining nodes have equal scores, Pacemaker may choose either, and the forecast lists both.
    assert.ok(moved.to.includes(`hp${findNode('app', null)}`), moved.to.join());
  });

  it('shows the resources on the last node after Repair has removed two lost nodes, also from the CIB', async () => {
    const last = cluster.nodes[(findNode('app', null) ?? 0) - 1] ?? assert.fail();
    const lost = cluster.nodes.filter((host) => host !== last);
    await cluster.power.waitForBoots();
    await last.runOnConsole(waitInShell('crm_resource --wait --timeout 5', 120));
    cluster.power.isEnabled = false;
    await Promise.all(lost.map((host) => host.cutPower()));
    await last.runOnConsole(
      waitInShell('crm_mon -1 | grep "WITHOUT quorum" && ! ls /run/Dummy-* && ! ls /run/Stateful-*', 120),
    );
    const { steps } = await new RepairThroughApp(ours.app, 'web').repair(['no-majority'], {
      missingNodes: 'permanent',
    });
    assert.match(steps.map(({ title }) => title).join(), /Stop Pacemaker,Remove hp. and hp. from the CIB/);
    await waitFor(() => findNode('app', null) === last.number);
    assert.match(await last.run('crm_resource --locate --resource app'), new RegExp(`running on: ${last.name}`));
    assert.deepEqual((await last.run('pcs status nodes')).match(/hp\d/g), [last.name]);
  });
});
