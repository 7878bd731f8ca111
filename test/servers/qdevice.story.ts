/** Two nodes with sbd on softdog keep a service under HA. m3 is their QDevice. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { assertResets, formCluster, haHas, hasVotes, onEach, runsOn, scene } from './cluster.ts';
import { m1, m2, m3, servers } from './servers.ts';

const NODES = [m1, m2];
/** The nodes miss the QDevice within 30 s, and their watchdogs would fire 35 s later. */
const QDEVICE_AWAY_MS = 90_000;

let home = m1;
let other = m2;
const startOfService = (): Promise<string> => home.run('systemctl is-active work; systemctl show -P InvocationID work');

scene('two nodes and a QDevice put a service under HA', async () => {
  await servers('up', '3');
  await onEach(NODES, (node) =>
    node.write('/etc/systemd/system/work.service', '[Service]\nExecStart=sleep infinity\n'),
  );
  await formCluster('corosync', m1, m2);
  await m1.run(`pvecm qdevice setup ${m3.address} --ssh-option StrictHostKeyChecking=accept-new`);
  await hasVotes(NODES, 3);
  await m1.run('pvecm ha add service:work --fence softdog');
  await haHas(m1, NODES);
  if ((await runsOn(m1, 'work', NODES)) === m2) [home, other] = [m2, m1];
  assertResets(NODES, [0, 0]);
});

scene('a node that is cut off resets, and the other takes its service over', async () => {
  await servers('cut', home.number);
  const cutAt = Date.now();
  await hasVotes([other], 2);
  await other.shows('systemctl is-active work || test $? = 3', /^(active|activating)/);
  console.log(`The service runs again ${Math.round((Date.now() - cutAt) / 1000)} s after the cut.`);
  assertResets([home, other], [1, 0]);
  await servers('mend', home.number);
  [home, other] = [other, home];
  await hasVotes(NODES, 3);
  await haHas(home, NODES);
  await runsOn(other, 'work', [home]);
  assert.equal((await other.attempt('systemctl is-active work')).stdout, 'inactive\n');
  assertResets([home, other], [0, 1]);
});

scene('the loss of the QDevice resets nobody, and stops nothing', async () => {
  const started = await startOfService();
  await servers('power-off', m3.number);
  const away = sleep(QDEVICE_AWAY_MS);
  await hasVotes(NODES, 2);
  await away;
  await servers('power-on', m3.number);
  await hasVotes(NODES, 3);
  assert.equal(await startOfService(), started);
  assertResets([home, other], [0, 1]);
});
