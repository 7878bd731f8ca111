/** Reads Pacemaker's configuration (its CIB), the only place where high availability is stored. Pure. */
import type { Element } from '@xmldom/xmldom';
import { isFencingEnabled, readWatchdogWait } from '../conf/watchdogs/fencing-properties.ts';
import { isTrue } from '../conf/watchdogs/pacemaker-values.ts';
import { GUEST_AGENT } from '../health/pacemaker/workloads.ts';
import type { FenceDevice, HaFencing, HaRule } from './ha-state.ts';
import { allIn, childOf, childrenOf, readXml, valueOf } from './xml.ts';

export interface Primitive {
  readonly id: string;
  /** ocf:ringmaster:guest, systemd:nginx, stonith:fence_ipmilan */
  readonly agent: string;
  readonly options: ReadonlyMap<string, string>;
  readonly meta: ReadonlyMap<string, string>;
  /** The id of the group around it; null without one. */
  readonly group: string | null;
}

export interface Configuration {
  readonly properties: ReadonlyMap<string, string>;
  /** crm_feature_set */
  readonly featureSet?: string;
  readonly primitives: readonly Primitive[];
  readonly rules: readonly HaRule[];
}

/** `text`: what `cibadmin --query` prints, or the file cib.xml. */
export const readConfiguration = (text: string): Configuration =>
  configurationIn(readXml(text, "Pacemaker's configuration"));

export function configurationIn(cib: Element): Configuration {
  const configuration = childOf(cib, 'configuration');
  const all = configuration ?? readXml('<none/>', '');
  const templates = new Map(allIn(all, 'template').map((template) => [valueOf(template, 'id'), template]));
  const primitives = allIn(all, 'primitive').map((one) =>
    primitiveOf(one, templates.get(valueOf(one, 'template')) ?? null),
  );
  const devices = new Set(primitives.filter(isDevice).map(({ id }) => id));
  return {
    properties: readProperties(childOf(configuration, 'crm_config')),
    ...(cib.hasAttribute('crm_feature_set') && { featureSet: valueOf(cib, 'crm_feature_set') }),
    primitives,
    rules: childrenOf(childOf(configuration, 'constraints'))
      .map(ruleOf)
      // Leave out the rules about fence devices: they say where a device is watched, which no person needs to know.
      .filter(({ resources }) => !resources.some((id) => devices.has(id))),
  };
}

/** Where several sets have a property, Pacemaker takes that of cib-bootstrap-options. */
function readProperties(config: Element | null): Map<string, string> {
  const first = childrenOf(config, 'cluster_property_set').find(
    (set) => valueOf(set, 'id') === 'cib-bootstrap-options',
  );
  const pairs = [...pairsIn(config, 'cluster_property_set'), ...childrenOf(first ?? null, 'nvpair').map(readPair)];
  // Pacemaker ignores the case of the policy (unpack_config in lib/pengine/unpack.c).
  return new Map(pairs.map(([name, value]) => [name, name === 'no-quorum-policy' ? value.toLowerCase() : value]));
}

const readPair = (pair: Element): [string, string] => [valueOf(pair, 'name'), valueOf(pair, 'value')];

export const isDevice = ({ agent }: Primitive): boolean => agent.startsWith('stonith:');

/** A resource may name a template. It then uses the template's agent, and its own settings override those of the template. */
function primitiveOf(element: Element, template: Element | null): Primitive {
  const parent = element.parentNode as Element | null;
  const agent = ['class', 'provider', 'type']
    .map((name) => valueOf(template ?? element, name))
    .filter((part) => part !== '');
  return {
    id: valueOf(element, 'id'),
    agent: agent.join(':'),
    options: new Map([...pairsIn(template, 'instance_attributes'), ...pairsIn(element, 'instance_attributes')]),
    // The settings of a group apply to all resources in it.
    meta: new Map([
      ...(parent?.tagName === 'group' ? pairsIn(parent, 'meta_attributes') : []),
      ...pairsIn(template, 'meta_attributes'),
      ...pairsIn(element, 'meta_attributes'),
    ]),
    group: parent?.tagName === 'group' ? valueOf(parent, 'id') : null,
  };
}

export const pairsIn = (parent: Element | null, set: string): Map<string, string> =>
  new Map(
    childrenOf(parent, set)
      .flatMap((one) => childrenOf(one, 'nvpair'))
      .map(readPair),
  );

