/** Each kind of trouble that a tool prints reaches the answer, with its cause, and what a paste lacks leads to no claim. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { recognizeText } from '../../../agent/core/intake/recognize.ts';
import { assessText } from './assess-text.ts';
import { MAJORITY, outputOf } from './sent-texts.ts';

const toStatus = (rest: string, { dc = 'n1', quorum = 'with', time = '10:00' } = {}): string => `Cluster Summary:
  * Current DC: ${dc} (version 2.1.8) - partition ${quorum} quorum
  * Last updated: Mon Jan  4 ${time}:00 2027 on ${dc}
${rest}`;

const BOTH = 'Node List:\n  * Online: [ n1 n2 ]\nFull List of Resources:\n';
const STOPPED = '  * vip\t(ocf:heartbeat:IPaddr2):\t Stopped\n';
const RUNNING = STOPPED.replace('Stopped', 'Started n1');
const CLONE = '  * Clone Set: db-clone [db] (promotable):\n';
const toPing = (node: string): string => `  * Node: ${node}:\n    * pingd : 0 : Connectivity is lost\n`;

const HEADLINES: readonly (readonly [string, RegExp])[] = [
  [toStatus('Online: [ n1 (1) ]\nOFFLINE: [ n2 (2) n3 (3) ]\n'), /^n2 and n3 are offline\./],
  [
    'Printing link status.\nLocal node ID 1\nLINK ID 0\n nodeid 2: link enabled:1 link connected:0\n',
    /^node 2 is not connected/,
  ],
  [
    toStatus(`${BOTH}${STOPPED}Node Attributes:\n${toPing('n1')}${toPing('n2')}`),
    /^The ping .* n1 and n2\. vip is down/,
  ],
  [toStatus(`${BOTH}${STOPPED}Node Attributes:\n${toPing('n2')}`), /^vip is not running/],
  [
    toStatus(BOTH + RUNNING, { quorum: 'with' }).replace('- partition', '- MIXED-VERSION partition'),
    /different versions/,
  ],
  [toStatus(`${BOTH}${CLONE}    * Promoted: [ n1 ]\n    * Stopped: [ n2 ]\n`), /^Pacemaker lists db as stopped on n2/],
  [toStatus('Node List:\n  * Node n2: UNCLEAN (online)\n  * Online: [ n1 ]\n'), /n2 is unclean/],
  [toStatus(`${BOTH}${RUNNING}Failed Fencing Actions:\n  * reboot of n2 failed: delegate=, origin=n1\n`), /fenc/],
  [toStatus(`${BOTH}${RUNNING}PCSD Status:\n  n1: Online\n  n2: Unable to authenticate\n`), /pcsd on n2/],
  [`Cluster name: a\nWARNINGS:\nSomething new is odd\n${toStatus(BOTH + RUNNING)}`, /"Something new is odd"/],
  [
    `WARNING: no stonith devices and stonith-enabled is not false\n${toStatus(BOTH + STOPPED)}`,
    /^Fencing .* vip is down/,
  ],
  [
    'Online: [ büro+1 ]\nOFFLINE: [ fd00::2 ]\n web@1 (systemd:web@1): FAILED büro+1\n',
    /web@1 has failed.* fd00::2 is offline/,
  ],
  ['quorum OK\nlrm n1 (detected time drift!, Mon Jan  4 10:00:00 2027)\n', /not in its normal state on n1/],
  ["root@n1:~# pvecm add n2\n500 Can't connect to n2:8006 (No route to host)\n", /No route to host/],
  [
    '○ pve-ha-crm.service - PVE\n Loaded: loaded (/a; disabled)\n Active: inactive (dead)\n',
    /pve-ha-crm .* not enabled/,
  ],
  ['Local node ID 1\nRING ID 0\n id = 127.0.0.1\n status = ring 0 active with no faults\n', /loopback/],
];

test('the headline names each kind of trouble, and the cause before its effect', () => {
  for (const [text, headline] of HEADLINES) {
    assert.equal(recognizeText(text).kind, 'status', text);
    assert.match(assessText(text).headline, headline, text);
  }
});

test('two nodes that list each other as offline are named, however far apart their outputs are', () => {
  const toSide = (dc: string, other: string, quorum: string, time: string): string =>
    toStatus(`Online: [ ${dc} ]\nOFFLINE: [ ${other} ]\n`, { dc, quorum, time });
  for (const quorum of ['with', 'WITHOUT'])
    for (const time of ['10:07', '12:00']) {
      const { headline, sentences } = assessText(
        toSide('n1', 'n2', quorum, '10:00') + toSide('n2', 'n1', quorum, time),
      );
      assert.match(headline, /^n1 and n2 each list the other one as offline/);
      assert.doesNotMatch(sentences.join(), /software|remove|SSH/);
    }
});

test('differing config versions are named', () => {
  const toOutput = (version: number): string => `Cluster information\nName: a\nConfig Version: ${version}\n`;
  const first = outputOf(MAJORITY, 'quorum');
  const second = first.replace(/(Node ID: +)1/, '$12').replace(' (local)', '');
  const { quotes, sentences } = assessText(toOutput(4) + first + toOutput(5) + second);
  assert.ok(sentences.includes('The nodes have different versions of corosync.conf.'));
  assert.ok(quotes.includes('Config Version: 4') && quotes.includes('Config Version: 5'));
});

test('the trouble of an earlier output is told as earlier', () => {
  const { faults, headline, outages } = assessText(
    toStatus(BOTH + STOPPED) + toStatus(BOTH + RUNNING, { time: '10:05' }),
  );
  assert.match(headline, /^An earlier output shows trouble that may be over: Pacemaker lists vip as stopped/);
  assert.deepEqual([faults.length, outages], [1, []]);
});

test('a status from another member is compared by its time, and is no split', () => {
  const failed = `root@n1:~# crm_mon -1\n${toStatus(`Node n1: UNCLEAN (online)\nOnline: [ n2 ]\n${STOPPED}`, { time: '10:01' })}`;
  const toHealthy = (time: string): string => `root@n2:~# crm_mon -1\n${toStatus(BOTH + RUNNING, { time })}`;
  assert.match(assessText(failed + toHealthy('10:00')).headline, /vip is down until n1 is fenced/);
  assert.match(assessText(failed + toHealthy('10:02')).headline, /^An earlier output/);
});

test('a sentence, a copy of the CIB and a failure on two nodes are not taken for more than they are', () => {
  const votes = 'pvecm status\n# Expected votes: 2\n# Total votes: 1\nThe guests could not be started.\n';
  assert.deepEqual(assessText(votes).quotes, ['Expected votes: 2', 'Total votes: 1']);
  assert.deepEqual(assessText(`root@n1:~# pcs -f new.xml status\n${toStatus(BOTH + STOPPED)}`).faults, []);
  const { faults } = assessText(toStatus(BOTH + STOPPED.replace('Stopped', 'FAILED (blocked) [ n1 n2 ]')));
  assert.deepEqual(
    faults.map(({ fault }) => fault),
    ['ha-failed'],
  );
});

test('lines that are missing, and a prediction, lead to no outage', () => {
  for (const rest of [
    `${BOTH}${CLONE}    * db\t(ocf:a:db):\t Unpromoted n2\n`,
    `${BOTH}${CLONE}[...]\n    * Stopped: [ n2 ]\n`,
    'Node List:\n  * Node n1: online:\n    * Resources:\n      * vip\t(ocf:a:b):\t Started\n',
    `Online: [ n1 n2 ]\nInactive Resources:\n${CLONE}    * Stopped: [ n2 ]\n`,
    `${BOTH}${RUNNING}Transition Summary:\nRevised Cluster Status:\nOnline: [ n1 ]\n${STOPPED}`,
  ])
    assert.deepEqual(assessText(toStatus(rest)).outages, [], rest);
});

test('each line that was not understood is listed', () => {
  const { notes } = assessText(`Why?\n${toStatus(`${BOTH}  * Novel Set: x\n${RUNNING}`)}Thanks\n`);
  assert.equal(notes, 'Not used: "Why?"; "* Novel Set: x"; "Thanks".');
});
