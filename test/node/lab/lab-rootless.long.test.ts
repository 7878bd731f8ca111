/** A lab for users without root: processes on loopback with an embedded SSH server, and no mount. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { after, before, describe, test } from 'node:test';
import type { LabStatus } from '../../../electron/lab/lab.ts';
import { LabNodes, until } from '../lab-nodes.ts';

const skip = process.platform === 'linux' ? false : 'the lab runs on Linux';

describe('a lab without root', { skip }, () => {
  const lab = new LabNodes();

  before(() => void lab.good('up', '--rootless'));
  after(() => {
    lab.good('down');
    assert.equal(existsSync(lab.directory), false, 'the directory is still there');
    lab.remove();
  });

  test('has three members and a free host, each with its own address', () => {
    const { nodes, kind } = JSON.parse(lab.good('status', '--json')) as LabStatus;
    assert.equal(kind, 'processes');
    assert.deepEqual(
      nodes.map(({ name, state, member }) => `${name} ${state} ${member}`),
      ['pve1 running true', 'pve2 running true', 'pve3 running true', 'spare1 running false'],
    );
    assert.equal(new Set(nodes.map(({ address }) => address)).size, 4);
  });

  test('is quorate, and loses the vote of a killed node until that one is started again', async () => {
    assert.match(lab.good('exec', 'pve2', '--', 'pvecm', 'status'), /^Quorate: +Yes$/m);
    lab.good('kill', 'pve3');
    await until('two votes', 20_000, () => lab.quorate('pve1', 2));
    lab.good('start', 'pve3');
    await until('three votes', 20_000, () => lab.quorate('pve1', 3));
  });

  test('"pvecm status" on a host without a cluster says so, and exits with 2', () => {
    const { code, err } = lab.on('spare1', 'pvecm status');
    assert.equal(code, 2);
    assert.match(err, /is not in a cluster/);
  });

  test('"pvecm add" makes the free host a member', async () => {
    const { nodes } = JSON.parse(lab.good('status', '--json')) as LabStatus;
    lab.run('spare1', `pvecm add ${nodes[0]?.address}`);
    await until('four votes', 20_000, () => lab.quorate('pve1', 4));
  });

  test('a second supervisor does not start on a node', () => {
    const { code, err } = lab.on('pve1', '"$RINGMASTER_ROOT/var/lib/ringmaster/current/ringmaster-agent" supervise');
    assert.equal(code, 1);
    assert.match(err, /already running/);
  });

  test('says why its nodes cannot be cut off', () => {
    const { code, err } = lab.lab('cut', 'pve1');
    assert.notEqual(code, 0);
    assert.match(err, /loopback/);
  });
});
