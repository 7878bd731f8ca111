/** Tests with which corosync.conf a node starts, and when it rolls back to the last one that worked. */
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, test } from 'node:test';
import * as fc from 'fast-check';
import {
  chooseConf,
  faultOfStarts,
  giveUp,
  givesUp,
  patienceMs,
  prove,
  whyNotAgain,
} from '../../../agent/rollout/last-good/choose-conf.ts';
import { readConfRecord, writeConfRecord, type ConfRecord } from '../../../agent/node/conf-record.ts';
import { prepareEngine } from '../../../agent/rollout/last-good/prepare-engine.ts';
import { trialDisk } from '../../../agent/rollout/trial-disk.ts';
import { model, newConf, parse, setConfigVersion, setValue } from '../../../agent/core/conf/index.ts';
import { nodeLayout } from '../../../agent/os/layout.ts';
import { localConf } from '../../../agent/os/local-conf.ts';
import { couldBothHaveQuorum } from '../../../agent/core/conf/two-quorums.ts';
import { instantAt } from './instants.ts';
import { preferEngine } from '../../../agent/os/engine-preference.ts';

const conf = (version: number, names = ['pve1', 'pve2', 'pve3'], votes = 1): string =>
  setConfigVersion(
    newConf({
      clusterName: 'prod',
      transport: 'udpu',
      secauth: 'off',
      nodes: names.map((name, index) => ({
        nodeId: index + 1,
        name,
        votes,
        addresses: [{ link: 0, address: `127.0.0.${index + 1}` }],
      })),
    }),
    version,
  );
const V4 = conf(4);
const V5 = conf(5);
/** A running engine loads this file, but uses its old window until it is restarted. */
const waiting = (version: number): string => setValue(conf(version), 'totem', 'window_size', '90');
const NOTHING: ConfRecord = { proven: [], refused: null, starts: null };
const engine = 'totem' as const;
const worked = { ...NOTHING, proven: [{ text: V4, engine, started: true }] };
const fault = { kind: 'cannot-start', reason: 'no', line: null } as const;

describe('a corosync.conf that cannot work on this node', () => {
  test('gives way to the last one that did', () => {
    assert.equal(chooseConf(V5, [{ text: V4, fault: null }]), V4);
  });
  test('stays where the older one cannot work either', () => {
    assert.equal(chooseConf(V5, [{ text: V4, fault }]), null);
  });
  test('stays where nodes that run it could have quorum beside those that roll back', () => {
    const three = conf(4);
    const six = conf(5, ['pve1', 'pve2', 'pve3', 'pve4', 'pve5', 'pve6']);
    assert.equal(chooseConf(six, [{ text: three, fault: null }]), null);
  });
  test('is one with which the engine ended three times in a row', () => {
    assert.equal(faultOfStarts({ ...worked, starts: { text: V5, count: 2 } }, V5), null);
    assert.equal(faultOfStarts({ ...worked, starts: { text: V5, count: 3 } }, V5)?.kind, 'ended');
    assert.equal(faultOfStarts({ ...worked, starts: { text: V4, count: 3 } }, V4), null, 'it has worked before');
  });
});

describe('a corosync.conf that brings no ring', () => {
  const long = patienceMs(3);
  test('is given up after its time', () => {
    assert.equal(givesUp(worked, V5, { withoutQuorumMs: long - 1, others: 0 }), null);
    assert.equal(givesUp(worked, V5, { withoutQuorumMs: long, others: 0 })?.kind, 'alone');
    assert.equal(givesUp(worked, V5, { withoutQuorumMs: long, others: 1 })?.kind, 'no-quorum');
  });
  test('stays where the engine has started with it before: the others are off', () => {
    assert.equal(givesUp(worked, V4, { withoutQuorumMs: 1e9, others: 0 }), null);
  });
  test('stays where it had quorum before: a part of the cluster is cut off', () => {
    const cutOff = { withoutQuorumMs: 1e9, others: 0 };
    const givesUpAfterStart = (text: string): boolean => {
      const loaded = prove(worked, { text, engine, started: false });
      assert.equal(givesUp(loaded, text, cutOff), null);
      return givesUp({ ...loaded, starts: { text, count: 0 } }, text, cutOff) !== null;
    };
    assert.equal(givesUpAfterStart(V5), false, 'all of it was in effect');
    assert.equal(givesUpAfterStart(waiting(5)), true, 'the new window was never in effect');
  });
  test('is taken again from nodes that run it, if this node was alone with it', () => {
    const refused = { text: V5, version: 5, reason: 'no', line: null, sinceMs: 0 };
    const gaveUp = (kind: 'alone' | 'no-quorum'): ConfRecord => ({ ...worked, refused: { ...refused, kind } });
    assert.equal(whyNotAgain(gaveUp('alone'), V5, true, instantAt(0)), null);
    assert.notEqual(whyNotAgain(gaveUp('alone'), V5, false, instantAt(0)), null);
    assert.notEqual(whyNotAgain(gaveUp('no-quorum'), V5, true, instantAt(0)), null);
  });
  test('is tried once more a minute later, if the cluster had confirmed it', () => {
    const confirmed = prove(worked, { text: V5, engine, started: true });
    const fault = { kind: 'alone', reason: 'no', line: null } as const;
    const first = giveUp(confirmed, V5, fault, instantAt(0));
    assert.notEqual(whyNotAgain(first, V5, false, instantAt(59_000)), null);
    assert.equal(whyNotAgain(first, V5, false, instantAt(60_000)), null);
    const second = giveUp({ ...first, refused: null }, V5, fault, instantAt(60_000));
    assert.notEqual(whyNotAgain(second, V5, false, instantAt(1e9)), null);
  });
});

