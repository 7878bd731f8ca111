/** Opens the recorded samples and damaged copies of them, and runs the script's filter on planted secrets. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, test, type TestContext } from 'node:test';
import { gzipSync } from 'node:zlib';
import { seeded } from '../../../electron/simulator/chance.ts';
import { HostApp } from '../../../electron/host/app.ts';
import { formatCaptureScript } from '../../../electron/host/captures/capture-script.ts';

const readSample = (name: string): string =>
  readFileSync(new URL(`../../../renderer/captures/samples/${name}.capture`, import.meta.url), 'utf8');
const splitNodes = (text: string): string[] => text.split(/^(?=ringmaster-capture )/m);

function openApp(context: TestContext): { app: HostApp; directory: string; open(text: string): Promise<string> } {
  const directory = mkdtempSync(join(tmpdir(), 'ringmaster-captures-'));
  const knownHostsFile = join(directory, 'known_hosts');
  const app = new HostApp({
    settingsDirectory: directory,
    bundleDirectory: directory,
    knownHostsFile,
    lab: null,
    shell: 'browser',
  });
  context.after(() => {
    app.close();
    rmSync(directory, { recursive: true, force: true });
  });
  return { app, directory, open: async (text) => (await app.api.openCapture([{ name: 'a.capture', text }])).clusterId };
}

const clustersOf = (app: HostApp) => app.snapshot().captures?.flatMap(({ clusters }) => clusters) ?? [];

describe('a capture', () => {
  test('of Proxmox VE has its nodes, file and host facts, stays apart from the hosts, and stores nothing', async (context) => {
    const { app, directory, open } = openApp(context);
    const id = await open(readSample('proxmox'));
    const [cluster] = clustersOf(app);
    assert.equal(cluster?.adopted?.manager, 'proxmox');
    assert.deepEqual(
      cluster.members.map(({ name, state }) => `${name} ${state}`),
      ['hp1 member', 'hp2 member', 'hp3 member'],
    );
    assert.equal(cluster.asOfMs, null);
    assert.ok(cluster.checkup.last?.unchecked.some(({ reason }) => reason === 'a capture cannot compare clocks'));
    assert.match((await app.api.openConf(id)).file.text, /ring0_addr: 10\.10\.10\./);
    const machines = await app.api.machines(id, []);
    assert.ok(
      machines.length === 3 && machines.every(({ addresses, ports }) => addresses.length > 0 && ports !== undefined),
    );
    assert.deepEqual([app.snapshot().hosts, app.snapshot().clusters, readdirSync(directory)], [[], [], []]);
  });

  test('of a broken Pacemaker cluster has the commands of its repair, and runs none', async (context) => {
    const { app, open } = openApp(context);
    const id = await open(readSample('pacemaker'));
    const plan = await app.api.planRepair(id, {});
    assert.match(plan.script, /This plan is based on a capture[^]*root@[^]*authkey/);
    const refusal = /not available in a capture/;
    await assert.rejects(app.api.repair(id, {}, { planId: plan.id, confirmed: [] }), refusal);
    await assert.rejects(app.api.markCluster(id, { colour: 'red', readOnly: true }), refusal);
    await assert.rejects(app.api.join('prod', [clustersOf(app)[0]?.members[0]?.hostId ?? '']), refusal);
    await app.api.closeCapture(app.snapshot().captures?.[0]?.id ?? '');
    await assert.rejects(app.api.openConf(id), /has been closed/);
  });

  test('takes its nodes one at a time, compressed, and with the line ends of a terminal', async (context) => {
    const { app, open } = openApp(context);
    const [first = '', second = '', third = ''] = splitNodes(readSample('proxmox'));
    const missing = (): number[] =>
      clustersOf(app).map(({ members }) => members.filter(({ hostId }) => hostId === null).length);
    await open(`Welcome to hp1\n${first}`);
    assert.deepEqual(missing(), [2]);
    await open(second.replaceAll('\n', '\r\n'));
    await app.api.openCapture([{ name: 'c', gzip: gzipSync(third).toString('base64') }]);
    assert.deepEqual(missing(), [0]);
    await open(first);
    assert.deepEqual(missing(), [0, 2]);
  });

  test('that PowerShell has saved as UTF-16 has the same corosync.conf', async (context) => {
    const { app, open } = openApp(context);
    const [node = ''] = splitNodes(readSample('proxmox'));
    const saved = Buffer.from(`\uFEFF${node.replaceAll('\n', '\r\n')}`, 'utf16le');
    const { clusterId } = await app.api.openCapture([{ name: 'a', gzip: gzipSync(saved).toString('base64') }]);
    const { file } = await app.api.openConf(clusterId);
    assert.equal(file.text, (await app.api.openConf(await open(node))).file.text);
  });

  test('that is wrong is refused with the reason', async (context) => {
    const { app, open } = openApp(context);
    const [node = ''] = splitNodes(readSample('proxmox'));
    await assert.rejects(open('totem {}'), /a\.capture is not a capture/);
    await assert.rejects(open(node.slice(0, -200)), /is incomplete/);
    await assert.rejects(
      open(node.replace('capture 1 ', 'capture 2 ')),
      /has capture format 2, and this app reads format 1/,
    );
    await assert.rejects(open(node + node), /more than one capture of/);
    for (const name of ['-oProxyCommand=id', '$(id)', ''])
      await assert.rejects(
        open(node.replace('capture/hostname\nhp1', () => `capture/hostname\n${name}`)),
        /is damaged/,
      );
    await assert.rejects(open(node.replace('capture/agent\n', '$&installed')), /runs the Ringmaster agent/);
    await assert.rejects(open(node + ' '.repeat(17 << 20)), /larger than 16 MiB/);
    const packed = gzipSync(Buffer.alloc(17 << 20), { level: 1 }).toString('base64');
    await assert.rejects(app.api.openCapture([{ name: 'a', gzip: packed }]), /larger than 16 MiB/);
    assert.deepEqual(clustersOf(app), []);
  });

  test('with damaged lines opens or is refused, and shows no control characters', async (context) => {
    const { app, open } = openApp(context);
    const chance = seeded(1);
    const lines = (splitNodes(readSample('pacemaker'))[0] ?? '').split('\n');
    const damage = (line: string): string =>
      ['', `${line}\u001b[2J`, line.slice(0, line.length / 2), '__proto__'][chance.below(4)] ?? '';
    for (let round = 0; round < 8; round += 1) {
      await open(
        lines
          .map((line) => (!/^(=|ringmaster-capture)/.test(line) && chance.happens(0.03) ? damage(line) : line))
          .join('\n'),
      ).catch((error: unknown) =>
        assert.match(String(error), /^Error: ((a\.capture|The capture of hp\d) is damaged|No cluster is configured)/),
      );
      // A message may quote the character as an escape sequence, whose backslash is doubled in JSON.
      assert.equal(JSON.stringify(app.snapshot()).match(/[^\\]\\u001b.{40}/), null);
    }
    assert.ok(clustersOf(app).length >= 4);
  });
});

describe('the capture script', () => {
  const script = formatCaptureScript();

  test('is valid shell, and has a variable in place of every placeholder', () => {
    execFileSync('sh', ['-n'], { input: script });
    assert.doesNotMatch(script, /NODE_NAME|PEER_ADDRESS|LINK_ADDRESSES|QNETD_HOST|KEY_FILE|HIDE_KEY_SED/);
  });

  test('hides keys and passwords, and keeps what the findings need', () => {
    const key = 'Planted0123456789abcdefghijKey+/'.repeat(6);
    const digest = 'ab12'.repeat(16);
    const kept = [
      '  token: 3000',
      '  keyfile: /etc/corosync/authkey',
      '  cluster_uuid: 0123456789abcdef0123456789abcdef',
    ];
    const sections = {
      'observation/conf': [
        `  key: ${key}`,
        `  #key: ${key}`,
        `  key ${key}`,
        key.slice(7, 70),
        '# IPMI password: hunter2',
        ...kept,
      ],
      'observation/cmap': [`totem.key (str) = ${key}`],
      'repair/check': [`parse error in line 3: ${key.slice(0, 50)}`],
      'repair/log': ['sudo: ann : COMMAND=/usr/sbin/pcs host auth corosync1 -p hunter2'],
      'repair/store': [`${digest}  ./priv/storage/backup.pw`],
    };
    const input = Object.entries(sections).map(
      ([name, lines]) => `=m= begin ${name}\n${lines.join('\n')}\n=m= end ${name} 0\n`,
    );
    const filter = /^hide_secrets\(\) \{$[^]*?^\}$/m.exec(script)?.[0];
    const output = execFileSync('sh', ['-c', `mark='=m='\n${filter}\nhide_secrets`], {
      input: input.join(''),
      encoding: 'utf8',
    });
    assert.doesNotMatch(output, /Planted|abcdefghij|hunter2|ab12/);
    for (const line of kept) assert.ok(output.includes(`${line}\n`), line);
  });
});
