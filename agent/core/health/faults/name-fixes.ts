/** The steps that correct the host name of a node and its line in /etc/hosts. Pure. */
import { isInSubnet, plainAddress, specialOf } from '../../conf/address.ts';
import { quote } from '../../shell-word.ts';
import type { Facts } from '../cluster/facts.ts';
import { listLiveNodes, type LiveNode } from '../cluster/live-nodes.ts';
import type { FixStep } from '../finding.ts';
import { addressesOf, hasSystemd } from '../observation/host-state.ts';
import { valueOf } from '../observation/observation.ts';

/**
 * The address to which the name of a Proxmox VE node should resolve: the one that it has announced, or else its address in the network
 * where the other nodes announce theirs. Null when that does not identify one address.
 */
export function findOwnAddress(facts: Pick<Facts, 'nodes'>, { nodeId, observation }: LiveNode): string | null {
  const own = addressesOf(observation).filter(({ address, isTransient }) => !isTransient && !specialOf(address));
  const announced = listLiveNodes(facts).flatMap((node) => valueOf(node.observation.pmxcfsView)?.nodes ?? []);
  const candidates = [
    own.filter(({ address }) =>
      announced.some((node) => node.nodeId === nodeId && plainAddress(node.address ?? '') === plainAddress(address)),
    ),
    own.filter(({ address, prefix }) =>
      announced.some((node) => node.nodeId !== nodeId && isInSubnet(node.address ?? '', address, prefix)),
    ),
  ];
  return candidates.find(({ length }) => length === 1)?.[0]?.address ?? null;
}

const escapeDots = (word: string): string => word.replaceAll('.', String.raw`\.`);

/**
 * `wrong`: the addresses to which the name resolves now, and should not. A line that belongs to the name gets the new address, so that
 * it keeps its domain and aliases. Any other line only loses the name. The resolver ignores indentation, letter case and comments.
 */
export function listHostsSteps(node: string, name: string, address: string, wrong: readonly string[]): FixStep[] {
  const line = String.raw`^\s*(${wrong.map(escapeDots).join('|')})`;
  const word = escapeDots(name);
  // shellcheck skip: This is a sed program.
  const script = String.raw`/${line}\s+${word}([.#]|\s|$)/Is/\S+/${address}/; /${line}\s/Is/^([^#]*[^#[:space:]])\s+${word}(#|\s|$)/\1\2/I`;
  const replace = {
    node,
    title: `Correct the address of ${name} in /etc/hosts`,
    command: `sed -i.bak -E ${quote(script)} /etc/hosts`,
  };
  // shellcheck skip: This is a sed program.
  const append = `$a ${address} ${name}`;
  const add = {
    node,
    title: `Add ${name} to /etc/hosts if it is missing`,
    command: `getent ahosts ${quote(name)} | grep -qwF ${quote(address)} || sed -i ${quote(append)} /etc/hosts`,
  };
  return wrong.length === 0 ? [add] : [replace, add];
}

export const setHostNameStep = ({ name: node, observation }: LiveNode, name: string): FixStep => ({
  node,
  title: `Set the host name to ${name}`,
  command: hasSystemd(observation)
    ? `hostnamectl set-hostname ${quote(name)}`
    : `hostname ${quote(name)} && echo ${quote(name)} > /etc/hostname`,
});
