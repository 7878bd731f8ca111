/** Rules for what Pacemaker or Proxmox VE HA does now. */
import { listed } from '../../conf/named-node.ts';
import { isOrAre } from '../../counted.ts';
import { haFindings, reportFailed } from '../checkup/ha-rules.ts';
import { finding, type Finding, type Rule } from '../finding.ts';
import { valueOf } from '../observation/observation.ts';
import { frozenOn, type HaManager, type ProxmoxHa } from '../readers/proxmox-ha.ts';
import type { Facts, NodeFacts } from './facts.ts';
import { pacemakerStopped } from './host-rules.ts';
import { answering, inspected } from './inspected.ts';
import { findLrmReports, isHaDisarmed } from './proxmox-ha.ts';
import { findDoubleStarts, findPacemakerStatus } from './workloads.ts';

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

/**
 * During a backup or migration our agent makes a guest unmanaged, which these rules would report as a fault. So on its clusters the health
 * check evaluates HA instead, once no operation is running.
 */
const hasOnlyAgents = (facts: Facts): boolean => inspected(facts).length === 0;

const listDoubleStarts = (facts: Facts) =>
  hasOnlyAgents(facts) && facts.partitions.length < 2 ? [] : findDoubleStarts(facts);

const runningTwice: Rule<Facts> = (facts) =>
  [
    ...Map.groupBy(listDoubleStarts(facts), ({ isPromotion, nodes }) => `${isPromotion} ${nodes.join()}`).values(),
  ].flatMap((same) => {
    const [first] = same;
    if (first === undefined) return [];
    const ids = same.map(({ id }) => id);
    const state = `${listed(ids)} ${isOrAre(ids)} ${first.isPromotion ? 'promoted' : 'running'}`;
    return finding('running-twice', 'error', `${state} twice: on ${listed(first.nodes)}.`, {
      evidence: first.nodes.map((node) => ({ node, text: `${state} here.` })),
      remedy:
        'Two copies can corrupt shared data. Decide which copy to keep, and stop the other one or power off its node.',
    });
  });

const CRM_MON = 'crm_mon --one-shot --inactive';

const pacemaker: Rule<Facts> = (facts) => {
  const [main] = facts.partitions;
  const status = main?.quorate === true ? findPacemakerStatus(main) : null;
  if (status === null || hasOnlyAgents(facts)) return [];
  const { dc, isPaused, isQuorate } = status.value;
  if (dc === null || !isQuorate) {
    const summary = dc === null ? 'Pacemaker has no DC' : 'Pacemaker has no quorum';
    const remedy = {
      text: 'An election takes up to a minute. If this lasts, check "journalctl -b -u pacemaker".',
      command: CRM_MON,
    };
    return [finding('no-dc', 'warning', `${summary}, so it does not start or recover resources.`, { summary, remedy })];
  }
  // Without a name in corosync.conf, Pacemaker calls a node differently.
  const nodes = status.value.nodes.map(({ name, nodeId, state }) => ({
    name: facts.nodes.find((node) => node.nodeId === nodeId)?.name ?? name,
    state: state === 'unclean' ? 'pending' : state,
  }));
  const resources = status.value.resources.map((resource) => ({ ...resource, name: resource.id }));
  const found = haFindings(
    { isPaused, isQuorate, nodes, resources, checks: [] },
    // running-changes.ts decides whether a change explains maintenance mode.
    { ...facts.cluster, underWay: [] },
    pacemakerStopped(facts),
  );
  const unmanaged = isPaused ? [] : nodes.flatMap(({ name, state }) => (state === 'maintenance' ? name : []));
  if (unmanaged.length > 0) {
    const summary = `${listed(unmanaged)} ${isOrAre(unmanaged)} in maintenance mode`;
    const remedy = 'When maintenance is finished, turn off maintenance mode.';
    found.push(
      finding('ha-paused', 'warning', `${summary}: HA does not recover resources there.`, { summary, remedy }),
    );
  }
  const ignored =
    isPaused || unmanaged.length > 0
      ? []
      : resources.flatMap(({ id, isManaged, isWanted }) => (isWanted && !isManaged ? id : []));
  if (ignored.length > 0) {
    const summary = `${listed(ignored)} ${isOrAre(ignored)} unmanaged`;
    const remedy = 'When maintenance is finished, let Pacemaker manage the resources again.';
    found.push(
      finding('ha-paused', 'warning', `${summary}: Pacemaker does not recover unmanaged resources.`, {
        summary,
        remedy,
      }),
    );
  }
  const unpromoted = resources.filter(
    ({ isManaged, isWanted, needsPromotion, promotedOn, state }) =>
      needsPromotion && isWanted && isManaged && state === 'running' && promotedOn.length === 0,
  );
  if (unpromoted.length > 0) {
    const ids = unpromoted.map(({ id }) => id);
    const summary = `${listed(ids)} ${isOrAre(ids)} not promoted`;
    const remedy = { text: 'Check the promotion scores and the constraints.', command: CRM_MON };
    found.push(finding('ha-not-running', 'warning', `${summary} on any online node.`, { summary, remedy }));
  }
  return found;
};

/** The CRM and each LRM write their status every 10 s or less. It is read every 30 s. */
const SILENT_S = 75;
const HA_STATUS = { text: 'Check the HA status for the cause.', command: 'ha-manager status' };

const proxmox: Rule<Facts> = (facts) => {
  const hosts = answering(facts);
  const source = hosts.find(
    (host) => host.facts.quorum?.quorate === true && host.facts.ha?.manager && host.facts.ha.requested,
  );
  const ha = source?.facts.ha;
  if (source === undefined || !ha?.manager || !ha.requested) return [];
  if (Object.values(ha.requested).every((state) => state === 'ignored')) return [];
  if (isHaDisarmed(hosts)) {
    const step =
      ha.manager.disarm === null
        ? 'run "systemctl start pve-ha-crm pve-ha-lrm" on every node'
        : 'run "ha-manager crm-command arm-ha"';
    const details = { summary: 'HA is disarmed', remedy: `When maintenance is finished, ${step}.` };
    return [finding('no-fencing', 'warning', 'HA is disarmed: it does not fence nodes or recover guests.', details)];
  }
  const nowS = source.facts.clockMs / 1000;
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
};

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

export const HA_RULES = [runningTwice, frozenGuests, pacemaker, proxmox];
