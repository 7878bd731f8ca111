/** A trial on an adopted cluster: when a node rolls back, what is said afterwards, what the history knows, and HA. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { newConf, setConfigVersion, setValue } from '../../../agent/core/conf/index.ts';
import { isFinished } from '../../../agent/core/health/observation/trial-state.ts';
import { fencingOfPacemaker } from '../../../electron/host/drivers/pacemaker/fencing.ts';
import type { HostReading } from '../../../electron/host/read-host/host-reading.ts';
import { AdoptedHistory } from '../../../electron/host/task-log/adopted-history.ts';
import { NODE_SHELL, TIMER_SERVICE_SHELL } from '../../../electron/host/node-scripts/scripts.ts';
import { noteEnded } from '../../../electron/host/drivers/adopted/note-ended.ts';
import { fileState } from '../../../electron/host/drivers/adopted/trial/file-state.ts';
import { graceS } from '../../../electron/host/drivers/adopted/trial/timer-settings.ts';
import { offeredForm } from '../../../renderer/features/hosts/host-form.ts';
import { observe, pacemaker, recorded } from './recorded-cluster.ts';

const conf = (count: number): string =>
  newConf({
    clusterName: 'virt',
    transport: 'knet',
    secauth: 'on',
    nodes: Array.from({ length: count }, (_, index) => {
      return {
        name: `n${index + 1}`,
        nodeId: index + 1,
        votes: 1,
        addresses: [{ link: 0, address: `10.0.0.${index + 1}` }],
      };
    }),
  });
const before = conf(3);
const after = setConfigVersion(setValue(before, 'totem', 'token', '9000'), 2);

/** Runs a function of the node's script in the shell that Debian has as sh. */
const sh = (name: string, ...args: readonly string[]): string =>
  execFileSync(
    'sh',
    [
      '-c',
      `${NODE_SHELL}${TIMER_SERVICE_SHELL}\nsays() { if "$@"; then echo yes; else echo no; fi; }\n${name} "$@"`,
      'sh',
      ...args,
    ],
    { encoding: 'utf8' },
  ).trim();

const factsWith = (text: string, trial = ''): HostReading =>
  observe({
    conf: text,
    running: 'corosync\n',
    cmap: recorded('knet.cmap').replace('payroll', 'virt'),
    trial,
    quorum: recorded('knet.quorum-s'),
  });

describe('a node on trial', () => {
  test('waits while its ring is whole and the time is not over', () => {
    assert.equal(sh('ring_lacks', 'yes 1 2 3', 'yes 1 2 3'), '');
    assert.equal(sh('verdict', '100', '130', '', '0', '12'), '');
  });
  test('lets a ring form, and rolls back when that takes too long', () => {
    assert.equal(sh('verdict', '100', '130', 'The quorum is lost.', '89', '12'), '');
    assert.equal(sh('verdict', '101', '130', 'The quorum is lost.', '89', '12'), 'The quorum is lost.');
  });
  test('rolls back when nobody has confirmed it in time', () => {
    assert.equal(sh('verdict', '130', '130', '', '0', '12'), 'Nobody confirmed it in time.');
  });
  for (const [what, now, words] of [
    ['without quorum', 'no 1', 'Quorum was lost.'],
    ['that has lost a node', 'yes 1 3', 'Node 2 left the membership.'],
    ['of which Corosync tells nothing', '', 'Corosync is not responding.'],
    ['with a node more', 'yes 1 2 3 10', ''],
  ] as const) {
    test(`sees a ring ${what}`, () => assert.equal(sh('ring_lacks', 'yes 1 2 3', now), words));
  }
  test('is not asked for a quorum that a joining node brings', () => {
    assert.equal(sh('ring_lacks', 'yes 1', 'no 1', 'yes'), '');
  });
  test('is not asked for a quorum that was missing before: of two nodes one was taken out, and the file brings it', () => {
    assert.equal(sh('ring_lacks', 'no 1', 'no 1'), '');
  });
  test('gives a ring the time that Corosync needs, and is back within 40 s with nine nodes', () => {
    const three = graceS(conf(3), conf(3));
    const nine = graceS(conf(9), conf(9));
    assert.ok(three > 4 && nine > 8, `${three} ${nine}`);
    // The wait, a restart, and the ring that forms then (7.5 s, measured).
    assert.ok(nine + 8 + 7.5 < 40, String(nine));
  });
});

