/**
 * Tests that data stored by release 0.5.0 (d9689c5d7) still opens. test/fixtures/formats/README.md describes the fixtures.
 * The app's records of drills, rolling runs and shutdowns are tested in test/unit/operations/migration.test.ts.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { newConf } from '../../../agent/core/conf/index.ts';
import { readGuestSupport } from '../../../agent/core/guests/reports/guest-support.ts';
import { checkUp } from '../../../agent/core/health/full-check/checkup.ts';
import { HOLD_FILE } from '../../../agent/core/health/observation/hold.ts';
import { leavingIn, rollbackCauseIn } from '../../../agent/core/health/older-findings.ts';
import type { Acknowledgement } from '../../../agent/core/health/past-events.ts';
import { WRITE_DROP_IN } from '../../../agent/core/repair/split-brain/hold-commands.ts';
import { readStoredRun } from '../../../agent/core/rolling/stored.ts';
import { readBootStarts } from '../../../agent/guests/power/boot-starts.ts';
import { lastCheckup } from '../../../agent/inspect/full-check/last-checkup.ts';
import { readAcknowledged } from '../../../agent/node/acknowledged.ts';
import { findHold } from '../../../agent/os/hold-file.ts';
import { readTasks } from '../../../agent/os/task-files.ts';
import { lastRollout } from '../../../agent/rollout/store.ts';
import { describeProgress } from '../../../electron/host/drivers/shutdown/progress.ts';
import { findEnd, formatReportScript, readReport } from '../../../electron/host/drivers/shutdown/reports.ts';
import { Acknowledgements } from '../../../electron/host/fleet/acknowledgements.ts';
import { ClusterIds } from '../../../electron/host/fleet/cluster-ids.ts';
import { emptyClusters } from '../../../electron/host/fleet/clusters.ts';
import { OperationStore } from '../../../electron/host/operations/store.ts';
import type { HostReading } from '../../../electron/host/read-host/host-reading.ts';
import { settingsIn } from '../../../electron/host/settings-folder.ts';
import { AdoptedHistory } from '../../../electron/host/task-log/adopted-history.ts';
import { labPaths, readState } from '../../../electron/lab/state.ts';
import { loadClosedNotices, saveClosedNotices } from '../../../renderer/shared/stores/closed-notices.ts';
import { facts, NAMES, pacemaker, reportOf, said } from '../adopted/recorded-cluster.ts';
import { clustersOf, openApp } from '../app/capture-samples.ts';
import { examineAll, NOW_MS, STATS } from '../health/checked-cluster.ts';
import { read } from '../health/proxmox-scenes.ts';
import { storageOf } from '../page/browser-storage.ts';
import { nodeWith } from './node-with-tree.ts';

// The migrations change the files.
const work = mkdtempSync(join(tmpdir(), 'ringmaster-release-'));
cpSync(join(import.meta.dirname, '../../fixtures/formats/d9689c5d7'), work, { recursive: true });
after(() => rmSync(work, { recursive: true, force: true }));

const settings = join(work, 'settings');
for (const directory of [settings, join(work, 'app')]) settingsIn(directory);

const readText = (path: string): string => readFileSync(join(work, path), 'utf8');

/** Lists the findings of the hosts' cluster. It uses the app's own cluster IDs, because acknowledgements are stored by that ID. */
function listFindings(readings: readonly HostReading[], acknowledgedOn: (id: string) => Acknowledgement[] = () => []) {
  const ids = new ClusterIds({ directory: settings, isWritable: true, warn: assert.fail });
  const reports = readings.map((reading, index) => ({ ...reportOf(`db${index + 1}`, reading), lab: false }));
  const [cluster] = emptyClusters((id) => ({ acknowledged: acknowledgedOn(id) }), ids).update(reports, [], 0);
  return cluster?.findings ?? assert.fail('no cluster');
}

