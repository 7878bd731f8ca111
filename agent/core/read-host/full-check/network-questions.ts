/** The commands that show why a Corosync link is down, and their reader. They change nothing. Pure. */
import { readScript } from '../../../os/read-script.ts';
import { plainAddress } from '../../conf/address.ts';
import { textOf, type Answers, type Question } from '../../tool-output/sections.ts';
import type { ConfiguredAddress, NetworkEvidence, Route, Stack } from '../../health/link-causes/evidence.ts';
import { quote, quoteAll, withValues } from '../../shell-word.ts';
import { visibleText } from '../../visible-text.ts';

const ROUTES_SCRIPT = readScript('routes.sh', import.meta.url);
const DUPLICATE_ADDRESSES_SCRIPT = readScript('duplicate-addresses.sh', import.meta.url);

/** A host with many guests can have a very large ruleset. A cut one does not parse, and then proves nothing. */
const LIMIT = 'head -c 4000000';

/**
 * Prints "FILE NIC ADDRESS[/PREFIX]" for ifupdown, systemd-networkd, NetworkManager, ifcfg and netplan. The prefix may be a netmask on
 * a line of its own, for a stanza of ifupdown or for the IPADDR with the same suffix. A key of netplan with "match" is not a NIC's name.
 */
// shellcheck skip: This is an awk program.
const READ_ADDRESSES = String.raw`function add(text, key) { address[++count] = text; owner[count] = nic; group[count] = key }
BEGIN { isIfcfg = file ~ /ifcfg-/; nic = isIfcfg ? substr(file, index(file, "ifcfg-") + 6) : "-" }
{ sub(/#.*/, ""); gsub(/["\047]/, ""); depth = match($0, /[^ ]/); text = $0; sub(/^[ \t]+/, "", text)
  words = split(text, word, /[][ \t=,]+/); name = word[1]; suffix = name; sub(/^[A-Z]+/, "", suffix) }
words == 0 { next }
file ~ /yaml$/ {
  if (name ~ /^(ethernets|bonds|bridges|vlans):$/) nicDepth = -1
  else if (nicDepth < 0 || depth == nicDepth) { nicDepth = depth; nic = name; sub(/:$/, "", nic) }
  else if (name == "set-name:") renamed[nic] = word[2]
  else if (name == "match:" && !(nic in renamed)) renamed[nic] = "-"
  else if (name ~ /^(addresses:|-)$/) for (at = 2; at <= words; at++) if (word[at] ~ /\//) add(word[at], "")
  next
}
name ~ /^(iface|Name|interface-name|DEVICE)$/ { nic = word[2]; stanza++ }
name ~ /^([Aa]ddress(es)?[0-9]*|IPV6ADDR)$/ { add(word[2], "stanza " stanza) }
name == "netmask" { mask["stanza " stanza] = word[2] }
name ~ /^IPADDR/ { add(word[2], suffix) }
name ~ /^PREFIX/ || (name ~ /^NETMASK/ && !(suffix in mask)) { mask[suffix] = word[2] }
END { for (at = 1; at <= count; at++) {
  own = isIfcfg ? nic : owner[at]
  print file, (own in renamed ? renamed[own] : own), address[at] (address[at] !~ /\// && group[at] in mask ? "/" mask[group[at]] : "")
} }`;

const CONFIGURED = `for file in /etc/network/interfaces /etc/network/interfaces.d/* /etc/systemd/network/*.network \\
  /etc/NetworkManager/system-connections/* /etc/sysconfig/network-scripts/ifcfg-* /etc/sysconfig/network/ifcfg-* /etc/netplan/*.yaml; do
  [ ! -f "$file" ] || awk -v file="$file" ${quote(READ_ADDRESSES)} "$file"
done`;

const STACKS = readScript('network-stacks.sh', import.meta.url);

/** `links`: the IP addresses of all nodes on each link. Policy rules may depend on the source, so each lookup names it. */
const formatRoutes = (links: readonly (readonly string[])[]): string =>
  `${ROUTES_SCRIPT}\nfor link in ${quoteAll(links.map((addresses) => addresses.join(' ')))}; do print_routes "$link"; done`;

/** arping -D asks who else has an address of this host. */
const formatDuplicates = (addresses: readonly string[]): string =>
  withValues(DUPLICATE_ADDRESSES_SCRIPT, {}, addresses);

