/** The plan of an apply, made before anything is changed. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { planApply, type Known } from '../../../agent/core/changes/edit-conf/plan.ts';
import { newConf } from '../../../agent/core/conf/index.ts';
import type { EngineStatus } from '../../../agent/core/engine/engine.ts';
import { nodeId } from '../../../agent/core/totem/ids.ts';

const conf = (count: number): string =>
  newConf({
    clusterName: 'c',
    transport: 'knet',
    secauth: 'on',
    nodes: Array.from({ length: count }, (_, index) => ({
      nodeId: index + 1,
      name: `n${index + 1}`,
      votes: 1,
      addresses: [{ link: 0, address: `10.0.0.${index + 1}` }],
    })),
  });

/** A cluster of so many nodes, the last of which may be absent. */
function known(count: number, options: { absent?: number; diskVersion?: number } = {}): Known {
  const present = conf(count);
  const { absent = 0 } = options;
  const members = Array.from({ length: count }, (_, index) => ({
    nodeId: nodeId(index + 1),
    name: `n${index + 1}`,
    votes: 1,
    local: index === 0,
    addresses: [{ link: 0, address: `10.0.0.${index + 1}` }],
    state: index < count - absent ? ('member' as const) : ('absent' as const),
  }));
  const quorum = Math.floor(count / 2) + 1;
  const status: EngineStatus = {
    engine: 'corosync',
    state: { kind: 'operational' },
    clusterName: 'c',
    configVersion: 1,
    transport: 'knet',
    localNode: nodeId(1),
    ringId: null,
    members,
    links: [],
    quorum: {
      quorate: true,
      expectedVotes: count,
      highestExpected: count,
      totalVotes: count - absent,
      quorum,
      flags: [],
    },
  };
  const disk = { version: options.diskVersion ?? 1, digest: present };
  const facts = new Map(
    members.map((one) => [one.nodeId as number, { nodeId: one.nodeId, name: one.name, disk, running: 1 }]),
  );
  return { status, present, facts, history: [], digest: (text) => text };
}
const plan = (state: Known, edit: (text: string) => string) =>
  planApply(state, { text: edit(state.present), baseDigest: state.present, editedMs: null });
const good = (state: Known, edit: (text: string) => string) => {
  const made = plan(state, edit);
  assert.ok(made.ok, made.ok ? '' : made.error);
  return made.value;
};
const refusal = (state: Known, edit: (text: string) => string): string => {
  const made = plan(state, edit);
  return made.ok ? 'planned' : made.error;
};
const set = (line: string) => (text: string) => text.replace('  version: 2', `  version: 2\n  ${line}`);

