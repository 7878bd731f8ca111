/** Predicts from its rules where the HA manager of Proxmox VE recovers the guests of failed nodes. Changes nothing. */
import type { Effect, FailureForecast, NodeLoss } from '../../../../agent/core/may-stop/failure-forecast.ts';
import type { GuestView } from '../../api.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import { askMembers } from '../../inspect/ask-members.ts';
import { membersOf } from '../adopted/members.ts';
import { filesIn } from './guests.ts';
import { mayChoose, rulesOf, withPartners, type RuledHa } from './ha-rules.ts';
import type { Service } from './ha-status.ts';
import { proxmoxState } from './ha.ts';
import { limitsOf, proxmoxScript, readProxmox } from './may-stop.ts';

/** The facts that tie a guest to some nodes. HA knows none of them. */
export interface Ties {
  readonly name: string;
  readonly localStorages: readonly string[];
  readonly replicas: readonly string[];
  readonly hasDevices: boolean;
}

function predictService(
  ha: RuledHa,
  service: Service,
  displaced: readonly Service[],
  ties: Ties,
): Omit<Effect, 'name'> {
  const stops = (reason: string) => ({ fate: 'stops', to: [], reason }) as const;
  const unknown = (reason: string) => ({ fate: 'unknown', to: [], reason }) as const;
  if (ha.isDisarmed) return stops('HA is disarmed.');
  if (service.state === 'error') return stops('It is in the error state, so HA does not recover it.');
  const rules = rulesOf(ha, service.sid);
  const unread = rules.find(({ kind }) => kind === 'other');
  if (unread !== undefined) return unknown(`The app does not know the type of the HA rule "${unread.id}".`);
  const to = mayChoose(ha, service);
  if (to.length === 0) return stops('The HA rules allow none of the remaining nodes.');
  const partners = withPartners(ha, service.sid);
  const rivals = displaced.filter(
    ({ sid }) => !partners.has(sid) && rules.some(({ kind, sids }) => kind === 'apart' && sids.includes(sid)),
  );
  if (rivals.length >= to.length)
    return unknown(
      `It must stay apart from ${rivals.map(({ sid }) => sid).join(', ')}, and the nodes may not suffice for all.`,
    );
  const { hasDevices, localStorages, replicas } = ties;
  if (replicas.length === 0 && localStorages.length > 0)
    return stops(`It has disks on local storage: ${localStorages.join(', ')}.`);
  if (replicas.length > 0 && to.some((node) => !replicas.includes(node)))
    return unknown('HA may choose a node that has no replica of its disks.');
  if (hasDevices) return unknown('It uses a device of its node, which the next node may lack.');
  return {
    fate: 'moves',
    to,
    ...(replicas.length > 0 && { reason: 'It loses the changes since its last replication.' }),
  };
}

/** Pure. */
export function predictRecovery(
  ha: RuledHa,
  { isQuorate, lost }: NodeLoss,
  tiesOf: (service: Service) => Ties,
): FailureForecast {
  const isLost = (node: string | null): boolean => lost.some(({ name }) => name === node);
  const started = ha.services.filter(({ isIgnored, wanted }) => !isIgnored && wanted === 'started');
  if (started.length === 0) return { effects: [], basis: '' };
  if (!isQuorate) {
    const stopping = started.filter(({ node }) => isLost(node) || !ha.isDisarmed);
    return {
      effects: stopping.map((service) => ({ name: tiesOf(service).name, fate: 'stops', to: [] })),
      basis: ha.isDisarmed
        ? 'HA is disarmed, so no watchdog resets the remaining nodes.'
        : 'Without quorum, each node with an armed watchdog resets itself after about a minute. That also stops its other guests.',
    };
  }
  const remaining = { ...ha, nodes: ha.nodes.filter(({ name }) => !isLost(name)) };
  const displaced = started.filter(({ node }) => isLost(node));
  return {
    effects: displaced.map((service) => ({
      name: tiesOf(service).name,
      ...predictService(remaining, service, displaced, tiesOf(service)),
    })),
    basis:
      'Predicted from the HA rules. Recovery takes about two minutes. Among equal nodes, HA chooses by their load at that time.',
  };
}

export async function askRecovery(fleet: Fleet, clusterId: string, loss: NodeLoss): Promise<FailureForecast> {
  const lost = loss.lost.map(({ name }) => name);
  const [printed, state] = await Promise.all([
    askMembers(membersOf(fleet, clusterId), proxmoxScript(lost), (text) => text),
    proxmoxState(fleet, clusterId, true),
  ]);
  const files = filesIn(printed);
  const { ownStorages } = readProxmox(printed);
  const others = state.ha.nodes.map(({ name }) => name).filter((name) => !lost.includes(name));
  // Without HA rules or replicas in the way, only a device keeps a guest from restarting.
  const unruled = { ...state, ha: { ...state.ha, rules: [], isDisarmed: false } };
  const describe = (guest: GuestView, sid: string): Ties => {
    const { canRestart, replicas = [] } = limitsOf(unruled, guest, files, others);
    const name = guest.name === null ? sid : `${guest.name} (${sid})`;
    return {
      name,
      localStorages: ownStorages[guest.vmid] ?? [],
      replicas,
      hasDevices: !canRestart && replicas.length === 0,
    };
  };
  return predictRecovery(state.ha, loss, ({ sid, vmid }) => {
    const guest = state.guests.find((candidate) => candidate.vmid === vmid);
    return guest === undefined
      ? { name: sid, localStorages: [], replicas: [], hasDevices: false }
      : describe(guest, sid);
  });
}
