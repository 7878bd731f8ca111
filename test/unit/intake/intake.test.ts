/** Each file reaches the reader that its content calls for, whatever its name and its packing. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { zipSync } from 'fflate';
import { readConfText } from '../../../agent/cli/configuration/conf-file.ts';
import { readFiles } from '../../../agent/core/incidents/explain-files.ts';
import { isForEditor, listDestinations } from '../../../agent/core/intake/destination.ts';
import { recognizeText } from '../../../agent/core/intake/recognize.ts';
import { formatCaptureScript } from '../../../electron/host/captures/capture-script.ts';
import { asFiles } from '../../node/incidents/judge.ts';
import { readSample, splitNodes } from '../app/capture-samples.ts';
import { dead } from '../incidents/incident-logs.ts';
import { CRM_REPORT, MAJORITY, outputOf, PCS_STATUS, PVEREPORT, sosReportOf, withPrompt } from './sent-texts.ts';

const CONF = outputOf(MAJORITY, 'conf');
const [CAPTURE = ''] = splitNodes(readSample('pacemaker'));
const LOGS = dead().boot(3, 200).rejoin(213, [3]).texts();
const LOG = LOGS['pve1.log'] ?? '';
const CUT_XML = outputOf(MAJORITY, 'monitor').slice(0, 900);
const VERSIONS = 'proxmox-ve: 8.4.0 (running kernel: 6.8.12-9-pve)\ncorosync: 3.1.9-pve1\n';

const zip = (files: Readonly<Record<string, string>>): Uint8Array =>
  zipSync(Object.fromEntries(Object.entries(files).map(([name, text]) => [name, Buffer.from(text)])));

async function read(files: Parameters<typeof asFiles>[0]) {
  const result = await readFiles(asFiles(files, 0));
  if (!result.ok) assert.fail(result.error.message);
  const { explained, sorted, unused } = result.value;
  return { explained, sorted, unused, destinations: listDestinations(sorted, explained.ok, undefined) };
}

const TEXTS = [
  ['capture', CAPTURE],
  ['pvereport', PVEREPORT],
  ['status', withPrompt(MAJORITY, 'conf', 'quorum')],
  ['status', outputOf(MAJORITY, 'links')],
  ['status', PCS_STATUS],
  ['status', outputOf(MAJORITY, 'monitor')],
  ['status', outputOf(MAJORITY, 'cib')],
  ['status', 'quorum OK\n'],
  ['status', 'ipcc_send_rec[1] failed: Connection refused\n'],
  ['pacemaker-status', CUT_XML],
  ['cib', outputOf(MAJORITY, 'cib').slice(0, 900)],
  ['versions', VERSIONS],
  ['script', formatCaptureScript()],
] as const;

test('a text is recognized, also in the markup of a mail or a forum', () => {
  for (const [kind, text] of [
    ...TEXTS,
    ['conf', CONF],
    ['log', LOG],
    [null, 'Quorum was lost at 10:00:00.\n'],
  ] as const)
    for (const copy of [
      text,
      text.replace(/^/gm, '> '),
      `[CODE]${text}[/CODE]`,
      text.replace(/^/gm, '\t').replaceAll('\n', '\r\n'),
    ])
      assert.equal(recognizeText(copy).kind, kind, copy.slice(0, 80));
});

test('what is no log gives no incident, and what is no corosync.conf is not checked as one', async () => {
  for (const [kind, text] of TEXTS) {
    const { explained } = await read({ 'corosync.log.gz': gzipSync(text) });
    assert.match(explained.ok ? 'explained' : explained.error.message, /^corosync\.log\.gz is (an?|the) /, kind);
    const conf = readConfText(Buffer.from(text));
    assert.equal(conf.ok || conf.error.rule, 'not-corosync-conf', kind);
    assert.equal(isForEditor('corosync.conf', Buffer.from(text), 'conf'), false, kind);
  }
});

test('the message on a corosync.conf inside other text has its lines', () => {
  for (const text of [PVEREPORT, CONF.replace(/^/gm, '> '), `See:\n\`\`\`\n${CONF}\`\`\`\n`]) {
    const conf = readConfText(Buffer.from(text));
    const [, first, last] = /lines (\d+) to (\d+)/.exec(conf.ok ? '' : conf.error.clause) ?? assert.fail(text);
    assert.match(
      text
        .split('\n')
        .slice(Number(first) - 1, Number(last))
        .join('\n'),
      /^(> )?\w+ \{\n[^]*\}$/,
    );
  }
});

test('the editor takes a corosync.conf as it is, however damaged, and a quoted one without the quotes', async () => {
  const commented = `# 2027-01-02 10:00:00 hp1 corosync[1]: lost the token\n# Quorate: Yes\n# \`\`\`\n${CONF}`;
  for (const text of [
    CONF,
    commented,
    CONF.replace('}', ''),
    CONF.replaceAll(' ', '\u00a0'),
    `root@hp1:~# cat x\n${CONF}`,
  ]) {
    assert.ok(isForEditor('a.txt', Buffer.from(text), 'logs'));
    assert.ok(readConfText(Buffer.from(text)).ok);
  }
  assert.deepEqual(
    [undefined, 'conf' as const].map((wanted) => isForEditor('a', Buffer.from('totm'), wanted)),
    [false, true],
  );
  const { destinations, sorted } = await read({ mail: `You wrote:\n${CONF.replace(/^/gm, '> ')}\nThanks` });
  assert.deepEqual([destinations, sorted.confs[0]?.text.trim()], [['conf'], CONF.trim()]);
});

test('a mixed archive gives each reader its files, and names the rest', async () => {
  const inner = zip({ 'hp1.log': CAPTURE, 'status.txt': CUT_XML, 'notes.txt': 'Thanks!\n' });
  const { destinations, explained, sorted, unused } = await read({
    'a.zip': inner,
    ...LOGS,
    'b.7z': Buffer.from('7z\xbc\xaf', 'latin1'),
  });
  assert.deepEqual([destinations, sorted.captures.map(({ text }) => text)], [['capture', 'logs'], [CAPTURE]]);
  assert.deepEqual(explained.ok && explained.value.nodes.map(({ name }) => name), ['pve1', 'pve2', 'pve3']);
  assert.deepEqual(
    unused.map((note) => note.split(' ')[0]),
    ['a.zip/status.txt', 'a.zip/notes.txt', 'b.7z'],
  );
  assert.deepEqual(listDestinations(sorted, true, 'logs'), ['logs', 'capture']);
});

test('of a post with corosync.conf and XML that is cut off, the editor gets the file', async () => {
  const { destinations, sorted, unused } = await read({ post: `${CONF}\n${CUT_XML}` });
  assert.deepEqual([destinations, sorted.confs[0]?.text.trim(), sorted.needsCapture], [['conf'], CONF.trim(), true]);
  assert.match(unused.join(), /^post is an incomplete copy/);
});

test('a post with status output and a log goes to both readers', async () => {
  const { destinations, explained } = await read({ post: `${VERSIONS}${withPrompt(MAJORITY, 'quorum')}\n${LOG}` });
  assert.deepEqual(destinations, ['capture', 'logs']);
  assert.doesNotMatch(JSON.stringify(explained), /6\.8\.12/);
});

test('the log reader gets only the logs of a report, and no package becomes a node', async () => {
  const { destinations, explained, unused } = await read({ 'sos.zip': zip(sosReportOf(MAJORITY)) });
  assert.deepEqual([destinations, unused], [['capture', 'logs'], []]);
  assert.deepEqual(explained.ok && explained.value.nodes.map(({ name }) => name), ['hp1', 'hp2', 'hp3']);
  assert.deepEqual((await read({ ...CRM_REPORT, 'report/hp1/events.txt': LOG })).destinations, ['capture']);
});

test('an endless capture is refused at the size limit', async () => {
  let bytes = 0;
  function* endless(): Generator<Uint8Array> {
    for (yield Buffer.from(CAPTURE); ; bytes += 1 << 20) yield Buffer.alloc(1 << 20, 'a\n');
  }
  const result = await readFiles([{ name: 'a', writtenMs: 0, read: endless }]);
  assert.match(result.ok ? result.value.unused.join() : '', /^a is not read, .* 16 MiB/);
  assert.ok(bytes <= 17 << 20);
});
