/**
 * Tests that a new node may lose its power at any moment of its join: the members accept writes again within 30 s, and the host
 * is a member or what it was before. A node that is only slow joins. Runs on both engines.
 */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import type { EngineKind } from '../../../agent/core/conf/engines.ts';
import type { Lab } from '../../../electron/lab/lab.ts';
import { openLab } from '../../../electron/lab/open.ts';
import { LabNodes, until, whyNoCorosyncLab, whyNoLab } from '../lab-nodes.ts';

const CONF = '/etc/corosync/corosync.conf';

function brokenJoin(engine: EngineKind): void {
  const nodes = new LabNodes();
  let lab: Lab | null = null;
  let address = '';
  const isWritable = (): boolean => nodes.on('pve1', 'echo x > /etc/pve/x').code === 0;
  const listed = (): string => nodes.run('pve1', `grep -c nodeid: ${CONF}`).trim();

  before(async () => {
    nodes.good('up', '--nodes', '1', '--engine', engine);
    lab = await openLab(nodes.directory);
    address = /ring0_addr: (\S+)/.exec(nodes.run('pve1', `cat ${CONF}`))?.[1] ?? '';
    nodes.run('spare1', 'echo own > /etc/pve/own');
  });
  after(() => nodes.remove());

  test('a node that dies when it has its files costs a cluster of one its quorum for less than 30 s', async () => {
    const joining = nodes.begin('spare1', `pvecm add ${address}`);
    const conf = join(nodes.directory, 'nodes/spare1', CONF);
    for (const end = Date.now() + 60_000; !existsSync(conf) && Date.now() < end;) await sleep(2);
    await lab?.kill('spare1');
    const died = Date.now();
    await joining.ended;
    assert.equal(isWritable(), false);
    await until('the cluster of one to be writable', 60_000, isWritable);
    const tookMs = Date.now() - died;
    assert.ok(tookMs < 30_000, `it took ${tookMs} ms`);
    assert.equal(listed(), '1');
  });

  test('the node is what it was when it has its power again', async () => {
    await lab?.start('spare1');
    await until('its own files', 60_000, () => nodes.on('spare1', 'cat /etc/pve/own').out === 'own\n');
    assert.equal(nodes.on('spare1', `test -e ${CONF}`).code, 1);
    nodes.run('spare1', 'echo x > /etc/pve/x');
    assert.equal(isWritable(), true);
  });

  test('it can join then, although it needs 35 s to stop its pmxcfs, and a power cut after that leaves it a member', async () => {
    const supervisor = nodes.run('spare1', 'pgrep -f "agent.mjs supervis[e]"').trim();
    const joining = nodes.begin('spare1', `pvecm add ${address}`);
    await until('the member to run the new file', 60_000, () => nodes.status('pve1')?.members.length === 2);
    nodes.run('spare1', `kill -STOP ${supervisor}`);
    await sleep(35_000);
    nodes.run('spare1', `kill -CONT ${supervisor}`);
    const { code, err } = await joining.ended;
    assert.equal(code, 0, err);
    assert.equal(nodes.quorate('pve1', 2), true);
    await lab?.kill('spare1');
    await lab?.start('spare1');
    await until('both votes', 60_000, () => nodes.quorate('pve1', 2) && nodes.quorate('spare1', 2));
    assert.equal(listed(), '2');
  });

  test('a command waits for an engine that answers late', () => {
    const pid = nodes.run('pve1', engine === 'totem' ? 'pgrep -x pmxcfs' : 'pgrep -x corosync').trim();
    const paused = `kill -STOP ${pid}; (sleep 8; kill -CONT ${pid}) & pvecm link status; code=$?; wait; exit $code`;
    const { code, err } = nodes.on('pve1', paused);
    assert.equal(code, 0, err);
  });
}

describe('a broken join on the bundled engine', { skip: whyNoLab }, () => brokenJoin('totem'));
describe('a broken join on Corosync', { skip: whyNoCorosyncLab }, () => brokenJoin('corosync'));
