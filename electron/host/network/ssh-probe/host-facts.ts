/** The facts of a host that decide how it takes part in a network test without the agent. Pure. */
import { familyOf, specialOf } from '../../../../agent/core/conf/address.ts';
import { machineScript, plainAddress, readMachine } from '../../../../agent/core/conf/index.ts';
import { readAddresses } from '../../../../agent/core/tool-output/machine-questions.ts';
import type { OwnAddress } from '../../../../agent/rpc/api.ts';
import { NETWORK_FACTS_SHELL, NODE_SHELL } from '../../node-scripts/scripts.ts';
import { isInterpreter, type Interpreter } from './protocol.ts';

export interface HostFacts {
  readonly interpreter: Interpreter | null;
  /** A Corosync runs that is not known to be version 3 or later. */
  readonly runsOldCorosync: boolean;
  /** The kind of firewall that /etc/pve/firewall/cluster.fw enables. */
  readonly clusterFirewall: 'iptables' | 'nftables' | null;
  readonly isProxmox: boolean;
  readonly addresses: readonly OwnAddress[];
  /** An empty list for a name that does not exist. A name is missing when the resolver did not answer. */
  readonly resolved: ReadonlyMap<string, readonly string[]>;
}

export const formatFactsScript = (names: readonly string[]): string =>
  `${NODE_SHELL}${NETWORK_FACTS_SHELL}${names.length === 0 ? '' : machineScript(names)}\nexit 0`;

export function parseHostFacts(output: string): HostFacts {
  const interpreter = /^interpreter (\S+)$/m.exec(output)?.[1] ?? '';
  const corosync = /^corosync (.*)$/m.exec(output)?.[1];
  return {
    interpreter: isInterpreter(interpreter) ? interpreter : null,
    runsOldCorosync: corosync !== undefined && Number(/version '(\d+)\./.exec(corosync)?.[1] ?? 0) < 3,
    clusterFirewall:
      (['iptables', 'nftables'] as const).find((kind) => output.split('\n').includes(`firewall ${kind}`)) ?? null,
    isProxmox: /^proxmox$/m.test(output),
    addresses: readAddresses(output),
    resolved: new Map(readMachine(output).resolved?.map(({ name, addresses }) => [name, addresses])),
  };
}

/** The address that Corosync takes for a `ringX_addr` on this host (corosync.conf(5), ip_version); null when it has none. */
export function resolveAddress(word: string, { resolved }: HostFacts, ipVersion: string): string | null {
  if (familyOf(word) !== null) return plainAddress(word);
  const families = { ipv4: [4], ipv6: [6], 'ipv4-6': [4, 6] }[ipVersion] ?? [6, 4];
  const found = families.flatMap(
    (family) => resolved.get(word)?.filter((address) => familyOf(address) === family) ?? [],
  );
  // Debian gives the host's own name the address 127.0.1.1, which no other host can reach.
  const address = found.find((candidate) => specialOf(candidate) === null);
  return address === undefined ? null : plainAddress(address);
}
