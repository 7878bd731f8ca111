/** The node list is changed by many at the same moment: everybody's change is in the file, or they are told why not. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { addNodeToCluster, undoAddNode } from '../../../agent/changes/join/add-node.ts';
import { modelOf } from '../../../agent/core/conf/read-model.ts';
import { messageOf } from '../../../agent/core/result.ts';
import type { Rollout } from '../../../agent/core/rollout/record.ts';
import { beginRollout, changeRecord, readRecord } from '../../../agent/rollout/store.ts';
import { replaceTreeConf, TREE_CONF } from '../../../agent/node/conf-write.ts';
import { newConf, raiseConfigVersion } from '../../../agent/core/conf/index.ts';
import type { JoinTicket } from '../../../agent/rpc/api.ts';
import { stepWatcher } from './memory-node.ts';
import { members, Schedule, type Member } from './members-racing.ts';

const SEEDS = 100;
const address = (last: number) => [{ link: 0, address: `10.0.0.${last}` }];
const CONF = newConf({
  clusterName: 'prod',
  transport: 'udpu',
  secauth: 'off',
  nodes: [1, 2, 3].map((id) => ({ nodeId: id, name: `pve${id}`, votes: 1, addresses: address(id) })),
});

const add = (member: Member, name: string, last: number, nodeId: number | null = null): Promise<JoinTicket> =>
  addNodeToCluster(member.ports, { name, addresses: address(last), offered: [], nodeId, votes: 1 }, stepWatcher());

/** At any moment of what the other one does. */
const later = async <T>(schedule: Schedule, work: () => Promise<T>): Promise<T> => {
  await schedule.sleep(schedule.below(200));
  return work();
};

const raised = (text: string): string => raiseConfigVersion(text, modelOf(text).totem.configVersion ?? 0).text;

const fulfilled = <T>(value: T): PromiseFulfilledResult<T> => ({ status: 'fulfilled', value });

/** Every id once, and every ticket has the id that the file gives its node. */
function checkTickets(conf: string, outcomes: readonly PromiseSettledResult<JoinTicket>[], names: string[]): void {
  const { nodelist } = modelOf(conf);
  assert.equal(new Set(nodelist.map(({ nodeId }) => nodeId)).size, nodelist.length, conf);
  outcomes.forEach((outcome, at) => {
    const inFile = nodelist.find(({ name }) => name === names[at])?.nodeId;
    if (outcome.status === 'rejected') return assert.equal(inFile, undefined, `${String(outcome.reason)}\n${conf}`);
    assert.equal(outcome.value.nodeId, inFile, conf);
    const given = modelOf(outcome.value.conf).nodelist.find(({ name }) => name === names[at]);
    assert.equal(given?.nodeId, inFile);
  });
}

function eachSeed(run: (schedule: Schedule, all: readonly [Member, Member, Member]) => Promise<void>) {
  return async (): Promise<void> => {
    for (let seed = 1; seed <= SEEDS; seed += 1) {
      const schedule = new Schedule(seed);
      const [one, two, three] = members(schedule, CONF);
      assert.ok(one !== undefined && two !== undefined && three !== undefined);
      try {
        await run(schedule, [one, two, three]);
      } catch (error) {
        throw new Error(`seed ${seed}: ${messageOf(error)}`, { cause: error });
      }
    }
  };
}

