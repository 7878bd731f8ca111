/**
 * Has Pacemaker follow the members of the cluster: a node that joins, gets another name, or leaves. Otherwise it would take that
 * node for failed, or could not fence it. changes/dependents/ha-and-fencing.ts says beforehand whether that is possible.
 */
import type { EngineKind } from '../../core/conf/engines.ts';
import { listed } from '../../core/conf/named-node.ts';
import { guestOwners } from '../../guests/guests.ts';
import { handOver, movePorts } from '../../guests/ha/moves.ts';
import { authorOf, type Node } from '../../node/node.ts';
import { Peers } from '../../node/peers/peers.ts';
import { engineStatus } from '../../node/wait-for.ts';
import { until } from '../../os/wait.ts';
import { isTrue } from '../../core/conf/watchdogs/pacemaker-values.ts';
import { fencingKind, type Configuration } from '../../core/pacemaker/configuration.ts';
import { askDevice, deviceTrier } from '../../pacemaker/fencing/ask-device.ts';
import { layered } from '../../core/pacemaker/fencing/device-options.ts';
import { devicesOf, fencingOfNewNode, ownDeviceOf } from '../../core/pacemaker/fencing/node-devices.ts';
import type { HaNode } from '../../core/pacemaker/ha-state.ts';
import { forgetNode, lookAtPacemaker, removeDeviceOf, renameInRules, setProperty } from '../../pacemaker/pacemaker.ts';
import { setStandby, type SeenPacemaker } from '../../pacemaker/pacemaker.ts';
import { fullSentence, type Say } from '../../core/procedure.ts';
import { findRollout, formerNames } from '../../rollout/store.ts';
import { haFacts } from '../dependents/ask.ts';
import { planWatchdogs } from './plan-watchdogs.ts';
import { reachOther, withNodes, type ReachedNode } from './reach-nodes.ts';
import { storeDevices, useDevices } from './set-up-fencing.ts';
import { prepareWatchdogs, useWatchdogs } from './set-up-watchdogs.ts';

/** Pacemaker waits up to 20 s for a controller after its start (dc-deadtime), and then elects one. Milliseconds. */
const BACK_MS = 90_000;
/** A new node is reached by SSH when this one has copied its keys from the tree. */
const KEYS_MS = 20_000;
/** The node is already fenced, so only the starts of its guests are left. */
const RECOVERY_MS = 120_000;
const POLL_MS = 500;

const runs = (node: HaNode | undefined): boolean => /^(online|standby|maintenance)$/.test(node?.state ?? '');
const runsOn = ({ nodes }: Pick<SeenPacemaker, 'nodes'>, name: string): boolean =>
  runs(nodes.find((one) => one.name === name));

/** Null without HA. Rejects where HA is set up and Pacemaker does not answer. */
async function lookOn(engine: EngineKind): Promise<SeenPacemaker | null> {
  const ha = await haFacts({ engine });
  if (ha === null) return null;
  return ha.seen === null ? lookAtPacemaker() : { ...ha.seen, configuration: ha.configuration };
}

const look = ({ engine }: Pick<Node, 'engine'>): Promise<SeenPacemaker | null> => lookOn(engine.choice());

function nodeIn(reached: readonly ReachedNode[], name: string): ReachedNode {
  const found = reached.find((one) => one.name === name);
  if (found === undefined) throw new Error(`there is no node ${name}`);
  return found;
}

/** The call of a node whose own Pacemaker does not run yet. */
interface FollowingCalls {
  /** False when HA is not set up on the called node. */
  admit(name: string): Promise<boolean>;
}

export const followingCalls = (self: Node, say: Say): FollowingCalls => ({
  admit: (name) => admitToHa(self, name, say),
});

/** Runs on a node without Pacemaker, and has the first member with HA admit it. */
export async function enterHa(self: Node, say: Say): Promise<void> {
  const others = (await engineStatus(self))?.members.filter(({ local, state }) => !local && state === 'member') ?? [];
  const failures: unknown[] = [];
  for (const name of others.flatMap((one) => one.name ?? [])) {
    await untilReached(self, name);
    const { close, part } = reachOther<FollowingCalls>(self, name, say);
    try {
      if (await part.admit(self.hostname)) return;
    } catch (error) {
      failures.push(error);
    } finally {
      close();
    }
  }
  throw failures[0] ?? new Error('Pacemaker is not running on any other node');
}

/** The next call tells the reason when it stays unreachable. */
const untilReached = (self: Node, name: string): Promise<boolean> =>
  until(() => new Peers(self).run(name, ':').then(Boolean, () => false), KEYS_MS, POLL_MS);

