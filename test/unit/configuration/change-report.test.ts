/** The change report: its diff against git, its secrets, and users' text in each format. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { decodeHTML } from 'entities';
import * as fc from 'fast-check';
import { marked } from 'marked';
import {
  buildChangeReport,
  type ChangeReport,
  type ProposedChange,
} from '../../../agent/core/conf/change-report/change-report.ts';
import { drawAsText } from '../../../agent/core/conf/change-report/diagram.ts';
import { formatAsHtml } from '../../../agent/core/conf/change-report/html.ts';
import { formatAsMarkdown } from '../../../agent/core/conf/change-report/markdown.ts';
import { formatAsText } from '../../../agent/core/conf/change-report/text.ts';
import { unifiedDiff } from '../../../agent/core/conf/change-report/unified-diff.ts';
import { applyEdits, configVersionOf, newConf, setConfigVersion } from '../../../agent/core/conf/index.ts';
import { checkVersionStep } from '../../../agent/core/conf/version-step.ts';

const node = (id: number) => ({
  nodeId: id,
  name: `n${id}`,
  votes: 1,
  addresses: [{ link: 0, address: `192.0.2.${id}` }],
});
const conf = (...ids: number[]): string =>
  newConf({ clusterName: 'demo', transport: 'knet', secauth: 'on', nodes: ids.map(node) });
const THREE = conf(1, 2, 3);
const PLAIN = { dialect: 'corosync3', hasTree: false } as const;
const withTotem = (text: string, line: string): string => text.replace('totem {\n', () => `totem {\n  ${line}\n`);

const report = (before: string, after: string, more: Partial<ProposedChange> = {}): ChangeReport =>
  buildChangeReport({ before, after, names: ['a', 'b'], facts: PLAIN, ...more });
const allFormats = (made: ChangeReport): string[] => [
  formatAsText(made),
  formatAsMarkdown(made),
  formatAsHtml(made),
  JSON.stringify(made),
];

test('every format has the change, the restart, the consequences, the diagram, the rollback and the diff', () => {
  const made = report(THREE, setConfigVersion(conf(1, 2).replace('192.0.2.2', '192.0.2.20'), 2));
  assert.deepEqual([made.fromVersion, made.version, made.method], [1, 2, 'whole-restart']);
  assert.deepEqual(drawAsText(made.diagram ?? assert.fail()), [
    '                Link 0',
    '                │',
    'n1 (ID 1) ──────● 192.0.2.1',
    '                │',
    'n2 (ID 2) ──────● 192.0.2.2 → 192.0.2.20',
    '                │',
    '− n3 (ID 3) ────● − 192.0.2.3',
  ]);
  const worse = made.consequences.find(({ topic, trend }) => topic === 'nodes' && trend === 'worse');
  const parts = [
    'Node n3 is removed',
    'Corosync restarts on all nodes at once',
    worse?.title ?? assert.fail(),
    '192.0.2.2 → 192.0.2.20',
    'config_version above 2',
    '+    ring0_addr: 192.0.2.20',
  ];
  for (const output of allFormats(made))
    assert.deepEqual(
      parts.filter((part) => !output.includes(part)),
      [],
    );
});

test('the rollback names only the tools of its type of cluster', () => {
  const after = setConfigVersion(withTotem(THREE, 'token: 5000'), 2);
  const manual = (facts: ProposedChange['facts']): string => report(THREE, after, { facts }).rollback[2] ?? '';
  assert.match(manual(PLAIN), /\/etc\/corosync\/corosync\.conf on every node\. Then run "corosync-cfgtool -R"/);
  assert.doesNotMatch(manual(PLAIN), /pve/);
  assert.match(manual({ ...PLAIN, proxmox: true }), /\/etc\/pve\/corosync\.conf\.new/);
  assert.match(manual({ ...PLAIN, hasTree: true }), /"pvecm conf revert 1"/);
  const live = { method: 'reload', nodes: [], warnings: ['HA is armed.'], confirmWithinS: 120 } as const;
  assert.match(formatAsText(report(THREE, after, { live })), /HA is armed\.[^]*within 120 s/);
});

test('a file that cannot be parsed gets its error and the diff, and no claim about restarts', () => {
  const made = report(THREE, THREE.replace(/\}\n$/, ''));
  assert.deepEqual([made.method, made.restarts, made.diagram], [null, [], null]);
  assert.match(formatAsText(made), /has 1 error\. Do not apply it\. Only the text was compared[^]*\n-\}\n/);
});

test('no format has a key, wherever the files have it', () => {
  const [first = '', second = ''] = ['a', 'b'].map((seed) =>
    Buffer.from(`${seed}0123456789`.repeat(12)).toString('base64'),
  );
  const lines = (key: string): string[] => [
    `key: ${key}`,
    `key ${key}`,
    `key: ${key.slice(0, 40)}`,
    `# key: ${key}`,
    `# the old one was ${key}`,
    `keey: ${key}`,
    `key: ${key.slice(0, 70)}\n${key.slice(70)}`,
  ];
  for (const [index, line] of lines(second).entries()) {
    for (const before of [THREE, withTotem(THREE, lines(first)[index] ?? '')]) {
      const made = report(before, withTotem(THREE, line));
      assert.match(made.diff.join('\n'), /^\+.*\(hidden\)/m, line);
      for (const output of allFormats(made))
        for (const part of [first, second].flatMap((key) => [key.slice(0, 12), key.slice(-12)]))
          assert.ok(!output.includes(part), `${line}: ${output}`);
    }
  }
});

test('markup in names, values and comments stays text', () => {
  const tagsOf = (html: string): string[] => [...new Set(html.match(/<[a-z][^\s>]*/g))].sort();
  const render = (text: string): { html: string; markdown: string } => {
    const named = (base: string): string => base.replace('name: demo', () => `name: ${text}`);
    const after = named(withTotem(THREE, `# ${text}`)).replace('name: n2', () => `name: ${text}`);
    const made = report(named(THREE), after, { names: [text, text] });
    return { html: formatAsHtml(made), markdown: marked(formatAsMarkdown(made), { async: false }) };
  };
  const plain = render('plain');
  const texts = [
    '<script>alert(1)</script>',
    '</pre></svg><img src=x>',
    '[a](https://a.example) ![b](b.png) www.a.example a@a.example https://a.example',
    '*a* __b__ ~~c~~ `d` | &lt; \\* #',
    '````',
  ];
  for (const text of texts) {
    for (const format of ['html', 'markdown'] as const) {
      const output = render(text)[format];
      const allowed = [...tagsOf(plain[format]), '<small', '<span', '<strong', '<br'];
      assert.deepEqual(
        tagsOf(output).filter((tag) => !allowed.includes(tag)),
        [],
        `${format}: ${text}`,
      );
      assert.equal(decodeHTML(/<h1>(.*)<\/h1>/.exec(output)?.[1] ?? ''), `corosync.conf change for cluster ${text}`);
    }
  }
  assert.doesNotMatch(plain.html, /(?:src|href)=|url\(|<script|<link/);
});