describe('what a node remembers', () => {
  test('the newest file with which it had quorum, and the newest before it whose settings were all in effect', () => {
    const texts = ({ proven }: ConfRecord): string[] => proven.map(({ text }) => text);
    const loaded = prove(worked, { text: waiting(5), engine, started: false });
    assert.deepEqual(texts(loaded), [waiting(5), V4]);
    const again = prove(loaded, { text: waiting(6), engine, started: false });
    assert.deepEqual(texts(again), [waiting(6), V4]);
    const restarted = prove(again, { text: waiting(6), engine, started: true });
    assert.deepEqual(texts(prove(restarted, { text: waiting(7), engine, started: false })), [waiting(7), waiting(6)]);
  });
  test('a refused file until a newer one works', () => {
    const record = { ...worked, refused: { text: V5, version: 5, ...fault, sinceMs: 0 } };
    assert.notEqual(prove(record, { text: V4, engine, started: true }).refused, null);
    assert.equal(prove(record, { text: conf(6), engine, started: false }).refused, null);
  });
});

test('two versions can both have quorum exactly where two groups without a common node exist', async () => {
  const votes = fc.array(fc.integer({ min: 0, max: 3 }), { minLength: 1, maxLength: 6 });
  await fc.assert(
    fc.property(votes, votes, (old, present) => {
      const text = (all: readonly number[]): string =>
        `nodelist {\n${all.map((one, index) => `node {\nnodeid: ${index + 1}\nquorum_votes: ${one}\n}`).join('\n')}\n}\n`;
      const sum = (all: readonly number[], group: number, taken: 0 | 1): number =>
        all.reduce((total, one, index) => total + (((group >> index) & 1) === taken ? one : 0), 0);
      const needed = (all: readonly number[]): number => Math.floor(all.reduce((a, b) => a + b, 0) / 2) + 1;
      const groups = Array.from({ length: 64 }, (_, group) => group);
      const expected = groups.some((g) => sum(old, g, 1) >= needed(old) && sum(present, g, 0) >= needed(present));
      const found = couldBothHaveQuorum(model(parse(text(old))), model(parse(text(present))));
      assert.equal(found, expected);
    }),
    { numRuns: 500 },
  );
});

describe('before the engine starts', () => {
  let root = '';
  afterEach(() => rmSync(root, { recursive: true, force: true }));
  const node = () => {
    root = mkdtempSync(join(tmpdir(), 'ringmaster-conf-'));
    const layout = nodeLayout({ RINGMASTER_ROOT: root, RINGMASTER_HOSTNAME: 'pve1' });
    const said: string[] = [];
    const start = (): Promise<boolean> =>
      prepareEngine(layout, (severity, words) => void said.push(`${severity}: ${words}`));
    return { layout, said, start, file: localConf(layout) };
  };

  test('a file with an address that this node does not have is set aside, with the reason and the line', async () => {
    const { layout, said, start, file } = node();
    writeConfRecord(layout, worked);
    const bad = V5.replace('127.0.0.1', '192.0.2.1');
    file.replace(bad);
    await start();
    assert.equal(file.read(), V4);
    const { refused } = readConfRecord(layout);
    assert.equal(refused?.text, bad);
    assert.equal(refused.version, 5);
    assert.match(bad.split('\n')[(refused.line ?? 0) - 1] ?? '', /192\.0\.2\.1/);
    assert.match(said.join(), /starts with version 4.*Version 5 cannot be used: .*192\.0\.2\.1/);
  });

  test('a member whose file is gone gets the last good one, and a node in no cluster gets none', async () => {
    const { layout, start, file } = node();
    await start();
    assert.equal(file.read(), null);
    writeConfRecord(layout, worked);
    await start();
    assert.equal(file.read(), V4);
  });

  test('a confirmed file stays, although the node stopped before it could delete the trial', async () => {
    const { layout, start, file } = node();
    const change = { kind: 'conf', fromVersion: 4, version: 5, before: V4, after: V5, method: 'reload', sentences: [] };
    const trial = { id: 'r', deadlineWallMs: 1, confirming: true, loaded: true, undone: false } as const;
    trialDisk(layout).writeTrial({ ...trial, change: { ...change, kind: 'conf', method: 'reload' } });
    writeConfRecord(layout, prove(worked, { text: V5, engine, started: true }));
    file.replace(V5);
    await start();
    assert.equal(file.read(), V5);
    writeConfRecord(layout, worked);
    await start();
    assert.equal(file.read(), V4, 'nobody has confirmed it');
  });

  test('Corosync gets the folder of its log again, which a confirmed file names', async () => {
    const { layout, start, file } = node();
    const text = setValue(V5, 'logging', 'logfile', '/var/log/corosync/corosync.log');
    preferEngine(layout, 'corosync');
    writeConfRecord(layout, prove(NOTHING, { text, engine: 'corosync', started: true }));
    file.replace(text);
    await start();
    assert.ok(existsSync(join(root, 'var/log/corosync')));
  });

  test('a confirmed file stays where its address is not there yet', async () => {
    const { layout, start, file } = node();
    const moved = V5.replace('127.0.0.1', '192.0.2.1');
    writeConfRecord(layout, prove(worked, { text: moved, engine, started: true }));
    file.replace(moved);
    await start();
    assert.equal(file.read(), moved);
  });

  test('a file that works is left alone', async () => {
    const { layout, start, file } = node();
    writeConfRecord(layout, worked);
    const longer = setValue(V5, 'totem', 'token', '4000');
    file.replace(longer);
    await start();
    assert.equal(file.read(), longer);
    assert.equal(readConfRecord(layout).refused, null);
  });
});
