/** Drafts the corosync.conf of a new cluster from the real networks of its hosts. */
import { err, type Result } from '../../result.ts';
import { generateConf, type ConfTarget } from '../new-file.ts';
import { listFirstAddresses, listSharedNetworks, type BuildHost, type SharedNetwork } from './hosts.ts';

interface Draft {
  readonly name: string;
  readonly target: ConfTarget;
  /** 32 hexadecimal digits, for the `cluster_uuid` of a Pacemaker cluster. */
  readonly uuid: string;
}

/** A dedicated network, and the management network as its backup. One host does not show which networks later ones will have. */
function chooseNetworks(hosts: readonly BuildHost[]): SharedNetwork[] {
  const shared = hosts.length > 1 ? listSharedNetworks(hosts) : [];
  if (shared.length === 0) return [listFirstAddresses(hosts)];
  return shared.filter((_, index) => index === 0 || index === shared.length - 1);
}

export function draftFromHosts(hosts: readonly BuildHost[], { name, target, uuid }: Draft): Result<string, string> {
  const lacking = hosts.find(({ addresses }) => addresses.length === 0);
  if (lacking !== undefined) return err(`${lacking.name} has no permanent IP address. Configure one there first.`);
  const networks = chooseNetworks(hosts);
  const nodes = hosts.map((host, index) => ({
    name: host.name,
    addresses: networks.map((network) => network[index]?.address ?? ''),
  }));
  const made = generateConf({ name, target, subnets: networks.map(() => ''), nodes }, uuid);
  return made.ok ? made : err([...new Set(made.error.values())].join(' '));
}
