/** The name of a network interface. Only a text that was read as one may stand between the quotes of a rule for nft(8). */

export type InterfaceName = string & { readonly isInterfaceName: true };

/** The kernel takes 15 characters (IFNAMSIZ). */
export const readInterfaceName = (text: string): InterfaceName | null =>
  /^[\w.:@-]{1,15}$/.test(text) ? (text as InterfaceName) : null;
