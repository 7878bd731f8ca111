/**
 * A file on trial on an adopted cluster, from the app's side: every node's rollback timer is armed before the first file is
 * changed, so whatever happens to this app or to the network, each node rolls back by its own clock.
 */
import { randomUUID } from 'node:crypto';
import { readBackCorosync } from '../../../../../agent/engine/read-back.ts';
import { versionOf } from '../../../../../agent/health/cluster/inspected.ts';
import type { Procedure, Say } from '../../../../../agent/procedure.ts';
import { setConfigVersion } from '../../../../../agent/conf/index.ts';
import { listed } from '../../../../../agent/conf/named-node.ts';
import { isOrAre } from '../../../../../agent/counted.ts';
import { messageOf } from '../../../../../agent/result.ts';
import type { ApplyPlan } from '../../../api.ts';
import type { AdoptedFacts } from '../../../inspect/facts.ts';
import { digestOf, type Survey, type SurveyedNode } from '../survey.ts';
import { onNodeWithHa } from '../fencing.ts';
import { onAll, type RunningTrial, takeBack } from './trial-end.ts';
import type { TrialMeta } from '../../../inspect/trial-state.ts';
import { firstMissing, until, RolledBack } from '../wait.ts';
import type { Disarmed } from '../fencing-shell.ts';
import type { Method, RollbackTimerSettings } from './rollback-timer.ts';
import { patienceS } from './trial-host.ts';

/** How long a node may take until it runs the file and the ring is whole (measured on nine nodes), in seconds. */
const EFFECT_S: Readonly<Record<Method, number>> = { reload: 15, 'rolling-restart': 60, 'whole-restart': 60 };
/** Checks, copies and the way to the nodes, in seconds. */
const INSTALL_S = 45;
/** pmxcfs installs a new file within 2 s (measured). */
const PMXCFS_MS = 15_000;
/** Until every node of Proxmox VE has released its watchdog, in seconds. */
const DISARM_S = 110;

export interface TrialRequest {
  readonly plan: ApplyPlan;
  readonly author: string;
  readonly leader: string;
  /** Milliseconds in which it must be confirmed once it runs everywhere. */
  readonly confirmWithinMs: number;
  /** Nodes that the new file does not name: they take no part. */
  readonly without?: readonly number[];
  /** A node that joins brings the votes that are missing: the members alone are not asked for quorum. */
  readonly quorumComesLater?: boolean;
  /** High availability that is to be disarmed for the time of the trial. */
  readonly disarm?: Disarmed | null;
  /** Every node is armed, and nothing is changed yet. */
  readonly onArmed?: (meta: TrialMeta) => void;
}

/** The steps of a trial, for the procedure's list. */
export function trialSteps(
  { manager }: Pick<Survey, 'manager'>,
  { method }: ApplyPlan,
  disarm: Disarmed | null = null,
) {
  const conf = manager === 'proxmox' ? '/etc/pve/corosync.conf' : '/etc/corosync/corosync.conf';
  const effect = {
    reload: { title: 'Load the file on every node', command: 'corosync-cfgtool -R' },
    'rolling-restart': { title: 'Restart Corosync on one node after the other', command: 'systemctl restart corosync' },
    'whole-restart': { title: 'Restart Corosync on all nodes together', command: 'systemctl restart corosync' },
  }[method];
  return [
    {
      id: 'arm',
      title: 'Check the file on every node, and start the countdown to the rollback',
      command: 'corosync -t -c corosync.conf.new',
    },
    ...(disarm === null ? [] : [{ id: 'disarm', ...DISARM_STEP[disarm.by] }]),
    {
      id: 'install',
      title: 'Install the new corosync.conf, and keep the old one as corosync.conf.bak',
      command: `cp ${conf} ${conf}.bak && mv ${conf}.new ${conf}`,
    },
    { id: 'effect', ...effect },
    { id: 'read-back', title: 'Check what every node runs', command: 'corosync-cmapctl' },
  ];
}

const DISARM_STEP = {
  proxmox: { title: 'Disarm HA until the trial is over', command: 'ha-manager crm-command disarm-ha freeze' },
  pacemaker: {
    title: 'Put Pacemaker into maintenance mode until the trial is over',
    command: 'pcs property set maintenance-mode=true',
  },
} as const;

export const NOT_EVERY_NODE_TOOK_PART = 'Not every node took part.';

