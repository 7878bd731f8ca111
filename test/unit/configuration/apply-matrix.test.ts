/** The pure parts of the apply matrix: its choice of combinations, and that its invariant can fail. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { CHANGES, chooseCombinations, COMMON_STATES, FAULTS } from '../../apply-matrix/combinations.ts';
import {
  chooseDefaultRun,
  chooseMemberships,
  chooseRun,
  formatCombination,
  isMembership,
  parseCombination,
} from '../../apply-matrix/combinations.ts';
import { findDisturbances, findRoundTripChanges } from '../../apply-matrix/invariant.ts';
import { findRestarts, findStalledNodes, findViolations, type Expectation } from '../../apply-matrix/invariant.ts';
import type { NodeState } from '../../apply-matrix/node-state.ts';
import { MARKER } from '../../apply-matrix/scenario.ts';

describe('the combinations of the apply matrix', () => {
  test('the first twelve of a seed have every value, and twenty are all different', () => {
    for (let seed = 0; seed < 200; seed += 1) {
      const extraStates = seed % 2 === 0 ? (['no-config-version'] as const) : (['ha-armed'] as const);
      const chosen = chooseCombinations(seed, 20, extraStates);
      const first = chooseCombinations(seed, 12, extraStates);
      assert.deepEqual(first, chosen.slice(0, 12));
      assert.deepEqual(
        new Set(first.flatMap(({ change, fault, state }) => [change, fault, state])),
        new Set([...CHANGES, ...FAULTS, ...COMMON_STATES, ...extraStates]),
      );
      assert.equal(new Set(chosen.map(formatCombination)).size, 20);
    }
  });

  test('a target gets no state of another', () => {
    const all = chooseCombinations(1, 1000, []);
    assert.equal(all.length, CHANGES.length * FAULTS.length * COMMON_STATES.length);
    assert.ok(all.every(({ state }) => state !== 'no-config-version' && state !== 'ha-armed'));
  });

  test('HA is armed in a run of two, and four power losses have every victim at every moment', () => {
    for (let seed = 0; seed < 50; seed += 1) {
      assert.ok(chooseRun(seed, 2, ['ha-armed']).some(({ state }) => state === 'ha-armed'));
      const chosen = chooseCombinations(seed, 30, ['ha-armed']);
      const losses = chosen.flatMap(({ powerLoss }) => (powerLoss === undefined ? [] : JSON.stringify(powerLoss)));
      assert.equal(new Set(losses.slice(0, 4)).size, 4);
      assert.deepEqual(chosen.map(formatCombination).map(parseCombination), chosen);
    }
  });

  test('every fourth combination of a run is a join or removal, and ten of these have every fault', () => {
    for (let seed = 0; seed < 50; seed += 1) {
      assert.equal(chooseRun(seed, 20, []).filter(isMembership).length, 5);
      const chosen = chooseMemberships(seed, 10, ['ha-armed']);
      assert.equal(new Set(chosen.map(({ change, fault }) => `${change}/${fault}`)).size, 10);
      assert.deepEqual(chosen.map(formatCombination).map(parseCombination), chosen);
    }
  });

  test('a run without a seed has its count, and no power loss', () => {
    const runs = Array.from({ length: 500 }, (_, seed) => chooseDefaultRun(seed, 2, ['ha-armed']));
    assert.ok(runs.every((run) => run.length === 2));
    assert.ok(runs.flat().every(({ fault }) => fault !== 'node-loses-power'));
    assert.ok(runs.flat().some(({ state }) => state === 'ha-armed'));
  });

  test('a name is read back, and a wrong one lists the values', () => {
    assert.equal(formatCombination(parseCombination('port/app-killed/qdevice')), 'port/app-killed/qdevice');
    assert.throws(() => parseCombination('port/killed/qdevice'), /Part 2 is one of: none, rollback/);
    assert.deepEqual(parseCombination('token/node-loses-power/ha-armed').powerLoss, {
      victim: 'master',
      moment: 'countdown',
    });
    assert.throws(() => parseCombination('join/node-loses-power/plain/other/countdown'), /Part 5 is one of: new-file/);
    assert.throws(() => parseCombination('token/none/plain/other'), /is not CHANGE/);
  });
});

describe('the invariant of the apply matrix', () => {
  const OLD = 'totem {\n  config_version: 1\n}\n';
  const file = (text: string, isValid = true): Partial<NodeState> => ({ files: [{ path: 'conf', text, isValid }] });
  const node = (changes: Partial<NodeState> = {}): NodeState => ({
    name: 'n1',
    facts: { token: '3650' },
    configVersion: '1',
    authkey: 'a',
    corosyncPid: '7',
    tokensReceived: 5,
    files: [],
    leftovers: '',
    ...file(OLD),
    ...changes,
  });
  const check = (changes: Partial<NodeState>, expectation: Partial<Expectation> = {}): string =>
    findViolations([node(changes)], {
      before: [node()],
      outcome: 'rolled back',
      promised: { token: '5650' },
      ...expectation,
    }).join('\n');

  test('a rollback may raise the version, and must restore everything else', () => {
    assert.equal(check(file(OLD.replace('1', '3'))), '');
    assert.match(check({ facts: { token: '5650' } }), /token is "5650", expected "3650"/);
    assert.match(check({ facts: { token: '3650', 'link 1': 'disconnected' } }), /link 1 is "disconnected"/);
    assert.match(check(file(MARKER + OLD)), /still the new file/);
    assert.match(check(file('')), /is empty/);
  });

  test('a kept edit must be on disk and in effect', () => {
    assert.match(check({}, { outcome: 'kept' }), /expected "5650"\n.*not the kept file/);
    assert.equal(check({ facts: { token: '5650' }, ...file(MARKER + OLD) }, { outcome: 'kept' }), '');
  });

  test('a rollback restores the authkey, and a kept edit replaces only a key that the nodes did not share', () => {
    const kept = { outcome: 'kept', promised: {} } as const;
    const edited = file(MARKER + OLD);
    assert.match(check({ authkey: 'b' }), /the authkey is "b"/);
    assert.match(check({ authkey: 'b', ...edited }, kept), /the authkey is "b"/);
    assert.equal(check({ authkey: 'b', ...edited }, { ...kept, before: [node({ authkey: '' })] }), '');
    assert.match(check({ authkey: '', ...edited }, { ...kept, before: [node({ authkey: '' })] }), /no common authkey/);
  });

  test('a broken file may stay only after a refusal', () => {
    const broken = file('typo', false);
    assert.equal(check(broken, { before: [node(broken)], outcome: 'refused' }), '');
    assert.match(check(broken, { before: [node(broken)] }), /rejected by corosync -t/);
  });

  test('a join may add a member and change nothing else, and a round trip changes nothing', () => {
    const before = [node({ facts: { members: '1 2 3', quorate: 'Yes' } })];
    const joined = [node({ facts: { members: '1 2 3 4', quorate: 'Yes' } })];
    assert.deepEqual(findDisturbances(joined, before, true), []);
    assert.deepEqual(findDisturbances(before, before, true), ['n1: the members are "1 2 3"']);
    assert.match(findDisturbances([node({ facts: { members: '1 2 3' } })], before, null).join(), /quorate is ""/);
    assert.match(findRoundTripChanges(joined, before).join(), /members is "1 2 3 4"/);
  });

  test('a restart must be announced, and the token must arrive', () => {
    assert.match(findRestarts([node({ corosyncPid: '8' })], [node()], []).join(), /did not announce/);
    assert.deepEqual(findRestarts([node({ corosyncPid: '8' })], [node()], ['n1']), []);
    assert.deepEqual(findStalledNodes([node()], [node()]), ['n1: the token does not arrive']);
  });
});