function ruleOf(element: Element): HaRule {
  const id = valueOf(element, 'id');
  const score = valueOf(element, 'score');
  const first = valueOf(element, 'rsc');
  const other: HaRule = { id, kind: 'other', resources: resourcesIn(element), nodes: [] };
  if (element.tagName === 'rsc_colocation' && first !== '') {
    const kind = score.startsWith('-') ? 'apart' : 'together';
    return { ...other, kind, resources: [first, valueOf(element, 'with-rsc')] };
  }
  if (element.tagName !== 'rsc_location' || first === '') return other;
  const node = valueOf(element, 'node');
  if (node !== '') return score.startsWith('-') ? other : { ...other, kind: 'prefer', nodes: [node] };
  const nodes = onlyNodes(element);
  return nodes === null ? other : { ...other, kind: 'only', nodes };
}

const resourcesIn = (element: Element): string[] => [
  ...['rsc', 'with-rsc', 'first', 'then'].map((name) => valueOf(element, name)).filter((id) => id !== ''),
  ...allIn(element, 'resource_ref').map((one) => valueOf(one, 'id')),
];

/**
 * Reads a rule like "never on a node whose name is neither pve1 nor pve2". Returns the names in it, or null for any other rule.
 */
function onlyNodes(constraint: Element): string[] | null {
  const [rule, ...more] = childrenOf(constraint, 'rule');
  if (rule === undefined || more.length > 0 || valueOf(rule, 'score') !== '-INFINITY') return null;
  const parts = childrenOf(rule);
  const isOurs = parts.every(
    (part) =>
      part.tagName === 'expression' && valueOf(part, 'attribute') === '#uname' && valueOf(part, 'operation') === 'ne',
  );
  const joinsAll = parts.length === 1 || valueOf(rule, 'boolean-op') !== 'or';
  return isOurs && joinsAll && parts.length > 0 ? parts.map((part) => valueOf(part, 'value')) : null;
}

/** The time for which Pacemaker waits for a watchdog: 0 without watchdog fencing, negative when each node computes it. */
export const watchdogWaitOf = (configuration: Configuration): number => readWatchdogWait(configuration);

export function fencingKind(configuration: Configuration): HaFencing['kind'] {
  if (!isFencingEnabled(configuration)) return 'none';
  if (configuration.primitives.some(isDevice)) return 'devices';
  const hasWatchdog = isTrue(configuration.properties.get('have-watchdog'), false);
  return hasWatchdog && readWatchdogWait(configuration) !== 0 ? 'watchdog' : 'none';
}

export const fenceDevices = ({ primitives }: Configuration): Omit<FenceDevice, 'runsOn'>[] =>
  primitives.filter(isDevice).map(({ agent, id, options }) => ({
    id,
    agent: agent.slice('stonith:'.length),
    // pve1 pve2, or with their plugs: pve1:1;pve2:2,3. Pacemaker also takes pve1=1 (build_port_aliases in fenced_commands.c).
    targets:
      `${options.get('pcmk_host_list') ?? ''} ${options.get('pcmk_host_map')?.replaceAll(/[:=][^;\s]*/g, '') ?? ''}`
        .split(/[\s,;]+/)
        .filter((name, index, all) => name !== '' && all.indexOf(name) === index),
  }));

/** The number of a guest that Pacemaker manages; null for any other resource. */
export function guestOf({ agent, options }: Primitive): { readonly kind: 'vm' | 'ct'; readonly vmid: number } | null {
  const [, kind, digits] = /^(vm|ct):([1-9][0-9]*)$/.exec(options.get('guest') ?? '') ?? [];
  return agent === GUEST_AGENT && (kind === 'vm' || kind === 'ct') ? { kind, vmid: Number(digits) } : null;
}

/** The name by which a person calls the resource. */
export function nameOfResource(primitive: Primitive): string {
  const guest = guestOf(primitive);
  if (guest !== null) return `${guest.kind}:${guest.vmid}`;
  return primitive.agent.startsWith('systemd:')
    ? `service:${primitive.agent.slice('systemd:'.length)}`
    : primitive.agent;
}

/** crm_node --remove takes a number for an id (remove_node in tools/crm_node.c), so a name of digits would mean another node. */
export const removalWord = <Id>(name: string, id: Id): string | Id => (/^\d+$/.test(name) ? id : name);
