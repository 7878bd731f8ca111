/** Completes the address and the name of a node with those that its machine has. */
import { networkOf } from '../address.ts';
import { linkOfKey } from '../model.ts';
import type { ConfDocument, Section } from '../syntax.ts';
import { addressesFor } from './addresses.ts';
import { type Machine, placedNodes } from './machine.ts';

/** The values for a key of this section, the best one first. */
export function machineValues(
  document: ConfDocument,
  section: Section,
  key: string,
  machines: readonly Machine[],
): { readonly value: string; readonly detail: string }[] {
  const nodes = placedNodes(document, machines);
  const one = nodes.find((node) => node.section.line === section.line);
  if (one === undefined || one.machine === null) return [];
  const { hostname, name } = one.machine;
  if (key === 'name') return hostname ? [{ value: hostname.split('.')[0] ?? '', detail: 'its host name' }] : [];
  const link = linkOfKey(key);
  if (link === null) return [];
  return addressesFor({ nodes }, one, link, '').map(({ address, prefix, interface: nic }) => ({
    value: address,
    detail: `${nic === undefined ? name : `${nic} of ${name}`}, ${networkOf(address, prefix)}`,
  }));
}
