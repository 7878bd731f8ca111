/** Rollouts of every kind in a simulated cluster, and what must hold when all is over. */
import assert from 'node:assert/strict';
import { newConf, raiseConfigVersion, removeNode, setValue } from '../../../agent/core/conf/index.ts';
import { listedNodes } from '../../../agent/core/engine/settings.ts';
import { confStages } from '../../../agent/changes/edit-conf/apply.ts';
import { confirmApply } from '../../../agent/changes/edit-conf/end-apply.ts';
import { KEY_STAGES } from '../../../agent/changes/replace-key/replace-key.ts';
import { planAddresses } from '../../../agent/changes/addresses-and-names/addresses.ts';
import { rolloutOf, type LiveRequest } from '../../../agent/changes/addresses-and-names/carry-out.ts';
import { planNames } from '../../../agent/changes/addresses-and-names/names.ts';
import { messageOf } from '../../../agent/core/result.ts';
import type { Node } from '../../../agent/node/node.ts';
import { DEPART } from '../../../agent/changes/remove/remove-node.ts';
import { Procedure, type Watcher } from '../../../agent/core/procedure.ts';
import { isOfConf, type Rollout } from '../../../agent/core/rollout/record.ts';
import type { ApplyMethod, ConfChange } from '../../../agent/core/rollout/kinds/conf-change.ts';
import { keyFile, KEY_FOLDER } from '../../../agent/core/rollout/kinds/key-change.ts';
import { newRollout, runRollout, stepOf } from '../../../agent/rollout/run-rollout.ts';
import { beginRollout } from '../../../agent/rollout/store.ts';
import { joinStages, newcomersConf } from '../../../agent/rollout/joining.ts';
import { makeFolder } from '../../../agent/node/tree/tree-files.ts';
import { filesOfJoin, takeTicket } from './joining.ts';
import { keptText } from './last-good.ts';
import { RolloutCluster, type WatchedOptions } from './cluster.ts';
import { digest } from './keys.ts';
import { OFF_MS, type Fault } from './options.ts';

const confWith = (transport: string): string =>
  newConf({
    clusterName: 'c',
    transport,
    secauth: 'off',
    nodes: [1, 2, 3].map((id) => ({
      nodeId: id,
      name: `n${id}`,
      votes: 1,
      addresses: [{ link: 0, address: `10.0.0.${id}` }],
    })),
  });
export const CONF = confWith('udpu');
const KNET = confWith('knet');
export const AFTER = raiseConfigVersion(setValue(CONF, 'totem', 'token', '1900'), 1).text;

const removed = removeNode(CONF, 3);
assert.ok(removed.ok);
const WITHOUT_3 = raiseConfigVersion(removed.value, 1).text;

/** A guest of node 3. */
const GUEST = 'nodes/n3/lxc/100.conf';
const FACTS = { name: '', disk: null, running: 1, agent: '1' };

/** A change that people make without a command. `make` resolves when they have done their part. */
interface ByHand {
  readonly kind: 'by-hand';
  /** The file that the cluster must have afterwards; null where a rollout decides. */
  readonly after: string | null;
  readonly make: (cluster: RolloutCluster) => Promise<void>;
}

/** Hosts that join. */
interface Joining {
  readonly kind: 'join';
  readonly joining: readonly number[];
}

export interface Scenario extends Partial<WatchedOptions> {
  readonly change: ApplyMethod | 'engine' | 'key' | 'removal' | LiveRequest | ByHand | Joining;
  /** A person confirms it once it runs everywhere. */
  readonly isConfirmed?: boolean;
  /** Hosts that lose their power as soon as they have their files, for longer than any node waits for them. */
  readonly neverCome?: readonly number[];
  /** The joining hosts need so long to start, and call these members meanwhile. The others stand for older agents. */
  readonly slow?: { readonly ms: number; readonly heardBy: readonly number[] };
  /** Nodes that a person adds to the file and starts. Where the file is rolled back, they are in no cluster. */
  readonly byPerson?: readonly number[];
  /** The user cancels the command when this step begins. */
  readonly cancelsAt?: string;
  /** The end of the rollout when nothing fails. `none`: there is no rollout. */
  readonly ends: 'confirmed' | 'reverted' | 'refused' | 'none';
  /** Everything must be in order again after this time. Milliseconds. */
  readonly longestMs?: number;
}

function joinOf(nodes: number, joining: readonly number[]): Pick<Scenario, 'change' | 'nodes' | 'free' | 'conf'> {
  const strangers = [1, 2, 3].filter((id) => id > nodes || joining.includes(id));
  return { nodes, free: joining, conf: filesOfJoin(CONF, strangers).before, change: { kind: 'join', joining } };
}

