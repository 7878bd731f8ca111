/** A host without an agent, as the report that its agent would give: so every screen shows it as any other. Pure. */
import { model, parse, type CorosyncConf } from '../../../agent/conf/index.ts';
import { proxmoxName } from '../../../agent/conf/named-node.ts';
import type {
  EngineState,
  EngineStatus,
  LinkStatus,
  MemberStatus,
  QuorumStatus,
} from '../../../agent/engine/engine.ts';
import type { ArmedWatchdog } from '../../../agent/health/cluster/facts.ts';
import { versionOf } from '../../../agent/health/cluster/inspected.ts';
import { fault } from '../../../agent/health/node/fault.ts';
import { PROXMOX_WATCHDOG } from '../../../agent/conf/watchdogs/proxmox-limits.ts';
import { watchdogOfSbd } from '../../../agent/conf/watchdogs/self-fencing.ts';
import type { NodeReport, OpenApply, OpenFirewallChange } from '../../../agent/rpc/api.ts';
import { nodeId, type NodeId } from '../../../agent/totem/ids.ts';
import { isConfigured, localNode, readableConf, type AdoptedFacts } from './facts.ts';
import { pacemakerStandby, proxmoxStandby } from './read-standby.ts';

const TREE_HANGS = 'requests to /etc/pve time out: see "journalctl -u pve-cluster"';

/** The engine's part is null where the host belongs to no cluster. */
export function asReport(facts: AdoptedFacts): NodeReport {
  const engine = isConfigured(facts) ? engineStatus(facts) : null;
  const standby = standbyOf(facts, engine?.members ?? []);
  const armedWatchdog = watchdogOf(facts);
  const watchdog = engine?.quorum.quorate === false ? armedWatchdog : null;
  return {
    hostname: facts.hostname,
    agentVersion: '',
    os: facts.os,
    supervision: facts.systemd ? 'systemd' : 'self',
    clockMs: facts.clockMs,
    addresses: facts.addresses.map((one) => ({ ...one, family: one.address.includes(':') ? 6 : 4 })),
    services: [],
    engine,
    fileSystem: null,
    leftCluster: null,
    localConfigVersion: versionOf(facts.conf),
    rejectedConf: null,
    ...(standby !== undefined && { standby }),
    ...(watchdog !== null && { watchdog }),
    ...(armedWatchdog !== null && { armedWatchdog }),
    apply: openApply(facts),
    firewallChange: openFirewallChange(facts),
    ...(lacksTree(facts) && {
      trouble: { part: 'files', reason: 'pve-cluster is not running: systemctl start pve-cluster', sinceMs: null },
    }),
    ...(facts.treeHangs && {
      trouble: { part: 'files', reason: TREE_HANGS, sinceMs: null },
      findings: [fault('files', 'tree-hangs', TREE_HANGS)],
    }),
  };
}

const watchdogOf = ({ ha, sbd = null }: AdoptedFacts): ArmedWatchdog | null =>
  ha?.isWatchdogArmed === true ? PROXMOX_WATCHDOG : watchdogOfSbd(sbd);

function standbyOf({ manager, standby = null }: AdoptedFacts, members: readonly MemberStatus[]): NodeReport['standby'] {
  if (standby === null) return undefined;
  return manager === 'proxmox' ? proxmoxStandby(standby, members) : pacemakerStandby(standby);
}

/**
 * Recognises a node of Proxmox VE whose /etc/pve is empty: it votes, but neither its guests nor corosync.conf can be changed
 * there.
 */
export const lacksTree = ({ manager, running, treeConf }: AdoptedFacts): boolean =>
  manager === 'proxmox' && running.corosync && treeConf === null;

