import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { HealthProblem } from '../../../agent/core/health/node/reported.ts';
import { fault } from '../../../agent/core/health/node/fault.ts';
import type { NodeReport } from '../../../agent/rpc/api.ts';
import { nodeId } from '../../../agent/core/totem/ids.ts';
import type { AgentHostReport as HostReport } from '../../../electron/host/fleet/host-report.ts';
import { emptyClusters, wasRemoved } from '../../../electron/host/fleet/clusters.ts';
import { newsIn } from '../../../electron/host/fleet/pace.ts';
import { report, view, reporter, type Scene } from './node-reports.ts';

/** The fields in which a node reports one fault of its own. */
const reporting = (id: Parameters<typeof fault>[1], trouble: HealthProblem) => ({
  trouble,
  findings: [
    {
      ...fault(trouble.part, id, trouble.reason),
      sinceMs: trouble.sinceMs,
      ...(id === 'silent' && { silentProgram: 'pmxcfs' as const }),
    },
  ],
});

describe('the picture of a cluster', () => {
  test('takes no removed host for the new node that got its id', () => {
    const old = reporter({ local: 3, ring: [], state: { kind: 'down', reason: 'it was removed' } });
    const removed = {
      ...old,
      report: {
        ...old.report,
        hostname: 'former',
        addresses: [{ interface: 'e', address: '10.9.9.9', prefix: 24, family: 4 }],
      },
    } as const;
    const seen = view(reporter({ local: 1 }), reporter({ local: 2 }), removed);
    assert.deepEqual(
      seen.members.map(({ hostId, status }) => [hostId, status.state]),
      [
        ['h1', 'online'],
        ['h2', 'online'],
        [null, 'online'],
      ],
    );
  });

  test('names the nodes that reach each other only through a third, without which the cluster would stop', () => {
    const [two, three] = [2, 3].map((local) => reporter({ local }));
    assert.ok(two?.report.engine && three?.report.engine);
    const down = { link: 0, address: '', connected: false, state: 'down', since: null, latencyUs: null, mtu: null };
    const detours = [{ from: nodeId(2), to: nodeId(3), through: nodeId(1) }];
    const broken = (one: HostReport, peer: number): HostReport => ({
      ...one,
      report: {
        ...one.report,
        engine: one.report.engine && {
          ...one.report.engine,
          detours,
          links: [{ ...down, state: 'down', peer: nodeId(peer), failures: 1 }],
        },
      },
    });
    const seen = view(broken(two, 3), broken(three, 2), reporter({ local: 1 }));
    assert.equal(
      seen.health.headline,
      'pve2 and pve3 reach each other only through pve1. One failure makes the cluster read-only.',
    );
    assert.deepEqual(
      seen.members.map(({ ifItFailed }) => ifItFailed?.quorate),
      [false, true, true],
    );
  });

  test('with every node there it is quorate and says so', () => {
    const seen = view(reporter({ local: 1 }), reporter({ local: 2 }), reporter({ local: 3 }));
    assert.equal(seen.summary, 'Quorate: 3 of 3 votes, 2 needed.');
    assert.equal(seen.writability, 'writable');
    assert.equal(seen.ringId, '1.20');
    assert.deepEqual(
      seen.members.map(({ hostId, state, runningVersion, diskVersion }) => [
        hostId,
        state,
        runningVersion,
        diskVersion,
      ]),
      [
        ['h1', 'member', 3, 3],
        ['h2', 'member', 3, 3],
        ['h3', 'member', 3, 3],
      ],
    );
  });
  test('without quorum it says what is missing', () => {
    const seen = view(reporter({ local: 1, ring: [1] }), reporter({ local: 2 }, false), reporter({ local: 3 }, false));
    assert.equal(seen.summary, 'No quorum: 1 of 3 votes, 2 needed.');
    assert.equal(seen.health.headline, 'pve2 and pve3 are offline. Read-only until one more node returns.');
    assert.equal(seen.writability, 'read-only');
    const five = view(reporter({ local: 1, nodes: 5, ring: [1] }));
    assert.match(five.health.headline, /until 2 more nodes return\.$/);
  });
  test('the vote of a QDevice counts among the ways back to quorum', () => {
    const headline = (ring: readonly number[]): string => {
      const host = reporter({ local: 1, nodes: 4, ring });
      const engine = host.report.engine ?? assert.fail();
      const members = ring.map((id) => ({ nodeId: nodeId(id), votes: false, client: 'answers' as const }));
      const device = { host: 'q', votes: 1, members };
      const quorum = { ...engine.quorum, expectedVotes: 5, witness: device };
      return view({ ...host, report: { ...host.report, engine: { ...engine, quorum } } }).health.headline;
    };
    assert.match(headline([1]), /\. Read-only until one more node returns and the QDevice votes\.$/);
    assert.match(headline([1, 2]), /\. Read-only until the QDevice votes, or one more node returns\.$/);
  });
  test('the quorate side of a partition is believed, whichever report comes first', () => {
    const minority = reporter({ local: 1, ring: [1] });
    const majority = reporter({ local: 2, ring: [2, 3] });
    for (const order of [
      [minority, majority],
      [majority, minority],
    ]) {
      const seen = view(...order);
      assert.equal(seen.reportedBy, 'h2');
      assert.deepEqual(
        seen.members.map(({ state }) => state),
        ['absent', 'member', 'member'],
      );
    }
  });
  test('a node whose engine hangs and still counts all five is not believed: four say that they are in a newer ring', () => {
    const hung = reporter({ local: 5, nodes: 5 });
    const others = [1, 2, 3, 4].map((local) => reporter({ local, nodes: 5, ring: [1, 2, 3, 4], sequence: 0x24 }));
    for (const reporters of [
      [hung, ...others],
      [...others, hung],
      [hung, ...others.slice(0, 1)],
    ]) {
      const seen = view(...reporters);
      assert.equal(seen.ringId, '1.24');
      assert.equal(seen.members[4]?.state, 'absent');
    }
  });
  test('a node that is cut off is not believed, neither before the others have a new ring nor while they form it', () => {
    const alone = reporter({ local: 5, nodes: 5, ring: [5], sequence: 0x28 });
    const before = [1, 2, 3, 4].map((local) => reporter({ local, nodes: 5 }));
    assert.equal(view(alone, ...before).quorum.quorate, true);
    const forming = [1, 2, 3, 4].map((local) => reporter({ local, nodes: 5, state: { kind: 'forming' } }));
    assert.equal(view(alone, ...forming).engineState.kind, 'forming');
    const after = [1, 2, 3, 4].map((local) => reporter({ local, nodes: 5, ring: [1, 2, 3, 4], sequence: 0x24 }));
    assert.equal(view(alone, ...forming.slice(0, 2), ...after.slice(2)).engineState.kind, 'forming');
    assert.equal(view(alone, ...after).ringId, '1.24');
  });
  test('the ring changes on the screen when most of its members are in the new one', () => {
    const before = (local: number): HostReport => reporter({ local, nodes: 5 });
    const after = (local: number): HostReport => reporter({ local, nodes: 5, ring: [1, 2, 3, 4], sequence: 0x24 });
    assert.equal(view(after(1), before(2), before(3), before(4)).ringId, '1.20');
    assert.equal(view(after(1), after(2), after(3), before(4)).ringId, '1.24');
  });
  test('a node whose /etc/pve or engine is dead is marked, with the reason, and the picture comes from another', () => {
    const seen = view(
      reporter({ local: 1, files: false }),
      reporter({ local: 2 }),
      reporter({ local: 3, state: { kind: 'down', reason: 'it does not answer' } }),
    );
    assert.equal(seen.reportedBy, 'h2');
    assert.deepEqual(
      seen.members.map(({ trouble }) => trouble),
      [{ part: 'files', reason: 'it crashed.' }, null, { part: 'engine', reason: 'it does not answer.' }],
    );
    assert.match(seen.health.headline, /^The cluster engine is down on pve3\..* Degraded: /);
  });
  test('a node whose engine is down is not believed over one that is in the ring', () => {
    const down = reporter({ local: 1, state: { kind: 'down', reason: 'it crashed' } });
    const seen = view(down, reporter({ local: 2, ring: [2, 3] }));
    assert.equal(seen.reportedBy, 'h2');
    assert.equal(seen.members[0]?.runningVersion, null);
    assert.equal(seen.members[0]?.diskVersion, 3);
  });
  test('with every engine down the reason is shown and nobody is a member', () => {
    const seen = view(reporter({ local: 1, state: { kind: 'down', reason: 'it crashed' } }));
    assert.match(seen.health.headline, /^The cluster engine is down on pve1\..* The cluster is read-only\.$/);
    assert.deepEqual(seen.members[0]?.status, { state: 'stopped', isOut: true, responds: true, why: 'It crashed.' });
    assert.ok(seen.members.every(({ state, ifItFailed }) => state === 'absent' && ifItFailed === null));
  });
  test('the sentence of the node itself is shown, and its last words are not', () => {
    const trouble = {
      part: 'engine',
      reason: 'the program pmxcfs does not answer; it was paused',
      sinceMs: 400,
    } as const;
    const silent = reporter({ local: 1, state: { kind: 'down', reason: trouble.reason } });
    const seen = view(
      { ...silent, report: { ...silent.report, ...reporting('silent', trouble) } },
      reporter({ local: 2, ring: [2, 3] }),
    );
    assert.deepEqual(seen.members[0]?.status, {
      state: 'offline',
      isOut: true,
      responds: true,
      sinceMs: 1400,
      why: 'The program pmxcfs does not answer; it was paused.',
    });
    assert.deepEqual(seen.members[0]?.trouble, { part: 'engine', reason: `${trouble.reason}.` });
    assert.equal(seen.summary, 'Quorate: 2 of 3 votes, 2 needed.');
  });
  test('a member whose machine has a fault works, and asks for attention', () => {
    const trouble = { part: 'machine', reason: 'the disk of /var/log is full', sinceMs: null } as const;
    const one = reporter({ local: 1 });
    const seen = view({ ...one, report: { ...one.report, ...reporting('trouble', trouble) } }, reporter({ local: 2 }));
    const [member] = seen.members;
    assert.deepEqual(
      [member?.machineFault, member?.trouble, member?.status],
      [trouble.reason, null, { state: 'online' }],
    );
    assert.equal(seen.health.level, 'notice');
    assert.match(seen.health.headline, /^pve\d: The disk of \/var\/log is full\.$/);
  });
  test('a node that runs alone tells why; without a cause only what is known is shown', () => {
    const alone = reporter({ local: 1, ring: [1] });
    const majority = reporter({ local: 2, ring: [2, 3] });
    const trouble = {
      part: 'ring',
      reason: 'the cluster key on this node differs from the one on pve2',
      sinceMs: null,
    } as const;
    const told = view({ ...alone, report: { ...alone.report, ...reporting('trouble', trouble) } }, majority);
    assert.deepEqual(told.members[0]?.status, {
      state: 'cut-off',
      isOut: true,
      responds: true,
      why: 'The cluster key on this node differs from the one on pve2.',
    });
    assert.equal(told.members[0].trouble, null);
    assert.equal(view(alone, majority).members[0]?.status.why, 'SSH works, but the other nodes cannot reach it.');
  });
  test('with nobody reachable the last picture stays, marked as such', () => {
    const seen = view(reporter({ local: 1 }, false));
    assert.equal(seen.reportedBy, null);
    assert.equal(seen.writability, 'unknown');
    assert.equal(seen.summary, 'Last known: Quorate: 3 of 3 votes, 2 needed.');
    assert.ok(seen.members.every(({ runningVersion, ifItFailed }) => runningVersion === null && ifItFailed === null));
  });
  test('what would happen if a member failed', () => {
    const three = view(reporter({ local: 1 }));
    assert.deepEqual(three.members[2]?.ifItFailed, { votes: 2, quorate: true });
    const two = view(reporter({ local: 1, ring: [1, 2] }));
    assert.deepEqual(two.members[1]?.ifItFailed, { votes: 1, quorate: false });
    assert.equal(two.members[2]?.ifItFailed, null);
  });
});

