/** The next step of a node in a rollout. How whole clusters come through one is in test/sim/rollout. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import * as fc from 'fast-check';
import { rollbackCauseIn } from '../../../agent/core/health/older-findings.ts';
import { nextStep, steer, steered, type SeenRollout } from '../../../agent/rollout/decide.ts';
import { newConf } from '../../../agent/core/conf/index.ts';
import { joinStages } from '../../../agent/rollout/joining.ts';
import {
  joiningOf,
  readRollout,
  type NodeAnswer,
  type Rollout,
  type Trial,
} from '../../../agent/core/rollout/record.ts';
import type { ConfChange } from '../../../agent/core/rollout/kinds/conf-change.ts';

const CHANGE: ConfChange = {
  kind: 'conf',
  fromVersion: 1,
  version: 2,
  before: 'old',
  after: 'new',
  method: 'reload',
  sentences: [],
};
const ROLLOUT: Rollout = {
  id: 'r',
  author: 'root@n1',
  startedOn: 'n1',
  startedMs: 0,
  change: CHANGE,
  nodes: [1, 2, 3],
  stages: [
    { name: 'check', withinMs: 10_000 },
    { name: 'install', withinMs: 10_000 },
    { name: 'load', withinMs: 10_000 },
    { name: 'confirm', withinMs: 60_000 },
  ],
  stage: 3,
  turn: null,
  undo: null,
  outcome: null,
};
const TRIAL: Trial = {
  id: 'r',
  change: CHANGE,
  deadlineWallMs: 100_000,
  confirming: true,
  loaded: true,
  undone: false,
};
const answered = (stage: number, state: NodeAnswer['state'] = 'done', nodes = [1, 2, 3]): Map<number, NodeAnswer> =>
  new Map(nodes.map((node) => [node, { id: 'r', stage, state, detail: 'as it says' }]));
const SEEN: SeenRollout = {
  self: 2,
  rollout: ROLLOUT,
  trial: TRIAL,
  deadline: 100_000,
  treeConf: 'new',
  steers: false,
  now: 0,
  since: 0,
  ring: new Set([1, 2, 3]),
  answers: answered(2),
  arrived: new Set<number>(),
  nameOf: (node: number) => `n${node}`,
  spares: () => true,
};
const outcome = { kind: 'confirmed', reason: '', by: 'a', atMs: 1 } as const;

describe('a node with a file on trial', () => {
  test('rolls back when its own clock says so, whatever else it sees', async () => {
    await fc.assert(
      fc.property(
        fc.record({
          stage: fc.nat(3),
          seesTree: fc.boolean(),
          steers: fc.boolean(),
          ring: fc.subarray([1, 2, 3], { minLength: 1 }),
          late: fc.nat(1_000_000),
        }),
        ({ stage, seesTree, steers, ring, late }) => {
          const rollout = seesTree ? { ...ROLLOUT, stage } : null;
          const step = nextStep({ ...SEEN, rollout, steers, ring: new Set(ring), now: 100_000 + late });
          assert.equal(step.kind, 'undo');
        },
      ),
    );
  });

  test('keeps it once it hears of the confirmation, and not before', () => {
    assert.deepEqual(nextStep({ ...SEEN, rollout: { ...ROLLOUT, outcome } }), { kind: 'end-trial', kept: true });
    assert.equal(nextStep(SEEN).kind, 'wait');
    assert.equal(nextStep({ ...SEEN, rollout: null, now: 99_999 }).kind, 'wait');
  });

  test('waits for its turn where the nodes restart one after the other', () => {
    const stages = ROLLOUT.stages.map((stage) => (stage.name === 'load' ? { ...stage, inTurn: true } : stage));
    const seen = { ...SEEN, answers: answered(1) };
    const at = (turn: number): SeenRollout => ({ ...seen, rollout: { ...ROLLOUT, stages, stage: 2, turn } });
    assert.equal(nextStep(at(1)).kind, 'wait');
    assert.equal(nextStep(at(2)).kind, 'carry-out');
  });
});

test('an apply that waits for its confirmation gives way to a file that somebody has written into the tree', () => {
  assert.equal(steer(ROLLOUT, SEEN), null);
  assert.match(JSON.stringify(steer(ROLLOUT, { ...SEEN, treeConf: 'another' })), /undo.*was changed in the meantime/);
  assert.equal(steer(ROLLOUT, { ...SEEN, treeConf: null }), null);
});

test('a node that missed the end of its rollout keeps the file only if the cluster has confirmed it', () => {
  const change = { ...CHANGE, before: 'old', after: 'new' };
  const kindAfter = (rollout: Rollout): string => {
    const step = nextStep({ ...SEEN, rollout: { ...rollout, id: 'next' } });
    return step.kind === 'end-trial' ? `kept: ${step.kept}` : step.kind;
  };
  // Somebody has written the refused file once more.
  assert.equal(kindAfter({ ...ROLLOUT, change }), 'undo');
  assert.equal(kindAfter({ ...ROLLOUT, change: { ...change, before: 'new', after: 'newer' } }), 'kept: true');
  assert.equal(kindAfter({ ...ROLLOUT, change: { kind: 'key', digest: '' } }), 'kept: true');
});

describe('a join', () => {
  const conf = (...ids: readonly number[]): string =>
    newConf({
      clusterName: 'c',
      transport: 'udpu',
      secauth: 'off',
      nodes: ids.map((id) => ({
        nodeId: id,
        name: `n${id}`,
        votes: 1,
        addresses: [{ link: 0, address: `10.0.0.${id}` }],
      })),
    });
  const change: ConfChange = { ...CHANGE, before: conf(1, 2, 3), after: conf(1, 2, 3, 4) };
  const HERE: SeenRollout = { ...SEEN, treeConf: change.after };
  const joining: Rollout = { ...ROLLOUT, change, stages: joinStages() };
  const late = joinStages()[3]?.withinMs ?? 0;
  const arrived = { ring: new Set([1, 2, 3, 4]), arrived: new Set([4]) };

  test('ends when the new node is in the ring and in sync, and is rolled back when it does not come', () => {
    assert.equal(steer(joining, HERE), null);
    const end = { kind: 'end', outcome: 'confirmed', by: null, reason: 'n4 joined' };
    assert.deepEqual(steer(joining, { ...HERE, ...arrived }), end);
    const undo = { kind: 'undo', by: null, reason: 'n4 did not join in time' };
    assert.deepEqual(steer(joining, { ...HERE, now: late + 1 }), undo);
  });

  test('is known as one after an agent of the first release has written its record', () => {
    const written = readRollout(JSON.stringify({ ...joining, change: { ...change, unknown: 1 } })) ?? assert.fail();
    assert.deepEqual(joiningOf(written), [{ nodeId: 4, name: 'n4' }]);
    assert.deepEqual(joiningOf(ROLLOUT), []);
  });

  test('gives a node that is in the ring more time to get the tree, by the record and by the own clock', () => {
    const seen = { ...HERE, ring: arrived.ring, rollout: joining, deadline: late, now: late + 60_000 };
    assert.equal(steer(joining, seen), null);
    assert.equal(nextStep(seen).kind, 'wait');
    assert.equal(nextStep({ ...seen, ring: HERE.ring }).kind, 'undo');
  });
});

describe('the record goes on', () => {
  const loading: Rollout = { ...ROLLOUT, stage: 2 };

  test('to the next stage when every node has answered and is in the ring', () => {
    assert.deepEqual(steer(loading, SEEN), { kind: 'stage', stage: 3, turn: null });
    assert.equal(steer(loading, { ...SEEN, ring: new Set([1, 2]) }), null);
  });

  test('is rolled back when a node fails, rolls back by itself, or says nothing in time', () => {
    const failed = steer(loading, { ...SEEN, answers: answered(2, 'failed', [3]) });
    assert.deepEqual(failed, { kind: 'undo', by: 'n3', reason: 'n3: as it says' });
    assert.equal(steer(loading, { ...SEEN, answers: answered(2, 'back', [3]) })?.kind, 'undo');
    const late = steer(loading, { ...SEEN, answers: answered(2, 'done', [1, 2]), now: 10_001 });
    assert.deepEqual(late, {
      kind: 'undo',
      by: null,
      reason: 'n3 did not report "configuration loaded" within 10 s',
      cause: { code: 'not-in-effect' },
    });
  });

  test('is rolled back when nobody confirms it in time, and not a moment earlier', () => {
    assert.equal(steer(ROLLOUT, { ...SEEN, now: 60_000 }), null);
    assert.equal(steer(ROLLOUT, { ...SEEN, now: 60_001 })?.kind, 'undo');
  });

  test('gives the next node its turn only while the cluster keeps quorum without it', () => {
    const stages = ROLLOUT.stages.map((stage) => ({ ...stage, inTurn: true }));
    const turning = { ...loading, stages };
    assert.deepEqual(steer(turning, { ...SEEN, answers: answered(1) }), { kind: 'turn', turn: 1 });
    assert.equal(steer(turning, { ...SEEN, answers: answered(1), spares: () => false }), null);
  });

  test('never rolls back from a final stage: a node that is late does its part when it returns', () => {
    const final = { ...loading, stages: ROLLOUT.stages.slice(0, 3).map((stage) => ({ ...stage, isFinal: true })) };
    const late = { ...SEEN, answers: answered(1), now: 1_000_000 };
    assert.deepEqual(steer(final, late), {
      kind: 'end',
      outcome: 'confirmed',
      by: null,
      reason: 'it has been applied on every node',
    });
  });
});

test('a node that rolls back by its own clock names the nodes that were late', () => {
  const answers = new Map([...answered(1), ...answered(2, 'done', [1, 2])]);
  const seen = { ...SEEN, rollout: { ...ROLLOUT, stage: 2 }, trial: { ...TRIAL, confirming: false }, answers };
  const why = 'it did not take effect in time: n3 had not reported "configuration loaded"';
  assert.deepEqual(nextStep({ ...seen, now: 100_000 }), { kind: 'undo', why, cause: { code: 'not-in-effect' } });
});

describe('the cause of a rollback', () => {
  const ending = { by: 'n1', atMs: 0 };
  const stored = (rollout: object): Rollout => readRollout(JSON.stringify(rollout)) ?? assert.fail('unreadable');

  test('goes from the answer of a node to the stored outcome, whatever the sentence says', () => {
    const cause = { code: 'other', rejected: { line: 7, reason: 'anna rolled it back' } } as const;
    const answers = new Map([
      [3, { id: 'r', stage: 0, state: 'failed', detail: 'anna rolled it back', cause } as const],
    ]);
    const checking = { ...ROLLOUT, stage: 0 };
    const undoing = stored(steered(checking, steer(checking, { ...SEEN, answers }) ?? assert.fail(), ending));
    const end = steer(undoing, { ...SEEN, answers: answered(0, 'back') }) ?? assert.fail();
    assert.deepEqual(rollbackCauseIn(stored(steered(undoing, end, ending)).outcome ?? assert.fail()), {
      code: 'other',
      rejected: { line: 7, reason: 'n3: anna rolled it back' },
    });
  });

  test('is read from the sentence in a record without it, or with a code of a newer release', () => {
    for (const cause of [undefined, { code: 'future' }]) {
      const outcome = { kind: 'reverted', reason: 'nobody confirmed it in time', cause, ...ending };
      assert.equal(rollbackCauseIn(stored({ ...ROLLOUT, outcome }).outcome ?? assert.fail()).code, 'unconfirmed');
    }
  });
});
