/** Two pcs nodes get a QDevice from a server that has neither sshd nor pcsd. The tests build on each other. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { whyNoHosts } from '../lab/host-lab.ts';
import { PcsCluster, type PcsNodes } from '../pcs-cluster.ts';
import { PcsApp, readHostStates, readStarts } from '../pcs-membership.ts';
import { checkFootprint } from '../security/footprint.ts';
import { moveQnetd, ServerWithoutSsh } from './server-without-ssh.ts';

describe('a QDevice without SSH on pcs', { skip: whyNoHosts() }, () => {
  let cluster: PcsCluster<PcsNodes>;
  let ours: PcsApp;
  let id: string;
  let server: ServerWithoutSsh;

  before(async () => {
    cluster = await PcsCluster.up({ size: 2, hasSpare: true });
    await moveQnetd(cluster.qnetd);
    ours = await PcsApp.open(cluster.lab);
    await ours.app.api.removeHost(ours.hostId(cluster.qnetd));
    id = await ours.findCluster(cluster.nodes);
    server = new ServerWithoutSsh(ours.app, id, cluster.qnetd);
  });
  after(async () => {
    ours?.close();
    await cluster?.down();
  });

  test('an empty or foreign certificate changes nothing', () => server.assertBadAnswersRefused(cluster.nodes));

  test('the answer of a CA that the server does not use is undone', async () => {
    const [hp1] = cluster.nodes;
    const conf = await hp1.run('cat /etc/corosync/corosync.conf');
    const answer = await server.exchange();
    await server.loseCertificates();
    assert.match((await server.add(answer)) ?? '', /not those of the server at this address.* as healthy as before/);
    assert.equal(await hp1.run('cat /etc/corosync/corosync.conf; ls /etc/corosync/qdevice/net'), conf);
    assert.match(await hp1.run('corosync-quorumtool -s'), /Expected votes: +2\n[^]*2Node Quorate/);
  });

  test('one pasted answer gives both nodes the vote, and restarts nothing', async () => {
    const starts = await readStarts(cluster.nodes);
    await checkFootprint(cluster.nodes, 'QDevice', async () =>
      assert.equal(await server.add(await server.exchange()), null),
    );
    await server.assertVotes(cluster.nodes);
    assert.deepEqual(await readStarts(cluster.nodes), starts);
    assert.doesNotMatch(await cluster.nodes[1].run('corosync-quorumtool -s'), /2Node/);
  });

  test('a server that has lost its CA is a finding, and another answer fixes it', async () => {
    await server.loseCertificates();
    assert.match(await server.waitForFinding(), /accepts connections, but does not vote/);
    assert.equal(await server.add(await server.exchange()), null);
    await server.assertVotes(cluster.nodes);
  });

  test('a node joins and leaves without the server', async () => {
    const { nodes, spare } = cluster;
    await ours.finish(ours.app.api.join(id, [ours.hostId(spare)]));
    await server.assertVotes([...nodes, spare]);
    const states = await readHostStates([spare]);
    assert.match(states['hp5'] ?? '', /pcs status: 0[^]*hp1: Online\nhp2: Online\nhp5: Online/);
    await ours.findCluster([...nodes, spare]);
    await ours.finish(ours.app.api.removeNodes(id, [ours.nodeId(id, spare)], false));
    await server.assertVotes(nodes);
  });
});
