/** The protection of a split brain, on a model of the cluster. hosts/repair/split-brain-* run its commands on real hosts. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { withDevice } from '../../../agent/core/conf/index.ts';
import type { ClusterKind } from '../../../agent/core/repair/evidence.ts';
import { findRemainingFaults } from '../../../agent/core/repair/outcome.ts';
import type { RepairCause, RepairPlan, RepairStep } from '../../../agent/core/repair/plan-types.ts';
import { describeProtection } from '../../../agent/core/repair/split-brain/outcome.ts';
import { digestCommands } from '../../../electron/host/drivers/repair/approved-plan.ts';
import { changesOf, SimulatedCluster } from './simulated-cluster.ts';
import type { HostChange } from './simulated-host.ts';

/** Quorum is forced on n1, and no node reaches another. */
function forced(kind: ClusterKind, size = 3, edit = (text: string) => text): SimulatedCluster {
  const cluster = new SimulatedCluster(kind, size);
  const text = edit(cluster.conf);
  for (const [index, node] of cluster.nodes.entries()) {
    const loaded = { text, key: 'first key', expected: index === 0 ? 1 : null };
    Object.assign(node, { network: index, disk: text, shared: node.shared && text, loaded });
  }
  return cluster;
}

/** n1 has a forced quorum, and n2 and n3 are a majority. The side of `busier` has more writes. */
function split(kind: ClusterKind, busier = 'n1'): SimulatedCluster {
  const cluster = forced(kind);
  cluster.node(2).network = 1;
  for (const node of cluster.nodes) {
    const side = node.name === 'n1' ? 'n1' : 'n2';
    node.store = { generation: 0, counter: side === busier ? 900 : 20, files: new Map([[`of ${side}`, 'a']]) };
  }
  return cluster;
}

/** The app runs the steps with one title at the same time. */
const groupSteps = ({ steps }: RepairPlan): RepairStep[][] =>
  steps.reduce<RepairStep[][]>((groups, step) => {
    const last = groups.at(-1);
    return last?.[0]?.title === step.title ? [...groups.slice(0, -1), [...last, step]] : [...groups, [step]];
  }, []);

const runAll = (cluster: SimulatedCluster, plan: RepairPlan): boolean =>
  plan.steps.every((step) => cluster.apply(step, plan));

const listCommands = ({ causes }: RepairPlan): string[] =>
  causes.flatMap(({ commands = [] }) => commands.map(({ command, where }) => `${where}: ${command}`));

const EVENTS: Readonly<Record<string, (cluster: SimulatedCluster, kept: string) => void>> = {
  'the app dies': () => undefined,
  'the network heals': (cluster) => cluster.heal(),
  'the other side reboots into a working network': (cluster, kept) => {
    cluster.heal();
    cluster.reboot(cluster.nodes.filter(({ name }) => (name === 'n1') !== (kept === 'n1')));
  },
  'all nodes reboot': (cluster) => {
    cluster.reboot();
    cluster.heal();
  },
};

