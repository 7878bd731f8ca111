/** Reads `totem.ip_dscp` as Corosync does since 3.1.10 (get_dscp_value in exec/coroparse.c). */

const MAX_DSCP = 63;

/** Null for a value that Corosync refuses. Names are lower case only; numbers may be octal or hexadecimal (strtol(3) with base 0). */
export function dscpOf(value: string): number | null {
  if (value === 'ef') return 46;
  const [, selector] = /^cs([0-7])$/.exec(value) ?? [];
  if (selector !== undefined) return Number(selector) * 8;
  const [, forwarding, drop] = /^af([1-4])([1-3])$/.exec(value) ?? [];
  if (forwarding !== undefined) return Number(forwarding) * 8 + Number(drop) * 2;
  // strtol finds no digits in an empty value, and returns 0 without an error.
  if (value === '') return 0;
  const [, sign, digits] = /^([+-]?)(0[xX][0-9a-fA-F]+|0[0-7]*|[1-9][0-9]*)$/.exec(value) ?? [];
  if (digits === undefined) return null;
  const number = /^0[0-7]+$/.test(digits) ? Number.parseInt(digits, 8) : Number(digits);
  return number > MAX_DSCP || (sign === '-' && number > 0) ? null : number;
}
