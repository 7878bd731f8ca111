/** Finds addresses that do not fit those of the other nodes. The file has no netmasks, so these rules assume /24 and /64. */
import { familyOf, networkOf, specialOf } from '../address.ts';
import { storedNodes, type StoredNode } from '../cmap.ts';
import { linkOfKey } from '../model.ts';
import { remembered } from '../remembered.ts';
import { valueRange, type Entry } from '../syntax.ts';
import { whoIs } from './nodes.ts';
import type { Report, Subject } from './report.ts';

interface Placed {
  readonly owner: StoredNode;
  readonly link: number;
  readonly entry: Entry;
  readonly subnet: string;
}

/** 32 nodes with 8 links are checked at every key. */
const KEPT_ADDRESSES = 1024;

const guessSubnet = remembered((address): string | null => {
  const family = familyOf(address);
  return family === null || specialOf(address) !== null ? null : networkOf(address, family === 4 ? 24 : 64);
}, KEPT_ADDRESSES);

/** The subnet of all nodes but the odd ones. Of two nodes, the first one decides. */
function findUsualSubnet(onLink: readonly Placed[]): string | undefined {
  const groups = [...Map.groupBy(onLink, ({ subnet }) => subnet)];
  if (onLink.length === 2) return groups[0]?.[0];
  return groups.find(([, members]) => members.length * 2 > onLink.length)?.[0];
}

export function checkAddressPatterns({ document }: Subject, report: Report): void {
  const placed = storedNodes(document).flatMap((owner) =>
    owner.section.entries.flatMap((entry): Placed | never[] => {
      const link = linkOfKey(entry.name);
      const subnet = link === null ? null : guessSubnet(entry.value);
      return link === null || subnet === null ? [] : { owner, link, entry, subnet };
    }),
  );
  const byLink = Map.groupBy(placed, ({ link }) => link);
  const usual = new Map([...byLink].map(([link, onLink]) => [link, findUsualSubnet(onLink)]));
  const odd = placed.filter(({ link, subnet }) => ![undefined, subnet].includes(usual.get(link)));
  for (const own of odd) {
    const { entry, link, owner, subnet } = own;
    const partner = odd.find(
      (other) => other.owner === owner && other.subnet === usual.get(link) && usual.get(other.link) === subnet,
    );
    const onLink = byLink.get(link) ?? [];
    if (partner !== undefined && link < partner.link) reportSwap(own, partner, report);
    // With several odd addresses, or with two nodes, the link is more likely routed on purpose.
    else if (partner === undefined && onLink.length > 2 && onLink.filter((other) => odd.includes(other)).length === 1)
      report.info({
        rule: 'address-outlier',
        at: valueRange(entry),
        message: `${entry.value} is outside ${usual.get(link)}, where the other nodes are on link ${link}.`,
        why: `Unless the subnet is larger or the link is routed, ${whoIs(owner)} cannot be reached on it. Check the address for a typo.`,
      });
  }
}

function reportSwap({ entry, link, owner }: Placed, partner: Placed, report: Report): void {
  report.warn({
    rule: 'addresses-swapped',
    at: valueRange(entry),
    message: `${entry.name} and ${partner.entry.name} of ${whoIs(owner)} appear to be swapped.`,
    why: `Each is in the subnet that the other nodes use for the other link. Corosync accepts this, but links ${link} and ${partner.link} would not connect.`,
    fix: {
      title: 'Swap the addresses',
      edits: [
        { ...valueRange(entry), text: partner.entry.value },
        { ...valueRange(partner.entry), text: entry.value },
      ],
    },
  });
}
