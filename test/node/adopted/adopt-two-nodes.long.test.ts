/** An adopted cluster of one node takes a second and loses it again: each change has a moment without quorum. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { AppOnCluster } from '../app-on-cluster.ts';
import { CorosyncHosts } from '../corosync-hosts.ts';
import { until, whyNoCorosyncLab } from '../lab-nodes.ts';

describe('an adopted cluster of one node', { skip: whyNoCorosyncLab, timeout: 240_000 }, () => {
  let hosts: CorosyncHosts;
  let on: AppOnCluster;
  let first = '';
  let second = '';

  before(async () => {
    hosts = await CorosyncHosts.make(['one', 'two']);
    await hosts.startCorosync(['one'], hosts.conf('small', ['one'], 1000));
    on = new AppOnCluster(hosts, 'small');
    first = (await on.app.api.addHost(hosts.host('one'))).id;
    await until('the ring of one', 40_000, () => on.quorate(1));
  });
  after(() => on.remove());

  test('takes a second node, after a warning that there is no quorum until that node is in the ring', async () => {
    second = (await on.app.api.addHost(hosts.host('two'))).id;
    const isRead = (): boolean =>
      (on.app.snapshot().hosts.find(({ id }) => id === second)?.adopted?.corosync ?? null) !== null;
    await until('the state of host two', 20_000, isRead);
    const cib = '/var/lib/pacemaker/cib/cib.xml';
    await hosts.run(
      'two',
      `mkdir -p /var/lib/pacemaker/cib; echo '<cib epoch="9"><primitive id="web"/></cib>' > ${cib}`,
    );
    const { checks, procedure } = await on.app.api.preflightJoin(on.cluster.id, [second]);
    assert.match(procedure?.losses.join(' ') ?? '', /The old CIB of two, which has resources, is removed/);
    const quorum = checks.find(({ id }) => id === 'quorum');
    assert.equal(quorum?.state, 'warn', JSON.stringify(checks, null, 1));
    assert.match(quorum.detail, /no quorum for some seconds, until two has started/);
    await on.succeeded(await on.app.api.join(on.cluster.id, [second]));
    const saved = `test ! -e ${cib} && tar -xzOf /var/lib/ringmaster-backups/*-before-join.tar.gz ${cib.slice(1)}`;
    assert.match(await hosts.run('two', saved), /epoch="9"/);
    await until('two votes', 30_000, () => on.quorate(2));
    assert.match(await hosts.run('one', 'corosync-quorumtool -s || true'), /Expected votes: +2/);
  });

  test('has quorum again with one dead node when it expects fewer votes, and takes that node back', async () => {
    const recorded = async (name: 'meanUs' | 'loss'): Promise<boolean> => {
      const query = { node: 1, peer: 2, link: 0, points: 10, pointMs: 60_000 };
      const { isOfApp, series } = await on.app.api.linkHistory(on.cluster.id, query);
      return isOfApp && series[name].some((value) => (value ?? 0) > 0);
    };
    await until('a round trip in the history of the link', 40_000, () => recorded('meanUs'));
    await hosts.run('two', 'kill -9 $(pidof corosync)');
    await until('the loss of quorum', 30_000, () => !on.cluster.quorum.quorate);
    await assert.rejects(
      on.plan((text) => text),
      { message: /no quorum/ },
    );
    await until('the loss in the history of the link', 40_000, () => recorded('loss'));
    await on.app.api.expectVotes(first, 1);
    await until('quorum with one vote', 20_000, () => on.quorate(1));
    await hosts.run('two', 'service corosync start');
    await until('two votes', 40_000, () => on.quorate(2));
    // Corosync never expects fewer votes than are present.
    await assert.rejects(on.app.api.expectVotes(first, 1), /expects 2 votes|Unable to set expected votes/);
  });

  test('has quorum alone after the second node is removed', async () => {
    await on.succeeded(await on.app.api.removeNodes(on.cluster.id, [2], false));
    await until('one vote', 30_000, () => on.quorate(1));
    assert.doesNotMatch(on.onDisk('one'), /two/);
    assert.match(await hosts.run('one', 'corosync-quorumtool -s || true'), /Expected votes: +1/);
  });
});