describe('which hosts form which cluster', () => {
  const member = (scene: Scene, host: string, reachable = true, lab = false) => ({
    ...reporter(scene, reachable),
    hostId: host,
    lab,
  });
  test('hosts of one cluster share one view, named after it', () => {
    const clusters = emptyClusters();
    const views = clusters.update([member({ local: 1 }, 'a'), member({ local: 2 }, 'b')], [], 1000);
    assert.deepEqual(
      views.map(({ id }) => id),
      ['demo'],
    );
    assert.equal(clusters.clusterOf('b'), 'demo');
  });
  test('two clusters of one name stay two, and keep their ids', () => {
    const clusters = emptyClusters();
    const first = member({ local: 1 }, 'a');
    const second = member({ local: 1, net: '10.9.9' }, 'b');
    const before = clusters.update([first, second], [], 1000).map(({ id }) => id);
    assert.equal(before.length, 2);
    assert.equal(new Set(before).size, 2);
    const ofSecond = clusters.clusterOf('b');
    clusters.update([second, first], [], 1000);
    assert.equal(clusters.clusterOf('b'), ofSecond);
    clusters.update([second], [], 1000);
    assert.equal(clusters.clusterOf('b'), ofSecond);
  });
  test('a lab cluster is not taken for a real one of the same name', () => {
    const clusters = emptyClusters();
    clusters.update([member({ local: 1 }, 'a'), member({ local: 1 }, 'l', true, true)], [], 1000);
    assert.notEqual(clusters.clusterOf('a'), clusters.clusterOf('l'));
  });
  test('a cluster stays when its nodes die, and goes when they leave it', () => {
    const clusters = emptyClusters();
    clusters.update([member({ local: 1 }, 'a')], [], 1000);
    const lost = [member({ local: 1 }, 'a', false)];
    assert.equal(clusters.update(lost, [], 2000)[0]?.reportedBy, 'a', 'it may be connected again at once');
    assert.ok(clusters.settling);
    const [old] = clusters.update(lost, [], 3000);
    assert.deepEqual([old?.reportedBy, old?.asOfMs, old?.health.level], [null, 1000, 'unreachable']);
    const alone = { ...member({ local: 1 }, 'a'), report: { ...report({ local: 1 }), engine: null } };
    assert.deepEqual(clusters.update([alone], [], 1000), []);
    assert.equal(clusters.clusterOf('a'), null);
  });
  test('a member nobody is connected to is linked to the host entry of its address', () => {
    const clusters = emptyClusters();
    const [seen] = clusters.update(
      [member({ local: 1 }, 'a')],
      [{ id: 'x', address: '10.0.0.3', connection: { kind: 'connecting' } }],
      1000,
    );
    assert.deepEqual(
      seen?.members.map(({ hostId }) => hostId),
      ['a', null, 'x'],
    );
  });
});

