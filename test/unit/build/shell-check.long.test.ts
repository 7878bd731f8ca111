/** The check of shell scripts must find a new script wherever it stands. */
import assert from 'node:assert/strict';
import { before, describe, test } from 'node:test';
import { ensurePackages } from '../../../build/fresh-machine.ts';
import { checkScripts } from '../../../build/shell-check/check-scripts.ts';
import { SHELLCHECK } from '../../../build/shell-check/run-shellcheck.ts';
import { productFiles } from '../../../build/shell-check/sources.ts';

const product = productFiles();
const skip = (await ensurePackages('the tests', [SHELLCHECK])).length > 0 && 'ShellCheck is not installed';

/** The findings in these files, as `FILE:LINE CODE`. */
async function findingsIn(files: Record<string, string>): Promise<string[]> {
  const quoting = 'agent/core/shell-word.ts';
  const { findings } = await checkScripts(new Map([[quoting, product.get(quoting) ?? ''], ...Object.entries(files)]));
  return findings.map((finding) => finding.replace(/: (SC\d+|undefined|unquoted|long)[^]*/, ' $1'));
}

describe('a mistake is found, at its line', { skip }, () => {
  const cases: Record<string, [source: string, ...found: string[]]> = {
    'in a constant that nothing exports': ['const a = `cd /tmp || exit\nrm $1`;', '2 SC2086'],
    'after the escape \\n': ["const a = `true\\ntrue\\n${'true'}\nrm $1\n`;", '2 SC2086'],
    'in a method': ['class A {\n  async b(c: C) {\n    await c.run(`rm $1 ${1}`);\n  }\n}', '3 SC2086'],
    'in a list of lines': ["const a = [\n  'cd /a || exit',\n  'rm $1',\n].join('\\n');", '3 SC2086'],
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

  test('in a file, which sees the values and functions that its module passes, and the scripts that it is joined with', async () => {
    const found = await findingsIn({
      'agent/part.sh': '# shellcheck shell=sh\nclean_up "$folder" "$name"\nclaen_up "$fodler" "$other"\n',
      'agent/part.ts': "export const PART = readScript('part.sh', import.meta.url);",
      'agent/a.ts': [
        "import { PART } from './part.ts';",
        "const a = defineFunctions({ clean_up: ':' }) + withValues(`name=$(uname -n)\\n${PART}`, { folder: '/a' });",
      ].join('\n'),
      'agent/b.ts': "const b = withValues('echo a', { other: 1 });",
    });
    assert.deepEqual(found, Array<string>(3).fill('agent/part.sh:3 undefined'));
  });

  test('in a command of more than five lines, without its comments and the scripts that it includes', async () => {
    const five = 'const a = (b: string) => `${b}\n# A comment.\necho 1\necho 2\necho 3\necho 4\necho 5 >&2';
    assert.deepEqual(await findingsIn({ 'agent/a.ts': `${five}\``, 'agent/b.ts': `${five}\necho 6\`` }), [
      'agent/b.ts:1 long',
    ]);
  });

  test('in a file of shell, and in a unit', async () => {
    const found = await findingsIn({
      'build/a.sh': '#!/bin/sh\ntrue\nrm $1\n',
      'build/a.service': "[Service]\nExecStart=/bin/sh -c 'source a'\n",
    });
    assert.deepEqual(found, ['build/a.service:2 SC3046', 'build/a.sh:3 SC2086']);
  });
});

/** Each case is a file of its own, and all are checked in one run. `LINE CODE` are its findings. */
function testCases(extension: string, head: string, cases: Record<string, [source: string, ...found: string[]]>): void {
  const pathOf = (index: number): string => `agent/case-${index}.${extension}`;
  const entries = Object.entries(cases);
  let findings: string[] = [];
  before(async () => {
    findings = await findingsIn(
      Object.fromEntries(entries.map(([, [source]], index) => [pathOf(index), head + source])),
    );
  });
  for (const [index, [name, [, ...found]]] of entries.entries())
    test(name, () =>
      assert.deepEqual(
        findings.filter((finding) => finding.startsWith(`${pathOf(index)}:`)),
        found.map((one) => `${pathOf(index)}:${one}`),
      ),
    );
}

describe('a name that nothing defines', { skip }, () => {
  const wrappers = 'run() { shift; "$@"; }; retry() { run "$@" || run "$@"; }; stop() { :; }\n';
  testCases('sh', `#!/bin/sh\n${wrappers}`, {
    'is no finding when all is defined': ['read -r a; for b in "$a" "$HOME"; do retry "$b" stop; done; trap stop EXIT'],
    'in upper case': ['rm "$FOLDER/a"', '3 undefined'],
    'with a default': ['rm "${folder:-/tmp}/a"', '3 undefined'],
    'in arithmetic': ['echo $((count + 1))', '3 undefined'],
    'in a here-document': ['cat <<END\n$text\nEND', '4 undefined'],
    'in a function that is never called': ['a() { sotp; }', '3 undefined'],
    'in a function that a later one replaces': ['a() { sotp; }\na() { :; }\na', '3 undefined'],
    'is no finding in a recursion': ['a() { [ $# = 3 ] || a b "$@"; }\na'],
    'in a substitution': ['rm "$(sotp)"', '3 undefined'],
    'in a trap': ["trap 'stop; sotp' EXIT\ntrap sotp2 INT", '3 undefined', '4 undefined'],
    'behind two wrappers': ['retry stop stop\nretry stop stop_al', '4 undefined'],
    'in a variable that is called': ['a() { step=$1; "$step"; }\na stop\na stop_al', '5 undefined'],
    'before its definition': ['a\na() { :; }', '3 SC2218'],
    'or has no quotes, although this file gives it a plain value': ['a=/b\nls $a', '4 SC2248'],
  });
});

describe('a value of TypeScript', { skip }, () => {
  const remove = 'const remove = (name: string): string => `rm -rf /a/${name}`;\n';
  testCases('ts', "import { quote } from './core/shell-word.ts'; declare const text: string;\n", {
    'may be quoted, a number, or one of some words': [
      "export const a = (b: string, c: number[], d: 'x' | 'y') => `rm -rf ${quote(b)} ${c.join(' ')} ${d}`;",
    ],
    'may be a parameter that gets only safe values': [`${remove}remove('b');\nremove(quote(text));`],
    'needs quotes when one caller passes any text': [`${remove}remove('b');\nremove(text);`, '2 unquoted'],
    'needs quotes when nobody is known to call': [remove, '2 unquoted'],
    'needs quotes in a path that was built before': ['const a = `/a/${text}`;\nconst b = `rm -rf ${a}`;', '3 unquoted'],
    'needs quotes in a list that is filled later': [
      "const a = ['b'];\na.push(text);\nconst c = `rm -rf ${a.join(' ')}`;",
      '4 unquoted',
    ],
    'needs quotes after a subcommand': ['const a = `pcs node standby ${text}`;', '2 unquoted'],
    'is not safe between double quotes': ['const a = `rm -rf "${text}"`;', '2 unquoted'],
    'is not safe when quote() stands inside quotes': ['const a = `rm -rf "/a/${quote(text)}"`;', '2 unquoted'],
    'needs double quotes when it has become a variable': ['const a = `b=${quote(text)}\nrm -rf $b`;', '3 SC2086'],
    'needs double quotes as a constant only for rm': ['const a = `b=/c\nls $b\nrm -rf $b`;', '4 SC2248'],
    'has no exception without its name': [
      '// shellcheck allow unquoted b: It is a script.\nconst a = (b: string) => `rm -rf ${b}\nrm -rf ${text}`;',
      '4 unquoted',
    ],
  });
});

describe('an exception', { skip }, () => {
  test('holds for its statement, its code and its variables only', async () => {
    const source = [
      '// shellcheck allow undefined one: The caller sets it.',
      'const a = `echo "$one"',
      'echo "$two" $1`;',
      'const b = `echo "$one"`;',
    ];
    const found = await findingsIn({ 'agent/a.ts': source.join('\n') });
    assert.deepEqual(found, ['agent/a.ts:3 SC2086', 'agent/a.ts:3 undefined', 'agent/a.ts:4 undefined']);
  });

  test('needs a reason, and a finding', async () => {
    const found = await findingsIn({
      'agent/a.ts': "// shellcheck allow SC2086\nconst a = 'rm $1';",
      'agent/b.ts': `// shellcheck allow SC2086: It was needed once.\nconst a = 'rm "$1"';`,
      'build/c.sh': '#!/bin/sh\n# shellcheck disable=SC2086\nrm $1\n',
    });
    assert.equal(found.length, 4, found.join('\n'));
    assert.match(
      found.join('\n'),
      /a.ts:1: .*Write.*\n.*a.ts:2 SC2086\n.*b.ts:1: .*Remove.*\n.*c.sh:2: .*Add the reason/,
    );
  });

  test('cannot turn off the check of quotes for a file or a function', async () => {
    const found = await findingsIn({
      'build/b.sh': '#!/bin/sh\n# shellcheck disable=SC2086 # They are lists.\nrm $1\n',
      'build/c.sh': '#!/bin/sh\ntrue\n# shellcheck disable=SC2086 # They are lists.\na() {\n  rm $1\n}\na b\n',
    });
    assert.match(found.join('\n'), /^.*b.sh:2: .*Move.*\n.*c.sh:3: .*Move.*$/);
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

describe('a mistake that is planted in a copy of a real script', { skip }, () => {
  const scripts = 'electron/host/node-scripts';
  const drivers = 'electron/host/drivers';
  /** The first match in the file is replaced. */
  const planted: Record<string, [file: string, right: RegExp, wrong: string, message: RegExp]> = {
    '$dri for $dir in a job': [`${scripts}/rename-pcs.sh`, /< "\$dir\//, '< "$dri/', /rename-pcs.sh:.*variable dri /],
    '$dri for $dir in a library': [`${scripts}/restore.sh`, /"\$dir\//, '"$dri/', /restore.sh:.*variable dri /],
    'a misspelled function': [
      `${scripts}/rollback-timer.sh`,
      /else roll_back;/,
      'else rol_back;',
      /function rol_back /,
    ],
    'a misspelled function behind a wrapper': [
      `${scripts}/separate.sh`,
      / is_mounted /,
      ' is_muonted ',
      /function is_muonted /,
    ],
    'a misspelled function that TypeScript names': [
      `${drivers}/addresses/address-steps.ts`,
      /'drop_old_address'/,
      "'drop_old_adress'",
      /address-steps.ts:.*function drop_old_adress /,
    ],
    'an unquoted ${name} in rm -rf of a string': [
      `${drivers}/proxmox/leftovers.ts`,
      /rm -r \$\{quote\(.*?\)\} 2>&1/,
      'rm -rf /etc/pve/nodes/${name} 2>&1',
      /leftovers.ts:.*unquoted: name needs quote/,
    ],
    'an unquoted ${name} in rm -rf of a file': [
      `${scripts}/timer-service.sh`,
      /rm -rf "/,
      'rm -rf ${name} "',
      /timer-service.sh:.*SC2086/,
    ],
    'a setting that is no longer written': [
      `${drivers}/proxmox/join-import.ts`,
      / member_address=/,
      ' address=',
      /variable member_address /,
    ],
    'a value that is no longer passed': [
      `${drivers}/adopted/rolling/node-scripts.ts`,
      /expected_boot: boot/,
      'boot',
      /reboot.sh:.*variable expected_boot /,
    ],
    'a library that is no longer sent': [
      `${drivers}/pacemaker/pcs/collect.ts`,
      /\$\{PCS_SHELL\}/,
      '',
      /function print_pcs_facts /,
    ],
  };
  let findings: readonly string[] = [];
  before(async () => {
    const files = new Map(product);
    for (const [file, right, wrong] of Object.values(planted)) {
      const text = files.get(file) ?? '';
      assert.match(text, right, file);
      files.set(
        file,
        text.replace(right, () => wrong),
      );
    }
    ({ findings } = await checkScripts(files));
  });
  for (const [name, [, , , message]] of Object.entries(planted))
    test(`fails: ${name}`, () =>
      assert.ok(
        findings.some((finding) => message.test(finding)),
        findings.join('\n'),
      ));
});
