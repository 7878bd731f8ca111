/** Moves the settings of a card to a bridge in the files of netplan, for a person to install: netplan(5). Pure. */
import { isMap, isScalar, parseDocument, visit, YAMLMap, type Document } from 'yaml';
import type { Card } from '../card.ts';
import type { NetworkFile } from '../../../core/changes/addresses/network-file.ts';

/** The keys for addresses, routes and names. All others, such as `match` or the parameters of a bond, stay with the card. */
const MOVES =
  /^(dhcp[46](-overrides)?|dhcp-identifier|ipv6-.+|link-local|accept-ra|ra-overrides|addresses|gateway[46]|nameservers|routes|routing-policy|critical|optional-addresses)$/;
const SECTIONS = ['ethernets', 'bonds', 'vlans', 'virtual-ethernets', 'tunnels'];

/** "netplan try" refuses a configuration in which any bond or bridge has parameters (try_command.py, is_revertable). */
export const howToApply = (canTry: boolean): string =>
  canTry
    ? 'Set the mode of this file to 600, and run "netplan try".'
    : 'Set the mode of this file to 600, and run "netplan apply" at a console: "netplan try" cannot undo the parameters of a bond or bridge.';

const hasParameters = (document: Document): boolean =>
  ['bonds', 'bridges'].some((section) => {
    const all = document.getIn(['network', section]);
    return isMap(all) && all.items.some(({ value }) => isMap(value) && value.has('parameters'));
  });

/** An anchor that moves would come after its aliases, and a card that is an alias has no keys of its own to move. */
function expandAliases(document: Document): void {
  visit(document, {
    Alias: (_key, alias) => document.createNode(alias.toJS(document), { aliasDuplicateObjects: false }),
  });
}

/**
 * The changed files; empty when none of them defines the card. `id`: the name of the card in them. The bridge gets no `parameters`:
 * the kernel's default is no STP.
 */
export function netplanByHand(files: readonly NetworkFile[], id: string, card: Card, bridge: string): NetworkFile[] {
  // netplan reads every value as text, so a MAC address or "010" must come out as it went in.
  const documents = files.map(({ path, text }) => ({ path, document: parseDocument(text, { schema: 'failsafe' }) }));
  if (documents.some(({ document }) => document.errors.length > 0)) return [];
  for (const { document } of documents) expandAliases(document);
  const canTry = !documents.some(({ document }) => hasParameters(document));
  let isFirst = true;
  return documents.flatMap(({ document, path }) => {
    const own = SECTIONS.map((section) => document.getIn(['network', section, id])).find((one) => isMap(one));
    if (own === undefined) return [];
    const moved = own.items.filter(({ key }) => isScalar(key) && MOVES.test(String(key.value)));
    if (!isFirst && moved.length === 0) return [];
    own.items = own.items.filter((pair) => !moved.includes(pair));
    const made = new YAMLMap(document.schema);
    if (isFirst) {
      made.set('interfaces', document.createNode([id], { flow: true }));
      made.set('macaddress', Object.assign(document.createNode(card.mac), { type: 'QUOTE_DOUBLE' }));
      made.set('mtu', `${card.mtu}`);
    }
    isFirst = false;
    made.items.push(...moved);
    document.setIn(['network', 'bridges', bridge], made);
    return { path, text: `# ${howToApply(canTry)}\n${document.toString({ lineWidth: 0 })}` };
  });
}
