/** Changes the recorded captures as mail, terminals and senders do. Format 2 is made from them by the script's own filters. */
import assert from 'node:assert/strict';
import { describe, test, type TestContext } from 'node:test';
import { seeded } from '../../../electron/simulator/chance.ts';
import { parseCaptureFiles } from '../../../electron/host/read-host/capture-file.ts';
import { markOf, openApp, readSample, seal, splitNodes } from './capture-samples.ts';

const eachLine = (change: (line: string) => string) => (text: string) => text.split('\n').map(change).join('\n');
const wrap = (width: number) => (text: string) => text.replace(new RegExp(`(.{${width}})(?=.)`, 'g'), '$1\n');

const HARMLESS: Readonly<Record<string, (text: string) => string>> = {
  'Windows line ends': (text) => `\uFEFF${text.replaceAll('\n', '\r\n')}`,
  'ssh -t on Windows': (text) => text.replaceAll('\n', '\r\r\n'),
  'trimmed lines': (text) => text.replace(/ +$/gm, ''),
  'padded lines': eachLine((line) => line.padEnd(132)),
  'a quote in a mail': (text) =>
    `On Monday, you wrote:\r\n${text.replace(/^/gm, '> ').replace(/ $/gm, '').replaceAll('\n', '\r\n')}`,
  'a quote of a quote': eachLine((line) => `>> ${line}`),
  'an indented, padded copy': (text) => eachLine((line) => `    ${line}`.padEnd(132))(text).trimStart(),
  'the code tags of a forum': (text) => `Here it is: [CODE]${text.trimEnd()}[/CODE]`,
  'a Markdown code block': (text) => `\`\`\`text\n${text}\`\`\`\n`,
  'a prompt, and no final newline': (text) => `root@hp1:~# sh capture.sh\n${text.trimEnd()}`,
};

const REFORMATTED: readonly (readonly [(text: string) => string, RegExp])[] = [
  ...[72, 80, 120, 200, 250].map((width) => [wrap(width), /long lines were wrapped/] as const),
  [(text) => text.replace(/(?=.{79})(.{1,78}) /g, '$1\n'), /long lines were wrapped/],
  [(text) => text.replaceAll('\n', '\n\n'), /blank lines were inserted/],
  [(text) => text.replace(/ {2,}/g, (blanks) => `${'\u00a0'.repeat(blanks.length - 1)} `), /no-break spaces/],
  [(text) => text.replaceAll('\t', '    '), /tabs or blanks were changed/],
  [(text) => text.replace(/ +/g, ' '), /tabs or blanks were changed/],
  [eachLine((line) => line.trimStart()), /tabs or blanks were changed/],
  [(text) => text.replaceAll('\n', ' '), /lines were joined/],
  [(text) => text.replaceAll(' ', '\u00a0'), /no-break spaces/],
  [(text) => text.replace(/^ringmaster-capture .*\n/gm, ''), /first line is missing/],
];

const EDITS: Readonly<Record<string, (text: string) => string>> = {
  'ring addresses': (text) => text.replace(/\b10\.10\.(\d+\.\d+)\b/g, '10.99.$1'),
  'management addresses': (text) => text.replace(/\b10\.(?!10\.)\d+\.\d+\.(\d+)\b/g, '192.0.2.$1'),
  'host names': (text) => text.replace(/\bhp(\d)/g, 'node$1'),
  'checksums of the key': (text) => text.replace(/^[0-9a-f]{64}(?= {2}-$)/gm, 'REDACTED'),
  'a line of corosync.conf': (text) => text.replace(/^\s*cluster_name: .*\n/m, ''),
  'a section': (text) => text.replace(/^\S+ begin observation\/key\n[^]*? end observation\/key .*\n/m, ''),
};

/** What the reader of a capture learns. */
async function review(context: TestContext, text: string) {
  const { app, open } = openApp(context);
  const id = await open(text);
  const [capture] = app.snapshot().captures ?? [];
  const cluster = capture?.clusters[0] ?? assert.fail('no cluster');
  const repair = await app.api
    .planRepair(id, {})
    .then(
      ({ blockers, causes, steps }) => [
        ...blockers,
        ...causes.map(({ title }) => title),
        ...steps.map(({ action, where }) => `${where}: ${action.kind}`),
      ],
      String,
    );
  return {
    alteration: capture?.alteration,
    offersRepair: cluster.capabilities.procedures.repair.unavailable === undefined,
    headline: cluster.health.headline,
    findings: [...cluster.findings, ...(cluster.checkup.last?.news ?? [])].map(({ message }) => message),
    repair,
  };
}

