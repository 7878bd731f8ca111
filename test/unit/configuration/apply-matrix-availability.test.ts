/** How the apply matrix reads a log of starts and stops, and which histories it fails. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { evaluateHistory, type Impact, type Reset } from '../../apply-matrix/availability.ts';
import { parseRuns } from '../../hosts/run-log.ts';

/** Lines of the run log, with seconds in place of milliseconds. */
const toRuns = (lines: readonly string[]) => parseRuns(lines.map((line) => line.replace(' ', '000 ')).join('\n'));

describe('the run log', () => {
  test('a stop ends one run, and a power-off ends all runs of that node', () => {
    const lines = ['5 off - n1', '1 start a n1', '2 start b n1', '2 start c n2', '3 stop a n1', '6 stop b n1'];
    assert.deepEqual(
      toRuns(lines).map(({ endMs, id }) => `${id} ${endMs}`),
      ['a 3000', 'b 5000', 'c null'],
    );
  });

  test('only a stop is an orderly end', () => {
    const starts = ['a', 'b', 'c'].map((id) => `1 start ${id} n1`);
    assert.deepEqual(
      toRuns([...starts, '2 stop a n1', '2 kill b n1', '3 off - n1']).map(({ wasKilled }) => wasKilled),
      [false, true, true],
    );
  });

  test('a repeated start on the same node is one run, and an invalid line is an error', () => {
    assert.equal(toRuns(['1 start a n1', '2 start a n1']).length, 1);
    assert.throws(() => parseRuns('1 begin a n1'), /invalid line: 1 begin a n1/);
  });
});

describe('the availability in the apply matrix, watched from second 100 to 600', () => {
  const N1_DIES: Impact = { node: 'n1', fromMs: 110_000, untilMs: 310_000 };
  const evaluate = (lines: readonly string[], impacts: readonly Impact[] = [], resets: readonly Reset[] = []) =>
    evaluateHistory(
      { ids: ['a', 'b'], runs: toRuns(['10 start a n1', '10 start b n2', ...lines]), resets },
      impacts,
      100_000,
      600_000,
    );
  const check = (...args: Parameters<typeof evaluate>): string => evaluate(...args).violations.join('\n');

  test('what happened before the combination does not count', () => {
    const earlier = ['20 start a n3', '30 stop a n3', '40 stop b n2', '90 start b n2'];
    const result = evaluate(earlier, [], [{ node: 'n1', atMs: 5000, by: 'watchdog' }]);
    assert.deepEqual(result, { violations: [], longestOutageMs: 0, resets: [] });
  });

  test('the guest of a dead node may be down until the limit, and no longer', () => {
    const recovered = evaluate(['110 off - n1', '240 start a n3'], [N1_DIES]);
    assert.deepEqual([recovered.violations, recovered.longestOutageMs], [[], 130_000]);
    assert.equal(
      check(['110 off - n1', '330 start a n1'], [N1_DIES]),
      'a stopped on n1 at 10.0 s, and was down for 220.0 s; 200.0 s are allowed',
    );
  });

  test('a guest that is down at the end fails, also before its limit', () => {
    assert.match(check(['110 off - n1'], [{ ...N1_DIES, untilMs: 900_000 }]), /down for at least 490.0 s/);
  });

  test('a fault excuses no outage on another node, before the fault or after its limit', () => {
    assert.match(check(['120 stop b n2', '121 start b n2'], [N1_DIES]), /b stopped on n2 .* no fault hit that node/);
    assert.match(check(['105 stop a n1', '120 start a n3'], [N1_DIES]), /a stopped on n1 at 5.0 s/);
    assert.match(check(['400 stop a n1', '401 start a n1'], [N1_DIES]), /a stopped on n1 at 300.0 s/);
  });

  test('a second stop after the recovery fails', () => {
    const lines = ['110 off - n1', '150 start a n3', '200 stop a n3', '201 start a n1'];
    assert.match(check(lines, [N1_DIES]), /^a stopped on n3 at 100.0 s/);
  });

  test('a double start fails, however short, and no fault excuses it', () => {
    assert.equal(check(['120 start a n3', '121 off - n1'], [N1_DIES]), 'a ran on n1 and n3 at once, at 20.0 s');
    assert.equal(check(['120 stop a n1', '120 start a n3']), '');
  });

  test('a resource that never ran fails', () => {
    const { violations } = evaluateHistory({ ids: ['a'], runs: [], resets: [] }, [], 0, 5000);
    assert.match(violations.join(), /a did not run at 0.0 s/);
  });

  test('only the node that the fault hit may be fenced, and no watchdog may fire', () => {
    const reset = (node: string, by: Reset['by'], atMs = 120_000): string => check([], [N1_DIES], [{ node, atMs, by }]);
    assert.equal(reset('n1', 'fence device'), '');
    assert.match(reset('n2', 'fence device'), /n2 was reset by its fence device at 20.0 s/);
    assert.match(reset('n1', 'fence device', 105_000), /n1 was reset/);
    assert.match(reset('n1', 'watchdog'), /n1 was reset by its watchdog/);
  });
});
