/**
 * Texts as people send them. The outputs of the tools come from the recorded captures, and the layouts around them from PVE/Report.pm,
 * the plugins of sos, and crm_report.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { textOf } from '../../../agent/core/tool-output/sections.ts';
import { parseCaptureFiles, type NodeCapture } from '../../../electron/host/read-host/capture-file.ts';
import { readSample } from '../app/capture-samples.ts';

const readNodes = (sample: string): NodeCapture[] => parseCaptureFiles([{ name: sample, text: readSample(sample) }]);

/** Rewrites the outputs of a member of three as they are after a split, in which it keeps only these members. */
function inPartition(node: NodeCapture | undefined, members: readonly number[]): NodeCapture {
  const { answers, ...rest } = node ?? assert.fail();
  const others = `[^\\s${members.join('')}]`;
  const edit = (text: string): string =>
    text
      .replace(/^((?:Nodes|Total votes): +)3/gm, `$1${members.length}`)
      .replace(/^(Ring ID: +).*/m, `$1${members[0]}.30`)
      .replace(new RegExp(`^ +${others} +1 hp.*\\n`, 'gm'), '')
      .replace(new RegExp(`(nodeid: +${others}:\\t)connected`, 'g'), '$1disconnected')
      .replace(/Yes(\n[^]*Quorum: +2) *(\nFlags: +)Quorate/, members.length > 1 ? '$&' : 'No$1 Activity blocked$2');
  const edited = [...answers('observation')].map(
    ([name, answer]) => [name, answer.kind === 'said' ? { ...answer, text: edit(answer.text) } : answer] as const,
  );
  return { ...rest, answers: () => new Map(edited) };
}

export const HEALTHY = readNodes('proxmox');
export const PCS = readNodes('pacemaker');
export const MAJORITY = inPartition(PCS[0], [1, 2]);
export const CUT_OFF = inPartition(PCS[2], [3]);
export const PROXMOX = HEALTHY[0] ?? assert.fail();

export function outputOf(node: NodeCapture, name: string): string {
  const answer = node.answers('observation').get(name);
  return answer?.kind === 'said' ? answer.text : assert.fail(name);
}

const COMMANDS = {
  quorum: 'corosync-quorumtool -s',
  links: 'corosync-cfgtool -s',
  conf: 'cat /etc/corosync/corosync.conf',
};
export type Output = keyof typeof COMMANDS;

export const withPrompt = (node: NodeCapture, ...outputs: Output[]): string =>
  outputs.map((name) => `root@${node.hostname}:~# ${COMMANDS[name]}\n${outputOf(node, name)}`).join('');

export const PVEREPORT = `
==== general system info ====

# hostname
hp1

# pveversion --verbose
proxmox-ve: 9.0.0 (running kernel: 6.14.8-2-pve)
pve-manager: 9.0.3 (running version: 9.0.3/025864202ebb6109)
corosync: 3.1.10-pve3

==== info about network ====

# ip -details -statistics address
1: lo: <LOOPBACK,UP,LOWER_UP> mtu 65536
    link/loopback 00:00:00:00:00:00
${outputOf(PROXMOX, 'addresses').replace(/^(\d+): (\S+) +(inet[^\\]*).*/gm, '$1: $2: <BROADCAST,UP,LOWER_UP> mtu 1500\n    link/ether 02:00:00:00:00:01\n    $3')}
==== info about cluster ====

# pvecm status
${outputOf(PROXMOX, 'quorum')}
# cat /etc/pve/corosync.conf 2>/dev/null
${textOf(PROXMOX.answers('observation'), 'tree-conf')}
# ha-manager status
quorum OK
`;

export const PCS_STATUS = `Cluster name: pcs
Cluster Summary:
  * Stack: corosync (Pacemaker is running)
  * Current DC: hp1 (version 3.0.0-3.0.0) - partition with quorum
  * Last updated: Sat Jan  2 10:00:00 2027 on hp1
  * 3 nodes configured

Daemon Status:
  corosync: active/enabled
  pacemaker: active/enabled
`;

const listProcesses = (...commands: string[]): string =>
  `USER PID %CPU %MEM VSZ RSS TTY STAT START   TIME COMMAND\n${commands.map((command) => `root 1 0.0 0.0 1 1 ? Ss 10:00   0:01 ${command}\n`).join('')}`;
const RUNNING = listProcesses('/sbin/init', '/usr/sbin/corosync -f', '/usr/sbin/pacemakerd');

export const sosReportOf = (node: NodeCapture): Record<string, string> =>
  Object.fromEntries(
    Object.entries({
      'etc/corosync/corosync.conf': outputOf(node, 'conf'),
      'usr/share/doc/corosync/corosync.conf': 'totem {\n  cluster_name: example\n}\n',
      'sos_commands/host/hostname': `${node.hostname}\n`,
      'sos_commands/corosync/corosync-quorumtool_-s': outputOf(node, 'quorum'),
      'sos_commands/corosync/corosync-cfgtool_-s': outputOf(node, 'links'),
      'sos_commands/corosync/corosync-cmapctl': outputOf(node, 'cmap'),
      'sos_commands/networking/ip_-o_addr': outputOf(node, 'addresses'),
      'sos_commands/pacemaker/pcs_status_--full': PCS_STATUS,
      'sos_commands/process/ps_auxwwwm': RUNNING,
      'var/log/dpkg.log': '2027-01-02 09:00:00 trigproc systemd:amd64 257.8-1 <none>\n'.repeat(3),
      'var/log/messages': `2027-01-02T10:00:00+00:00 ${node.hostname} corosync[7]:   [MAIN  ] Completed service synchronization, ready to provide service.\n`,
    }).map(([path, text]) => [`sosreport-${node.hostname}-2027-01-02-abcdefg/${path}`, text]),
  );

/** As older versions of crmsh write it: without the output of corosync-quorumtool, and with the shared files above the nodes. */
export const CRM_REPORT = {
  'report/corosync.conf': outputOf(MAJORITY, 'conf'),
  'report/hp1/RUNNING': '',
  'report/hp1/members.txt': 'hp2 hp1 \n',
  'report/hp1/cib.xml': outputOf(MAJORITY, 'cib'),
  'report/hp1/crm_mon.txt': `${PCS_STATUS}\n${outputOf(MAJORITY, 'monitor')}`,
  'report/hp1/sysstats.txt': `##### Run "uname -n" #####\nhp1\n${RUNNING}`,
  'report/hp3/STOPPED': '',
  'report/hp3/sysstats.txt': `##### Run "uname -n" #####\nhp3\n${listProcesses('/sbin/init', 'grep corosync')}`,
};

/** A command of a recording, with its prompt and its output. */
export interface Sent {
  readonly command: string;
  readonly text: string;
}

export const readRecording = (name: string): string =>
  readFileSync(new URL(`../../fixtures/reports/${name}.txt`, import.meta.url), 'utf8');

export const readSent = (name: string): Sent[] =>
  readRecording(name)
    .split(/^(?=\[?root@hp\d.*# )/m)
    .map((text) => ({ command: /# (.*)/.exec(text)?.[1] ?? assert.fail(text), text }));
