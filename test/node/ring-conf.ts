/** Makes the corosync.conf for the rings of tests and benches, for either engine. */
import type { EngineKind } from '../../agent/core/conf/engines.ts';
import { newConf } from '../../agent/core/conf/index.ts';
import { address4 } from './namespaces.ts';

export interface ConfOptions {
  readonly nodes: number;
  readonly engine?: EngineKind;
  readonly version?: number;
  readonly clusterName?: string;
  readonly transport?: 'udpu' | 'udp' | 'knet';
  readonly secauth?: 'on' | 'off';
  /** Addresses of a node, by link number. Default: IPv4 on the first network. */
  readonly addresses?: (node: number) => readonly string[];
  readonly totem?: Readonly<Record<string, string>>;
  /** Keys of `interface`, by link number. */
  readonly interfaces?: Readonly<Record<number, Readonly<Record<string, string>>>>;
}

export const AES256 = { crypto_cipher: 'aes256', crypto_hash: 'sha256' } as const;

export function confOf(options: ConfOptions): string {
  const { nodes, engine = 'totem', version = 1, clusterName = 'network', transport = 'udpu' } = options;
  const { secauth = 'off', addresses = (node) => [address4(node)], totem = {}, interfaces = {} } = options;
  const text = newConf({
    clusterName,
    transport,
    secauth,
    extraTotem: totem,
    nodes: Array.from({ length: nodes }, (_, index) => ({
      nodeId: index + 1,
      name: `n${index + 1}`,
      votes: 1,
      addresses: addresses(index + 1).map((address, link) => ({ link, address })),
    })),
  }).replace(/config_version: \d+/, `config_version: ${version}`);
  const whole = Object.entries(interfaces).reduce((before, [link, keys]) => {
    const lines = Object.entries(keys).map(([name, value]) => `    ${name}: ${value}`);
    return before.replace(`linknumber: ${link}\n`, `linknumber: ${link}\n${lines.join('\n')}\n`);
  }, text);
  if (engine === 'totem') return whole;
  // Switches real-time scheduling off, which not every container allows.
  const system = 'system {\n  sched_rr: no\n  move_to_root_cgroup: no\n}\n';
  return `${whole.replace('to_syslog: yes', 'to_syslog: no\n  to_stderr: yes')}\n${system}`;
}
