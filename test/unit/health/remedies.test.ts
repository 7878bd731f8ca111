/** Tests that the advice for a broken cluster works in its state, and names only commands that its type of cluster has. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { newConf, removeNode, setConfigVersion } from '../../../agent/core/conf/index.ts';
import { refusalErrors } from '../../../agent/core/conf/refusals/refusals.ts';
import { checkUp } from '../../../agent/core/health/full-check/checkup.ts';
import { assessCluster } from '../../../agent/core/health/cluster/assess.ts';
import { withEffects, type Finding } from '../../../agent/core/health/finding.ts';
import { statusOf } from '../../../agent/core/health/observation/observation.ts';
import { NO_QUORUM_FOR_TREE } from '../../../electron/host/drivers/adopted/survey.ts';
import type { HostReading } from '../../../electron/host/read-host/host-reading.ts';
import { observe } from '../adopted/recorded-cluster.ts';
import { examine } from './checked-cluster.ts';
import { adviceText } from '../../../agent/core/health/advice-text.ts';

const recorded = (name: string): string =>
  readFileSync(join(import.meta.dirname, '../../fixtures/adopt', `${name}.txt`), 'utf8');

const IDS = [1, 2, 3];
const NODES = IDS.map((nodeId) => ({
  nodeId,
  name: `db${nodeId}`,
  votes: 1,
  addresses: [{ link: 0, address: `10.243.114.${nodeId}` }],
}));
const CONF = newConf({ clusterName: 'payroll', transport: 'knet', nodes: NODES, secauth: 'on' });
const NEWER = setConfigVersion(CONF, 2);
const TYPO = NEWER.replace('cluster_name:', 'cluster_name');
const MOVED = NEWER.replace('10.243.114.3', '10.243.114.33');

const QDEVICE_KEYS =
  'quorum.device.model (str) = net\nquorum.device.net.host (str) = q\nquorum.device.votes (u32) = 1\n';

const ENABLED_CLIENT = '\nId=corosync-qdevice.service\nLoadState=loaded\nActiveState=inactive\nUnitFileState=enabled\n';

const PACEMAKER = /\b(?:crm_mon|crm_resource|crm_attribute|stonith_admin)\b/;
const PROXMOX = /\b(?:pvecm|ha-manager|pvenode|qm|pve-cluster|pmxcfs)\b|\/etc\/pve/;
const PCS = /\bpcs\b/;
const CRM = /\bcrm /;
/** The subcommands that the pvecm of Proxmox VE lacks, and the files of our agent. */
const AGENT =
  /\bpvecm (?!add\b|addnode|create|delnode|expected|nodes|status|updatecerts|qdevice (?:setup|remove))|ringmaster/;

const TYPES = {
  proxmox: { packages: 'pve-cluster', signs: '', lacks: [AGENT, PCS, CRM, PACEMAKER] },
  pcs: { packages: 'pacemaker', signs: 'pcs pcs-known-hosts', lacks: [AGENT, PROXMOX, CRM] },
  crm: { packages: 'pacemaker', signs: 'crm crm-key', lacks: [AGENT, PROXMOX, PCS] },
  pacemaker: { packages: 'pacemaker', signs: '', lacks: [AGENT, PROXMOX, PCS, CRM] },
  corosync: { packages: 'corosync', signs: '', lacks: [AGENT, PROXMOX, PCS, CRM, PACEMAKER] },
} as const;
type ClusterType = keyof typeof TYPES;
const ALL_TYPES = ['proxmox', 'pcs', 'crm', 'pacemaker', 'corosync'] as const;

interface NodeState {
  /** The members that it sees. Empty when its Corosync is stopped. */
  readonly members: readonly number[];
  readonly conf?: string;
  readonly address?: string;
  readonly key?: string;
  /** More keys of its running Corosync. */
  readonly keys?: string;
  /** Changes the output of corosync-quorumtool. */
  readonly quorum?: (text: string) => string;
  /** More words of its answer to TOOL_SIGNS. With any, even none, its QDevice client starts at boot. */
  readonly signs?: string;
}

