/** Finds the fixed addresses that new options give a guest although another guest has them. */
import { plainAddress } from '../../core/conf/address.ts';
import type { TreeAccess } from '../../node/node.ts';
import type { GuestConf } from '../../core/guests/conf/guest-conf.ts';
import type { GuestFile } from '../../core/guests/conf/guest-file.ts';
import { isOn, readProperties } from '../../core/guests/conf/properties.ts';
import { isUsable } from '../../core/guests/details/addresses.ts';
import { guestFiles, nameOf } from '../guest-files.ts';
import { allPublished } from '../reports/published-guests.ts';

interface Claim {
  readonly slot: string;
  readonly address: string;
  /** The same address on another bridge or in another VLAN is no conflict. */
  readonly key: string;
}

/** A template never runs, and a card without a link reaches nobody. */
function claimsOf({ conf: { options }, kind }: Pick<GuestFile, 'conf' | 'kind'>): Claim[] {
  return [...(isOn(options.get('template')) ? [] : options)].flatMap(([name, value]) => {
    const card = /^net[0-9]+$/.test(name) ? readProperties(value, 'model') : null;
    if (card === null || isOn(card.get('link_down'))) return [];
    const slot = kind === 'vm' ? name.replace('net', 'ipconfig') : name;
    const parts = readProperties(options.get(slot) ?? '', '');
    return ['ip', 'ip6']
      .map((part) => parts.get(part)?.split('/')[0] ?? '')
      .filter(isUsable)
      .map((address) => ({ slot, address, key: `${card.get('bridge')} ${card.get('tag')} ${plainAddress(address)}` }));
  });
}

/**
 * Resolves to warnings. It refuses nothing, because a script may prepare a guest that is to replace the other one. `before` is the
 * guest's file so far: an address that it has already gets no warning.
 */
export async function checkAddresses(
  tree: TreeAccess,
  guest: Pick<GuestFile, 'conf' | 'kind' | 'vmid'>,
  before: GuestConf | null,
): Promise<string[]> {
  const had = before === null ? [] : claimsOf({ ...guest, conf: before }).map(({ key }) => key);
  const claims = claimsOf(guest).filter(({ key }) => !had.includes(key));
  if (claims.length === 0) return [];
  const [files, published] = await Promise.all([guestFiles(tree, null), allPublished(tree)]);
  return claims.flatMap(({ address, key, slot }) =>
    files
      .filter((other) => other.vmid !== guest.vmid && claimsOf(other).some((one) => one.key === key))
      .map((other) => {
        const words = `${slot}: ${nameOf(other)} has the address ${address} on the same network`;
        const runs = published.get(other.node)?.guests[other.vmid]?.state === 'running';
        return `${words}, ${runs ? 'and is running. Choose another address, or stop that guest first' : 'so do not run both guests at the same time'}`;
      }),
  );
}
