/**
 * Tests that scripts which follow the manual of 0.5.0 keep working: each command, argument, option, exit code and finding ID of that
 * release must still exist. record-promise.ts writes the list.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { allPrograms } from '../../../agent/cli/manual/programs.ts';
import { CATALOGUE } from '../../../agent/core/health/faults/catalogue.ts';
import { createProgram } from '../../../electron/command/program.ts';
import {
  brokenCommands,
  listFindingIds,
  listPrograms,
  type CommandList,
  type PromisedCommands,
} from './command-lists.ts';

const project = join(import.meta.dirname, '../../..');
const json = (path: string): unknown => JSON.parse(readFileSync(join(project, path), 'utf8'));

const promised = json('test/fixtures/formats/commands.json') as PromisedCommands;

function missingIn(program: string, names: readonly string[]): string[] {
  const { status, stdout } = spawnSync(process.execPath, [join(project, program), '--help'], { encoding: 'utf8' });
  assert.equal(status, 0);
  const words = new Set(stdout.split(/[^\w-]+/));
  return names.filter((name) => !words.has(name));
}

test('the commands of the agent and of the app', () =>
  assert.deepEqual(brokenCommands(promised.programs, listPrograms([...allPrograms(), createProgram()])), []));

test('each finding keeps its IDs', () => assert.partialDeepStrictEqual(listFindingIds(CATALOGUE), promised.findings));

describe('npm', () => {
  test('scripts', () => {
    const { scripts } = json('package.json') as { scripts: Record<string, string> };
    assert.deepEqual(
      promised.scripts.filter((name) => !Object.hasOwn(scripts, name)),
      [],
    );
  });
  test('start', () => assert.deepEqual(missingIn('build/start.ts', promised.start), []));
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
