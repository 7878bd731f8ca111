/** An operation of the app raises no alarm on a healthy cluster, and hides no fault that it cannot have caused. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { ALL_EFFECTS } from '../../../agent/core/health/cluster/running-changes.ts';
import { setConfigVersion, setValue } from '../../../agent/core/conf/index.ts';
import { isWorse } from '../../../agent/core/health/checks/membership.ts';
import { statusOf, hostnameOf } from '../../../agent/core/health/observation/observation.ts';
import type { Answer } from '../../../agent/core/tool-output/sections.ts';
import type { ClusterState } from '../../../electron/host/api.ts';
import { clusterView } from '../../../electron/host/fleet/cluster-view.ts';
import { isExplainedBy } from '../../../renderer/shell/planned-work.ts';
import {
  conf,
  facts,
  NAMES,
  NO_SUCH_FILE,
  pacemaker,
  partition,
  proxmox,
  recorded,
  reportOf,
  said,
  STOPPED,
} from '../adopted/recorded-cluster.ts';

type Answers = Record<string, Answer | null>;
/** The answers of db1, db2 and db3. Null for a host that is unreachable. */
type Moment = readonly [Answers | null, Answers | null, Answers | null];

const CHANGE = {
  id: 'op1',
  kind: 'repair',
  title: 'Change',
  author: 'ann@laptop',
  effects: ALL_EFFECTS,
  nodes: [],
  isOwn: true,
} as const;

/** `changing`: the host that the operation changes; null without an operation. */
function assess(moment: Moment, changing: string | null): ClusterState {
  const hosts = NAMES.map((name, index) => ({
    name,
    isLive: moment[index] !== null,
    host: facts(name, moment[index] ?? {}),
  }));
  const reports = (isMember: boolean) =>
    hosts.flatMap(({ host, isLive, name }) =>
      (statusOf(host.observation) !== null) === isMember ? reportOf(name, host, isLive) : [],
    );
  const known = hosts.map(({ isLive, name }) => ({
    id: name,
    address: name,
    connection: isLive
      ? ({ kind: 'connected', sudo: false } as const)
      : ({ kind: 'unreachable', reason: '', sinceMs: 0 } as const),
    changing: name === changing ? 'Change' : null,
  }));
  const surroundings = { others: reports(false), operation: changing === null ? null : CHANGE };
  return clusterView('payroll', 'payroll', reports(true), known, null, 0, surroundings) ?? assert.fail();
}

const isAlarm = ({ findings, health }: ClusterState): boolean =>
  isWorse(health.level, 'notice') || findings.some(({ severity }) => severity === 'error');

const textOf = (answer: Answer): string => (answer.kind === 'said' ? answer.text : '');
const pcs = pacemaker();
const pve = (name: string, scene = {}) => proxmox({ guests: name === 'db1' ? 'vm:100' : '', ...scene });
const edited = said(setConfigVersion(setValue(conf, 'totem', 'secauth', 'off'), 9));
const without3 = (answers: Answers, local: number): Answers => ({ ...answers, quorum: partition([1, 2], 3, local) });
const NO_PACEMAKER = { running: said('corosync\n') };
const DISARMED = { manager: { disarm: { state: 'disarmed' } } };

/** States that the operations pass through, each with the host that is being changed, if there is one. */
const PASSING: Readonly<Record<string, readonly [Moment, changing?: string]>> = {
  'an apply has installed the file on one node': [[{ ...pcs, conf: edited }, pcs, pcs]],
  'an apply has written /etc/pve': [[{ ...pve('db1'), 'tree-conf': edited }, pve('db2'), pve('db3')]],
  'an apply has disarmed HA': [[pve('db1', DISARMED), pve('db2', DISARMED), pve('db3', DISARMED)]],
  'an apply has turned on maintenance mode': [[pacemaker({ options: 'maintenance-mode="true"' }), pcs, pcs]],
  'a restart has stopped Pacemaker on one node': [[pcs, { ...pcs, ...NO_PACEMAKER }, pcs]],
  'a restart is followed by an election': [[pacemaker({ dc: '' }), pacemaker({ dc: '' }), pacemaker({ dc: '' })]],
  'a join has listed a host that has no configuration yet': [
    [without3(pcs, 1), without3(pcs, 2), { ...STOPPED, conf: NO_SUCH_FILE }],
    'db3',
  ],
  'a join has started Corosync before pmxcfs': [
    [pve('db1'), pve('db2'), { ...pve('db3'), running: said('corosync\n'), 'tree-mount': said('', 1) }],
    'db3',
  ],
  'a removal has stopped the node': [[without3(pcs, 1), without3(pcs, 2), { ...pcs, ...STOPPED }], 'db3'],
  'a removal has deleted the file before Corosync has stopped': [[pcs, pcs, { ...pcs, conf: NO_SUCH_FILE }], 'db3'],
};

