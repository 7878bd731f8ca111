/** Tests "Upgrade all nodes" in the app, on a cluster of the last release, and with an agent that does not work. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import type { OperationView } from '../../../electron/host/api.ts';
import { brokenAgent } from './broken-agent.ts';
import { until, whyNoLab } from '../lab-nodes.ts';
import { whyNoRelease } from '../released-agent.ts';
import { ReleasedLab } from '../released-lab.ts';
import { NODES, Writers } from './upgrade-writers.ts';
import { UpgradingApp } from './upgrading-app.ts';

const awaited = (test: string): string => `for _ in $(seq 3000); do ${test} && break; sleep 0.05; done`;
const pidOf = (command: string): string => `pgrep -f '[a]gent.mjs ${command}'`;
const STALL_S = 7;
/** The seconds begin when `test` holds. */
const paused = (pids: string, test = 'true'): string =>
  `p=${pids}; kill -STOP $p; ${awaited(test)}; sleep ${STALL_S}; kill -CONT $p`;

/** Each node simulates load during the upgrade in a different way. */
const STALLS: Readonly<Record<(typeof NODES)[number], string>> = {
  // The former pmxcfs does not answer when the installation asks it.
  pve1: `${awaited(pidOf('install'))}; ${paused(`$(${pidOf('pmxcfs')})`)}`,
  // The installation stands still when the next pmxcfs wants the mount from it.
  pve2: `old=$(${pidOf('supervise')}); ${awaited(`${pidOf('supervise')} | grep -vx "$old"`)}; ${paused(`$(${pidOf('install')})`, '[ -e /run/ringmaster/mount-next.sock ]')}`,
  // A program is in the middle of a file when the mount is handed over.
  pve3: `old=$(${pidOf('supervise')}); { ${awaited(`${pidOf('supervise')} | grep -qvx "$old"`)}; echo late; } | dd of=/etc/pve/slow conv=fsync status=none`,
};

describe('"Upgrade all nodes" in the app', { skip: whyNoLab || whyNoRelease }, () => {
  const lab = new ReleasedLab();
  const folder = mkdtempSync(join(tmpdir(), 'ringmaster-upgrade-'));
  let on: UpgradingApp | null = null;

  const open = async (bundleDirectory: string): Promise<UpgradingApp> => {
    on?.close();
    return (on = await UpgradingApp.open(lab.nodes, bundleDirectory));
  };

  before(() => lab.up('totem'));
  after(() => {
    on?.close();
    lab.remove();
    rmSync(folder, { recursive: true, force: true });
  });

  test('shows the older agents with a note, reads from them, and changes nothing', async () => {
    const opened = await open(lab.bundle);
    const { api } = opened.app;
    const { findings, id } = opened.cluster;
    assert.equal(findings.find((found) => found.id === 'agent-version')?.severity, 'info');
    assert.deepEqual((await api.guests(id)).missing, []);
    assert.match((await api.openConf(id)).file.text, /nodelist/);
    await assert.rejects(api.writeFile(opened.hostId('pve1'), 'new.cfg', '', null), /is older than this version/);
    assert.match((await api.planAgentUpgrade(id)).sentences.join(' '), /one node at a time.*stays writable/);
  });

  test('gives a node its former agent again when the new one does not work, and goes no further', async (context) => {
    const former = lab.versionOn('pve1');
    const opened = await open(brokenAgent(lab.bundle, folder, 'pve1'));
    const upgrading = opened.ended(opened.app.api.upgradeAgents(opened.cluster.id));
    const isWaiting = ({ steps }: OperationView): boolean =>
      steps.some(({ id, output }) => id === 'back' && output.length > 0);
    await until('the wait for pve1', 120_000, () => opened.app.snapshot().operations.some(isWaiting));
    // The app gives the node 90 s, and the test skips most of that time.
    const realNow = performance.now.bind(performance);
    context.mock.method(performance, 'now', () => realNow() + 80_000);
    const { error, state } = await upgrading;
    assert.equal(state, 'failed');
    assert.match(error ?? '', /pve1 did not come back with the new agent and was rolled back/);
    assert.deepEqual(
      NODES.map((node) => lab.versionOn(node)),
      [former, former, former],
    );
    await until('three votes', 30_000, () => lab.quorate('pve1', 3));
    lab.run('pve1', 'echo good > /etc/pve/after && cat /etc/pve/after');
  });

  test('upgrades one after the other while all of them write, and processes stand still', async (context) => {
    const opened = await open(lab.bundle);
    const writers = new Writers(lab);
    await writers.goOn(20_000);
    const stalls = NODES.map((node) => lab.begin(node, STALLS[node]).ended);
    await opened.upgrade();
    assert.equal(new Set(NODES.map((node) => lab.versionOn(node))).size, 1);
    await until('no agent to upgrade', 20_000, () =>
      opened.app.snapshot().hosts.every(({ agent }) => agent.kind === 'running' && agent.upgrade === undefined),
    );
    for (const line of writers.check(0, NODES, STALL_S * 1000)) context.diagnostic(line);
    for (const { code, err } of await Promise.all(stalls)) assert.equal(code, 0, err);
    await lab.shows('pve1', 'cat /etc/pve/slow', 'late\n');
    await writers.end();
  });
});
