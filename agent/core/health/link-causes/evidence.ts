/** What a host reports about the network paths of its Corosync links. */
import type { EngineStatus } from '../observation/engine-status.ts';
import type { InterfaceAddress } from '../../tool-output/machine-questions.ts';

export interface Nic {
  readonly name: string;
  readonly mac: string | null;
  readonly mtu: number;
  /** The administrative state. */
  readonly isUp: boolean;
  readonly hasCarrier: boolean;
  /** The bridge or bond that it is a port of. */
  readonly master: string | null;
  /** The device below a VLAN. */
  readonly parent: string | null;
  /** ifupdown2 accepts these too. */
  readonly altNames: readonly string[];
}

/** A bridge, bond or VLAN, with the devices that it should have below it. It may not exist now. */
export interface Stack {
  readonly device: string;
  /** Empty, and without a file, where the network configuration is not that of ifupdown. */
  readonly ports: readonly string[];
  readonly file: string | null;
}

/** The answer of `ip route get` for the address of a peer. */
export interface Route {
  /** Null when the kernel has no usable route. */
  readonly device: string | null;
  readonly hasGateway: boolean;
  readonly table: string;
  /** The route that matches, or the kernel's error. */
  readonly text: string;
}

interface Neighbor {
  readonly address: string;
  readonly device: string;
  readonly mac: string | null;
  /** Such as `REACHABLE`, `FAILED` or `PERMANENT`. */
  readonly state: string;
}

/** An IP address from a configuration file such as /etc/network/interfaces. The NIC may not have it now. */
export interface ConfiguredAddress {
  readonly address: string;
  readonly prefix: number | null;
  readonly device: string | null;
  readonly file: string;
}

/** Each text is null when its tool is not installed. */
interface Rulesets {
  /** The output of `nft --json list ruleset`. */
  readonly nftables: string | null;
  /** The filter tables, as iptables-save and ip6tables-save print them. */
  readonly iptables: string | null;
  readonly ip6tables: string | null;
}

export interface NetworkEvidence {
  readonly nics: readonly Nic[];
  readonly configured: readonly ConfiguredAddress[];
  /** Empty for a capture of an earlier release. */
  readonly stacks: readonly Stack[];
  /** By the address of the peer. */
  readonly routes: ReadonlyMap<string, Route>;
  /** The lines of `ip rule`. */
  readonly rules: readonly string[];
  readonly neighbors: readonly Neighbor[];
  /** Other devices that claim an address of this host. `mac` is null when only the kernel's own test has failed. */
  readonly duplicates: readonly { readonly address: string; readonly mac: string | null }[];
  readonly firewall: Rulesets;
  /** The bound UDP sockets. Null without ss(8). */
  readonly sockets: readonly { readonly address: string; readonly port: number; readonly process: string }[] | null;
}

/** A node of the nodelist, as a repair and a health check both know it. */
export interface LinkNode {
  readonly nodeId: number;
  readonly name: string;
  /** Its entries in corosync.conf. */
  readonly listed: readonly { readonly link: number; readonly address: string }[];
  /** The addresses of the host names in the nodelist. */
  readonly resolved: ReadonlyMap<string, string>;
  /** `isMissing`: only the network configuration has it. */
  readonly addresses: readonly (InterfaceAddress & { readonly isMissing?: boolean })[];
  /** Null while it is not running. */
  readonly engine: EngineStatus | null;
  /** Empty for the bundled engine. */
  readonly loadedKeys: ReadonlyMap<string, string>;
  readonly network: NetworkEvidence | null;
}

/** The cause of a link that is down on one node. */
export interface LinkFault {
  /** A clause that "on NODE" can follow. */
  readonly title: string;
  readonly evidence: string;
  readonly advice: string;
  /** Empty when no command can fix it. All nodes run their first command before any runs its second. */
  readonly commands: readonly string[];
}