function engineStatus(facts: AdoptedFacts): EngineStatus {
  const { cmap, quorum } = facts;
  const text = readableConf(facts);
  const conf = model(parse(text ?? ''));
  const local = quorum?.localNode ?? localNode(cmap) ?? listedAs(conf, facts) ?? 1;
  return {
    engine: 'corosync',
    state: stateOf(facts),
    clusterName: cmap.get('totem.cluster_name') ?? conf.totem.clusterName ?? 'corosync',
    configVersion: numberOf(cmap.get('totem.config_version')) ?? conf.totem.configVersion ?? 0,
    // Corosync 3 speaks knet unless it is told otherwise, 1 and 2 multicast (corosync.conf(5) of each).
    transport:
      cmap.get('totem.transport') ?? conf.totem.transport ?? (facts.major === 1 || facts.major === 2 ? 'udp' : 'knet'),
    localNode: nodeId(local),
    ringId: ringIdOf(facts, local),
    members: membersOf(facts, conf, local),
    links: linksOf(facts, conf, local),
    quorum: quorumOf(facts, conf),
  };
}

function stateOf({ running, quorum, cmap, units, gaps }: AdoptedFacts): EngineState {
  if (!running.corosync) {
    const failed = units.get('corosync') === 'failed';
    return { kind: 'down', reason: failed ? 'corosync.service has failed' : 'Corosync is not running' };
  }
  if (quorum !== null) return { kind: 'operational' };
  // Votes are not counted everywhere: a ring of Corosync 1 may have no quorum provider at all.
  return cmap.size > 0 ? { kind: 'operational' } : { kind: 'down', reason: gaps[0] ?? 'Corosync is not responding' };
}

/** A host that runs no Corosync is known by the addresses it has, or by its name. */
function listedAs(conf: CorosyncConf, { hostname, addresses }: AdoptedFacts): number | null {
  const own = new Set(addresses.map(({ address }) => address));
  const found =
    conf.nodelist.find((node) => node.addresses.some(({ address }) => own.has(address))) ??
    conf.nodelist.find((node) => proxmoxName(node) === hostname);
  return found?.nodeId ?? null;
}

function ringIdOf({ quorum, runtime }: AdoptedFacts, local: number): EngineStatus['ringId'] {
  if (quorum === null || quorum.ringId === null) return null;
  const joined = runtime.filter((one) => one.joined).map((one) => one.nodeId);
  const { representative, sequence } = quorum.ringId;
  // Older versions print the sequence alone; the lowest node id of a ring is its representative.
  return { representative: nodeId(representative ?? Math.min(local, ...joined)), sequence };
}

function membersOf(facts: AdoptedFacts, conf: CorosyncConf, local: number): MemberStatus[] {
  const { quorum, runtime, running } = facts;
  const inRing = running.corosync
    ? new Set([...(quorum?.members ?? []).map((one) => one.nodeId), ...joinedOf(facts)])
    : new Set<number>();
  const found = new Map<number, MemberStatus>();
  const put = (id: NodeId, name: string | null, votes: number, addresses: MemberStatus['addresses']): void => {
    const state = inRing.has(id) ? 'member' : 'absent';
    found.set(id, { nodeId: id, name, votes, addresses, state, local: id === local });
  };
  for (const { nodeId: id, name, votes, addresses } of conf.nodelist) {
    if (id === null || id < 1 || id > 0xffffffff) continue;
    put(nodeId(id), name, quorum?.members.find((one) => one.nodeId === id)?.votes ?? votes, addresses);
  }
  // Without a nodelist, or beside it: whoever is in the ring is a node.
  for (const id of inRing) {
    if (found.has(id)) continue;
    const row = quorum?.members.find((one) => one.nodeId === id);
    const addresses = runtime.find((one) => one.nodeId === id)?.addresses ?? [];
    const name = row !== undefined && /[A-Za-z]/.test(row.name) ? row.name : null;
    put(nodeId(id), name, row?.votes ?? 1, addresses);
  }
  return [...found.values()].sort((a, b) => a.nodeId - b.nodeId);
}

/** The quorum tool tells who votes; where votes are not counted the keys tell who has joined. */
const joinedOf = ({ quorum, runtime }: AdoptedFacts): number[] =>
  quorum !== null && quorum.members.length > 0 ? [] : runtime.filter((one) => one.joined).map((one) => one.nodeId);