describe('when a ring breaks', () => {
  const at = (heardMs: number, scene: Scene) => ({
    ...reporter({ nodes: 4, ...scene }),
    hostId: `h${scene.local}`,
    lab: false,
    heardMs,
  });
  const whole = (heardMs: number) => [1, 2, 3, 4].map((local) => at(heardMs, { local }));

  test('the view of a node that is alone is not shown while the others have yet to agree', () => {
    const clusters = emptyClusters();
    const votes = (reports: Parameters<typeof clusters.update>[0], nowMs: number): number | undefined =>
      clusters.update(reports, [], nowMs)[0]?.quorum.totalVotes;
    assert.equal(votes(whole(0), 0), 4);
    const alone = at(1000, { local: 4, ring: [4], sequence: 0x24 });
    const forming = at(1000, { local: 3, state: { kind: 'forming' } });
    assert.equal(votes([at(1000, { local: 1 }), at(1000, { local: 2 }), forming, alone], 1000), 4);
    const rest = [1, 2, 3].map((local) => at(1300, { local, ring: [1, 2, 3], sequence: 0x24 }));
    assert.equal(votes([...rest, alone], 1300), 3);
  });
  test('a loss of quorum shows at once when no node that answers contradicts it, else after a second', () => {
    const half = [1, 2].map((local) => at(2000, { local, ring: [1, 2], sequence: 0x24 }));
    const isQuorate = (others: number, nowMs: readonly number[]): boolean[] => {
      const clusters = emptyClusters();
      clusters.update(whole(0), [], 0);
      const dead = [3, 4].map((local) => at(others, { local }));
      return nowMs.map((now) => clusters.update([...half, ...dead], [], now)[0]?.quorum.quorate === true);
    };
    assert.deepEqual(isQuorate(0, [2000]), [false]);
    assert.deepEqual(isQuorate(2000, [2000, 2900, 3000]), [true, true, false]);
  });
  test('its parts are told with their nodes, and whether each has quorum', () => {
    const cut = reporter({ local: 3, ring: [3], sequence: 0x24 });
    const seen = view(reporter({ local: 1, ring: [1, 2], sequence: 0x24 }), cut);
    assert.deepEqual(seen.islands, [
      { nodeIds: [1, 2], quorate: true, votes: { total: 2, expected: 3, needed: 2 } },
      { nodeIds: [3], quorate: false, votes: { total: 1, expected: 3, needed: 2 } },
    ]);
    assert.deepEqual(view(reporter({ local: 1 }), reporter({ local: 2 })).islands, []);
  });
});

