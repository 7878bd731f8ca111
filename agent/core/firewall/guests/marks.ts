/**
 * Bits of a packet's mark. Only chains of the family `bridge` know the card of a guest. Only chains of the family `inet` know
 * the state of a connection on every kernel, and can answer with a refusal. The two talk through these bits.
 */

const BITS = {
  /** The packet is on its way through a bridge. */
  bridged: 0x0800_0000,
  /** It belongs to a connection that was let through. */
  known: 0x0400_0000,
  invalid: 0x0200_0000,
  /** A rule says REJECT. */
  refused: 0x0100_0000,
} as const;

type Bit = keyof typeof BITS;

const hex = (bits: number): string => `0x${(bits >>> 0).toString(16).padStart(8, '0')}`;
const sum = (bits: readonly Bit[]): number => bits.reduce((all, bit) => all | BITS[bit], 0);

export const isMarked = (bit: Bit): string => `meta mark & ${hex(BITS[bit])} != 0`;
export const mark = (bit: Bit): string => `meta mark set meta mark | ${hex(BITS[bit])}`;
export const unmark = (...bits: Bit[]): string => `meta mark set meta mark & ${hex(~sum(bits))}`;
export const UNMARK_ALL = unmark('bridged', 'known', 'invalid', 'refused');