for (const kind of ['proxmox', 'pacemaker'] as const)
  describe(`a split brain of ${kind}`, () => {
    for (const [kept, other] of [
      ['n1', 'n2'],
      ['n2', 'n1'],
    ] as const)
      for (const [name, happen] of Object.entries(EVENTS))
        test(`${kept} is kept with fewer writes, if ${name} after any step`, () => {
          const count = groupSteps(split(kind, other).plan({ keepDataOf: kept })).length;
          assert.ok(count >= 2);
          for (let done = 1; done <= count; done++) {
            const cluster = split(kind, other);
            const plan = cluster.plan({ keepDataOf: kept });
            for (const step of groupSteps(plan).slice(0, done).flat()) assert.ok(cluster.apply(step, plan));
            happen(cluster, kept);
            assert.ok(cluster.evidence().assessment.findings.some(({ id }) => id === 'node-held'));
            // The later repairs need no choice.
            cluster.heal();
            for (let run = 0; run < 2; run++) assert.ok(runAll(cluster, cluster.plan()));
            assert.equal(cluster.membersOf(cluster.node(0)).length, 3, `after ${done} steps`);
            for (const { hold, store } of cluster.nodes)
              assert.deepEqual([hold, ...store.files.keys()], [null, `of ${kept}`]);
          }
        });

    test('each card has the changes of its side, and the majority is the default', () => {
      const { keepData, protection } = split(kind).plan();
      assert.deepEqual(
        keepData?.options.map(({ label, side }) => [label, side?.state, side?.changes]),
        [
          ['n2 and n3', 'majority', ['of n2']],
          ['n1', 'forced', ['of n1']],
        ],
      );
      assert.deepEqual(protection, { kept: ['n2', 'n3'], held: ['n1'], manualNodes: [], rejoins: false });
    });

    test('the approval holds while both sides go on writing', () => {
      const cluster = split(kind);
      const approved = digestCommands(cluster.plan());
      for (const { name, store } of cluster.nodes) {
        store.counter += 5000;
        store.files.set(name === 'n1' ? 'later on n1' : 'later on n2', 'a');
      }
      assert.equal(digestCommands(cluster.plan()), approved);
    });

    test('the result is checked: the held side must be stopped', () => {
      const cluster = split(kind);
      const plan = cluster.plan();
      const before = cluster.evidence().assessment;
      const check = (): string[] => findRemainingFaults(plan, before, cluster.evidence().assessment);
      assert.deepEqual(check(), ['n1 is not held.']);
      for (const step of groupSteps(plan)[0] ?? []) cluster.apply(step, plan);
      assert.deepEqual(check(), ['Corosync is still running on n1.']);
      runAll(cluster, plan);
      assert.deepEqual(check(), []);
      assert.deepEqual(cluster.plan().confirmations, [], 'the return of a held node needs no second confirmation');
    });

    test('a node that cannot join stays held, and the next one does not start', () => {
      const cluster = split(kind);
      runAll(cluster, cluster.plan({ keepDataOf: 'n1' }));
      assert.ok(!runAll(cluster, cluster.plan()));
      assert.deepEqual(
        cluster.nodes.map(({ hold, loaded }) => [hold, loaded !== null]),
        [
          [null, true],
          [['n1'], false],
          [['n1'], false],
        ],
      );
    });

    test('the administrator can still choose the held side', () => {
      const cluster = split(kind);
      runAll(cluster, cluster.plan());
      cluster.heal();
      const plan = cluster.plan({ keepDataOf: 'n1' });
      assert.deepEqual(plan.protection?.held, ['n2', 'n3']);
      assert.ok(runAll(cluster, plan));
      for (const { hold, store } of cluster.nodes) assert.deepEqual([hold, ...store.files.keys()], [null, 'of n1']);
    });

    test('where the network works, the same run lets the other side rejoin', () => {
      const cluster = split(kind);
      const node = cluster.node(0);
      Object.assign(node, { network: 1, key: 'other', loaded: { ...node.loaded, key: 'other' } });
      const plan = cluster.plan();
      assert.deepEqual([plan.protection?.rejoins, plan.steps[0]?.action.kind], [true, 'hold']);
      assert.ok(!changesOf(plan).some((change) => change.endsWith('prefer-data')), 'the kept side is raised once');
      assert.ok(runAll(cluster, plan));
      assert.deepEqual([cluster.membersOf(node).length, ...node.store.files.keys()], [3, 'of n2']);
    });

    test('an unreachable side gets commands, whichever side is kept', () => {
      const cluster = split(kind);
      const evidence = () => cluster.evidence(undefined, (hosts) => hosts.slice(1));
      assert.equal(cluster.plan({}, evidence()).possibleSplit, 'unseen');
      const ours = cluster.plan({ isSplit: true }, evidence());
      assert.match(listCommands(ours).join('\n'), /^n1: .*cp -a.*\nn1: echo n2 n3 > .*\n.*Assert.*\n.*reboot --force$/);
      assert.match(
        describeProtection(ours.protection ?? assert.fail()),
        /If n1 is running, the split brain is not safe/,
      );

      const theirs = cluster.plan({ isSplit: true, keepDataOf: 'n1' }, evidence());
      assert.match(listCommands(theirs).join('\n'), /^n1: .*cp -a.*\nn1: .*(sqlite3|admin_epoch)/);
      assert.ok(runAll(cluster, theirs));
      const waiting = cluster.plan({}, evidence());
      assert.deepEqual(waiting.steps, [], 'the held majority does not start without the kept node');
      assert.match(waiting.causes[0]?.title ?? '', /cannot reach the kept side/);
    });

    test('a node without quorum is held if it has more writes, although it has no file of its own', () => {
      const cluster = split(kind);
      Object.assign(cluster.node(0).loaded ?? assert.fail(), { expected: null });
      cluster.node(0).store.files.clear();
      assert.deepEqual(cluster.plan().protection?.held, ['n1']);
      cluster.node(0).store.counter = 10;
      assert.equal(cluster.plan().protection, undefined, 'a node that is only behind rejoins by itself');
    });

    test('a forced node wins against nodes that are off and have more writes', () => {
      const cluster = split(kind, 'n2');
      for (const node of cluster.nodes.slice(1)) cluster.powerOff(node);
      assert.equal(cluster.plan().possibleSplit, 'forced');
      const plan = cluster.plan({ isSplit: true });
      assert.match(plan.steps[0]?.command ?? '', /&&\n\(echo \w+\.\w+ > \/run\/ringmaster-kept\)$/);
      assert.doesNotMatch(describeProtection(plan.protection ?? assert.fail()), /split brain/);
      assert.ok(runAll(cluster, plan));
      for (const node of cluster.nodes) Object.assign(node, { isOn: true, network: 0 });
      cluster.reboot(cluster.nodes.slice(1));
      for (const { store } of cluster.nodes) assert.deepEqual([...store.files.keys()], ['of n1']);
    });
  });

