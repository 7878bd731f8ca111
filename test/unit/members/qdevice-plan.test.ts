import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { ClusterView } from '../../../electron/host/api.ts';
import { model, newConf, parse, withDevice } from '../../../agent/core/conf/index.ts';
import type { EngineStatus } from '../../../agent/core/engine/engine.ts';
import { qdeviceSentences, withQDevice } from '../../../agent/changes/qdevice/plan.ts';
import { couldBothHaveQuorum } from '../../../agent/core/conf/two-quorums.ts';
import { nodeId } from '../../../agent/core/totem/ids.ts';
import { BUNDLED, type EngineKind } from '../../../agent/core/conf/engines.ts';
import { whyQDevice, qdeviceWords } from '../../../renderer/shared/words/qdevice-words.ts';

const conf = (count: number): string =>
  newConf({
    clusterName: 'lab',
    transport: 'udpu',
    secauth: 'on',
    nodes: Array.from({ length: count }, (_, index) => ({
      nodeId: index + 1,
      name: `pve${index + 1}`,
      votes: 1,
      addresses: [{ link: 0, address: `10.0.0.${index + 1}` }],
    })),
  });

/** `away`: ids of nodes that are not in the ring. */
const status = (count: number, away: readonly number[] = []): EngineStatus => ({
  engine: 'totem',
  state: { kind: 'operational' },
  clusterName: 'lab',
  configVersion: 1,
  transport: 'udpu',
  localNode: nodeId(1),
  ringId: null,
  links: [],
  members: model(parse(conf(count))).nodelist.map((node) => ({
    ...node,
    nodeId: nodeId(node.nodeId ?? 1),
    local: node.nodeId === 1,
    state: away.includes(node.nodeId ?? 1) ? 'absent' : 'member',
  })),
  quorum: { quorate: true, expectedVotes: count, highestExpected: count, totalVotes: count, quorum: 2, flags: [] },
});

describe('a cluster gets a QDevice', () => {
  const refusal = (count: number, host: string, away: readonly number[] = [], text = conf(count)): string => {
    const made = withQDevice(status(count, away), text, { host, force: false });
    return made.ok ? '' : made.error;
  };

  test('unless it has that one already', () => {
    const text = withDevice(conf(2), 'w');
    assert.deepEqual(withQDevice(status(2), text, { host: 'w', force: false }), { ok: true, value: null });
    assert.match(refusal(2, 'other', [], text), /already has a QDevice, w: remove it first/);
  });

  test('outside of the cluster only', () => {
    assert.match(refusal(2, 'pve2'), /pve2 is a node of this cluster/);
    assert.match(refusal(2, '10.0.0.1'), /10\.0\.0\.1 is a node of this cluster/);
  });

  test('when all nodes are there to be told', () => {
    assert.match(refusal(2, 'w', [2]), /pve2 is offline and cannot be configured for the QDevice.*run "pvecm status"/);
  });

  test('when it helps, or when that is insisted on', () => {
    assert.match(refusal(1, 'w'), /a single node does not need a QDevice/);
    assert.match(refusal(3, 'w'), /3 nodes do not need a QDevice: they can form a majority without one/);
    assert.ok(withQDevice(status(3), conf(3), { host: 'w', force: true }).ok);
  });
});

test('on Corosync a QDevice is refused while a node does not have exactly one vote', () => {
  const members = status(2).members.map((member) => ({ ...member, votes: 2 }));
  const planOn = (engine: 'corosync' | 'totem') =>
    withQDevice({ ...status(2), engine, members }, conf(2), { host: 'w', force: false });
  const refused = planOn('corosync');
  assert.match(refused.ok ? '' : refused.error, /has 2 votes, but the QDevice requires one vote per node/);
  assert.ok(planOn('totem').ok);
});

test('one QDevice does not give quorum to two groups with different versions of corosync.conf; two qdevices do', () => {
  const version = (host: string) => model(parse(withDevice(conf(2), host)));
  assert.equal(couldBothHaveQuorum(version('w'), version('w')), false);
  assert.equal(couldBothHaveQuorum(version('w'), version('v')), true);
});

describe('the app', () => {
  const view = (count: number, qdevice?: object): ClusterView =>
    ({
      ...status(count),
      capabilities: { changeQDevice: true, shareFiles: true },
      reportedBy: 'a',
      quorum: { ...status(count).quorum, witness: qdevice },
    }) as never;

  test('offers a QDevice to an even number of nodes that have none', () => {
    assert.equal(whyQDevice(view(2)), 'If one of the two nodes fails, the other becomes read-only.');
    assert.equal(whyQDevice(view(3)), null);
    assert.equal(whyQDevice(view(2, { host: 'w', votes: 1, members: [] })), null);
  });

  test('says whether it votes, is away, or rests', () => {
    const label = (
      count: number,
      votes: number,
      members: readonly object[],
      engine: EngineKind = 'corosync',
    ): string | undefined => qdeviceWords({ ...view(count, { host: 'w', votes, members }), engine }, [])?.label;
    assert.equal(label(2, 1, [{ votes: true }, { votes: false }]), 'Voting');
    const both = (client: string): object[] => [1, 2].map(() => ({ client, votes: false }));
    assert.equal(label(2, 1, both('silent'), BUNDLED), 'Unreachable');
    assert.equal(label(2, 1, both('silent')), 'No vote');
    assert.equal(label(2, 1, both('answers')), 'No vote');
    assert.equal(label(2, 1, both('none')), 'No client');
    assert.equal(label(3, 0, []), 'Inactive');
  });
});

test('the plan counts the failures that the cluster tolerates while its QDevice is down', () => {
  const withoutIt = (count: number) => qdeviceSentences(withDevice(conf(count), 'q'), status(count)).at(-1) ?? '';
  assert.match(withoutIt(2), /a single node failure causes a loss of quorum/);
  assert.match(withoutIt(4), /tolerates 1 node failure\./);
  assert.match(withoutIt(6), /tolerates 2 node failures\./);
});
