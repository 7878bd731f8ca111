/** Pauses the process of the app and its demo, as a laptop that sleeps or is busy does. Nothing may come of that. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { after, before, test } from 'node:test';
import { promisify } from 'node:util';
import { DemoApp } from '../serve-demo.ts';

/** Longer than the token timeout, than an agent may be silent, and than its report stays fresh. */
const SLEEP_S = 12;

let demo: DemoApp;
let sinceMs = 0;
/** All states in which the app has shown the hosts and the cluster. */
const shown = new Set<string>();
let looks: NodeJS.Timeout | undefined;

function look(): void {
  const { asOfMs, health, links, ringId } = demo.cluster();
  const connections = demo.app.snapshot().hosts.map(({ connection }) => connection.kind);
  const slow = links.filter(({ latencyUs }) => (latencyUs ?? 0) >= 2_000);
  shown.add(JSON.stringify({ asOfMs, label: health.label, ringId, connections, slow }));
}

before(async () => {
  demo = await DemoApp.start();
  await demo.api.checkUp(demo.cluster().id);
  sinceMs = Date.now();
  // After a pause Node runs its timers before it reads any message, so this sees the worst moment.
  looks = setInterval(look, 50);
});
after(async () => {
  clearInterval(looks);
  await demo?.close();
});

const pause = (seconds: number, times = 1): Promise<unknown> =>
  promisify(execFile)('sh', [
    '-c',
    'for _ in $(seq "$3"); do kill -STOP "$1"; sleep "$2"; kill -CONT "$1"; sleep 0.1; done',
    'pause',
    ...[process.pid, seconds, times].map(String),
  ]);

async function assertNothingHappened(): Promise<void> {
  const { id } = demo.cluster();
  const { findings, unchecked } = await demo.api.checkUp(id);
  const { incidents } = await demo.api.incidents(id, sinceMs);
  const events = await demo.api.eventLog();
  const warnings = events.filter(({ severity, timeMs }) => timeMs > sinceMs && /warning|error/.test(severity));
  assert.deepEqual([findings, unchecked, incidents, warnings], [[], [], [], []]);
  assert.equal(shown.size, 1, [...shown].join('\n'));
  assert.match([...shown].join(), /"asOfMs":null.*"slow":\[\]/);
}

test('a sleep leaves no incident, warning, silent agent or slow link', async () => {
  await pause(SLEEP_S);
  await assertNothingHappened();
});

test('the network test finds nothing while the process runs for a tenth of the time', async () => {
  const { id } = demo.cluster();
  const request = { clusterId: id, freeHostIds: [], packets: 100, intervalMs: 5, soakS: 0, multicast: true };
  await Promise.all([pause(0.9, 12), demo.done(demo.api.testNetwork(request))]);
  const [result] = demo.app.snapshot().networkTests;
  assert.deepEqual(
    result?.findings.filter(({ severity }) => severity !== 'info'),
    [],
  );
  await assertNothingHappened();
});

test('a trial loses none of its time in a sleep', async () => {
  const { id } = demo.cluster();
  const started = demo.apply((text) => text.replace(/token: \d+/, 'token: 3500'), 10_000);
  await demo.done(started);
  await pause(SLEEP_S);
  await demo.api.confirmConf(id);
  await demo.waitFor('the end of the trial', () => demo.cluster().apply === null);
  for (const text of Object.values(await demo.confsOnDisk())) assert.match(text, /token: 3500/);
});
