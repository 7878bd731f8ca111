/** The manual in agent/manual, the manual pages and help that are made from it, and the completions. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { after, describe, test } from 'node:test';
import { Command } from 'commander';
import { fullName } from '../../../agent/cli/manual/add-help.ts';
import { commandsOf, withGenerated } from '../../../agent/cli/manual/generated.ts';
import { helpTexts } from '../../../agent/cli/manual/help-texts.ts';
import { redirectMergedPage } from '../../../agent/cli/manual/links.ts';
import { manPage } from '../../../agent/cli/manual/man-page.ts';
import { allSections, Manual, MANUAL_FOLDER, readSources } from '../../../agent/cli/manual/manual.ts';
import { readPage } from '../../../agent/cli/manual/sections.ts';
import { allPrograms } from '../../../agent/cli/manual/programs.ts';
import { sharedFiles } from '../../../agent/cli/manual/shared-files.ts';
import { isManualPage } from '../../../agent/core/conf/index.ts';
import { manualParts } from '../../../build/manual-parts.ts';
import { SCREENS } from '../../../renderer/shared/routing/address.ts';
import { createProgram } from '../../../electron/command/program.ts';
import { GUIDES } from '../../e2e/pictures/guides.ts';
import { spansIn, wrongCommands } from '../project/named-commands.ts';

const files = sharedFiles();
const root = mkdtempSync(join(tmpdir(), 'ringmaster-manual-'));
after(() => rmSync(root, { recursive: true, force: true }));

const isMissing = (program: string): string | false =>
  spawnSync(program, ['--version']).status === 0 ? false : `${program} is not installed`;

describe('the manual', () => {
  const sources = readSources();
  const manual = new Manual(sources);
  const programs = allPrograms();
  const linksOf = (page: string) =>
    allSections(manual.pages.get(page) ?? assert.fail(page))
      .flatMap(spansIn)
      .filter((span) => span.kind === 'link');

  test('has the tables and figures that the code has now', () => {
    const parts = manualParts();
    const stale = [...sources].flatMap(([page, text]) => (withGenerated(text, parts) === text ? [] : [page]));
    assert.deepEqual(stale, [], `${stale.join(', ')}: run "npm run manual"`);
  });

  test('has a section for every command, and for every screen of the app', () => {
    for (const program of programs) {
      const titles = manual.program(program.name()).commands.map(({ title }) => title);
      assert.deepEqual(titles.toSorted(), commandsOf(program).map(fullName).sort());
      for (const title of titles)
        assert.ok(sources.get(`commands/${program.name()}.md`)?.includes(`<!-- generated: ${title} -->`), title);
    }
    assert.deepEqual(
      SCREENS.filter((anchor) => manual.find({ page: 'app.md', anchor }) === undefined),
      [],
    );
  });

  test('names only commands and options that exist, and so does the README', () => {
    const readme = readFileSync(join(import.meta.dirname, '../../../README.md'), 'utf8');
    for (const [page, top] of [...manual.pages, ['the README', readPage('README.md', readme)] as const])
      assert.deepEqual(wrongCommands(top, [...programs, createProgram()]), [], page);
  });

  test('a wrong command or option is found', () => {
    const wrong = [
      'pvecm frob',
      'pvecm ha frob',
      'pvecm status --online',
      'pvecm create x --engine raft',
      'qm monitor 100',
      '--frob',
      'npm run frob',
      'npm start -- --frob',
      'npm run bench -- frob',
    ];
    for (const line of wrong) {
      assert.equal(wrongCommands(readPage('a.md', `# A\n\nUse \`${line}\`.`), programs).length, 1, line);
      assert.equal(wrongCommands(readPage('a.md', `# A\n\n    hp1# ${line}  # Why.`), programs).length, 1, line);
    }
  });

  test('has no link that leads nowhere, and its contents list every page', () => {
    for (const page of sources.keys()) {
      // The desktop app opens no other addresses.
      const broken = linksOf(page).filter(({ href, place }) =>
        place === null ? !isManualPage(href) : manual.find(place) === undefined,
      );
      assert.deepEqual(broken, [], page);
    }
    const listed = ['README.md', ...linksOf('README.md').map(({ href }) => href)];
    assert.deepEqual(listed.sort(), [...sources.keys()]);
  });

  test('still has the addresses of the pages that were merged', () => {
    for (const [page, anchor, title] of [
      ['troubleshooting.md', '', 'Troubleshooting and recovery'],
      ['automation.md', '', 'Automation with the Ringmaster agent'],
      ['automation.md', 'task-log', 'Task log'],
      ['membership.md', '', 'Membership changes on Proxmox VE and Pacemaker'],
      ['membership.md', 'separating-a-node', 'Separating a node'],
      ['recovery.md', 'a-rebuilt-node', 'A rebuilt node'],
    ] as const)
      assert.equal(manual.find(redirectMergedPage({ page, anchor }))?.title, title);
  });

  test('shows each generated picture in the guide whose steps it follows, and has no other pictures', () => {
    const pictures = Object.keys(GUIDES).map((name) => `pictures/${name}.webp`);
    assert.deepEqual(globSync('pictures/*', { cwd: MANUAL_FOLDER }).sort(), pictures.toSorted());
    for (const picture of pictures)
      assert.ok(sources.get(`guides/${basename(picture, '.webp')}.md`)?.includes(`](../${picture})`), picture);
  });

  test('names only labels that the app has', () => {
    const project = join(MANUAL_FOLDER, '../..');
    const ofCore = [
      'agent/core/health/{finding,cluster/node-state,presenter/label}.ts',
      'agent/core/repair/offer.ts',
      'agent/core/conf/rules/totem.ts',
    ];
    const code = globSync(['{renderer,electron}/**/*.{ts,vue}', ...ofCore], { cwd: project })
      .map((file) => readFileSync(join(project, file), 'utf8'))
      .join('\n')
      .replace(/\s+/g, ' ');
    const labels = [...manual.pages.values()]
      .flatMap(allSections)
      .flatMap(spansIn)
      .flatMap(({ kind, text }) => (kind === 'em' && /^[A-Z]/.test(text) ? text.replace(/…$/, '') : []));
    const ofMacOs = ['System Settings', 'Privacy & Security', 'Local Network'];
    assert.deepEqual(
      [...new Set(labels)].filter((label) => !code.includes(label) && !ofMacOs.includes(label)),
      [],
    );
  });

  test('is on the servers, except the pages about the app itself', () =>
    assert.deepEqual(
      [...sources.keys()].filter((page) => !page.startsWith('guides/') && manual.programsWith(page).length === 0),
      ['README.md', 'app.md', 'captures.md', 'demo.md', 'diagram.md', 'hosts.md', 'installing.md'],
    ));

  test('gives --help its examples, notes and exit codes, also those of another page', () => {
    const help = helpTexts(manual);
    assert.match(help['pvecm add'] ?? '', /^Examples:\n {2}# .*\n {2}pvecm add 192/m);
    assert.match(help['pvecm upgrade'] ?? '', /"Upgrading"\s+in\s+man\s+pvecm/);
    assert.match(help['pct'] ?? '', /^ {2}255 +Failed/m);
    assert.match(help['pmxcfs restore'] ?? '', /^ {2}3 +The database does not exist/m);
  });

  test('pvecm --help lists every command once, under its subject, within 80 columns', () => {
    const pvecm = programs.find((program) => program.name() === 'pvecm') ?? assert.fail('no pvecm');
    const help = pvecm.helpInformation();
    const namesIn = (text: string): string[] => text.match(/(?<=^ {2})[a-z][\w-]*/gm) ?? [];
    assert.deepEqual(namesIn(help).sort(), [...pvecm.commands.map((command) => command.name()), 'help'].sort());
    assert.match(help, /^Nodes:\n {2}add /m);
    assert.deepEqual(namesIn(help.split('Other commands:')[1] ?? ''), ['completion', 'help']);
    assert.doesNotMatch(help, /^.{81}/m);
  });

  test('refuses Markdown that a terminal would lose', () => {
    assert.throws(() => readPage('a.md', '# A\n\n> quoted'), /cannot show this blockquote/);
    assert.throws(() => readPage('a.md', '# A\n\nThe <name> of it'), /cannot show this html/);
  });
});

