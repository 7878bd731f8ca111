/** Over a seeded day on the Proxmox VE demo, with its real drills and applies, the last notification of `watch` agrees with a new health check. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { setValue } from '../../../agent/core/conf/index.ts';
import { listAffected, type Fault } from '../../../agent/core/drill/drill.ts';
import { until } from '../../../agent/os/wait.ts';
import { buildReport } from '../../../electron/command/report.ts';
import { Notifier } from '../../../electron/command/watch/notifier.ts';
import { HostApp } from '../../../electron/host/app.ts';
import { seeded } from '../../../electron/simulator/chance.ts';

const MINUTE_MS = 60_000;
/** Trouble that keeps returning is called over after 30 minutes. */
const QUIET_MINUTES = 40;

test('the last notification agrees with a new check after each fault, drill and apply', async (t) => {
  const home = mkdtempSync(join(tmpdir(), 'ringmaster-notified-day-'));
  const paths = { settingsDirectory: home, knownHostsFile: join(home, 'known_hosts'), bundleDirectory: home };
  const app = new HostApp({ ...paths, demoDirectory: home, lab: null, shell: 'browser' });
  const { api } = app;
  t.after(() => {
    app.close();
    rmSync(home, { recursive: true, force: true });
  });
  const realNow = Date.now.bind(Date);
  let skippedMs = 0;
  Date.now = () => realNow() + skippedMs;
  await api.startDemo('proxmox');

  const cluster = () => app.snapshot().clusters[0] ?? assert.fail('there is no cluster');
  const subject = () => ({ targets: ['pve1'], cluster: cluster(), gaps: [], isComplete: true });
  const notifier = new Notifier({ alertAfterMs: 15_000, recoverAfterMs: 60_000 });
  const told = ['ok'];
  /** Starting a node that is on only advances the model. */
  async function skip(ms: number): Promise<void> {
    skippedMs += ms;
    await api.labStart('pve4');
    await nextTurn();
    told.push(...notifier.listNews([subject()], skippedMs).map(({ state }) => state));
  }
  const skipUntil = async (isDone: () => boolean): Promise<void> =>
    assert.ok(
      await until(() => skip(1000).then(isDone), 300_000, 20),
      JSON.stringify(app.snapshot().operations.at(-1)),
    );
  const isIdle = (): boolean => app.snapshot().operations.every(({ state }) => state !== 'running');
  async function compare(moment: string): Promise<void> {
    for (let minute = 0; minute < QUIET_MINUTES; minute += 4) await skip(4 * MINUTE_MS);
    await api.checkUp(cluster().id);
    const { state, summary } = buildReport(subject());
    assert.equal(told.at(-1), state, `${moment}: ${summary} ${told.join()}`);
  }

  async function drill(fault: Fault): Promise<void> {
    const { id, name } = cluster();
    const request = { fault, guests: 'migrate', watch: null } as const;
    const plan = await api.planDrill(id, request);
    await api.startDrill(id, request, { clusterName: name, workloads: listAffected(plan) });
    await until(() => cluster().drill?.last.faultMs !== null, 60_000, 20);
    await skipUntil(isIdle);
    assert.ok(cluster().drill?.last.outcome);
  }
  async function apply(isKept: boolean, edit: (text: string) => string): Promise<void> {
    const { id } = cluster();
    const { file } = await api.openConf(id);
    const { baseDigest, ha, method, text } = await api.planConf(id, edit(file.text), file.digest);
    const choices = { disarmHa: ha?.needsDisarm, allowQuorumLoss: !isKept };
    await api.applyConf(id, { text, baseDigest, method, confirmWithinMs: 60_000, ...choices });
    if (!isKept) return skipUntil(isIdle);
    assert.ok(await until(isIdle, 120_000, 20));
    await api.confirmConf(id);
  }
  const fail = async (begin: Promise<unknown>, end: () => Promise<unknown>): Promise<void> => {
    await begin;
    await compare('during a fault');
    assert.notEqual(told.at(-1), 'ok');
    await end();
  };
  const chance = seeded(Number(process.env['DAY_SEEDS']?.split(',')[0] ?? 1));
  const events = Object.entries({
    'a link failure': () => fail(api.labCutLink('pve2', 1), () => api.labHeal()),
    'a node failure': () => fail(api.labKill('pve3'), () => api.labStart('pve3')),
    'a link drill': () => drill({ kind: 'link', link: 0, node: null }),
    'an isolation': () => drill({ kind: 'isolate', node: 'pve2' }),
    'an apply': () => apply(true, (text) => setValue(text, 'totem', 'token', String(4000 + chance.below(1000)))),
    'a rollback': () => apply(false, (text) => text.replaceAll(/linknumber: (\d)/g, '$&\n    mcastport: 600$1')),
  });
  while (events.length > 0) {
    const [[title, run] = assert.fail()] = events.splice(chance.below(events.length), 1);
    await run();
    for (let round = 0; round < 6; round += 1) await compare(`after ${title}`);
  }
  t.diagnostic(told.join());
  assert.ok(skippedMs > 24 * 60 * MINUTE_MS);
});
