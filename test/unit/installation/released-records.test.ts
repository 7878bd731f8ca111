/**
 * Tests that the present program reads the records that the releases have written. Each folder of test/fixtures/formats that is named
 * after a release has files that the functions of that commit wrote, from made-up values. Its `tree` stands for /etc/pve.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import { endTrial, trialFolder, trialState } from '../../../agent/changes/bridge/trial.ts';
import { askNodes, PLANS } from '../../../agent/changes/edit-conf/ask-nodes.ts';
import { answerQuestion } from '../../../agent/changes/edit-conf/tree-questions.ts';
import { archivedNodes } from '../../../agent/changes/remove/traces.ts';
import { noteOfNumber, recordOfNumber } from '../../../agent/guests/backup/whose-backup.ts';
import { allRecords, decide } from '../../../agent/guests/migration/migration-record.ts';
import { readBootStarts } from '../../../agent/guests/power/boot-starts.ts';
import { explainFiles } from '../../../agent/core/incidents/explain-files.ts';
import { storedRows } from '../../../agent/metrics/link-history-files.ts';
import { joinDisk } from '../../../agent/node/join-note.ts';
import { readStandby } from '../../../agent/node/standby.ts';
import { readMetricsPort } from '../../../agent/os/metrics-port.ts';
import { readConfiguration } from '../../../agent/core/pacemaker/configuration.ts';
import { holdsIn, holdXml } from '../../../agent/pacemaker/holds.ts';
import { takeHandedOver } from '../../../agent/pmxcfs/fuse/handover.ts';
import { decodeMessage, encodeMessage } from '../../../agent/core/replica/messages.ts';
import { ClusterLock } from '../../../agent/rollout/cluster-lock.ts';
import { removedNodes } from '../../../agent/rollout/news/removed-nodes.ts';
import { clusterTag, decode, encode } from '../../../agent/core/totem/packet.ts';
import { ServedMount } from '../file-system/served-mount.ts';
import { nodeWith } from './node-with-tree.ts';
import { MESSAGES, PACKETS } from './wire-samples.ts';

const WRITTEN_MS = 1_798_120_000_000;
const work = mkdtempSync(join(tmpdir(), 'ringmaster-released-'));
after(() => rmSync(work, { recursive: true, force: true }));

/** Copies the fixtures of a release, because they must stay as they were written. */
function filesOf(release: string): string {
  cpSync(join(import.meta.dirname, '../../fixtures/formats', release), join(work, release), { recursive: true });
  return join(work, release);
}

describe('release 8b31de8', () => {
  const folder = filesOf('8b31de8');
  const bytesIn = (file: string, kind: string): Uint8Array => {
    const all = JSON.parse(readFileSync(join(folder, file), 'utf8')) as Record<string, string>;
    return Uint8Array.from(Buffer.from(all[kind] ?? assert.fail(`there is no ${kind}`), 'hex'));
  };

  test('packets of the ring, format 2, are read and written as they were', () => {
    for (const packet of PACKETS) {
      const bytes = bytesIn('packets.json', packet.kind);
      assert.deepEqual(decode(bytes, clusterTag('lab')), packet);
      assert.deepEqual([...encode(packet, clusterTag('lab'))], [...bytes], packet.kind);
    }
  });

  test('messages of the replicas, generation 7, are read and written as they were', () => {
    for (const message of MESSAGES) {
      const bytes = bytesIn('replica-messages.json', message.kind);
      assert.deepEqual(decodeMessage(bytes), message);
      assert.deepEqual([...encodeMessage(message)], [...bytes], message.kind);
    }
  });
});

describe('release 4ab355c8', () => {
  const folder = filesOf('4ab355c8');

  test('the record of a join has all that its rollback needs', () => {
    const { authkey, conf, copies, deadlineWallMs, engine, hadTree, nodeId } =
      joinDisk({ home: folder }).read() ?? assert.fail('it is not read');
    assert.deepEqual([nodeId, deadlineWallMs, engine, hadTree], [4, WRITTEN_MS, 'totem', true]);
    assert.deepEqual([copies, conf, authkey], [['config.db.earlier'], null, btoa('the former key')]);
  });

  test('programs go on reading and writing in a mount that was handed over', () => {
    const { device, state } = takeHandedOver({ run: folder }) ?? assert.fail('it is not read');
    assert.ok(state !== null);
    assert.deepEqual([device, state.timedOut], [{ major: 0, minor: 60 }, new Set([8n])]);
    const mount = new ServedMount();
    const file = mount.put('a', 'first version');
    mount.handles.takeOver(state.files);
    mount.serving.takeOver(state.served);
    mount.put('a', 'another and longer one');
    // Handle 1 had read "first ", and handle 2 had written "one, ".
    assert.equal(mount.read(file, 1, 6), 'version');
    mount.write(file, 2, 'two', 5);
    mount.flush(file, 2);
    const { operation } = mount.operations.at(-1) ?? assert.fail('nothing was written');
    assert.ok(operation.kind === 'write');
    assert.equal(Buffer.from(operation.data).toString(), 'one, two');
  });

  test('the guests that wait for their start after a boot are known', () => {
    assert.deepEqual(readBootStarts({ run: folder })?.pending, [100, 102]);
  });

  test('the open record of a migration can be decided', async () => {
    const node = nodeWith(folder);
    const guest = { path: 'nodes/pve1/qemu-server/100.conf', text: 'memory: 512\n' };
    node.tree?.set(guest.path, guest.text);
    const record = (await allRecords(node.ports.tree)).get('m1') ?? assert.fail('it is not read');
    assert.deepEqual(record, { format: 1, vmid: 100, source: 'pve1', target: 'pve2', state: 'open' });
    assert.equal(await decide(node.ports.tree, 'm1', 'kept', record, guest), true);
  });
});