function inspect(
  type: ClusterType,
  id: number,
  { members, conf = CONF, address, key, keys = '', signs, quorum: edit = String }: NodeState,
): HostReading {
  const isRunning = members.length > 0;
  const quorum = recorded('knet.quorum-s')
    .replace(/Node ID: +1/, `Node ID: ${id}`)
    .replace(/(?<=Expected votes: +)3/, keys === QDEVICE_KEYS ? '4' : '3')
    .replace(/Total votes: +3/, `Total votes: ${members.length}`)
    .replace(/Quorate: +Yes/, `Quorate: ${members.length > 1 ? 'Yes' : 'No'}`)
    .replace(/^ +(\d) +1 .*\n/gm, (row, member: string) => (members.includes(Number(member)) ? row : ''));
  const texts = {
    now: '1700000000\n1000.5 3\n',
    system: `db${id}\nsystemd\n`,
    addresses: `2: eth0    inet ${address ?? `10.243.114.${id}`}/24 scope global eth0\n`,
    'corosync-version': "Corosync Cluster Engine, version '3.1.7'\n",
    packages: `${TYPES[type].packages} 3.1.7 install ok installed\n`,
    'tool-signs': TYPES[type].signs + (signs ?? ''),
    units: `Id=corosync.service\nLoadState=loaded\nActiveState=active\n${signs === undefined ? '' : ENABLED_CLIENT}`,
    running: isRunning ? `corosync\n${TYPES[type].packages === 'pacemaker' ? 'pacemakerd\n' : ''}` : '',
    key: (key ?? 'a').repeat(16),
    conf,
    ...(type === 'proxmox' && { 'tree-mount': '/dev/fuse /etc/pve fuse rw 0 0\n', 'tree-conf': conf }),
    ...(isRunning && { cmap: recorded('knet.cmap') + keys, quorum: edit(quorum) }),
  };
  return observe(texts);
}

const STATES = {
  'a typo on disk': () => ({ members: IDS, conf: TYPO }),
  'down after a typo': () => ({ members: [], conf: TYPO }),
  'down after a wrong value': () => ({ members: [], conf: NEWER.replace('transport: knet', 'transport: kent') }),
  stopped: () => ({ members: [] }),
  'off during an apply': (id) => (id === 3 ? { members: [] } : { members: [1, 2], conf: NEWER }),
  'a changed address': (id) => (id === 3 ? { members: [3], address: '10.243.114.33' } : { members: [1, 2] }),
  'a changed address, corrected on the others': (id) =>
    id === 3 ? { members: [3], address: '10.243.114.33' } : { members: [1, 2], conf: MOVED },
  'every node alone': (id) => ({ members: [id], address: `10.9.0.${id}`, conf: id === 3 ? NEWER : CONF }),
  'another key': (id) => (id === 3 ? { members: [3], key: 'b' } : { members: [1, 2] }),
  'a QDevice without a client': () => ({ members: IDS, keys: QDEVICE_KEYS }),
} satisfies Record<string, (id: number) => NodeState>;

/** The findings of the live view and of the health check. */
function assess(type: ClusterType, state: (id: number) => NodeState): readonly Finding[] {
  const examined = NODES.map((node) =>
    examine(inspect(type, node.nodeId, state(node.nodeId)).observation, {
      node,
      members: NODES,
      hasAgent: false,
      usesCorosync: true,
    }),
  );
  return checkUp({ hosts: examined.map((node) => ({ ...node, isLive: true })) }, examined).findings;
}

const findAll = (type: ClusterType, state: (id: number) => NodeState): readonly Finding[] =>
  assess(type, state).flatMap(withEffects);

const adviceOf = (found: Finding): string => `${adviceText(found)} ${found.remedy?.command ?? ''}`;

function findAdvice(type: ClusterType, state: keyof typeof STATES, id: string): string {
  const found = findAll(type, STATES[state]).filter((finding) => finding.id === id);
  assert.ok(found.length > 0, `${type}, ${state}: no finding ${id}`);
  return found.map(adviceOf).join('\n');
}

