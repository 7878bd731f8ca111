/** The nodes' timers reach one outcome without losing each other, wherever the app dies and a node loses power. ADDRESS_SEEDS=1-200 runs more. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { test } from 'node:test';
import type { AddressChangePlan } from '../../../agent/core/changes/addresses/plan-address-change.ts';
import type { KnownCluster } from '../../../agent/core/changes/addresses/plan-moves.ts';
import { withoutVersion } from '../../../agent/core/conf/index.ts';
import { addLink, confOf, inventCluster, moveNode, moveSubnet, mustPlan } from './invented-nodes.ts';
import { SimulatedTimers, type SimulatedNode } from './simulated-timers.ts';

const [firstSeed = 1, lastSeed = firstSeed] = (process.env['ADDRESS_SEEDS'] ?? '1-8').split('-').map(Number);
const ROUND_S = 4;

function randomFrom(seed: number): (below: number) => number {
  let state = (seed * 2654435761) % 2147483647;
  return (below) => (state = (state * 48271) % 2147483647) % below;
}

/** The calls of address-steps.ts and AddressTrial.keep, each of which ends on all nodes before the next begins. */
function listCalls(hasSpare: boolean): string[] {
  const positions = hasSpare ? [1, 2, 3] : [3];
  return [
    'add_new_address',
    'mark linked',
    ...positions.flatMap((position) => [`move_to ${position}`, 'load_position; :']),
    'drop_old_address',
    'prepare_vote',
    'vote',
    'decide "$dir" confirmed; :',
  ];
}

function simulate(seed: number, folder: string): void {
  const random = randomFrom(seed);
  const conf = [confOf(), confOf(['10.0.0', '10.0.1'])][random(2)] ?? '';
  const cluster =
    random(2) === 0
      ? inventCluster([], conf)
      : inventCluster([], random(2) === 0 ? conf : conf.replace(/ *config_version.*\n/, ''), 'plain');
  const plan = mustPlan(
    cluster,
    [moveNode(), moveSubnet(), moveSubnet(), addLink(), moveNode('10.0.1.102', '10.0.1.2')][random(5)] ?? moveNode(),
  );
  const world = new SimulatedTimers(folder, cluster, plan);
  const shuffled = (): SimulatedNode[] =>
    world.nodes
      .map((node) => ({ node, lot: random(100) }))
      .sort((a, b) => a.lot - b.lot)
      .map(({ node }) => node);
  const calls = listCalls(plan.spare !== null).flatMap((call) => shuffled().map((node) => ({ call, node })));
  // Half of the faults fall among the votes, where the nodes could disagree.
  const faultAt = calls.length - random(random(2) === 0 ? calls.length : 8);
  const [victim] = random(4) === 0 ? [] : shuffled();
  const isAppKilled = victim === undefined || random(2) === 0;
  const offRounds = [0, 2, 16][random(3)] ?? 0;

  for (const [index, { call, node }] of calls.entries()) {
    if (index === faultAt && victim !== undefined) victim.isOn = false;
    if ((index >= faultAt && isAppKilled) || !node.isOn || !world.call(node, call)) break;
    if (random(6) === 0)
      for (const other of shuffled().filter(({ has, isOn }) => isOn && !has('outcome'))) world.call(other, 'run_round');
  }
  if (victim !== undefined) victim.isOn = false;
  if (!isAppKilled) for (const node of world.nodes) if (node.isOn) node.write('revert', 'The app asked for it.\n');
  const voters = world.nodes.filter(({ read }) => /vote|final/.test(read('position')));

  for (
    let round = 0;
    round < offRounds + 22 && world.nodes.some(({ has, isOn }) => !isOn || !has('outcome'));
    round += 1
  ) {
    if (round === offRounds && victim !== undefined) world.boot(victim);
    for (const node of shuffled()) if (node.isOn && !node.has('outcome')) world.call(node, 'run_round');
    world.clock += ROUND_S;
  }
  expectOutcome(world.nodes, cluster, plan, voters.length === world.nodes.length);
}

function expectOutcome(
  nodes: readonly SimulatedNode[],
  cluster: KnownCluster,
  plan: AddressChangePlan,
  isKept: boolean,
): void {
  const states = nodes.map(({ read }) => ['position', 'decided', 'view'].map(read).join(' ')).join('\n');
  for (const { configured, has, read, running } of nodes) {
    assert.match(read('outcome'), isKept ? /were kept/ : /are back/, states);
    assert.equal(withoutVersion(running), withoutVersion(isKept ? plan.files.final : cluster.conf));
    assert.deepEqual([running, read('local'), read('obstacle')], [nodes[0]?.running, running, '']);
    if (cluster.manager === 'proxmox') assert.equal(read('tree'), running);
    const present = [...new Set(configured.flat())].filter((address) => has(`has.${address}`));
    assert.deepEqual(present.sort(), configured[isKept ? 1 : 0].toSorted());
  }
}