describe(`in each of ${SEEDS} schedules`, () => {
  test(
    'hosts that are added through different members get in, each with an id of its own',
    eachSeed(async (schedule, [one, two, three]) => {
      const outcomes = await schedule.run(
        Promise.allSettled([add(one, 'a', 11), add(two, 'b', 12), add(three, 'c', 13)]),
      );
      for (const outcome of outcomes) if (outcome.status === 'rejected') throw outcome.reason;
      // All members run the same file.
      await schedule.run(schedule.sleep(1_000));
      checkTickets(one.conf, outcomes, ['a', 'b', 'c']);
      assert.equal(two.conf, one.conf);
    }),
  );

  test(
    'of two hosts that insist on one id, one gets it and the other is told',
    eachSeed(async (schedule, [one, two]) => {
      const outcomes = await schedule.run(Promise.allSettled([add(one, 'a', 11, 7), add(two, 'b', 12, 7)]));
      checkTickets(one.conf, outcomes, ['a', 'b']);
      const reasons = outcomes.flatMap((each) => (each.status === 'rejected' ? [String(each.reason)] : []));
      assert.deepEqual(reasons, ['Error: node id 7 is taken']);
    }),
  );

  test(
    'a file that is moved into the tree keeps what was added, or is refused with the reason',
    eachSeed(async (schedule, [one, two]) => {
      const moving = two.move((text) => `${raised(text)}# by hand\n`);
      const [ticket, moved] = await schedule.run(Promise.all([later(schedule, () => add(one, 'a', 11)), moving]));
      checkTickets(one.conf, [fulfilled(ticket)], ['a']);
      assert.equal(one.conf.includes('# by hand'), moved === null);
      if (moved !== null) assert.match(two.refusals.join(), /raise config_version/);
    }),
  );

  test(
    'a host is added after the apply that is open, however that ends; or before it, and the apply is told',
    eachSeed(async (schedule, [one, two]) => {
      const ends = schedule.below(2) === 0 ? 'confirmed' : 'reverted';
      const applying = apply(two, schedule, ends).then(
        () => 'applied',
        (error: unknown) => (error instanceof Error ? error.name : ''),
      );
      const [ticket, applied] = await schedule.run(Promise.all([later(schedule, () => add(one, 'a', 11)), applying]));
      checkTickets(one.conf, [fulfilled(ticket)], ['a']);
      assert.ok(['applied', 'ConfChanged', 'RolloutOpen'].includes(applied), applied);
      assert.equal(one.conf.includes('# applied'), applied === 'applied' && ends === 'confirmed');
    }),
  );

  test(
    'a node that is taken out takes nobody with it',
    eachSeed(async (schedule, [one, two, three]) => {
      const { nodeId } = await schedule.run(add(one, 'a', 11));
      await schedule.run(schedule.sleep(1_000));
      const rolledBack = undoAddNode(three.ports, nodeId, stepWatcher());
      const [ticket] = await schedule.run(Promise.all([add(two, 'b', 12), rolledBack]));
      await schedule.run(schedule.sleep(1_000));
      checkTickets(one.conf, [fulfilled(ticket)], ['b']);
      assert.deepEqual(
        modelOf(one.conf)
          .nodelist.map(({ name }) => name)
          .sort(),
        ['b', 'pve1', 'pve2', 'pve3'],
      );
    }),
  );
});

/** Changes the tree as an apply does. */
async function apply({ ports, conf }: Member, schedule: Schedule, ends: 'confirmed' | 'reverted'): Promise<void> {
  const after = `${raised(conf)}# applied\n`;
  const rollout: Rollout = {
    id: 't1',
    author: 'root@laptop',
    startedOn: 'pve2',
    startedMs: 0,
    nodes: [1, 2, 3],
    change: { kind: 'conf', fromVersion: 1, version: 2, before: conf, after, method: 'reload', sentences: [] },
    stages: [{ name: 'check', withinMs: 1 }],
    stage: 0,
    turn: null,
    undo: null,
    outcome: null,
  };
  await schedule.sleep(schedule.below(60));
  await beginRollout(ports.tree, rollout);
  await schedule.sleep(schedule.below(200));
  await replaceTreeConf(ports, conf, after, () => undefined);
  await schedule.sleep(schedule.below(3_000));
  if (ends === 'reverted') await replaceTreeConf(ports, after, conf, () => undefined);
  const outcome = { kind: ends, reason: '', by: '', atMs: 0 };
  assert.ok(await changeRecord(ports.tree, await readRecord(ports.tree), { ...rollout, outcome }));
  assert.equal((await ports.tree.stat(TREE_CONF)).kind, 'file');
}
