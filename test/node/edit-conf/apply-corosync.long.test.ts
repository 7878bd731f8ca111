/** Applies on three real nodes with Corosync, among them those that need a restart of every node. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Applies, CONF, edit, faultsOnEitherEngine, NODES } from './apply-suite.ts';
import { LabNodes, until, whyNoCorosyncLab } from '../lab-nodes.ts';

describe('an apply on Corosync', { skip: whyNoCorosyncLab }, () => {
  const lab = new LabNodes();
  const TO_ACTIVE = 's/link_mode: passive/link_mode: active/';
  const cmap = (node: string, key: string): string => lab.on(node, `corosync-cmapctl -g ${key}`).out.trim();
  const engineOf = (node: string): string => lab.on(node, 'pidof corosync').out.trim();

  before(() => lab.formed({ engine: 'corosync' }));
  after(() => lab.remove());

  // The next tests need this token too: with its own, Corosync misses a dead node of three after 8 s (measured).
  test('of timers takes effect without a restart', () => {
    const engines = NODES.map(engineOf);
    const out = lab.run(
      'pve1',
      `${edit('s/^  version: 2/  version: 2\\n  token: 1600\\n  token_coefficient: 0/')} && pvecm conf apply /root/new.conf --yes`,
    );
    assert.match(out, /loads the file\. Nothing restarts/);
    for (const name of NODES) assert.match(cmap(name, 'runtime.config.totem.token'), /= 1600$/, name);
    assert.deepEqual(NODES.map(engineOf), engines);
  });

  test('says that an edit by hand waits for a restart, and succeeds by one', async () => {
    const version = Number(/config_version: (\d+)/.exec(lab.run('pve1', 'cat /etc/pve/corosync.conf'))?.[1]);
    const byHand = `s/ip_version: ipv4-6/ip_version: ipv4/; s/config_version: ${version}/config_version: ${version + 1}/`;
    lab.run(
      'pve1',
      `${edit(byHand)} && cp /root/new.conf /etc/pve/corosync.conf.new && mv /etc/pve/corosync.conf.new /etc/pve/corosync.conf`,
    );
    for (const name of NODES)
      await until(`the edit on ${name}`, 30_000, () =>
        cmap(name, 'totem.config_version').endsWith(` = ${version + 1}`),
      );
    assert.match(cmap('pve2', 'totem.ip_version'), /= ipv4-6$/);
    const out = lab.run('pve1', `${edit('s/token: 1600/token: 1650/')} && pvecm conf apply /root/new.conf --yes`);
    assert.match(out.replace(/\s+/g, ' '), /wait(s|ing) for Corosync to be restarted on pve1, pve2 and pve3/);
    for (const name of NODES) assert.match(cmap(name, 'totem.ip_version'), /= ipv4$/, name);
    lab.run('pve1', `${edit('s/token: 1650/token: 1600/')} && pvecm conf apply /root/new.conf --yes`);
  });

  describe('that fails', () => {
    const applies = new Applies(lab);
    before(() => applies.remember());
    faultsOnEitherEngine(lab, applies, { expression: 's/token: 1600/token: 1900/', mark: 'token: 1900' });
  });

  test('of link_mode restarts one node after the other, as it has announced, and quorum holds all the time', async () => {
    const engines = NODES.map(engineOf);
    const { ended } = lab.begin('pve1', `${edit(TO_ACTIVE)} && pvecm conf apply /root/new.conf --yes`);
    let least = 3;
    let over = false;
    void ended.then(() => (over = true));
    while (!over) {
      // pve1 restarts last, so it sees the restarts of the others.
      const seen = lab.on('pve1', 'corosync-quorumtool -s').out;
      const total = Number(/Total votes: +(\d)/.exec(seen)?.[1] ?? '3');
      if (/Quorate/.test(seen) && engineOf('pve1') === engines[0]) least = Math.min(least, total);
      await sleep(150);
    }
    const { code, out, err } = await ended;
    assert.equal(code, 0, out + err);
    assert.match(out, /pve2 +restarts its cluster engine \(2 of 3\)|pve2 restarts its cluster engine \(2 of 3\)/);
    assert.ok(least >= 2, `there were ${least} votes`);
    for (const [index, name] of NODES.entries()) {
      assert.notEqual(engineOf(name), engines[index], `${name} has restarted`);
      assert.match(cmap(name, 'totem.link_mode'), /= active$/);
      await until(`three votes on ${name}`, 10_000, () => lab.quorate(name, 3));
    }
  });

  test('is rolled back when a node dies during the rolling restart, and that node returns to the old file', async () => {
    const old = lab.run('pve1', 'cat /etc/pve/corosync.conf');
    const first = engineOf('pve2');
    const back = 's/link_mode: active/link_mode: passive/';
    const { ended } = lab.begin('pve1', `${edit(back)} && pvecm conf apply /root/new.conf --yes`);
    await until('the restart of the first node', 60_000, () => {
      const now = engineOf('pve2');
      return now !== '' && now !== first;
    });
    lab.good('kill', 'pve3');
    const { code, out, err } = await ended;
    assert.equal(code, 1, out + err);
    await until('the old settings on the other two', 120_000, () =>
      ['pve1', 'pve2'].every(
        (name) =>
          lab.on(name, `cat ${CONF}`).out === old &&
          lab.on(name, 'cat /etc/pve/corosync.conf').out === old &&
          /= active$/.test(cmap(name, 'totem.link_mode')) &&
          lab.quorate(name, 2),
      ),
    );
    lab.good('start', 'pve3');
    await until('three votes', 120_000, () => lab.quorate('pve1', 3));
    await lab.shows('pve3', `cat ${CONF}`, old, 60_000);
    assert.equal((JSON.parse(lab.run('pve1', 'pvecm conf history --json')) as { open: unknown }).open, null);
  });

  test('reaches a node that was off when that node returns', async () => {
    lab.good('kill', 'pve3');
    await until('two votes', 60_000, () => lab.quorate('pve1', 2));
    lab.run('pve1', `${edit('s/token: 1600/token: 1700/')} && pvecm conf apply /root/new.conf --yes`);
    lab.good('start', 'pve3');
    await until(
      'three votes, and the new token on pve3',
      120_000,
      () => lab.quorate('pve1', 3) && /= 1700$/.test(cmap('pve3', 'runtime.config.totem.token')),
    );
  });
});
