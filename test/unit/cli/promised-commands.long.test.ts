/**
 * Tests that scripts of administrators go on working: each command, argument, option and exit code of the first release must
 * still exist. The list was made from that release, and may only grow.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { openContext } from '../../../agent/cli/pvecm-context.ts';
import { pvecmProgram } from '../../../agent/cli/pvecm.ts';
import { pmxcfsProgram } from '../../../agent/cli/file-system/pmxcfs-program.ts';
import { nodeLayout } from '../../../agent/os/layout.ts';
import { brokenCommands, listCommands, type CommandList } from './command-lists.ts';

const project = join(import.meta.dirname, '../../..');
const json = (path: string): unknown => JSON.parse(readFileSync(join(project, path), 'utf8'));

const promised = json('test/fixtures/formats/commands.json') as {
  readonly programs: CommandList;
  readonly scripts: readonly string[];
  readonly start: readonly string[];
  readonly lab: { readonly commands: readonly string[]; readonly options: readonly string[] };
};

function missingIn(program: string, names: readonly string[]): string[] {
  const { status, stdout } = spawnSync(process.execPath, [join(project, program), '--help'], { encoding: 'utf8' });
  assert.equal(status, 0);
  const words = new Set(stdout.split(/[^\w-]+/));
  return names.filter((name) => !words.has(name));
}

test('pvecm and pmxcfs', async () => {
  const context = openContext(nodeLayout(), new AbortController().signal);
  const unused = (): never => assert.fail('no command runs');
  const pmxcfs = pmxcfsProgram({ serve: unused, check: unused, restore: unused }, unused);
  const present = { ...listCommands(pvecmProgram(context)), ...listCommands(pmxcfs) };
  await context.close();
  assert.deepEqual(brokenCommands(promised.programs, present), [
    // Any other file is still checked as corosync3 (cli-pvecm-conf.long.test.ts).
    'pvecm conf check: without --dialect it was "corosync3", and now it is not.',
  ]);
});

describe('npm', () => {
  test('scripts', () => {
    const { scripts } = json('package.json') as { scripts: Record<string, string> };
    assert.deepEqual(
      promised.scripts.filter((name) => !Object.hasOwn(scripts, name)),
      [],
    );
  });
  test('start', () => assert.deepEqual(missingIn('build/start.ts', promised.start), []));
  test('run lab', () => {
    const { commands, options } = promised.lab;
    assert.deepEqual(missingIn('electron/lab/command.ts', [...commands, ...options]), []);
  });
});

test('a missing or changed command is named', () => {
  const option = { flags: '--way <way>', choices: ['a', 'b'] };
  const before: CommandList = {
    'pvecm gone': { arguments: [], options: [], exitCodes: [] },
    'pvecm go': { arguments: ['[to]'], options: [option, { flags: '--yes' }], exitCodes: ['0', '3'] },
  };
  const now: CommandList = {
    'pvecm go': { arguments: ['<to>'], options: [{ ...option, choices: ['a', 'c'] }], exitCodes: ['0', '1'] },
  };
  assert.deepEqual(brokenCommands(before, now), [
    'pvecm gone: the command is missing.',
    'pvecm go: [to] is now <to>.',
    'pvecm go: --way no longer takes b.',
    'pvecm go: the option --yes is missing.',
    'pvecm go: the exit code 3 is missing.',
  ]);
  assert.deepEqual(brokenCommands(before, { ...now, ...before }), []);
});
