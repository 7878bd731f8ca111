import assert from 'node:assert/strict';
import { test } from 'node:test';
import { loadKoffi, loadLibc } from '../../../agent/os/native-calls.ts';

const skip = process.platform !== 'linux' && 'the agent runs on Linux';

/** The agent reads the votes in this way from inside a Corosync callback. With koffi 3.5.1, this test crashes with SIGSEGV. */
test('a callback of a C function without pointer arguments can call one that fills a structure', { skip }, () => {
  const koffi = loadKoffi();
  koffi.struct('test_timespec', { seconds: 'long', nanoseconds: 'long' });
  const readClock = loadLibc().func('int clock_gettime(int, _Out_ test_timespec *)');
  const type = koffi.proto('int test_callback(int)');
  const time = { seconds: 0 };
  const callback = koffi.register((clock: number) => readClock(clock, time), koffi.pointer(type));
  const callThroughC = koffi.decode(callback, type) as (clock: number) => number;
  assert.equal(callThroughC(0), 0);
  assert.ok(time.seconds > 0);
});