describe('no alarm during an operation, but one if the state outlasts it:', () => {
  for (const [what, [moment, changing = '']] of Object.entries(PASSING))
    test(what, () => {
      const during = assess(moment, changing);
      assert.equal(isAlarm(during), false, `${during.health.headline} ${during.findings.map(({ id }) => id).join()}`);
      const after = assess(moment, null);
      assert.ok(
        !after.health.isSound || after.findings.some(({ severity }) => severity === 'warning'),
        after.health.headline,
      );
    });
});

test('no link is called down because one host was read before a node joined or left, and another host afterwards', () => {
  const stats = said(recorded('knet.stats').replace(/(node3\.link0\.connected \(u8\) =) 1/, '$1 0'));
  const readAtOtherTime = said(textOf(partition([1, 2])).replace(/(Ring ID: +1\.)\w+/, '$11'));
  const skewed = assess([{ ...pcs, stats, quorum: readAtOtherTime }, pcs, pcs], 'db3');
  assert.deepEqual([skewed.facts.linksDown, isAlarm(skewed)], [[], false]);
  assert.match(assess([{ ...pcs, stats }, pcs, pcs], 'db3').health.headline, /No link works between db1 and db3/);
});

test('no alarm after a join, although the host had no corosync.conf a moment ago', () => {
  const before = facts('db3', { ...STOPPED, conf: NO_SUCH_FILE });
  const hosts = [facts('db1', pcs), facts('db2', pcs), facts('db3', pcs, before, 1000)];
  const view = clusterView(
    'payroll',
    'payroll',
    hosts.map((host) => reportOf(hostnameOf(host.observation), host)),
    [],
    null,
    0,
  );
  assert.deepEqual([view?.health.label, view?.findings], ['Partly verified', []]);
});

const failed = pacemaker({ resource: 'failed="true"' });
const majority = pacemaker({ dc: 'db2', on: 'db2' });
const UNRELATED: Readonly<Record<string, readonly [Moment, RegExp]>> = {
  'another node loses power': [
    [{ ...pcs, quorum: partition([1, 3]) }, null, { ...pcs, quorum: partition([1, 3], 3, 3) }],
    /db2\b.* Degraded/,
  ],
  'Corosync crashes on another node': [
    [
      { ...pcs, quorum: partition([1, 3]) },
      { ...pcs, ...STOPPED },
      { ...pcs, quorum: partition([1, 3], 3, 3) },
    ],
    /db2\b.* Degraded/,
  ],
  'quorum is lost': [[{ ...pcs, quorum: partition([1]) }, null, null], /quorum are paused/],
  'a resource fails': [[failed, failed, failed], /^app has failed\. app is down/],
  'the file of another node is damaged': [
    [{ ...pcs, conf: said(conf.replace('}\n', '')) }, pcs, pcs],
    /on db1 has a syntax error/,
  ],
  'a guest runs twice': [[pve('db1'), pve('db2', { guests: 'vm:100' }), pve('db3')], /vm:100 is running twice/],
  'the cluster splits': [
    [
      { ...pcs, quorum: partition([1], 1) },
      { ...majority, quorum: partition([2, 3]) },
      { ...majority, quorum: partition([2, 3], 3, 3) },
    ],
    /^Split brain/,
  ],
};

describe('an alarm during an operation on db3 when', () => {
  for (const [what, [moment, words]] of Object.entries(UNRELATED))
    test(what, () => {
      const view = assess(moment, 'db3');
      assert.ok(isAlarm(view));
      assert.match(view.health.headline, words);
    });
});

test('a stopped service that an operation may explain is named, and the cluster is not called Healthy', () => {
  const { headline, isSound } = assess([pcs, { ...pcs, ...NO_PACEMAKER }, pcs], 'db3').health;
  assert.deepEqual([isSound, headline], [false, 'A change is in progress (Change): Pacemaker is not running on db2.']);
});

test('a notification waits only for work on the nodes of the same cluster', () => {
  const cluster = assess([pcs, { ...pcs, ...NO_PACEMAKER }, pcs], null);
  const guests = { doing: 'back-up', vmids: [100] } as const;
  const running = { clusterId: 'payroll', kind: 'join', state: 'running' } as const;
  assert.equal(isExplainedBy([running], cluster), true);
  assert.equal(isExplainedBy([running], assess([failed, failed, failed], null)), false);
  for (const other of [{ clusterId: 'other' }, { guests }, { state: 'done' }] as const)
    assert.equal(isExplainedBy([{ ...running, ...other }], cluster), false, JSON.stringify(other));
  assert.equal(isExplainedBy([{ ...running, guests }], assess([pacemaker({ on: '' }), null, null], null)), true);
});
