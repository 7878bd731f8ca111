/** Upgrades three nodes of the first release one by one while all of them write, on either engine. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { otherAgent } from './broken-agent.ts';
import { until } from '../lab-nodes.ts';
import { ReleasedLab } from '../released-lab.ts';
import { NODES, Writers } from './upgrade-writers.ts';

export function upgradeSuite(engine: 'totem' | 'corosync'): void {
  const lab = new ReleasedLab();
  let writers: Writers;

  const applyOn = async (node: string, token: number): Promise<void> => {
    const version = Number(/config_version: (\d+)/.exec(lab.run(node, 'cat /etc/pve/corosync.conf'))?.[1]);
    const set = `/^ *token:/d; s/^\\( *\\)version: 2$/&\\n\\1token: ${token}/; s/config_version: .*/config_version: ${version + 1}/`;
    lab.run(node, `sed '${set}' /etc/pve/corosync.conf > /root/new.conf && pvecm conf apply /root/new.conf --yes`);
    for (const name of NODES)
      await until(`${name} runs the new file`, 20_000, () => (lab.status(name)?.configVersion ?? 0) > version);
  };

  before(async () => {
    await lab.up(engine);
    writers = new Writers(lab);
    await writers.goOn(20_000);
  });
  after(() => lab.remove());

  for (const [index, node] of NODES.entries()) {
    test(`${node} is upgraded while all nodes write`, async (context) => {
      const beganMs = Date.now();
      const former = lab.versionOn(node);
      await lab.upgrade(node);
      assert.notEqual(lab.versionOn(node), former);
      await until(`${node} is back`, 60_000, () => lab.quorate(node, 3));
      await writers.goOn(60_000);
      for (const line of writers.check(beganMs, [node])) context.diagnostic(line);
    });
    if (index === 2) continue;
    test(`corosync.conf is applied from ${node} and from pve3 while releases are mixed`, async () => {
      await applyOn(node, 1500 + index * 20);
      await applyOn('pve3', 1510 + index * 20);
    });
  }

  // upgrade-pvecm.long.test.ts tests this on the bundled engine.
  if (engine === 'corosync')
    test('"pvecm upgrade" replaces the agents of all nodes, and no program fails', async (context) => {
      const beganMs = Date.now();
      await lab.upgrade('pve1', otherAgent(lab.bundle, lab.directory));
      const { code, out, err } = await lab.begin('pve1', 'pvecm upgrade').ended;
      assert.equal(code, 0, out + err);
      assert.equal(new Set(NODES.map((node) => lab.versionOn(node))).size, 1);
      await writers.goOn(60_000);
      for (const line of writers.check(beganMs, NODES)) context.diagnostic(line);
    });

  test('everything that was written is on all nodes', () => writers.end());
}
