/** The third and fourth checks on Proxmox VE: the HA services work. proxmox-guests.ts answers for each guest. */
import { listed } from '../../conf/named-node.ts';
import { isOrAre } from '../../counted.ts';
import type { Facts, NodeFacts } from '../cluster/facts.ts';
import { describeHindered, isLack, listHindered } from '../cluster/ha-targets.ts';
import type { HaScene } from '../cluster/ha-scene.ts';
import { listProxmoxNodes, type LiveNode } from '../cluster/live-nodes.ts';
import { haOf, staysDisarmed } from '../cluster/proxmox-ha.ts';
import { quoteLog } from '../cluster/tool-output.ts';
import { reportFault } from '../faults/fault.ts';
import { endMaintenance, startHaServices, restartLrm, armHa, startManager } from '../faults/proxmox-ha-fixes.ts';
import {
  FROZEN_OFFLINE,
  HA_DISARMED,
  HA_FROZEN,
  LRM_DEAD,
  MIGRATION_FAILING,
  NO_HA_MANAGER,
} from '../faults/proxmox-ha.ts';
import { adviseOnHindered, adviseOnMaintenance } from '../faults/proxmox-recovery-fixes.ts';
import { remedyText, withFate, type Finding, type WorkloadFate } from '../finding.ts';
import { describeProxmoxHa } from '../forecast/forecast.ts';
import { frozenOn } from '../../tool-output/proxmox-ha.ts';
import { valueOf } from '../observation/observation.ts';
import { answerFor, type Probe } from './answers.ts';
import { checkGuests } from './proxmox-guests.ts';

/** Returns the HA guests that are known to run. A guest that is down has its own finding. */
function listUnprotected(facts: Facts, { manager, services }: HaScene, among?: readonly string[]): WorkloadFate[] {
  const running = new Map(
    listProxmoxNodes(facts).map(({ name, observation }) => [name, valueOf(observation.guests)?.running]),
  );
  const members = facts.nodes.flatMap(({ name, state }) => (state === 'member' ? name : []));
  const confirmed = new Set(manager.services.flatMap(({ isRunning, sid }) => (isRunning ? sid : [])));
  const sids = services.flatMap(({ node, sid, wanted }) => {
    if (wanted !== 'started' || node === null || among?.includes(sid) === false) return [];
    return (running.get(node)?.includes(sid) ?? (members.includes(node) && confirmed.has(sid))) ? sid : [];
  });
  return withFate(sids, 'unprotected');
}

function describeRecovery({ isOn, name }: NodeFacts, isDisarmed: boolean): string {
  const arm = isDisarmed ? ' HA must be armed before it can recover them.' : '';
  return isOn === true
    ? `${name} is still on, and its guests may be running. Bring it back into the cluster, or power it off and recover the guests.${arm}`
    : `Start ${name}, or make sure that it is powered off and recover the guests.${arm}`;
}

function findFrozenGuests(facts: Facts, ha: HaScene, live: readonly LiveNode[]): Finding[] {
  const { manager, source } = ha;
  const isDisarmed = manager.disarm !== null;
  return facts.cluster.nodes.flatMap((node) => {
    const { name, nodeId, state } = node;
    const guests = frozenOn(manager, name);
    if (guests.length === 0) return [];
    const evidence = guests.map((sid) => ({ node: source.name, text: `ha-manager: service ${sid} (${name}, freeze)` }));
    const frozen = `${listed(guests)} ${isOrAre(guests)} frozen`;
    if (state === 'absent') {
      const message = `${frozen} on ${name}, which is ${node.isOn === true ? 'cut off' : 'offline'}: HA will not recover ${guests.length === 1 ? 'it' : 'them'}.`;
      const action = { kind: 'recover-guests', nodeId, name } as const;
      const remedy = {
        text: describeRecovery(node, isDisarmed),
        ...(node.isOn !== true && { task: { kind: 'power-on', nodes: [name] } as const }),
        ...(!(isDisarmed && staysDisarmed(live)) && { action }),
      };
      return reportFault(FROZEN_OFFLINE, {
        message,
        cause: `HA does not recover the guests that were frozen when ${name} left the cluster.`,
        nodes: [name],
        subjects: guests,
        workloads: withFate(guests, 'frozen'),
        evidence,
        remedy,
      });
    }
    const workloads = listUnprotected(facts, ha, guests);
    const host = live.find((candidate) => candidate.nodeId === nodeId);
    const own = host && haOf(host);
    const isWanted = ha.services.some(({ sid, wanted }) => guests.includes(sid) && wanted === 'started');
    if (isWanted && !isDisarmed && own?.runsLrm !== false && manager.maintained?.includes(name) === true) {
      const message = `${frozen}, because ${name} is in maintenance mode.`;
      return reportFault(HA_FROZEN, {
        message,
        nodes: [name],
        workloads,
        evidence,
        remedy: endMaintenance(facts, ha, name),
      });
    }
    // A change on Proxmox VE 8 stops the LRM on purpose, and its timer starts it again.
    if (host === undefined || own?.runsLrm !== false || own.hasTimer || isDisarmed) return [];
    return reportFault(HA_FROZEN, {
      message: `${frozen}, because pve-ha-lrm is not running on ${name}.`,
      nodes: [name],
      workloads,
      evidence: [...evidence, ...quoteLog(host, 'pve-ha-lrm')],
      remedy: startHaServices(facts, [name], 'HA neither starts nor recovers frozen guests.'),
    });
  });
}

