/**
 * Tests /etc/pve on every node of a Proxmox VE cluster, in a limited time. A node that the app is not connected to is tested through
 * one that it is connected to, with the SSH keys that the nodes have for each other.
 */
import { readScript } from '../../../agent/os/read-script.ts';
import { withinOr } from '../../../agent/os/wait.ts';
import { quote, quoteAll, withValues } from '../../../agent/core/shell-word.ts';
import type { ClusterMember } from '../api.ts';
import { NODE_SHELL } from '../node-scripts/scripts.ts';
import type { SshConnection } from '../ssh/connection.ts';

const ACCESS_S = 6;
const LOGIN_S = 12;

const PROBE_MEMBER_SCRIPT = readScript('probe-member.sh', import.meta.url);

/**
 * `timeout` exits with 124 or 137. A pmxcfs that could not write its database leaves the group pve_dcdb_v1 (dcdb_deliver in
 * src/pmxcfs/dcdb.c), but still answers reads, and /etc/pve/.members still lists it as online.
 */
const probeScript = (writes: boolean): string =>
  withValues(`${NODE_SHELL}\n${PROBE_MEMBER_SCRIPT}\n${writes ? WRITE_TEST : ''}`, { access_s: ACCESS_S });

const WRITE_TEST = readScript('write-test.sh', import.meta.url);

const RELAY = readScript('relay-probe.sh', import.meta.url);

export interface MemberProbe {
  readonly clusterName: string;
  /** The IDs of the nodes in its partition, if that has quorum. */
  readonly quorateWith: readonly number[] | null;
  /** The IDs of the nodes whose pmxcfs takes part in the cluster file system, as this node sees them. Empty when unknown. */
  readonly group: readonly number[];
  /** `evidence` is a sentence. */
  readonly fault: { readonly hangs: boolean; readonly evidence: string } | null;
}

/** Reads the output of the probe on one node. */
export function readProbe(output: string): MemberProbe {
  const valueOf = (name: string): string | undefined => new RegExp(`^${name} (.*)$`, 'm').exec(output)?.[1]?.trim();
  const idsIn = (text = ''): number[] => text.split(' ').map(Number).filter(Boolean);
  const isLate = (name: string): boolean => /^(124|137)$/.test(valueOf(name) ?? '');
  const hasFailed = (name: string): boolean => (valueOf(name) ?? '0') !== '0';
  const findFault = (): MemberProbe['fault'] => {
    if (isLate('read')) return { hangs: true, evidence: `A read did not return within ${ACCESS_S} s.` };
    if (isLate('write')) return { hangs: true, evidence: `A write did not return within ${ACCESS_S} s.` };
    if (hasFailed('read')) return { hangs: false, evidence: '/etc/pve/corosync.conf cannot be read.' };
    if (hasFailed('write')) return { hangs: false, evidence: 'A write was refused, although the node has quorum.' };
    // sshd has sent its greeting within ConnectTimeout, or ssh would have exited with 255.
    if (isLate('ssh') && valueOf('login') === undefined)
      return { hangs: true, evidence: "An SSH login from another node hangs, and root's keys are in /etc/pve." };
    return null;
  };
  const ring = valueOf('ring') ?? '';
  return {
    clusterName: valueOf('cluster') ?? '',
    quorateWith: ring.startsWith('yes') ? idsIn(ring) : null,
    group: idsIn(valueOf('group')),
    fault: findFault(),
  };
}

export interface ProbedMember extends Pick<ClusterMember, 'addresses' | 'name' | 'nodeId'> {
  /** Null when the app is not connected to it. */
  readonly ssh: Pick<SshConnection, 'exec'> | null;
}

/** Resolves to the results by node ID. The first connected member relays. Never rejects. */
export async function probeMembers(
  members: readonly ProbedMember[],
  writes: boolean,
): Promise<Map<number, MemberProbe>> {
  const script = probeScript(writes);
  const seconds = LOGIN_S + (writes ? ACCESS_S : 0);
  const run = (ssh: ProbedMember['ssh'] | undefined, command: string): Promise<string> => {
    const printed = ssh?.exec(command).then(({ stdout }) => stdout) ?? Promise.resolve('');
    return withinOr(
      printed.catch(() => ''),
      (seconds + 8) * 1000,
      '',
    );
  };
  const calls = members.flatMap(({ addresses: [first], name, nodeId, ssh }) =>
    ssh !== null || first === undefined
      ? []
      : `probe_node ${quoteAll([name, first.address])} | while read -r line; do echo "${nodeId}:$line"; done &`,
  );
  const relay = calls.length === 0 ? null : members.find(({ ssh }) => ssh !== null)?.ssh;
  const relayScript = [NODE_SHELL, `script=${quote(script)} login_s=${seconds}`, RELAY, ...calls, 'wait'].join('\n');
  const relayed = run(relay, relayScript);
  const results = members.map(async ({ nodeId, ssh }) => {
    const own = new RegExp(`(?<=^${nodeId}:).*`, 'gm');
    const output = ssh === null ? ((await relayed).match(own) ?? []).join('\n') : await run(ssh, script);
    return [nodeId, readProbe(output)] as const;
  });
  return new Map(await Promise.all(results));
}
