/** The bundled engine on a test network: loss, partitions, one-way cuts, and foreign packets. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { after, afterEach, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { whyNoNamespaces, type Host } from '../namespaces.ts';
import { assertAgreement } from '../ring-history.ts';
import { RingNetwork, stays, until } from '../ring-network.ts';
import { membersOf } from '../ring-node.ts';

const MiB = 1024 * 1024;
/** From ten bytes to one mebibyte: packed together, one per datagram, and in fragments. */
const SIZES = [10, 64, 320, 1300, 1500, 8000, 40_000, 10, 10, 200_000, 10];
const small = (count: number): number[] => Array.from({ length: count }, (_, index) => 10 + ((index * 37) % 700));

/** The UDP ports on which processes of this host listen. */
function portsOf({ namespace }: Host): number[] {
  const files = ['/proc/net/udp', '/proc/net/udp6'];
  const { stdout } = spawnSync('nsenter', [`--net=/run/netns/${namespace}`, '--', 'cat', ...files], {
    encoding: 'utf8',
  });
  return [...stdout.matchAll(/^ *\d+: [0-9A-F]+:([0-9A-F]{4}) /gm)].map(([, port = '']) => Number.parseInt(port, 16));
}

describe('a ring of three nodes on a network', { skip: whyNoNamespaces }, () => {
  let ring: RingNetwork;
  before(async () => {
    ring = await RingNetwork.start({ nodes: 3, strangers: 1 });
  });
  // A failed test may have left faults in the network.
  afterEach(() => ring.network.heal());
  after(() => ring.remove());

  test('listens on UDP port 5405 where the file names none', () => {
    for (const node of ring.nodes) assert.ok(portsOf(node.host).includes(5405), portsOf(node.host).join());
  });

  test('messages of ten bytes to one mebibyte from all nodes are delivered to all in one order', async () => {
    await ring.talk(ring.nodes, [...SIZES, MiB, ...small(200)]);
  });

  test('with 10 % packet loss on every node no message is lost, and no node leaves', async () => {
    const views = ring.nodes.map((node) => node.history.views);
    for (const node of ring.nodes) await node.host.loseTenths(1);
    await ring.talk(ring.nodes, [...SIZES, ...small(200)]);
    await ring.network.heal();
    assert.deepEqual(
      ring.nodes.map((node) => node.history.views),
      views,
    );
    for (const node of ring.nodes) assert.equal(node.history.members.length, 3);
  });

  test('in a partition the larger part has quorum; afterwards all form one ring', async () => {
    const talking = Promise.all(ring.nodes.map((node) => node.say(small(300))));
    await ring.network.partition([1, 2], [3]);
    const [one, two, three] = ring.nodes;
    await Promise.all([ring.together(ring.some(1, 2)), ring.together(ring.some(3))]);
    assert.deepEqual(
      [one, two, three].map((node) => node?.status.quorum.quorate),
      [true, true, false],
    );
    const last = (await talking).slice(0, 2).map(({ lines }) => lines.at(-1) ?? '');
    await until('what nodes 1 and 2 said before is heard by both', () =>
      ring.some(1, 2).every(({ history }) => last.every((line) => history.since(0).includes(line))),
    );
    await ring.talk(ring.some(1, 2), small(50));
    await ring.network.heal();
    await ring.together();
    await ring.talk(ring.nodes, SIZES);
    assertAgreement(ring.nodes.map((node) => node.history));
  });

  test('after a time alone, all nodes form one ring again', async () => {
    await ring.network.partition([1], [2], [3]);
    await Promise.all(ring.nodes.map((node) => ring.together([node])));
    await ring.network.heal();
    await ring.together();
    await ring.talk(ring.nodes, SIZES);
    assertAgreement(ring.nodes.map((node) => node.history));
  });

  test('a node that receives nothing is left out, the others go on, and it returns when healed', async () => {
    await ring.node(3).host.dropFrom([1, 2]);
    await ring.together(ring.some(1, 2));
    await ring.talk(ring.some(1, 2), SIZES);
    await ring.network.heal();
    await ring.together();
    await ring.talk(ring.nodes, SIZES);
    assertAgreement(ring.nodes.map((node) => node.history));
  });

  test('when one node does not hear another, a majority goes on; healed, all form one ring', async () => {
    for (const [deaf, unheard] of [
      [3, 1],
      [1, 3],
    ] as const) {
      await ring.node(deaf).host.dropFrom([unheard]);
      // Any two may stay, or all three: messages can reach the deaf node through the third one.
      const working = await ring.majority();
      await ring.talk(working, small(50));
      await ring.network.heal();
      await ring.together();
    }
    await ring.talk(ring.nodes, SIZES);
    assertAgreement(ring.nodes.map((node) => node.history));
  });

  test('packets of a foreign host on the same network change nothing', async () => {
    const stranger = ring.network.host(4);
    const views = ring.nodes.map((node) => node.history.views);
    const heard = ring.nodes.map((node) => node.history.length);
    // Random bytes of every length, some with the head of genuine packets.
    await stranger.run(process.execPath, [
      '-e',
      `const { createSocket } = require('node:dgram'); const { randomBytes } = require('node:crypto');
       const socket = createSocket('udp4'); let left = 3000;
       const next = () => {
         if (left-- === 0) return socket.close();
         const bytes = randomBytes(1 + (left * 7) % 1400);
         if (left % 2 === 0) bytes[0] = left % 8;
         socket.send(bytes, 5405, '10.77.0.' + (1 + left % 3), next);
       };
       next();`,
    ]);
    await stays('nobody leaves', 300, () => ring.nodes.every((node) => membersOf(node.status).length === 3));
    assert.deepEqual(
      ring.nodes.map((node) => node.history.views),
      views,
    );
    assert.deepEqual(
      ring.nodes.map((node) => node.history.length),
      heard,
    );
    await ring.talk(ring.nodes, SIZES);
  });

  test('a node that is killed under load is noticed within 3 s, and no message of the others is lost', async () => {
    const talking = Promise.all(ring.some(1, 2).map((node) => node.say(small(500))));
    const begun = performance.now();
    await ring.node(3).end('SIGKILL');
    await ring.together(ring.some(1, 2));
    const took = performance.now() - begun;
    assert.ok(took < 3000, `${took.toFixed(0)} ms`);
    await talking;
    ring.node(3).start();
    await ring.together();
    await ring.talk(ring.nodes, SIZES);
    assertAgreement(ring.nodes.map((node) => node.history));
  });

  test('an engine that is paused for half a second under load stays in the view', async () => {
    const views = ring.nodes.map((node) => node.history.views);
    for (const node of ring.nodes) {
      node.signal('SIGSTOP');
      const talking = ring.talk(ring.nodes, small(100));
      await sleep(500);
      node.signal('SIGCONT');
      await talking;
    }
    assert.deepEqual(
      ring.nodes.map((node) => node.history.views),
      views,
    );
  });
});