function listRefusals(type: ClusterType, draft: string, members: readonly number[]): string[] {
  const ring = statusOf(inspect(type, 1, { members }).observation) ?? assert.fail();
  const facts = { running: CONF, dialect: 'corosync3', hasTree: false, proxmox: type === 'proxmox', ring } as const;
  return refusalErrors(CONF, draft, facts).map(({ message, why }) => `${message} ${why}`);
}

test('no finding and no refusal names a command that the type of cluster lacks', () => {
  const removed = removeNode(CONF, 3);
  assert.ok(removed.ok);
  const drafts = [removed.value, MOVED, CONF.replace('payroll', 'wages'), CONF.replace('name: db3', 'name: db4')];
  for (const type of ALL_TYPES) {
    const findings = Object.values(STATES).flatMap((state) => findAll(type, state));
    const ids = new Set(findings.map(({ id }) => id));
    for (const id of [
      'invalid-conf',
      'stopped',
      'drift',
      'stale',
      'address',
      'keys-differ',
      'no-quorum',
      'node-absent',
    ] as const)
      assert.ok(ids.has(id), `${type} has no finding ${id}`);
    const refusals = drafts.flatMap((draft) => [IDS, [1, 2], [1]].flatMap((ring) => listRefusals(type, draft, ring)));
    assert.match(refusals.join(), /would be cut off/);
    for (const text of [...findings.map(adviceOf), ...refusals])
      for (const command of TYPES[type].lacks) assert.doesNotMatch(text, command, `${type}: ${text}`);
  }
});

test('a typo on disk is reported with its line, and nothing advises loading it', () => {
  const line = TYPO.split('\n').findIndex((text) => text.includes('cluster_name')) + 1;
  for (const type of ALL_TYPES) {
    const findings = findAll(type, STATES['a typo on disk']);
    assert.match(findings[0]?.message ?? '', new RegExp(`has a syntax error in line ${line}:`));
    assert.deepEqual(
      findings.filter(({ id }) => /stale|drift/.test(id)),
      [],
    );
    assert.match(findAdvice(type, 'a typo on disk', 'invalid-conf'), /Do not restart.*repair in the Health panel/);
  }
  assert.match(findAdvice('proxmox', 'a typo on disk', 'invalid-conf'), /correct \/etc\/pve\/corosync.conf.*raise/);
});

test('a start of Corosync is advised only where its file can work', () => {
  for (const type of ALL_TYPES) {
    assert.match(findAdvice(type, 'stopped', 'stopped'), /repair in the Health panel.*systemctl start corosync/);
    for (const state of ['down after a typo', 'down after a wrong value'] as const) {
      assert.match(findAdvice(type, state, 'stopped'), /repair in the Health panel/);
      assert.doesNotMatch(findAdvice(type, state, 'stopped'), /systemctl start/);
    }
  }
  assert.match(
    findAdvice('proxmox', 'down after a typo', 'stopped'),
    /higher config_version as \/etc\/corosync\/corosync.conf on every node.* to \/etc\/pve\/corosync.conf on one node/,
  );
});

test('nodes that are down for the same reason share one finding, whose manual steps can be shown apart', () => {
  const stopped = findAll('proxmox', STATES['down after a typo']).filter(({ id }) => id === 'stopped');
  assert.deepEqual(
    stopped.map(({ nodes }) => nodes),
    [['db1', 'db2', 'db3']],
  );
  assert.equal(stopped[0]?.remedy?.text, 'corosync.conf is invalid.');
  assert.match(stopped[0].remedy.byHand ?? '', /^Install one corrected file/);
});

test('a node that was off during an apply gets the file by the tool of its cluster', () => {
  for (const [type, step] of [
    ['pcs', /to db3, and then restart Corosync and Pacemaker there\. On db1, .*: "pcs cluster sync"/],
    ['crm', /On db1, .*: "crm corosync push db3"/],
    ['corosync', /copy \/etc\/corosync\/corosync.conf from db1 to db3, and then restart Corosync there/],
  ] as const)
    for (const id of ['drift', 'stopped']) {
      const advice = findAdvice(type, 'off during an apply', id);
      assert.match(advice, step);
      assert.doesNotMatch(advice, /\bapply|systemctl start/i);
    }
});

