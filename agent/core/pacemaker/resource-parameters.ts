/** Reads the parameters of Pacemaker's resources and fence devices, and the floating addresses among them. Pure. */
import type { Element } from '@xmldom/xmldom';
import { isPlainIpv4 } from '../conf/address.ts';
import type { Floating } from '../conf/floating-address.ts';
import { pairsIn } from './configuration.ts';
import { allIn, childrenOf, readXml, valueOf } from './xml.ts';

export type Parameter = readonly [name: string, value: string];

export interface Resource {
  readonly id: string;
  readonly isFenceDevice: boolean;
  /** The agent without its class and provider, such as `IPaddr2`. */
  readonly type: string;
  /** It, or the group or clone around it, has `target-role=Stopped`. */
  readonly isDisabled: boolean;
  /** Those of all its sets, whatever their rules say. */
  readonly parameters: readonly Parameter[];
  /** It has only the IPv4 addresses. */
  readonly floating: Floating | null;
}

function isDisabled(element: Element): boolean {
  const parent = element.parentNode as Element | null;
  const role = pairsIn(element, 'meta_attributes').get('target-role');
  return role === undefined ? parent !== null && isDisabled(parent) : role.toLowerCase() === 'stopped';
}

/** IPaddr2 also takes a dotted netmask. */
function readPrefix(text: string): number | null {
  if (!isPlainIpv4(text)) return /^\d+$/.test(text) ? Number(text) : null;
  return text.split('.').reduce((bits, byte) => bits + Number(byte).toString(2).replaceAll('0', '').length, 0);
}

function readFloating(parameters: readonly Parameter[]): Floating {
  const valuesOf = (wanted: string): string[] => parameters.flatMap(([name, value]) => (name === wanted ? value : []));
  return {
    addresses: valuesOf('ip').flatMap((value) => value.split('/', 1).filter(isPlainIpv4)),
    nic: valuesOf('nic')[0]?.replace(/:.*/, '') || null,
    prefix: readPrefix([...valuesOf('cidr_netmask'), ...valuesOf('netmask')][0] ?? ''),
  };
}

type Lookup = (id: string) => Element | undefined;

function readPrimitive(primitive: Element, find: Lookup): Resource {
  const follow = (element: Element): Element => find(valueOf(element, 'id-ref')) ?? element;
  const template = find(valueOf(primitive, 'template'));
  const listPairs = (set: string): Parameter[] =>
    [...childrenOf(primitive, set), ...childrenOf(template, set)]
      .flatMap((attributes) => childrenOf(follow(attributes), 'nvpair'))
      .map((pair) => [valueOf(pair, 'name') || valueOf(follow(pair), 'name'), valueOf(follow(pair), 'value')]);
  const id = valueOf(primitive, 'id');
  const type = valueOf(template ?? primitive, 'type');
  const own = listPairs('instance_attributes');
  const meta = new Map(listPairs('meta_attributes'));
  // A remote or guest node without an address is reached by its name.
  const remote =
    type === 'remote' && !new Map(own).has('server') ? id : (meta.get('remote-addr') ?? meta.get('remote-node'));
  return {
    id,
    type,
    isFenceDevice: valueOf(template ?? primitive, 'class') === 'stonith',
    isDisabled: isDisabled(primitive),
    parameters: remote === undefined ? own : [...own, ['server', remote]],
    floating: /^IPaddr2?$/.test(type) ? readFloating(own) : null,
  };
}

/** Pacemaker creates an IPaddr2 resource for each replica of a bundle, from `ip-range-start` upwards. */
function readBundle(bundle: Element): Resource[] {
  const replicas = Math.max(1, ...childrenOf(bundle).map((child) => Number(valueOf(child, 'replicas')) || 1));
  return childrenOf(bundle, 'network').map((network) => {
    const first = valueOf(network, 'ip-range-start');
    const parameters: Parameter[] = [
      ...Array.from({ length: replicas }, (_, index): Parameter => [
        'ip',
        first.replace(/\d+$/, (last) => `${Number(last) + index}`),
      ]),
      ['nic', valueOf(network, 'host-interface')],
      ['cidr_netmask', valueOf(network, 'host-netmask') || '32'],
    ];
    const id = valueOf(bundle, 'id');
    const floating = readFloating(parameters);
    return { id, type: 'bundle', isFenceDevice: false, isDisabled: isDisabled(bundle), parameters, floating };
  });
}

/** `text`: the CIB or its resources. Returns null if it is not XML. */
export function readResources(text: string): Resource[] | null {
  try {
    return resourcesIn(readXml(text, 'the CIB'));
  } catch {
    return null;
  }
}

function resourcesIn(root: Element): Resource[] {
  const byId = new Map(allIn(root, '*').map((element) => [valueOf(element, 'id'), element]));
  byId.delete('');
  return [
    ...allIn(root, 'primitive').map((primitive) => readPrimitive(primitive, (id) => byId.get(id))),
    ...allIn(root, 'bundle').flatMap(readBundle),
  ];
}

/** By the id of each resource with a floating address of either family. Rules may give it another interface on each node. */
export function readFloatingChoices(root: Element): Record<string, Floating[]> {
  const entries = resourcesIn(root).flatMap(({ floating, id, parameters, type }) => {
    if (floating === null || type === 'bundle') return [];
    const addresses = parameters.flatMap(([name, value]) => (name === 'ip' && value ? value.split('/', 1) : []));
    const nics = parameters.flatMap((pair) => readFloating([pair]).nic ?? []);
    return [[id, (nics.length > 0 ? nics : [null]).map((nic) => ({ ...floating, addresses, nic }))] as const];
  });
  return Object.fromEntries(entries);
}
