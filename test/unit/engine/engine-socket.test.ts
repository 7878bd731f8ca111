/**
 * Tests the socket of the bundled engine: a message that is no call closes its own connection and has no other effect.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import {
  FrameReader,
  frameOf,
  type EngineEvent,
  type EngineRequest,
} from '../../../agent/engine/bundled/client-protocol.ts';
import { downStatus } from '../../../agent/engine/bundled/down-status.ts';
import { EngineServer, type ServedEngine } from '../../../agent/engine/bundled/server.ts';
import { nodeLayout } from '../../../agent/os/layout.ts';

describe('the socket of the engine', () => {
  const folder = mkdtempSync(join(tmpdir(), 'ringmaster-engine-'));
  const path = join(folder, 'engine.sock');
  const complaints: string[] = [];
  const layout = nodeLayout({ RINGMASTER_ROOT: folder });
  const engine: ServedEngine = {
    status: () => downStatus(layout, 'a test'),
    packets: () => ({}),
    setExpectedVotes: () => undefined,
    reload: () => Promise.resolve({ configVersion: 1, live: [], needsRestart: [] }),
  };
  const server = new EngineServer(engine, (_, words) => void complaints.push(words));

  before(() => server.listen(path));
  after(() => {
    server.close();
    rmSync(folder, { recursive: true });
  });

  /** Sends one call. Resolves to the answer, or to null when the connection ends. */
  const send = (value: unknown): Promise<Extract<EngineEvent, { kind: 'answer' }> | null> =>
    new Promise((resolve) => {
      // Sends values that are deliberately not always calls.
      const socket = connect(path, () => socket.write(frameOf(value as EngineRequest)));
      const reader = new FrameReader();
      socket.on('data', (chunk: Buffer) => {
        for (const event of reader.read(chunk) as Generator<EngineEvent>) {
          if (event.kind !== 'answer') continue;
          resolve(event);
          socket.destroy();
        }
      });
      socket.on('error', () => undefined);
      socket.on('close', () => resolve(null));
    });

  for (const value of [null, 7, 'hello', {}, { id: 1, call: 'expected' }, { id: 1, call: 'expected', votes: 'all' }])
    test(`ends the connection that sent ${JSON.stringify(value)}`, async () => {
      complaints.length = 0;
      assert.equal(await send(value), null);
      assert.deepEqual(complaints, ['a client was disconnected: it sent an invalid request']);
      assert.equal((await send({ id: 2, call: 'expected', votes: 3 }))?.error, null);
    });

  test('answers a call of a newer version', async () => {
    assert.match((await send({ id: 3, call: 'dance' }))?.error ?? '', /unknown request/);
  });
});
