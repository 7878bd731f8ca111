/** The rules of the firewall as sentences, and the paths of its files. Pure. */
import {
  CLUSTER_FILE,
  guestOfFile,
  MACROS,
  macroTraffic,
  protocolName,
  readProtocol,
  type FirewallFile,
  type Rule,
} from '../../../agent/core/firewall/conf/index.ts';
import type { RuleInForce } from '../../../agent/core/firewall/rules/in-force.ts';
import { lookupTable } from '../../../agent/core/lookup-table.ts';
import type { NodeFirewall } from '../../../electron/host/api.ts';

interface RuleWords {
  /** `Allow`, `Refuse` */
  readonly verb: string;
  /** `incoming SSH from office` */
  readonly rest: string;
  /** Explains a macro or an action, where the name does not say it. */
  readonly note: string;
}

const DIRECTIONS: Readonly<Record<string, string>> = lookupTable({
  in: 'incoming',
  out: 'outgoing',
  forward: 'forwarded',
});

export function ruleWords({ action, direction, group, macro, options }: Rule): RuleWords {
  const said = (name: Parameters<typeof options.get>[0]): string | null => options.get(name)?.text ?? null;
  const iface = said('iface');
  const source = said('source');
  const target = said('dest');
  const log = said('log');
  const where = [
    source === null ? '' : ` from ${placeWords(source)}`,
    target === null ? '' : ` to ${placeWords(target)}`,
    iface === null ? '' : ` on ${iface}`,
    log === null || log === 'nolog' ? '' : ', with logging',
  ].join('');
  if (group !== null) return { verb: 'Apply', rest: `security group ${group.text}` + where, note: '' };
  const kind = DIRECTIONS[direction.text.toLowerCase()] ?? direction.text;
  const written = action?.text.toUpperCase() ?? '';
  const known = macro === null ? null : macroTraffic(macro.text);
  return {
    verb: written === 'ACCEPT' ? 'Allow' : written === 'DROP' || written === 'REJECT' ? 'Block' : written,
    rest: `${kind} ${trafficWords(known === null ? (macro?.text ?? null) : nameOf(known.name), said)}${where}`,
    note: [known === null ? '' : aboutMacro(known.name), written === 'REJECT' ? 'the sender is notified' : '']
      .filter((part) => part !== '')
      .join('; '),
  };
}

export const givenWords = ({ action, direction, packets }: RuleInForce): Omit<RuleWords, 'note'> => ({
  verb: action === 'ACCEPT' ? 'Allow' : 'Block',
  rest: `${DIRECTIONS[direction] ?? direction} ${packets.replace(/^all /, '')}`,
});

/** `SSH` and `Ping` say it all. */
const isNameAlone = (macro: string): boolean => MACROS.get(macro)?.toLowerCase() === macro.toLowerCase();
/** The details that the name does not give; '' when it says all. */
export const aboutMacro = (macro: string): string =>
  isNameAlone(macro) ? '' : (MACROS.get(macro) ?? '').replace(new RegExp(`^${macro}: `, 'i'), '');
/** The name as people write it: `ping`. */
export const nameOf = (macro: string): string => (isNameAlone(macro) ? (MACROS.get(macro) ?? macro) : macro);

/** `+office`, `dc/office` and lists. */
const placeWords = (places: string): string =>
  places
    .split(',')
    .map((one) => one.replace(/^\+/, '').replace(/^dc\//, ''))
    .join(', ');

function trafficWords(macro: string | null, said: (name: 'proto' | 'dport' | 'sport' | 'icmp-type') => string | null) {
  const proto = said('proto');
  const toPorts = said('dport');
  const fromPorts = said('sport');
  const icmp = said('icmp-type');
  const protocol = proto === null ? null : readProtocol(proto);
  const name = protocol === null ? proto : protocolName(protocol).toUpperCase();
  const ports = toPorts === null ? '' : ` port ${portWords(toPorts)}`;
  const sender = fromPorts === null ? '' : ` from port ${portWords(fromPorts)}`;
  if (macro !== null) return macro + sender;
  return name === null ? 'traffic' : `${name}${icmp === null ? '' : ` ${icmp}`}${ports}${sender}`;
}

const portWords = (ports: string): string => ports.replaceAll(',', ', ').replaceAll(':', ' to ');

export const ALWAYS_LET_THROUGH =
  'Cluster traffic, and SSH from the addresses you have logged in from, are always allowed.';

export const guestWords = (vmid: number | string, name: string | null = null): string =>
  `guest ${vmid}${name === null ? '' : ` (${name})`}`;

/** The last line of an option counts. */
export const optionOf = ({ options }: FirewallFile, name: string): string | undefined =>
  options.findLast(({ key }) => key.text === name)?.value.text;

/** The cluster's firewall is off, and that of a node on, until the file says otherwise. */
export const isSwitchedOn = (file: FirewallFile, isOfNode: boolean): boolean =>
  Number(optionOf(file, 'enable') ?? (isOfNode ? 1 : 0)) > 0;

interface Switched {
  readonly isOn: boolean;
  /** The node or the guest whose file has the switch; null for all nodes. */
  readonly owner: string | null;
  readonly cluster: FirewallFile;
  readonly isEdited: boolean;
  /** The nodes or the guest whose firewall the switch is for, as they report it. */
  readonly states: readonly NodeFirewall['state'][];
}

/** The switch shows the file, which may not be in force yet. A single node may be off by its own file. */
export function firewallSwitch({ cluster, isEdited, isOn, owner, states }: Switched) {
  // The rules of a node or guest do nothing while the cluster's firewall is off.
  const isClusterOff = owner !== null && !isSwitchedOn(cluster, false);
  const known = states.filter((state) => state !== 'unknown');
  const isPending = !isClusterOff && known.length > 0 && isOn !== known.includes('on');
  const verb = isPending && isEdited ? 'will be' : isPending || isClusterOff ? 'is set to' : 'is';
  const words = `The firewall${owner === null ? '' : ` of ${owner}`} ${verb} ${isOn ? 'on' : 'off'}`;
  return { words, isPending, isClusterOff };
}

// The paths of the firewall's files in /etc/pve.

export { CLUSTER_FILE };
export const fileOfNode = (node: string): string => `nodes/${node}/host.fw`;

export const isFirewallFile = (path: string): boolean => path === CLUSTER_FILE || ownerOfFile(path) !== '';

/** The name of the node or the number of the guest whose file it is, as in the address of the page; '' for that of all nodes. */
export const ownerOfFile = (path: string): string => nodeOfFile(path) ?? String(guestOfFile(path) ?? '');

/** The name of the node whose file it is; null for that of all nodes. */
export const nodeOfFile = (path: string): string | null => /^nodes\/([^/]+)\/host\.fw$/.exec(path)?.[1] ?? null;
