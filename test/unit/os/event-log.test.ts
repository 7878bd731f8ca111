import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import { eventLog, readEvents, setAside } from '../../../agent/os/event-log.ts';
import { nodeLayout } from '../../../agent/os/layout.ts';

describe('the event log of a node', () => {
  const root = mkdtempSync(join(tmpdir(), 'ringmaster-events-'));
  const layout = nodeLayout({ RINGMASTER_ROOT: root, RINGMASTER_HOSTNAME: 'pve1' });
  const engine = eventLog(layout, 'engine');
  const pmxcfs = eventLog(layout, 'pmxcfs');
  const messages = (): string[] => readEvents(layout, 1000).map(({ message }) => message);
  after(() => rmSync(root, { recursive: true }));

  test('two daemons that rotate the same file at once lose nothing', () => {
    engine('notice', 'before');
    setAside(layout);
    pmxcfs('notice', 'between');
    setAside(layout);
    setAside(layout);
    engine('notice', 'after');
    assert.deepEqual(messages(), ['before', 'between', 'after']);
  });

  test('it keeps at most the newest two megabytes', () => {
    for (let index = 0; index < 60; index += 1) engine('info', `${index} ${'x'.repeat(100_000)}`);
    const kept = messages().map((message) => parseInt(message, 10));
    assert.equal(kept.at(-1), 59);
    assert.ok(kept.length >= 10 && kept.length < 40, `${kept.length} events`);
    assert.ok(readdirSync(layout.log).length <= 3);
  });
});
