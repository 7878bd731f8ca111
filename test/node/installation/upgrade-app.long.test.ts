/** Tests "Upgrade all nodes" in the app, on a cluster of the first release, and with an agent that does not work. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { HostApp } from '../../../electron/host/app.ts';
import type { HostView, OperationView } from '../../../electron/host/api.ts';
import { brokenAgent } from './broken-agent.ts';
import { until, whyNoLab } from '../lab-nodes.ts';
import { whyNoRelease } from '../released-agent.ts';
import { ReleasedLab } from '../released-lab.ts';
import { NODES, Writers } from './upgrade-writers.ts';

const awaited = (test: string): string => `for _ in $(seq 3000); do ${test} && break; sleep 0.05; done`;
const pidOf = (command: string): string => `pgrep -f '[a]gent.mjs ${command}'`;
const STALL_S = 7;
/** The seconds begin when `test` holds. */
const paused = (pids: string, test = 'true'): string =>
  `p=${pids}; kill -STOP $p; ${awaited(test)}; sleep ${STALL_S}; kill -CONT $p`;
const MOUNTS = `$(grep -c ' /etc/pve ' /proc/mounts)`;

/** Each node simulates load during the upgrade in a different way. */
const STALLS: Readonly<Record<(typeof NODES)[number], string>> = {
  // The former pmxcfs does not answer when the installation asks it.
  pve1: `${awaited(pidOf('install'))}; ${paused(`$(${pidOf('pmxcfs')})`)}`,
  // The installation stands still when the next pmxcfs wants the mount from it.
  pve2: `old=$(${pidOf('supervise')}); ${awaited(`${pidOf('supervise')} | grep -vx "$old"`)}; ${paused(`$(${pidOf('install')})`, '[ -e /run/ringmaster/mount-next.sock ]')}`,
  // A program is in the middle of a file when the new mount covers the old one.
  pve3: `n=${MOUNTS}; { ${awaited(`[ ${MOUNTS} -gt $n ]`)}; sleep 3; echo late; } | dd of=/etc/pve/slow conv=fsync status=none`,
};

describe('"Upgrade all nodes" in the app', { skip: whyNoLab || whyNoRelease }, () => {
  const lab = new ReleasedLab();
  const folder = mkdtempSync(join(tmpdir(), 'ringmaster-upgrade-'));
  let app: HostApp | null = null;

  const hosts = (): readonly HostView[] => app?.snapshot().hosts ?? [];
  const open = async (bundleDirectory: string): Promise<void> => {
    app?.close();
    const { nodes, user, identityFile, knownHostsFile } = lab.nodes;
    const settingsDirectory = mkdtempSync(join(folder, 'settings-'));
    app = new HostApp({ settingsDirectory, knownHostsFile, lab: null, bundleDirectory, shell: 'browser' });
    for (const { name, address, port } of nodes) await app.api.addHost({ name, address, port, user, identityFile });
    await until('an agent to upgrade on every host', 60_000, () =>
      hosts().every(({ agent, clusterId }) => agent.kind === 'running' && agent.upgrade && clusterId !== null),
    );
  };
  const upgrade = async (): Promise<OperationView> => {
    assert.ok(app);
    const { operation } = await app.api.upgradeAgents(hosts()[0]?.clusterId ?? '');
    return until('the end of the upgrade', 300_000, () => {
      const found = app?.snapshot().operations.find(({ id }) => id === operation);
      return found === undefined || found.state === 'running' ? null : found;
    });
  };

  before(() => lab.up('totem'));
  after(() => {
    app?.close();
    lab.remove();
    rmSync(folder, { recursive: true, force: true });
  });

  test('gives a node its former agent again when the new one does not work, and goes no further', async (context) => {
    const former = lab.versionOn('pve1');
    await open(brokenAgent(lab.bundle, folder, 'pve1'));
    const upgrading = upgrade();
    const isWaiting = ({ steps }: OperationView): boolean =>
      steps.some(({ id, output }) => id === 'back' && output.length > 0);
    await until('the wait for pve1', 120_000, () => app?.snapshot().operations.some(isWaiting) === true);
    // The app gives the node 90 s, and the test skips most of that time.
    const realNow = Date.now;
    context.mock.method(Date, 'now', () => realNow() + 80_000);
    const { error, state } = await upgrading;
    assert.equal(state, 'failed');
    assert.match(error ?? '', /^pve1 did not come back with the new agent and was rolled back/);
    assert.deepEqual(
      NODES.map((node) => lab.versionOn(node)),
      [former, former, former],
    );
    await until('three votes', 30_000, () => lab.quorate('pve1', 3));
    lab.run('pve1', 'echo good > /etc/pve/after && cat /etc/pve/after');
  });

  test('upgrades one after the other while all of them write, and processes stand still', async (context) => {
    await open(lab.bundle);
    const writers = new Writers(lab);
    await writers.goOn(20_000);
    const stalls = NODES.map((node) => lab.begin(node, STALLS[node]).ended);
    const { error, state, steps } = await upgrade();
    assert.equal(state, 'done', `${error}\n${JSON.stringify(steps, null, 1)}`);
    assert.equal(new Set(NODES.map((node) => lab.versionOn(node))).size, 1);
    await until('no agent to upgrade', 20_000, () =>
      hosts().every(({ agent }) => agent.kind === 'running' && agent.upgrade === undefined),
    );
    for (const line of writers.check(0, NODES, STALL_S * 1000)) context.diagnostic(line);
    for (const { code, err } of await Promise.all(stalls)) assert.equal(code, 0, err);
    await lab.shows('pve1', 'cat /etc/pve/slow', 'late\n');
    await writers.end();
  });
});