describe('the plan of an apply', () => {
  test('reloads where a reload is enough', () => {
    const { method, nodes, version } = good(known(3), set('token: 4000'));
    assert.deepEqual([method, version], ['reload', 2]);
    assert.deepEqual([...new Set(nodes.map(({ effect }) => effect))], ['loads the file. Nothing restarts.']);
  });

  test('brings no name that a command would refuse, and keeps those that the cluster has', () => {
    const named = (name: string) => (text: string) => text.replace('name: n2', () => `name: ${name}`);
    for (const name of ['x$(touch /tmp/y)', 'büro', "o'neill", 'a b', '-n', 'n2;reboot', 'n\u202e2']) {
      assert.match(refusal(known(3), named(name)), /is not a valid node name/, name);
      const old = known(3);
      const odd = { ...old, present: named(name)(old.present) };
      assert.equal(good(odd, set('token: 4000')).method, 'reload', name);
      assert.match(
        refusal(odd, (text) => text.replace('name: n3', 'name: $HOME')),
        /"\$HOME" is not a valid/,
        name,
      );
      const past = { version: 1, fromVersion: 0, startedMs: 0, outcome: 'confirmed' as const };
      const history = [{ ...past, before: odd.present, after: old.present }];
      assert.ok(plan({ ...old, history }, named(name)).ok, name);
    }
    assert.match(
      refusal(known(3), (text) => text.replace('cluster_name: c', 'cluster_name: $c')),
      /cluster name/,
    );
    const withoutTree = { ...known(3), hasTree: false };
    assert.ok(plan(withoutTree, named('n2.example_lan.com')).ok);
    assert.match(refusal(withoutTree, named('n2;reboot')), /is not a valid name/);
  });

  test('restarts one after the other where every node must, and all at once where nothing else works', () => {
    assert.equal(good(known(3), (text) => text.replace('passive', 'active')).method, 'rolling-restart');
    assert.equal(good(known(3), (text) => text.replace('cluster_name: c', 'cluster_name: d')).method, 'whole-restart');
  });

  test('does not restart one after the other where that would cost the quorum, and says so', () => {
    const two = good(known(2), (text) => text.replace('passive', 'active'));
    assert.equal(two.method, 'whole-restart');
    assert.match(two.warnings.join(' '), /No node can restart its cluster engine without causing a loss of quorum/);
    assert.equal(good(known(3, { absent: 1 }), (text) => text.replace('passive', 'active')).method, 'whole-restart');
  });

  describe('after an edit by hand that waits for a restart of Corosync', () => {
    const started = { cluster_name: 'c', ip_version: 'ipv4-6', netmtu: null, transport: 'knet', version: '2' };
    const byHand = (text: string): string => text.replace('ip_version: ipv4-6', 'ip_version: ipv4');
    /** `waiting`: ids of the nodes whose Corosync has not restarted since the edit. */
    const edited = (waiting: readonly number[]): Known => {
      const state = known(3);
      const facts = [...state.facts].map(([id, one]) => {
        return [id, { ...one, kept: waiting.includes(id) ? started : { ...started, ip_version: 'ipv4' } }] as const;
      });
      return { ...state, present: byHand(state.present), facts: new Map(facts) };
    };

    test('says that a live change would restart Corosync, why, and what helps', () => {
      const { changes, method, warnings } = good(edited([1, 2, 3]), set('token: 4000'));
      assert.equal(method, 'whole-restart');
      assert.match(changes.map(({ sentence }) => sentence).join(' '), /ip_version changes from ipv4-6 to ipv4\./);
      assert.match(
        warnings[0] ?? '',
        /An earlier edit .* wait(s|ing) for Corosync to be restarted on n1, n2 and n3: .*ip_version/,
      );
      assert.match(warnings[0] ?? '', /revert it in corosync\.conf, or restart Corosync on n1, n2 and n3 first/);
    });

    test('names only the nodes that have not restarted', () => {
      assert.match(good(edited([2]), set('token: 4000')).warnings[0] ?? '', /restart Corosync on n2 first/);
      assert.equal(good(edited([]), set('token: 4000')).method, 'reload');
    });

    test('needs no restart when the change takes that edit back', () => {
      const { method, warnings } = good(edited([1, 2, 3]), (text) =>
        set('token: 4000')(text.replace('ip_version: ipv4', 'ip_version: ipv4-6')),
      );
      assert.deepEqual(
        [method, warnings],
        ['reload', ['Line 42: A node failure would stall the cluster for 10.2 s instead of 8 s.']],
      );
    });

    test('brings that edit alone into effect when the file is applied as it is', () => {
      assert.equal(good(edited([1, 2, 3]), (text) => text).method, 'whole-restart');
    });
  });

  test('raises the version above everything that any node has', () => {
    assert.equal(good(known(3, { diskVersion: 9 }), set('token: 4000')).version, 10);
  });

  test('says what becomes of a node that is not in the ring', () => {
    const { nodes } = good(known(3, { absent: 1 }), set('token: 4000'));
    assert.equal(nodes[2]?.effect, 'is offline. It receives the file when it rejoins.');
  });

  test('is refused for a node that runs and would be cut off', () => {
    const without = (text: string): string => text.replace(/ {2}node \{\n {4}name: n3[^}]*\}\n/, '');
    assert.match(refusal(known(3), without), /^n3 is online: it would be cut off/);
    assert.equal(refusal(known(3, { absent: 1 }), without), 'planned');
    assert.match(
      refusal(known(3), (text) => text.replace('nodeid: 3', 'nodeid: 33')),
      /would change from 3 to 33/,
    );
  });

  test('is refused where the cluster would lose quorum by it', () => {
    const state = known(3, { absent: 1 });
    const heavy = (text: string): string => text.replace(/(nodeid: 3\n {4}quorum_votes: )1/, '$15');
    assert.match(refusal(state, heavy), /would lose quorum/);
  });

  test('is refused for errors, with their line, and for a file that changes nothing', () => {
    assert.match(refusal(known(3), set('token: soon')), /has an error: line \d+: token must be a whole number/);
    assert.match(
      refusal(known(3), (text) => text.replace('config_version: 1', 'config_version: 5')),
      /nothing to apply/,
    );
  });
});