const MOVED: LiveRequest = {
  kind: 'readdress',
  link: 0,
  addresses: { n1: '10.9.0.1', n2: '10.9.0.2', n3: '10.9.0.3' },
};

export const SCENARIOS: Readonly<Record<string, Scenario>> = {
  'a file that is loaded': { change: 'reload', isConfirmed: true, ends: 'confirmed' },
  'a file that is loaded by Corosync': { change: 'reload', engine: 'corosync', isConfirmed: true, ends: 'confirmed' },
  'a file for which the nodes restart one after the other': {
    change: 'rolling-restart',
    isConfirmed: true,
    ends: 'confirmed',
  },
  'a file that nobody confirms': { change: 'whole-restart', ends: 'reverted' },
  'a file that one node cannot use': {
    change: 'reload',
    isConfirmed: true,
    ends: 'refused',
    refuses: (node, text) => node === 3 && text === AFTER,
  },
  'a file that cuts the network': {
    change: 'reload',
    isConfirmed: true,
    ends: 'reverted',
    cutsNetwork: (text) => text === AFTER,
  },
  'another engine': { change: 'engine', ends: 'confirmed' },
  'a new key': { change: 'key', ends: 'confirmed' },
  'other addresses': { change: MOVED, ends: 'confirmed' },
  'another address of one node': {
    change: { kind: 'readdress', link: 0, addresses: { n3: '10.9.0.3' } },
    ends: 'confirmed',
  },
  'other addresses with Corosync': { change: MOVED, engine: 'corosync', ends: 'confirmed' },
  'another name of a node': { change: { kind: 'rename-node', from: 'n3', to: 'web3' }, ends: 'confirmed' },
  'the join of a second node': { ...joinOf(2, [2]), ends: 'confirmed' },
  'the join of a third node': { ...joinOf(3, [3]), ends: 'confirmed' },
  'the join of two nodes to one': { ...joinOf(3, [2, 3]), ends: 'confirmed' },
  'the join of three nodes to two': { ...joinOf(5, [3, 4, 5]), ends: 'confirmed' },
  'the removal of a node': { change: 'removal', ends: 'confirmed' },
  'the removal of a node that another one cannot go on without': {
    change: 'removal',
    ends: 'refused',
    refuses: (node, text) => node === 2 && text === WITHOUT_3,
  },
};

export interface Ended {
  /** True if the simulated pvecm command reported success to the user. */
  readonly hasSucceeded: boolean;
  readonly rollout: Rollout | null;
  /** How many changes each node has made of its machine and of the tree. */
  readonly changes: readonly number[];
  /** The cluster, which runs on with everything in order. */
  readonly cluster: RolloutCluster;
}

/** Time in which all nodes are back and every clock has run out. Milliseconds. */
const MAX_MS = 420_000;