describe('a ring of nine nodes on a network', { skip: whyNoNamespaces }, () => {
  let ring: RingNetwork;
  before(async () => {
    ring = await RingNetwork.start({ nodes: 9 });
  });
  after(() => ring.remove());

  test('delivers all messages in one order', async () => {
    await ring.talk(ring.nodes, SIZES);
  });

  test('loses a third of its nodes at once, goes on, and gets them back', async () => {
    await Promise.all(ring.some(7, 8, 9).map((node) => node.end('SIGKILL')));
    const rest = ring.nodes.slice(0, 6);
    await ring.together(rest);
    await ring.talk(rest, SIZES);
    for (const node of ring.some(7, 8, 9)) node.start();
    await ring.together();
    await ring.talk(ring.nodes, small(20));
    assertAgreement(ring.nodes.map((node) => node.history));
  });

  test('split into five and four, one part has quorum; healed, all form one ring', async () => {
    await ring.network.partition([1, 3, 5, 7, 9], [2, 4, 6, 8]);
    const parts = [ring.some(1, 3, 5, 7, 9), ring.some(2, 4, 6, 8)];
    await Promise.all(parts.map((part) => ring.together(part)));
    await Promise.all(parts.map((part) => ring.talk(part, small(20))));
    assert.deepEqual(
      parts.map((part) => part.map((node) => node.status.quorum.quorate)),
      [
        [true, true, true, true, true],
        [false, false, false, false],
      ],
    );
    await ring.network.heal();
    await ring.together();
    await ring.talk(ring.nodes, SIZES);
    assertAgreement(ring.nodes.map((node) => node.history));
  });
});
