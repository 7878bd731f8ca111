/** The client of the bundled engine, while the engine restarts. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { BundledEngineClient } from '../../../agent/engine/bundled/client.ts';
import { EngineServer, type ServedEngine } from '../../../agent/engine/bundled/server.ts';
import { nodeLayout } from '../../../agent/os/layout.ts';

const root = mkdtempSync(join(tmpdir(), 'ringmaster-client-'));
after(() => rmSync(root, { recursive: true, force: true }));
const layout = nodeLayout({ RINGMASTER_ROOT: root });

test('reads the status and calls the engine again after each restart, and says meanwhile that it is down', async () => {
  const client = new BundledEngineClient(layout);
  const complaints: string[] = [];
  const expected: number[] = [];
  const engine: ServedEngine = {
    status: () => ({ ...client.status(), state: { kind: 'operational' } }),
    packets: () => ({}),
    setExpectedVotes: (votes) => void expected.push(votes),
    reload: () => Promise.reject(new Error('not here')),
  };
  const becomes = async (kind: 'operational' | 'down'): Promise<void> => {
    for (const end = Date.now() + 5_000; client.status().state.kind !== kind && Date.now() < end;) await sleep(5);
    assert.equal(client.status().state.kind, kind);
  };
  let server: EngineServer | null = null;
  try {
    for (let life = 1; life <= 3; life += 1) {
      server = new EngineServer(engine, (_severity, words) => void complaints.push(words));
      await server.listen(layout.engineSocket);
      await becomes('operational');
      await client.setExpectedVotes(life);
      await assert.rejects(client.reload(), /not here/);
      server.close();
      await becomes('down');
      await assert.rejects(client.setExpectedVotes(9), { name: 'EngineDown' });
    }
    assert.deepEqual(expected, [1, 2, 3]);
    assert.deepEqual(complaints, []);
  } finally {
    server?.close();
    await client.close();
  }
});
