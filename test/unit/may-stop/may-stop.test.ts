/** Tests the answer to "may this node stop now?" for various clusters. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { printedAnswer } from '../../../agent/cli/health/printed-findings.ts';
import type { NodeFacts } from '../../../agent/core/health/cluster/facts.ts';
import type { StopFacts, StopGuest } from '../../../agent/core/may-stop/facts.ts';
import { mayStop } from '../../../agent/core/may-stop/may-stop.ts';
import { spread } from '../../../agent/core/may-stop/spread.ts';
import { readFailureSimulation } from '../../../agent/core/pacemaker/simulate-failure.ts';
import { describeStopAnswer } from '../../stop-sentences.ts';

const GIB = 1024 ** 3;

interface Case {
  readonly nodes?: number;
  readonly away?: readonly number[];
  readonly behind?: readonly number[];
  readonly flags?: readonly string[];
  readonly more?: Partial<StopFacts>;
}

/** Makes the facts about pve1. */
function factsOf({ nodes = 3, away = [], behind = [], flags = [], more = {} }: Case): StopFacts {
  const all = Array.from({ length: nodes }, (_, index): NodeFacts => {
    const nodeId = index + 1;
    const state = away.includes(nodeId) ? 'absent' : behind.includes(nodeId) ? 'behind' : 'member';
    return {
      nodeId,
      name: `pve${nodeId}`,
      votes: 1,
      state,
      status: { state: state === 'absent' ? 'offline' : 'online' },
    };
  });
  const totalVotes = nodes - away.length;
  const quorum = flags.includes('2Node') ? 1 : Math.floor(nodes / 2) + 1;
  return {
    kind: 'off',
    nodeId: 1,
    nodes: all,
    deciding: 'totem',
    hasFiles: true,
    apart: [],
    linksDown: [],
    quorum: { quorate: totalVotes >= quorum, expectedVotes: nodes, totalVotes, quorum, flags },
    qdeviceAway: false,
    underWay: [],
    guests: [],
    pacemaker: null,
    rooms: all
      .filter(({ nodeId, state }) => nodeId !== 1 && state === 'member')
      .map(({ name: node }) => ({ node, free: 8 * GIB })),
    ...more,
  };
}

const guest = (vmid: number, more: Partial<StopGuest> = {}): StopGuest => ({
  vmid,
  name: `g${vmid}`,
  kind: 'vm',
  runs: true,
  memory: 2 * GIB,
  ...more,
});

const said = (facts: StopFacts): string => describeStopAnswer(mayStop(facts));

