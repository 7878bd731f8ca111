/** Tests the runner of programs with sh. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { runProgram, runProgramSync, startProgram, SYSTEM_PATH, tryProgram } from '../../../agent/os/run-program.ts';
import { Cancelled } from '../../../agent/core/procedure.ts';

const FAILS = ['-c', 'echo half; echo first >&2; echo "error: last" >&2; exit 3'];
const FAILURE = { message: 'sh: last', kind: 'failed', code: 3, stdout: 'half\n', stderr: 'first\nerror: last\n' };

test("a program gets its input, and the system's PATH unless it inherits ours", async () => {
  const args = ['-c', 'cat; echo " $PATH $ADDED"'];
  const options = { input: 'ä', env: { ADDED: 'too' } };
  assert.equal(await runProgram('sh', args, options), `ä ${SYSTEM_PATH} too\n`);
  assert.equal(runProgramSync('sh', args, { ...options, inheritsEnv: true }), `ä ${process.env['PATH']} too\n`);
});

test('the error of a failed program has its last line, its code and its output', async () => {
  await assert.rejects(runProgram('sh', FAILS), FAILURE);
  assert.throws(() => runProgramSync('sh', FAILS), FAILURE);
  assert.equal((await tryProgram('sh', FAILS)).code, 3);
  await assert.rejects(runProgram('sh', ['-c', 'kill -9 $$']), { message: 'sh: it exited with a signal', code: null });
});

test('a missing program is named', async () => {
  const missing = { message: 'no-such-program is not installed', kind: 'missing' };
  await assert.rejects(tryProgram('no-such-program', []), missing);
  assert.throws(() => runProgramSync('no-such-program', []), missing);
});

test('a program may end without reading its input', async () => {
  const input = 'x'.repeat(2_000_000);
  assert.equal(await runProgram('true', [], { input }), '');
  assert.equal(runProgramSync('true', [], { input }), '');
});

test('a program is ended at its time limit, or when it is cancelled', async () => {
  const late = { message: 'sleep timed out after 0.02 s', kind: 'timeout' };
  await assert.rejects(tryProgram('sleep', ['20'], { timeoutMs: 20 }), late);
  assert.throws(() => runProgramSync('sleep', ['20'], { timeoutMs: 20 }), late);
  await assert.rejects(runProgram('sleep', ['20'], { signal: AbortSignal.abort() }), Cancelled);
  const cancel = new AbortController();
  const { child, ended } = startProgram('sleep', ['20'], { signal: cancel.signal });
  cancel.abort();
  await assert.rejects(ended, Cancelled);
  assert.equal(child.signalCode, 'SIGTERM');
});

test('a program that ignores SIGTERM is killed', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout', 'setInterval'] });
  const { child, ended } = startProgram('sh', ['-c', 'trap "" TERM; echo ready; exec sleep 20']);
  await once(child.stdout, 'data');
  t.mock.timers.tick(60_000);
  t.mock.timers.tick(2_000);
  await assert.rejects(ended, { message: 'sh timed out after 60 s' });
  child.ref();
  assert.deepEqual(await once(child, 'exit'), [null, 'SIGKILL']);
});
