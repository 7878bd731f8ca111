/** Answers for each HA guest of Proxmox VE why it is not running, and where it would go if its node failed. Pure. */
import { listed } from '../../conf/named-node.ts';
import { isOrAre } from '../../counted.ts';
import type { Facts } from '../cluster/facts.ts';
import { mayChoose, type PlacedService } from '../cluster/ha-placement.ts';
import { predictService } from '../cluster/ha-recovery.ts';
import type { HaScene } from '../cluster/ha-scene.ts';
import { listLiveNodes } from '../cluster/live-nodes.ts';
import { partWithout } from '../cluster/node-loss.ts';
import { quoteLog } from '../cluster/tool-output.ts';
import { reportFault, type Fault } from '../faults/fault.ts';
import { retryGuests, restoreConfiguration, allowRecovery } from '../faults/proxmox-ha-fixes.ts';
import { GUEST_DOWN, GUEST_FAILED, NO_NODE_LEFT, NO_RECOVERY } from '../faults/proxmox-ha.ts';
import type { CheckId, Remedy } from '../finding.ts';
import { valueOf, hostnameOf } from '../observation/observation.ts';
import { answerFor, type Answer, type Probe } from './answers.ts';

/** `reason` is a sentence about one guest. A guest in the error state has steps instead of a `remedy`. `nodes`: those whose faults may be the cause. */
type Outcome =
  | { readonly answer: Exclude<Answer, 'no'>; readonly reason: string }
  | {
      readonly fault: Fault;
      readonly reason: string;
      readonly remedy?: Remedy | string;
      readonly nodes?: readonly string[];
    };

/** A start includes the recovery of its disks, but none takes this long. */
const START_MS = 300_000;
const MOVING = ['migrate', 'relocate', 'request_start_balance'];

const bringBack = (text: string): Remedy => ({ text, needsAbsentNodes: true });

const down = (reason: string, remedy: Remedy | string, ...nodes: string[]): Outcome => ({
  fault: GUEST_DOWN,
  reason,
  remedy,
  nodes,
});
const CHECK_STATUS = 'Check the HA status for the cause.';

function explainOfflineNode(ha: HaScene, service: PlacedService, node: string): Outcome {
  if (!ha.hasManager && !ha.isTakingOver)
    return down(
      `Its node ${node} is offline, and no HA manager is active.`,
      bringBack(`Start ${node}, or pve-ha-crm on an online node.`),
    );
  if (service.state === 'recovery' && mayChoose(ha, service).length === 0)
    return down(
      `${node} is fenced, and the HA rules allow none of the online nodes.`,
      bringBack(`Start ${node}, or change the HA rule or group so that it allows an online node.`),
    );
  const { reason = '', fate, to } = predictService(ha, service, [node]);
  if (fate === 'stops') return down(`Its node ${node} is offline. ${reason}`, bringBack(`Start ${node}.`));
  const target = fate === 'moves' ? ` on ${to.join(' or ')}` : '';
  // The guests of several failed nodes share one finding, so that the headline names them all.
  const isOnlyFailure = ha.nodes.every(({ name, state }) => name === node || state !== 'offline');
  return down(
    `It is waiting for the fencing of ${isOnlyFailure ? node : 'its node'}.`,
    `HA recovers it${target} about two minutes after the failure, or after quorum has returned. No action is needed.`,
  );
}

/** After "disarm-ha ignore", the guest may have been migrated by hand to a node that has not reported. */
function explainWhileDisarmed({ changes, nodes }: Facts, { manager }: HaScene, isSeen: boolean): Outcome {
  const reason = 'HA is disarmed, so it does not start the guest.';
  const hasSilentMember = nodes.some(({ host, state }) => state === 'member' && host?.isLive !== true);
  if (!isSeen || (manager.isIgnoring === true && hasSilentMember)) return { answer: 'unknown', reason };
  const isForChange = changes.some(({ effects }) => effects.includes('ha'));
  return down(
    reason,
    isForChange ? 'HA starts it when the running change has ended.' : 'Arm HA, which then starts it.',
  );
}