export async function carryOut(scenario: Scenario, seed: number, fault: Fault | null): Promise<Ended> {
  const {
    change,
    isConfirmed = false,
    neverCome = [],
    longestMs = MAX_MS,
    byPerson,
    slow,
    cancelsAt,
    ...options
  } = scenario;
  const byHand = typeof change === 'object' && change.kind === 'by-hand' ? change : null;
  const conf = options.conf ?? (typeof change === 'object' && options.engine === 'corosync' ? KNET : CONF);
  const cluster = new RolloutCluster({ ...options, seed, conf, fault });
  const { nodes, schedule } = cluster;
  const [first] = nodes;
  const asked = nodes.find(({ id, left }) => id !== 1 && left === null && byPerson?.includes(id) !== true) ?? first;
  assert.ok(first !== undefined && asked !== undefined);
  await schedule.run(schedule.sleep(5_000));
  for (const folder of ['nodes', 'nodes/n3', 'nodes/n3/lxc']) await schedule.run(first.access().makeDirectory(folder));
  await schedule.run(first.access().write(GUEST, ''));
  cluster.arm();
  // The command runs on the first node, and ends with that.
  const tree = first.access(first.commands);
  const ports = {
    hostname: 'n1',
    tree,
    log: () => undefined,
    clock: { now: () => schedule.now, monotonic: () => schedule.now, sleep: (ms: number) => schedule.sleep(ms) },
  } as unknown as Node;
  const engine = options.engine ?? 'totem';
  const cancel = new AbortController();
  const watcher: Watcher = {
    onStep: ({ id, state }) => void (id === cancelsAt && state === 'running' && cancel.abort()),
    signal: cancel.signal,
  };
  const begin = async (): Promise<void> => {
    const started = { node: ports, status: first.status(), author: 'root@n1' };
    let rollout: Rollout;
    if (typeof change === 'object' && change.kind === 'by-hand') return change.make(cluster);
    if (typeof change === 'object' && change.kind === 'join') {
      const { after } = filesOfJoin(conf, change.joining);
      const file: ConfChange = {
        kind: 'conf',
        fromVersion: 1,
        version: 2,
        before: conf,
        after,
        method: 'reload',
        sentences: [],
        ...(change.joining.length > 1 && { voteless: [...change.joining] }),
      };
      rollout = newRollout({ ...started, change: file, stages: joinStages() });
      await beginRollout(tree, rollout);
      while (first.engine.text !== after) await schedule.sleep(100);
      for (let waitedMs = 0; slow !== undefined && waitedMs < slow.ms; waitedMs += 1_000) {
        for (const { follower } of nodes.filter(({ id }) => slow.heardBy.includes(id)))
          for (const nodeId of change.joining) follower?.answerCall({ nodeId, isStarting: true });
        await schedule.sleep(1_000);
      }
      if (first.engine.text !== after) return;
      for (const host of nodes) {
        if (!change.joining.includes(host.id)) continue;
        takeTicket(host, newcomersConf(file, engine));
        if (!neverCome.includes(host.id)) continue;
        host.powerOff();
        // The host loses its clock together with its power.
        if (host.join !== null) host.join = { ...host.join, deadlineWallMs: Infinity };
        schedule.later(OFF_MS['long power cut'], () => host.boot());
      }
      return;
    }
    if (change === 'key') {
      for (const folder of ['priv', 'priv/ringmaster', KEY_FOLDER]) await makeFolder(tree, folder);
      await tree.write(keyFile(digest('new')), Buffer.from('new').toString('base64'));
      rollout = newRollout({ ...started, change: { kind: 'key', digest: digest('new') }, stages: KEY_STAGES[engine] });
    } else if (typeof change === 'object') {
      const { status } = started;
      const facts = new Map(status.members.map(({ nodeId }) => [nodeId as number, { ...FACTS, nodeId }]));
      const known = { status, present: conf, facts, history: [], agent: '1' };
      const plan =
        change.kind === 'rename-node' || change.kind === 'rename-cluster'
          ? planNames({ ...known, filesOf: () => [], mentions: () => [] }, change)
          : planAddresses(known, change);
      assert.ok(plan.ok, plan.ok ? '' : plan.error);
      rollout = rolloutOf(plan.value, started);
    } else {
      const isRemoval = change === 'removal';
      const method = change === 'engine' ? 'whole-restart' : isRemoval ? 'reload' : change;
      const moved = change === 'engine' ? { engine: { from: engine, to: 'corosync' } as const } : {};
      rollout = newRollout({
        ...started,
        change: {
          kind: 'conf',
          fromVersion: 1,
          version: 2,
          before: CONF,
          after: isRemoval ? WITHOUT_3 : AFTER,
          ...(isRemoval ? { leaving: [{ nodeId: 3, name: 'n3' }] } : {}),
          method,
          sentences: [],
          ...moved,
        },
        stages: [
          ...confStages(engine, method).flatMap((stage, index) =>
            isRemoval && index === 0 ? [stage, DEPART] : [stage],
          ),
          ...(change === 'engine' || isRemoval ? [] : [{ name: 'confirm', withinMs: 20_000 } as const]),
        ],
      });
    }
    const procedure = new Procedure(
      rollout.stages.map((stage) => ({ id: stepOf(stage), title: stage.name, command: null })),
      watcher,
    );
    await runRollout(ports, rollout, { procedure, signal: watcher.signal }, { id: 'back', title: '', command: null });
    if (isConfirmed) await confirmApply(ports, 'root@n1');
  };
  let isMade = false;
  let hasSucceeded = false;
  void begin()
    .then(() => (hasSucceeded = true))
    .catch(() => undefined)
    .finally(() => (isMade = true));
  const end = schedule.now + longestMs;
  let rollout: Rollout | null = null;
  for (let fault = 'it has just begun'; fault !== '';) {
    await schedule.run(schedule.sleep(5_000));
    rollout = await asked.record();
    fault = byHand !== null && !isMade ? 'its person is not done' : whatIsAstray(cluster, rollout, byHand, byPerson);
    if (schedule.now > end) assert.fail(`${fault}\n${storyOf(cluster, rollout)}`);
  }
  return { hasSucceeded, rollout, changes: nodes.map((node) => node.changes), cluster };
}