/** Arms every node. When one cannot, those that are armed are let go and nothing is changed. */
async function armTrial(survey: Survey, request: TrialRequest, say: Say): Promise<RunningTrial> {
  const { plan, confirmWithinMs, without = [], quorumComesLater = false, disarm = null } = request;
  const proxmox = survey.manager === 'proxmox';
  // A node that is not in the ring keeps its old file, as the plan says.
  const nodes = survey.nodes.filter(({ nodeId, facts }) => !without.includes(nodeId) && facts.running.corosync);
  const meta: TrialMeta = {
    id: randomUUID(),
    author: request.author,
    leader: request.leader,
    startedMs: Date.now(),
    fromVersion: plan.fromVersion,
    version: plan.version,
    method: plan.method,
    changes: plan.changes.map((change) => change.sentence),
    confirmWithinMs,
    nodes: nodes.map(({ nodeId }) => nodeId),
    disarmed: disarm !== null,
  };
  const withinS =
    (disarm === null ? 0 : DISARM_S) +
    INSTALL_S +
    EFFECT_S[plan.method] * (plan.method === 'rolling-restart' ? nodes.length : 1);
  // pmxcfs takes a higher config_version only (measured): what it rolls back to is the old file under a new number.
  const backText = proxmox ? setConfigVersion(survey.present, plan.version + 1) : null;
  const settings = new Map<number, RollbackTimerSettings>();
  const before = new Map<number, string>();
  for (const [index, { nodeId, facts }] of nodes.entries()) {
    const own = (proxmox ? (facts.treeConf ?? facts.conf) : facts.conf) ?? '';
    before.set(nodeId, digestOf(own));
    settings.set(nodeId, {
      id: meta.id,
      proxmox,
      method: plan.method,
      after: digestOf(plan.text),
      backVersion: versionOf(backText ?? own) ?? 0,
      // The first one waits until the others have loaded the old file too.
      staggerS: plan.method === 'rolling-restart' ? 3 + index * 12 : 0,
      patienceS: patienceS(survey.present, plan.text),
      quorumComesLater,
      // A node without Pacemaker could never arm it again.
      disarmed: proxmox || facts.running.pacemaker ? disarm : null,
    });
  }
  const trial: RunningTrial = { meta, nodes, settings, before, after: plan.text, survey, quorumComesLater };
  const results = await Promise.allSettled(
    nodes.map(async ({ host, nodeId, name }) => {
      const own = settingsOf(trial, nodeId);
      const text = before.get(nodeId) ?? '';
      say(`${name}: ${await host.arm({ meta, settings: own, before: text, afterText: plan.text, backText, withinS })}`);
    }),
  );
  const failed = results.flatMap((result) => (result.status === 'rejected' ? [messageOf(result.reason)] : []));
  try {
    if (failed.length === 0) {
      request.onArmed?.(meta);
      return trial;
    }
  } catch (error) {
    failed.push(messageOf(error));
  }
  await Promise.allSettled(nodes.map(({ host }) => host.rollBack(meta.id, NOT_EVERY_NODE_TOOK_PART, 5_000)));
  throw new Error(failed.join('; '));
}

function settingsOf({ settings }: RunningTrial, nodeId: number): RollbackTimerSettings {
  const found = settings.get(nodeId);
  if (found === undefined) throw new Error(`node ${nodeId} takes no part in this trial`);
  return found;
}

/** Puts the file on every node. */
async function installTrial(trial: RunningTrial, say: Say): Promise<void> {
  const { nodes, before, survey, after } = trial;
  if (survey.manager !== 'proxmox') {
    await onAll(nodes, async ({ host, nodeId, name }) => {
      await host.install(settingsOf(trial, nodeId), before.get(nodeId) ?? '', true);
      say(`${name}: installed`);
    });
    return;
  }
  const [first, ...others] = nodes;
  if (first === undefined) return;
  // Marked on the others first: from here on each of them is able to take it back.
  await onAll(others, ({ host, nodeId }) => host.install(settingsOf(trial, nodeId), before.get(nodeId) ?? '', false));
  await first.host.install(settingsOf(trial, first.nodeId), before.get(first.nodeId) ?? '', true);
  say(`${first.name}: written to /etc/pve`);
  const digest = digestOf(after);
  await onAll(nodes, async ({ host, name }) => {
    await until(PMXCFS_MS, async () =>
      (await host.hasLocal(digest)) ? null : `pmxcfs has not installed the file on ${name}`,
    );
    say(`${name}: installed by pmxcfs`);
  });
}

/** Brings it into effect: by a reload, or by restarts. */
async function effectTrial(trial: RunningTrial, say: Say, signal: AbortSignal): Promise<void> {
  const { nodes, meta, survey } = trial;
  const { id, method } = meta;
  if (method === 'reload') {
    await onAll(nodes, ({ host }) => host.markLoaded(id));
    const [first] = nodes;
    if (survey.manager !== 'proxmox') await first?.host.reload(id);
    say(survey.manager === 'proxmox' ? 'pmxcfs has every node load it' : `${first?.name ?? ''}: corosync-cfgtool -R`);
    return;
  }
  if (method === 'whole-restart') {
    await onAll(nodes, async ({ host, name }) => {
      await host.restart(id);
      say(`${name}: restarted`);
    });
    return;
  }
  for (const node of nodes) {
    if (signal.aborted) throw new Error('Cancelled.');
    await node.host.restart(id);
    await until(EFFECT_S[method] * 1000, () => notRunning(trial, [node]));
    await until(EFFECT_S[method] * 1000, () => ringNotWhole(trial));
    say(`${node.name}: restarted, and back in the ring`);
  }
}

