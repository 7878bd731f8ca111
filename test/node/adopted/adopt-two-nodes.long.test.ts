/** An adopted cluster of one node takes a second and loses it again: each change has a moment without quorum. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { reviewChange, consequencesOf } from '../../../agent/core/conf/index.ts';
import { knownFactsOf } from '../../../renderer/features/apply/known-facts.ts';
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
    assert.match(quorum.detail, /will lose quorum for a few seconds, until two has started/);
    await on.succeeded(await on.app.api.join(on.cluster.id, [second]));
    const saved = `test ! -e ${cib} && tar -xzOf /var/lib/ringmaster-backups/*-before-join.tar.gz ${cib.slice(1)}`;
    assert.match(await hosts.run('two', saved), /epoch="9"/);
    await until('two votes', 30_000, () => on.quorate(2));
    assert.match(await hosts.run('one', 'corosync-quorumtool -s || true'), /Expected votes: +2/);
  });

  test('gets design advice from the real interfaces and storage connections', async () => {
    const server = hosts.address('two');
    const perl = (code: string): string => `setsid perl -MIO::Socket::INET -e '${code}; sleep 30' >/dev/null 2>&1 &`;
    await hosts.run('two', perl('$s = IO::Socket::INET->new(LocalPort => 3260, Listen => 1)'));
    await hosts.run('one', perl(`for (1..20) { last if $s = IO::Socket::INET->new("${server}:3260"); sleep 1 }`));
    const running = on.onDisk('one');
    const advice = await until('the advice on storage', 30_000, async () => {
      const machines = await on.app.api.machines(on.cluster.id, []);
      const found = reviewChange(running, { ...knownFactsOf(on.cluster), running, machines }).advice;
      return found.find(({ rule }) => rule === 'storage-on-active-link') ?? false;
    });
    assert.ok(advice.message.endsWith(`with the iSCSI server ${server}.`), advice.message);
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
    const running = on.onDisk('one');
    const tolerated = () => consequencesOf(running, { ...knownFactsOf(on.cluster), running }).rows[0]?.after;
    await until(
      'the live consequences',
      20_000,
      () => tolerated() === '0 (no quorum now: two is offline)',
      () => `${tolerated()}`,
    );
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
