/** Predicts what the firewall of Proxmox VE does with the same files, and reads its status. Pure. */
import { networkOf } from '../../../../agent/core/conf/index.ts';
import {
  planFirewall,
  type FirewallPlan,
  type FirewallTexts,
  type Mistake,
} from '../../../../agent/core/firewall/rules/plan.ts';
import { asOnProxmox } from '../../../../agent/core/firewall/rules/proxmox-given.ts';
import { usualSurroundings, type Surroundings } from '../../../../agent/core/firewall/rules/surroundings.ts';
import { ok, type Result } from '../../../../agent/core/result.ts';
import type { NodeFirewall } from '../../api.ts';

interface Network {
  /** The addresses of all nodes. */
  readonly nodes: readonly string[];
  /** The network in which the node's name lies: the alias `local_network`, unless the file has its own. */
  readonly localNetwork: readonly string[];
}

/** The given rules of Proxmox VE depend on the network alone. */
export const surroundingsOf = (network: Network): Surroundings => usualSurroundings({ ...network, clusterPorts: [] });

export function proxmoxPlan(texts: FirewallTexts, network: Network): Result<FirewallPlan | 'off', Mistake> {
  const plan = planFirewall(texts, surroundingsOf(network));
  return !plan.ok || plan.value === 'off' ? plan : ok(asOnProxmox(plan.value, texts));
}

/**
 * Reads what `pve-firewall status` prints: `Status: enabled/running`, and before it a warning for each line that it skips,
 * `/etc/pve/firewall/cluster.fw (line 17): …`.
 */
export function readStatus(
  node: string,
  { stderr, stdout }: { readonly stdout: string; readonly stderr: string },
  nowMs: number,
  hostFile = '',
): NodeFirewall {
  const [, enabled, runs] = /^Status: (enabled|disabled)\/(\w+)/m.exec(stdout) ?? [];
  const [, path, line, why] = /^\/etc\/pve\/(\S+) \(line (\d+)\) *[:-]? *(.+)$/m.exec(stderr) ?? [];
  // The status tells only of cluster.fw. With `enable: 0` in host.fw the node gets no rules (compile_iptables_filter).
  const isOn = enabled === 'enabled' && runs === 'running' && hostOption(hostFile, 'enable') !== false;
  const state = enabled === undefined ? 'unknown' : isOn ? 'on' : 'off';
  if (path === undefined || line === undefined || why === undefined)
    return { node, state, sinceMs: null, refusal: null };
  return { node, state, sinceMs: null, refusal: { path, line: Number(line), reason: why, sinceMs: nowMs } };
}

/** A switch of host.fw; null where it is not set. The last line wins (parse_hostfw_option in PVE/Firewall.pm). */
export function hostOption(text: string, name: 'enable' | 'nftables'): boolean | null {
  let value: boolean | null = null;
  let inOptions = false;
  for (const line of text.split('\n').map((one) => one.trim())) {
    if (line.startsWith('[')) inOptions = /^\[options\]$/i.test(line);
    const found = inOptions ? new RegExp(`^${name}:\\s*([01])$`, 'i').exec(line) : null;
    if (found !== null) value = found[1] === '1';
  }
  return value;
}

export interface Loading {
  /** `unknown`: pve-firewall gave no status. */
  readonly state: 'loaded' | 'pending' | 'stopped' | 'unknown';
  /** `what` is the same for a line that has moved. */
  readonly skipped: readonly { path: string; line: number; reason: string; what: string }[];
}

/** Reads from both outputs of `pve-firewall status` whether the kernel has the rules of the files (PVE/Service/pve_firewall.pm). */
export function readLoading(output: string): Loading {
  const [, runs, pending] = /^Status: \w+\/(\w+)( \(pending changes\))?$/m.exec(output) ?? [];
  const skipped = [...output.matchAll(/^\/etc\/pve\/(\S+) \(line (\d+)\) *[:-]? *(.+)$/gm)].map(
    ([, path = '', line, reason = '']) => ({ path, line: Number(line), reason, what: `${path} ${reason}` }),
  );
  if (runs !== 'running') return { state: runs === undefined ? 'unknown' : 'stopped', skipped };
  return { state: pending === undefined ? 'loaded' : 'pending', skipped };
}

/**
 * The network that Proxmox VE calls local: the one with the address of the node's name, which /etc/pve/.members tells
 * (local_network in PVE/Firewall.pm, remote_node_ip in PVE/Cluster.pm). The ring may use another one.
 */
export function localNetworkOf(
  node: string,
  members: string,
  own: readonly { readonly address: string; readonly prefix: number }[],
): string[] {
  const ip = namedAddressOf(node, members);
  if (ip === null) return [];
  const found = own.find(
    ({ address, prefix }) =>
      address.includes(':') === ip.includes(':') && networkOf(ip, prefix) === networkOf(address, prefix),
  );
  return found === undefined ? [] : [networkOf(ip, found.prefix)];
}

/** The address of a node's name in /etc/pve/.members. A node that has not been in the ring has none. */
export function namedAddressOf(node: string, members: string): string | null {
  const line = members.split('\n').find((one) => one.trimStart().startsWith(`"${node}":`));
  return /"ip": "([0-9a-f.:]+)"/i.exec(line ?? '')?.[1] ?? null;
}
