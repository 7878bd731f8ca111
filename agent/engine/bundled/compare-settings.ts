/** Splits the changes of a reload into those that apply at once and those that need a restart, by the table in conf/keys.ts. */
import { counted } from '../../core/counted.ts';
import { BUNDLED_KEYS, type BundledKey } from '../../core/conf/keys.ts';
import type { NodeId } from '../../core/totem/ids.ts';
import type { RingTimeouts } from '../../core/totem/ring-types.ts';
import type { EngineNode, EngineSettings, LinkSettings } from '../../core/engine/settings.ts';

export interface Comparison {
  /** Sentences: in effect now. */
  readonly live: readonly string[];
  /** Sentences: what changes, when, and on which nodes. */
  readonly needsRestart: readonly string[];
  /** The new settings, but with the old value where a change needs a restart. */
  readonly effective: EngineSettings;
}

/** The key behind each setting. A new setting does not compile without one. */
const SETTINGS = {
  clusterName: 'totem.cluster_name',
  transport: 'totem.transport',
  rrpMode: 'totem.rrp_mode',
  linkMode: 'totem.link_mode',
  ipVersion: 'totem.ip_version',
  netmtu: 'totem.netmtu',
  crypto: 'totem.crypto_cipher',
  keyFile: 'totem.keyfile',
  key: 'totem.key',
  windowSize: 'totem.window_size',
  maxMessages: 'totem.max_messages',
  port: 'totem.interface.mcastport',
} as const satisfies Record<
  Exclude<
    keyof EngineSettings,
    'configVersion' | 'nodes' | 'links' | 'timeouts' | 'quorum' | 'qdevice' | 'restingQDevice'
  >,
  BundledKey
>;

const OF_LINK = {
  port: 'totem.interface.mcastport',
  group: 'totem.interface.mcastaddr',
  ttl: 'totem.interface.ttl',
  priority: 'totem.interface.knet_link_priority',
  pingInterval: 'totem.interface.knet_ping_interval',
  pingTimeout: 'totem.interface.knet_ping_timeout',
  pongCount: 'totem.interface.knet_pong_count',
} as const satisfies Record<Exclude<keyof LinkSettings, 'link' | 'bindnetaddr'>, BundledKey>;

const TIMEOUTS = {
  token: 'the token timeout',
  retransmit: 'the token retransmit timeout',
  hold: 'the token hold time',
  join: 'the join interval',
  consensus: 'the consensus timeout',
  merge: 'the merge interval',
} as const satisfies Record<keyof RingTimeouts, string>;

const WHEN = {
  live: '',
  'whole-restart': 'after the cluster engine is restarted on all nodes',
  'rolling-restart': 'after a rolling restart of the cluster engine',
} as const;
const when = (key: BundledKey): string => WHEN[BUNDLED_KEYS[key]];

/** The settings `after`, but with the values of `before` where a change needs a restart. */
function withoutRestart<T extends object>(keys: Readonly<Record<string, BundledKey>>, before: T, after: T): T {
  const waiting = Object.entries(before).filter(([name]) => {
    const key = keys[name];
    return key !== undefined && BUNDLED_KEYS[key] !== 'live';
  });
  return { ...after, ...Object.fromEntries(waiting) };
}