/** Null for a guest that the finding about frozen guests names. */
function explainState(facts: Facts, ha: HaScene, service: PlacedService): Outcome | null {
  const { sid, state, wanted } = service;
  if (state === 'error' && wanted !== 'disabled' && wanted !== 'ignored') return { fault: GUEST_FAILED, reason: '' };
  if (wanted !== 'started') return { answer: 'off', reason: `Its requested state is "${wanted}".` };
  const live = listLiveNodes(facts);
  const runner = live.find(({ observation }) => valueOf(observation.guests)?.running.includes(sid));
  if (runner !== undefined) return { answer: 'yes', reason: `It is running on ${runner.name}.` };
  const deleted = facts.unlisted.find(({ guests }) => valueOf(guests)?.running.includes(sid));
  if (deleted !== undefined)
    return { answer: 'unknown', reason: `It is running on ${hostnameOf(deleted)}, which is no longer a node.` };
  if (ha.unconfigured.includes(sid))
    return down(`/etc/pve has no configuration for ${sid}.`, restoreConfiguration(sid));
  const node = facts.nodes.find(({ name }) => name === service.node);
  if (node !== undefined && node.state !== 'member' && state === 'freeze') return null;
  const isSeen = live.some(({ name, observation }) => name === node?.name && observation.guests.state === 'known');
  if (ha.isDisarmed) return explainWhileDisarmed(facts, ha, isSeen);
  if (service.node === null)
    return ha.hasManager
      ? { answer: 'unknown', reason: 'HA has yet to take up the request.' }
      : down('No HA manager has taken up the request.', CHECK_STATUS);
  if (node?.state !== 'member' || state === 'fence' || state === 'recovery')
    return explainOfflineNode(ha, service, service.node);
  return explainOnMember(ha, service, node.name, isSeen);
}

/** `isSeen`: the processes of the node are known, and the guest has none. */
function explainOnMember(ha: HaScene, { sid, state }: PlacedService, node: string, isSeen: boolean): Outcome {
  const isConfirmed = ha.manager.services.some((service) => service.sid === sid && service.isRunning);
  const isLrmDead = ha.deadLrms.has(node);
  if (!isSeen && isConfirmed && !isLrmDead)
    return { answer: 'yes', reason: `HA reports that it is running on ${node}.` };
  if (!isSeen && (isConfirmed || state === 'freeze'))
    return { answer: 'unknown', reason: `${node} has not reported its guests.` };
  if (isLrmDead)
    return down(
      `${state === 'freeze' ? 'It is frozen' : 'It cannot start'} on ${node}, where pve-ha-lrm is not responding.`,
      `Fix pve-ha-lrm on ${node}.`,
      node,
    );
  if (state === 'freeze' && ha.manager.maintained?.includes(node) === true)
    return down(`It is frozen on ${node}.`, `End the maintenance mode of ${node}.`, node);
  if (MOVING.includes(state ?? '')) return { answer: 'unknown', reason: `HA is migrating it from ${node}.` };
  if (isConfirmed)
    return down(`Its process on ${node} has ended.`, 'HA starts it again. Check its task log if it stays down.', node);
  if (!ha.hasManager && state !== 'started') return down('No HA manager has taken up the request.', CHECK_STATUS);
  const { haStarts } = ha.source.observation;
  const isOverdue =
    haStarts?.state === 'known' && haStarts.value.includes(sid) && haStarts.atMs - haStarts.sinceMs > START_MS;
  return isOverdue
    ? down(
        `HA has been starting it on ${node} for more than five minutes.`,
        `Check the task log and the storage on ${node}.`,
        node,
      )
    : { answer: 'unknown', reason: `HA is starting it on ${node}.` };
}

