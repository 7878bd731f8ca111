/** Says on which nodes the HA manager of Proxmox VE may run a guest. Pure. */
import type { AffinityRule } from '../observation/ha-rules.ts';

export interface PlacedService {
  /** vm:100 or ct:101 */
  readonly sid: string;
  readonly node: string | null;
  /** The state in the manager; null before the manager has seen the service. */
  readonly state: string | null;
  readonly wanted: string;
  readonly isIgnored: boolean;
  readonly failback: boolean;
}

export interface HaPlacement {
  /** `state`: `online`, `standby` and `offline`, among others. */
  readonly nodes: readonly { readonly name: string; readonly state: string }[];
  readonly services: readonly PlacedService[];
  readonly rules: readonly AffinityRule[];
}

const indexes = new WeakMap<readonly AffinityRule[], ReadonlyMap<string, readonly AffinityRule[]>>();

/** The rules in use that name the service. One rule may name thousands. */
function listNaming({ rules }: HaPlacement, sid: string): readonly AffinityRule[] {
  if (!indexes.has(rules)) {
    const pairs = rules.flatMap((rule) => (rule.unused === null ? rule.sids.map((one) => ({ one, rule })) : []));
    const bySid = [...Map.groupBy(pairs, ({ one }) => one)];
    indexes.set(rules, new Map(bySid.map(([one, own]) => [one, own.map(({ rule }) => rule)])));
  }
  return indexes.get(rules)?.get(sid) ?? [];
}

/** The service and all that must run on one node with it. The manager merges connected rules, and moves them as one. */
export function withPartners(ha: HaPlacement, sid: string): ReadonlySet<string> {
  const found = new Set([sid]);
  for (const one of found)
    for (const { kind, sids } of listNaming(ha, one))
      if (kind === 'together') for (const other of sids) found.add(other);
  return found;
}

/**
 * The manager turns a negative node affinity into a positive one for the other nodes, and drops one that leaves no node
 * (invert_negative_node_affinity_rules in src/PVE/HA/Rules/NodeAffinity.pm).
 */
function toPositive(ha: HaPlacement, rule: AffinityRule): AffinityRule | [] {
  const { isNegative, ...rest } = rule;
  if (!isNegative) return rule;
  const nodes = ha.nodes.flatMap(({ name }) => (listRuleNodes(rule).includes(name) ? [] : { name, priority: 0 }));
  return nodes.length === 0 ? [] : { ...rest, nodes };
}

export function rulesOf(ha: HaPlacement, sid: string): AffinityRule[] {
  const own = new Set([...withPartners(ha, sid)].flatMap((one) => listNaming(ha, one)));
  return ha.rules.flatMap((rule) => (own.has(rule) ? toPositive(ha, rule) : []));
}

const listRuleNodes = ({ nodes }: AffinityRule): string[] => nodes.map(({ name }) => name);

/** The only nodes on which HA runs the service; null for all. */
export function onlyNodes(ha: HaPlacement, sid: string): string[] | null {
  const strict = rulesOf(ha, sid).find(({ kind }) => kind === 'only');
  return strict === undefined ? null : listRuleNodes(strict);
}

const haRuleName = (id: string, isGroup: boolean): string => `The HA ${isGroup ? 'group' : 'rule'} "${id}"`;

/** Why HA never runs the service on that node as things are; null when it may. */
export function whyBarred(ha: HaPlacement, { sid }: PlacedService, target: string): string | null {
  const partners = withPartners(ha, sid);
  for (const rule of rulesOf(ha, sid)) {
    const name = haRuleName(rule.id, rule.isGroup);
    if (rule.kind === 'only' && !listRuleNodes(rule).includes(target))
      return `${name} restricts the guest to ${listRuleNodes(rule).join(', ')}.`;
    const isRival = (one: PlacedService): boolean =>
      one.node === target && !one.isIgnored && !partners.has(one.sid) && rule.sids.includes(one.sid);
    const rival = rule.kind === 'apart' ? ha.services.find(isRival) : undefined;
    if (rival !== undefined)
      return `${name} does not allow the guest on the same node as ${rival.sid}, which is on ${target}.`;
  }
  const state = ha.nodes.find(({ name }) => name === target)?.state ?? 'online';
  if (state === 'standby') return `${target} is in maintenance mode, so HA cannot migrate guests to it.`;
  return state === 'offline' || state === 'unclean'
    ? `HA is not responding on ${target}, so guests cannot be migrated to that node.`
    : null;
}

/**
 * The nodes among which HA chooses one for the service: those that are online and have the highest priority, less those of its rivals.
 * It takes no lower priority when the rivals leave none (select_service_node in src/PVE/HA/Manager.pm).
 */
export function mayChoose(ha: HaPlacement, service: PlacedService): string[] {
  const online = ha.nodes.flatMap(({ name, state }) => (state === 'online' ? name : []));
  const rules = rulesOf(ha, service.sid);
  if (rules.length === 0) return online;
  const ranked = rules.flatMap(({ nodes }) => nodes.filter(({ name }) => online.includes(name)));
  const highest = Math.max(...ranked.map(({ priority }) => priority));
  const best = ranked.flatMap(({ name, priority }) => (priority === highest ? name : []));
  // A rival that is stopped holds no node: get_used_service_nodes in src/PVE/HA/Usage.pm.
  const apart = new Set(rules.flatMap(({ kind, sids }) => (kind === 'apart' ? sids : [])));
  const services = (apart.size === 0 ? [] : ha.services).filter(
    ({ sid, state }) => apart.has(sid) && state !== 'stopped' && state !== 'request_start',
  );
  const placed = { nodes: ha.nodes, rules: ha.rules, services };
  const isFree = (node: string): boolean => whyBarred(placed, service, node) === null;
  return online.filter((node) => (ranked.length === 0 || best.includes(node)) && isFree(node));
}

/** The nodes that HA could choose for the service if their maintenance mode ended. */
export function listHeldByMaintenance(ha: HaPlacement, service: PlacedService): string[] {
  const held = ha.nodes.flatMap(({ name, state }) => (state === 'standby' ? name : []));
  const nodes = ha.nodes.map((node) => (held.includes(node.name) ? { ...node, state: 'online' } : node));
  return held.length === 0 ? [] : mayChoose({ ...ha, nodes }, service).filter((node) => held.includes(node));
}

/**
 * Why HA would refuse this migration, or undo it in its next round; null when it would stay. Follows select_service_node and
 * queue_resource_motion in src/PVE/HA/Manager.pm.
 */
export function whyNotMigrated(ha: HaPlacement, service: PlacedService, target: string): string | null {
  const barred = whyBarred(ha, service, target);
  // The manager chooses no node for a service that is stopped.
  if (barred !== null || service.wanted !== 'started') return barred;
  const isOnline = (node: string): boolean => ha.nodes.some(({ name, state }) => name === node && state === 'online');
  for (const rule of rulesOf(ha, service.sid).filter(({ failback }) => failback ?? service.failback)) {
    const online = rule.nodes.filter(({ name }) => isOnline(name));
    const best = online.filter(({ priority }) => priority === online[0]?.priority).map(({ name }) => name);
    const free = best.filter((node) => whyBarred(ha, service, node) === null);
    if (free.length > 0 && !best.includes(target))
      return `${haRuleName(rule.id, rule.isGroup)} prefers ${free.join(', ')}, so HA would migrate the guest back there. Change that preference, or turn off failback.`;
  }
  return null;
}
