/** Applies that fail, on three real nodes with the bundled engine: the tests of apply-suite.ts and more. */
import assert from 'node:assert/strict';
import { after, afterEach, before, describe, test } from 'node:test';
import { apply, Applies, CONF, edit, faultsOnEitherEngine, NODES } from './apply-suite.ts';
import { LabNodes, until, whyNoLab } from '../lab-nodes.ts';

describe('an apply of corosync.conf', { skip: whyNoLab }, () => {
  const lab = new LabNodes();
  const applies = new Applies(lab);
  const TOKEN = 's/^  version: 2/  version: 2\\n  token: 1900/';

  before(async () => {
    await lab.formed();
    applies.remember();
  });
  after(() => lab.remove());
  afterEach(() => applies.allIsAsBefore());

  faultsOnEitherEngine(lab, applies, { expression: TOKEN, mark: 'token: 1900' });

  test('proceeds when another begins at once, which is refused with the name of the first', async () => {
    lab.run('pve2', edit('s/^  version: 2/  version: 2\\n  join: 60/'));
    lab.run('pve1', edit(TOKEN));
    const both = await Promise.all([
      lab.begin('pve1', apply('--confirm-within 5')).ended,
      lab.begin('pve2', apply('--confirm-within 5')).ended,
    ]);
    assert.deepEqual(both.map(({ code }) => code).sort(), [0, 1], JSON.stringify(both));
    assert.match(both.find(({ code }) => code === 1)?.err ?? '', /root@pve[12] is applying corosync.conf version \d+/);
    await until('the end of the apply', 20_000, () => applies.outcome()?.outcome === 'reverted');
    await applies.allIsAsBefore();
  });

  test('is rolled back by "pvecm conf revert" on any node', async () => {
    lab.run('pve1', `${edit(TOKEN)} && ${apply('--confirm-within 60')}`);
    assert.match(lab.run('pve3', 'pvecm conf revert'), /is running again on all nodes/);
    assert.match(applies.outcome()?.reason ?? '', /root@pve3 rolled it back/);
    await applies.allIsAsBefore();
  });

  test('is rolled back when its command is killed, at any moment', async () => {
    for (const afterMs of [250, 400, 600]) {
      lab.run(
        'pve2',
        `${edit(TOKEN)}; ${apply('--confirm-within 5')} >/dev/null 2>&1 & p=$!; sleep ${afterMs / 1000}; kill -9 $p; sleep 0.1`,
      );
      await applies.allIsAsBefore(60_000);
    }
  });

  test('is rolled back when it cuts the nodes off from each other', async () => {
    for (const name of NODES) {
      lab.run(
        name,
        'nft add table inet cut; nft "add chain inet cut in { type filter hook input priority 0; }"; nft add rule inet cut in udp dport 5999 drop',
      );
    }
    try {
      const moved = 's/linknumber: 0/linknumber: 0\\n    mcastport: 5999/';
      const { code, err } = lab.on('pve1', `${edit(moved)} && ${apply('--confirm-within 5')}`);
      assert.equal(code, 1);
      assert.match(err, /ring|were online|rejoin|did not report|had not reported|respond|answer|quorum|writable/);
      await applies.allIsAsBefore(90_000);
    } finally {
      for (const name of NODES) lab.on(name, 'nft delete table inet cut');
    }
  });

  test('changes nothing when one node rejects the file', () => {
    const former = applies.outcome();
    for (const name of ['pve1', 'pve2']) lab.run(name, 'echo 10.99.0.9 faraway >> /etc/hosts');
    const added =
      '/^nodelist {/a\\\n  node {\\\n    name: pve9\\\n    nodeid: 9\\\n    quorum_votes: 1\\\n    ring0_addr: faraway\\\n  }';
    const { code, err } = lab.on('pve1', `${edit(added)}; ${apply('')}`);
    assert.equal(code, 1);
    assert.match(err, /ring0_addr faraway cannot be resolved on pve3\..* \(line \d+\).*Nothing was changed/s);
    // The plan says it, so no apply begins.
    assert.equal(err.replace('. Nothing was changed.', ''), lab.on('pve1', 'pvecm conf diff /root/new.conf').err);
    assert.deepEqual(applies.outcome(), former);
  });

  test('leaves no trace on a node that was off from its begin to its end', async () => {
    lab.good('kill', 'pve3');
    await until('two votes', 20_000, () => lab.quorate('pve1', 2));
    const { out } = lab.on('pve1', `${edit(TOKEN)} && ${apply('--confirm-within 5')}`);
    assert.match(out, /pve3 is offline. It receives the file when it rejoins/);
    await until('the end of the apply', 30_000, () => applies.outcome()?.outcome === 'reverted');
    lab.good('start', 'pve3');
  });

  test('is rolled back when its node is cut off before the confirmation', async () => {
    lab.run('pve1', `${edit(TOKEN)} && ${apply('--confirm-within 6')}`);
    lab.good('cut', 'pve1');
    const { code, err } = lab.on('pve1', 'pvecm conf confirm');
    assert.notEqual(code, 0, err);
    for (const name of ['pve2', 'pve1']) await lab.shows(name, `cat ${CONF}`, applies.old, 40_000);
    lab.good('heal');
  });

  describe('on a node with a full disk', () => {
    before(() => {
      lab.run(
        'pve2',
        'cp -a /etc/corosync /root/kept && mount -t tmpfs -o size=64k none /etc/corosync && cp -a /root/kept/. /etc/corosync/',
      );
    });
    after(() => {
      lab.run('pve2', 'umount /etc/corosync && rm -r /root/kept');
    });

    test('changes nothing when the disk was full before', () => {
      lab.on('pve2', 'dd if=/dev/zero of=/etc/corosync/full bs=1k 2>/dev/null');
      const { code, err } = lab.on('pve1', `${edit(TOKEN)}; ${apply('')}`);
      lab.run('pve2', 'rm /etc/corosync/full');
      assert.equal(code, 1);
      assert.match(err, /pve2: it cannot be written here: .*ENOSPC.*Nothing was changed/s);
    });

    test('is rolled back when the disk fills up after the new file was installed', async () => {
      lab.run('pve1', `${edit(TOKEN)} && ${apply('--confirm-within 5')}`);
      lab.on('pve2', 'dd if=/dev/zero of=/etc/corosync/full bs=1k 2>/dev/null');
      await applies.allIsAsBefore();
      lab.run('pve2', 'rm /etc/corosync/full');
    });
  });
});