test('git apply turns the old file into the new one with the diff', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'ringmaster-diff-'));
  t.after(() => rmSync(directory, { recursive: true }));
  const lines = THREE.trimEnd().split('\n');
  const edit = fc.tuple(
    fc.nat(lines.length),
    fc.nat(2),
    fc.array(fc.constantFrom('}', '', '  token: 1'), { maxLength: 2 }),
  );
  const check = (edits: readonly (readonly [number, number, string[]])[]): void => {
    const after = `${edits.reduce((rest, [at, count, added]) => rest.toSpliced(at, count, ...added), lines).join('\n')}\n`;
    fc.pre(after !== THREE);
    writeFileSync(join(directory, 'file'), THREE);
    const input = `${['--- a/file', '+++ b/file', ...unifiedDiff(THREE, after, (line) => line)].join('\n')}\n`;
    const { stderr } = spawnSync('git', ['apply', '-'], { cwd: directory, input, encoding: 'utf8' });
    assert.equal(readFileSync(join(directory, 'file'), 'utf8'), after, `${stderr}${input}`);
  };
  await fc.assert(fc.property(fc.array(edit, { minLength: 1, maxLength: 4 }), check), { seed: 1, numRuns: 40 });
});

test('a config_version that does not rise is reported, with a fix', () => {
  const before = setConfigVersion(THREE, 5);
  const changed = withTotem(before, 'token: 5000');
  const without = (text: string): string => text.replace(/.*config_version.*\n/, '');
  for (const after of [changed, setConfigVersion(changed, 4), without(changed)]) {
    const [found] = checkVersionStep(before, after);
    assert.equal(configVersionOf(applyEdits(after, found?.fix?.edits ?? [])), 6);
  }
  assert.deepEqual(checkVersionStep(before, before.replaceAll('\n', '\r\n')), []);
  assert.deepEqual(checkVersionStep(before, setConfigVersion(changed, 6)), []);
  assert.deepEqual(checkVersionStep(without(before), without(changed)), []);
});
