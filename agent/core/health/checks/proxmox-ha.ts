/** The third and fourth checks on Proxmox VE: the HA services work. proxmox-guests.ts answers for each guest. */
import { listed } from '../../conf/named-node.ts';
import { isOrAre } from '../../counted.ts';
import type { Facts, NodeFacts } from '../cluster/facts.ts';
import { describeHa, type HaScene } from '../cluster/ha-scene.ts';
import { listProxmoxNodes, type LiveNode } from '../cluster/live-nodes.ts';
import { haOf } from '../cluster/proxmox-ha.ts';
import { quoteLog } from '../cluster/tool-output.ts';
import { reportFault } from '../faults/fault.ts';
import { FROZEN_OFFLINE, HA_DISARMED, HA_FROZEN, LRM_DEAD, NO_HA_MANAGER } from '../faults/proxmox-ha.ts';
import type { Finding } from '../finding.ts';
import { valueOf } from '../observation/observation.ts';
import { frozenOn } from '../readers/proxmox-ha.ts';
import { answerFor, type Probe } from './check.ts';
import { checkGuests } from './proxmox-guests.ts';

const HA_UNITS = ['pve-ha-crm', 'pve-ha-lrm'];

/** A plain start would not last beyond the next boot, and fails for a masked unit. */
function formatStart(node: LiveNode | undefined): string {
  const boots = HA_UNITS.map((unit) => valueOf(node?.observation.units)?.[unit]?.boot ?? 'enabled');
  const units = HA_UNITS.join(' ');
  return [
    ...(boots.includes('masked') ? [`systemctl unmask ${units}`] : []),
    ...(boots.includes('masked-runtime') ? [`systemctl unmask --runtime ${units}`] : []),
    boots.every((boot) => boot === 'enabled') ? `systemctl start ${units}` : `systemctl enable --now ${units}`,
  ].join(' && ');
}

function describeRecovery({ isOn, name }: NodeFacts, isDisarmed: boolean): string {
  const arm = isDisarmed ? ' HA must be armed before it can recover them.' : '';
  return isOn === true
    ? `${name} is still on, and its guests may be running. Bring it back into the cluster, or power it off and recover the guests.${arm}`
    : `Start ${name}, or make sure that it is powered off and recover the guests.${arm}`;
}

function findFrozenGuests({ cluster }: Facts, { manager, source }: HaScene, live: readonly LiveNode[]): Finding[] {
  const isDisarmed = manager.disarm !== null;
  return cluster.nodes.flatMap((node) => {
    const { name, nodeId, state } = node;
    const guests = frozenOn(manager, name);
    if (guests.length === 0) return [];
    const evidence = guests.map((sid) => ({ node: source.name, text: `ha-manager: service ${sid} (${name}, freeze)` }));
    const frozen = `${listed(guests)} ${isOrAre(guests)} frozen`;
    if (state === 'absent') {
      const message = `${frozen} on ${name}, which is ${node.isOn === true ? 'cut off' : 'offline'}: HA will not recover ${guests.length === 1 ? 'it' : 'them'}.`;
      const action = { kind: 'recover-guests', nodeId, name } as const;
      const remedy = { text: describeRecovery(node, isDisarmed), action };
      return reportFault(FROZEN_OFFLINE, { nodes: [name], subjects: guests, evidence, message, remedy });
    }
    const host = live.find((candidate) => candidate.nodeId === nodeId);
    const own = host && haOf(host);
    // A change on Proxmox VE 8 stops the LRM on purpose, and its timer starts it again.
    if (host === undefined || own?.runsLrm !== false || own.hasTimer || isDisarmed) return [];
    return reportFault(HA_FROZEN, {
      message: `${frozen}, because pve-ha-lrm is not running on ${name}.`,
      nodes: [name],
      evidence: [...evidence, ...quoteLog(host, 'pve-ha-lrm')],
      remedy: `HA does not recover frozen guests. When maintenance is finished, run "${formatStart(host)}" on ${name}.`,
    });
  });
}

/** `named`: the nodes whose frozen guests have a finding. */
function findDeadLrms({ deadLrms, source }: HaScene, live: readonly LiveNode[], named: readonly string[]): Finding[] {
  const dead = [...deadLrms].flatMap(([name, state]) => {
    const host = live.find((node) => node.name === name);
    const remedy =
      state === 'stopped'
        ? `Find out why the service stopped, and run "${formatStart(host)}" there.`
        : 'Check "journalctl -b -u pve-ha-lrm" there for a hung task or storage, and then run "systemctl restart pve-ha-lrm".';
    const text =
      state === 'stopped' ? 'pve-ha-lrm.service is not active.' : `ha-manager: lrm ${name} (old timestamp - dead?)`;
    const evidence = [
      { node: state === 'stopped' ? name : source.name, text },
      ...(host ? quoteLog(host, 'pve-ha-lrm') : []),
    ];
    return named.includes(name) ? [] : { name, remedy, evidence };
  });
  // Each node may have a cause of its own.
  return dead.map(({ evidence, name, remedy }) =>
    reportFault(LRM_DEAD, {
      message: `pve-ha-lrm is not responding on ${name}, so HA cannot start or recover resources there.`,
      nodes: [name],
      evidence,
      remedy: { text: remedy, command: 'systemctl status pve-ha-lrm' },
    }),
  );
}

function reportDisarmed({ manager }: HaScene, live: readonly LiveNode[]): Finding {
  const start = live.map(formatStart).sort((a, b) => b.length - a.length)[0] ?? formatStart(undefined);
  const step = manager.disarm === null ? `run "${start}" on every node` : 'run "ha-manager crm-command arm-ha"';
  return reportFault(HA_DISARMED, {
    message: 'HA is disarmed: it does not fence nodes or recover guests.',
    summary: 'HA is disarmed',
    remedy: `When maintenance is finished, ${step}.`,
  });
}

const reportNoManager = (live: readonly LiveNode[]): Finding =>
  reportFault(NO_HA_MANAGER, {
    message: 'No HA manager is active, so HA does not start or recover guests.',
    summary: 'No HA manager is active',
    evidence: live.flatMap((node) => quoteLog(node, 'pve-ha-crm')),
    remedy: {
      text: 'Check that pve-ha-crm is running. A new manager waits two minutes for the lock of the old one.',
      command: 'ha-manager status',
    },
  });

export const probeProxmoxHa: Probe = (facts) => {
  const live = listProxmoxNodes(facts);
  const ha = describeHa(
    facts.nodes.map(({ name, nodeId, state }) => ({
      name,
      nodeId,
      isMember: state === 'member',
      observation: live.find((node) => node.nodeId === nodeId)?.observation ?? null,
    })),
  );
  if (ha === null) return [];
  const frozen = findFrozenGuests(facts, ha, live);
  if (ha.services.length === 0)
    return [
      ...frozen,
      ...(['workloads', 'recovery'] as const).flatMap((check) =>
        answerFor(check, 'off', ['HA'], 'HA manages no guests.'),
      ),
    ];
  const guests = checkGuests(facts, ha);
  if (ha.services.every(({ isIgnored }) => isIgnored)) return [...frozen, ...guests];
  if (ha.isDisarmed) return [...frozen, reportDisarmed(ha, live), ...guests];
  const named = frozen.flatMap(({ nodes }) => nodes);
  return [...frozen, ...(ha.hasManager ? [] : [reportNoManager(live)]), ...findDeadLrms(ha, live, named), ...guests];
};