for (const sample of ['proxmox', 'pacemaker']) {
  const original = readSample(sample);
  const sealed = splitNodes(original)
    .map((node) => seal(node).toString())
    .join('');

  for (const [format, text] of [original, sealed].entries())
    describe(`a capture of ${sample} in format ${format + 1}`, () => {
      test('gives the same result after a harmless change', async (context) => {
        assert.ok(text.startsWith(`ringmaster-capture ${format + 1} `));
        const expected = await review(context, original);
        assert.deepEqual([expected.alteration, expected.offersRepair], [null, true]);
        for (const [name, change] of Object.entries(HARMLESS))
          assert.deepEqual(await review(context, change(text)), expected, name);
      });

      test('is refused with the cause when it was reformatted', () => {
        for (const [change, cause] of REFORMATTED)
          assert.throws(() => parseCaptureFiles([{ name: 'a', text: change(text) }]), cause, String(change));
      });

      test('says that it was edited, and offers no repair', async (context) => {
        for (const [name, edit] of Object.entries(EDITS)) {
          const nodes = parseCaptureFiles([{ name, text: edit(text) }]);
          assert.ok(
            nodes.some(({ edited }) => edited.length > 0),
            name,
          );
        }
        const { alteration, offersRepair, repair } = await review(context, text.replaceAll('10.10.', '10.99.'));
        assert.match(alteration ?? '', /^The capture of hp1.* was edited: text was changed in .*offers no repair/);
        assert.deepEqual([offersRepair, repair], [false, `Error: ${alteration}`]);
      });
    });
}

describe('the checksums', () => {
  const [node = ''] = splitNodes(readSample('proxmox'));

  test('notice any changed, lost or repeated line', () => {
    const lines = seal(node).toString().split('\n');
    const chance = seeded(1);
    for (let round = 0; round < 30; round += 1) {
      const index = 1 + chance.below(lines.length - 3);
      const line = lines[index] ?? '';
      const text = lines.toSpliced(index, 1, ...([[], [line, line], [`x${line}`]][round % 3] ?? [])).join('\n');
      const isNoticed = (): boolean => {
        try {
          return parseCaptureFiles([{ name: 'a', text }]).some(({ edited }) => edited.length > 0);
        } catch {
          return true;
        }
      };
      // A repeated last line of a section stands outside all sections, and is never read.
      assert.ok(isNoticed() || (round % 3 === 1 && line.startsWith(`${markOf(node)} end `)), `${round}: ${line}`);
    }
  });

  test('hold for a file on the node with Latin-1, no-break spaces, carriage returns and zero bytes', () => {
    const odd = 'caf\xe9\r\n\xc2\xa0 x \r\n\0\0\0 y\t\nz\rz';
    const text = node.replace('capture 1 ', 'capture 2 ').replace('begin repair/backup\n', `$&${odd}`);
    const [parsed] = parseCaptureFiles([{ name: 'a', text: seal(node, Buffer.from(text, 'latin1')).toString() }]);
    assert.deepEqual(parsed?.edited, []);
    assert.deepEqual(parsed.answers('repair').get('backup'), {
      kind: 'said',
      code: 44,
      text: Buffer.from(odd, 'latin1').toString(),
    });
  });
});

test('a repair from a capture does not write a hidden value, and warns of hidden comments', async (context) => {
  const { app, open } = openApp(context);
  const id = await open(readSample('pacemaker'));
  const { conf } = await app.api.planRepair(id, {});
  const planWith = (line: string) =>
    app.api.planRepair(id, { text: conf.text.replace('totem {', `$&\n${line}\n  join: 60`) });
  const withValue = await planWith('  note: (hidden)');
  assert.deepEqual([withValue.steps, /hides a value in line \d+/.test(withValue.blockers.join())], [[], true]);
  const withComment = await planWith('  # (hidden)');
  assert.ok(withComment.steps.length > 0);
  assert.match(withComment.warnings.join(), /hides parts of comments/);
});
