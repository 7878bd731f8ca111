/** The language of cluster.fw and host.fw. Pure: the same code runs on a node, in the app and in the page. */
export { isWithin, readRange, type AddressRange } from './addresses.ts';
export { diagnoseFirewall, type FirewallSubject } from './diagnose.ts';
export { firewallCompletions, firewallHover, firewallOutline } from './editor.ts';
export { readEtherTypes } from './ether-types.ts';
export { readInterfaceName, type InterfaceName } from './interface-name.ts';
export { MACROS, macroTraffic } from './macros.ts';
export { newMeaning } from './new-meaning.ts';
export { readLogLevel, readLogLimit, type LogLevel, type LogLimit } from './options.ts';
export { isOnIn, optionIn, parseFirewall, type FirewallFile, type Rule } from './parse.ts';
export { CLUSTER_FILE, guestFile, guestOfFile, hostFile, kindOfFile } from './paths.ts';
export { ICMP, ICMPV6, protocolName, readPorts, readProtocol, TCP, UDP, type PortRange } from './protocols.ts';
export {
  aliasOf,
  isSdnSet,
  membersOf,
  resolveRule,
  setEntries,
  type Action,
  type Direction,
  type Match,
  type Names,
} from './resolve.ts';
export { linesOf, MAX_RULES } from './rule-lines.ts';
export { byLongestPrefix, type AddressMatch } from './set-members.ts';
export { shadowsOf } from './shadows.ts';
export { joined, spansOf } from './spans.ts';
export { wouldPass, type PacketVerdict } from './would-pass.ts';
