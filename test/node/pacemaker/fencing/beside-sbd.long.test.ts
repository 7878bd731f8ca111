/** Tests a new key, a removal and a join on real Corosync, where sbd seems to be armed on one node. No test runs sbd. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { LabNodes, until, whyNoCorosyncLab } from '../../lab-nodes.ts';
import { NO_SBD, SEEMING_SBD } from '../../seeming-sbd.ts';

const WANTS = '/etc/systemd/system/multi-user.target.wants';

void describe('a cluster with sbd on pve2', { skip: whyNoCorosyncLab }, () => {
  const lab = new LabNodes();
  let address = '';
  let firstKey = '';
  const key = (node: string): string => lab.run(node, 'sha256sum < /etc/corosync/authkey');

  before(async () => {
    const { nodes } = await lab.formed({ engine: 'corosync' });
    address = nodes.find(({ name }) => name === 'pve2')?.address ?? '';
    firstKey = key('pve1');
    lab.run('pve2', SEEMING_SBD);
  });
  after(() => lab.remove());

  void test('refuses a new key, on whichever node it is asked for', () => {
    for (const node of ['pve1', 'pve2']) {
      const { code, err } = lab.on(node, 'pvecm rekey');
      assert.notEqual(code, 0, err);
      assert.match(err, /A new key may cause a loss of quorum.*cannot be disarmed/s);
    }
    for (const node of ['pve1', 'pve2', 'pve3']) assert.equal(key(node), firstKey);
  });

  void test('keeps its key after a removal', async () => {
    lab.run('pve2', 'pvecm delnode pve3 --yes');
    assert.equal(key('pve1'), firstKey);
    await until(
      'pve3 to be a host of its own',
      30_000,
      () => lab.on('pve3', 'test ! -e /etc/corosync/corosync.conf && touch /etc/pve/own').code === 0,
    );
  });

  void test('refuses a node that would start Pacemaker without sbd', async () => {
    lab.run('pve3', `mkdir -p ${WANTS} && ln -sf /lib/systemd/system/pacemaker.service ${WANTS}/`);
    const { code, err } = lab.on('pve3', `pvecm add ${address}`);
    assert.notEqual(code, 0, err);
    assert.match(err, /Pacemaker would exit on pve3 without sbd.*The cluster is unchanged/s);
    assert.doesNotMatch(lab.run('pve1', 'cat /etc/pve/corosync.conf'), /pve3/);
    lab.run('pve3', 'test ! -e /etc/corosync/corosync.conf');
    await until('quorum of two', 10_000, () => lab.quorate('pve1', 2));
  });

  void test('gets a new key once sbd is off', async () => {
    lab.run('pve2', NO_SBD);
    await until('a new key', 60_000, () => key('pve1') !== firstKey || lab.on('pve1', 'pvecm rekey').code === 0);
    await until('the same key on both', 20_000, () => key('pve1') !== firstKey && key('pve1') === key('pve2'));
  });
});