function inFolder(work: (folder: string) => void): void {
  const folder = mkdtempSync(join(tmpdir(), 'ringmaster-timers-'));
  try {
    work(folder);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

for (let seed = firstSeed; seed <= lastSeed; seed += 1)
  test(`all nodes keep the change exactly if all have voted: seed ${seed}`, () =>
    inFolder((folder) => simulate(seed, folder)));

/** The app dies and node 3 fails for good, after the nodes with these ids have voted. `isDecided`: node 1 has learned of all votes. */
function loseNodeInVote(
  folder: string,
  manager: KnownCluster['manager'],
  voters: readonly number[],
  isDecided: boolean,
): void {
  const cluster = inventCluster([], confOf(), manager);
  const plan = mustPlan(cluster, moveSubnet());
  const world = new SimulatedTimers(folder, cluster, plan);
  const [first, second, lost] = world.nodes;
  assert.ok(first && second && lost);
  const survivors = [first, second];
  const runRounds = (nodes: readonly SimulatedNode[]): void => {
    for (let round = 0; round < 8; round += 1, world.clock += 15)
      for (const node of nodes) if (!node.has('outcome')) world.call(node, 'run_round');
  };
  for (const call of listCalls(true).slice(0, -2)) for (const node of world.nodes) world.call(node, call);
  for (const node of world.nodes) if (voters.includes(node.id)) world.call(node, 'vote');
  if (isDecided) for (const call of ['load_position', 'decide_addresses']) world.call(first, call);
  lost.isOn = false;
  runRounds(survivors);
  if (isDecided) return expectOutcome(survivors, cluster, plan, true);

  for (const { read } of survivors) assert.deepEqual([read('obstacle'), read('outcome')], ['nodes 3\n', '']);
  // Simulate a restart of the timer. The obstacle must stay, or Repair would consider the node fixed and skip its next step.
  first.remove('memory');
  world.call(first, 'run_round');
  assert.equal(first.read('obstacle'), 'nodes 3\n');
  for (const node of survivors) node.write('lost-nodes', '3\n');
  runRounds(survivors);
  expectOutcome(survivors, cluster, plan, false);
  // The administrator has promised otherwise, but the node returns. If it has voted, it is cut off, and the finding advises a reboot.
  world.boot(lost);
  runRounds([lost]);
  if (voters.includes(lost.id)) {
    assert.equal(lost.read('obstacle'), 'nodes 1 2\n');
    lost.write('decided', 'reverted\n');
    world.boot(lost);
    runRounds([lost]);
  }
  expectOutcome(world.nodes, cluster, plan, false);
}

for (const [manager, voters, isDecided] of [
  ['proxmox', [1, 2], false],
  ['plain', [1], false],
  ['proxmox', [1, 2, 3], false],
  ['plain', [1, 2, 3], true],
] as const)
  test(`the others end the change without a lost node: ${manager}, votes of ${voters.join()}${isDecided ? ', decided' : ''}`, () =>
    inFolder((folder) => loseNodeInVote(folder, manager, voters, isDecided)));

/** The app dies while it begins the links: nodes 1 and 3 have got these calls, and node 2 one fewer. */
for (const calls of [['mark linked'], ['mark linked', 'move_to 1; load_position']])
  for (const off of [null, 1, 2])
    test(`all nodes end with one version after "${calls.at(-1)}" has missed node 2${off === null ? '' : `, and node ${off} was off`}`, () =>
      inFolder((folder) => {
        const cluster = inventCluster();
        const plan = mustPlan(cluster, moveNode());
        const world = new SimulatedTimers(folder, cluster, plan);
        for (const call of ['add_new_address', ...calls])
          for (const node of world.nodes) if (node.id !== 2 || call !== calls.at(-1)) world.call(node, call);
        const runRounds = (): void => {
          for (let round = 0; round < 6; round += 1) {
            world.clock += 50;
            for (const node of world.nodes) if (node.isOn && !node.has('outcome')) world.call(node, 'run_round');
          }
        };
        const victim = world.nodes.find(({ id }) => id === off);
        if (victim !== undefined) victim.isOn = false;
        runRounds();
        if (victim !== undefined) world.boot(victim);
        runRounds();
        expectOutcome(world.nodes, cluster, plan, false);
      }));

test('a link that stays down is reported with the nodes that it does not reach', () =>
  inFolder((folder) => {
    const cluster = inventCluster();
    const world = new SimulatedTimers(folder, cluster, mustPlan(cluster, moveNode()));
    const [first = assert.fail(), ...others] = world.nodes;
    world.call(first, 'list_unreached 1 > "$dir/unreached"');
    assert.equal(first.read('unreached'), `${others.map(({ dir }) => basename(dir)).join(', ')}\n`);
  }));

test('a file that pmxcfs replaces while it is checked does not count as edited', () =>
  inFolder((folder) => {
    const cluster = inventCluster();
    const world = new SimulatedTimers(folder, cluster, mustPlan(cluster, moveNode()));
    const node = world.nodes[0] ?? assert.fail();
    // A pipe has other contents at each read.
    assert.ok(world.call(node, 'cat "$dir/conf.vote" | { ! is_foreign /dev/stdin; }'));
    assert.ok(world.call(node, 'echo edited | is_foreign /dev/stdin'));
  }));
