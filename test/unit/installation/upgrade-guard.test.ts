/** Tests when the guard of an upgrade returns to the former agent. Scripts replace the agents. */
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { once } from 'node:events';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { endGuard, tellGuard } from '../../../agent/cli/installation/upgrade-guard.ts';
import type { LoggedEvent } from '../../../agent/os/event-log.ts';
import { nodeLayout } from '../../../agent/os/layout.ts';
import { processMark } from '../../../agent/os/process-state.ts';
import { withTimes } from '../../node/installation/broken-agent.ts';

const guard = readFileSync(join(import.meta.dirname, '../../../build/units/upgrade-guard.sh'), 'utf8');

/**
 * `answer`: the answer of the new agent when it is asked for the status. Returns whether the guard has installed the former
 * agent.
 */
function returns(answer: string, { current = 'new', isInstalled = false, leader = 0 } = {}): boolean {
  const home = mkdtempSync(join(tmpdir(), 'ringmaster-guard-'));
  try {
    const programs = { new: answer, former: `echo "$1" > ${home}/installed` };
    for (const [version, program] of Object.entries(programs)) {
      mkdirSync(join(home, 'agents', version), { recursive: true });
      writeFileSync(join(home, 'agents', version, 'ringmaster-agent'), `#!/bin/sh\n${program}\n`, { mode: 0o755 });
    }
    symlinkSync(`agents/${current}`, join(home, 'current'));
    writeFileSync(join(home, 'pmxcfs.sock'), '');
    writeFileSync(join(home, 'upgrade-guard'), JSON.stringify({ isInstalled }));
    const script = withTimes(guard, { leader, own: 0 });
    execFileSync('/bin/sh', ['-c', script, 'guard', home, home, home, 'new', 'former'], { stdio: 'ignore' });
    assert.ok(!existsSync(join(home, 'upgrade-guard')));
    if (!existsSync(join(home, 'installed'))) return false;
    assert.equal(readFileSync(join(home, 'installed'), 'utf8'), 'install\n');
    const event = JSON.parse(readFileSync(join(home, 'events.jsonl'), 'utf8')) as LoggedEvent;
    assert.ok(event.severity === 'warning' && Math.abs(event.timeMs - Date.now()) < 60_000);
    return true;
  } finally {
    rmSync(home, { recursive: true });
  }
}

const status = (members: number, totalVotes: number, quorate: boolean): string =>
  `echo '${JSON.stringify({
    members: [1, 2, 3].map((nodeId) => ({ nodeId, state: nodeId <= members ? 'member' : 'absent' })),
    quorum: { quorate, expectedVotes: 3, highestExpected: 3, totalVotes, quorum: 2, flags: [] },
  })}'`;

test('a node whose new agent serves keeps it', () => assert.equal(returns(status(2, 2, true)), false));
test('a node whose new agent cannot start returns', () => assert.equal(returns('exit 127'), true));
test('a node that the others do not hear returns', () => assert.equal(returns(status(1, 1, false)), true));
test('a node that does not get in sync returns', () => assert.equal(returns(status(3, 3, false)), true));
test('a node in a ring without quorum keeps its new agent', () => assert.equal(returns(status(2, 1, false)), false));
test('a node that has another agent by now keeps that', () =>
  assert.equal(returns('exit 127', { current: 'former' }), false));

test('nothing is decided until the leader had its time, except that the new agent serves', () => {
  const beganMs = Date.now();
  assert.equal(returns(status(3, 3, true), { isInstalled: true, leader: 30 }), false);
  assert.ok(Date.now() - beganMs < 20_000);
  assert.equal(returns('exit 127', { isInstalled: true, leader: 2 }), true);
  assert.ok(Date.now() - beganMs >= 1_000);
});

test('an installation tells the guard that it is done, and the next one ends it', async () => {
  const root = mkdtempSync(join(tmpdir(), 'ringmaster-guard-'));
  const layout = nodeLayout({ RINGMASTER_ROOT: root });
  const note = join(layout.run, 'upgrade-guard');
  mkdirSync(layout.run, { recursive: true });
  const child = spawn('sleep', ['60'], { detached: true, stdio: 'ignore' });
  const ended = once(child, 'exit');
  try {
    const guard = { former: 'former', process: processMark(child.pid ?? 0), isInstalled: false };
    writeFileSync(note, JSON.stringify(guard));
    tellGuard(layout);
    assert.deepEqual(JSON.parse(readFileSync(note, 'utf8')), { ...guard, isInstalled: true });
    await endGuard(layout);
    assert.deepEqual(await ended, [null, 'SIGTERM']);
    tellGuard(layout);
    assert.ok(!existsSync(note));
  } finally {
    child.kill();
    rmSync(root, { recursive: true });
  }
});
