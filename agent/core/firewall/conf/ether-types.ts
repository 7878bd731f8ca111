/** Reads the option layer2_protocols of a guest. */

/** From /etc/ethertypes of Debian's package netbase, in which Proxmox VE looks the names up. */
const NAMES = new Map([
  ['ipv4', 0x0800],
  ['x25', 0x0805],
  ['arp', 0x0806],
  ['fr_arp', 0x0808],
  ['trill', 0x22f3],
  ['l2-is-is', 0x22f4],
  ['teb', 0x6558],
  ['raw_fr', 0x6559],
  ['rarp', 0x8035],
  ['atalk', 0x809b],
  ['aarp', 0x80f3],
  ['802_1q', 0x8100],
  ['ipx', 0x8137],
  ['netbeui', 0x8191],
  ['ipv6', 0x86dd],
  ['ppp', 0x880b],
  ['mpls', 0x8847],
  ['mpls_multi', 0x8848],
  ['atmmpoa', 0x884c],
  ['ppp_disc', 0x8863],
  ['ppp_ses', 0x8864],
  ['atmfate', 0x8884],
  ['eapol', 0x888e],
  ['s-tag', 0x88a8],
  ['eap_preauth', 0x88c7],
  ['lldp', 0x88cc],
  ['macsec', 0x88e5],
  ['pbb', 0x88e7],
  ['mvrp', 0x88f5],
  ['ptp', 0x88f7],
  ['fcoe', 0x8906],
  ['fip', 0x8914],
  ['roce', 0x8915],
  ['lowpan', 0xa0ed],
]);

/** `ARP,0x88cc`; null for any other text. */
export function readEtherTypes(text: string): readonly number[] | null {
  const types = text
    .toLowerCase()
    .split(/\s*,\s*/)
    .map((word) => NAMES.get(word) ?? (/^0x[0-9a-f]{1,4}$/.test(word) ? Number(word) : null));
  return types.every((type) => type !== null) ? types : null;
}
