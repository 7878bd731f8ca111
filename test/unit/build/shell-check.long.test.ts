/** The check of shell scripts must find a new script wherever it stands, and must see the text that a node gets. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { before, describe, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import ts from 'typescript';
import { lastLinesScript, startScript } from '../../../agent/core/updates/upgrade.ts';
import { ensurePackages } from '../../../build/fresh-machine.ts';
import { project } from '../../../build/project.ts';
import { checkScripts, SHELLCHECK } from '../../../build/shell-check/check-scripts.ts';
import { scriptsIn, type Script } from '../../../build/shell-check/find-scripts.ts';
import { renderings, textOf } from '../../../build/shell-check/render.ts';
import { parseSources, productFiles } from '../../../build/shell-check/sources.ts';

const product = productFiles();
const skip = (await ensurePackages('the tests', [SHELLCHECK])).length > 0 && 'ShellCheck is not installed';

/** The findings in these files, as `FILE:LINE CODE`. */
async function findingsIn(files: Record<string, string>): Promise<string[]> {
  const quoting = 'agent/core/shell-word.ts';
  const { findings } = await checkScripts(new Map([[quoting, product.get(quoting) ?? ''], ...Object.entries(files)]));
  return findings.map((finding) => finding.replace(/: (SC\d+)[^]*/, ' $1'));
}

describe('a mistake is found, at its line', { skip }, () => {
  const cases: Record<string, [source: string, ...found: string[]]> = {
    'in a constant that nothing exports': ['const a = `cd /tmp || exit\nrm $1`;', '2 SC2086'],
    'after the escape \\n': ["const a = `true\\ntrue\\n${'true'}\nrm $1\n`;", '2 SC2086'],
    'in a method': ['class A {\n  async b(c: C) {\n    await c.run(`rm $1 ${c.d}`);\n  }\n}', '3 SC2086'],
    'in a list of lines': ["const a = [\n  'if true; then',\n  'rm $1',\n  'fi',\n].join('\\n');", '3 SC2086'],
    'in a line that is pushed': ["const a = [];\na.push('rm $1');", '2 SC2086'],
    'in each branch': [
      "const a = (b: number) => `true && ${\n  b === 1 ? 'rm $1'\n  : b === 2 ? 'rm $2'\n  : 'rm $3'}`;",
      '2 SC2086',
      '3 SC2086',
      '4 SC2086',
    ],
    'in a script that is quoted inside another': [
      "import { quote } from './core/shell-word.ts';\nconst a = 'rm $1';\nconst b = `sh -c ${quote(a)} 2>/dev/null`;",
      '2 SC2086',
    ],
    'in plain words after sh -c': ["run('sh', ['-c', 'source a']);", '1 SC3046'],
    'in plain words with the name of a script': ["const A_SCRIPT = 'source a';", '1 SC3046'],
    'in what only bash knows': ['const a = `[[ -e "$1" ]] && true`;', '1 SC3010'],
  };
  for (const [name, [source, ...found]] of Object.entries(cases))
    test(name, async () =>
      assert.deepEqual(
        await findingsIn({ 'agent/a.ts': source }),
        found.map((one) => `agent/a.ts:${one}`),
      ),
    );

  test('in a part from another file, which sees the variables of the script around it', async () => {
    const found = await findingsIn({
      'agent/part.ts': 'export const part = (flag: string) => `\nrm ${flag} "$folder/a"\nrm "$fodler/b"`;',
      'agent/a.ts': "import { part } from './part.ts';\nconst a = `folder=$1${part('-f')}`;",
    });
    assert.deepEqual(found, ['agent/part.ts:3 SC2154']);
  });

  test('in a file of shell, and in a unit', async () => {
    const found = await findingsIn({
      'build/a.sh': '#!/bin/sh\ntrue\nrm $1\n',
      'build/a.service': "[Service]\nExecStart=/bin/sh -c 'source a'\n",
    });
    assert.deepEqual(found, ['build/a.service:2 SC3046', 'build/a.sh:3 SC2086']);
  });
});

describe('an exception', { skip }, () => {
  test('holds for its statement, its code and its variables only', async () => {
    const source = [
      '// shellcheck allow SC2154 one: The caller sets it.',
      'const a = `echo "$one"',
      'echo "$two" $1`;',
      'const b = `echo "$one"`;',
    ];
    const found = await findingsIn({ 'agent/a.ts': source.join('\n') });
    assert.deepEqual(found, ['agent/a.ts:3 SC2086', 'agent/a.ts:3 SC2154', 'agent/a.ts:4 SC2154']);
  });

  test('needs a reason, and a finding', async () => {
    const found = await findingsIn({
      'agent/a.ts': "// shellcheck allow SC2086\nconst a = 'rm $1';",
      'agent/b.ts': `// shellcheck allow SC2086: It was needed once.\nconst a = 'rm "$1"';`,
      'build/c.sh': '#!/bin/sh\n# shellcheck disable=SC2086\nrm $1\n',
    });
    assert.equal(found.length, 4, found.join('\n'));
    assert.match(found.join('\n'), /a.ts:1: Write.*\n.*a.ts:2 SC2086\n.*b.ts:1: .*Remove.*\n.*c.sh:2: Add the reason/);
  });

  test('is not needed for a message that quotes a command, and skips another language', async () => {
    const source = [
      'const a = "Run \\"a && b\\" when it\'s back.";',
      '// shellcheck skip: This is Perl.',
      "const b = 'my ($a) = @ARGV; print $a';",
    ];
    assert.deepEqual(await findingsIn({ 'agent/a.ts': source.join('\n') }), []);
  });
});

describe('the check sees the text that the running program has', () => {
  const calls = [
    "import { lastLinesScript, startScript } from './core/updates/upgrade.ts';",
    "lastLinesScript('run-1', 20);",
    "startScript('run-1');",
  ];
  const texts = [...product].filter(([path]) => path.endsWith('.ts'));
  const sources = parseSources(new Map([...texts, ['agent/calls.ts', calls.join('\n')]]));
  let scripts: Script[] = [];
  before(() => void (scripts = scriptsIn(sources)));

  test('of each exported script that has no stand-in', async () => {
    const compared: string[] = [];
    // A script that a longer one embeds is checked only there, so it is found by its lines.
    const nodes = scripts.flatMap(({ placeOf, text }) =>
      [...text.matchAll(/^./gm)].flatMap(({ index }) => placeOf(index).node ?? []),
    );
    for (const declared of new Set(nodes.map((node) => ts.findAncestor(node, ts.isVariableDeclaration)))) {
      if (declared?.initializer === undefined) continue;
      if ((ts.getCombinedModifierFlags(declared) & ts.ModifierFlags.Export) === 0) continue;
      const name = declared.name.getText();
      const file = join(project, declared.getSourceFile().fileName);
      const [pieces = [], ...others] = renderings(sources, declared.initializer);
      if (others.length > 0 || pieces.some(({ kind }) => kind === 'stand-in')) continue;
      const exported: Record<string, unknown> = await import(pathToFileURL(file).href);
      if (typeof exported[name] !== 'string') continue;
      assert.equal(textOf(pieces), exported[name], name);
      compared.push(name);
    }
    assert.ok(compared.includes('TOOL_SIGNS') && compared.length > 15, compared.join(' '));
  });

  test('of the update, which quotes scripts in scripts', () => {
    const rendered = sources
      .get('agent/calls.ts')
      ?.statements.filter(ts.isExpressionStatement)
      .map(({ expression }) => renderings(sources, expression).map(textOf)[0]);
    assert.deepEqual(rendered, [lastLinesScript('run-1', 20), startScript('run-1')]);
  });
});
