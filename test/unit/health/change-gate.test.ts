/** No change starts during a split brain or while /etc/pve hangs, and the ways out of both stay open. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { ChangeStage } from '../../../agent/core/health/change-gate.ts';
import { fault } from '../../../agent/core/health/node/fault.ts';
import type { Answer } from '../../../agent/core/tool-output/sections.ts';
import type { ClusterState } from '../../../electron/host/api.ts';
import { readProbe } from '../../../electron/host/drivers/probe-members.ts';
import { whyRefused } from '../../../electron/host/drivers/check-gate.ts';
import { clusterView } from '../../../electron/host/fleet/cluster-view.ts';
import { listBrokenViews } from '../../broken-states/recorded-views.ts';
import { report } from '../app/node-reports.ts';
import { facts, NAMES, pacemaker, partition, proxmox, reportOf, said } from '../adopted/recorded-cluster.ts';
import { haFiles, see } from './proxmox-scenes.ts';

type Answers = Record<string, Answer>;

interface Scene {
  /** The output of the probe, by node ID. */
  readonly probes?: Readonly<Record<number, string>>;
  readonly stage?: ChangeStage;
  readonly leaving?: readonly number[];
}

/** `hosts`: the answers of db1, db2 and db3. Null for a host that the app is not connected to. */
function refusal(hosts: readonly (Answers | null)[], { leaving, probes = {}, stage = 'start' }: Scene = {}): string {
  const reports = NAMES.flatMap((name, index) => (hosts[index] ? reportOf(name, facts(name, hosts[index])) : []));
  const view = clusterView('payroll', 'payroll', reports, [], null, 0) ?? assert.fail();
  const results = new Map(Object.entries(probes).map(([id, output]) => [Number(id), readProbe(output)]));
  return whyRefused(view, results, stage, leaving) ?? 'allowed';
}

const pcs = pacemaker();
const pve = proxmox();
const inPartition = (host: Answers, members: number[], local: number, expected = 3): Answers => ({
  ...host,
  quorum: partition(members, expected, local),
});
const probe = (rest: string, ring = 'yes 1 2 3', group = '1 2 3'): string =>
  `ring ${ring}\ncluster payroll\ngroup ${group}\n${rest}\n`;
const WORKS = probe('read 0\nwrite 0');

describe('a split brain', () => {
  const split = [inPartition(pcs, [1], 1, 1), inPartition(pcs, [2, 3], 2), inPartition(pcs, [2, 3], 3)];
  const majority = [null, inPartition(pve, [2, 3], 2), inPartition(pve, [2, 3], 3)];

  test('refuses a plan, a start and the removal of either side', () => {
    const words =
      /cannot be changed during a split brain: the partitions \(db2, db3\) and \(db1\).*use the repair in the Health panel/;
    for (const scene of [{ stage: 'plan' }, {}, { leaving: [1] }] as const) assert.match(refusal(split, scene), words);
  });

  test('refuses Keep, and advises the rollback', () => {
    assert.match(refusal(split, { stage: 'keep' }), /cannot be kept during a split brain.*Roll it back/);
  });

  test('is found through another node when the app is not connected to one side', () => {
    assert.match(refusal(majority, { probes: { 1: probe('read 0', 'yes 1', '1') } }), /\(db2, db3\) and \(db1\)/);
  });

  test('is not a node without quorum, a node that is off, or one that is in another cluster now', () => {
    const other = probe('read 0', 'yes 1', '1').replace('payroll', 'other');
    for (const output of [probe('read 0', 'no 1', '1'), 'ssh 255', 'ssh 124', other])
      assert.equal(refusal(majority, { probes: { 1: output } }), 'allowed', output);
  });

  test('is not a forced quorum while the others are off, so their removal and an edit stay possible', () => {
    const survivor = [inPartition(pve, [1], 1, 1), null, null];
    assert.equal(refusal(survivor), 'allowed');
    assert.equal(refusal(survivor, { leaving: [2, 3] }), 'allowed');
    assert.equal(refusal([inPartition(pve, [1], 1), null, null], { leaving: [2, 3] }), 'allowed');
  });
});

