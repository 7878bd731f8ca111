/** Finds the network cards of a guest that have `firewall=1`. Pure. */
import type { GuestCard } from '../../core/firewall/guests/plan.ts';
import { ok, type Result } from '../../core/result.ts';
import { containerSettings } from '../../core/guests/conf/container-settings.ts';
import type { GuestConf } from '../../core/guests/conf/guest-conf.ts';
import type { GuestFile } from '../../core/guests/conf/guest-file.ts';
import { vmSettings } from '../../core/guests/conf/vm-settings.ts';
import { vethName } from '../container/container-conf.ts';
import { macOfCard, tapName } from '../vm/domain-xml.ts';

type Card = GuestCard & { readonly hasFirewall: boolean };

/**
 * `started`: the file with which a running guest was started. It has the addresses that the cards really use. The present file
 * still decides about `firewall`, because that needs no restart.
 */
export function protectedCards(
  guest: Pick<GuestFile, 'conf' | 'kind' | 'vmid'>,
  cluster: string,
  started: GuestConf | null = null,
): Result<readonly GuestCard[], string> {
  const present = allCards(guest, cluster);
  const real = started === null ? present : allCards({ ...guest, conf: started }, cluster);
  if (!real.ok) return real;
  const wishes = present.ok ? present.value : [];
  return ok(real.value.filter((card) => (wishes.find(({ slot }) => slot === card.slot) ?? card).hasFirewall));
}

export function allCards(
  { conf, kind, vmid }: Pick<GuestFile, 'conf' | 'kind' | 'vmid'>,
  cluster: string,
): Result<Card[], string> {
  if (kind === 'vm') {
    const read = vmSettings(conf);
    if (!read.ok) return read;
    return ok(
      read.value.networks.map((card) => ({
        slot: card.slot,
        hasFirewall: card.hasFirewall,
        device: card.bridge === null ? null : tapName(vmid, card.index),
        mac: macOfCard(read.value, { cluster, vmid }, card),
        addresses: [],
      })),
    );
  }
  const read = containerSettings(conf);
  if (!read.ok) return read;
  return ok(
    read.value.networks.map(({ bridge, hasFirewall, index, ip, ip6, mac, slot }) => ({
      slot,
      hasFirewall,
      device: bridge === null ? null : vethName(vmid, index),
      mac,
      addresses: [ip, ip6].flatMap((text) => /^(.+)\/[0-9]+$/.exec(text ?? '')?.[1] ?? []),
    })),
  );
}