describe('may a node stop', () => {
  const cases: readonly (readonly [what: string, given: Case, says: string])[] = [
    [
      'yes: two of three keep quorum',
      {},
      `Yes.
  Without pve1, the other nodes keep quorum: 2 of 3 votes, 2 needed.
  Until pve1 is back, the cluster cannot tolerate another node failure.
`,
    ],
    [
      'yes, and another one may fail too',
      { nodes: 5 },
      `Yes.
  Without pve1, the other nodes keep quorum: 4 of 5 votes, 3 needed.
`,
    ],
    [
      'no: one of three is down',
      { away: [3], more: { guests: [guest(101)] } },
      `No: the other nodes would lose quorum.
  Without pve1 the others have 1 of 3 votes, 2 needed: /etc/pve would be read-only, and no guest could start or migrate.
  g101 (101) stops with pve1.
  pve3 is already down.
`,
    ],
    [
      'no: services need quorum in a cluster without our files',
      { away: [3], more: { deciding: 'corosync', hasFiles: false } },
      `No: the other nodes would lose quorum.
  Without pve1 the others have 1 of 3 votes, 2 needed: services that need quorum would stop.
  pve3 is already down.
`,
    ],
    [
      'no: there is no quorum, and it helps to regain it',
      { away: [2, 3] },
      `No: the cluster has no quorum.
  The cluster currently has no quorum (1 of 3 votes, 2 needed). Keep all nodes running until it is restored.
  pve2 and pve3 are already down.
`,
    ],
    [
      'no: it is alone',
      { nodes: 1 },
      `No: no other node is available.
  Stopping pve1 would stop the whole cluster.
`,
    ],
    [
      'yes: it is away already',
      { away: [1] },
      `Yes.
  pve1 is offline already.
`,
    ],
    [
      'no: the only other one in sync is down',
      { behind: [2] },
      `No: /etc/pve is not working on pve2.
  /etc/pve is not up to date on pve2. Keep pve1 running until synchronization has finished.
  Until pve1 is back, the cluster cannot tolerate another node failure.
`,
    ],
    [
      'no: a change is under way',
      { nodes: 5, more: { underWay: ['ann adds pve6. Wait for its end.'] } },
      `No: a cluster change is in progress.
  ann adds pve6. Wait for its end.
  Without pve1, the other nodes keep quorum: 4 of 5 votes, 3 needed.
`,
    ],
    [
      'yes, but a node is reached only through it',
      { nodes: 5, more: { apart: [2, 3, 4].map((id) => [id, 5] as const) } },
      `Yes, but pve5 would be cut off.
  pve5 reaches the others only through pve1.
  Without pve1, the other nodes keep quorum: 3 of 5 votes, 3 needed.
  Until pve1 is back, the cluster cannot tolerate another node failure.
`,
    ],
    [
      'no: the others reach each other only through it',
      { more: { apart: [[2, 3]] } },
      `No: the other nodes would lose quorum.
  pve3 reaches the others only through pve1. Without pve1 the others have 1 of 3 votes, 2 needed: /etc/pve would be read-only, and no guest could start or migrate.
`,
    ],
    [
      'yes: the bundled engine lets the second of two nodes go on when the first stops in order',
      { nodes: 2, flags: ['2Node', 'WaitForAll'] },
      `Yes.
  Without pve1, the other nodes keep quorum: 1 of 2 votes, 1 needed.
  Until pve1 is back, the cluster cannot tolerate another node failure.
`,
    ],
    [
      'no: with Corosync /etc/pve of two nodes goes on with the lower id only',
      { nodes: 2, flags: ['2Node', 'WaitForAll'], more: { deciding: 'tree' } },
      `No: the other nodes would lose quorum.
  Without pve1 the others have 1 of 2 votes, 1 needed: /etc/pve would be read-only, and no guest could start or migrate.
`,
    ],
    [
      'yes, with a QDevice that is away and links that are down',
      {
        nodes: 4,
        more: {
          qdeviceAway: true,
          linksDown: [
            { nodes: [1, 2], link: 0 },
            { nodes: [2, 3], link: 1 },
            { nodes: [2, 4], link: 1 },
          ],
        },
      },
      `Yes.
  Without pve1, the other nodes keep quorum: 3 of 4 votes, 3 needed.
  Until pve1 is back, the cluster cannot tolerate another node failure.
  The QDevice is not voting.
  Link 1 between pve2 and pve3 and 1 more are down.
`,
    ],
    [
      'yes, but guests stop, and the others have enough memory for them',
      {
        nodes: 5,
        more: { guests: [guest(101), guest(102, { runs: false }), guest(103, { name: null, ownStorages: ['local'] })] },
      },
      `Yes, but 2 guests stop.
  g101 (101) and 103 stop with pve1.
  The other nodes have enough memory for them: migrate them first.
  Only pve1 has the disks of 103: no other node can start it until pve1 is back.
  Without pve1, the other nodes keep quorum: 4 of 5 votes, 3 needed.
`,
    ],
    [
      'yes, but one guest is too large for the others',
      { nodes: 5, more: { guests: [guest(101), guest(102, { memory: 9 * GIB })] } },
      `Yes, but 2 guests stop.
  g101 (101) and g102 (102) stop with pve1.
  The other nodes do not have enough memory for g102 (102).
  Without pve1, the other nodes keep quorum: 4 of 5 votes, 3 needed.
`,
    ],
    [
      'yes: high availability starts the guest again, but not the one whose disk is here',
      {
        nodes: 5,
        more: {
          guests: [
            guest(101, { ha: { by: 'Proxmox VE HA', fate: 'moves' } }),
            guest(102, { ha: { by: 'Proxmox VE HA', fate: 'moves' }, ownStorages: ['local-lvm'] }),
          ],
          rooms: [],
        },
      },
      `Yes, but 1 guest stops.
  g102 (102) stops with pve1.
  No other node can take it now.
  Proxmox VE HA restarts g101 (101) on another node.
  Only pve1 has the disks of g102 (102): no other node can start it until pve1 is back.
  Without pve1, the other nodes keep quorum: 4 of 5 votes, 3 needed.
`,
    ],
    [
      'yes, but Pacemaker has no place for a service',
      {
        nodes: 5,
        more: {
          guests: null,
          pacemaker: [
            { name: 'ip', fate: 'moves', to: ['pve2'] },
            { name: 'disk', fate: 'stops', to: [] },
            { name: 'db', fate: 'promoted', to: ['pve3'] },
          ],
        },
      },
      `Yes, but disk stops and its guests are unknown.
  disk stops, because Pacemaker cannot find another suitable node.
  The guests on pve1 could not be listed.
  Pacemaker moves ip to pve2.
  Pacemaker promotes db on pve3.
  Without pve1, the other nodes keep quorum: 4 of 5 votes, 3 needed.
`,
    ],
    [
      'yes, but guests and a service stop: the headline has both, and the guests first',
      { nodes: 5, more: { guests: [guest(101)], pacemaker: [{ name: 'fence-pve3', fate: 'stops', to: [] }] } },
      `Yes, but 1 guest stops and fence-pve3 stops.
  g101 (101) stops with pve1.
  fence-pve3 stops, because Pacemaker cannot find another suitable node.
  The other nodes have enough memory for it: migrate it first.
  Without pve1, the other nodes keep quorum: 4 of 5 votes, 3 needed.
`,
    ],
    [
      'yes: guests run on while the engine restarts',
      { nodes: 5, more: { kind: 'pause', guests: [guest(101)] } },
      `Yes.
  Without pve1, the other nodes keep quorum: 4 of 5 votes, 3 needed.
`,
    ],
    [
      'yes, but its guests leave the cluster with it: of two nodes one remains, which needs its own vote only',
      { nodes: 2, more: { kind: 'leave', guests: [guest(101, { runs: false })] } },
      `Yes, but 1 guest leaves with it.
  g101 (101) leaves the cluster with pve1, unless you migrate it first.
  Without pve1, the cluster would have 1 of 1 vote, 1 needed.
`,
    ],
  ];
  for (const [what, given, says] of cases) test(what, () => assert.equal(said(factsOf(given)), says));

  test('a program reads the same from the fields', () => {
    const { answer, findings } = printedAnswer(mayStop(factsOf({ away: [3] })));
    assert.equal(answer, 'no');
    assert.deepEqual(
      findings.map(({ id, weight }) => `${weight} ${id}`),
      ['prevents quorum', 'fact nodes'],
    );
  });
});

