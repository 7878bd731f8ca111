/** Tests the transport of the control sockets: a bad line closes its own connection and has no other effect. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { connect, createServer, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { createBirpc } from 'birpc';
import { jsonLines } from '../../../agent/os/json-lines.ts';
import { connectSocket } from '../../../agent/os/socket-client.ts';

interface Greeter {
  greet(name: string): string;
}

const BAD_LINES = ['hello', 'null', '7', '"text"', '{', '{"t":"q","m":{"toString":1}}'];

describe('a server of JSON lines', () => {
  const folder = mkdtempSync(join(tmpdir(), 'ringmaster-lines-'));
  const path = join(folder, 'socket');
  let server: Server;

  before(async () => {
    server = createServer((socket) => {
      const channel = jsonLines(socket, socket, () => {
        rpc.$close();
        socket.destroy();
      });
      const rpc = createBirpc<object, Greeter>({ greet: (name) => `hello ${name}` }, channel);
    });
    await new Promise<void>((resolve) => server.listen(path, resolve));
  });
  after(() => {
    server.close();
    rmSync(folder, { recursive: true });
  });

  /** Sends the text, and returns the answer when the server ends the connection or `lines` lines have come. */
  const send = (text: string, lines = Infinity): Promise<string> =>
    new Promise((resolve) => {
      let heard = '';
      const socket = connect(path, () => socket.write(text));
      socket.setEncoding('utf8').on('data', (chunk: string) => {
        heard += chunk;
        if (heard.split('\n').length > lines) socket.destroy();
      });
      socket.on('error', () => undefined);
      socket.on('close', () => resolve(heard));
    });

  for (const line of BAD_LINES)
    test(`ends the connection that sent ${line}, and no other one`, async () => {
      const other = await connectSocket<Greeter>(path);
      try {
        assert.equal(await send(`${line}\n`), '');
        assert.equal(await other.remote.greet('you'), 'hello you');
      } finally {
        other.close();
      }
    });

  test('does not take what every object has for a call', async () => {
    assert.match(await send('{"t":"q","i":"1","m":"valueOf","a":[]}\n', 1), /"valueOf\\" not found/);
  });

  test('answers many calls that come at once, and those before the end', async () => {
    const calls = Array.from({ length: 1_000 }, (_, i) => `{"t":"q","i":"${i}","m":"greet","a":["${i}"]}\n`);
    const answers = (await send(calls.join(''), 1_000)).trim().split('\n');
    assert.deepEqual(JSON.parse(answers.at(-1) ?? ''), { t: 's', i: '999', r: 'hello 999' });
    assert.equal(answers.length, 1_000);
  });

  test('joins a line that arrives in pieces', async () => {
    const name = 'x'.repeat(300_000);
    const client = await connectSocket<Greeter>(path);
    try {
      assert.equal(await client.remote.greet(name), `hello ${name}`);
    } finally {
      client.close();
    }
  });
});
