/** Tests what the app asks of an agent of another release, and what it shows of it. */
import assert from 'node:assert/strict';
import { PassThrough } from 'node:stream';
import { test } from 'node:test';
import { createBirpc } from 'birpc';
import { jsonLines } from '../../../agent/os/json-lines.ts';
import { openAgent } from '../../../electron/host/agent/client.ts';
import { clusterView } from '../../../electron/host/fleet/cluster-view.ts';
import { report } from './node-reports.ts';

const ignore = (): void => undefined;

/** Connects an app of 0.6.0 to an agent that answers every call. */
async function connect(version: string, told: object = report({ local: 1 })) {
  const stdin = new PassThrough();
  const stdout = new PassThrough();
  const asked: string[] = [];
  const answer = (name: string) => () => void asked.push(name);
  const calls = {
    hello: () => ({ version, hostname: 'pve1' }),
    watch: () => ({ ...told, agentVersion: version }),
    ...Object.fromEntries(['list', 'revertConf', 'writeFile', 'expectVotes'].map((name) => [name, answer(name)])),
  };
  createBirpc(calls, jsonLines(stdin, stdout, ignore));
  const never = new Promise<never>(ignore);
  const connection = {
    open: async () => ({ stdin, stdout, stderr: new PassThrough(), closed: never, close: ignore }),
    closed: never,
  };
  const events = { report: ignore, event: ignore, step: ignore, treeChanged: ignore };
  return { asked, agent: await openAgent(connection, events, { version: '0.6.0' }) };
}

for (const [version, allowed] of [
  ['0.6.0-b', ['list', 'revertConf', 'writeFile', 'expectVotes']],
  ['0.5.0-a', ['list', 'revertConf']],
  ['0.4.0-a', []],
  ['0.7.0-a', []],
] as const)
  test(`an agent of ${version} gets ${allowed.join(', ') || 'no call but those for its report'}`, async () => {
    const { agent, asked } = await connect(version);
    const calls = [agent.list(''), agent.revertConf(''), agent.writeFile('a', '', null), agent.expectVotes(1)];
    const refused = (await Promise.allSettled(calls)).flatMap((call) =>
      call.status === 'rejected' ? String(call.reason) : [],
    );
    assert.deepEqual(asked, allowed);
    assert.equal(refused.length, calls.length - allowed.length);
    for (const refusal of refused) assert.match(refusal, /The agent on pve1 \(0\.\d\.0\) is (older|newer) than/);
  });

test('only an agent that reports everything leaves the cluster healthy', async () => {
  for (const [version, severity, level] of [
    ['0.6.0-b', undefined, 'good'],
    ['0.5.0-a', 'info', 'good'],
    ['0.1.0-a', 'warning', 'notice'],
    ['1.0.0-a', 'warning', 'notice'],
  ] as const) {
    const { agent } = await connect(version);
    const heard = { hostId: 'h1', reachable: true, reportedMs: 0, heardMs: 0, report: await agent.watch() };
    const { findings, health, quorum } = clusterView('c', 'c', [heard], [], null, 0) ?? assert.fail();
    const found = findings.find(({ id }) => id === 'agent-version');
    assert.deepEqual([found?.severity, health.level, quorum.quorate], [severity, level, true], version);
  }
});

test('a newer agent whose report cannot be read is named as newer, and no reinstallation is advised', async () => {
  const { agent } = await connect('1.0.0-a', { services: 'changed' });
  await assert.rejects(agent.watch(), /is newer than this version of Ringmaster\. Update the app to 1\.0\.0/);
});