export const listNetworkQuestions = (links: readonly (readonly string[])[]): Question[] =>
  Object.entries({
    nics: 'ip -o link show',
    configured: CONFIGURED,
    stacks: STACKS,
    routes: formatRoutes(links),
    rules: 'ip rule show; ip -6 rule show 2>/dev/null; exit 0',
    neighbors: 'ip neighbor show',
    duplicates: formatDuplicates(links.flat()),
    nftables: `nft --json list ruleset 2>/dev/null | ${LIMIT}`,
    iptables: `iptables-save 2>/dev/null | sed -n '/^[*]filter/,/^COMMIT/p' | ${LIMIT}`,
    ip6tables: `ip6tables-save 2>/dev/null | sed -n '/^[*]filter/,/^COMMIT/p' | ${LIMIT}`,
    sockets: 'ss -uanp',
  }).map(([name, command]) => ({ name: `network-${name}`, command }));

const field = (line: string, name: string): string | null => new RegExp(`\\b${name} (\\S+)`).exec(line)?.[1] ?? null;

function readRoute(line: string): [string, Route] {
  const [address = '', route = '', match = ''] = line.split('|');
  const text = visibleText((match || route).replace(/\s*\\.*/, '').trim());
  const table = field(route, 'table') ?? 'main';
  return [plainAddress(address), { device: field(route, 'dev'), hasGateway: route.includes(' via '), table, text }];
}

/** Reads a length or a netmask. */
function readPrefix(text: string): number | null {
  if (/^\d+(\.\d+){3}$/.test(text))
    return text.split('.').reduce((bits, byte) => bits + Number(byte).toString(2).replaceAll('0', '').length, 0);
  return /^\d/.test(text) ? Number.parseInt(text, 10) : null;
}

function readConfigured(line: string): ConfiguredAddress {
  const [file = '', device = '-', cidr = ''] = line.split(' ');
  const [address = '', prefix = ''] = cidr.split('/');
  return {
    address: plainAddress(address),
    prefix: readPrefix(prefix),
    device: /^[\w.-]{2,}$/.test(device) ? device : null,
    file: visibleText(file),
  };
}

/** A list of ports may also be a keyword or a pattern (bridge-utils-interfaces(5)), which names no interface. */
function readStack(line: string): Stack | [] {
  const [file = '', device = '', ...ports] = visibleText(line).trim().split(/ +/);
  if (ports.some((port) => /^(none|all|regex|glob)$/.test(port)) || (file !== '-' && ports.length === 0)) return [];
  return { device, ports, file: file === '-' ? null : file };
}

/** `addresses`: those of the nodelist. Returns null when the host has not listed its NICs. */
export function readNetwork(answers: Answers, addresses: readonly string[]): NetworkEvidence | null {
  const read = (name: string): string | null => textOf(answers, `network-${name}`);
  const linesOf = (name: string): string[] => (read(name) ?? '').split('\n').filter((line) => line.trim() !== '');
  const nics = linesOf('nics').flatMap((line) => {
    const [, name, parent = null, flags = ''] =
      /^\d+: ([^:@]+)(?:@(?!if\d+:|NONE:)([^:]+))?\S* <([^>]*)>/.exec(line) ?? [];
    const has = (flag: string): boolean => flags.split(',').includes(flag);
    const state = {
      isUp: has('UP'),
      hasCarrier: has('LOWER_UP'),
      master: field(line, 'master'),
      parent,
      altNames: line.match(/(?<=\baltname )[^\s\\]+/g) ?? [],
    };
    return name === undefined
      ? []
      : { name, mac: field(line, 'link/(?:ether|infiniband)'), mtu: Number(field(line, 'mtu')), ...state };
  });
  if (nics.length === 0) return null;
  const complete = (name: string): string | null => (read(name)?.includes('\nCOMMIT') === true ? read(name) : null);
  return {
    nics,
    configured: linesOf('configured')
      .map(readConfigured)
      .filter(({ address }) => addresses.map(plainAddress).includes(address)),
    stacks: linesOf('stacks').flatMap(readStack),
    routes: new Map(linesOf('routes').map(readRoute)),
    rules: linesOf('rules').map(visibleText),
    neighbors: linesOf('neighbors').map((line) => ({
      address: line.split(' ')[0] ?? '',
      device: field(line, 'dev') ?? '',
      mac: field(line, 'lladdr'),
      state: /\b[A-Z]{4,}\b/.exec(line)?.[0] ?? '',
    })),
    duplicates: linesOf('duplicates').map((line) => {
      const [address = '', mac] = line.split(' ');
      return { address: plainAddress(address), mac: mac?.toLowerCase() ?? null };
    }),
    firewall: { nftables: read('nftables'), iptables: complete('iptables'), ip6tables: complete('ip6tables') },
    sockets:
      read('sockets') === null
        ? null
        : linesOf('sockets').flatMap((line) => {
            const [, address, port] = /^\S+\s+\d+\s+\d+\s+\[?([^\s\]%]+)\S*:(\d+)\s/.exec(line) ?? [];
            return address === undefined
              ? []
              : { address, port: Number(port), process: /\(\("([^"]*)"/.exec(line)?.[1] ?? '' };
          }),
  };
}
