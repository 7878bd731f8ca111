/** The oracle of the broken states of our agent finds each kind of harm, and the generator keeps the states of the recordings. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { ALL_LOST, findLosses, parseLedger, type Whereabouts } from '../../broken-states/agent/ledger.ts';
import { findRaisedVersions, hasSplitBrain, parseReading } from '../../broken-states/agent/oracle.ts';
import { listRecordings } from '../../broken-states/recorded-views.ts';
import { describeState, generateState } from '../../broken-states/states.ts';

/** Each file's text is its name. */
const files = (...names: string[]) => new Map(names.map((name) => [name, name]));
const FIRST = 'first first hp1 hp1 hp2 hp3';
const FORCED = 'forced forced hp3 hp3';
const MAJORITY = 'majority majority hp1 hp1 hp2';

const listLosses = (lines: readonly string[], tree: readonly string[], found: Partial<Whereabouts> = {}): string[] =>
  findLosses(parseLedger(lines.join('\n')), {
    trees: new Map([['hp1', files(...tree)]]),
    copies: [],
    unmerged: [],
    backup: files('first'),
    ...found,
  }).map((loss) => loss.replace(/, which.*:/, ':'));

const setAside = (name: string, isNamed: boolean) => ({ copies: [{ files: files(name), isNamed }] });

describe('the oracle of the broken states of our agent', () => {
  test("the majority's files must be in /etc/pve, and the loser's in a copy that a finding names", () => {
    const split = [FIRST, MAJORITY, FORCED];
    assert.deepEqual(listLosses(split, ['first', 'majority'], setAside('forced', true)), []);
    assert.deepEqual(listLosses(split, ['first', 'majority'], { unmerged: [files('forced')] }), []);
    assert.deepEqual(listLosses(split, ['first', 'majority'], setAside('forced', false)), [
      'forced: set aside, but no finding names the copy',
    ]);
    assert.deepEqual(listLosses(split, ['first', 'majority']), ['forced: on no disk']);
    assert.deepEqual(listLosses(split, ['first', 'forced'], setAside('majority', true)), ['majority: not in /etc/pve']);
  });

  test('forced work must be in /etc/pve if the others have written nothing', () => {
    assert.deepEqual(listLosses([FIRST, FORCED], ['first'], setAside('forced', true)), ['forced: not in /etc/pve']);
  });

  test('after the loss of all databases, the files of the newest backup must be back', () => {
    const lost = [FIRST, 'unsaved unsaved hp1 hp1 hp2 hp3', ALL_LOST];
    assert.deepEqual(listLosses(lost, ['first']), []);
    assert.deepEqual(listLosses(lost, [], setAside('first', true)), ['first: not in /etc/pve']);
    assert.deepEqual(listLosses([...lost, MAJORITY], ['first']), ['majority: not in /etc/pve']);
  });

  test('without a writable majority, each file must still be on a disk', () => {
    const found = { ...setAside('first', false), trees: new Map() };
    assert.deepEqual(listLosses([FIRST, MAJORITY], [], found), ['majority: on no disk']);
  });

  test('it finds a split brain and a raised config_version', () => {
    const majority = ['hp1', 'hp2'].map((name) =>
      parseReading(name, 'disk=10\nshared=10\nonline=hp1 hp2\nwritable=yes'),
    );
    const withThird = (output: string) => [...majority, parseReading('hp3', `online=hp3\n${output}`)];
    assert.deepEqual([withThird('writable=yes'), withThird('')].map(hasSplitBrain), [true, false]);
    assert.deepEqual(findRaisedVersions(withThird('disk=10'), withThird('disk=11')), [
      'hp3 is left with config_version 11, and the cluster has 10',
    ]);
    assert.deepEqual(findRaisedVersions(withThird('disk=11'), withThird('disk=11')), []);
  });
});

test('the seeds still generate the recorded broken states', () => {
  for (const { description, id, type } of [...listRecordings('pcs'), ...listRecordings('proxmox')]) {
    const [seed = 0, number = 0] = id.split('.').map(Number);
    assert.equal(describeState(generateState(type, seed, number)), description);
  }
});
