import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import {
  addNode,
  deviceOf,
  diagnose,
  fitVotes,
  newConf,
  removeNode,
  restingHost,
  setValue,
  withDevice,
  withoutDevice,
} from '../../../agent/core/conf/index.ts';

const node = (id: number) => ({
  nodeId: id,
  name: `pve${id}`,
  votes: 1,
  addresses: [{ link: 0, address: `10.0.0.${id}` }],
});
const conf = (count: number): string =>
  newConf({
    clusterName: 'lab',
    transport: 'knet',
    secauth: 'on',
    nodes: Array.from({ length: count }, (_, index) => node(index + 1)),
  });
const added = (text: string, id: number): string => {
  const made = addNode(text, node(id));
  assert.ok(made.ok);
  return fitVotes(made.value);
};
const removed = (text: string, id: number): string => {
  const made = removeNode(text, id);
  assert.ok(made.ok);
  return fitVotes(made.value);
};

describe('the QDevice in corosync.conf', () => {
  test('of two nodes has one vote for one half, and two_node goes', () => {
    const text = withDevice(setValue(conf(2), 'quorum', 'two_node', '1'), '10.0.0.9');
    assert.deepEqual(deviceOf(text), { host: '10.0.0.9', port: 5403, algorithm: 'ffsplit', votes: 1 });
    assert.doesNotMatch(text, /two_node/);
    assert.deepEqual(diagnose(text), diagnose(conf(2)));
  });

  test('of three nodes has the votes that the last one needs', () => {
    assert.deepEqual(deviceOf(withDevice(conf(3), 'w')), { host: 'w', port: 5403, algorithm: 'lms', votes: 2 });
  });

  test('may have no vote at all', () => {
    assert.equal(deviceOf(setValue(withDevice(conf(2), 'w'), 'quorum.device', 'votes', '0'))?.votes, 0);
  });

  test('leaves no trace when it is removed, whether it votes or rests', () => {
    const two = withDevice(conf(2), 'w');
    assert.equal(withoutDevice(two), conf(2));
    const three = added(two, 3);
    assert.equal(deviceOf(three), null);
    assert.equal(withoutDevice(three), conf(3));
  });

  test('rests while the number of votes is odd, and votes again when it is even, with its own settings', () => {
    const two = withDevice(conf(2), 'w').replace('votes: 1\n    net', 'votes: 1\n    timeout: 5000\n    net');
    assert.match(two, /timeout/);
    const three = added(two, 3);
    assert.equal(restingHost(three), 'w');
    assert.deepEqual(diagnose(three), diagnose(conf(3)));
    assert.equal(removed(three, 3), two);
    assert.match(added(three, 4), /timeout: 5000/);
  });

  test('with lms was wanted for an odd number: it goes on there, and has one vote when the number is even', () => {
    const three = withDevice(conf(3), 'w');
    const four = added(three, 4);
    assert.deepEqual(deviceOf(four), { host: 'w', port: 5403, algorithm: 'ffsplit', votes: 1 });
  });

  test('keeps its port, encryption and tie breaker when members change, also without an algorithm in the file', () => {
    const own = 'tls: required\n    port: 5999\n    tie_breaker: 2';
    const plain = withDevice(conf(2), 'w')
      .replace(/algorithm: ffsplit\n/, '')
      .replace('tls: on', own);
    assert.equal(removed(added(plain, 3), 3), plain);
    const lms = withDevice(conf(3), 'w').replace('tls: on', own);
    const four = added(lms, 4);
    assert.match(four, /algorithm: ffsplit/);
    for (const line of own.split('\n    ')) assert.ok(four.includes(line), line);
  });

  test('that nobody has set up is never added', () => {
    for (const count of [1, 2, 3, 4]) assert.equal(fitVotes(conf(count)), conf(count));
  });
});
