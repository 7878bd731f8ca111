/** The live rules name the fault that a report or a post shows, and none that it does not show. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assessText } from './assess-text.ts';
import { CUT_OFF, MAJORITY, outputOf, readRecording, readSent, withPrompt } from './sent-texts.ts';

const pick = (recording: string, ...commands: string[]): string =>
  readSent(recording)
    .flatMap(({ command, text }) => (commands.includes(command) ? text : []))
    .join('');

const listMessages = (text: string): string[] => assessText(text).faults.map(({ message }) => message);
const listFaults = (text: string) => assessText(text).faults.map(({ fault }) => fault);

const XML = 'crm_mon -1r --output-as=xml --exclude=operations';

test('the text of Pacemaker gives the nodes and findings of its XML, also without prompt and indentation', () => {
  for (const recording of ['pcs-healthy', 'pcs-failed', 'pcs-unclean']) {
    const expected = assessText(pick(recording, XML));
    assert.deepEqual(listMessages(pick(recording, 'crm_mon -1rfR')), listMessages(pick(recording, XML)));
    const text = pick(recording, 'pcs status');
    for (const copy of [text, text.replace(/^.*\n/, '').replace(/^ +/gm, ''), text.replace(/^/gm, '> ')]) {
      const { faults, nodes } = assessText(copy);
      const describe = (some: typeof faults) => some.map(({ check, nodes: own, subjects = own }) => [check, subjects]);
      assert.deepEqual([nodes, describe(faults)], [expected.nodes, describe(expected.faults)]);
    }
  }
  const [failed] = assessText(pick('pcs-failed', 'pcs status')).faults;
  assert.equal(failed?.quote?.text, 'The state file cannot be written');
});

/** As Pacemaker 1.1 prints it, and as a mail program wraps it. */
const OLD_STATUS = `Last updated: Mon Jun  6 10:00:00 2016
Current DC: n1 (version 1.1.13) - partition with
quorum
Online: [ n1 ]
OFFLINE: [ n2 ]
Full list of resources:
 Master/Slave Set: ms [drbd]
     Masters: [ n1 ]
     Stopped: [ n2 ]
 vip\t(ocf::heartbeat:IPaddr2):\tStarted
n1
 web\t(ocf::heartbeat:apache):\tFAILED n1 (unmanaged)
Failed Actions:
* web_stop_0 on n1 'unknown error' (1): call=1, status=Timed Out,
    exitreason='none', last-rc-change='Mon Jun  6 09:00:00 2016'
`;

test('a status without votes invents none', () => {
  const { headline, nodes, passed } = assessText(OLD_STATUS);
  assert.deepEqual(
    [nodes, listFaults(OLD_STATUS)],
    ['n1 online, n2 offline', ['stop-failed', 'node-absent', 'printed-trouble']],
  );
  assert.doesNotMatch(headline, /one more failure|tolerate|forced|vote/);
  assert.deepEqual(passed, []);
  assert.deepEqual(listFaults(OLD_STATUS.slice(OLD_STATUS.indexOf('Failed Actions'))), ['ha-failed']);
  assert.deepEqual(listMessages(OLD_STATUS.replace('with\n', 'WITHOUT ')).slice(0, 3), [
    'There is no quorum on n1.',
    'Pacemaker lists n2 as offline.',
    'Pacemaker lists drbd as stopped on n2.',
  ]);
});

const HA_STATUS = `quorum OK
master hp2 (active, Mon Jan  4 10:12:05 2027)
lrm hp1 (active, Mon Jan  4 10:12:06 2027)
lrm hp2 (idle, Mon Jan  4 10:12:09 2027)
lrm hp3 (old timestamp - dead?, Sun Jan  3 22:40:11 2027)
service vm:101 (hp1, error)
service vm:103 (hp3, started)
`;

test('a dead LRM does not prove that its node is offline, but a fencing does', () => {
  assert.deepEqual(
    [assessText(HA_STATUS).nodes, listFaults(HA_STATUS)],
    ['hp1 online, hp2 online, hp3 unknown', ['guest-failed', 'lrm-dead']],
  );
  assert.match(assessText(HA_STATUS.replace('hp3, started', 'hp3, fence')).headline, /hp3 is offline/);
  assert.ok(listFaults(HA_STATUS.replace('hp2 (active', 'hp2 (old timestamp - dead?')).includes('no-ha-manager'));
  const line = assessText('service vm:101 (hp1, error)\n');
  assert.deepEqual(
    [line.nodes, line.faults.map(({ fault }) => fault), line.passed],
    ['hp1 unknown', ['guest-failed'], []],
  );
});