test('a changed address leads to the repair, and not to a start of the node', () => {
  assert.match(
    findAdvice('proxmox', 'a changed address', 'address'),
    /needs the new address.*then on every other node/,
  );
  assert.match(findAdvice('pcs', 'a changed address', 'address'), /needs the new address.*restart Corosync on all/);
  assert.match(
    listRefusals('proxmox', MOVED, [1, 2]).join(),
    /address of an offline node \(db3\).*repair in the Health panel/,
  );
  const stranded = findAll('proxmox', STATES['a changed address, corrected on the others']).find(
    ({ id }) => id === 'stranded',
  );
  assert.match(stranded?.remedy?.text ?? '', /still uses the old address of db3/);
  assert.equal(stranded?.remedy?.action, undefined);
});

test('a finding that the repair cures has no other button', () => {
  const findings = ALL_TYPES.flatMap((type) => Object.values(STATES).flatMap((state) => assess(type, state)));
  const cured = findings.filter(({ fix }) => fix === 'repair');
  assert.ok(new Set(cured.map(({ id }) => id)).size >= 6);
  for (const { id, remedy } of cured) assert.equal(remedy?.action, undefined, id);
});

test('a stopped node is told to start Pacemaker too, where the others run it', () => {
  const findings = assess('pcs', (id) => ({ members: id === 3 ? [] : [1, 2] }));
  assert.match(findings.map(adviceOf).join(), /"systemctl start corosync pacemaker"/);
});

test('lost quorum leads to the repair, and names the native command with its condition', () => {
  assert.match(
    NO_QUORUM_FOR_TREE,
    /repair in the Health panel.*If you are sure that they are powered off, you can restore quorum with "pvecm expected/,
  );
  assert.match(
    findAdvice('pcs', 'stopped', 'no-quorum'),
    /if you are sure that .* powered off.*"corosync-quorumtool -e/i,
  );
  assert.match(findAdvice('pcs', 'every node alone', 'no-quorum'), /^Do not force quorum.* Restore the connection/);
  assert.match(listRefusals('pcs', MOVED, [1]).join(), /repair in the Health panel.*"corosync-quorumtool -e/);
  assert.match(findAdvice('pcs', 'every node alone', 'drift'), /installs one file on all nodes\. Use the repair in/);
});

test('the rest of a QDevice is reported with its certificates, and not for the package alone', () => {
  const isReported = (signs: string): boolean =>
    assess('pcs', () => ({ members: IDS, signs })).some(({ id }) => id === 'qdevice-leftover');
  assert.deepEqual([isReported(''), isReported(' qdevice-certificates')], [false, true]);
});

test('a QDevice that does not vote for one node keeps the cluster from being healthy', () => {
  const quorum = (text: string): string =>
    text
      .replace(/(?<=Total votes: +)3/, '4')
      .replace(/(?<=Flags: +)Quorate/, 'Quorate Qdevice')
      .replace(/Votes +Name/, 'Votes Qdevice Name')
      .replace(/^( +(\d) +1) /gm, (_row, start: string, id: string) => `${start} ${id === '3' ? 'NR' : 'A,V,NMW'} `);
  const hosts = IDS.map((id) => ({
    id: `db${id}`,
    isLive: true,
    observation: inspect('corosync', id, { members: IDS, keys: QDEVICE_KEYS, quorum }).observation,
  }));
  const { findings, verdict } = assessCluster({ hosts }) ?? assert.fail();
  assert.deepEqual([verdict.isSound, verdict.headline.includes('The QDevice q is not voting for db3.')], [false, true]);
  assert.ok(findings.some(({ fix, id }) => id === 'witness-no-vote' && fix === 'repair'));
});

test('a QDevice without a client is not blamed on the network', () => {
  assert.match(
    findAdvice('proxmox', 'a QDevice without a client', 'witness-no-vote'),
    /invalid configuration.*-u corosync-qdevice/,
  );
});
