/** Puts the installed file of a trial into effect, by a reload or by restarts, and checks what the nodes then run. */
import { findUnloaded } from '../../../../../agent/core/engine/read-back.ts';
import { changesQDevice } from '../../../../../agent/core/health/baseline/promises.ts';
import { evidenceTimeouts } from '../../../../../agent/core/health/baseline/timeouts.ts';
import { valueOf } from '../../../../../agent/core/health/observation/observation.ts';
import { runsPacemaker } from '../../../../../agent/core/health/observation/host-state.ts';
import type { Say } from '../../../../../agent/core/procedure.ts';
import { effectiveTimers, model, parse } from '../../../../../agent/core/conf/index.ts';
import { listed } from '../../../../../agent/core/conf/named-node.ts';
import { nameVersion } from '../../../../../agent/core/conf/version-words.ts';
import { runReading } from '../../../command-scope.ts';
import { runningKeysWithSecret, type HostReading } from '../../../read-host/host-reading.ts';
import { STACK_SHELL } from '../../../node-scripts/scripts.ts';
import type { SurveyedNode } from '../survey.ts';
import { firstMissing, RolledBack, until } from '../wait.ts';
import { sortedNodeNames } from './file-state.ts';
import { SECOND_RELOAD } from './native-changes.ts';
import { onAll } from '../on-nodes.ts';
import type { RunningTrial } from './trial-end.ts';

/** The time for a reload, and for a restart, on top of that for a new membership (measured on nine nodes). */
const RELOAD_MS = 5_000;
const RESTART_MS = 45_000;
/** A restarted Pacemaker may wait 20 s for a DC (dc-deadtime). */
const PACEMAKER_MS = 120_000;
const ASK_MS = 20_000;

export const DC_SCRIPT = `${STACK_SHELL}\n! is_dc || echo dc`;

const effectMs = ({ baseline, meta }: RunningTrial): number =>
  evidenceTimeouts(baseline.before, baseline.after).membershipMs + (meta.method === 'reload' ? RELOAD_MS : RESTART_MS);

export function effectTrial(trial: RunningTrial, say: Say, signal: AbortSignal): Promise<void> {
  if (trial.meta.method === 'reload') return reloadAll(trial, say);
  return trial.meta.method === 'whole-restart' ? restartTogether(trial, say) : restartInTurn(trial, say, signal);
}

async function reloadAll(trial: RunningTrial, say: Say): Promise<void> {
  const { baseline, meta, nodes } = trial;
  const [first] = nodes;
  // pmxcfs reloads too, but a second later, and not after a file without config_version.
  await first?.host.reload(meta.id);
  say(`${first?.name ?? ''}: corosync-cfgtool -R`);
  // Corosync up to 3.1.10 derives knet's ping timers from the token timeout that ran before the reload.
  if (effectiveTimers(parse(baseline.before)).token !== effectiveTimers(parse(baseline.after)).token) {
    await until(effectMs(trial), () => findUnread(trial, nodes));
    await first?.host.reload(meta.id, SECOND_RELOAD);
  }
  if (!changesQDevice(baseline.before, baseline.after)) return;
  await until(effectMs(trial), () => findUnread(trial, nodes));
  // qnetd refuses a client whose settings differ from those of the others, so all stop before one starts.
  await onAll(nodes, ({ host }) => host.markLoaded(meta.id));
  await onAll(nodes, ({ host }) => host.stop(meta.id, 'corosync-qdevice'));
  await onAll(nodes, (node) => startQDevice(trial, node, say));
}

/** A client that does not start shows as a lost vote in the comparison. */
async function startQDevice({ baseline, meta }: RunningTrial, { host, name }: SurveyedNode, say: Say): Promise<void> {
  if (model(parse(baseline.after)).quorum.device === null) return;
  await host.start(meta.id, 'corosync-qdevice').catch(() => say(`${name}: corosync-qdevice did not start`));
}

/** The order is that of "pcs cluster stop --all" and "pcs cluster start --all": each step ends on all nodes before the next. */
async function restartTogether(trial: RunningTrial, say: Say): Promise<void> {
  const { meta, nodes } = trial;
  await onAll(nodes, ({ host }) => host.checkStart(meta.id));
  await stopPacemaker(trial, say);
  await onAll(nodes, ({ host }) => host.markLoaded(meta.id));
  await onAll(nodes, ({ host }) => host.stop(meta.id, 'corosync-qdevice', 'corosync'));
  say('stopped on all nodes');
  await onAll(nodes, async (node) => {
    await node.host.start(meta.id, 'corosync');
    await startQDevice(trial, node, say);
    say(`${node.name}: restarted`);
  });
  // Pacemaker would fence the nodes that it does not see.
  await until(effectMs(trial), () => findMissingMember(trial));
  await onAll(nodes, (node) => startPacemaker(trial, node, say));
  await waitForIdleDc(trial, say);
}