function linksOf({ links, toolLinks }: AdoptedFacts, conf: CorosyncConf, local: number): LinkStatus[] {
  const addressOf = (peer: number, link: number): string =>
    conf.nodelist.find((node) => node.nodeId === peer)?.addresses.find((one) => one.link === link)?.address ?? '';
  if (links.length > 0) {
    return links.map(({ peer, link, connected, latencyUs, downs }) => {
      // knet tells how much payload fits, not the size of the IP packet: that is shown beside, not here.
      const told = { since: null, latencyUs, mtu: null, failures: downs };
      return {
        link,
        peer: nodeId(peer),
        address: addressOf(peer, link),
        connected,
        state: stateWord(connected),
        ...told,
      };
    });
  }
  return toolLinks.flatMap(({ link, peers }) =>
    peers.flatMap(({ nodeId: peer, connected }) => {
      // Corosync 3.0 lists the node itself too. The address above the list may be another node's (seen on udpu).
      if (peer < 1 || peer === local) return [];
      const address = addressOf(peer, link);
      const told = { since: null, latencyUs: null, mtu: null, failures: 0 };
      return [{ link, peer: nodeId(peer), address, connected, state: stateWord(connected), ...told }];
    }),
  );
}

const stateWord = (connected: boolean): LinkStatus['state'] => (connected ? 'up' : 'down');

function quorumOf({ quorum, runtime, running }: AdoptedFacts, conf: CorosyncConf): QuorumStatus {
  const none = { quorate: false, expectedVotes: 0, highestExpected: 0, totalVotes: 0, quorum: 0, flags: [] };
  if (!running.corosync) return none;
  if (quorum !== null && quorum.votes !== null) {
    const { expected, highestExpected, total, quorum: needed } = quorum.votes;
    const { quorate, flags } = quorum;
    const { device } = conf.quorum;
    const listed = quorum.members.flatMap(({ nodeId: id, device: contact }) =>
      contact === null ? [] : [{ nodeId: nodeId(id), ...contact }],
    );
    // corosync-quorumtool has no column for a device that no corosync-qdevice has registered. Its votes are expected all the same.
    const isExpected = expected > conf.nodelist.reduce((sum, { votes }) => sum + votes, 0);
    const members =
      listed.length === 0 && isExpected
        ? quorum.members.map(({ nodeId: id }) => ({ nodeId: nodeId(id), client: 'none', votes: false }) as const)
        : listed;
    const witness =
      device === null || members.length === 0 ? {} : { witness: { host: device.host, votes: device.votes, members } };
    return { quorate, expectedVotes: expected, highestExpected, totalVotes: total, quorum: needed, flags, ...witness };
  }
  // Votes are not counted: every ring counts itself as quorate (corosync.conf(5), quorum.provider).
  const joined = runtime.filter((one) => one.joined).length;
  return { ...none, quorate: quorum?.quorate ?? joined > 0, expectedVotes: joined, totalVotes: joined };
}

function numberOf(text: string | undefined): number | null {
  const value = Number(text);
  return text !== undefined && Number.isSafeInteger(value) ? value : null;
}

/** The trial on this host as the apply that it is part of; null when it is over. */
function openApply({ trial, uptime }: AdoptedFacts): OpenApply | null {
  if (trial?.decided !== 'open' || trial.meta.firewall !== undefined) return null;
  const { confirmWithinMs: _, ...meta } = trial.meta;
  return { ...meta, phase: trial.phase, remainingMs: Math.max(0, trial.deadline - uptime) * 1000 };
}

/** A trial of the firewall on this host, until the rules are kept or the old ones are back. */
function openFirewallChange({ trial, uptime }: AdoptedFacts): OpenFirewallChange | null {
  if (trial?.meta.firewall === undefined || trial.decided === 'confirmed') return null;
  const { id, author, leader, startedMs, firewall, warnings = [] } = trial.meta;
  const change = {
    id,
    author,
    leader,
    startedMs,
    paths: firewall.map(({ path }) => path),
    ...(warnings.length > 0 && { warnings }),
  };
  if (trial.decided === 'open') {
    const remainingMs = Math.max(0, trial.deadline - uptime) * 1000;
    return { ...change, phase: trial.phase === 'effect' ? 'load' : 'confirm', remainingMs };
  }
  const isOver = trial.outcome !== '' && !trial.outcome.startsWith('waits ');
  return isOver ? null : { ...change, phase: 'undo', remainingMs: null };
}
