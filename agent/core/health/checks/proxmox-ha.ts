/** The third and fourth checks on Proxmox VE: the HA guests run, and would recover. */
import { listed } from '../../conf/named-node.ts';
import { isOrAre } from '../../counted.ts';
import { reportFailed } from '../checkup/ha-rules.ts';
import { reportFault } from '../faults/fault.ts';
import { listAnswering } from '../cluster/hosts.ts';
import { finding, type Finding } from '../finding.ts';
import { clockOf } from '../observation/host-state.ts';
import { valueOf } from '../observation/observation.ts';
import { frozenOn, type HaManager, type ProxmoxHa } from '../readers/proxmox-ha.ts';
import type { Facts, NodeFacts } from '../cluster/facts.ts';
import { findLrmReports, isHaDisarmed, quorateOf, haOf } from '../cluster/proxmox-ha.ts';
import type { Probe } from './check.ts';
import { HA_FROZEN, HA_DISARMED } from './ha-faults.ts';

function describeRecovery({ isOn, name }: NodeFacts, isDisarmed: boolean): string {
  const arm = isDisarmed ? ' HA must be armed before it can recover them.' : '';
  return isOn === true
    ? `${name} is still on, and its guests may be running. Bring it back into the cluster, or power it off and recover the guests.${arm}`
    : `Start ${name}, or make sure that it is powered off and recover the guests.${arm}`;
}

function findFrozenGuests(facts: Facts): Finding[] {
  const hosts = listAnswering(facts);
  const source = quorateOf(hosts).find((host) => haOf(host)?.manager);
  const manager = source && haOf(source)?.manager;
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
      return reportFault(HA_FROZEN, { ...details, message, remedy, severity: 'error', impact: 'service' });
    }
    const own = valueOf(hosts.find((host) => host.nodeId === nodeId)?.observation.proxmoxHa);
    // A change on Proxmox VE 8 stops the LRM on purpose, and its timer starts it again.
    if (own?.runsLrm !== false || own.hasTimer || isDisarmed) return [];
    return reportFault(HA_FROZEN, {
      message: `${frozen}, because pve-ha-lrm is not running on ${name}.`,
      ...details,
      remedy: `HA does not recover frozen guests. When maintenance is finished, run "systemctl start pve-ha-crm pve-ha-lrm" on ${name}.`,
    });
  });
}

/** The CRM and each LRM write their status every 10 s or less. It is read every 30 s. */
const SILENT_S = 75;
const HA_STATUS = { text: 'Check the HA status for the cause.', command: 'ha-manager status' };

function checkManager(facts: Facts): Finding[] {
  const hosts = listAnswering(facts);
  const source = quorateOf(hosts).find((host) => haOf(host)?.manager && haOf(host)?.requested);
  const ha = source && haOf(source);
  if (source === undefined || !ha?.manager || !ha.requested) return [];
  if (Object.values(ha.requested).every((state) => state === 'ignored')) return [];
  if (isHaDisarmed(hosts)) {
    const step =
      ha.manager.disarm === null
        ? 'run "systemctl start pve-ha-crm pve-ha-lrm" on every node'
        : 'run "ha-manager crm-command arm-ha"';
    const details = { summary: 'HA is disarmed', remedy: `When maintenance is finished, ${step}.` };
    return [
      reportFault(HA_DISARMED, { message: 'HA is disarmed: it does not fence nodes or recover guests.', ...details }),
    ];
  }
  const nowS = clockOf(source.observation) / 1000;
  const found = [
    ...findSilentLrms(facts, findLrmReports(hosts), ha.manager, nowS),
    ...findStoppedGuests(facts, ha, ha.manager),
  ];
  const lacksCrm = ({ host, state }: Facts['nodes'][number]): boolean =>
    state !== 'member' ||
    (host?.isLive === true && /^(inactive|failed)$/.test(valueOf(host.observation.units)?.['pve-ha-crm']?.state ?? ''));
  if (nowS - (ha.manager.timestamp ?? 0) <= SILENT_S && !facts.nodes.every(lacksCrm)) return found;
  const summary = 'No HA manager is active';
  const remedy = {
    ...HA_STATUS,
    text: 'Check that pve-ha-crm is running. A new manager waits two minutes for the lock of the old one.',
  };
  return [
    finding('no-ha-manager', 'warning', `${summary}, so HA does not start or recover guests.`, { summary, remedy }),
    ...found,
  ];
}

function findSilentLrms(
  { nodes }: Facts,
  reports: ReadonlyMap<string, number>,
  manager: HaManager,
  nowS: number,
): Finding[] {
  const silent = nodes.flatMap(({ faults, host, name, state }) => {
    // Another finding names frozen guests, and a node without /etc/pve.
    if (state !== 'member' || faults.length > 0 || frozenOn(manager, name).length > 0) return [];
    const own =
      host?.isLive === true && valueOf(host.observation.system)?.hasSystemd === true
        ? valueOf(host.observation.proxmoxHa)
        : null;
    const hasGuests = manager.services.some(({ node }) => node === name);
    return own?.runsLrm === false || (hasGuests && nowS - (reports.get(name) ?? nowS) > SILENT_S) ? name : [];
  });
  if (silent.length === 0) return [];
  const message = `pve-ha-lrm is not responding on ${listed(silent)}, so HA cannot start or recover resources there.`;
  const remedy = { text: 'Find out why the service stopped, and start it.', command: 'systemctl status pve-ha-lrm' };
  return [finding('ha-stopped', 'error', message, { nodes: silent, remedy })];
}

function findStoppedGuests({ nodes }: Facts, { requested }: ProxmoxHa, { services }: HaManager): Finding[] {
  const guestsOn = ({ host }: Facts['nodes'][number]) =>
    host?.isLive === true ? valueOf(host.observation.guests) : null;
  const failed = services.flatMap(({ sid, state }) => (state === 'error' ? sid : []));
  const stopped = Object.entries(requested ?? {}).flatMap(([sid, wanted]) => {
    if (wanted !== 'started' || failed.includes(sid)) return [];
    if (nodes.some((node) => guestsOn(node)?.running.includes(sid))) return [];
    const service = services.find((candidate) => candidate.sid === sid);
    const node = nodes.find(({ name }) => name === service?.node);
    if (service === undefined || node === undefined) return sid;
    // The manager vouches for a member that the app does not see, and the frozen guests of an absent one have their own finding.
    const isVouched =
      node.state === 'member'
        ? guestsOn(node) === null && (service.isRunning || service.state === 'freeze')
        : service.state === 'freeze';
    return isVouched || ['migrate', 'relocate'].includes(service.state) ? [] : sid;
  });
  const summary = `${listed(stopped)} ${isOrAre(stopped)} not running`;
  const message = `${listed(stopped)} should be running, but no online node runs ${stopped.length === 1 ? 'it' : 'them'}.`;
  return [
    ...reportFailed(failed, HA_STATUS.command),
    ...(stopped.length === 0 ? [] : [finding('ha-not-running', 'warning', message, { summary, remedy: HA_STATUS })]),
  ];
}

export const probeProxmoxHa: Probe = (facts) => [...findFrozenGuests(facts), ...checkManager(facts)];
