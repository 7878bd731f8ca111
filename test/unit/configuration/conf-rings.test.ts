/**
 * Files with which real Corosync was started on three nodes (conf-ring-files.ts, recorded by conf-rings.ts). `corosync -t`
 * accepts most of them. When a file left the cluster without a ring, our checks must report an error, either for the file
 * alone or for the node that could not join.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { diagnose, type Diagnostic, type Environment } from '../../../agent/core/conf/index.ts';
import { NODES, ringFiles } from '../../node/conf/conf-ring-files.ts';

interface Outcome {
  readonly rule: string;
  readonly verdict: 'ring' | 'no-ring' | 'no-quorum' | 'exits' | 'crash';
  readonly reason: string;
}

const outcomes = readFileSync(join(import.meta.dirname, '../../fixtures/corosync-rings.jsonl'), 'utf8')
  .trim()
  .split('\n')
  .map((line) => JSON.parse(line) as Outcome);
const texts = new Map(ringFiles().map(({ rule, text }) => [rule, text]));

/** The nodes on which the files were tried. */
const MACHINES = NODES.map((node): Environment => ({
  hostname: `n${node}`,
  ips: [`10.99.0.${node}/24`, `10.98.0.${node}/24`, '127.0.0.1/8', '::1/128'],
  hosts: {},
  authkey: true,
  paths: {
    '/etc/corosync/authkey': { kind: 'file', bytes: 256 },
    '/etc/corosync/shortkey': { kind: 'file', bytes: 64 },
    '/etc/corosync/nosuchkey': { kind: 'missing' },
    '/etc/corosync/folder': { kind: 'folder' },
    authkey: { kind: 'missing' },
    '/nosuch': { kind: 'missing' },
  },
}));

/** These form a ring on another network, on other machines or after some time: a warning is enough. */
const ENOUGH = new Set(['timer-very-long', 'knet-mtu', 'ping-timeout', 'device-outweighs', 'sctp']);
/** These depend on the machines and their users. */
const NOT_IN_THE_FILE = new Set(['three more nodes', 'uidgid nobody knows']);
/** One of two links fails, or two nodes use each other's name: the ring still works. */
const STRICTER = new Set(['local-address-absent', 'local-address-loopback', 'name-twice']);

const judged = outcomes.map((outcome) => ({
  ...outcome,
  found: MACHINES.flatMap((environment): Diagnostic[] => diagnose(texts.get(outcome.rule) ?? '', { environment })),
}));

describe('files that three real nodes have tried', () => {
  test('without a start, a ring or quorum, our checks report an error', () => {
    const missed = judged.filter(
      ({ rule, verdict, found }) =>
        verdict !== 'ring' &&
        !NOT_IN_THE_FILE.has(rule) &&
        !found.some((one) => one.severity === 'error' || ENOUGH.has(one.rule)),
    );
    assert.deepEqual(
      missed.map(({ rule, reason }) => `${rule}: ${reason}`),
      [],
    );
    assert.ok(judged.filter(({ verdict }) => verdict !== 'ring').length > 60, 'enough of them to mean something');
  });

  test('with a ring of all nodes, our checks report no error', () => {
    const wrong = judged.flatMap(({ rule, verdict, found }) =>
      found
        .filter((one) => verdict === 'ring' && one.severity === 'error' && !STRICTER.has(one.rule))
        .map((one) => `${rule}: ${one.rule} ${one.message}`),
    );
    assert.deepEqual(wrong, []);
  });
});
