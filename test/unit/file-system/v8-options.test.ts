import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test, type TestContext } from 'node:test';
import { AS_USUAL, V8Options, WHILE_WRITING } from '../../../agent/pmxcfs/v8-options.ts';

const flagsOf = (options: typeof AS_USUAL): string[] =>
  Object.entries(options).map(([name, value]) => `--${name}=${value}`);

/** Returns a function that reports `count` writes, advances the mocked clock by `seconds`, and returns the flags that V8 got. */
function writer(t: TestContext): (count: number, bytes: number, seconds: number) => string[] {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const flags: string[] = [];
  const options = new V8Options((flag) => flags.push(flag));
  return (count, bytes, seconds) => {
    for (let write = 0; write < count; write += 1) options.wrote(bytes);
    for (let second = 0; second < seconds; second += 1) t.mock.timers.tick(1_000);
    return flags.splice(0);
  };
}

test('a long row of writes changes the options until it ends', (t) => {
  const write = writer(t);
  assert.deepEqual(write(99, 200, 1), []);
  assert.deepEqual(write(1, 200, 1), flagsOf(WHILE_WRITING));
  for (let second = 0; second < 10; second += 1) assert.deepEqual(write(1, 200, 1), []);
  assert.deepEqual(write(0, 0, 4), flagsOf(AS_USUAL));
});

test('writes with pauses between them change nothing, and a few large ones do', (t) => {
  const write = writer(t);
  for (let row = 0; row < 3; row += 1) assert.deepEqual(write(60, 200, 4), []);
  assert.deepEqual(write(6, 512 * 1024, 4), [...flagsOf(WHILE_WRITING), ...flagsOf(AS_USUAL)]);
});

test('an idle process runs without the optimising compiler, until it is busy or a row of writes begins', () => {
  const flags: string[] = [];
  const options = new V8Options((flag) => flags.push(flag));
  const use = (share: number, seconds: number): string[] => {
    for (let second = 0; second < seconds; second += 1) options.used(share);
    return flags.splice(0);
  };
  assert.deepEqual([use(0.004, 9), use(0.5, 1), use(0.004, 9)], [[], [], []]);
  assert.deepEqual(
    [use(0.004, 60), use(0.5, 3), use(0.004, 10)],
    [['--no-turbofan'], ['--turbofan'], ['--no-turbofan']],
  );
  for (let write = 0; write < 100; write += 1) options.wrote(200);
  assert.deepEqual(flags, ['--turbofan', ...flagsOf(WHILE_WRITING)]);
});

test('the usual options are the defaults of the Node that the agent ships', () => {
  const manual = execFileSync(process.execPath, ['--v8-options'], { encoding: 'utf8' });
  for (const flag of [...flagsOf(AS_USUAL), '--turbofan', '--track-field-types'])
    assert.ok(manual.includes(`default: ${flag}\n`), flag);
});
