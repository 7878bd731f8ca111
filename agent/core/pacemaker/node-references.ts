/** Finds the parts of a CIB that mention a node. Pure. */
import type { Element } from '@xmldom/xmldom';
import { listed } from '../conf/named-node.ts';
import { fenceDevices, readConfiguration } from './configuration.ts';
import { allIn, childOf, readXml, valueOf } from './xml.ts';

const findNode = (root: Element, nodeId: number): Element | undefined =>
  allIn(root, 'node').find((node) => valueOf(node, 'id') === String(nodeId));

/** A sentence for each kind of thing that a removal of the node deletes or leaves behind. It shows no values, which may be passwords. */
export function describeNodeReferences(cib: string, nodeId: number, fallbackName: string): string[] {
  const root = readXml(cib, 'The CIB');
  const node = findNode(root, nodeId);
  const name = node?.getAttribute('uname') ?? fallbackName;
  const configuration = childOf(root, 'configuration') ?? root;
  const isName = (value: string): boolean => value.toLowerCase() === name.toLowerCase();
  const findIds = (tag: string, mentions: (element: Element) => boolean): string[] =>
    allIn(configuration, tag)
      .filter(mentions)
      .map((element) => valueOf(element, 'id'));
  const parsed = readConfiguration(cib);
  const devices = fenceDevices(parsed);
  const remaining: readonly (readonly [string, readonly string[]])[] = [
    ['Location constraints', findIds('rsc_location', (constraint) => isName(valueOf(constraint, 'node')))],
    ['Rules', findIds('rule', (rule) => allIn(rule, 'expression').some((part) => isName(valueOf(part, 'value'))))],
    [
      'Fence devices (pcmk_host_list, pcmk_host_map)',
      devices
        .filter(({ id, targets }) => {
          const map = parsed.primitives.find((device) => device.id === id)?.options.get('pcmk_host_map') ?? '';
          return [...targets, ...map.split(/[\s;]+/).map((entry) => entry.replace(/[:=].*/, ''))].some(isName);
        })
        .map(({ id }) => id),
    ],
    ['Fencing levels', findIds('fencing-level', (level) => isName(valueOf(level, 'target')))],
    [
      'Resource parameters',
      parsed.primitives
        .filter(({ id }) => !devices.some((device) => device.id === id))
        .flatMap(({ id, options }) =>
          [...options].flatMap(([key, value]) => (value.split(/[\s,;]+/).some(isName) ? `${key} of ${id}` : [])),
        ),
    ],
  ];
  const attributes = node === undefined ? [] : allIn(node, 'nvpair').map((pair) => valueOf(pair, 'name'));
  return [
    ...remaining.flatMap(([kind, ids]) =>
      ids.length === 0 ? [] : `${kind} that refer to ${name} remain in the CIB: ${listed(ids)}.`,
    ),
    ...(attributes.length === 0 ? [] : [`The node attributes of ${name} are deleted: ${listed(attributes)}.`]),
  ];
}
