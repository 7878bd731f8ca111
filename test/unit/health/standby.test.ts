/** A standby on our agent that was begun or ended with a tool of Pacemaker. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { reconcileStandby } from '../../../agent/core/health/cluster/standby.ts';
import { readPacemakerStatus } from '../../../agent/core/pacemaker/status.ts';
import { inventAnswers } from './many-resources.ts';

const { monitor = '' } = inventAnswers([{ id: 'web', node: 'db1' }]);
const STATUS = readPacemakerStatus(monitor.replace('id="2" online="true"', '$& standby="true"'));
const recordOf = (nodeId: number) => ({ nodeId, sinceMs: 1, by: 'root' });

test('Pacemaker decides which nodes are in standby, and the record adds who set it', () => {
  const foreign = { nodeId: 2, sinceMs: null, by: null, isForeign: true };
  assert.deepEqual(reconcileStandby([recordOf(3)], STATUS, false), [foreign]);
  assert.deepEqual(reconcileStandby([recordOf(2)], STATUS, false), [recordOf(2)]);
});

test('the record counts during a change, and without an answer of Pacemaker', () => {
  assert.deepEqual(reconcileStandby([recordOf(3)], STATUS, true), [recordOf(3)]);
  assert.deepEqual(reconcileStandby([recordOf(3)], null, false), [recordOf(3)]);
});