test('the error of a tool names the service that is not running, unless a later output shows that it runs', () => {
  const errors = {
    'ipcc_send_rec[1] failed: Connection refused': 'no-tree',
    'Cannot initialize CMAP service': 'stopped',
    'Error: error running crm_mon, is pacemaker running?': 'pacemaker-stopped',
  };
  for (const [error, fault] of Object.entries(errors)) assert.equal(listFaults(error)[0], fault);
  const error = 'root@hp1:~# corosync-quorumtool -s\nCannot initialize CMAP service\n';
  assert.ok(!listFaults(error + withPrompt(MAJORITY, 'quorum')).includes('stopped'));
  assert.equal(listFaults(withPrompt(MAJORITY, 'quorum') + error)[0], 'stopped');
  assert.match(
    assessText(withPrompt(MAJORITY, 'quorum') + error.replace('hp1', 'hp3')).nodes,
    /hp2 online, hp3 stopped/,
  );
  assert.deepEqual(listFaults(error.replace('root@hp1:~#', 'anna@hp1:~$')), []);
  const standalone = "root@hp1:~# pvecm status\nError: Corosync config '/etc/pve/corosync.conf' does not exist - is\n";
  assert.match(assessText(standalone).refusal ?? '', /in no cluster: pvecm/);
});

test('a node without quorum has its cause first, and the request for more output last', () => {
  const pair = outputOf(CUT_OFF, 'quorum')
    .replace(/(Expected votes: +|Highest expected: +)3/g, '$12')
    .replace(/(Quorum: +)2/, '$11')
    .replace(/Flags:.*/, 'Flags: 2Node WaitForAll');
  assert.match(assessText(pair).headline, /^There is no quorum on hp3 because of wait_for_all\. The files do not show/);
  assert.match(
    assessText(withPrompt(CUT_OFF, 'quorum', 'links', 'conf')).headline,
    /^hp1 and hp2 are not connected to hp3 on link 0\. There is no quorum on hp3\. The files do not show/,
  );
});

test('shortened votes keep their finding, and a row that is left out is no absent node', () => {
  const keep = (text: string, pattern: RegExp): string =>
    text.match(new RegExp(`^(?:${pattern.source}).*\n`, 'gm'))?.join('') ?? '';
  assert.deepEqual(listFaults(keep(outputOf(CUT_OFF, 'quorum'), /Quorate|Expected|Total/)), ['no-quorum']);
  const cut = withPrompt(MAJORITY, 'conf') + withPrompt(MAJORITY, 'quorum').replace(/.*hp2\n/, '[...]\n');
  assert.equal(assessText(cut).nodes, 'hp1 online, hp2 unknown, hp3 unknown');
  assert.deepEqual(listMessages(cut), ['1 of 3 expected votes is missing, and the files do not say whose.']);
});

const RECORDED = {
  'pvereport-healthy': [],
  'pvereport-failed-guest': ['guest-failed', 'lrm-dead', 'storage-inactive'],
  'pvereport-no-pmxcfs': ['own-name-loopback', 'no-tree'],
  'pvereport-cut-off': ['no-quorum', 'printed-trouble', 'storage-inactive'],
  'post-failed-guest': ['guest-failed', 'lrm-dead', 'printed-trouble'],
  'post-no-pmxcfs': ['no-tree'],
  'post-cut-off': ['link-down', 'link-down', 'no-quorum', 'printed-trouble', 'printed-trouble', 'printed-trouble'],
};

test('the reports and posts of the real programs have the faults that were made, and pass no check', () => {
  for (const [name, faults] of Object.entries(RECORDED)) {
    const text = readRecording(name);
    for (const copy of [text, text.replace(/^/gm, '> ').replaceAll('\n', '\r\n'), text.replace(/^\s+/gm, '')])
      assert.deepEqual([listFaults(copy), assessText(copy).passed], [faults, []], name);
  }
  const { notes } = assessText(readRecording('pvereport-failed-guest'));
  assert.match(notes, /^Not used: .*; lscpu; .*cat \/etc\/pve\/qemu-server\/201\.conf; /);
  assert.doesNotMatch(notes, /ha-manager|pvecm|qm list|pvesm|storage\.cfg|hosts|pveversion|address/);
});

test('a report that ends at any line has no fault that the whole one lacks', () => {
  const lines = readRecording('pvereport-healthy').split('\n');
  for (let count = 1; count < lines.length; count += 3)
    assert.deepEqual(listMessages(lines.slice(0, count).join('\n')), [], `${count} lines`);
});

test('a bridge whose port has a new name is the cause, unless the list of addresses has a gap', () => {
  // The hosts of the tests have no bridge, so this makes one of the NIC of link 0.
  const report = readRecording('pvereport-cut-off')
    .replace(/host0@\w+(.*\n.*\n +)veth /, 'vmbr0$1bridge ')
    .replace('iface lo inet loopback\n', '$&iface vmbr0 inet static\n\tbridge-ports enp4s0\n');
  assert.match(assessText(report).headline, /^The port enp4s0 of vmbr0 does not exist on hp3\. There is no quorum/);
  const cut = report.replace(/^2: vmbr0/m, '...\n$&');
  assert.deepEqual(listFaults(cut), RECORDED['pvereport-cut-off']);
  assert.match(assessText(cut).notes, /ip -details -statistics address/);
});

test('each command whose output has no reader is listed', () => {
  const { notes } = assessText(`${withPrompt(MAJORITY, 'quorum')}root@hp1:~# uptime\nup 3 days\nroot@hp1:~# true\n`);
  assert.equal(notes, 'Not used: uptime.');
});
