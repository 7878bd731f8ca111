/** The acks beside Corosync on real sockets. A relay on loopback stands between two nodes, and sees, drops, repeats and changes datagrams. */
import assert from 'node:assert/strict';
import { randomBytes, randomInt } from 'node:crypto';
import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, before, test } from 'node:test';
import { ACK_PORT } from '../../../agent/core/conf/index.ts';
import { DirectMessages } from '../../../agent/engine/corosync/direct-messages.ts';
import { nodeLayout } from '../../../agent/os/layout.ts';
import { until } from '../../../agent/os/wait.ts';
import { nodeId } from '../../../agent/core/totem/ids.ts';

const WAIT_MS = 20_000;
const IDS = [1, 2];
const LINKS = [0, 1];
/** The port is fixed, so each run takes addresses of its own. */
const NETWORK = `127.${randomInt(100, 250)}.${randomInt(250)}`;
const address = (id: number, link: number): string => `${NETWORK}.${10 * link + id}`;
/** Each node has the other one at an address of the relay. */
const relayed = (id: number, link: number): string => address(id + 100, link);

const folder = mkdtempSync(join(tmpdir(), 'ringmaster-acks-'));
const relay = new Map<string, Socket>();
const wire = { toSecond: [] as Buffer[], downLinks: [] as number[] };

const pass = (to: number, link: number, bytes: Buffer): void =>
  relay.get(relayed(3 - to, link))?.send(bytes, ACK_PORT, address(to, link));

class Peer {
  readonly received: string[] = [];
  isCutOff = true;
  readonly messages: DirectMessages;
  readonly #layout;

  constructor(id: number) {
    this.#layout = nodeLayout({ RINGMASTER_ROOT: join(folder, String(id)) });
    const { blockedAcks, corosyncConf } = this.#layout;
    for (const file of [blockedAcks, corosyncConf]) mkdirSync(dirname(file), { recursive: true });
    const nodes = IDS.map((one) => {
      const links = LINKS.map((link) => `ring${link}_addr: ${(one === id ? address : relayed)(one, link)}\n`);
      return `node {\nname: pve${one}\nnodeid: ${one}\n${links.join('')}}\n`;
    });
    writeFileSync(corosyncConf, `totem {\nversion: 2\ncluster_name: acks\n}\nnodelist {\n${nodes.join('')}}\n`);
    this.messages = new DirectMessages(this.#layout, nodeId(id), 'tree', {
      received: (_sender, payload) => this.received.push(Buffer.from(payload).toString()),
      unreached: (members) => (this.isCutOff = members.length > 0),
    });
  }

  takeKey(key: Buffer): void {
    writeFileSync(this.#layout.authkey, key, { mode: 0o600 });
    this.messages.configure();
  }
}

const first = new Peer(1);
const second = new Peer(2);
const send = (text: string): void => first.messages.send(nodeId(2), Buffer.from(text));

/** A datagram may be lost, so the text is repeated. */
async function arrives(text: string): Promise<void> {
  assert.ok(await until(() => second.received.includes(text) || (send(text), false), WAIT_MS), text);
}

before(async () => {
  for (const [id, link] of IDS.flatMap((one) => LINKS.map((each) => [one, each] as const))) {
    const socket = createSocket('udp4', (bytes) => {
      if (wire.downLinks.includes(link)) return;
      if (id === 2) wire.toSecond.push(bytes);
      pass(id, link, bytes);
    });
    relay.set(relayed(id, link), socket);
    await once(socket.bind(ACK_PORT, relayed(id, link)), 'listening');
  }
  const key = randomBytes(256);
  const members = IDS.map(nodeId);
  for (const peer of [first, second]) {
    peer.takeKey(key);
    peer.messages.view({ ringId: { representative: nodeId(1), sequence: 1 }, members, joined: members, left: [] });
  }
});
after(() => {
  for (const { messages } of [first, second]) messages.close();
  for (const socket of relay.values()) socket.close();
  rmSync(folder, { recursive: true });
});

test('an ack is not readable on the wire, and counts once however often and on whichever link it is replayed', async () => {
  await arrives('the first ack');
  await arrives('a mark');
  const recorded = [...wire.toSecond];
  const had = second.received.filter((text) => text === 'the first ack');
  assert.ok(!recorded.some((bytes) => bytes.includes('the first ack')));
  for (const bytes of recorded) for (const link of LINKS) pass(2, link, bytes);
  await arrives('after the replay');
  assert.deepEqual(
    second.received.filter((text) => text === 'the first ack'),
    had,
  );
});

test('an ack with any changed byte is dropped, and the real one still counts', async () => {
  const text = 'held back '.repeat(10);
  const held: Buffer[] = [];
  const hold = (bytes: Buffer): number => held.push(bytes);
  wire.downLinks = LINKS;
  for (const link of LINKS) relay.get(relayed(2, link))?.on('message', hold);
  send(text);
  assert.ok(await until(() => held.some(({ length }) => length > text.length), WAIT_MS, 1));
  wire.downLinks = [];
  const real = held.find(({ length }) => length > text.length) ?? assert.fail();
  for (const [at, byte] of real.entries()) pass(2, 0, Buffer.from(real.with(at, byte ^ 1)));
  await arrives('after the forgeries');
  assert.ok(!second.received.some((one) => one.length > text.length / 2));
  assert.ok(await until(() => second.received.includes(text) || (pass(2, 0, real), false), WAIT_MS));
});

test('acks take the other link when theirs is down, and the node is told when both are', async () => {
  for (const down of LINKS) {
    wire.downLinks = [down];
    await arrives(`without link ${down}`);
  }
  wire.downLinks = LINKS;
  assert.ok(await until(() => first.isCutOff || (send('lost'), false), WAIT_MS));
  wire.downLinks = [];
  await arrives('the links are back');
  assert.equal(first.isCutOff, false);
});

test('a node with another key is not reached, until both have the new one', async () => {
  const key = randomBytes(256);
  second.takeKey(key);
  assert.ok(await until(() => first.isCutOff || (send('around the change'), false), WAIT_MS));
  first.takeKey(key);
  await arrives('under the new key');
});