/** Gives a member its fencing, and only then Pacemaker. */
async function admitToHa(self: Node, name: string, say: Say): Promise<boolean> {
  const seen = await look(self);
  if (seen === null) return false;
  const { configuration } = seen;
  const kind = fencingKind(configuration);
  const members = (await engineStatus(self))?.members.flatMap((one) => one.name ?? []) ?? [];
  if (kind === 'devices') {
    const fencing = await fencingOfNewNode(configuration, name, members, deviceTrier(members));
    if (fencing.kind === 'none') throw new Error([`${name} has no fence device`, ...fencing.faults].join(': '));
    if (fencing.kind === 'new') await useDevices([fencing.device]);
  }
  await untilReached(self, name);
  await withNodes(self, say, async (reached) => {
    const { part } = nodeIn(reached, name);
    const nodes = await Promise.all([self.hostname, name].map((one) => nodeIn(reached, one).part.facts([])));
    const watchdogs = planWatchdogs({ conf: self.files.readConf() ?? '', configuration, nodes }, null);
    if (watchdogs?.check.state === 'fail') throw new Error(watchdogs.check.detail);
    if (watchdogs?.work) await prepareWatchdogs(reached, watchdogs.work);
    await part.installPacemaker();
    // It may have to fence the others.
    for (const agent of new Set(seen.fencing.devices.map((one) => one.agent))) await part.installFenceAgent(agent);
    await part.startPacemaker();
    if (watchdogs?.work) await useWatchdogs(reached, watchdogs.work, authorOf(self), say);
  });
  say(`Pacemaker is running on ${name}${kind === 'none' ? '' : ', and can fence it'}`);
  return true;
}

/** A rollout can go on after the command that started it has failed. Returns true while that is possible. */
const mayGoOn = ({ tree }: Node, id: string): Promise<boolean> =>
  findRollout(tree, id).then(
    (rollout) => rollout !== null && rollout.undo === null && (rollout.outcome?.kind ?? 'confirmed') === 'confirmed',
    () => true,
  );

/** Runs `rename`, the rollout with this id, in maintenance mode. `step` runs the work that gives Pacemaker the new name afterwards. */
export async function renameUnderHa(
  self: Node,
  id: string,
  rename: () => Promise<void>,
  step: (work: (say: Say) => Promise<void>) => Promise<void>,
): Promise<void> {
  const seen = await look(self);
  if (seen === null) return rename();
  const resume = async (): Promise<void> => (seen.isPaused ? undefined : setProperty('maintenance-mode', null));
  await setProperty('maintenance-mode', 'true');
  try {
    await rename();
  } catch (error) {
    // A renaming that could not be cancelled goes on, and Pacemaker must not act on half of it.
    if (await mayGoOn(self, id)) throw stillPaused(error);
    await resume();
    throw error;
  }
  await step(async (say) => {
    await followNames(self, say).catch((error: unknown) => Promise.reject(stillPaused(error)));
    await resume();
  });
}

const stillPaused = (error: unknown): Error =>
  new Error(`${fullSentence(error)} HA stays in maintenance mode: "pvecm ha resume" completes the rename.`, {
    cause: error,
  });

/**
 * Gives Pacemaker the present name of each node that was renamed. Does nothing outside maintenance mode, in which all resources keep
 * running. May be repeated from any point.
 */
export async function followNames(self: Node, say: Say): Promise<void> {
  const members = (await engineStatus(self))?.members ?? [];
  const renamings: { readonly from: string; readonly to: string }[] = [];
  for (const { name: to, nodeId } of members)
    for (const from of await formerNames(self.tree, nodeId))
      if (to !== null && !members.some(({ name }) => name === from)) renamings.push({ from, to });
  const ha = renamings.length === 0 ? null : await haFacts({ engine: self.engine.choice() });
  if (ha === null || !isTrue(ha.configuration.properties.get('maintenance-mode'), false)) return;
  const isFenced = (name: string): boolean =>
    fencingKind(ha.configuration) !== 'devices' ||
    [name, ...renamings.flatMap(({ from, to }) => (to === name ? from : []))].some(
      (one) => devicesOf(ha.configuration, one).length > 0,
    );
  const names = members.flatMap(({ name, state }) =>
    state === 'member' && name !== null && isFenced(name) ? name : [],
  );
  for (const { to } of renamings) if (to !== self.hostname && names.includes(to)) await untilReached(self, to);
  if (ha.seen === null) await onEach(self, names, 'startPacemaker', say);
  const seen = await lookAtPacemaker();
  for (const { from, to } of renamings) await renameNode(seen.configuration, from, to);
  // Each controller remembers the name of a node until it ends, and "crm_node --remove" does not always reach it (seen with 2.1.5).
  const isStale = renamings.some(({ from }) => seen.nodes.some(({ name }) => name === from));
  const start = (): Promise<void> =>
    onEach(self, isStale ? names : names.filter((name) => !runsOn(seen, name)), 'startPacemaker', say);
  // A node on which Pacemaker does not stop must not leave it stopped on the others.
  await (isStale ? onEach(self, names, 'stopPacemaker', say).finally(start) : start());
  say(`Pacemaker is running on ${listed(names)}`);
}