describe('after a trial', () => {
  test('its files and its unit go when an app has read how it ended, and by themselves when none does', () => {
    const mayGo = (...times: readonly string[]): string => sh('says traces_may_go', ...times);
    assert.equal(mayGo('105', '100', '', '120'), 'no');
    assert.equal(mayGo('105', '100', '101', '120'), 'no');
    assert.equal(mayGo('109', '100', '101', '120'), 'yes');
    assert.equal(mayGo('220', '100', '', '120'), 'yes');
  });
  test('what is said is what the nodes have', () => {
    const nodes = [
      { name: 'n1', facts: factsWith(before) },
      { name: 'n2', facts: factsWith(after) },
      { name: 'n3', facts: null },
    ];
    assert.equal(
      fileState(nodes, { before, after }),
      'n1 has the old file again. n2 still has the new file. n3 is unreachable.',
    );
  });
  test('a rollback that waits for /etc/pve is not finished', () => {
    for (const name of ['restore.sh', 'firewall.sh']) {
      const script = readFileSync(new URL(`../../../electron/host/node-scripts/${name}`, import.meta.url), 'utf8');
      const [, outcome = ''] = /echo '(.+)' > "\$dir\/outcome"/.exec(script) ?? assert.fail(`${name} writes no state`);
      assert.equal(isFinished({ outcome }), false, name);
    }
  });
  test('nodes are listed by name, whichever of them reports on the cluster', () => {
    const nodes = ['n3', 'n10', 'n1'].map((name) => ({ name, facts: factsWith(before) }));
    assert.equal(fileState(nodes, { before, after }), 'n1, n3 and n10 have the old file again.');
  });
  test('an app that ended in the middle of it learns from a node how it ended', () => {
    const folder = mkdtempSync(join(tmpdir(), 'ringmaster-history-'));
    const what = { id: 'aaaaaaaa-1', author: 'a', leader: 'b', startedMs: 1, fromVersion: 1, version: 2 };
    const meta = { ...what, method: 'reload' as const, changes: [], confirmWithinMs: 60_000 };
    new AdoptedHistory(folder, assert.fail).begin('virt', { ...meta, before, after });
    const later = new AdoptedHistory(folder, assert.fail);
    const json = JSON.stringify({ ...meta, nodes: [1], disarmed: false });
    const told = `${json}\n100\nconfirm\nreverted\nwhy The quorum is lost.\nThe quorum is lost. The old file is back.\n`;
    assert.match(noteEnded(later, 'n1', factsWith(before, told), 2) ?? '', /old file is back/);
    assert.equal(noteEnded(later, 'n1', factsWith(before, told), 3), null);
    assert.deepEqual(
      new AdoptedHistory(folder, assert.fail).of('virt').map(({ outcome, by }) => [outcome, by]),
      [['reverted', 'n1']],
    );
    assert.equal(later.of('virt')[0]?.incomplete, undefined);
    noteEnded(later, 'n2', factsWith(after, `${told}incomplete corosync.conf was edited.\n`), 4);
    assert.equal(new AdoptedHistory(folder, assert.fail).of('virt')[0]?.incomplete, 'n2: corosync.conf was edited.');
  });
});

describe('high availability', () => {
  const fencingWith = (properties: Record<string, string>, more = {}) =>
    fencingOfPacemaker(observe({ ...pacemaker({ properties }), ...more }).observation);
  test('that nobody uses, or that is in maintenance mode, is not mentioned', () => {
    assert.equal(fencingWith({}, { monitor: '<pacemaker-result/>' }), null);
    assert.equal(fencingWith({ 'maintenance-mode': 'true' }), null);
  });
  test('is unknown while Pacemaker does not answer, also with a CIB on the disk', () => {
    for (const more of [{ monitor: { kind: 'late' } }, { cib: '<cib><configuration/></cib>' }])
      assert.throws(() => fencingWith({}, more), /Pacemaker is not responding/);
  });
  test('of Pacemaker is restored to exactly what it was', () => {
    assert.deepEqual(fencingWith({})?.disarm, { by: 'pacemaker', before: '' });
    // Pacemaker 3.0.2 has renamed the options.
    assert.match(fencingWith({ 'fencing-enabled': 'false' })?.sentence ?? '', /will stop it if quorum is lost/);
    assert.match(fencingWith({ 'stonith-enabled': 'maybe' })?.sentence ?? '', /it fences/);
    const off = fencingWith({ 'maintenance-mode': 'false', 'stonith-enabled': 'false' });
    assert.deepEqual(off?.disarm, { by: 'pacemaker', before: 'false' });
    assert.match(off?.sentence ?? '', /will stop it if quorum is lost/);
  });
});

test('a node that is offered is logged in to as the one that knows of it', () => {
  const from = {
    name: 'n1',
    address: '10.0.0.1',
    port: 2222,
    user: 'admin',
    identityFile: '/keys/cluster',
    jump: 'gate',
  };
  assert.deepEqual(offeredForm({ address: '10.0.0.2' }, from), {
    // The host has no typed name, so the name of its node counts.
    name: '',
    address: '10.0.0.2',
    port: '2222',
    user: 'admin',
    identityFile: '/keys/cluster',
    jump: 'gate',
  });
});
