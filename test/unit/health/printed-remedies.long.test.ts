/**
 * Tests that no sentence of the product or the manual advises a command that moves, unlocks, forces or deletes before it has named a
 * condition. It sees only the order of the words in one text: the tests of each subject say whether the condition is the right one, and
 * that the command is left out when it is false.
 */
import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import ts from 'typescript';
import { compileTemplate, parse } from 'vue/compiler-sfc';

const ROOT = join(import.meta.dirname, '../../..');

const COMMAND =
  /(?:^ *|["`]|: )(?:mv|rm) [-/X]|(?:qm|pct|X) (?:unlock|destroy)\b|pvecm expected|quorumtool -e|stonith_admin --confirm|crm_node (?:-R|--remove)|pvesm free|--(?:force|skiplock|off|alone|with-snapshots)(?![\w-])/m;
const CONDITION = /\b(?:if|when|once|unless|make sure)\b/i;

const lacksCondition = (text: string): boolean => {
  const at = text.search(COMMAND);
  return at >= 0 && !CONDITION.test(text.slice(0, at));
};

/** The texts of a source file, with X for each value. Parts that `+` joins are one text. */
function textsIn(source: string): string[] {
  const textOf = (node: ts.Node): string | null => {
    if (ts.isStringLiteralLike(node)) return node.text;
    if (ts.isTemplateExpression(node))
      return (
        node.head.text +
        node.templateSpans.map(({ expression, literal }) => innerOf(expression) + literal.text).join('')
      );
    if (!ts.isBinaryExpression(node) || node.operatorToken.kind !== ts.SyntaxKind.PlusToken) return null;
    return (textOf(node.left) ?? 'X') + (textOf(node.right) ?? 'X');
  };
  const innerOf = (node: ts.Node): string => {
    const inner = collect(node).filter((text) => text.includes(' '));
    return inner.length === 0 ? 'X' : inner.join(' ');
  };
  const collect = (node: ts.Node): string[] => {
    const text = textOf(node);
    if (text !== null) return [text];
    const found: string[] = [];
    node.forEachChild((child) => void found.push(...collect(child)));
    return found;
  };
  return collect(ts.createSourceFile('texts.ts', source, ts.ScriptTarget.Latest));
}

/** The scripts of a component, and its template as code, where `+` joins text and values. */
function codeOf(component: string): string {
  const { script, scriptSetup, template } = parse(component).descriptor;
  const { code } = compileTemplate({
    id: 'texts',
    filename: 'texts.vue',
    source: template?.content ?? '',
    compilerOptions: { comments: false, expressionPlugins: ['typescript'], hoistStatic: false },
  });
  return [script?.content, scriptSetup?.content, code].join('\n');
}

/** A script, and the command of a step that the product runs, have none of these words. */
const isSentence = (text: string): boolean =>
  !text.includes('\n') && /(?:^| )(?:the|it|its|them|is|that|a|first) /i.test(text);

/** The rows and paragraphs of a page, each block of commands with the paragraph before it. Generated parts only list options. */
const passagesIn = (page: string): string[] =>
  page
    .replaceAll(/<!-- generated[^]*?<!-- end -->/g, '')
    .replaceAll(/^#.*/gm, '')
    .split(/\n\n(?! {4})|\n(?=\|)/);

/** These say what a command does or has done, and advise nothing. */
const DESCRIPTIONS: readonly string[] = [
  'run "pvecm leave" without --alone',
  '--skiplock bypassed the lock',
  'regained quorum without the other nodes, as it does after',
];

test('the check finds a bare remedy, in a source and on a page', () => {
  const bare = (source: string): boolean => textsIn(source).filter(isSentence).some(lacksCondition);
  assert.equal(bare('say(`The guest is locked: "${tool} unlock ${vmid}" comes first, if nothing runs`)'), true);
  assert.equal(bare('say("If nothing works on it, " + `"${tool} unlock ${vmid}" removes the lock`)'), false);
  assert.equal(
    bare(codeOf('<template><p>The guest is locked: run {{ tool }} unlock {{ vmid }}.</p></template>')),
    true,
  );
  assert.equal(passagesIn('Give it away:\n\n    mv /etc/pve/a /etc/pve/b').some(lacksCondition), true);
  assert.equal(passagesIn('If it is off:\n\n    mv /etc/pve/a /etc/pve/b').some(lacksCondition), false);
});

test('each printed remedy names its condition first', () => {
  const paths = globSync(
    [
      '{agent,renderer,electron/host}/**/*.{ts,vue}',
      'electron/*.ts',
      'electron/demo/*.ts',
      'agent/manual/**/*.md',
      'README.md',
    ],
    { cwd: ROOT },
  );
  const bare = paths.flatMap((path) => {
    const source = readFileSync(join(ROOT, path), 'utf8');
    const file = path.endsWith('.vue') ? codeOf(source) : source;
    const mayHave = /\b(?:mv|rm|unlock|destroy|expected|free)\b|--[a-z]| -[eR] /.test(file);
    const texts = path.endsWith('.md') ? passagesIn(file) : mayHave ? textsIn(file).filter(isSentence) : [];
    return texts.filter(lacksCondition).map((text) => `${path}: ${text.replaceAll(/\s+/g, ' ')}`);
  });
  assert.deepEqual(
    bare.filter((text) => !DESCRIPTIONS.some((part) => text.includes(part))),
    [],
  );
  assert.deepEqual(
    DESCRIPTIONS.filter((part) => !bare.some((text) => text.includes(part))),
    [],
    'These are no longer needed.',
  );
});
