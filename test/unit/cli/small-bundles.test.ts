/** A command must behave alike from its small bundle and from the bundle of all commands. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { READS } from '../../../agent/changes/effect.ts';
import { COMMAND_EFFECTS } from '../../../agent/cli/command-effects.ts';
import { findSmallBundle, SMALL_BUNDLES } from '../../../agent/cli/small-bundles/list.ts';

test('a command of pvecm with a small bundle only reads, because that bundle applies no effects', () => {
  const commands = Object.values(SMALL_BUNDLES)
    .flat()
    .filter(([program]) => program === 'pvecm');
  assert.ok(commands.length > 0);
  for (const words of commands) assert.equal(COMMAND_EFFECTS[words.join(' ')], READS, words.join(' '));
});

test('the help and all other commands run from the bundle of all commands', () => {
  const find = (line: string): string | null => findSmallBundle(line.split(' '));
  assert.deepEqual(['pvecm status --json', 'pct list', 'pmxcfs --foreground'].map(find), [
    'pvecm-status',
    'guest-list',
    'pmxcfs',
  ]);
  for (const line of ['pvecm status --help', 'qm list -h', 'qm list -help', 'pvecm conf', 'pvecm ha status', 'qm', ''])
    assert.equal(find(line), null, line);
});