describe('beside a forced quorum', () => {
  const findDanger = (cluster: SimulatedCluster, change?: HostChange): RepairCause | undefined =>
    cluster.plan({}, cluster.evidence(change)).causes.find(({ title }) => title.includes('can cause a split brain'));

  for (const kind of ['agent', 'proxmox', 'pacemaker', 'plain'] as const)
    test(`${kind}: the other nodes are held first, and then join the forced node one by one`, () => {
      const cluster = forced(kind);
      assert.deepEqual(findDanger(cluster)?.nodes, ['n2', 'n3']);
      assert.ok(runAll(cluster, cluster.plan()));
      cluster.node(2).network = 1;
      cluster.reboot(cluster.nodes.slice(1));

      // The fault of n1 is still there, so the repair must fail before it starts the second node.
      assert.ok(!runAll(cluster, cluster.plan()));
      assert.equal(cluster.countQuoratePartitions(), 1);

      cluster.heal();
      assert.ok(runAll(cluster, cluster.plan()));
      assert.equal(cluster.membersOf(cluster.node(0)).length, 3);
    });

  test('nothing is held without a forced quorum, or where no second majority is possible', () => {
    const unforced = forced('pacemaker');
    (unforced.node(0).loaded ?? assert.fail()).expected = null;
    const stopped = forced('pacemaker');
    stopped.stop(stopped.node(2));
    for (const cluster of [unforced, stopped, forced('pacemaker', 2)])
      assert.equal(cluster.plan().protection, undefined);
  });

  test('the forced node of a pair can be chosen, as the status advises', () => {
    const pair = forced('proxmox', 2);
    assert.equal(pair.plan().possibleSplit, 'forced');
    assert.ok(runAll(pair, pair.plan({ isSplit: true })));
    const { findings } = pair.evidence().assessment;
    assert.match(findings.find(({ id }) => id === 'forced-quorum')?.remedy?.text ?? '', /data of n1 is protected/);
    assert.equal(pair.plan().possibleSplit, undefined);
  });

  test('an unreachable node, the QDevice or the tie breaker can complete the second quorum', () => {
    const unreachable = forced('proxmox');
    unreachable.node(2).isOn = false;
    const withQDevice = forced('proxmox', 2, (text) => withDevice(text, '192.0.2.9'));
    const withTieBreaker = forced('proxmox', 2, (text) => text.replace('quorum {', '$&\n  auto_tie_breaker: 1'));
    for (const cluster of [unreachable, withQDevice, withTieBreaker])
      assert.deepEqual(cluster.plan().protection?.held, ['n2']);
    assert.deepEqual(unreachable.plan().protection?.manualNodes, ['n3']);
  });

  test('the plan says what would run twice, and what a watchdog or DLM changes', () => {
    const ha = { resources: [{ id: 'vm:100', nodes: ['n1'] }], hasFencing: false };
    const plan = (kind: ClusterKind, change: HostChange): RepairPlan => {
      const cluster = forced(kind);
      return cluster.plan({}, cluster.evidence(change));
    };
    assert.match(findDanger(forced('proxmox'), () => ({ ha }))?.details.join() ?? '', /HA guests of n1 a second time/);
    assert.match(findDanger(forced('pacemaker'))?.details.join() ?? '', /would fence n1/);
    assert.match(plan('proxmox', () => ({ ha, isWatchdogArmed: true })).warnings.join(), /watchdog resets n2 and n3/);
    assert.match(plan('pacemaker', () => ({ hasSystemd: false })).warnings.join(), /does not last across a reboot/);

    const withDlm = plan('pacemaker', ({ hostname }) => ({ hasDlm: hostname === 'n3' }));
    assert.deepEqual(listCommands(withDlm), ['n3: systemctl reboot --force']);
    assert.deepEqual(
      changesOf(withDlm).filter((change) => change.startsWith('n3')),
      ['n3 hold'],
    );
  });
});

for (const [active, standby] of [
  ['n1', 'n2'],
  ['n2', 'n1'],
] as const)
  test(`of two quorate nodes, ${active} with the promoted instance is kept, and the other choice warns of the fencing`, () => {
    const cluster = forced('pacemaker', 2, (text) => text.replace('votequorum\n', '$&  two_node: 1\n'));
    const flags = { isFenceDevice: false, isClone: true, needsPromotion: true, isWanted: true, isManaged: true };
    const evidence = cluster.evidence(({ hostname, ring }) => ({
      ring: ring && { ...ring, isQuorate: true, expectedVotes: 2 },
      pacemaker: {
        dc: hostname,
        isQuorate: true,
        isPaused: false,
        nodes: [],
        unfenced: [hostname === active ? standby : active],
        resources: [
          { ...flags, id: 'db', state: 'running', nodes: [hostname], promotedOn: hostname === active ? [active] : [] },
        ],
      },
    }));
    assert.deepEqual(cluster.plan({}, evidence).protection?.kept, [active]);
    assert.match(
      cluster.plan({ keepDataOf: standby }, evidence).warnings.join(),
      RegExp(`Fencing of ${active} has failed`),
    );
  });
