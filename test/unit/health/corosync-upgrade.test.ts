/** The findings before, during and after an upgrade to Corosync 3.2. The outputs of `corosync -v` are those of the real builds. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { newConf, removeKey, setValue } from '../../../agent/core/conf/index.ts';
import { checkUp } from '../../../agent/core/health/full-check/checkup.ts';
import { observe } from '../adopted/recorded-cluster.ts';
import { examine } from './checked-cluster.ts';

const fixture = (path: string): string => readFileSync(join(import.meta.dirname, '../../fixtures', path), 'utf8');
const [OLD = '', NEW = '', WITH_UDPU = ''] = (JSON.parse(fixture('corosync-builds.json')) as { version: string }[]).map(
  ({ version }) => version,
);

const IDS = [1, 2, 3];
const NODES = IDS.map((nodeId) => ({
  nodeId,
  name: `db${nodeId}`,
  votes: 1,
  addresses: [{ link: 0, address: `10.243.114.${nodeId}` }],
}));
const ENCRYPTED = newConf({ clusterName: 'payroll', transport: 'knet', nodes: NODES, secauth: 'on' });
const UNSET = removeKey(ENCRYPTED, 'totem', 'secauth');
const UNREADY = [UNSET, setValue(UNSET, 'totem', 'transport', 'udpu'), setValue(UNSET, 'totem', 'secauth', 'off')];

interface NodeState {
  /** The members that it sees. Empty when its Corosync is stopped. */
  readonly members?: readonly number[];
  readonly version?: string;
  readonly pending?: string;
  readonly key?: string;
}

function assess(conf: string, stateOf: (id: number) => NodeState) {
  const examined = NODES.map((node) => {
    const { key = 'a', members = IDS, pending = '', version = OLD } = stateOf(node.nodeId);
    const quorum = fixture('adopt/knet.quorum-s.txt')
      .replace(/Node ID: +1/, `Node ID: ${node.nodeId}`)
      .replace(/Total votes: +3/, `Total votes: ${members.length}`)
      .replace(/Quorate: +Yes/, `Quorate: ${members.length > 1 ? 'Yes' : 'No'}`)
      .replace(/^ +(\d) +1 .*\n/gm, (row, member: string) => (members.includes(Number(member)) ? row : ''));
    const { observation } = observe({
      system: `${node.name}\nsystemd\n`,
      addresses: `2: eth0    inet 10.243.114.${node.nodeId}/24 scope global eth0\n`,
      'corosync-version': version,
      running: members.length > 0 ? 'corosync\n' : '',
      key: key.repeat(16),
      conf,
      ...(members.length > 0 && { cmap: fixture('adopt/knet.cmap.txt'), quorum }),
    });
    const subject = { node, members: NODES, hasAgent: false, usesCorosync: true, conf };
    return examine(observation, subject, { 'pending-corosync': pending });
  });
  const { findings } = checkUp({ hosts: examined.map((node) => ({ ...node, isLive: true })) }, examined);
  const own = findings.filter(({ fault }) => fault?.includes('corosync'));
  return { findings, own, summary: own.map(({ fault, impact, nodes }) => `${fault} ${impact} ${nodes.join()}`.trim()) };
}

const PENDING = 'Inst corosync [3.1.9-2] (3.2.0-1 Debian:14/stable [amd64])\n';

test('a file that is not ready gets advice, until a package that refuses it is pending', () => {
  for (const conf of UNREADY) {
    assert.deepEqual(assess(conf, () => ({})).summary, ['corosync-not-ready advice']);
    assert.deepEqual(assess(conf, () => ({ version: WITH_UDPU })).summary, ['corosync-not-ready advice']);
    const offered = (pending: string) => assess(conf, (id) => (id === 2 ? { pending } : {})).summary;
    for (const pending of [
      PENDING,
      'update corosync.x86_64 3.2.0-1.el10\n',
      '<update name="corosync" edition="3.2.1-1" edition-old="3.1.9-1">',
    ])
      assert.deepEqual(offered(pending), ['corosync-pending redundancy db2']);
    assert.deepEqual(offered(`${PENDING}Built-in features: unencrypted udpu pie\n`), ['corosync-not-ready advice']);
  }
  assert.deepEqual(assess(ENCRYPTED, () => ({ pending: PENDING })).summary, []);
});

test('an installed package fails Reboot safety while the old Corosync still runs, also on all nodes', () => {
  const version = `${NEW}replaced-but-running\n${OLD}`;
  for (const conf of UNREADY) {
    assert.deepEqual(assess(conf, (id) => (id === 3 ? { version } : {})).summary, [
      'corosync-installed redundancy db3',
    ]);
    assert.deepEqual(assess(conf, () => ({ version })).summary, ['corosync-installed redundancy db1,db2,db3']);
  }
  assert.deepEqual(assess(UNSET, () => ({ version: NEW })).summary, []);
});

test('a node that was upgraded by hand gets the upgrade as its one cause', () => {
  for (const [conf, members] of [...UNREADY.map((text) => [text, []] as const), [UNSET, [3]] as const]) {
    const { findings, own } = assess(conf, (id) => (id === 3 ? { members, version: NEW } : { members: [1, 2] }));
    assert.deepEqual(
      own.map(({ lead }) => lead),
      ['db3 cannot join the cluster since the upgrade to Corosync 3.2.0.'],
    );
    assert.match(own[0]?.remedy?.text ?? '', /^Install the previous Corosync package on db3/);
    assert.deepEqual(
      findings.filter(({ fault }) => /^(stopped|node-absent|no-quorum)$/.test(fault ?? '')),
      [],
    );
  }
});

test('keys that differ matter without encryption settings only when all nodes encrypt by default', () => {
  const differs = (versionOf: (id: number) => string): boolean =>
    assess(UNSET, (id) => ({ key: id === 3 ? 'b' : 'a', version: versionOf(id) })).findings.some(
      ({ fault }) => fault === 'keys-differ',
    );
  assert.deepEqual(
    [differs(() => NEW), differs((id) => (id === 1 ? NEW : OLD)), differs(() => OLD)],
    [true, false, false],
  );
});

test('where the upgraded nodes have quorum, the last one follows them', () => {
  const { own } = assess(UNSET, (id) => (id === 3 ? { members: [3] } : { members: [1, 2], version: NEW }));
  assert.deepEqual(
    own.map(({ nodes }) => nodes),
    [['db3']],
  );
  assert.match(own[0]?.remedy?.text ?? '', /authkey from db1 to db3, and upgrade Corosync there too/);
});