/** Null where another result says why HA would not recover the guest. */
function explainRecovery(facts: Facts, ha: HaScene, service: PlacedService): Outcome | null {
  const { cluster, nodes } = facts;
  if (service.wanted !== 'started') return { answer: 'off', reason: `Its requested state is "${service.wanted}".` };
  const node = nodes.find(({ name, state }) => name === service.node && state === 'member');
  if (ha.isDisarmed || !ha.hasManager) return null;
  if (node === undefined || service.state === 'error' || service.state === 'freeze')
    return { answer: 'unknown', reason: 'HA is not running it now.' };
  const { quorate } = partWithout(cluster, [node.nodeId]);
  if (!quorate || ha.nodes.every(({ name, state }) => name === node.name || state !== 'online')) {
    const reason = quorate ? 'No other node is available to HA.' : 'The remaining nodes would have no quorum.';
    const maintained = ha.nodes.find(({ name, state }) => name !== node.name && state === 'standby');
    const remedy =
      quorate && maintained !== undefined
        ? `End the maintenance mode of another node: "ha-manager crm-command node-maintenance disable ${maintained.name}".`
        : bringBack('Bring the other nodes online, or add a node or a QDevice.');
    return { fault: NO_NODE_LEFT, reason, remedy };
  }
  const {
    blockedBy = [],
    fate,
    isAtRisk = false,
    obstacle,
    reason = '',
    to,
  } = predictService(ha, service, [node.name]);
  if (fate === 'moves') return { answer: 'yes', reason: `HA would recover it on ${to.join(' or ')}. ${reason}`.trim() };
  if (fate === 'unknown' && !isAtRisk) return { answer: 'unknown', reason };
  return { fault: NO_RECOVERY, reason, remedy: allowRecovery(facts, ha, service.sid, obstacle), nodes: blockedBy };
}

const MAX_NAMES = 6;

function describeFault(fault: Fault, sids: readonly string[]): { summary: string; sentence: string } {
  const names = sids.length > MAX_NAMES ? `${sids.length} HA guests` : listed(sids);
  const isOne = sids.length === 1;
  if (fault === GUEST_FAILED) {
    const summary =
      sids.length > MAX_NAMES
        ? `${names} have failed`
        : `HA ${isOne ? 'resource' : 'resources'} ${names} ${isOne ? 'has' : 'have'} failed`;
    return { summary, sentence: summary };
  }
  if (fault === GUEST_DOWN)
    return {
      summary: `${names} ${isOrAre(sids)} not running`,
      sentence: `${names} should be running, but ${isOrAre(sids)} down`,
    };
  return {
    summary: `No failover for ${names}`,
    sentence: `${names} may not be recovered if ${isOne ? 'its node fails' : 'their nodes fail'}`,
  };
}

/** Guests with the same outcome share one result. */
function collect(
  check: CheckId,
  facts: Facts,
  ha: HaScene,
  explain: (service: PlacedService) => Outcome | null,
): ReturnType<Probe> {
  const outcomes = ha.services.flatMap((service) => {
    const outcome = explain(service);
    return outcome === null ? [] : { outcome, service };
  });
  const keyOf = ({ outcome }: (typeof outcomes)[number]): string =>
    'fault' in outcome
      ? JSON.stringify([outcome.fault.id, outcome.reason, outcome.remedy])
      : `${outcome.answer} ${outcome.reason}`;
  return [...Map.groupBy(outcomes, keyOf).values()].flatMap((same): ReturnType<Probe> => {
    const sids = same.map(({ service }) => service.sid);
    const outcome = same[0]?.outcome;
    if (outcome === undefined) return [];
    if ('answer' in outcome) return answerFor(check, outcome.answer, sids, outcome.reason);
    const { fault, nodes = [], reason, remedy } = outcome;
    const { sentence, summary } = describeFault(fault, sids);
    const evidence = same.slice(0, MAX_NAMES).map(({ service: { node, sid, state } }) => ({
      node: ha.source.name,
      text: `ha-manager: service ${sid} (${node ?? '---'}, ${state ?? 'queued'})`,
    }));
    const logs = listLiveNodes(facts)
      .filter(({ name }) => fault === GUEST_FAILED && same.some(({ service }) => service.node === name))
      .flatMap((node) => quoteLog(node, 'pve-ha-lrm'));
    const message = `${sentence}. ${sids.length > 1 && /\b[Ii]ts?\b/.test(reason) ? 'For each: ' : ''}${reason}`.trim();
    return [
      reportFault(fault, {
        message,
        summary,
        nodes,
        subjects: sids,
        evidence: [...evidence, ...logs],
        remedy:
          remedy === undefined
            ? retryGuests(
                facts,
                ha,
                same.map(({ service }) => service),
              )
            : typeof remedy === 'string'
              ? { text: remedy, command: 'ha-manager status' }
              : remedy,
      }),
    ];
  });
}

export const checkGuests = (facts: Facts, ha: HaScene): ReturnType<Probe> => [
  ...collect('workloads', facts, ha, (service) => explainState(facts, ha, service)),
  ...collect('recovery', facts, ha, (service) => explainRecovery(facts, ha, service)),
];