describe('manual pages', () => {
  test('have every command, option and section, with dashes that can be copied', () => {
    const page = files['share/man/man1/pvecm.1'] ?? '';
    for (const part of [
      '.SS "pvecm conf apply [options] <file>"',
      '.B \\-\\-confirm\\-within <seconds>',
      '.SH EXIT CODES',
    ])
      assert.ok(page.includes(part), part);
    for (const name of ['pvecm', 'pvesh', 'pvesm']) {
      const text = files[`share/man/man1/${name}.1`] ?? '';
      assert.match(text, /^\.SH AUTOMATION WITH THE RINGMASTER AGENT$[^]*^\.SS "Concurrent commands"$/m, name);
      assert.doesNotMatch(text, /upssched/, name);
    }
    assert.match(files['share/man/man8/pmxcfs.8'] ?? '', /\.SH THE CLUSTER FILE SYSTEM/);
  });

  test('text that looks like a request of roff is escaped', () => {
    const program = new Command('tool').description('do things');
    const text = `# tool\n\n## Notes\n\n.conf files with "quotes" and a \\ in them\n\n'quoted' at the beginning`;
    const page = manPage(new Manual(new Map([['commands/tool.md', text]])), program, 1);
    assert.match(page, /^\\&\.conf files with \\\(dqquotes\\\(dq and a \\e in them$/m);
    assert.match(page, /^\\&'quoted' at the beginning$/m);
  });

  test('man formats them without a warning', { skip: isMissing('man') }, () => {
    for (const [path, text] of Object.entries(files)) {
      if (!path.startsWith('share/man/')) continue;
      const file = join(root, 'page');
      writeFileSync(file, text);
      const { status, stderr } = spawnSync('man', ['--warnings', '-l', file], { encoding: 'utf8' });
      assert.deepEqual([status, stderr], [0, ''], path);
    }
  });
});

describe('completion in bash', { skip: isMissing('bash') }, () => {
  mkdirSync(join(root, 'etc/corosync'), { recursive: true });
  writeFileSync(
    join(root, 'etc/corosync/corosync.conf'),
    'nodelist {\n  node {\n    name: pve1\n    nodeid: 7\n  }\n  node {\n    name: pve2\n    nodeid: 8\n  }\n}\n',
  );
  mkdirSync(join(root, 'etc/pve/qemu-server'), { recursive: true });
  for (const vmid of [100, 101]) writeFileSync(join(root, `etc/pve/qemu-server/${vmid}.conf`), '');
  /** The words that bash offers for the last of these words. */
  const offered = (...words: string[]): string => {
    const [name = ''] = words;
    const script = `${files[`share/bash-completion/completions/${name}`] ?? ''}
COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); _${name} ${name} "\${@: -1}"; echo "\${COMPREPLY[*]}"`;
    const env = { ...process.env, RINGMASTER_ROOT: root };
    return spawnSync('bash', ['-c', script, 'bash', ...words], { encoding: 'utf8', env }).stdout.trim();
  };

  for (const [words, candidates] of [
    [['pvecm', 'cr'], 'create'],
    [['pvecm', 'create', 'lab', '--engine', ''], 'bundled corosync totem'],
    [['pvecm', 'conf', 'apply', '--y'], '--yes'],
    [['pvecm', 'rekey', '--without', ''], 'pve1 pve2'],
    [['pvecm', 'undoadd', ''], '7 8'],
    [['pvecm', 'addnode', '--votes', ''], ''],
    [['qm', 'sta'], 'status start'],
    [['qm', 'start', ''], '100 101'],
    [['qm', 'migrate', '100', 'pve'], 'pve1 pve2'],
    [['pvesm', 'list', ''], 'local'],
    [['vzdump', '--mode', 's'], 'snapshot suspend stop'],
  ] as const) {
    test(words.join(' '), () => assert.equal(offered(...words), candidates));
  }
});
