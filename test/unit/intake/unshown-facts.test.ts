/** Each class of claims for which a paste may lack the facts, with its siblings. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { recognizeText } from '../../../agent/core/intake/recognize.ts';
import { assessText } from './assess-text.ts';

const tell = (text: string): string => {
  const { headline, notes, sentences } = assessText(text);
  return [headline, ...sentences, notes].join('\n');
};

const toStatus = (rest: string, time = ''): string =>
  `Current DC: n1 (version 2.1.8) - partition with quorum\n${time && `Last updated: Mon Jan  4 ${time} 2027\n`}${rest}`;
const BOTH = 'Online: [ n1 n2 ]\n';
const UNCLEAN = 'Node n2: UNCLEAN (offline)\nOnline: [ n1 ]\nvip (ocf:heartbeat:IPaddr2): Started n2 (UNCLEAN)\n';
const HEALTHY = toStatus(`${BOTH}vip (ocf:heartbeat:IPaddr2): Started n1\n`);

test('the tolerance follows from the votes if the members are not listed', () => {
  const toVotes = (expected: number, total: number, needed: number): string =>
    `Expected votes: ${expected}\nTotal votes: ${total}\nQuorum: ${needed}\nFlags: Quorate\n`;
  for (const text of [toVotes(5, 4, 3), toVotes(9, 7, 5), `Nodes: 5\nNode ID: 2\n${toVotes(6, 5, 4)}`]) {
    assert.doesNotMatch(tell(text), /one (?:more )?failure|Quorum is lost|drop out/i);
    assert.match(tell(text), /Quorum needs \d of the \d votes/);
  }
  assert.match(tell(toVotes(5, 3, 3)), /one more failure/);
  assert.doesNotMatch(tell("db_start_0 on n1 'error' (1): call=4, exec=0ms\n"), /state of the node/);
});

test('an output that a later one supersedes gives no advice to confirm a fencing', () => {
  assert.match(tell(toStatus(UNCLEAN)), /power off n2/);
  for (const text of [
    toStatus(UNCLEAN) + toStatus('Online: [ n1 ]\n'),
    toStatus(UNCLEAN, '10:00:00') + toStatus('', '10:00:40'),
    toStatus(BOTH, '10:01:00') + toStatus(UNCLEAN, '10:00:00'),
  ]) {
    assert.doesNotMatch(tell(text), /power off|confirm/i, text);
    assert.match(tell(text), /may be over: n2 is unclean[^]*only the last one is used/, text);
  }
  assert.match(tell(HEALTHY.replace('Started', 'FAILED') + HEALTHY), /^An earlier output/);
});

test('an output is not attributed to a node that it does not name', () => {
  for (const first of ['Online: [ n2 n1 ]\n', toStatus('Online: [ n1 n2 ]\n').replace('DC: n1', 'DC: n2')])
    assert.doesNotMatch(
      tell(`${first}root@n1:~# crm_mon -1\n${toStatus(UNCLEAN)}`),
      /outputs? of n2|output from it|start the cluster services/,
    );
});

test('trouble is not both current and over', () => {
  const links = 'root@n1:~# corosync-cfgtool -s\nLocal node ID 1, transport knet\nLINK ID 0 udp\naddr = 10.0.0.1\n';
  const toUnit = (ago: string): string =>
    `root@n1:~# systemctl status corosync\ncorosync.service - Corosync\nActive: failed (Result: timeout); ${ago} ago\n`;
  const toOffline = (names: string): string => toStatus(`Online: [ n1 ]\nOFFLINE: [ ${names} ]\n`);
  const cut = `${links}status:\nnodeid: 2: disconnected\n${links}`;
  for (const text of [cut, toUnit('1s') + toUnit('9s'), toOffline('n2') + toOffline('n2 n3')])
    assert.doesNotMatch(tell(text), /may be over/, text);
  assert.match(tell(cut), /links of n1 are taken from an earlier output/);
});

test('the errors in log lines beside a status are quoted with their unit', () => {
  for (const [line, unit] of [
    ['pacemaker-schedulerd[7]: error: No fencing is possible', 'pacemaker'],
    ['Jan 04 10:00:00 n1 pacemaker-fenced [7] (log_action) warning: The agent has timed out', 'pacemaker'],
    ['2027-01-04T10:00:00+01:00 n2 pgsql(db)[7]: ERROR: The data is old', 'pacemaker'],
    ['Jan 04 10:00:00 pve pmxcfs[7]: [dcdb] crit: cpg_join failed: 14', 'pve-cluster'],
    ['Jan 04 10:00:00 [7] n1 corosync warning [TOTEM ] A processor is slow', 'corosync'],
    ['[MAIN ] parse error in config: no nodelist', 'corosync'],
    ['watchdog-mux[7]: client watchdog expired', 'watchdog-mux'],
  ] as const) {
    assert.deepEqual(assessText(`${HEALTHY}\nThe log has:\n${line}\n`).quotes, [line]);
    assert.ok(tell(`${line}\n${HEALTHY}`).includes(`"journalctl -u ${unit}"`), line);
    assert.notEqual(recognizeText(line).kind, 'status');
  }
  assert.deepEqual(assessText(`${HEALTHY}crmd[7]: notice: Transition 4 (Failed=0)\n`).faults, []);
});

test('the exit status of a unit is named, and a second Corosync is not called stopped', () => {
  const toUnit = (unit: string, status: string): string =>
    `root@n1:~# systemctl status ${unit}\n${unit}.service - A\nActive: failed (Result: exit-code)\nMain PID: 7 (code=exited, status=${status})\n`;
  assert.match(tell(toUnit('corosync', '8')), /status 8, which means that corosync\.conf/);
  assert.match(tell(toUnit('corosync', '18')), /^The service corosync [^]*already running[^]*-u corosync"/);
  assert.match(tell(toUnit('pve-ha-crm', '255/EXCEPTION')), /status 255\.[^]*-u pve-ha-crm"/);
});

test('a failed resource has its own finding, and nobody waits for failed fence devices', () => {
  const device = 'ipmi (stonith:fence_ipmilan): FAILED n1\n';
  const clone = 'Clone Set: kv-clone [kv]:\n  kv (ocf:a:kv): Started n2 (UNCLEAN)\n  kv (ocf:a:kv): FAILED n1\n';
  for (const rest of [clone, device + clone, `${device}kv (ocf:a:kv): FAILED n1\n`]) {
    const own = assessText(toStatus(UNCLEAN + rest)).faults.find(({ printed = [] }) =>
      printed.some(({ text }) => text.endsWith('kv): FAILED n1')),
    );
    assert.deepEqual(own?.subjects, ['kv'], rest);
  }
  assert.doesNotMatch(tell(toStatus(UNCLEAN + device)), /Wait for the fencing/);
  assert.match(tell(toStatus(`${UNCLEAN + device}pdu (stonith:fence_apc): Started n1\n`)), /Wait for the fencing/);
});

test('the headline says a state once, and the advice stops no service on a guess', () => {
  const unpromoted = toStatus(`${BOTH}Clone Set: db-clone [db] (promotable):\n  Unpromoted: [ n1 n2 ]\n`);
  assert.equal(assessText(unpromoted).headline, 'Pacemaker has not promoted db.');
  assert.doesNotMatch(tell(unpromoted), /restart|Stopped/);
  const { headline } = assessText(toStatus(`${BOTH}vip (ocf:a:b): FAILED n1 (blocked)\n`));
  assert.equal(headline.match(/has failed/g)?.length, 1);
});

test('HA resources without a master are named, unless lines are missing', () => {
  const service = 'service ct:7 (p1, queued)\n';
  for (const between of ['', 'lrm p1 (idle, Mon Jan  4 10:00:00 2027)\n'])
    assert.match(assessText(`quorum OK\n${between}${service}`).headline, /no HA master/);
  for (const text of [service, `quorum OK\n[...]\n${service}`]) assert.doesNotMatch(tell(text), /no HA master/);
});

test('a failure that is quoted above a shortened status is not an earlier state', () => {
  const failure = "db_start_0 on n1 'error' (1): call=4, exec=0ms\n";
  for (const status of [HEALTHY, toStatus(BOTH), toStatus(BOTH, '10:00:00')])
    assert.doesNotMatch(tell(`${failure}\nThis is my status:\n${status}`), /earlier|several states/, status);
  assert.match(tell(`${failure}\nThis is my status:\n${HEALTHY}Daemon Status:\n`), /may be over/);
});

test('a stopped fence device concerns the failover, and no workload', () => {
  for (const line of ['pdu (stonith:fence_apc): Stopped', '* pdu\t(stonith:fence_scsi):\t Stopped'])
    for (const status of [HEALTHY, toStatus(BOTH)]) {
      const { faults, headline } = assessText(`${status}${line}\n`);
      assert.match(headline, /fence device pdu as stopped/);
      assert.ok(faults.every(({ check }) => check !== 'workloads'));
    }
});

test('of two nodes that miss each other, neither is called cut off', () => {
  const toSide = (own: string, other: string): string =>
    `root@${own}:~# crm_mon -1\nCurrent DC: ${own} (version 2.1.8) - partition WITHOUT quorum\nOnline: [ ${own} ]\nOFFLINE: [ ${other} ]\n`;
  for (const text of [toSide('n1', 'n2') + toSide('n2', 'n1'), toSide('n2', 'n1') + toSide('n1', 'n2')])
    assert.doesNotMatch(assessText(text).headline, /cut off/);
});

test('a prompt may end in ">", and a log that tells of a missing quorum is quoted', () => {
  assert.match(tell('n1> pvecm status\nExpected votes: 2\nTotal votes: 1\nQuorum: 2 Activity blocked\n'), /on n1/);
  for (const message of [
    'corosync[7]: [VOTEQ ] Waiting for all cluster members. Current votes: 1 expected_votes: 2',
    'corosync[7]: [QUORUM] This node is within the non-primary component and will NOT provide any services.',
    'pmxcfs[8]: [status] notice: node lost quorum',
  ])
    assert.ok(assessText(`${HEALTHY}Jan 04 10:00:00 n1 ${message}\n`).printed.some((line) => line.endsWith(message)));
});

const toQuorum = (expected: number, total: number, needed: number): string =>
  `root@n1:~# pvecm status\nNodes: ${total}\nNode ID: 0x00000001\nQuorate: ${total >= needed ? 'Yes' : 'No'}\nExpected votes: ${expected}\nTotal votes: ${total}\nQuorum: ${needed}\n`;

test('the unseen nodes may have quorum only if their votes suffice', () => {
  for (const text of [toQuorum(2, 1, 2), toQuorum(4, 2, 3), toQuorum(6, 3, 4)])
    assert.doesNotMatch(tell(text), /enough for a quorum/);
  assert.match(tell(toQuorum(3, 1, 2)), /enough for a quorum/);
});

test('expected votes that drop between two outputs are named', () => {
  for (const text of [toQuorum(2, 1, 2) + toQuorum(1, 1, 1), toQuorum(5, 2, 3) + toQuorum(2, 2, 2)])
    assert.match(tell(text), /^Corosync expects fewer votes on n1/);
  assert.doesNotMatch(tell(toQuorum(1, 1, 1) + toQuorum(2, 2, 2)), /fewer votes/);
});

test('a failure gets no effect that depends on the constraints', () => {
  for (const rest of [
    "Failed Resource Actions:\n* db_start_0 on n1 'error' (1): call=4, exec=0ms\n",
    'Migration Summary:\n* Node n2:\ndb: migration-threshold=1000000 fail-count=1\n',
    "Failed Fencing Actions:\n* reboot of n2 failed: delegate=n1, last-failed='x' (a later attempt succeeded)\n",
  ])
    assert.doesNotMatch(tell(HEALTHY + rest), /may stay down|redundancy|Test the fence device/);
});

test('a remote node, and the old entry of a node, get their own advice', () => {
  for (const line of ['RemoteOFFLINE: [ r1 ]', 'GuestOFFLINE: [ r1 ]', 'RemoteNode r1: OFFLINE'])
    assert.match(tell(toStatus(`${BOTH}${line}\n`)), /remote node r1[^]*pacemaker_remote/);
  for (const line of ['Node n1 (77): UNCLEAN (offline)', 'Node n1: OFFLINE'])
    assert.match(tell(toStatus(`${line}\n${BOTH}`)), /^Pacemaker lists n1 twice/);
});

test('the warnings of ssh and the shell are no trouble of the cluster', () => {
  for (const line of [
    "Warning: Permanently added 'n1' (ED25519) to the list of known hosts.",
    'warning: setlocale: LC_ALL',
  ])
    assert.deepEqual(assessText(`${HEALTHY}${line}\n`).faults, []);
});

test('two outputs with the same resource on different nodes may be from different times', () => {
  const toSide = (own: string, other: string): string =>
    `root@${own}:~# pcs status\nCurrent DC: ${own} - partition WITHOUT quorum\nOnline: [ ${own} ]\nOFFLINE: [ ${other} ]\nvip (ocf:heartbeat:IPaddr2): Started ${own}\n`;
  assert.match(tell(toSide('n1', 'n2') + toSide('n2', 'n1')), /^The outputs show vip running twice[^]*different times/);
});