describe('a host that the cluster has taken out of its node list', () => {
  // Its own report is of three nodes still.
  const removed = reporter({ local: 3, ring: [3] });
  test('has left, when the quorate part says so', () => {
    const seen = view(reporter({ local: 1, nodes: 2, version: 4 }), removed);
    assert.ok(wasRemoved('h3', seen));
    assert.ok(!wasRemoved('h1', seen));
  });
  test('has not left as far as anybody knows, when it alone answers, or a part without quorum', () => {
    assert.ok(!wasRemoved('h3', view(removed)));
    assert.ok(!wasRemoved('h3', view(reporter({ local: 1, nodes: 2, ring: [1], version: 4 }), removed)));
  });
});

describe('a cluster with a node that is cut off', () => {
  const telling = (scene: Scene, more: Partial<NodeReport>): HostReport => ({
    ...reporter(scene),
    report: { ...report(scene), ...more },
  });
  const majority = (more: Partial<NodeReport> = {}): HostReport[] =>
    [1, 2].map((local) => telling({ local, ring: [1, 2] }, more));
  const alone = { local: 3, ring: [3] };
  const apply = {
    id: 'a1',
    author: 'ann@laptop',
    leader: 'pve1',
    startedMs: 0,
    fromVersion: 2,
    version: 4,
    method: 'reload',
    phase: 'confirm',
    changes: [],
    remainingMs: 5000,
  } as const;

  test('has a trial only while the majority has it', () => {
    assert.equal(view(...majority({ apply }), telling(alone, { apply })).apply?.id, 'a1');
    assert.equal(view(...majority(), telling(alone, { apply })).apply, null);
  });

  test('has no trial without quorum once the node has rolled back by its own clock', () => {
    assert.equal(view(telling(alone, { apply })).apply?.id, 'a1');
    for (const remainingMs of [0, null])
      assert.equal(view(telling(alone, { apply: { ...apply, remainingMs } })).apply, null);
  });

  test('does not repeat that node’s belief that the others are off, but a cause that it has found', () => {
    const lost = (id: 'no-answer' | 'trouble', reason: string) =>
      view(...majority(), telling(alone, reporting(id, { part: 'ring', reason, sinceMs: 1 }))).members[2];
    const mistaken = lost('no-answer', 'no answer comes from pve1, pve2: they are off, or the network between is down');
    assert.equal(mistaken?.status.why, 'SSH works, but the other nodes cannot reach it.');
    assert.equal(mistaken.findings, undefined);
    const unheard = reporting('no-answer', { part: 'ring', reason: 'no answer comes from pve1, pve2', sinceMs: 1 });
    assert.equal(view(...majority(), telling(alone, unheard)).health.causes[0]?.fault, 'node-absent');
    assert.equal(
      lost('trouble', 'the cluster key on this node differs from the one on pve1')?.status.why,
      'The cluster key on this node differs from the one on pve1.',
    );
  });

  test('takes the standby from the majority, and gives no alarm for that node', () => {
    const standby = [{ nodeId: 3, sinceMs: 500, by: 'ann@laptop' }];
    const planned = view(...majority({ standby }), telling(alone, { standby: [] }));
    assert.deepEqual([planned.members[2]?.maintenanceMs, planned.health.level], [500, 'notice']);
    assert.equal(view(...majority({ standby: [] }), telling(alone, { standby })).health.level, 'degraded');
  });
});

test('a report has news when more than its measurements have changed', () => {
  const before = report({ local: 1 });
  const load = { cpu: 0.5, memoryUsed: 1, memoryTotal: 2 };
  assert.equal(newsIn({ ...before, clockMs: 2000, load }), newsIn(before));
  for (const change of [{ ring: [1, 2] }, { files: false }, { version: 4 }])
    assert.notEqual(newsIn(report({ local: 1, ...change })), newsIn(before));
});
