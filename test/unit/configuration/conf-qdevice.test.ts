/** The QDevice rules and votes. test/node/conf/qdevice-differential compares the verdicts with the real corosync-qdevice. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  applyEdits,
  diagnose,
  findEngineErrors,
  quorumWithout,
  removeKey,
  setValue,
  withDevice,
} from '../../../agent/core/conf/index.ts';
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

/** The rules of the findings, and the text after the first fix. */
function validate(text: string): { rules: string[]; fixed: string } {
  const found = diagnose(text);
  return {
    rules: found.map(({ severity, rule }) => `${severity} ${rule}`),
    fixed: applyEdits(text, found.find(({ fix }) => fix !== null)?.fix?.edits ?? []),
  };
}

test('the fix for a rejected setting restores the intended one', () => {
  for (const [text, rule, fixed] of [
    [setValue(PAIR, 'quorum.device', 'votes', '2'), 'qdevice-ffsplit-votes', PAIR],
    [PAIR.replace('quorum_votes: 1', 'quorum_votes: 2'), 'qdevice-ffsplit-node-votes', PAIR],
    [setNet('host', '10.0.0.9:5404'), 'qdevice-host', setNet('port', '5404')],
    [setNet('host', '[fd00::9]'), 'qdevice-host', setNet('host', 'fd00::9')],
    [setNet('tie_breaker', 'n2'), 'qdevice-tie-breaker', setNet('tie_breaker', '2')],
    [setNet('force_ip_version', '6'), 'qdevice-ip-version', PAIR],
    [setNet('algorithm', 'ffspilt'), 'choice-ignored', PAIR],
    [setNet('connect_timeout', '5s'), 'number', setNet('connect_timeout', '5000')],
  ] as const) {
    assert.deepEqual(validate(text), { rules: [`error ${rule}`], fixed });
    assert.deepEqual(findEngineErrors(text), [], 'Corosync itself starts with the file');
  }
});

test('a misspelled key of the QDevice is reported, and a heuristics command is not', () => {
  assert.deepEqual(validate(PAIR.replace('tls:', 'tsl:')).rules, ['warning unknown-key']);
  assert.deepEqual(validate(setValue(PAIR, 'quorum.device.heuristics', 'exec_ping', '/bin/ping -c1 gw')).rules, []);
});

test('the bundled engine still starts with a value that only corosync-qdevice rejects', () => {
  const found = diagnose(setNet('tls', 'maybe'), { dialect: 'bundled' });
  assert.deepEqual(
    found.map(({ severity }) => severity),
    ['warning'],
  );
});
