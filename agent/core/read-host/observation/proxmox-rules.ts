/** Reads the HA rules and groups of Proxmox VE. Pure. */
import { isOn } from '../../guests/conf/properties.ts';
import { readSections } from '../../guests/conf/sections.ts';
import type { AffinityRule, HaRules } from '../../health/observation/ha-rules.ts';

const split = (list: string): string[] => list.split(/[\s,;]+/).filter((word) => word !== '');

const nodesIn = (list: string): AffinityRule['nodes'] =>
  split(list)
    .map((word) => {
      const [name = '', priority = '0'] = word.split(':');
      return { name, priority: Number(priority) };
    })
    .sort((a, b) => b.priority - a.priority);

export const readGroups = (text: string, services: readonly { sid: string; group: string | null }[]): AffinityRule[] =>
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

interface RuleFields {
  readonly rule: string;
  readonly type: string;
  readonly resources: string;
  readonly nodes: string;
  readonly affinity?: string | undefined;
  readonly strict?: boolean | undefined;
  readonly disable?: boolean | undefined;
  readonly errors?: Readonly<Record<string, string | readonly string[]>> | undefined;
}

/** The fields are the same in ha/rules.cfg and in the API, which adds `errors`. */
export function toAffinityRule(fields: RuleFields): AffinityRule {
  const { affinity, disable = false, errors = {}, nodes, resources, rule, strict = false, type } = fields;
  const ofNodes = strict ? 'only' : 'prefer';
  const ofResources = affinity === 'negative' ? 'apart' : 'together';
  const isKnown = type === 'resource-affinity' || type === 'node-affinity';
  const isNegative = type === 'node-affinity' && affinity === 'negative';
  const named = isKnown ? nodesIn(nodes) : [];
  // The manager drops such a rule, but only the API says so.
  const flaw =
    isNegative && named.some(({ priority }) => priority !== 0) ? 'a negative rule takes no priorities' : null;
  return {
    id: rule,
    kind: !isKnown ? 'other' : type === 'node-affinity' ? ofNodes : ofResources,
    isGroup: false,
    sids: split(resources),
    nodes: named,
    ...(isNegative && { isNegative }),
    failback: null,
    unused: disable ? 'it is disabled' : Object.values(errors).flat().join('; ') || flaw,
  };
}

/** Each line begins with the path of its file and a colon. */
export function splitFiles(text: string): ReadonlyMap<string, string> {
  const byPath = Map.groupBy(text.matchAll(/^([\w./-]+):(.*)$/gm), ([, path = '']) => path);
  return new Map([...byPath].map(([path, lines]) => [path, lines.map(([, , line]) => `${line}\n`).join('')]));
}

/** The API would also tell which rules conflict, but each call of it takes a second of a processor. It refuses to create such rules. */
export const HA_RULES_SHELL = `cd /etc/pve || exit 1
grep -sHvE '^[[:space:]]*(comment|#)' ha/resources.cfg ha/groups.cfg ha/rules.cfg
exit 0`;

export function readHaRuleFiles(text: string): HaRules {
  const files = splitFiles(text);
  const sectionsOf = (name: string) => readSections(files.get(`ha/${name}.cfg`) ?? '').sections;
  const services = sectionsOf('resources').map(({ id, options, type }) => ({
    sid: `${type}:${id}`,
    group: options.get('group') ?? null,
    state: options.get('state') ?? 'started',
  }));
  const rules = sectionsOf('rules').map(({ id, options, type }) =>
    toAffinityRule({
      rule: id,
      type,
      resources: options.get('resources') ?? '',
      nodes: options.get('nodes') ?? '',
      affinity: options.get('affinity'),
      strict: isOn(options.get('strict')),
      disable: isOn(options.get('disable')),
    }),
  );
  return {
    rules: [...rules, ...readGroups(files.get('ha/groups.cfg') ?? '', services)],
    requests: services.map(({ sid, state }) => `${sid} ${state}`),
  };
}
