/** The logic of `plan`, `apply`, `may-stop` and `watch` on the Proxmox VE demo, whose HA is armed. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { removeKey, setValue } from '../../../agent/core/conf/index.ts';
import { applyPlan, listUnconfirmed } from '../../../electron/command/apply.ts';
import { askMayStop } from '../../../electron/command/may-stop.ts';
import { reviewFile } from '../../../electron/command/plan.ts';
import { buildReport } from '../../../electron/command/report.ts';
import { Notifier } from '../../../electron/command/watch/notifier.ts';
import type { ClusterView, ConfPlan } from '../../../electron/host/api.ts';
import { HostApp } from '../../../electron/host/app.ts';

const home = mkdtempSync(join(tmpdir(), 'ringmaster-command-demo-'));
const paths = { settingsDirectory: home, knownHostsFile: join(home, 'known_hosts'), bundleDirectory: home };
const app = new HostApp({ ...paths, demoDirectory: home, lab: null, shell: 'browser' });
const client = { api: app.guardedApi(), snapshot: () => app.snapshot() };
const YES = { yes: true, confirmWithin: 60 };

const cluster = (): ClusterView => app.snapshot().clusters[0] ?? assert.fail('there is no cluster');
const readConf = async (): Promise<string> => (await app.api.openConf(cluster().id)).file.text;
const subject = (isComplete = true) => ({
  targets: ['pve1', 'pve2'],
  cluster: cluster(),
  gaps: ['A gap.'],
  isComplete,
});

const whyNotConfirmed = (...given: Parameters<typeof listUnconfirmed>): string | null =>
  listUnconfirmed(...given).join(' ') || null;

async function plan(text: string): Promise<ConfPlan> {
  const { change, message } = await reviewFile(client, cluster().id, text);
  return change?.plan ?? assert.fail(message);
}

function apply(planned: ConfPlan, interruptAt: RegExp | null = null) {
  const interrupt = new AbortController();
  const report = (line: string): void => void (interruptAt?.test(line) && queueMicrotask(() => interrupt.abort()));
  return applyPlan({ client, clusterId: cluster().id, signal: interrupt.signal, report }, planned, YES);
}

before(() => app.api.startDemo('proxmox'));
after(() => {
  app.close();
  rmSync(home, { recursive: true, force: true });
});

test('a healthy cluster is OK, but unknown if a node was not read', () => {
  assert.equal(buildReport(subject()).state, 'ok');
  const { state, summary } = buildReport(subject(false));
  assert.deepEqual([state, summary], ['unknown', 'A gap.']);
});

test('one node may stop, and two together may not', async () => {
  assert.match((await askMayStop(client, cluster().id, [3])).answer, /^yes/);
  assert.match((await askMayStop(client, cluster().id, [2, 3])).headline, /^No: .*quorum/);
});

test('a change is kept, and the same file is then no change, whatever its config_version', async () => {
  const text = setValue(await readConf(), 'totem', 'token', '4000');
  assert.equal((await apply(await plan(text))).outcome, 'kept');
  for (const same of [text, removeKey(text, 'totem', 'config_version')])
    assert.equal((await reviewFile(client, cluster().id, same)).outcome, 'unchanged');
  assert.equal((await reviewFile(client, cluster().id, `${text}totem {`)).outcome, 'refused');
});

test('a file that is only on trial is not called applied', async () => {
  const text = setValue(await readConf(), 'totem', 'token', '4100');
  const seen: string[] = [];
  const confirmConf = async (): Promise<string> => {
    seen.push((await reviewFile(client, cluster().id, text)).outcome);
    throw new Error('The health check found unexpected problems.');
  };
  const run = { clusterId: cluster().id, signal: new AbortController().signal, report: () => undefined };
  const ended = await applyPlan(
    { ...run, client: { ...client, api: { ...client.api, confirmConf } } },
    await plan(text),
    YES,
  );
  assert.deepEqual([seen, ended.outcome], [['refused'], 'rolled-back'], ended.message);
  assert.match(await readConf(), /token: 4000/);
});

for (const step of [/./, /Install|Write/, /Verifying/])
  test(`an interrupt at ${step} leaves the old file`, async () => {
    const before = await readConf();
    const token = `${4200 + step.source.length}`;
    const { message, outcome } = await apply(await plan(setValue(before, 'totem', 'token', token)), step);
    assert.match(outcome, /rolled-back|refused/, message);
    assert.match(await readConf(), /token: 4000/);
    assert.equal(cluster().apply, null);
  });

test('--yes makes none of the risky choices', async () => {
  const harmless = await plan(setValue(await readConf(), 'totem', 'token', '5000'));
  assert.match(whyNotConfirmed(harmless, { confirmWithin: 60 }) ?? '', /--yes/);
  assert.equal(whyNotConfirmed(harmless, YES), null);
  const ha = { sentence: '', advice: null, canDisarm: true, needsDisarm: true };
  const risky: ConfPlan = { ...harmless, ha, isRollbackUnsafe: true };
  assert.match(whyNotConfirmed(risky, YES) ?? '', /--disarm-ha.*--allow-unsafe-rollback/);
  const all = { ...YES, keepHaArmed: true, allowUnsafeRollback: true };
  assert.equal(whyNotConfirmed(risky, all), null);
  assert.equal(whyNotConfirmed({ ...risky, ha: { ...ha, refusalWhileArmed: 'No.' } }, all), 'No.');
});

test('a loss of quorum that the network test predicts needs its own flag', async () => {
  const planned = await plan((await readConf()).replaceAll(/linknumber: (\d)/g, '$&\n    mcastport: 600$1'));
  const others = { ...YES, disarmHa: true, allowUnsafeRollback: true };
  assert.match(whyNotConfirmed(planned, others) ?? '', /would lose quorum.*--allow-quorum-loss/);
  assert.equal(whyNotConfirmed(planned, { ...others, allowQuorumLoss: true }), null);
});

test('the back end refuses the apply in read-only mode', async () => {
  const planned = await plan(setValue(await readConf(), 'totem', 'token', '5000'));
  await app.api.markCluster(cluster().id, { colour: null, readOnly: true });
  const { message, outcome } = await apply(planned);
  assert.deepEqual([outcome, /read-only/.test(message)], ['refused', true]);
});

test('a simulated day tells each link failure and its end once, and the memory does not grow', async () => {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as () => void;
  const realNow = Date.now.bind(Date);
  let skippedMs = 0;
  Date.now = () => realNow() + skippedMs;
  const notifier = new Notifier({ alertAfterMs: 5000, recoverAfterMs: 120_000 });
  const events: string[] = [];
  const heaps: number[] = [];
  try {
    for (let hour = 0; hour < 24; hour += 1) {
      for (let step = 0; step < 60; step += 1) {
        skippedMs += 60_000;
        await (hour % 3 === 0 && step < 10 ? app.api.labCutLink('pve2', 1) : app.api.labHeal());
        events.push(...notifier.listNews([subject()], skippedMs).map(({ event }) => event));
        await nextTurn();
      }
      collect();
      heaps.push(process.memoryUsage().heapUsed / 2 ** 20);
    }
  } finally {
    Date.now = realNow;
  }
  assert.deepEqual(events, Array.from({ length: 8 }, () => ['problem', 'recovered']).flat());
  assert.ok((heaps.at(-1) ?? 0) - (heaps[6] ?? 0) < 2, heaps.join());
});
