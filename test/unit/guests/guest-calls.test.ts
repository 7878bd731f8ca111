/** Tests the calls of the desktop about guests: reports, clusters of Proxmox VE, and uploads. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { readStorages } from '../../../agent/core/guests/conf/storage-conf.ts';
import type { TreeAccess } from '../../../agent/node/node.ts';
import { toBase64 } from '../../../agent/node/tree/tree-files.ts';
import { guestMaterial } from '../../../agent/guests/storages/volumes.ts';
import { GuestReporter } from '../../../agent/guests/reports/report-guests.ts';
import type { GuestRunner } from '../../../agent/guests/guest-runner.ts';
import { proxmoxCommand, readResources } from '../../../electron/host/drivers/proxmox/guests.ts';
import { mergeGuests } from '../../../electron/host/drivers/agent/list-guests.ts';
import { uploadScript } from '../../../electron/host/guests/uploads.ts';
import { inventedGuest } from '../../e2e/invented-guests.ts';
import { memoryNode } from '../members/memory-node.ts';
import { listedGuest } from '../adopted/recorded-proxmox.ts';

test('a node tells how its own guests run, and what the others have told of theirs', async () => {
  const { clock, tree } = memoryNode('pve1').ports;
  const told = (guests: object, epoch = 1): string => JSON.stringify({ format: 1, epoch, guests });
  const files = new Map([
    ['nodes/pve1/qemu-server/101.conf', 'name: web1\nmemory: 2048\ncores: 2\nonboot: 1\n'],
    ['nodes/pve1/qemu-server/102.conf', 'name: db1\n'],
    ['nodes/pve2/qemu-server/103.conf', 'name: far\n'],
    ['nodes/pve3/qemu-server/104.conf', 'name: away\n'],
    ['ringmaster/guests/pve1.json', told({ 102: { state: 'failed', sinceMs: 1, detail: 'no disk' } })],
    ['ringmaster/guests/pve2.json', told({ 103: { state: 'running', sinceMs: 1 } })],
  ]);
  const inTree: TreeAccess = {
    ...tree,
    list: async (path) => {
      const below = [...files.keys()].flatMap((one) =>
        one.startsWith(`${path}/`) ? [one.slice(path.length + 1)] : [],
      );
      const names = new Set(below.map((one) => one.split('/')[0] ?? ''));
      return [...names].map((name) => ({ name, kind: 'file', size: 0, mtimeMs: 0, mode: 0o640 }));
    },
    read: async (path) => toBase64(files.get(path) ?? ''),
  };
  let nowMs = 10_000;
  let cpuTime = 0;
  const vm: Pick<GuestRunner, 'list' | 'startedFile' | 'usage' | 'whyNot'> = {
    startedFile: () => Promise.resolve(null),
    whyNot: () => null,
    list: () => Promise.resolve([{ vmid: 101, state: 'running', pid: process.pid }]),
    usage: () => Promise.resolve([{ vmid: 101, cpuTime, memory: 77 }]),
  };
  const reporter = new GuestReporter({
    node: 'pve1',
    tree: inTree,
    runners: { vm, container: vm },
    clock: { ...clock, now: () => nowMs, monotonic: () => nowMs },
    present: () => new Set(['pve1', 'pve2']),
  });
  const states = async (): Promise<string[]> =>
    (await reporter.guests([])).map(({ cpu, detail, name, state }) => `${name} ${state} ${cpu} ${detail}`);
  await states();
  // The guest has two processors, one of which was busy for two of four seconds.
  [nowMs, cpuTime] = [14_000, 2_000_000_000];
  assert.deepEqual(await states(), [
    'web1 running 0.25 null',
    'db1 failed null no disk',
    'far running null null',
    'away unknown null pve3 is offline',
  ]);
  const [web] = await reporter.guests(['pve1']);
  assert.deepEqual([web?.memory, web?.memoryUsed, web?.onBoot], [2048 * 1024 * 1024, 77, true]);
  assert.ok((web?.upMs ?? 0) > 0);

  const far = async () => (await reporter.guests(['pve2'])).map(({ detail, state }) => [state, detail]);
  assert.deepEqual(await far(), [['running', null]]);
  files.set('ringmaster/guests/pve2.json', told({ 103: { state: 'running', sinceMs: 1 } }, 0));
  assert.deepEqual(await far(), [['unknown', 'pve2 has not reported its guests since the cluster membership changed']]);
});

test('a guest that migrates is told by two nodes, and counts where it runs', () => {
  const here = inventedGuest(101, { state: 'off' });
  const there = inventedGuest(101, { node: 'pve2' });
  for (const guests of [
    [here, there],
    [there, here],
  ]) {
    const merged = mergeGuests([
      { ok: true, guests },
      { ok: false, why: 'pve3 is silent', nodes: ['pve3'] },
    ]);
    assert.deepEqual(merged, { guests: [there], missing: ['pve3 is silent'], missingOn: { pve3: 'pve3 is silent' } });
  }
});

const RESOURCES = JSON.stringify([
  listedGuest('vm:100', 'pve1', 'running'),
  listedGuest('ct:101', 'pve2', 'stopped', { lock: 'backup' }),
]);

test('guests of Proxmox VE are read from its own list, and changed by its own tools', () => {
  const [web, dns] = readResources(RESOURCES, new Set());
  assert.ok(web !== undefined && dns !== undefined);
  assert.deepEqual([web.kind, web.state, web.upMs, web.memoryUsed], ['vm', 'running', 86_400_000, 2 ** 31]);
  assert.deepEqual([dns.kind, dns.state, dns.upMs, dns.lock], ['container', 'off', null, 'backup']);
  assert.equal(proxmoxCommand(web, { kind: 'shut-down' }), 'qm shutdown 100');
  assert.equal(
    proxmoxCommand(web, { kind: 'move', target: 'pve2' }),
    'qm migrate 100 pve2 --online --with-local-disks',
  );
  assert.equal(proxmoxCommand(dns, { kind: 'move', target: "p'2" }), "pct migrate 101 'p'\\''2'");
  assert.throws(() => readResources('{"error":"no quorum"}', new Set()));
});

test('an upload gets its name when it is whole, replaces nothing, and is then found', async () => {
  const root = mkdtempSync(join(tmpdir(), 'ringmaster-upload-'));
  try {
    const folder = join(root, 'template/iso');
    const upload = (input: string): number | null =>
      spawnSync('sh', ['-c', uploadScript(folder, { name: 'a b.iso', size: 4 }, '.x.part')], { input }).status;
    assert.notEqual(upload('abc'), 0);
    assert.deepEqual(readdirSync(folder), []);
    assert.equal(upload('abcd'), 0);
    assert.equal(upload('wxyz'), 17);
    assert.equal(readFileSync(join(folder, 'a b.iso'), 'utf8'), 'abcd');
    assert.ok(!existsSync(join(folder, '.x.part')));
    const { storages, volumes } = await guestMaterial(readStorages(`dir: local\n\tpath ${root}\n`), 'pve1');
    assert.deepEqual([volumes[0]?.volume, volumes[0]?.kind, volumes[0]?.size], ['local:iso/a b.iso', 'iso', 4]);
    assert.ok((storages[0]?.free ?? 0) > 0);
  } finally {
    rmSync(root, { recursive: true });
  }
});