describe('release 38f58174', () => {
  const folder = filesOf('38f58174');

  test('metrics.json has the address and the port', () => {
    assert.deepEqual(readMetricsPort({ home: folder }), { address: '192.0.2.1', port: 9664 });
  });

  test('the history of links has its rows', async () => {
    assert.deepEqual(
      (await storedRows({ home: folder })).map(({ atMs, paths, retransmits }) => [atMs, retransmits, paths]),
      [
        [1_798_119_960_000, 0, [[2, 0, 230, 255, 55, 0]]],
        [1_798_120_015_000, 4, [[2, 0, 288, 315, 60, 3]]],
      ],
    );
  });

  test('a standby has its node, time and person', async () => {
    assert.deepEqual(await readStandby(nodeWith(folder).ports.tree), [
      { nodeId: 2, sinceMs: WRITTEN_MS, by: 'ann@desk' },
    ]);
  });

  test('its question on a plan is answered, and its answer is understood', async () => {
    const { ports, tree } = nodeWith(folder);
    const pathOf = (end: string): string => [...(tree?.keys() ?? [])].findLast((path) => path.endsWith(end)) ?? '';
    const asked = { before: 'totem {\n}\n', after: 'totem {\n  token: 2000\n}\n', method: 'reload' } as const;
    await answerQuestion({ tree: ports.tree, self: { nodeId: 3 } }, PLANS, pathOf('.question'), async (question) => {
      assert.deepEqual(question, asked);
      return { refusal: null, machine: { addresses: [] } };
    });
    assert.notEqual(pathOf('.3'), '');
    const answer = tree?.get(pathOf('.2')) ?? '';
    const sleep = async (ms: number): Promise<void> => {
      tree?.set(pathOf('.question').replace(/question$/, '2'), answer);
      await ports.clock.sleep(ms);
    };
    const found = (await askNodes({ tree: ports.tree, clock: { ...ports.clock, sleep } }, [2], asked)).get(2);
    assert.deepEqual([found?.refusal, found?.machine.hostname], ['port 5405 is in use', 'pve2']);
  });

  test('a report is explained', async () => {
    const read = (): Uint8Array[] => [readFileSync(join(folder, 'report.tar.gz'))];
    const found = await explainFiles([{ name: 'report.tar.gz', writtenMs: WRITTEN_MS, read }]);
    assert.deepEqual(found.ok && found.value.incidents.map(({ headline }) => headline), ['pve3 dropped out for 30 s']);
  });

  test('the trial of a bridge is seen as open, and its script understands the confirmation', () => {
    const trial = trialFolder(folder);
    assert.equal(trialState(trial), 'switching');
    assert.equal(endTrial(trial, 'keep'), true);
    // The rest of the script would change the network.
    const isKept = /^is_kept\(\).*$/m.exec(readFileSync(join(trial, 'trial.sh'), 'utf8'))?.[0];
    assert.equal(execFileSync('sh', ['-c', `${isKept}; is_kept && echo kept`], { cwd: trial }).toString(), 'kept\n');
  });
});

describe('release 527a71db', () => {
  const { ports } = nodeWith(filesOf('527a71db'));

  test('the lock of the cluster holds others off', async () => {
    const { author, node, what } = (await new ClusterLock(ports).holder()) ?? assert.fail('it counts as free');
    assert.deepEqual([author, what, node], ['ann@desk', 'Enable HA', 'pve2']);
  });

  test('a removed node has its record, and its files in the archive', async () => {
    const [{ addresses, atMs, by, name, nodeId, traces } = assert.fail('it is not read')] = await removedNodes(
      ports.tree,
    );
    assert.deepEqual([nodeId, name, addresses, by, atMs], [3, 'pve3', ['192.0.2.3'], 'ann@desk', WRITTEN_MS]);
    assert.match(traces?.[0] ?? '', /^1 file of nodes\/pve3 is in the archive/);
    assert.deepEqual(await archivedNodes(ports.tree), ['pve3']);
  });
});

describe('release 655565af', () => {
  const folder = filesOf('655565af');

  test('the record of a number keeps its earlier guests when another one gets it', async () => {
    const { ports, tree } = nodeWith(folder);
    await noteOfNumber({ tree: ports.tree, clock: { now: () => WRITTEN_MS + 86_400_000 } }, 100, { kind: 'made' });
    const { periods } = JSON.parse(tree?.get(recordOfNumber(100)) ?? '') as { periods: { guest: number }[] };
    assert.deepEqual(
      periods.map(({ guest }) => guest),
      [1, 2, 3, 4],
    );
  });

  test('a hold of HA is read, and has the id under which it is removed', () => {
    const xml = readFileSync(join(folder, 'hold.xml'), 'utf8').trimEnd();
    const primitive = `<primitive id="vm-100" class="ocf" provider="ringmaster" type="guest">${xml}</primitive>`;
    const configuration = readConfiguration(
      `<cib><configuration><resources>${primitive}</resources></configuration></cib>`,
    );
    const [hold = assert.fail('it is not read')] = holdsIn(configuration);
    assert.deepEqual([hold.kind, hold.target, hold.reason], ['failed-move', 'pve2', 'its disk "a" is local']);
    assert.equal(holdXml(hold), xml);
  });
});