/** Empty where it is done on every node, or rolled back on every node. */
function whatIsAstray(
  { isTroubled, nodes, options, split }: RolloutCluster,
  rollout: Rollout | null,
  byHand: ByHand | null,
  byPerson: readonly number[] = [],
): string {
  assert.equal(split, null);
  if (isTroubled) return 'something still fails';
  if (rollout !== null && rollout.outcome === null) return 'it has not ended';
  const isDone = rollout?.outcome?.kind === 'confirmed';
  // People may have had an earlier file of theirs confirmed.
  const former = byHand !== null && isOfConf(rollout) ? rollout.change.before : options.conf;
  const conf = byHand?.after ?? keptText(rollout) ?? former;
  const moved = isOfConf(rollout) ? rollout.change.engine : undefined;
  const kind = moved === undefined ? (options.engine ?? 'totem') : isDone ? moved.to : moved.from;
  const key = isDone && rollout?.change.kind === 'key' ? 'new' : 'old';
  const removed = isDone && isOfConf(rollout) ? (rollout.change.leaving ?? []).map(({ nodeId }) => nodeId) : [];
  const left = isDone ? removed : (options.free ?? []);
  const gone = nodes.filter(({ id }) => left.includes(id));
  const members = nodes.filter((node) => !gone.includes(node) && (isDone || !byPerson.includes(node.id)));
  const stays = gone.flatMap((node) => (node.isRunning || node.left === null ? [`n${node.id} has not left`] : []));
  const rename = isOfConf(rollout) ? rollout.change.rename : undefined;
  const name = rename === undefined ? 'n3' : isDone ? rename.to : rename.from;
  const astray = members.flatMap((node) => [
    ...(node.id !== 3 || node.hostname === name ? [] : [`n3 is called ${node.hostname}`]),
    ...(left.length > 0 || node.tree.guest(100)?.node === name ? [] : [`n${node.id} has lost the guest of ${name}`]),
    ...(node.left === null ? [] : [`n${node.id} has left`]),
    ...(node.cluster.ringOf(node).length === members.length ? [] : [`n${node.id} is not in a ring with all`]),
    ...(node.conf === conf ? [] : [`n${node.id} has another file on its disk`]),
    ...(node.engine.text === conf ? [] : [`n${node.id} runs another file`]),
    ...(node.treeConf() === conf ? [] : [`n${node.id} has another file in its tree`]),
    ...(node.engine.kind === kind ? [] : [`n${node.id} runs the engine ${node.engine.kind}`]),
    ...(isDone && listedNodes(conf).nodes.some(({ votes }) => votes === 0) ? ['a node has no vote'] : []),
    ...(node.trial === null ? [] : [`n${node.id} has a trial`]),
    ...(node.join === null ? [] : [`n${node.id} does not know whether it has joined`]),
    ...(JSON.stringify(node.keys) === JSON.stringify({ sealing: key, accepted: null, previous: null })
      ? []
      : [`n${node.id} has the keys ${JSON.stringify(node.keys)}`]),
  ]);
  return [...stays, ...astray].join('; ');
}

const storyOf = ({ nodes }: RolloutCluster, rollout: Rollout | null): string => {
  const { change, ...record } = rollout ?? {};
  return `${change?.kind} ${JSON.stringify(record)}\n${nodes
    .flatMap(({ log }) => log)
    .sort()
    .join('\n')}`;
};

const FAULTS = ['pmxcfs restarts', 'pmxcfs is down', 'power cut', 'long power cut', 'network cut'] as const;

/**
 * The faults for a rollout in which the nodes make so many changes: every kind at each of them, right before the change or
 * right after it in turn. (Both at each take twice the time, and found nothing more.)
 */
export const faultsOf = (changes: readonly number[]): Fault[] =>
  changes.flatMap((count, index) =>
    Array.from({ length: count }, (_, at) => at).flatMap((at) =>
      FAULTS.map((kind, which) => ({ node: index + 1, at, kind, after: (at + which + index) % 2 === 0 })),
    ),
  );

/**
 * Chooses about this many of the faults, evenly. There are five kinds in turn, so a step of a multiple of five would choose a
 * single kind.
 */
export function someOf(faults: readonly Fault[], number: number): readonly Fault[] {
  const step = Math.max(1, Math.ceil(faults.length / number));
  const every = step % 5 === 0 ? step + 1 : step;
  return faults.filter((_, index) => index % every === 0);
}

/** Carries the rollout out once with each fault. Fails with the first three that it does not survive. */
export async function underEach(scenario: Scenario, faults: readonly Fault[]): Promise<void> {
  const failed: string[] = [];
  for (const fault of faults) {
    if (failed.length === 3) break;
    try {
      await carryOut(scenario, 1, fault);
    } catch (error) {
      failed.push(`${JSON.stringify(fault)}: ${messageOf(error)}`);
    }
  }
  assert.deepEqual(failed, []);
}