/** Until Pacemaker has a DC and has probed its resources, it reports all nodes as offline, and Keep would be refused. */
async function waitForIdleDc({ nodes }: RunningTrial, say: Say): Promise<void> {
  const running = nodes.filter(({ facts }) => runsPacemaker(facts.observation));
  if (running.length > 0) say('waiting for Pacemaker to elect a DC');
  const script = `${STACK_SHELL}\nwait_for_idle_dc`;
  await runReading(() => onAll(running, ({ host }) => host.shell(script, PACEMAKER_MS + ASK_MS)));
}

/** The DC stops last, because an election among stopping nodes can stall for two minutes (election-timeout). */
async function stopPacemaker({ meta, nodes }: RunningTrial, say: Say): Promise<void> {
  const running = nodes.filter(({ facts }) => runsPacemaker(facts.observation));
  const answers = await runReading(() => Promise.all(running.map(({ host }) => host.shell(DC_SCRIPT, ASK_MS))));
  const dcs = running.filter((_, index) => answers[index] === 'dc');
  const others = nodes.filter((node) => !dcs.includes(node));
  for (const group of [others, dcs]) {
    const names = sortedNodeNames(group.filter((node) => running.includes(node)));
    if (names.length > 0) say(`waiting for Pacemaker to stop on ${listed(names)}${group === dcs ? ' (the DC)' : ''}`);
    await onAll(group, ({ host }) => host.stop(meta.id, 'pacemaker'));
  }
}

async function startPacemaker({ meta }: RunningTrial, { facts, host, name }: SurveyedNode, say: Say): Promise<void> {
  if (runsPacemaker(facts.observation)) say(`${name}: waiting for Pacemaker to start`);
  await host.start(meta.id, 'pacemaker');
}

async function restartInTurn(trial: RunningTrial, say: Say, signal: AbortSignal): Promise<void> {
  const { meta, nodes } = trial;
  for (const node of nodes) {
    if (signal.aborted) throw new Error('Canceled.');
    const { host, name } = node;
    await host.checkStart(meta.id);
    if (runsPacemaker(node.facts.observation)) say(`${name}: waiting for Pacemaker to stop`);
    await host.stop(meta.id, 'pacemaker');
    await host.markLoaded(meta.id);
    await host.stop(meta.id, 'corosync-qdevice', 'corosync');
    await host.start(meta.id, 'corosync');
    await startQDevice(trial, node, say);
    await until(effectMs(trial), () => findUnread(trial, [node]));
    await until(effectMs(trial), () => findMissingMember(trial));
    await startPacemaker(trial, node, say);
    await host.waitForStack(meta.id, PACEMAKER_MS);
    say(`${name}: restarted, and online again`);
  }
}

/** Every node runs what the file asks for, and all of them are members. */
export async function readBackTrial(trial: RunningTrial, say: Say): Promise<void> {
  await until(effectMs(trial), () => findMissingMember(trial, true));
  say(`${trial.nodes.map(({ name }) => name).join(', ')}: running ${nameVersion(trial.meta.version)}`);
}

export function throwIfRolledBack({ meta }: RunningTrial, name: string, { observation }: HostReading): void {
  const trial = valueOf(observation.trial);
  if (trial?.meta.id === meta.id && trial.decided === 'reverted')
    throw new RolledBack(`${name} rolled back: ${trial.why}`);
}

type Check = Parameters<typeof firstMissing>[1];

const checkSettings =
  (trial: RunningTrial): Check =>
  ({ name }, facts, status) => {
    throwIfRolledBack(trial, name, facts);
    const found = findUnloaded(trial.baseline, status, runningKeysWithSecret(facts));
    return found.length === 0 ? null : `${name}: ${found.slice(0, 3).join('; ')}`;
  };

const findUnread = (trial: RunningTrial, nodes: readonly SurveyedNode[]): Promise<string | null> =>
  firstMissing(nodes, checkSettings(trial));

/** Null, or which node is missing in whose membership. */
const findMissingMember = (trial: RunningTrial, withSettings = false): Promise<string | null> =>
  firstMissing(trial.nodes, (node, facts, status) => {
    throwIfRolledBack(trial, node.name, facts);
    const unread = withSettings ? checkSettings(trial)(node, facts, status) : null;
    if (unread !== null) return unread;
    const seen = new Set(status.members.flatMap(({ nodeId, state }) => (state === 'member' ? [Number(nodeId)] : [])));
    // pmxcfs also gives the file to members that this app does not reach.
    const unreached = trial.survey.status.members.filter(
      ({ nodeId, state }) => state === 'member' && !trial.survey.nodes.some((other) => other.nodeId === nodeId),
    );
    const away = [...trial.nodes, ...unreached]
      .filter(({ nodeId }) => !seen.has(nodeId))
      .map(({ name, nodeId }) => name ?? `node ${nodeId}`);
    if (away.length > 0) return `${node.name} does not see ${away.join(', ')}`;
    return status.quorum.quorate || trial.quorumComesLater ? null : `${node.name} has no quorum`;
  });
