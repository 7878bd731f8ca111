/** Reads the rules of Proxmox VE's HA and its older groups, and holds a migration against them. Pure. */
import * as z from 'zod';
import { readSections } from '../../../../agent/core/guests/conf/sections.ts';
import { sanitized } from '../../agent/received.ts';
import { flag, type HaStatus, type Service } from './ha-status.ts';

export interface AffinityRule {
  readonly id: string;
  /** `only`: a strict node affinity, or a restricted group. `other`: a kind of a newer version. */
  readonly kind: 'only' | 'prefer' | 'together' | 'apart' | 'other';
  readonly isGroup: boolean;
  readonly sids: readonly string[];
  /** The highest priority first. */
  readonly nodes: readonly { readonly name: string; readonly priority: number }[];
  /** Only a group has this. It is null for a rule, where each resource has its own. */
  readonly failback: boolean | null;
  /** Why the manager does not apply it; null when it does. */
  readonly unused: string | null;
}

/** GET /cluster/ha/rules: src/PVE/API2/HA/Rules.pm. The manager drops each rule that has `errors`: transform in Rules.pm. */
const listedRule = z.looseObject({
  rule: z.string(),
  type: z.string(),
  resources: z.string().default(''),
  nodes: z.string().default(''),
  affinity: z.string().optional(),
  strict: flag.optional(),
  disable: flag.optional(),
  errors: z.record(z.string(), z.union([z.string(), z.array(z.string())])).optional(),
});

const split = (list: string): string[] => list.split(/[\s,;]+/).filter((word) => word !== '');
const nodesIn = (list: string): AffinityRule['nodes'] =>
  split(list)
    .map((word) => {
      const [name = '', priority = '0'] = word.split(':');
      return { name, priority: Number(priority) };
    })
    .sort((a, b) => b.priority - a.priority);

/** `listed`: the rules as JSON, or '' where there is no ha/rules.cfg. `groupsCfg`: the text of ha/groups.cfg. */
export function readHaRules(listed: string, groupsCfg: string, services: readonly Service[]): AffinityRule[] {
  const groups = sanitized(readGroups(groupsCfg, services));
  const rules = z
    .array(listedRule)
    .parse(sanitized(JSON.parse(listed.trim() || '[]')))
    // The list repeats each group under this name: migrate_groups_to_rules in Groups.pm.
    .filter(({ rule }) => !groups.some(({ id }) => rule === `ha-group-${id}`))
    .map(({ affinity, disable, errors = {}, nodes, resources, rule, strict, type }): AffinityRule => {
      const [ofNodes, ofResources] = [
        strict ? 'only' : 'prefer',
        affinity === 'negative' ? 'apart' : 'together',
      ] as const;
      const isKnown = type === 'resource-affinity' || (type === 'node-affinity' && affinity !== 'negative');
      return {
        id: rule,
        kind: !isKnown ? 'other' : type === 'node-affinity' ? ofNodes : ofResources,
        isGroup: false,
        sids: split(resources),
        nodes: isKnown ? nodesIn(nodes) : [],
        failback: null,
        unused: disable ? 'it is disabled' : Object.values(errors).flat().join('; ') || null,
      };
    });
  return [...rules, ...groups];
}

const readGroups = (text: string, services: readonly Service[]): AffinityRule[] =>
  readSections(text)
    .sections.map(({ id, options }): AffinityRule => ({
      id,
      kind: options.get('restricted') === '1' ? 'only' : 'prefer',
      isGroup: true,
      sids: services.filter(({ group }) => group === id).map(({ sid }) => sid),
      nodes: nodesIn(options.get('nodes') ?? ''),
      failback: options.get('nofailback') !== '1',
      unused: null,
    }))
    .filter(({ sids }) => sids.length > 0);

export interface RuledHa extends HaStatus {
  readonly rules: readonly AffinityRule[];
}

/** The service and all that must run on one node with it. The manager merges connected rules, and moves them as one. */
export function withPartners({ rules }: RuledHa, sid: string): ReadonlySet<string> {
  const found = new Set([sid]);
  for (const one of found)
    for (const { kind, sids, unused } of rules)
      if (kind === 'together' && unused === null && sids.includes(one)) for (const other of sids) found.add(other);
  return found;
}

export function rulesOf(ha: RuledHa, sid: string): AffinityRule[] {
  const partners = withPartners(ha, sid);
  return ha.rules.filter(({ sids, unused }) => unused === null && sids.some((one) => partners.has(one)));
}

const listRuleNodes = ({ nodes }: AffinityRule): string[] => nodes.map(({ name }) => name);

/** The only nodes on which HA runs the service; null for all. */
export function onlyNodes(ha: RuledHa, sid: string): string[] | null {
  const strict = rulesOf(ha, sid).find(({ kind }) => kind === 'only');
  return strict === undefined ? null : listRuleNodes(strict);
}

const haRuleName = (id: string, isGroup: boolean): string => `The HA ${isGroup ? 'group' : 'rule'} "${id}"`;

/** Why HA never runs the service on that node as things are; null when it may. */
export function whyBarred(ha: RuledHa, { sid }: Service, target: string): string | null {
  const partners = withPartners(ha, sid);
  for (const rule of rulesOf(ha, sid)) {
    const name = haRuleName(rule.id, rule.isGroup);
    if (rule.kind === 'only' && !listRuleNodes(rule).includes(target))
      return `${name} restricts the guest to ${listRuleNodes(rule).join(', ')}.`;
    const isRival = (one: Service): boolean =>
      one.node === target && !one.isIgnored && !partners.has(one.sid) && rule.sids.includes(one.sid);
    const rival = rule.kind === 'apart' ? ha.services.find(isRival) : undefined;
    if (rival !== undefined)
      return `${name} does not allow the guest on the same node as ${rival.sid}, which is on ${target}.`;
  }
  const state = ha.nodes.find(({ name }) => name === target)?.state ?? 'online';
  if (state === 'standby') return `${target} is in standby, so HA cannot migrate guests to it.`;
  return state === 'offline' || state === 'unclean'
    ? `HA is not responding on ${target}, so guests cannot be migrated to that node.`
    : null;
}

/**
 * The nodes among which HA chooses one for the service: those that are online and have the highest priority, less those of its rivals.
 * It takes no lower priority when the rivals leave none (select_service_node in src/PVE/HA/Manager.pm).
 */
export function mayChoose(ha: RuledHa, service: Service): string[] {
  const online = ha.nodes.flatMap(({ name, state }) => (state === 'online' ? name : []));
  const ranked = rulesOf(ha, service.sid).flatMap(({ nodes }) => nodes.filter(({ name }) => online.includes(name)));
  const highest = Math.max(...ranked.map(({ priority }) => priority));
  const best = ranked.flatMap(({ name, priority }) => (priority === highest ? name : []));
  // A rival that is stopped holds no node: get_used_service_nodes in src/PVE/HA/Usage.pm.
  const services = ha.services.filter(({ state }) => state !== 'stopped' && state !== 'request_start');
  const isFree = (node: string): boolean => whyBarred({ ...ha, services }, service, node) === null;
  return online.filter((node) => (ranked.length === 0 || best.includes(node)) && isFree(node));
}

/**
 * Why HA would refuse this migration, or undo it in its next round; null when it would stay. Follows select_service_node and
 * queue_resource_motion in src/PVE/HA/Manager.pm.
 */
export function whyNotMigrated(ha: RuledHa, service: Service, target: string): string | null {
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
