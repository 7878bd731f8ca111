/**
 * The options that give a node its address on each link: --link0 to --link7 as in present releases of Proxmox VE, and
 * ringX_addr and bindnetX_addr as in its manual for Corosync 2.
 */
import { InvalidArgumentError, Option, type Command } from 'commander';
import type { NewLink } from '../../changes/create/create.ts';
import { isInSubnet } from '../../core/conf/address.ts';
import type { Node } from '../../node/node.ts';

const LINKS = [0, 1, 2, 3, 4, 5, 6, 7] as const;
/** Corosync 2 had two rings. */
const RINGS = [0, 1] as const;

type LinkOption = `link${(typeof LINKS)[number]}`;
type RingOption = `ring${(typeof RINGS)[number]}_addr`;
type NetworkOption = `bindnet${(typeof RINGS)[number]}_addr`;

export type LinkOptions = Readonly<Partial<Record<LinkOption, Omit<NewLink, 'link'>> & Record<RingOption, string>>>;
export type NetworkOptions = Readonly<Partial<Record<NetworkOption, string>>>;

export function addLinkOptions(command: Command): Command {
  for (const link of LINKS) {
    const about =
      link === 0
        ? 'address on link 0, the cluster network'
        : `address on link ${link}; --link2 to --link7 work the same way`;
    const option = new Option(`--link${link} <address[,priority=N]>`, about).argParser(readLink);
    command.addOption(link > 1 ? option.hideHelp() : option);
  }
  for (const ring of RINGS) command.addOption(new Option(`--ring${ring}_addr <address>`, `alias for --link${ring}`));
  return command;
}

export function addNetworkOptions(command: Command): Command {
  for (const ring of RINGS) {
    const about = `network of link ${ring}; this node's address in that network is used`;
    command.addOption(new Option(`--bindnet${ring}_addr <address>`, about));
  }
  return command;
}

/** Reads `10.0.0.1`, `10.0.0.1,priority=20` and `address=10.0.0.1`, as pvecm(1) of Proxmox VE does. */
function readLink(text: string): Omit<NewLink, 'link'> {
  const [first = '', ...rest] = text.split(',');
  const address = first.replace(/^address=/, '');
  if (address === '') throw new InvalidArgumentError('The address is missing.');
  let priority: number | null = null;
  for (const word of rest) {
    const value = /^priority=([0-9]{1,3})$/.exec(word)?.[1];
    if (value === undefined || Number(value) > 255) {
      throw new InvalidArgumentError(
        `"${word}" is not valid: the only option allowed after the address is the link priority (,priority=0 to 255).`,
      );
    }
    priority = Number(value);
  }
  return { address, priority };
}

/** The links that the options name. Throws when two options disagree on one. */
export function givenLinks(options: LinkOptions): NewLink[] {
  return LINKS.flatMap((link) => {
    const given = options[`link${link}`];
    const ring = link === 0 ? options.ring0_addr : link === 1 ? options.ring1_addr : undefined;
    if (given !== undefined && ring !== undefined && given.address !== ring)
      throw new Error(`--link${link} is ${given.address} and --ring${link}_addr is ${ring}: specify only one of them`);
    if (given !== undefined) return { link, ...given };
    return ring === undefined ? [] : { link, address: ring, priority: null };
  });
}

/**
 * Takes this node's address in each bindnetX_addr, or checks that the given address is there. The engine finds its interface
 * by the node's address, so that corosync.conf does not need the network.
 */
export async function linksInNetworks(
  { network }: Pick<Node, 'network'>,
  links: readonly NewLink[],
  options: NetworkOptions,
): Promise<NewLink[]> {
  const found = new Map(links.map((one) => [one.link, one]));
  for (const link of RINGS) {
    const wanted = options[`bindnet${link}_addr`];
    if (wanted === undefined) continue;
    const inside = network.addresses().filter((own) => isInSubnet(wanted, own.address, own.prefix));
    const given = found.get(link);
    const [first] = inside;
    if (first === undefined)
      throw new Error(`this node has no address in the network of ${wanted} (--bindnet${link}_addr)`);
    if (given === undefined) {
      found.set(link, { link, address: first.address, priority: null });
      continue;
    }
    const numbers = await network.resolve(given.address);
    if (!inside.some(({ address }) => numbers.includes(address)))
      throw new Error(`${given.address} is not in the network of ${wanted} (--bindnet${link}_addr)`);
  }
  return [...found.values()].sort((one, other) => one.link - other.link);
}