describe('places for the guests of a node', () => {
  const rooms = (...free: readonly (number | null)[]) =>
    free.map((gib, index) => ({ node: `pve${index + 2}`, free: gib === null ? null : gib * GIB }));
  const where = (guests: readonly StopGuest[], ...free: readonly (number | null)[]): string => {
    const { left, moves } = spread(guests, rooms(...free));
    const placed = moves.map(({ target, vmid }) => `${vmid} ${target}`);
    return [...placed, ...left.map(({ vmid }) => `${vmid} nowhere`)].join(', ');
  };
  const large = guest(101, { memory: 6 * GIB });
  const small = guest(102);
  const off = guest(103, { runs: false });

  test('the largest guest goes where the most memory is free', () => {
    assert.equal(where([small, large], 5, 7), '101 pve3, 102 pve2');
    assert.equal(where([small, large], 3, 9), '101 pve3, 102 pve2');
    assert.equal(where([guest(101), guest(102), guest(103)], 9, 9), '101 pve2, 102 pve3, 103 pve2');
  });
  test('a guest that runs goes nowhere when no node has its memory; one that is off needs none', () => {
    assert.equal(where([small, large, off], 3, 1), '102 pve2, 103 pve2, 101 nowhere');
    assert.equal(where([off], 0), '103 pve2');
  });
  test('nodes whose memory is unknown take the rest in turn', () => {
    assert.equal(where([large, small], 3, null), '101 pve3, 102 pve2');
    assert.equal(where([guest(101), guest(102), guest(103)], null, null), '101 pve2, 102 pve3, 103 pve2');
  });
  test('without another node there is no place', () => {
    assert.equal(where([small]), '102 nowhere');
    assert.equal(where([], 4), '');
  });
});

describe('nodes that stop together', () => {
  const drained = (facts: StopFacts, more: Partial<NodeFacts> = {}): StopFacts => ({
    ...facts,
    nodes: facts.nodes.map((node) => (node.nodeId === 2 ? { ...node, inStandby: true, ...more } : node)),
  });
  const together = (nodes: number): string =>
    describeStopAnswer(
      mayStop(
        factsOf({ nodes, more: { alongWith: [2], guests: [guest(101)] } }),
        factsOf({ nodes, more: { nodeId: 2, alongWith: [1] } }),
      ),
    );

  test('the votes are counted without all of them, and said once', () => {
    assert.match(
      together(3),
      /^No: the other nodes would lose quorum\.\n {2}Without pve1 and pve2 the others have 1 of 3/,
    );
    assert.match(together(5), /^Yes, but 1 guest stops\.\n {2}g101 \(101\) stops with pve1\./);
    assert.equal(together(5).match(/Without pve1 and pve2, the other nodes keep quorum: 3 of 5/g)?.length, 1);
  });

  test('a drained node counts as about to stop, unless its standby may be permanent', () => {
    assert.equal(mayStop(drained(factsOf({}))).headline, 'No: quorum is lost if pve2 stops too');
    assert.equal(
      mayStop(drained(factsOf({}), { hasForeignStandby: true })).headline,
      'Yes, but quorum is lost if pve2 stops too',
    );
    assert.equal(mayStop(drained(factsOf({ nodes: 5 }))).headline, 'Yes');
    assert.equal(mayStop(drained(factsOf({ more: { kind: 'pause' } }))).headline, 'Yes');
  });

  test('a loss of quorum names the nodes that their watchdogs reset', () => {
    const facts = factsOf({ away: [3] });
    const nodes = facts.nodes.map((node): NodeFacts => ({ ...node, isWatchdogArmed: true }));
    assert.match(said({ ...facts, nodes }), /The watchdog would reset pve2, which stops everything/);
    assert.doesNotMatch(said(facts), /watchdog/);
  });
});

test('a simulation that did not finish is no answer', () => {
  assert.equal(readFailureSimulation(''), null);
  for (const printed of ['silent\n', '<crm_mon/>\ffailed\n'])
    assert.throws(() => readFailureSimulation(printed), /could not predict/);
});
