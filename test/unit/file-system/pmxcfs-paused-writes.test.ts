/** Writes while a node changes its engine: they wait for the new one, but not forever. */
import assert from 'node:assert/strict';
import { afterEach, beforeEach, describe, mock, test } from 'node:test';
import { PausedWrites } from '../../../agent/pmxcfs/paused-writes.ts';

describe('a write while the engine is being changed', () => {
  const started: string[] = [];
  const write = (paused: PausedWrites, name: string) =>
    paused.submit(() => {
      started.push(name);
      return () => void started.push(`${name} withdrawn`);
    });
  beforeEach(() => {
    started.length = 0;
    mock.timers.enable({ apis: ['setTimeout'] });
  });
  afterEach(() => mock.timers.reset());

  test('waits until the tree was read-only and accepts writes again; the order is kept', () => {
    const paused = new PausedWrites(() => undefined);
    paused.pause();
    write(paused, 'one');
    write(paused, 'two');
    paused.noteAccepting(true);
    assert.deepEqual(started, [], 'the old engine has not ended yet');
    paused.noteAccepting(false);
    paused.noteAccepting(true);
    assert.deepEqual(started, ['one', 'two']);
    write(paused, 'three');
    assert.deepEqual(started, ['one', 'two', 'three']);
  });

  test('is tried after a while even if the tree stays read-only: then it is refused as usual', () => {
    const paused = new PausedWrites(() => undefined);
    paused.pause();
    write(paused, 'one');
    mock.timers.tick(60_000);
    assert.deepEqual(started, ['one']);
  });

  test('is not done when its caller has given up', () => {
    const paused = new PausedWrites(() => undefined);
    paused.pause();
    write(paused, 'one')();
    paused.resume();
    assert.deepEqual(started, []);
  });
});