/** `named` has the nodes whose frozen guests already have a finding. */
const findDeadLrms = (facts: Facts, { deadLrms, source }: HaScene, named: readonly string[]): Finding[] =>
  // Each node gets its own finding, because it may have its own cause.
  [...deadLrms].flatMap(([name, state]) => {
    if (named.includes(name)) return [];
    const host = listProxmoxNodes(facts).find((node) => node.name === name);
    if (valueOf(host?.observation.system)?.isStopping) return [];
    const isStopped = state === 'stopped';
    const sign = isStopped
      ? { node: name, text: 'pve-ha-lrm.service is not active.' }
      : { node: source.name, text: `ha-manager: lrm ${name} (old timestamp - dead?)` };
    return reportFault(LRM_DEAD, {
      message: `pve-ha-lrm is not ${isStopped ? 'running' : 'responding'} on ${name}, so HA cannot start or recover resources there.`,
      nodes: [name],
      evidence: [sign, ...(host ? quoteLog(host, 'pve-ha-lrm') : [])],
      remedy: isStopped
        ? startHaServices(facts, [name], 'HA still assigns guests to this node, where they then do not start.')
        : restartLrm(name),
    });
  });

function findFailingMigrations({ nodes }: Facts, ha: HaScene): Finding[] {
  const failing = ha.services.flatMap(({ node, sid }) => {
    const migration = ha.failingMigrations[sid];
    if (migration === undefined || node === null) return [];
    // A migration needs neither the HA services of its target nor a replica there.
    const hindered = listHindered(ha, sid, [migration.target]).filter(({ hindrance }) => isLack(hindrance));
    return { ...migration, hindered, node, sid };
  });
  const groups = Map.groupBy(failing, ({ hindered, node, target }) =>
    [node, target, describeHindered(hindered)].join(),
  );
  return [...groups.values()].flatMap((same) => {
    if (same[0] === undefined) return [];
    const { hindered, node, target } = same[0];
    const sids = same.map(({ sid }) => sid);
    const correct =
      hindered.length > 0
        ? remedyText(adviseOnHindered(hindered))
        : `Find the cause in the task log or in the log of pve-ha-lrm on ${node}, and correct it.`;
    const cancel =
      ha.manager.maintained?.includes(node) === true
        ? adviseOnMaintenance([node], 'To stop the attempts instead, end')
        : { text: `To end the attempts instead, change the HA rule or group that prefers ${target}.` };
    const { observation } = nodes.find(({ name }) => name === node)?.host ?? {};
    const otherwise = valueOf(observation?.system)?.isStopping
      ? { text: `${node} is shutting down, and waits for that because the shutdown policy is "migrate".` }
      : cancel;
    return reportFault(MIGRATION_FAILING, {
      message: `HA keeps failing to migrate ${listed(sids)} from ${node} to ${describeHindered(hindered) || target}.`,
      summary: `The migration of ${listed(sids)} keeps failing`,
      nodes: [node],
      subjects: sids,
      evidence: same.map(({ text }) => ({ node: ha.manager.master ?? node, text: `pve-ha-crm: ${text}` })),
      remedy: {
        ...otherwise,
        text: `${correct} HA then completes the migration by itself. ${otherwise.text}`,
        command: 'journalctl -b -u pve-ha-lrm -n 20',
      },
    });
  });
}

const reportDisarmed = (facts: Facts, ha: HaScene): Finding =>
  reportFault(HA_DISARMED, {
    message: 'HA is disarmed: it does not fence nodes or recover guests.',
    summary: 'HA is disarmed',
    workloads: listUnprotected(facts, ha),
    remedy: armHa(facts, ha),
  });

const reportNoManager = (facts: Facts, ha: HaScene): Finding =>
  reportFault(NO_HA_MANAGER, {
    message: 'No HA manager is active, so HA does not start or recover guests.',
    summary: 'No HA manager is active',
    workloads: listUnprotected(facts, ha),
    evidence: listProxmoxNodes(facts).flatMap((node) => quoteLog(node, 'pve-ha-crm')),
    remedy: startManager(facts, ha),
  });

export const probeProxmoxHa: Probe = (facts) => {
  const live = listProxmoxNodes(facts);
  const ha = describeProxmoxHa(facts);
  if (ha === null) return [];
  const frozen = findFrozenGuests(facts, ha, live);
  if (ha.services.length === 0 && ha.manager.mayLackServices) return findDeadLrms(facts, ha, []);
  if (ha.services.length === 0)
    return [
      ...frozen,
      ...(['workloads', 'recovery'] as const).flatMap((check) =>
        answerFor(check, 'off', ['HA'], 'HA manages no guests.'),
      ),
    ];
  const guests = checkGuests(facts, ha);
  if (ha.services.every(({ isIgnored }) => isIgnored)) return [...frozen, ...guests];
  if (ha.isDisarmed) return [...frozen, reportDisarmed(facts, ha), ...guests];
  const named = frozen.flatMap(({ nodes }) => nodes);
  return [
    ...frozen,
    ...(ha.hasManager ? [] : [reportNoManager(facts, ha)]),
    ...findDeadLrms(facts, ha, named),
    ...findFailingMigrations(facts, ha),
    ...guests,
  ];
};
