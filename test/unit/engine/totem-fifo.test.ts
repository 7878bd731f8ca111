import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { Fifo } from '../../../agent/core/totem/fifo.ts';

test('a queue returns the same items as an array, over thousands of operations', async () => {
  await fc.assert(
    fc.property(fc.array(fc.integer({ min: -900, max: 1000 }), { maxLength: 30 }), (steps) => {
      const queue = new Fifo<number>();
      const model = [] as number[];
      let next = 0;
      for (const step of steps) {
        for (let count = 0; count < step; count += 1) {
          queue.push(next);
          model.push(next);
          next += 1;
        }
        for (let count = 0; count < -step; count += 1) assert.equal(queue.shift(), model.shift());
        assert.equal(queue.peek(), model[0]);
        assert.equal(queue.length, model.length);
      }
      assert.deepEqual(queue.take(), model);
      assert.equal(queue.length, 0);
    }),
  );
});
