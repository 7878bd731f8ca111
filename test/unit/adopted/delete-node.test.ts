/** Tests the removal of a Proxmox VE node when the member that runs "pvecm delnode" dies before it has reloaded Corosync. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as settle } from 'node:timers/promises';
import { configVersionOf, removeNode, setConfigVersion } from '../../../agent/core/conf/index.ts';
import { known } from '../../../agent/core/health/observation/observation.ts';
import { deleteNode, type Member } from '../../../electron/host/drivers/proxmox/pvecm-steps.ts';
import { toReading } from '../../../electron/host/read-host/host-reading.ts';
import { conf, facts, NAMES } from './recorded-cluster.ts';

const [FIRST = '', SECOND = '', REMOVED = ''] = NAMES;
const BEFORE = setConfigVersion(conf, 4);
const removal = removeNode(conf, 3);
const AFTER = setConfigVersion(removal.ok ? removal.value : assert.fail(removal.error), 5);

/** `onDisk`: the file that the second member has once pvecm has run. pvecm does not return until `loseConnection`. */
async function startRemoval(onDisk: string) {
  const pvecm = Promise.withResolvers<string>();
  const reloads: string[] = [];
  const lines: string[] = [];
  let running = BEFORE;
  const memberOf = (name: string): Member => {
    const shell = async (script: string): Promise<string> => {
      if (script.includes('pvecm delnode')) return pvecm.promise;
      if (!script.includes('corosync-cfgtool -R')) return '"quorate": 1';
      reloads.push(name);
      running = onDisk;
      return '';
    };
    const inspect = async () => {
      const runningConf = known({ 'totem.config_version': String(configVersionOf(running)) }, 0);
      const file = known(onDisk, 0);
      return toReading({ ...facts(name).observation, runningConf, diskConf: file, sharedConf: file });
    };
    return { name, host: { name, shell }, link: { inspect, observe: inspect } } as unknown as Member;
  };
  const first = memberOf(FIRST);
  const deletion = deleteNode(first, [first, memberOf(SECOND)], REMOVED, (line) => lines.push(line));
  await settle();
  const loseConnection = (): Promise<void> => {
    pvecm.reject(new Error('The connection was lost'));
    return deletion;
  };
  return { lines, loseConnection, reloads };
}

test('another member reloads Corosync while the dead one is still awaited, and only once', async ({ mock }) => {
  mock.timers.enable({ apis: ['setInterval'] });
  const { lines, loseConnection, reloads } = await startRemoval(AFTER);
  mock.timers.tick(10_000);
  await settle();
  assert.deepEqual(reloads, [SECOND]);
  await loseConnection();
  assert.deepEqual(reloads, [SECOND]);
  assert.deepEqual(lines, [`The connection was lost. The other members have removed ${REMOVED}.`]);
});

test('another member reloads Corosync when the connection is lost at once', async () => {
  const { loseConnection, reloads } = await startRemoval(AFTER);
  await loseConnection();
  assert.deepEqual(reloads, [SECOND]);
});

test('nothing is reloaded, and the removal fails, when the file still lists the node', async () => {
  const { loseConnection, reloads } = await startRemoval(setConfigVersion(conf, 5));
  await assert.rejects(loseConnection(), /The connection was lost/);
  assert.deepEqual(reloads, []);
});
