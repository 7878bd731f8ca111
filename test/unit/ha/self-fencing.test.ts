/** Tests which changes are refused beside a watchdog. The rules come from the source of sbd 1.5.2; no test runs it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  addNode,
  deviceOf,
  fitVotes,
  model,
  parse,
  removeNode,
  setNodeKey,
  setValue,
  withDevice,
} from '../../../agent/core/conf/index.ts';
import { rollbackCauseIn } from '../../../agent/core/health/older-findings.ts';
import { whyNoNewcomer } from '../../../agent/core/pacemaker/fencing/newcomer.ts';
import { restartRisk, type Ring } from '../../../agent/core/conf/watchdogs/quorum-risk.ts';
import { secondsOf } from '../../../agent/core/conf/watchdogs/pacemaker-values.ts';
import { readSbd, type Sbd } from '../../../agent/core/pacemaker/fencing/sbd.ts';
import { judgeSelfFencing, whyNotBeside } from '../../../agent/core/conf/watchdogs/self-fencing.ts';
import { fencingTimes } from '../../../agent/core/conf/watchdogs/times.ts';
import type { Result } from '../../../agent/core/result.ts';
import { nodeId } from '../../../agent/core/totem/ids.ts';
import { withSbd } from '../../../electron/host/drivers/adopted/fencing.ts';
import { fencingOfPacemaker } from '../../../electron/host/drivers/pacemaker/fencing.ts';
import { observe, pacemaker } from '../adopted/recorded-cluster.ts';
import { confOf, sbd } from './sbd-cluster.ts';

const ONE = confOf(1);
const TWO = confOf(2);
const THREE = confOf(3);
const WITH_QDEVICE = withDevice(TWO, '10.0.0.9');
const LONG = sbd({ timeoutS: 35 });

const must = (made: Result<string, string>): string => (made.ok ? made.value : assert.fail(made.error));
const joined = (conf: string, id: number): string =>
  fitVotes(
    must(addNode(conf, { nodeId: id, name: `pve${id}`, votes: 1, addresses: [{ link: 0, address: `10.0.0.${id}` }] })),
  );
const without = (conf: string, id: number): string => fitVotes(must(removeNode(conf, id)));
const totem = (conf: string, key: string, value: string): string => setValue(conf, 'totem', key, value);

function ringOf(conf: string, away: readonly number[] = []): Ring {
  const members = model(parse(conf)).nodelist.map(({ name, nodeId: id, votes }) => ({
    nodeId: nodeId(id ?? 0),
    name,
    votes,
    addresses: [],
    local: id === 1,
    state: away.includes(id ?? 0) ? ('absent' as const) : ('member' as const),
  }));
  const totalVotes = members.length - away.length + (deviceOf(conf)?.votes ?? 0);
  return { members, quorum: { quorate: true, expectedVotes: 0, totalVotes, quorum: 0, flags: [] } };
}

function said(
  before: string,
  after: string,
  own: Sbd | null,
  { away = [] as number[], restarts = false } = {},
): string {
  const nodes = [
    { node: 'pve1', sbd: own && { ...own, timeoutS: 90 } },
    { node: 'pve2', sbd: own },
  ];
  const { refusal, warnings } = judgeSelfFencing(
    ringOf(before, away),
    { before, after, restarts },
    { keeper: 'agent', nodes },
  );
  return refusal ?? (warnings.length > 0 ? `warning: ${warnings.join()}` : 'safe');
}

void test('the times for a QDevice are those of crmsh, also while it rests', () => {
  assert.deepEqual(fencingTimes({ conf: WITH_QDEVICE }), {
    ringS: 7,
    qdeviceS: 30,
    leastS: 35,
    watchdogS: 35,
    waitS: 70,
    giveUpS: 91,
  });
  assert.equal(fencingTimes({ conf: joined(WITH_QDEVICE, 3) }).watchdogS, 35);
  const slow = setValue(WITH_QDEVICE, 'quorum.device', 'sync_timeout', '50000');
  assert.deepEqual(
    [slow, joined(slow, 3)].map((conf) => fencingTimes({ conf }).watchdogS),
    [55, 55],
  );
  assert.equal(fencingTimes({ conf: THREE, waitS: 300 }).waitS, 300);
});

void test('a QDevice is refused until the shortest watchdog outlasts it', () => {
  assert.match(said(TWO, WITH_QDEVICE, sbd()), /^All nodes would reset themselves.*\(30 s\).*pve2 \(5 s\)/);
  assert.match(said(TWO, WITH_QDEVICE, sbd({ timeoutS: 29 })), /^All nodes/);
  assert.match(said(TWO, WITH_QDEVICE, sbd({ runs: false })), /^All nodes/, 'it starts with the next Corosync');
  assert.match(said(WITH_QDEVICE, WITH_QDEVICE, sbd({ runs: false }), { restarts: true }), /^All nodes/);
  assert.match(said(TWO, WITH_QDEVICE, { ...LONG, isStale: true }), /changed after sbd started/);
  for (const own of [null, sbd({ timeoutS: 30 }), sbd({ hasDisk: true }), sbd({ runs: false, isEnabled: false })])
    assert.equal(said(TWO, WITH_QDEVICE, own), 'safe');
  assert.equal(said(WITH_QDEVICE, TWO, LONG), 'safe');
  assert.match(
    said(WITH_QDEVICE, TWO, LONG, { away: [2] }),
    /may cause a loss of quorum: 2 votes are needed for quorum, but only 1 is/,
  );
});

void test('a join and a removal may wake the QDevice', () => {
  const resting = joined(WITH_QDEVICE, 3);
  for (const after of [joined(resting, 4), without(resting, 3)]) {
    assert.match(said(resting, after, sbd({ timeoutS: 14 })), /^All nodes would reset themselves/);
    assert.equal(said(resting, after, LONG), 'safe');
  }
});

void test('the nodes that stay need a majority', () => {
  assert.match(said(ONE, TWO, LONG), /may cause a loss of quorum/);
  assert.equal(said(TWO, THREE, LONG), 'safe');
  assert.match(said(THREE, confOf(4), LONG, { away: [3] }), /3 votes are needed for quorum, but only 2 are/);
  assert.equal(said(THREE, TWO, LONG), 'safe');
  assert.equal(said(THREE, TWO, LONG, { away: [3] }), 'safe');
  assert.match(said(setValue(TWO, 'quorum', 'two_node', '1'), ONE, LONG), /may cause a loss of quorum/);
  assert.equal(said(WITH_QDEVICE, without(WITH_QDEVICE, 2), LONG), 'safe');
  assert.equal(restartRisk(ringOf(THREE), THREE, 1), null);
  assert.equal(restartRisk(ringOf(WITH_QDEVICE), WITH_QDEVICE, 1), null);
  assert.match(restartRisk(ringOf(THREE, [3]), THREE, 1) ?? '', /2 votes are needed/);
});

void test('a trial that may cost the quorum is refused, and a harmless one is not', () => {
  const linked = [1, 2, 3].reduce((text, id) => must(setNodeKey(text, id, 'ring1_addr', `10.1.0.${id}`)), THREE);
  const risky = [
    THREE.replace('10.0.0.2', '10.0.0.22'),
    totem(THREE, 'crypto_cipher', 'aes256'),
    totem(THREE, 'token', '100'),
  ];
  for (const after of risky) {
    assert.match(said(THREE, after, LONG), /may cause a loss of quorum.*cannot be disarmed/);
    assert.equal(said(THREE, after, sbd({ hasDisk: true })), 'safe');
  }
  assert.match(said(THREE, THREE, LONG, { restarts: true }), /Corosync restarts/);
  assert.match(said(linked, THREE, LONG), /the address of \S+ on link 1 is removed/);
  for (const after of [linked, `${THREE}logging {\n  debug: on\n}\n`, totem(THREE, 'config_version', '9')])
    assert.equal(said(THREE, after, sbd()), 'safe');
});

void test('sbd tolerates a longer token, because it feeds the watchdog while the cluster stalls', () => {
  assert.equal(said(THREE, totem(THREE, 'token', '10000'), LONG), 'safe');
  assert.equal(said(THREE, totem(THREE, 'token', '20000'), LONG), 'safe');
  assert.equal(said(THREE, totem(THREE, 'consensus', '40000'), LONG), 'safe');
  assert.equal(said(THREE, confOf(4), sbd()), 'safe');
});

void test('the settings of sbd are read as sbd reads them', () => {
  // The lines of /etc/default/sbd in Debian's sbd 1.5.2-1 that matter here.
  const debian = 'sbd-runs\nsbd-enabled\nsbd-file\nSBD_PACEMAKER=yes\nSBD_WATCHDOG_TIMEOUT=5\nSBD_OPTS=\n';
  assert.equal(readSbd(''), null);
  assert.deepEqual(readSbd(debian), sbd());
  assert.deepEqual(readSbd(`${debian} SBD_WATCHDOG_TIMEOUT="1min"\nSBD_DEVICE=""`), sbd({ timeoutS: 60 }));
  assert.deepEqual(readSbd(`${debian}SBD_OPTS="-v -1 20"`), sbd({ timeoutS: 20, hasTimeoutOption: true }));
  assert.deepEqual(readSbd(`${debian}SBD_DEVICE=/dev/sdb\nsbd-stale`), sbd({ hasDisk: true, isStale: true }));
  assert.deepEqual(['70', '70s', '7500ms', '-1', 'x', ''].map(secondsOf), [70, 70, 7, -1, null, null]);
});

void test('on an adopted cluster sbd is never offered for disarming, and a new node needs it', () => {
  for (const mode of ['', 'true']) {
    const fencing = fencingOfPacemaker(observe(pacemaker({ properties: { 'maintenance-mode': mode } })).observation);
    const armed = withSbd(fencing, [{ node: 'a', sbd: sbd() }]);
    assert.deepEqual([armed?.canDisarm, armed?.disarm], [false, null]);
    assert.equal(withSbd(fencing, [{ node: 'a', sbd: sbd({ hasDisk: true }) }]), fencing);
  }
  const idle = sbd({ runs: false });
  const unfit = (own: Sbd | null, conf: string, waitS: number) =>
    whyNoNewcomer({ name: 'n', sbd: own, startsPacemaker: true }, { keeper: 'administrator', conf, waitS });
  assert.equal(unfit(null, THREE, 0), null);
  assert.equal(unfit(idle, THREE, 10), null);
  for (const waitS of [10, -1]) assert.match(unfit(null, THREE, waitS) ?? '', /would exit on n without sbd/);
  assert.match(unfit({ ...idle, timeoutS: 15 }, THREE, 10) ?? '', /waits only 10 s/);
  assert.match(unfit(idle, WITH_QDEVICE, 70) ?? '', /Set it to 35/);
  assert.match(unfit(idle, WITH_QDEVICE, 28) ?? '', /same value as on the other nodes, once theirs is long enough/);
});

void test('on our own cluster a new node needs sbd only if Pacemaker would start there', () => {
  const unfit = (own: Sbd | null, startsPacemaker: boolean, conf = THREE) =>
    whyNoNewcomer({ name: 'n', sbd: own, startsPacemaker }, { keeper: 'agent', conf, waitS: 28 });
  assert.equal(unfit(null, false), null);
  assert.equal(unfit(sbd({ runs: false, timeoutS: 14 }), true), null);
  assert.match(
    unfit(sbd({ runs: false, isEnabled: false }), true) ?? '',
    /disable --now pacemaker.*Joining the cluster sets up sbd/,
  );
  assert.match(unfit(sbd({ runs: false }), false, WITH_QDEVICE) ?? '', /Set it to 35/);
});

void test('only an armed sbd refuses a change, and its refusal is recognised in an older record', () => {
  const isRefusedForSbd = (reason: string): boolean => rollbackCauseIn({ reason }).code === 'sbd';
  assert.ok(isRefusedForSbd(`pve2: ${whyNotBeside(sbd(), 'A new key may cause a loss of quorum.')}`));
  assert.ok(!isRefusedForSbd('pve2: the new key in the tree is damaged'));
  for (const own of [null, sbd({ runs: false }), sbd({ hasDisk: true })]) assert.equal(whyNotBeside(own, ''), null);
});