/** Every node runs what the file asks for, and all of them are in one ring. */
async function readBackTrial(trial: RunningTrial, say: Say): Promise<void> {
  const withinMs = EFFECT_S[trial.meta.method] * 1000;
  await until(withinMs, () => notRunning(trial, trial.nodes));
  await until(withinMs, () => ringNotWhole(trial));
  say(`${trial.nodes.map(({ name }) => name).join(', ')}: version ${trial.meta.version} runs`);
}

/** From now on a person is waited for. */
export async function awaitConfirmation(trial: RunningTrial): Promise<void> {
  const seconds = trial.meta.confirmWithinMs / 1000;
  await onAll(trial.nodes, ({ host }) => host.extend(trial.meta.id, seconds, 'confirm'));
}

/** Puts the deadline off while a procedure has something else to do. */
export async function holdTrial(trial: RunningTrial, seconds: number): Promise<void> {
  await onAll(trial.nodes, ({ host }) => host.extend(trial.meta.id, seconds, 'effect'));
}

function stillOnTrial({ meta }: RunningTrial, name: string, { trial }: AdoptedFacts): void {
  if (trial?.meta.id === meta.id && trial.decided === 'reverted')
    throw new RolledBack(`${name} rolled back: ${trial.why}`);
}

/** Null, or what a node does not run yet. */
const notRunning = (trial: RunningTrial, nodes: readonly SurveyedNode[]): Promise<string | null> =>
  firstMissing(nodes, ({ name }, facts, status) => {
    stillOnTrial(trial, name, facts);
    const found = readBackCorosync(trial.after, status, (key) => facts.cmap.get(key) ?? null);
    return found.length === 0 ? null : `${name}: ${found.slice(0, 3).join('; ')}`;
  });

/** Null, or who is missing in whose ring. */
const ringNotWhole = (trial: RunningTrial): Promise<string | null> =>
  firstMissing(trial.nodes, ({ name }, facts, { members, quorum }) => {
    stillOnTrial(trial, name, facts);
    const inRing = new Set(members.flatMap(({ nodeId, state }) => (state === 'member' ? [Number(nodeId)] : [])));
    // pmxcfs also gives the file to members that this app does not reach.
    const unreached = trial.survey.status.members.filter(
      ({ nodeId, state }) => state === 'member' && !trial.survey.nodes.some((node) => node.nodeId === nodeId),
    );
    const away = [...trial.nodes, ...unreached]
      .filter(({ nodeId }) => !inRing.has(nodeId))
      .map((node) => node.name ?? `node ${node.nodeId}`);
    if (away.length > 0) return `${name} does not see ${away.join(', ')}`;
    return quorum.quorate || trial.quorumComesLater ? null : `${name} has no quorum`;
  });

/** Runs a planned trial up to the moment in which it waits for its confirmation; rolls back when something fails. */
export async function runTrial(
  survey: Survey,
  request: TrialRequest,
  procedure: Procedure,
  signal: AbortSignal,
): Promise<RunningTrial> {
  const trial = await procedure.step('arm', (say) => armTrial(survey, request, say));
  try {
    const asked = { manager: survey.manager, nodes: trial.nodes };
    if (trial.meta.disarmed)
      await procedure.step('disarm', () => onNodeWithHa(asked, ({ host }) => host.disarm(trial.meta.id)));
    await procedure.step('install', (say) => installTrial(trial, say));
    await procedure.step('effect', (say) => effectTrial(trial, say, signal));
    await procedure.step('read-back', (say) => readBackTrial(trial, say));
    return trial;
  } catch (error) {
    const reason = /[.!?]$/.test(messageOf(error)) ? messageOf(error) : `${messageOf(error)}.`;
    throw new Error(`${reason} ${await takeBack(trial, reason, procedure)}`, { cause: error });
  }
}

export const NOT_YET_ON_EVERY_NODE = 'Not every node runs the file yet. Wait until the countdown begins.';

export const wouldRollBackAlone = (names: readonly string[]): string =>
  `${listed(names)} ${isOrAre(names)} unreachable and would roll back alone. Bring every node back, or roll back.`;

export const ANOTHER_TRIAL_IS_OPEN = 'Another change is on trial. Keep it or roll it back first.';