export function compareSettings(before: EngineSettings, after: EngineSettings, self: NodeId): Comparison {
  const live: string[] = [];
  const needsRestart: string[] = [];
  const waits = (what: string, name: keyof typeof SETTINGS): void => {
    const old = before[name] ?? 'its default';
    const next = after[name] ?? 'its default';
    if (old !== next) needsRestart.push(`${what} changes from ${old} to ${next} ${when(SETTINGS[name])}`);
  };
  const tell = (what: string, old: string | number | null, next: string | number | null, unit = ''): void => {
    if (old !== next) live.push(`${what} is ${next === null ? 'the engine’s default' : `${next}${unit}`}`);
  };
  waits('cluster_name', 'clusterName');
  // udpu and knet send the same packets, so the ring can go on where every link keeps its port.
  const keepsSockets =
    before.transport === after.transport ||
    (![before.transport, after.transport].includes('udp') &&
      before.links.every((old) => after.links.every(({ link, port }) => link !== old.link || port === old.port)));
  if (keepsSockets) tell('the transport', before.transport, after.transport);
  else waits('transport', 'transport');
  tell('the link mode', before.linkMode, after.linkMode);
  waits('ip_version', 'ipVersion');
  const encrypted = before.crypto !== 'none' || after.crypto !== 'none';
  if (before.crypto !== after.crypto && encrypted) {
    const off = after.crypto === 'none';
    const on = before.crypto === 'none';
    const what = on
      ? 'encryption is enabled'
      : off
        ? 'encryption is disabled'
        : `the cipher changes to ${after.crypto}`;
    needsRestart.push(
      `${what} after the cluster engine is restarted on all nodes at once; nodes with different encryption settings cannot communicate`,
    );
  }
  if (after.crypto !== 'none') {
    if (before.keyFile !== after.keyFile)
      live.push(`the cluster key is read from ${after.keyFile ?? 'the default file'}`);
    if (before.key !== after.key) live.push('the cluster key setting in corosync.conf (totem.key) has changed');
  }
  tell('the maximum packet size', before.netmtu, after.netmtu, ' bytes');
  tell('the QDevice', before.qdevice?.host ?? 'none', after.qdevice?.host ?? 'none');
  waits('window_size', 'windowSize');
  waits('max_messages', 'maxMessages');

  const links = keepsSockets ? compareLinks(before.links, after.links, live, needsRestart) : before.links;
  const nodes = compareNodes(before, after, self, live);
  for (const [name, what] of Object.entries(TIMEOUTS)) {
    const key = name as keyof typeof TIMEOUTS; // the table's own keys
    tell(what, before.timeouts[key], after.timeouts[key], ' ms');
  }
  const { transport } = keepsSockets ? after : before;
  return { live, needsRestart, effective: { ...withoutRestart(SETTINGS, before, after), transport, links, nodes } };
}

/** Links can be added and removed. Port and group of a link in use are bound to its socket. */
function compareLinks(
  before: readonly LinkSettings[],
  after: readonly LinkSettings[],
  live: string[],
  needsRestart: string[],
): readonly LinkSettings[] {
  for (const old of before) {
    if (!after.some(({ link }) => link === old.link)) live.push(`link ${old.link} is no longer used`);
  }
  return after.map((link) => {
    const old = before.find((one) => one.link === link.link);
    if (old === undefined) {
      live.push(`link ${link.link} is now in use on port ${link.port}`);
      return link;
    }
    if (old.priority !== link.priority) live.push(`link ${link.link} has priority ${link.priority}`);
    if (old.pingInterval !== link.pingInterval) live.push(`link ${link.link} is probed every ${link.pingInterval} ms`);
    if (old.pingTimeout !== link.pingTimeout) {
      live.push(`link ${link.link} is marked down after ${link.pingTimeout} ms without a reply`);
    }
    if (old.pongCount !== link.pongCount) live.push(`link ${link.link} is marked up after ${link.pongCount} replies`);
    const { port, group, ttl } = old;
    if (port !== link.port) {
      needsRestart.push(`the port of link ${link.link} changes from ${port} to ${link.port} ${when(OF_LINK.port)}`);
    }
    if (group?.ipv4 !== link.group?.ipv4 || group?.ipv6 !== link.group?.ipv6) {
      needsRestart.push(`the multicast address of link ${link.link} changes ${when(OF_LINK.group)}`);
    }
    if (ttl !== link.ttl)
      needsRestart.push(`ttl of link ${link.link} changes from ${ttl} to ${link.ttl} ${when(OF_LINK.ttl)}`);
    return withoutRestart(OF_LINK, old, link);
  });
}

function compareNodes(
  before: EngineSettings,
  after: EngineSettings,
  self: NodeId,
  live: string[],
): readonly EngineNode[] {
  for (const old of before.nodes) {
    if (!after.nodes.some((node) => node.nodeId === old.nodeId))
      live.push(`node ${nameOf(old)} is no longer in the nodelist`);
  }
  return after.nodes.map((node) => {
    const old = before.nodes.find((entry) => entry.nodeId === node.nodeId);
    if (old === undefined) {
      live.push(`node ${nameOf(node)} is in the nodelist`);
      return node;
    }
    if (old.votes !== node.votes) live.push(`node ${nameOf(node)} has ${counted(node.votes, 'vote')}`);
    if (old.name !== node.name) live.push(`node ${node.nodeId} is named ${nameOf(node)}`);
    for (const entry of node.addresses) {
      if (old.addresses.some(({ link, address }) => link === entry.link && address === entry.address)) continue;
      const place = entry.link === 0 ? '' : ` on link ${entry.link}`;
      const does = node.nodeId === self ? 'this node listens on' : `node ${nameOf(node)} is reached at`;
      live.push(`${does} ${entry.address}${place}`);
    }
    return node;
  });
}

const nameOf = (node: EngineNode): string => node.name ?? String(node.nodeId);
