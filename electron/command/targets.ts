/** Reads the targets of the command line, and finds their clusters in a snapshot. Pure. */
import { isIP, isIPv6 } from 'node:net';
import { err, ok, type Result } from '../../agent/core/result.ts';
import type { ClusterMember, ClusterView, HostAddress, HostView, Snapshot } from '../host/api.ts';
import { jumpOf } from '../host/ssh/target.ts';
import type { LoginOptions } from './options.ts';

type Login = Pick<LoginOptions, 'identity' | 'jump' | 'user'>;

/** The options of the command line replace the saved values. */
export const withLogin = (host: HostAddress, { identity, jump, user }: Login): HostAddress => ({
  ...host,
  user: user ?? host.user,
  identityFile: identity ?? host.identityFile,
  ...(jump !== undefined && { jump }),
});

export const hidePassword = (target: string): string => target.replace(/^((?:ssh:\/\/)?[^@/:]*):(?!\/\/).*@/, '$1@');

export function parseHost(target: string, login: Login): Result<HostAddress, string> {
  if (hidePassword(target) !== target) return err('A target cannot contain a password. Use an SSH key.');
  const address = target.slice(target.lastIndexOf('@') + 1);
  const parsed = jumpOf(isIPv6(address) ? target.replace(address, `[${address}]`) : target);
  if (parsed === null) return err(`${target} is neither a file nor a host. A host is written as [USER@]HOST[:PORT].`);
  const host = withLogin({ ...parsed, name: '' }, login);
  return ok(parsed.user === '' ? host : { ...host, user: parsed.user });
}

/** Only such a word can be the name of a cluster or of a node. */
export const isPlainName = (target: string): boolean => /^[^@:/]+$/.test(target) && isIP(target) === 0;

/** `pve1.example.org` may be the node `pve1`. */
export const mayBeMember = ({ address }: Pick<HostAddress, 'address'>, member: ClusterMember): boolean =>
  [address, address.split('.')[0]].includes(member.name) || member.addresses.some((own) => own.address === address);

/** The node that a host is. A host that does not answer counts only for a node that is offline: two clusters may both have a `pve1`. */
export function findMember(
  { clusters }: Pick<Snapshot, 'clusters'>,
  host: HostView,
): { cluster: ClusterView; member: ClusterMember } | undefined {
  const all = clusters.flatMap((cluster) => cluster.members.map((member) => ({ cluster, member })));
  const isSilent = host.connection.kind !== 'connected';
  return (
    all.find(({ member }) => member.hostId === host.id) ??
    all.find(({ member }) => isSilent && member.state === 'absent' && mayBeMember(host.host, member))
  );
}

export const findCluster = (snapshot: Pick<Snapshot, 'clusters'>, host: HostView): ClusterView | undefined =>
  snapshot.clusters.find(({ id }) => id === host.clusterId) ?? findMember(snapshot, host)?.cluster;
