/** After a fencing on a cluster of pcs, the commands that `ringmaster check` prints lead back to OK. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../../../agent/os/wait.ts';
import { whyNoHosts } from '../lab/host-lab.ts';
import { PcsCluster } from '../pcs-cluster.ts';
import { createUser } from './clusters.ts';

test('a script starts a fenced node, and acknowledges its fencing', { skip: whyNoHosts() }, async (t) => {
  const cluster = await PcsCluster.up();
  t.after(() => cluster.down());
  const [hp1, , hp3] = cluster.nodes;
  const user = createUser(cluster.lab, cluster.nodes);
  t.after(() => user.remove());
  const run = (...args: string[]) => user.run(...args, '--timeout', '150');
  async function waitForCommand(pattern: RegExp): Promise<string> {
    let stdout = '';
    const isPrinted = async (): Promise<boolean> => pattern.test((stdout = (await run('check', hp1.address)).stdout));
    assert.ok(await until(isPrinted, 120_000, 2000), stdout);
    console.log(stdout);
    return pattern.exec(stdout)?.[1] ?? assert.fail();
  }

  await hp1.run('stonith_admin --reboot hp3');
  await cluster.power.waitForBoots();
  await hp3.run(await waitForCommand(/^ +(systemctl start .*pacemaker)$/m));
  await cluster.waitForResources();
  const command = await waitForCommand(/^ +ringmaster (acknowledge .*)$/m);
  assert.match((await run('acknowledge', hp1.address, '--node', 'hp2')).stdout, /no such warning/);
  const acknowledged = await run(...command.split(' '));
  assert.match(acknowledged.stdout, /^Acknowledged node-fenced of hp3, up to .* UTC\.\n$/, acknowledged.all);
  assert.equal(acknowledged.code, 0);
  await waitForCommand(/^(OK) - /);
});
