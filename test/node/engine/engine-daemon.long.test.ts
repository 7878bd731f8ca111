/** The bundled engine as real processes on loopback: ring, votes, groups, crash, pause, reload. No root needed. */
import assert from 'node:assert/strict';
import { spawn, type ChildProcess } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import type { EngineStatus } from '../../../agent/core/engine/engine.ts';
import type { EngineOptions, EngineHost } from '../engine-process.ts';
import { confOf } from '../ring-conf.ts';
import { RingNodes, until } from '../ring-network.ts';
import { membersOf, RingNode } from '../ring-node.ts';

const command = join(import.meta.dirname, '../../../agent/cli/main.ts');
const addressOf = (id: number): string => `127.83.7.${id}`;
const conf = (nodes: number, version: number, totem: Record<string, string> = {}): string =>
  confOf({ nodes, version, totem, clusterName: 'loop', addresses: (node) => [addressOf(node)] });

/** `ringmaster-agent engine` of a node. */
const engineCommand = ({ env }: RingNode<EngineHost>): ChildProcess =>
  spawn(process.execPath, [command, 'engine'], { env, stdio: 'ignore' });
const ended = (child: ChildProcess): Promise<number | null> => new Promise((resolve) => child.once('exit', resolve));

describe('the bundled engine on loopback', () => {
  const directory = mkdtempSync(join(tmpdir(), 'ringmaster-engine-'));
  const nodeOf = (number: number): RingNode<EngineHost> => {
    const program = join(import.meta.dirname, '../ring-member.ts');
    const options: EngineOptions = { engine: 'totem', program, root: join(directory, `n${number}`) };
    return new RingNode({ number, spawn, spawnService: spawn }, options);
  };
  const ring = new RingNodes([1, 2, 3].map(nodeOf));
  const [one, two, three] = ring.nodes as [RingNode<EngineHost>, RingNode<EngineHost>, RingNode<EngineHost>];

  /** Why a node left the ring, as node 1 sees it. */
  const reasonOf = (id: number): string => one.status.members.find(({ nodeId }) => nodeId === id)?.left?.reason ?? '';
  const oneSees = async (what: string, holds: (status: EngineStatus) => boolean): Promise<EngineStatus> => {
    await until(
      what,
      () => holds(one.status),
      () => one.seen(),
    );
    return one.status;
  };

  before(() => {
    for (const node of ring.nodes) {
      node.write(conf(3, 1));
      node.start();
    }
  });
  after(async () => {
    for (const node of ring.nodes) await node.close();
    rmSync(directory, { recursive: true, force: true });
  });

  test('three nodes form one ring, quorate, with one ring id', async () => {
    await ring.together();
    for (const { status } of ring.nodes) {
      assert.equal(status.quorum.quorate, true);
      assert.deepEqual(status.ringId, one.status.ringId);
      assert.equal(status.quorum.totalVotes, 3);
    }
  });

  test('links to the peers are measured', async () => {
    const { links } = await oneSees('links', (seen) => seen.links.length === 2 && seen.links.every((l) => l.connected));
    for (const link of links) assert.ok(link.latencyUs !== null && link.latencyUs > 0);
  });

  test('five hundred messages of each node, large ones too, are delivered to all in one order', async () => {
    await ring.talk(
      ring.nodes,
      Array.from({ length: 500 }, (_, index) => (index === 250 ? 1_000_000 : 10)),
    );
  });

  test('a killed node leaves the view, and is back after its start', async () => {
    await three.end('SIGKILL');
    await ring.together([one, two]);
    assert.match(reasonOf(3), /; last heard \d+ ms earlier, on link 0$/);
    assert.equal(one.status.quorum.quorate, true);
    await until('its engine is down', () => three.status.state.kind === 'down');
    three.start();
    await ring.together();
  });

  test('a node that hangs for longer than the token timeout leaves the ring and returns', async () => {
    two.signal('SIGSTOP');
    await oneSees('two members', (status) => membersOf(status).length === 2);
    two.signal('SIGCONT');
    await ring.together();
  });

  test('a node without the others has no quorum', async () => {
    await two.end('SIGTERM');
    // A node that ends while a ring forms cannot say goodbye to it.
    await oneSees('two members', (seen) => membersOf(seen).length === 2);
    await three.end('SIGTERM');
    const status = await oneSees('one member', (seen) => membersOf(seen).length === 1);
    assert.equal(status.quorum.quorate, false);
    assert.equal(status.quorum.totalVotes, 1);
    assert.equal(reasonOf(3), 'its engine was stopped');
  });

  test('the command "engine" runs an engine alone, which leaves the ring in order on SIGTERM', async () => {
    const child = engineCommand(two);
    await oneSees('two members', (seen) => membersOf(seen).length === 2);
    child.kill('SIGTERM');
    assert.equal(await ended(child), 0);
    await oneSees('one member', (seen) => membersOf(seen).length === 1);
    assert.equal(reasonOf(2), 'its engine was stopped');
  });

  test('a reload applies a new node and a new token timeout, and refuses an invalid file', async () => {
    one.write(conf(4, 2, { token: '1500' }));
    const report = await one.client.reload();
    assert.equal(report.configVersion, 2);
    assert.match(report.live.join('\n'), /n4 is in the nodelist[\s\S]*token timeout/);
    await oneSees('four expected votes', ({ quorum }) => quorum.expectedVotes === 4);
    one.write('totem {\n');
    await assert.rejects(one.client.reload(), /is invalid/);
    assert.equal(one.status.configVersion, 2);
  });

  test('an invalid file ends the engine with 8, an address of another machine with 15', async () => {
    const stranger = nodeOf(9);
    stranger.write('totem {\n');
    assert.equal(await ended(engineCommand(stranger)), 8);
    stranger.write(conf(3, 1).replaceAll(addressOf(1), '192.0.2.1').replaceAll('n1', 'n9'));
    assert.equal(await ended(engineCommand(stranger)), 15);
  });
});
