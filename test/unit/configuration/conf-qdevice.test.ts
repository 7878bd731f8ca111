/** The QDevice rules and votes. test/node/conf/qdevice-differential compares the verdicts with the real corosync-qdevice. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { quorumWithout, removeKey, setValue, withDevice } from '../../../agent/conf/index.ts';
import { confOf } from './numbered-nodes.ts';

const COROSYNC = { dialect: 'corosync3', hasTree: false } as const;
const PAIR = withDevice(confOf(2), '10.0.0.9');
const setNet = (name: string, value: string, text = PAIR): string => setValue(text, 'quorum.device.net', name, value);

test('a QDevice that rejects the file casts no vote, but its votes are still expected', () => {
  const lms = withDevice(confOf(3), '10.0.0.9');
  assert.deepEqual(quorumWithout(lms, [2, 3], COROSYNC), { votes: 3, expected: 5, needed: 3, quorate: true });
  const ffsplit = setNet('algorithm', 'ffsplit', lms);
  assert.deepEqual(quorumWithout(ffsplit, [3], COROSYNC), { votes: 2, expected: 5, needed: 3, quorate: false });
  assert.equal(quorumWithout(removeKey(PAIR, 'quorum.device.net', 'host'), [2], COROSYNC).quorate, false);
});