describe('an acknowledgement', () => {
  const NOW_S = 1_700_000_000;
  // The node reports an uptime of 30 s, because the app shows a fencing only if the node has booted after it.
  const now = said(`${NOW_S}\n30 3\n`);
  const inApp = (id: string): Acknowledgement[] => new Acknowledgements(settings).of(id);

  const listFenced = (...given: Parameters<typeof listFindings>): string[] =>
    listFindings(...given).flatMap(({ id, nodes }) => (id === 'node-fenced' ? nodes : []));

  function readFencing(node: string, ageS: number): HostReading[] {
    const line = `${NOW_S - ageS}.221927 db pacemaker-fenced[297]:  notice: Operation 'reboot' targeting ${node} by db3 for pacemaker-controld.304@db3: OK (complete)`;
    return NAMES.map((name) => facts(name, { ...pacemaker(), now, 'fencing-log': said(name === node ? '' : line) }));
  }

  test('in the app silences its fencing by Pacemaker, and not a later one', () => {
    assert.deepEqual(listFenced(readFencing('db2', 100)), ['db2']);
    assert.deepEqual(listFenced(readFencing('db2', 100), inApp), []);
    assert.deepEqual(listFenced(readFencing('db2', 60), inApp), ['db2']);
  });

  test('in the app silences its watchdog reset on Proxmox VE', () => {
    const log = `begin 0
${NOW_S - 660}.000000 db pve-ha-lrm[812]: status change active => lost_agent_lock
${NOW_S - 610}.000000 db watchdog-mux[812]: client watchdog expired - disable watchdog updates
-- Boot 5f0c1d0f6f5a4a0e8d1c2b3a49586776 --`;
    const readings = read((name) => ({ now, 'reset-log': name === 'db3' ? log : 'begin 0' }));
    assert.deepEqual([listFenced(readings), listFenced(readings, inApp)], [['db3'], []]);
  });

  test('of a drill covers the time of that drill', () => {
    assert.deepEqual(listFenced(readFencing('db1', 300)), ['db1']);
    assert.deepEqual(listFenced(readFencing('db1', 300), inApp), []);
    assert.deepEqual(listFenced(readFencing('db1', 100), inApp), ['db1']);
  });

  test('in /etc/pve silences its fencing, and makes a note of its stalled Corosync', async () => {
    const stored = await readAcknowledged(nodeWith(work).ports.tree);
    assert.deepEqual(
      listFenced(readFencing('db2', 100), () => stored),
      [],
    );
    const pause = `stats.schedmiss.0.delay (flt) = 10399.5\nstats.schedmiss.0.timestamp (u64) = ${NOW_MS - 60_000}\n`;
    const examined = examineAll(() => ({ stats: STATS + pause }));
    const hosts = examined.map((node) => ({ ...node, isLive: true }));
    const rate = (acknowledged: readonly Acknowledgement[]) =>
      checkUp({ hosts, acknowledged }, examined).findings.find(({ id }) => id === 'token-short')?.severity;
    assert.deepEqual([rate([]), rate(stored)], ['warning', 'info']);
  });
});

describe('the hold after a split brain', () => {
  test('is found by the agent, and reported by the app', () => {
    assert.deepEqual(findHold({ root: join(work, 'held') }), { keptNodes: ['db1', 'db2'] });
    const hold = said(readText(join('held', HOLD_FILE)));
    const readings = NAMES.map((name) => facts(name, { ...pacemaker(), ...(name === 'db3' && { hold }) }));
    const held = listFindings(readings).find(({ id }) => id === 'node-held');
    assert.deepEqual([held?.nodes, held?.detail, held?.fix], [['db3'], 'The data of db1 and db2 was kept.', 'repair']);
  });

  test('has the drop-in that a repair writes and removes today', () => {
    const root = join(work, 'held-today');
    execFileSync('sh', ['-c', WRITE_DROP_IN.replaceAll('/etc/systemd', 'held-today/etc/systemd')], { cwd: work });
    const [path = assert.fail('no drop-in')] = globSync('**/*.conf', { cwd: root });
    assert.equal(readText(join('held', path)), readFileSync(join(root, path), 'utf8'));
  });
});

describe('a shutdown', () => {
  const record = new OperationStore(join(work, 'app')).get('0a1b2c3d4e5f')?.shutdown ?? assert.fail('no record');

  /** Reads the stored shutdown job of `stage` as the answer of every node. A `bootId` other than `first` means that the node has rebooted. */
  function follow(stage: string, bootId: string, unitState: string) {
    const bootFile = join(work, 'boot_id');
    writeFileSync(bootFile, `${bootId}\n`);
    const script = formatReportScript(join(work, 'shutdown', stage)).replace(
      '/proc/sys/kernel/random/boot_id',
      bootFile,
    );
    const systemctl = `systemctl() { [ "$1" != is-active ] || echo ${unitState}; }`;
    const report = readReport(execFileSync('sh', ['-c', `${systemctl}\n${script}`], { encoding: 'utf8' }));
    const reports = new Map(record.nodes.map(({ name }) => [name, report]));
    const end = findEnd(record, reports, record.sinceMs);
    return describeProgress({ ...record, end }, { reports, absent: new Map(), lingering: [] });
  }

  test('is followed through the power-off and the boot', () => {
    assert.equal(follow('off', 'first', 'inactive').detail, 'The nodes are powering off.');
    assert.equal(follow('off', 'second', 'active').detail, 'The nodes are booting.');
  });

  test('offers to start without the storage that its job waits for', () => {
    const { answers, phase } = follow('waiting', 'second', 'active');
    assert.deepEqual([phase, answers], ['starting', [{ kind: 'skip-storage', text: 'Start without nas' }]]);
  });

  test('ends with the guest that its job had to power off', () => {
    const { detail, phase } = follow('done', 'second', 'inactive');
    assert.equal(phase, 'started');
    assert.match(detail, /db1: "Shut down VM 100" failed: It did not shut down, and was powered off\./);
  });

  test('keeps the agent from starting guests at the next boot', () =>
    // `sinceMs: 0` proves that the file was read: an unreadable file also gives no pending guests, but with the current time.
    assert.partialDeepStrictEqual(readBootStarts({ run: join(work, 'run') }), {
      sinceMs: 0,
      isSettled: true,
      pending: [],
    }));
});