describe('/etc/pve', () => {
  const all = [pve, pve, pve];
  const withThird = (output: string): Scene => ({ probes: { 1: WORKS, 2: WORKS, 3: output } });

  test('that works refuses nothing, also when the nodes cannot log in to each other', () => {
    assert.equal(refusal(all, withThird(WORKS)), 'allowed');
    assert.equal(refusal([pve, pve, null], withThird('ssh 255')), 'allowed');
  });

  test('that lacks the directory for the guests of a node refuses nothing', () => {
    const view = see(() => ({ 'ha-files': `${haFiles()}nodes/db1/qemu-server\nnodes/db2/qemu-server\n` }));
    assert.match(JSON.stringify(view.health.checks), /pve-directory-missing/);
    assert.equal(whyRefused(view, new Map(), 'start'), null);
  });

  for (const [what, output, words] of [
    ['whose reads hang', probe('read 124'), /hangs on db3\. A read did not return/],
    ['whose writes hang', probe('read 0\nwrite 137'), /hangs on db3\. A write did not return/],
    ['that refuses writes', probe('read 0\nwrite 2'), /is not working on db3\. A write was refused/],
    ["that blocks root's login", 'ssh 124', /hangs on db3\. An SSH login/],
  ] as const)
    test(`${what} refuses a change, and names the restart`, () => {
      assert.match(refusal(all, withThird(output)), words);
      assert.match(refusal(all, withThird(output)), /"systemctl restart pve-cluster"/);
    });

  test('whose pmxcfs has given up is seen from the other nodes', () => {
    const output = probe('read 0', 'yes 1 2 3', '1 2');
    assert.match(
      refusal([pve, null, null], { probes: { 1: output } }),
      /not working on db3\. Its pmxcfs is not connected/,
    );
  });

  test('that hangs according to the status refuses also the removal of that node, but not Keep', () => {
    const hosts = [pve, pve, { ...pve, 'tree-hangs': said('yes') }];
    assert.match(refusal(hosts, { leaving: [3] }), /\/etc\/pve hangs on db3/);
    assert.equal(refusal(hosts, { stage: 'keep' }), 'allowed');
  });

  test('that hangs on an offline node allows only its removal', () => {
    const hung = { ...inPartition(pve, [3], 3), 'tree-hangs': said('yes') };
    const hosts = [inPartition(pve, [1, 2], 1), inPartition(pve, [1, 2], 2), hung];
    assert.match(refusal(hosts), /hangs on db3/);
    assert.equal(refusal(hosts, { leaving: [3] }), 'allowed');
  });
});

describe('the wording of a finding', () => {
  const SENTENCES = new Set([
    'byHand',
    'cause',
    'detail',
    'doNot',
    'lead',
    'message',
    'reason',
    'summary',
    'text',
    'why',
  ]);
  const reword = (view: ClusterState, sentence: string): ClusterState =>
    JSON.parse(JSON.stringify(view), (key, value: unknown) =>
      SENTENCES.has(key) && typeof value === 'string' ? sentence : value,
    ) as ClusterState;

  /** The decisions at every stage, and for the removal of each node. */
  const decide = (view: ClusterState): boolean[] =>
    (['plan', 'start', 'keep'] as const).flatMap((stage) =>
      [[], ...view.members.map(({ nodeId }) => [nodeId])].map(
        (leaving) => whyRefused(view, new Map(), stage, leaving) !== null,
      ),
    );

  /** The bundled engine of pve1 is down, because this program does not respond. */
  function withSilent(silentProgram: 'pmxcfs' | 'Corosync'): ClusterState {
    const findings = [{ ...fault('engine', 'silent', `${silentProgram} is not responding`), silentProgram }];
    const reports = [1, 2, 3].map((local) => {
      const own =
        local === 1
          ? { ...report({ local, state: { kind: 'down', reason: '' } }), findings }
          : report({ local, ring: [2, 3] });
      return { hostId: `h${local}`, reachable: true, report: own, reportedMs: 0, heardMs: 0 };
    });
    return clusterView('demo', 'demo', reports, [], null, 0) ?? assert.fail();
  }

  test('decides nothing', () => {
    const views = [
      ...listBrokenViews('pcs'),
      ...listBrokenViews('proxmox'),
      withSilent('pmxcfs'),
      withSilent('Corosync'),
    ];
    assert.ok(views.filter((view) => decide(view).includes(true)).length >= 5);
    for (const view of views)
      for (const sentence of ['All is well.', '/etc/pve hangs, and pmxcfs is not responding.'])
        assert.deepEqual(decide(reword(view, sentence)), decide(view));
  });

  test('is not what tells a frozen pmxcfs from a frozen Corosync', () => {
    assert.match(
      whyRefused(reword(withSilent('pmxcfs'), 'Corosync is away.'), new Map(), 'start') ?? '',
      /hangs on pve1/,
    );
    assert.equal(whyRefused(reword(withSilent('Corosync'), 'pmxcfs is away.'), new Map(), 'start'), null);
  });
});
