/** The advice of the page leads a real pcs cluster out of a lost quorum, when one node returns and one never does. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { recoverFrom } from '../../administrator/on-hosts.ts';
import { whyNoHosts } from '../lab/host-lab.ts';
import { PcsCluster } from '../pcs-cluster.ts';

describe('the administrator on pcs', { skip: whyNoHosts() }, () => {
  let cluster: PcsCluster;

  before(async () => {
    cluster = await PcsCluster.up();
  });
  after(() => cluster?.down());

  test('quorum is forced on one of three nodes, one returns, and the other is removed', async () => {
    const { lab, nodes, power } = cluster;
    const [hp1, hp2, hp3] = nodes;
    power.withoutSupply.add(hp2).add(hp3);
    const moves = await recoverFrom({
      lab,
      nodes,
      failing: new Map([
        [hp2, 'broken'],
        [hp3, 'lost'],
      ]),
      restoreSupply: (host) => power.withoutSupply.delete(host),
    });
    assert.match(moves.join('\n'), /^Continue without hp2 and hp3…$[^]*^Choose the side to keep…$[^]*^power on hp2$/m);
    await hp1.runOnConsole(
      "! grep hp3 /etc/corosync/corosync.conf && crm_mon -1 | grep 'Online: . hp1 hp2 ' && crm_resource --locate -r app | grep running",
    );
  });
});
