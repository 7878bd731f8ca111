/** Tests the log lines of the bundled engine about packets that do not belong to its ring. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { engineSettings } from '../../../agent/core/engine/settings.ts';
import { endpointsOf } from '../../../agent/engine/bundled/udp/link-sockets.ts';
import { Wire, wireConfig } from '../../../agent/engine/bundled/wire.ts';
import { encodePacket, testKeyOf } from '../../../agent/probe/packet.ts';
import { nodeId } from '../../../agent/core/totem/ids.ts';

const PORT = 20_000 + (process.pid % 20_000);
const CONF = `totem {
  version: 2
  cluster_name: wire
  transport: udpu
  interface {
    linknumber: 0
    mcastport: ${PORT}
  }
}
nodelist {
  node {
    nodeid: 1
    ring0_addr: 127.0.0.1
  }
  node {
    nodeid: 2
    ring0_addr: 127.0.0.2
  }
}
`;

const TEST_PACKET = encodePacket(testKeyOf(Buffer.alloc(256, 7)), {
  test: '0123456789abcdef',
  from: 3,
  link: 0,
  kind: 'unicast',
  isOver: false,
  ageMs: 5,
  pulse: 7,
  number: 12,
  first: 2,
  sent: 13,
  sentAt: Date.now(),
  echo: null,
  wasLate: false,
  text: '',
});

test('a member logs a stranger on its port, and not the network test of its own product', async () => {
  const settings = engineSettings(CONF);
  assert.ok(settings.ok);
  const said: string[] = [];
  const nothing = (): void => undefined;
  const config = wireConfig(settings.value, await endpointsOf(settings.value.nodes, 'ipv4'), [], nodeId(1));
  const wire = new Wire(nodeId(1), 1, config, (bytes) => randomBytes(bytes), {
    turn: (work) => work(performance.now()),
    packet: nothing,
    other: nothing,
    reachable: nothing,
    datagram: nothing,
    link: nothing,
    detours: nothing,
    log: (_, message) => void said.push(message),
    nameOf: () => null,
  });
  await wire.open(config, performance.now());
  const member = createSocket('udp4');
  await new Promise<void>((resolve) => member.bind(0, '127.0.0.2', resolve));
  const send = async (bytes: Uint8Array): Promise<void> => {
    await new Promise<void>((resolve) => member.send(bytes, PORT, '127.0.0.1', () => resolve()));
    await sleep(50);
  };
  try {
    await send(TEST_PACKET);
    assert.deepEqual(said, []);
    await send(Buffer.from('GET / HTTP/1.1\r\n'.repeat(10)));
    assert.equal(said.length, 1);
    assert.match(said[0] ?? '', /^invalid packets are arriving/);
  } finally {
    member.close();
    await wire.close();
  }
});
