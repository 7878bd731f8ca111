/** The ways in which people hand logs over. The archives are made by the real programs. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { explainFiles } from '../../../agent/core/incidents/explain-files.ts';
import type { Incident } from '../../../agent/core/incidents/incident.ts';
import { asFiles } from '../../node/incidents/judge.ts';
import { dead, explained, verdicts } from './incident-logs.ts';

process.env['TZ'] = 'UTC';

type Files = Readonly<Record<string, string | Uint8Array>>;

const root = mkdtempSync(join(tmpdir(), 'ringmaster-logs-'));
after(() => rmSync(root, { recursive: true, force: true }));

const texts = dead().boot(3, 200).rejoin(213, [3]).texts();
const [pve1 = '', pve2 = '', pve3 = '', conf = ''] = ['pve1.log', 'pve2.log', 'pve3.log', 'corosync.conf'].map(
  (name) => texts[name],
);
const RIGHT = ['pve3: power-loss'];
const TREE = { 'a/var/log/syslog': pve1, 'b/messages-20260611': pve2, 'c/out': pve3, 'a/etc/corosync.conf': conf };

function folderOf(files: Files): string {
  const folder = mkdtempSync(join(root, 'f'));
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  }
  return folder;
}

const made = (command: string, files: Files = TREE): Buffer =>
  execFileSync('sh', ['-c', command], { cwd: folderOf(files) });

async function refusal(files: Files): Promise<string> {
  const result = await explainFiles(asFiles(files, 0));
  return result.ok ? 'explained' : result.error.message;
}

test('archives are known by their content, also inside each other', async () => {
  for (const command of [
    ...['cat', 'gzip', 'xz', 'bzip2', 'zstd'].map((program) => `tar c . | ${program}`),
    // In a pipe, zip writes the sizes after each file, as macOS does.
    'zip -qr - . | cat',
    'zip -qr0 ../0.zip . && cat ../0.zip',
    'gzip -c a/etc/* a/var/log/* b/* c/*',
    'bzip2 -c a/etc/* a/var/log/* b/* c/*',
    'xz c/out && bzip2 b/* && zstd -q --rm a/var/log/* && tar cJ . > ../in.txz && tar cJ -C .. in.txz',
    'tar cz a > ../a.tgz && rm -r a && mv ../a.tgz . && zip -qr ../1.zip . && cat ../1.zip',
  ]) {
    const explanation = await explained({ upload: made(command) });
    assert.deepEqual([verdicts(explanation), explanation.notes], [RIGHT, []], command);
  }
});

test('a cut archive is refused when it is all there is, and named beside other logs', async () => {
  for (const command of ['tar c . | gzip', 'tar c . | xz', 'tar c . | bzip2', 'tar c . | zstd', 'zip -qr - . | cat']) {
    const whole = made(command);
    const cut = whole.subarray(0, whole.length >> 1);
    assert.match(await refusal({ cut }), /cut\b.* cannot be read: it is truncated or damaged/, command);
    assert.match((await explained({ ...texts, cut })).notes.join(), /cut\b.* cannot be read/, command);
  }
  const inner = await explained({ all: made('tar c .', { ...TREE, 'old.gz': gzipSync(pve1).subarray(0, 40) }) });
  assert.deepEqual([verdicts(inner), inner.notes], [RIGHT, ['all/old.gz cannot be read: it is truncated or damaged.']]);
});

test('a gzip file is called damaged wherever it is cut', async () => {
  const packed = gzipSync(texts['pve1.log'] ?? '');
  for (let length = 11; length < packed.length - 8; length += 1)
    assert.match(await refusal({ 'a.gz': packed.subarray(0, length) }), /cannot be read/, `${length} bytes`);
});

test('every file that is passed over is named with its reason', async () => {
  const { notes } = await explained({
    ...texts,
    'dpkg.log': '2026-06-10 13:00:00 status installed corosync:amd64 3.1.7-1\n',
    'notes.txt': 'pve3 again',
    'a.png': Uint8Array.from({ length: 256 }, (_, at) => at),
    'system.journal': 'LPKSHHRH',
    'secret.zip': made('zip -qr -P word - . | cat'),
  });
  assert.deepEqual(
    notes.map((note) => note.slice(0, 42)),
    [
      'a.png is not a text file.',
      'Each of notes.txt, dpkg.log has no log lin',
      'secret.zip is password-protected. Unpack i',
      'system.journal is a binary journal. Print ',
    ],
  );
});

test('a log without hosts belongs to the node of its folder', async () => {
  const bare = (text: string): string => text.replace(/^(\S+) \S+/gm, '$1');
  const files = { 'pve1/corosync.log': bare(pve1), 'pve2/corosync.log': bare(pve2), 'corosync.conf': conf };
  const sos = { 'sosreport-pve3-2026-06-11-abc/var/log/messages': bare(pve3) };
  assert.deepEqual(verdicts(await explained({ ...files, ...sos })), RIGHT);
});

test('a pvereport names the nodes, and files of two clusters are refused', async () => {
  // The form is that of PVE/Report.pm.
  const report = `\n==== general system info ====\n\n# hostname\npve1\n\n# cat /etc/pve/corosync.conf 2>/dev/null\n${conf}`;
  const { nodes } = await explained({ report, syslog: pve1 });
  assert.equal(nodes.map(({ name }) => name).join(), 'pve1,pve2,pve3');
  assert.match(await refusal({ report }), /^report is a pvereport, .* journalctl /);
  const of = (cluster: string): string => `${conf}totem {\n  cluster_name: ${cluster}\n}\n`;
  assert.match(
    await refusal({ syslog: pve1, 'a/corosync.conf': of('red'), 'b/corosync.conf': of('blue') }),
    /several clusters. Choose one: red \(a\/corosync.conf\), blue/,
  );
});

test('a bomb is refused after a small part of it', async () => {
  const zeros = gzipSync(Buffer.alloc(16 * 1024 ** 2));
  let pieces = 0;
  function* read(): Generator<Uint8Array> {
    for (; pieces < 10_000; pieces += 1) yield zeros;
  }
  const result = await explainFiles([{ name: 'bomb', writtenMs: 0, read }]);
  assert.match(
    result.ok ? '' : result.error.message,
    /^bomb contains more than 64 MiB of data without a line break when unpacked/,
  );
  assert.ok(pieces < 10, String(pieces));
  assert.match(await refusal({ lines: gzipSync('a\n'.repeat(5e6)) }), /^lines was skipped after \d+ lines/);
  const layers = Array.from({ length: 9 }).reduce<Uint8Array>((inner) => gzipSync(inner), Buffer.from(pve1));
  assert.match(await refusal({ layers }), /more than 8 levels of nested archives/);
});

test('zeros are refused also where they pack little, and inside the first block of bzip2', async () => {
  const tar = made('truncate -s 80M zeros && tar c zeros | gzip -1');
  assert.match(await refusal({ tar }), /^tar contains more than 64 MiB of data without a line break when unpacked/);
  // `head -c 100M /dev/zero | bzip2` wrote these bytes.
  const bzip2 = Buffer.from(
    '425a68393141592653590e09e2df015f8e4000c0000008200030804d4642a025a90a80973141592653590e09e2df015f8e4000c0000008200030804d4642a025a90a80973141592653598a96d7a90064064400c00010000008200030cc0529a628045b128045e2ee48a70a1215d4532d60',
    'hex',
  );
  const before = process.resourceUsage().maxRSS;
  assert.match(await refusal({ bzip2 }), /^bzip2 unpacks to more than 200 times its size/);
  assert.ok(process.resourceUsage().maxRSS - before < 300 * 1024);
});

test('pvecm explain takes several paths, subfolders and standard input', () => {
  const folder = folderOf(TREE);
  symlinkSync(join(folderOf({ syslog: pve1.replaceAll('pve1', 'laptop') }), 'syslog'), join(folder, 'c/link'));
  const run = (args: string): { nodes: string; stderr: string } => {
    const pvecm = `'${process.execPath}' '${join(import.meta.dirname, '../../../agent/cli/main.ts')}' pvecm`;
    const { stderr, stdout } = spawnSync('sh', ['-c', `cat c/out | ${pvecm} explain --json ${args}`], {
      cwd: folder,
      encoding: 'utf8',
      env: { ...process.env, RINGMASTER_ROOT: root },
    });
    return {
      nodes: (JSON.parse(stdout) as Incident[]).map(({ causes, nodes }) => `${nodes.join()}: ${causes.join()}`).join(),
      stderr,
    };
  };
  assert.deepEqual(run('--logs a --logs b/messages-20260611 -'), { nodes: RIGHT[0], stderr: '' });
  assert.deepEqual(run('.'), {
    nodes: RIGHT[0],
    stderr: 'Skipped symbolic links, special files and unreadable directories: c/link.\n',
  });
  writeFileSync(
    join(folder, 'c/out'),
    Object.keys(TREE)
      .map((path) => readFileSync(join(folder, path), 'utf8'))
      .join(''),
  );
  assert.equal(run('').nodes, RIGHT[0]);
});