async function onEach(
  self: Node,
  names: readonly string[],
  call: 'startPacemaker' | 'leavePacemaker' | 'stopPacemaker',
  say: Say,
): Promise<void> {
  if (names.length === 0) return;
  await withNodes(self, say, async (reached) => {
    const calls = names.map(async (name) => nodeIn(reached, name).part[call]());
    // A failure must not cut off the calls that still run on the other nodes.
    await Promise.allSettled(calls);
    await Promise.all(calls);
  });
}

async function renameNode(configuration: Configuration, from: string, to: string): Promise<void> {
  const device = ownDeviceOf(configuration, from);
  if (device !== null) {
    // A device that switches machines by their names still knows this one by the old name.
    const { plug, power, trouble } = await askDevice(device.agent, from, device.options);
    if (power === null) throw new Error(`the device that fences ${from} is not responding: ${trouble}`);
    const options = layered(device.options, plug === null ? {} : { plug });
    await storeDevices([{ node: to, agent: device.agent, options }]);
  }
  await renameInRules(from, to);
  await removeDeviceOf(from, configuration);
}

/** Waits until Pacemaker has seen all nodes of the ring again: it fences one that it has not seen as soon as it acts. */
export async function untilPacemakerIsWhole({ engine }: Pick<Node, 'engine'>): Promise<void> {
  const lacking = async (wanted: RegExp): Promise<string[]> => {
    const inRing = (engine.status()?.members ?? []).filter(({ state }) => state === 'member');
    const { nodes } = await lookAtPacemaker();
    return nodes.flatMap(({ name, state }) =>
      wanted.test(state) && inRing.some((one) => one.name === name) ? name : [],
    );
  };
  await until(async () => (await lacking(/unclean/).catch(() => null))?.length === 0, BACK_MS, POLL_MS);
  const unclean = await lacking(/unclean/);
  if (unclean.length > 0)
    throw new Error(
      `Pacemaker is not running on ${listed(unclean)}, and the others would fence that node. Start it there with "ringmaster-agent service start pacemaker", or power the node off.`,
    );
}

/** HA moves the file of a guest only when it starts the guest on another node. A removal before that would archive the file. */
export async function waitForRecovery(self: Node, offline: readonly string[], say: Say): Promise<void> {
  if (offline.length === 0 || (await look(self)) === null) return;
  const isRecovered = async (): Promise<boolean> => {
    const [{ resources }, owners] = await Promise.all([lookAtPacemaker(), guestOwners(self.tree)]);
    return !resources.some(
      ({ isManaged, isWanted, state, vmid }) =>
        offline.includes(owners.get(vmid ?? 0) ?? '') && isWanted && isManaged && state !== 'blocked',
    );
  };
  if (await isRecovered()) return;
  say(`waiting until HA has recovered the guests of ${listed(offline)}`);
  if (!(await until(isRecovered, RECOVERY_MS, POLL_MS)))
    say('HA has not recovered all guests, so the rest is archived');
}

/**
 * Moves the resources away from nodes that are about to leave, and stops Pacemaker there: the others would take them for failed.
 * Resolves to a function that starts it there again, for a change that is rolled back.
 */
export async function leaveHa(self: Node, names: readonly string[], say: Say): Promise<() => Promise<void>> {
  const seen = await look(self);
  const leaving = seen === null ? [] : names.filter((name) => runsOn(seen, name));
  const emptied: string[] = [];
  try {
    for (const name of leaving) {
      // An empty node needs no standby: Pacemaker ends there next.
      if (!(await lookAtPacemaker()).resources.some(({ nodes }) => nodes.includes(name))) continue;
      const moves = await handOver(movePorts(self), name, 'until it restarts', say);
      emptied.push(name);
      if (moves.length > 0) say(`${name} has handed over ${listed(moves.map((move) => move.name))}`);
    }
  } catch (error) {
    for (const name of emptied) await setStandby(name, false, 'until it restarts');
    throw error;
  }
  // When all nodes stop, one must keep the configuration for a rollback.
  await onEach(
    self,
    leaving,
    seen?.nodes.every(({ name }) => names.includes(name)) === true ? 'stopPacemaker' : 'leavePacemaker',
    say,
  );
  for (const name of leaving) say(`Pacemaker has stopped on ${name}`);
  return () => onEach(self, leaving, 'startPacemaker', say);
}

/** Starts Pacemaker again where `leaveHa` has stopped it, unless the change still goes on. Rejects with the error of the change. */
export async function afterRollback(
  self: Node,
  id: string,
  start: () => Promise<void>,
  error: unknown,
): Promise<never> {
  if (await mayGoOn(self, id)) throw error;
  await start().catch((failure: unknown) => {
    throw new Error(`${fullSentence(error)} Pacemaker did not start again: ${fullSentence(failure)}`, { cause: error });
  });
  throw error;
}

/** Removes a node that has left from Pacemaker, with its fence device and its rules. False without HA. */
export async function forgetInHa(engine: EngineKind, name: string): Promise<boolean> {
  const seen = await lookOn(engine);
  if (seen !== null) await forgetNode(name, seen.configuration);
  return seen !== null;
}
