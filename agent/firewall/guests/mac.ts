/** MAC addresses. Only a text that was read as one may stand in a rule for nft(8). */

export type Mac = string & { readonly isMac: true };

export const readMac = (text: string): Mac | null =>
  /^[0-9a-f]{2}(?::[0-9a-f]{2}){5}$/i.test(text) ? (text.toLowerCase() as Mac) : null;

/** The IPv6 address that a card makes from its MAC address (RFC 4291, appendix A). */
export function linkLocalOf(mac: Mac): string {
  const [first = '', b, c, d, e, f] = mac.split(':');
  return `fe80::${(Number.parseInt(first, 16) ^ 2).toString(16)}${b}:${c}ff:fe${d}:${e}${f}`;
}
