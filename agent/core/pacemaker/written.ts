/** Makes the XML that Ringmaster writes into Pacemaker's configuration. Pure. */
import { storedOptions } from './fencing/device-options.ts';
import { escaped } from './xml.ts';

export interface GuestResource {
  readonly kind: 'vm' | 'ct';
  readonly vmid: number;
  /** Seconds that the guest gets to shut down. */
  readonly downS: number;
}

/** Makes an id that is allowed in Pacemaker, where ids are XML names. */
const asId = (text: string): string => text.replaceAll(/[^A-Za-z0-9_.-]/g, '_');

export const guestId = ({ kind, vmid }: Pick<GuestResource, 'kind' | 'vmid'>): string => `${kind}-${vmid}`;
export const serviceId = (unit: string): string => asId(`service-${unit}`);
export const deviceId = (node: string): string => asId(`fence-${node}`);
export const deviceOptionId = (node: string, name: string): string => `${deviceId(node)}-options-${asId(name)}`;
export const onlyId = (resource: string): string => `only-${resource}`;

const pairs = (owner: string, values: Readonly<Record<string, string>>): string =>
  Object.entries(values)
    .map(([name, value]) => `<nvpair id="${owner}-${asId(name)}" name="${escaped(name)}" value="${escaped(value)}"/>`)
    .join('');

interface Operation {
  readonly name: string;
  readonly timeoutS: number;
  readonly everyS?: number;
}

const operations = (id: string, all: readonly Operation[]): string =>
  `<operations>${all
    .map(
      ({ everyS = 0, name, timeoutS }) =>
        `<op id="${id}-${name}" name="${name}" interval="${everyS}s" timeout="${timeoutS}s"/>`,
    )
    .join('')}</operations>`;

/**
 * Without stickiness, all resources would move whenever a node returns. Without failure-timeout, one failed start would keep a
 * resource off a node for good.
 */
const META = { 'resource-stickiness': '100', 'migration-threshold': '3', 'failure-timeout': '600s' };

export function guestXml(guest: GuestResource): string {
  const id = guestId(guest);
  // A container cannot migrate while it runs.
  const meta = { ...META, ...(guest.kind === 'vm' && { 'allow-migrate': 'true' }) };
  return `<primitive id="${id}" class="ocf" provider="ringmaster" type="guest"><instance_attributes id="${id}-options">${pairs(
    `${id}-options`,
    { guest: `${guest.kind}:${guest.vmid}` },
  )}</instance_attributes><meta_attributes id="${id}-meta">${pairs(`${id}-meta`, meta)}</meta_attributes>${operations(
    id,
    [
      { name: 'monitor', everyS: 10, timeoutS: 30 },
      { name: 'start', timeoutS: 180 },
      { name: 'stop', timeoutS: guest.downS + 60 },
      ...(guest.kind === 'vm'
        ? [
            { name: 'migrate_to', timeoutS: 3600 },
            { name: 'migrate_from', timeoutS: 120 },
          ]
        : []),
    ],
  )}</primitive>`;
}

export function serviceXml(unit: string): string {
  const id = serviceId(unit);
  return `<primitive id="${id}" class="systemd" type="${escaped(unit)}"><meta_attributes id="${id}-meta">${pairs(
    `${id}-meta`,
    META,
  )}</meta_attributes>${operations(id, [
    { name: 'monitor', everyS: 30, timeoutS: 60 },
    { name: 'start', timeoutS: 100 },
    { name: 'stop', timeoutS: 100 },
  ])}</primitive>`;
}

export const groupXml = (id: string, members: readonly string[]): string =>
  `<group id="${escaped(id)}">${members.join('')}</group>`;

export interface WrittenDevice {
  readonly node: string;
  readonly agent: string;
  readonly options: Readonly<Record<string, string>>;
}

/** A start logs in too. With its default of 20 s, a slow controller would pass its test and then fail in Pacemaker. */
const DEVICE_OPERATIONS = [
  { name: 'monitor', everyS: 60, timeoutS: 60 },
  { name: 'start', timeoutS: 60 },
];

export function deviceXml({ agent, node, options }: WrittenDevice): string {
  const id = deviceId(node);
  const all = storedOptions(node, options);
  return `<primitive id="${id}" class="stonith" type="${escaped(agent)}"><instance_attributes id="${id}-options">${pairs(
    `${id}-options`,
    all,
  )}</instance_attributes>${operations(id, DEVICE_OPERATIONS)}</primitive>`;
}

/** Keeps the device of a node from being watched by that same node, which cannot reset itself when it hangs. */
export const notOnItsOwnNode = (node: string): string =>
  `<rsc_location id="${deviceId(node)}-elsewhere" rsc="${deviceId(node)}" node="${escaped(node)}" score="-INFINITY"/>`;

/** Allows a resource on these nodes only. The rule excludes all other nodes, also those that join later. */
export function onlyOnXml(resource: string, nodes: readonly string[]): string {
  const id = onlyId(resource);
  const parts = nodes.map(
    (node, index) =>
      `<expression id="${id}-node-${index}" attribute="#uname" operation="ne" value="${escaped(node)}"/>`,
  );
  return `<rsc_location id="${id}" rsc="${escaped(resource)}"><rule id="${id}-rule" score="-INFINITY" boolean-op="and">${parts.join(
    '',
  )}</rule></rsc_location>`;
}

const togetherId = (first: string, second: string): string => `together-${first}-${second}`;
const apartId = (first: string, second: string): string => `apart-${first}-${second}`;
const preferId = (resource: string): string => `prefer-${resource}`;

/**
 * Puts `second` on the node of `first`, or on another one. "Apart" is only a preference: when a single node is left, both run
 * there.
 */
export const pairXml = (kind: 'together' | 'apart', first: string, second: string): string =>
  `<rsc_colocation id="${kind === 'together' ? togetherId(first, second) : apartId(first, second)}" rsc="${escaped(
    second,
  )}" with-rsc="${escaped(first)}" score="${kind === 'together' ? 'INFINITY' : '-10000'}"/>`;

/** The score is higher than the stickiness, so the resource returns to this node by itself. */
export const preferXml = (resource: string, node: string): string =>
  `<rsc_location id="${preferId(resource)}" rsc="${escaped(resource)}" node="${escaped(node)}" score="1000"/>`;
