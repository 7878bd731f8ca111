/** `1 vote`, `3 votes`. */
export const counted = (amount: number, one: string, many = `${one}s`): string =>
  `${amount} ${amount === 1 ? one : many}`;

export const isOrAre = (names: readonly unknown[]): string => (names.length === 1 ? 'is' : 'are');
export const hasOrHave = (names: readonly string[]): string => (names.length === 1 ? 'has' : 'have');

/** `pve1, pve2, pve3` */
export const joinNames = (nodes: readonly { readonly name: string }[]): string =>
  nodes.map(({ name }) => name).join(', ');
