/** The lint rule that keeps code from parsing our sentences finds planted violations, and lets the output of tools pass. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ESLint } from 'eslint';
import { project } from '../../../build/project.ts';

const eslint = new ESLint({ cwd: project });

async function isRefused(code: string, filePath = 'agent/core/new.ts'): Promise<boolean> {
  const [result] = await eslint.lintText(code, { filePath });
  assert.equal(result?.fatalErrorCount, 0, code);
  return result.messages.some(({ ruleId }) => ruleId === 'local/no-parsed-sentence');
}

async function assertAll(expected: boolean, examples: readonly string[], filePath?: string): Promise<void> {
  for (const code of examples) assert.equal(await isRefused(code, filePath), expected, code);
}

test('the code with which the page and the change gate took findings apart', () =>
  assertAll(true, [
    "const isHang = ({ id, message }) => id === 'silent' && message.includes('pmxcfs');",
    "findingText(first).replace(`${describeState(hangs)}. `, '');",
    "const end = /\\bfenc(ed|ing)\\b/.test(found.message) ? 'fenced' : 'fixed';",
    'function cause({ message, summary }) { return message.slice(summary.length + 2); }',
    'const [, head] = /^(.+?): /.exec(firstSentence(found)) ?? [];',
    'const omit = (cause, alarm) => alarm.toLowerCase().includes(cause);',
    "membership.headline.startsWith('Degraded: ');",
    'const first = (text) => text.split(/(?<=\\.) /)[0]; first(found.message);',
    'evidence.flatMap(({ node, text }) => (text.split(/,? /).includes(id) ? node : []));',
    "const isRisky = health.label === 'At risk';",
  ]));

test('each way to take a sentence apart', () =>
  assertAll(true, [
    'found.lead.match(/down/);',
    'found.detail?.search(/down/);',
    "found['why'].indexOf(':');",
    'found.remedy.doNot.substring(3);',
    "found.remedy?.text.endsWith('app.');",
    "found.evidence[0].text.replace('down', 'up');",
    'found.byHand.slice(0, -1);',
    "switch (check.title) { case 'No quorum': }",
    "['Healthy', 'At risk'].includes(label.label);",
    "const TONES = { 'At risk': 'warn' }; TONES[health.label];",
    "const DOWN = 'it is down'; const isDown = state.reason === DOWN;",
    'const isDown = state.reason === `${name} is down`;',
    "plan.warnings.includes('HA is armed.');",
    "describeOutage(found).includes('down');",
    "quorumWords(cluster) === 'Quorate';",
    "messageOf(error).includes('has not connected');",
    "result.error.startsWith('no node');",
  ]));

test('a sentence under another name', () =>
  assertAll(true, [
    "const { message: text } = found; text.split(' ');",
    "const { remedy: { text } } = found; text.split(' ');",
    "const said = found.summary ?? ''; const lower = said.trim().toLowerCase(); lower.includes('down');",
    "let text = ''; text += found.lead; text.includes('down');",
    'const line = `${node}: ${found.lead}`; /down/.test(line);',
    "findings.map(({ lead }) => lead).some((text) => text.includes('down'));",
    "findings.map((found) => found.lead).join(' ').includes('down');",
    "for (const text of plan.warnings) text.startsWith('HA');",
    "for (const line of found.evidence) line.text.startsWith('HA');",
    "const lines = []; lines.push(found.lead); lines[0].includes('down');",
    "found.detail.split('\\n').filter((line) => line.startsWith('On '));",
    "const tell = (found) => found.message; tell(first).includes(': ');",
    'const output = found.message; /down/.test(output);',
    "import { toClause } from './typography.ts'; toClause(found.lead).endsWith('down');",
  ]));

test('a sentence that is passed to a function', () =>
  assertAll(true, [
    "const has = (word, text) => text.includes(word); const isDown = (text) => has('down', text); isDown(found.lead);",
    "const isDown = (text) => text.includes('down'); plan.warnings.some(isDown);",
    'class Panel { #isDown(text) { return /down/.test(text); } show(found) { this.#isDown(found.lead); } }',
    "const same = (text) => text; same(found.lead).includes('down');",
    "import { parseUncached } from './conf/syntax.ts'; parseUncached(found.lead);",
  ]));

test('a copy of the typography module', () =>
  assertAll(true, [
    "text.replace(/\\.$/, '');",
    "text.replace(/\\.?$/, '.');",
    'text.charAt(0).toUpperCase() + text.slice(1);',
    'text.replace(/^./, (letter) => letter.toLowerCase());',
  ]));

test('the script and the template of a Vue file', async () => {
  const page = (script: string, template: string): string =>
    `<script setup lang="ts">\n${script}\n</script>\n<template><div>${template}</div></template>\n`;
  const violations = [
    page("const isDown = found.lead.includes('down');", ''),
    page('', "{{ found.lead.split(':')[0] }}"),
    page('const text = computed(() => found.lead);', '<p v-if="text.includes(\'down\')" />'),
    page("const text = computed(() => found.lead); text.value.split(':');", ''),
    page("const head = (text: string) => text.split(':')[0];", '{{ head(found.lead) }}'),
    page('', '<p v-for="message in messages" :key="message">{{ message.slice(4) }}</p>'),
    page('', '<p v-for="line in plan.warnings" :key="line">{{ line.slice(4) }}</p>'),
  ];
  await assertAll(true, violations, 'renderer/features/health/New.vue');
  await assertAll(false, [page('', "{{ found.lead }} {{ name.split('.')[0] }}")], 'renderer/features/health/New.vue');
});

test('the output of a tool, codes, and layout', () =>
  assertAll(false, [
    "stderr.includes('Permission denied'); output.split(' ');",
    "const toolError = messageOf(error); toolError.includes('timeout');",
    'const { message: toolError } = error; /passphrase/.test(toolError);',
    "file.text.split(' ');",
    "failure.reason === 'timed-out'; found.detail === ''; found.lead === other.lead;",
    "export const SILENT = 'it is silent'; const state = { reason: SILENT }; state.reason === SILENT;",
    "found.message.slice(0, 200); found.detail.replace(/\\s+/g, ' '); found.detail.split('\\n');",
    'plan.warnings.slice(1); plan.warnings.includes(warning);',
    "import { toClause } from './typography.ts'; toClause(found.lead);",
    "const same = (text) => text; same(found.lead); same(stderr).includes('denied');",
  ]));

test('the agent, the app and the page are covered, and the file for older text is not', async () => {
  const code = "found.message.includes('pmxcfs');";
  for (const path of [
    'agent/cli/new.ts',
    'agent/core/health/new.ts',
    'electron/host/new.ts',
    'renderer/features/health/new.ts',
  ])
    assert.ok(await isRefused(code, path), path);
  assert.equal(await isRefused(code, 'agent/core/health/older-findings.ts'), false);
});
