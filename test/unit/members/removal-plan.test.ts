/**
 * Tests the plan for the removal of one or several nodes: with quorum, without it, and with the quorum of "pvecm expected".
 */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { newConf } from '../../../agent/core/conf/index.ts';
import { modelOf } from '../../../agent/core/conf/read-model.ts';
import type { EngineStatus } from '../../../agent/core/engine/engine.ts';
import { planRemoval, withAnswers, type RemovalKnown } from '../../../agent/changes/remove/plan.ts';
import { nodeId } from '../../../agent/core/totem/ids.ts';

/** `alive`: how many of the nodes are in the ring. `expected`: the votes that "pvecm expected" has set. */
function known(count: number, alive: number, expected = count): RemovalKnown {
  const present = newConf({
    clusterName: 'c',
    transport: 'knet',
    secauth: 'on',
    nodes: Array.from({ length: count }, (_, index) => ({
      nodeId: index + 1,
      name: `pve${index + 1}`,
      votes: 1,
      addresses: [{ link: 0, address: `10.0.0.${index + 1}` }],
    })),
  });
  const members = modelOf(present).nodelist.map((node, index) => ({
    nodeId: nodeId(index + 1),
    name: node.name,
    votes: 1,
    addresses: node.addresses,
    local: index === 0,
    state: index < alive ? ('member' as const) : ('absent' as const),
  }));
  const quorum = Math.floor(expected / 2) + 1;
  const status: EngineStatus = {
    engine: 'totem',
    state: { kind: 'operational' },
    clusterName: 'c',
    configVersion: 1,
    transport: 'knet',
    localNode: nodeId(1),
    ringId: null,
    members,
    links: [],
    quorum: {
      quorate: alive >= quorum,
      expectedVotes: expected,
      highestExpected: expected,
      totalVotes: alive,
      quorum,
      flags: [],
    },
  };
  const guestsOf = (name: string): number[] => (name === 'pve2' ? [102] : []);
  return { status, present, guestsOf, facts: new Map(), history: [], digest: (text) => text };
}

const planned = (state: RemovalKnown, ...names: string[]) => {
  const made = planRemoval(state, names);
  assert.ok(made.ok, made.ok ? '' : made.error);
  return made.value;
};
const refusal = (state: RemovalKnown, ...names: string[]): string => {
  const made = planRemoval(state, names);
  return made.ok ? 'planned' : made.error;
};

test('a removal that restarts Corosync, because an earlier edit waits for that, says so', () => {
  const state = known(4, 3);
  const kept = { cluster_name: 'c', ip_version: 'ipv6', netmtu: null, transport: 'knet', version: '2' };
  const facts = new Map([1, 2, 3].map((id) => [id, { nodeId: id, name: `pve${id}`, disk: null, running: 1, kept }]));
  const status: EngineStatus = { ...state.status, engine: 'corosync' };
  const { apply, plan } = planned({ ...state, status, facts }, 'pve4');
  assert.equal(apply.method, 'whole-restart');
  assert.match(plan.warnings[0] ?? '', /wait(s|ing) for Corosync to be restarted on pve1, pve2 and pve3/);
});

describe('the last survivor', () => {
  for (const count of [2, 3, 4, 5])
    test(`of ${count} nodes removes all others at once`, () => {
      const others = Array.from({ length: count - 1 }, (_, index) => `pve${index + 2}`);
      const { apply, plan } = planned(known(count, 1), ...others);
      assert.deepEqual(
        modelOf(apply.text).nodelist.map(({ name }) => name),
        ['pve1'],
      );
      assert.deepEqual(plan.after, { present: 1, expected: 1, quorum: 1 });
      assert.equal(plan.regainsQuorum, true);
      // One of two nodes has half of the votes, and no quorum by itself.
      assert.equal(plan.mayGoOnElsewhere, count > 2);
    });

  test('is told the command that works when it names too few', () => {
    const said = refusal(known(4, 1), 'pve3');
    assert.match(said, /has no quorum, .* remove them together: pvecm delnode pve2 pve3 pve4 --off$/);
    const [, names = ''] = /delnode (.*) --off$/.exec(said) ?? [];
    planned(known(4, 1), ...names.split(' '));
  });

  test('removes the others one by one after "pvecm expected 1"', () => {
    const { plan } = planned(known(3, 1, 1), 'pve2');
    assert.deepEqual(plan.after, { present: 1, expected: 1, quorum: 1 });
    assert.equal(plan.mayGoOnElsewhere, true);
    assert.match(plan.warnings.at(-1) ?? '', /pve2 and pve3 are offline and have most of the votes/);
  });
});

describe('a removal', () => {
  test('of two of five dead nodes is enough for quorum, and the fifth may come back', () => {
    assert.deepEqual(planned(known(5, 2), 'pve3', 'pve4').plan.after, { present: 2, expected: 3, quorum: 2 });
    assert.match(refusal(known(5, 2), 'pve3'), /pvecm delnode pve3 pve4 pve5 --off$/);
  });

  test('of a running node that would cost the quorum names the dead ones too', () => {
    assert.match(refusal(known(3, 2), 'pve2'), /would lose quorum: .*: pvecm delnode pve2 pve3 --off$/);
  });

  test('with quorum asks for nothing', () => {
    const { plan } = planned(known(3, 2), 'pve3');
    assert.deepEqual([plan.regainsQuorum, plan.mayGoOnElsewhere], [false, false]);
  });

  test('has the warnings of the dependents in the fields of earlier releases, and its own last', () => {
    const { plan } = planned(known(3, 1, 1), 'pve2');
    const warning = (id: string) => ({ id, title: id, verdict: 'warns', detail: `of ${id}` }) as const;
    const { firewallWarnings, guestWarnings, warnings } = withAnswers(plan, [warning('guests'), warning('firewall')]);
    assert.deepEqual([guestWarnings, firewallWarnings], [['of guests'], ['of firewall']]);
    assert.deepEqual(warnings, ['of guests', 'of firewall', ...plan.warnings]);
  });

  test('counts a node once, whatever it is called', () => {
    assert.deepEqual(
      planned(known(5, 5), 'pve3', '3', 'pve2').plan.nodes.map(({ name }) => name),
      ['pve2', 'pve3'],
    );
  });

  test('offers the name that was meant', () => {
    const state = known(3, 3);
    for (const wanted of ['PVE2', 'pve-2', 'pve2.example.org', '10.0.0.2'])
      assert.match(refusal(state, wanted), /Did you mean pve2\?$/, wanted);
    assert.match(refusal(state, 'pve9'), /The nodes are pve1, pve2, pve3$/);
  });
});