test('the results that were closed stay closed, until the present list is saved', () => {
  const storage = storageOf(JSON.parse(readText('closed-results.json')) as Record<string, string>);
  const ids = new OperationStore(join(work, 'app')).all.flatMap(({ id, shutdown }) => (shutdown ? [] : id));
  assert.deepEqual(loadClosedNotices(storage).toSorted(), ids.toSorted());
  saveClosedNotices(storage, ['run']);
  assert.deepEqual(loadClosedNotices(storage), ['run']);
});

test('the report of the guest service tells what a node lacks', () =>
  assert.deepEqual(readGuestSupport(`1010.5 3\n${readText('run/guest-support.json')}`), {
    100: { lack: { kind: 'bridge', reason: 'the bridge vmbr1 is missing' }, memory: 512 },
  }));

describe('the new fields of older formats', () => {
  test('give the findings of the last health check their parts', async () => {
    const node = nodeWith(work);
    const nodes = [{ nodeId: 1, name: 'pve1', votes: 1, addresses: [{ link: 0, address: '192.0.2.1' }] }];
    node.conf = newConf({ clusterName: 'c', transport: 'udpu', secauth: 'on', nodes });
    const checkup = await lastCheckup(node.ports, node.ports.engine.status() ?? assert.fail('no cluster'));
    assert.partialDeepStrictEqual(checkup?.findings, [
      {
        fault: 'node-held',
        fix: 'repair',
        lead: 'db3 is held out of the cluster after a split brain.',
        detail: 'The data of db1 and db2 was kept.',
        remedy: { text: 'The repair looks for the network fault, and lets the held nodes rejoin one at a time.' },
      },
      { fault: 'node-fenced', nodes: ['db2'] },
    ]);
  });

  test('give a rollback its cause, in /etc/pve and in the app', async () => {
    const rejected = { line: 3, reason: 'the token is too short' };
    const rollout = await lastRollout(nodeWith(work).ports.tree);
    for (const ended of [rollout?.outcome, rollout?.undo, new AdoptedHistory(settings, assert.fail).of('payroll')[0]])
      assert.deepEqual(rollbackCauseIn(ended ?? assert.fail('no rollback')), {
        code: 'not-in-effect',
        rejected,
        keys: ['totem.token'],
      });
  });

  test('tell which guests a rolling run has restarted, migrated and left elsewhere', () =>
    assert.partialDeepStrictEqual(readStoredRun(readText('tree/ringmaster/rolling.json')), {
      value: { staying: [{ vmid: 100, node: 'pve2' }], ledger: { restarted: ['guest:102'], migrated: ['guest:100'] } },
    }));

  test('name the nodes that a task has removed', () =>
    assert.deepEqual(readTasks(join(work, 'home/tasks')).map(leavingIn), [['pve3', 'pve4']]));

  test('give a lab its second network', () =>
    assert.equal(readState({ ...labPaths('/lab'), state: join(work, 'lab/lab.json') })?.hasSecondNetwork, true));
});

for (const name of ['proxmox', 'pacemaker'])
  test(`the ${name} capture opens unaltered, with its members and findings`, async (context) => {
    const { app, open } = openApp(context);
    await open(gunzipSync(readFileSync(join(work, `${name}.capture.gz`))).toString());
    const { findings, members } = clustersOf(app)[0] ?? assert.fail('no cluster');
    assert.equal(app.snapshot().captures?.[0]?.alteration, null);
    assert.deepEqual(
      members.map(({ state }) => state),
      ['member', 'member', 'member'],
    );
    assert.equal(
      findings.some(({ id }) => id === 'keys-differ'),
      name === 'pacemaker',
    );
  });
