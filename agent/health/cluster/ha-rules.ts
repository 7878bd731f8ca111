/** The rule for guests that Proxmox VE HA has frozen and will not recover by itself. */
import { listed } from '../../conf/named-node.ts';
import { isOrAre } from '../../counted.ts';
import { finding, type Rule } from '../finding.ts';
import { frozenOn } from '../readers/proxmox-ha.ts';
import type { Facts, NodeFacts } from './facts.ts';
import { answering } from './inspected.ts';

export const FROZEN_GUESTS = 'ha-frozen';

function describeRecovery({ isOn, name }: NodeFacts, isDisarmed: boolean): string {
  const arm = isDisarmed ? ' HA must be armed before it can recover them.' : '';
  return isOn === true
    ? `${name} is still on, and its guests may be running. Bring it back into the cluster, or power it off and recover the guests.${arm}`
    : `Start ${name}, or make sure that it is powered off and recover the guests.${arm}`;
}

const frozenGuests: Rule<Facts> = (facts) => {
  const hosts = answering(facts);
  const source = hosts.find((host) => host.facts.quorum?.quorate === true && host.facts.ha?.manager);
  const manager = source?.facts.ha?.manager;
  if (source === undefined || !manager) return [];
  const isDisarmed = manager.disarm !== null;
  return facts.cluster.nodes.flatMap((node) => {
    const { name, nodeId, state } = node;
    const guests = frozenOn(manager, name);
    if (guests.length === 0) return [];
    const details = {
      nodes: [name],
      evidence: guests.map((sid) => ({ node: source.name, text: `ha-manager: service ${sid} (${name}, freeze)` })),
    };
    const frozen = `${listed(guests)} ${isOrAre(guests)} frozen`;
    if (state === 'away') {
      const message = `${frozen} on ${name}, which is ${node.isOn === true ? 'cut off' : 'offline'}: HA will not recover ${guests.length === 1 ? 'it' : 'them'}.`;
      const remedy = {
        text: describeRecovery(node, isDisarmed),
        action: { kind: 'recover-guests', nodeId, name },
      } as const;
      return finding(FROZEN_GUESTS, 'error', message, { ...details, remedy });
    }
    const own = hosts.find((host) => host.nodeId === nodeId)?.facts.ha;
    // A change on Proxmox VE 8 stops the LRM on purpose, and its timer starts it again.
    if (own?.runsLrm !== false || own.hasTimer || isDisarmed) return [];
    return finding(FROZEN_GUESTS, 'warning', `${frozen}, because pve-ha-lrm is not running on ${name}.`, {
      ...details,
      remedy: `HA does not recover frozen guests. When maintenance is finished, run "systemctl start pve-ha-crm pve-ha-lrm" on ${name}.`,
    });
  });
};

export const HA_RULES = [frozenGuests];
