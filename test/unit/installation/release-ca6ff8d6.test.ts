/** Tests that the present program opens each format as release ca6ff8d6 wrote it. test/fixtures/formats/README.md says how that was done. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import { endTrial, trialFolder, trialState } from '../../../agent/changes/bridge/trial.ts';
import { askNodes, PLANS } from '../../../agent/changes/edit-conf/ask-nodes.ts';
import { readBaseline } from '../../../agent/changes/edit-conf/health/baseline-file.ts';
import { answerQuestion } from '../../../agent/changes/edit-conf/tree-questions.ts';
import { storedFirewall } from '../../../agent/changes/firewall/stored-rules.ts';
import { newConf } from '../../../agent/core/conf/index.ts';
import { explainFiles } from '../../../agent/core/incidents/explain-files.ts';
import { readStoredRun } from '../../../agent/core/rolling/stored.ts';
import { readJobMemory } from '../../../agent/guests/backup/scheduled-backups.ts';
import { readJournal } from '../../../agent/guests/migration/migration-journal.ts';
import { allRecords } from '../../../agent/guests/migration/migration-record.ts';
import { readBootStarts } from '../../../agent/guests/power/boot-starts.ts';
import { publishedBy } from '../../../agent/guests/reports/published-guests.ts';
import { lastCheckup } from '../../../agent/inspect/full-check/last-checkup.ts';
import { storedRows } from '../../../agent/metrics/link-history-files.ts';
import { readConfRecord } from '../../../agent/node/conf-record.ts';
import { joinDisk } from '../../../agent/node/join-note.ts';
import { readStandby } from '../../../agent/node/standby.ts';
import { readGuestsNote } from '../../../agent/os/guests-note.ts';
import { readMetricsPort } from '../../../agent/os/metrics-port.ts';
import { readTasks } from '../../../agent/os/task-files.ts';
import { takeHandedOver } from '../../../agent/pmxcfs/fuse/handover.ts';
import { BackupFolder } from '../../../agent/pmxcfs/store/make-backup.ts';
import { ClusterLock } from '../../../agent/rollout/cluster-lock.ts';
import { removedNodes } from '../../../agent/rollout/news/removed-nodes.ts';
import { FileHandles } from '../../../electron/host/local-files/handles.ts';
import { loadSettings, TraySetting } from '../../../electron/host/settings.ts';
import { RememberedSecrets } from '../../../electron/host/ssh/remembered-secrets.ts';
import { AdoptedHistory } from '../../../electron/host/task-log/adopted-history.ts';
import { CommandLog } from '../../../electron/host/task-log/command-log.ts';
import { documentOf } from '../../../renderer/features/configuration/document/stored-document.ts';
import { draftKey, openDrafts } from '../../../renderer/shared/drafts/drafts.ts';
import { storageOf } from '../page/browser-storage.ts';
import { FAULTS, SimulatedCluster } from '../repair/simulated-cluster.ts';
import { nodeWith } from './node-with-tree.ts';

const WRITTEN_MS = 1_798_120_000_000;
const BEFORE = 'totem {\n  config_version: 3\n}\n';
const AFTER = 'totem {\n  config_version: 4\n  token: 2000\n}\n';

// Some readers move or delete their file.
const work = mkdtempSync(join(tmpdir(), 'ringmaster-release-'));
cpSync(join(import.meta.dirname, '../../fixtures/formats'), work, { recursive: true });
after(() => rmSync(work, { recursive: true, force: true }));

const older = (path: string): string => join(work, path);
const released = (path: string): string => join(work, 'ca6ff8d6', path);
const readText = (path: string): string => readFileSync(path, 'utf8');

test('these files have the same bytes as older fixtures, which other tests open', () => {
  for (const [path, twin] of [
    ['packets.json', '8b31de8/packets.json'],
    ['replica-messages.json', '8b31de8/replica-messages.json'],
    ['hold.xml', '655565af/hold.xml'],
    ['lab/lab.json', 'lab-1/lab.json'],
    ['tree/ringmaster/numbers/100.json', '655565af/tree/ringmaster/numbers/100.json'],
  ] as const)
    assert.equal(readText(released(path)), readText(older(twin)), path);
});

describe('the files of the app', () => {
  const directory = released('app');

  test('have the hosts, the choice of the tray and the recent files', () => {
    assert.deepEqual(loadSettings(directory), loadSettings(older('settings-2')));
    assert.equal(new TraySetting(directory).stays, true);
    assert.deepEqual(
      new FileHandles(directory).recent.map(({ path }) => path),
      ['/srv/web/corosync.conf', '/srv/old/corosync.conf'],
    );
  });

  test('have a remembered password', async () => {
    const keychain = {
      available: async () => true,
      encrypt: async (text: string) => Buffer.from(text),
      decrypt: async (sealed: Buffer) => sealed.toString(),
    };
    assert.deepEqual(await new RememberedSecrets(directory, keychain, () => undefined).of('h2'), [
      { question: { kind: 'sudo', target: 'ann@192.0.2.2' }, value: 'only-for-tests' },
    ]);
  });

  test('have the commands, of which one has not ended', () => {
    const entries = new CommandLog(directory, assert.fail).list();
    assert.deepEqual(
      entries.map(({ command, exitCode, host, operation, output }) => [host, operation, command, exitCode, output]),
      [
        ['pve1', 'Apply corosync.conf', 'corosync-cfgtool -R', 0, 'Done'],
        ['pve1', 'Apply corosync.conf', 'systemctl restart corosync', null, ''],
      ],
    );
  });

  test('have an incomplete rollback, and an open apply with its health baseline', () => {
    const history = new AdoptedHistory(directory, assert.fail);
    assert.equal(history.of('lab')[0]?.incomplete, 'pve2 did not restart Corosync.');
    assert.equal(history.unverified('lab')?.begun.id, 'a1');
    assert.deepEqual([...history.nodeVersions('lab')], [['192.0.2.1', 5]]);
    const [{ begun } = assert.fail('none is open')] = history.open();
    assert.deepEqual([begun.id, begun.before, begun.after], ['a2', BEFORE, AFTER]);
    assert.deepEqual(begun.baseline?.snapshot.ha, { maintenance: false, online: ['pve1', 'pve2'] });
  });
});

test('the drafts have the edit of a cluster, and an open file with its baseline', () => {
  const stored = JSON.parse(readText(released('drafts.json'))) as Record<string, string>;
  const drafts = openDrafts(storageOf(stored), () => WRITTEN_MS);
  const edit = drafts.load(draftKey('lab', 'corosync.conf'));
  assert.deepEqual([edit?.text, edit?.baseText], [AFTER, BEFORE]);
  const document = documentOf(drafts.list().find(({ cluster }) => cluster === '') ?? assert.fail('no file is open'));
  assert.deepEqual(
    [document.baseline, document.saved.text, document.text],
    [BEFORE, AFTER, AFTER.replace('2000', '3000')],
  );
  assert.deepEqual([document.target, document.format.lineEnding, document.digest], ['proxmox', 'crlf', 'd2']);
  assert.deepEqual(document.file, new FileHandles(released('app')).recent[0]);
});

describe('the records on the disk of a node', () => {
  const home = released('home');

  for (const [name, twin, read] of [
    ['the record of a join', '4ab355c8', (folder: string) => joinDisk({ home: folder }).read()],
    ['a mount that was handed over', '4ab355c8', (folder: string) => takeHandedOver({ run: folder })],
    ['the guests that wait for their start', '4ab355c8', (folder: string) => readBootStarts({ run: folder })],
    ['the metrics port', '38f58174', (folder: string) => readMetricsPort({ home: folder })],
    ['the history of links', '38f58174', (folder: string) => storedRows({ home: folder })],
    ['the firewall', 'firewall-1', (folder: string) => storedFirewall({ home: folder })],
    ['the scheduled backups', 'backup-jobs-1', readJobMemory],
  ] as const)
    test(`${name} has the values of the fixture ${twin}`, async () => {
      assert.deepEqual(await read(home), (await read(older(twin))) ?? assert.fail('the older fixture is not read'));
    });

  test('the journal of a migration and the note on guests are read', () => {
    const journal = readJournal({ journals: join(home, 'moves'), log: assert.fail }, 100);
    assert.deepEqual([journal?.role, journal?.partner, journal?.isLive], ['source', 'pve2', true]);
    assert.match(readGuestsNote({ home })?.boot ?? '', /^[\da-f-]{36}$/);
  });

  test('the trial of a bridge is seen as open, and its script understands the confirmation', () => {
    const trial = trialFolder(home);
    assert.equal(trialState(trial), 'switching');
    assert.equal(endTrial(trial, 'keep'), true);
    // The rest of the script would change the network.
    const isKept = /^is_kept\(\).*$/m.exec(readText(join(trial, 'trial.sh')))?.[0];
    assert.equal(execFileSync('sh', ['-c', `${isKept}; is_kept && echo kept`], { cwd: trial }).toString(), 'kept\n');
  });

  test('the task log, the last good corosync.conf and the backup of the database are read', async () => {
    const state = released('node/var/lib/ringmaster');
    assert.deepEqual(
      readTasks(join(state, 'tasks')).flatMap(({ by, outcome, title }) =>
        by === 'root@pve1' && outcome === 'done' ? title : [],
      ),
      ['Apply corosync.conf version 7', 'Apply corosync.conf version 8', 'Restore version cd93fc7cff of a file'],
    );
    assert.match(readConfRecord({ home: state }).proven[0]?.text ?? '', /token: 4200/);
    assert.equal((await new BackupFolder(join(state, 'tree')).listUseful()).length, 1);
  });
});

describe('the records in /etc/pve', () => {
  test('have the standby, the lock, the removed node, the migration and the guests', async () => {
    const { ports } = nodeWith(released(''));
    const { tree } = ports;
    assert.deepEqual(await readStandby(tree), [{ nodeId: 2, sinceMs: WRITTEN_MS, by: 'ann@desk' }]);
    assert.equal((await new ClusterLock(ports).holder())?.what, 'Enable HA');
    assert.deepEqual(await removedNodes(tree), await removedNodes(nodeWith(older('527a71db')).ports.tree));
    assert.deepEqual(
      [...(await allRecords(tree))],
      [['m1', { format: 1, vmid: 100, source: 'pve1', target: 'pve2', state: 'open' }]],
    );
    assert.equal((await publishedBy(tree, 'pve1')).guests[102]?.detail, 'its disk is missing');
  });

  test('have the rolling run', () => {
    const run = readStoredRun(readText(released('tree/ringmaster/rolling.json')));
    assert.ok(run.ok);
    assert.deepEqual(run, readStoredRun(readText(older('rolling-1/rolling.json'))));
  });

  test('have the last health check', async () => {
    const node = nodeWith(released(''));
    const nodes = [{ nodeId: 1, name: 'pve1', votes: 1, addresses: [{ link: 0, address: '192.0.2.1' }] }];
    node.conf = newConf({ clusterName: 'c', transport: 'udpu', secauth: 'on', nodes });
    const checkup = await lastCheckup(
      node.ports,
      node.ports.engine.status() ?? assert.fail('the node is in no cluster'),
    );
    assert.deepEqual([checkup?.atMs, checkup?.findings.map(({ id }) => id)], [WRITTEN_MS, ['unreadable-file']]);
  });

  test('have the health baseline of an apply', async () => {
    const read = async (path: string): Promise<string> => readFileSync(released(`tree/${path}`), 'base64');
    const baseline = await readBaseline(
      { ...nodeWith(released('')).ports.tree, read },
      { id: 'r1', startedMs: WRITTEN_MS },
    );
    assert.deepEqual(baseline?.workloads, [{ kind: 'guest', id: '100', name: 'web', nodes: ['pve1'] }]);
    assert.deepEqual(baseline.nodes[0]?.links, [{ link: 0, peer: 2, connected: true }]);
  });

  test('have a question on a plan and its answer', async () => {
    const { ports, tree } = nodeWith(released(''));
    const pathOf = (end: string): string => [...(tree?.keys() ?? [])].findLast((path) => path.endsWith(end)) ?? '';
    const asked = { before: 'totem {\n}\n', after: 'totem {\n  token: 2000\n}\n', method: 'reload' } as const;
    const questions: unknown[] = [];
    await answerQuestion({ tree: ports.tree, self: { nodeId: 3 } }, PLANS, pathOf('.question'), async (question) => {
      questions.push(question);
      return { refusal: null, machine: { addresses: [] } };
    });
    assert.deepEqual(questions, [asked]);
    const answer = tree?.get(pathOf('.2')) ?? '';
    const sleep = async (ms: number): Promise<void> => {
      tree?.set(pathOf('.question').replace(/question$/, '2'), answer);
      await ports.clock.sleep(ms);
    };
    const answers = await askNodes({ tree: ports.tree, clock: { ...ports.clock, sleep } }, [2], asked);
    assert.equal(answers.get(2)?.refusal, 'port 5405 is in use');
  });
});

test('a support bundle is explained', async () => {
  const read = (): Uint8Array[] => [readFileSync(released('report.tar.gz'))];
  const found = await explainFiles([{ name: 'report.tar.gz', writtenMs: WRITTEN_MS, read }]);
  assert.deepEqual(found.ok && found.value.incidents.map(({ headline }) => headline), ['pve3 dropped out for 30 s']);
});

test('the backup of a join is restored by the command that the manual gives', () => {
  const root = mkdtempSync(join(work, 'root-'));
  execFileSync('tar', ['-xzf', released('before-join.tar.gz'), '-C', root]);
  assert.deepEqual(readdirSync(root), ['etc']);
  assert.equal(readText(join(root, 'etc/corosync/corosync.conf')), BEFORE);
});

test('a repair backs up the same files under the same names', () => {
  const root = mkdtempSync(join(work, 'root-'));
  const places = { authkey: 'etc/corosync', 'cib.xml': 'var/lib/pacemaker/cib', 'corosync.conf': 'etc/corosync' };
  for (const [name, folder] of Object.entries(places)) cpSync(released(`repair/${name}`), join(root, folder, name));
  const cluster = new SimulatedCluster('pacemaker', 3);
  FAULTS['one address'](cluster, cluster.node(2));
  const { backupDirectory, steps } = cluster.plan(
    {},
    cluster.evidence(() => ({ root })),
  );
  execFileSync('sh', ['-c', steps.find(({ action }) => action.kind === 'back-up')?.command ?? assert.fail()]);
  const readAll = (folder: string): string[][] =>
    readdirSync(folder).map((name) => [name, readText(join(folder, name))]);
  assert.deepEqual(readAll(root + backupDirectory), readAll(released('repair')));
});
