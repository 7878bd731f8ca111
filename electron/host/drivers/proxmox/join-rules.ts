/**
 * Checks the rules that Proxmox VE applies before its cluster gets a node: `assert_joinable` in PVE/Cluster/Setup.pm, `addnode`
 * in PVE/API2/ClusterConfig.pm, `verify_conf` in PVE/Corosync.pm, and pvecm(1). Pure.
 */
import { model, parse } from '../../../../agent/core/conf/index.ts';
import { proxmoxName } from '../../../../agent/core/conf/named-node.ts';
import { twoQuorumsOf } from '../../../../agent/core/conf/two-quorums.ts';
import type { Check } from '../../api.ts';
import { failIf, passOrFail } from './checks.ts';
import { checkGuests, type HostGuests } from './join-stale-guests.ts';
import type { HostState } from './pve-contents.ts';

export interface JoiningHost extends Pick<HostState, 'hasAuthkey' | 'isMounted' | 'paths'> {
  readonly name: string;
  /** Null where it has no Proxmox VE. */
  readonly version: string | null;
  readonly runsCorosync: boolean;
  readonly guests: HostGuests;
}

export function checkJoiningHost(conf: string, host: JoiningHost): Check[] {
  const { hasAuthkey, isMounted, name, paths, runsCorosync, version } = host;
  const title = 'It is a Proxmox VE host';
  if (version === null) return failIf('proxmox', title, `Proxmox VE is not installed on ${name}. Install it first.`);
  if (!isMounted)
    return failIf(
      'proxmox',
      title,
      `/etc/pve is not mounted on ${name}, so its guests and settings are unknown. Run on that host: systemctl start pve-cluster`,
    );
  return [
    passOrFail('proxmox', title, null, `Proxmox VE ${version}.`),
    checkGuests(name, host.guests),
    // Over SSH, pvecm calls addnode with --force: the new host would then take the place of a node with the same name.
    ...failIf(
      'name',
      'No cluster node has the same name',
      model(parse(conf)).nodelist.map(proxmoxName).includes(name)
        ? `The cluster already has a node named ${name}, which this host would replace. Remove that node first, or reinstall this host with another name.`
        : null,
    ),
    // pmxcfs connects to a cluster only with this file in its database, and then the database with more writes wins.
    ...failIf(
      'database',
      'Its pmxcfs database does not belong to a cluster',
      paths.includes('corosync.conf')
        ? `${name} has /etc/pve/corosync.conf, so its database could replace the cluster's database. Reinstall the host, or separate it as pvecm(1) describes.`
        : null,
    ),
    ...failIf(
      'key',
      'It has no authkey from another cluster',
      hasAuthkey
        ? `${name} has /etc/corosync/authkey from a former cluster or an unfinished join, so pvecm would refuse the join. If the host is not in a cluster, remove that file.`
        : null,
    ),
    ...failIf(
      'running',
      'Corosync is not running on the host yet',
      runsCorosync
        ? `Corosync is running on ${name}, so pvecm would refuse the join. Stop it there: systemctl stop corosync.`
        : null,
    ),
  ];
}

/** If the file has interface sections, each link needs one, and each node an address on it. */
export function whyLinksRefused(conf: string): string | null {
  const { nodelist, totem } = model(parse(conf));
  const sections = totem.interfaces.map(({ givenLinkNumber, ringNumber }) => givenLinkNumber ?? ringNumber);
  const links = new Set([
    ...sections.filter((link) => link !== null),
    ...nodelist.flatMap(({ addresses }) => addresses.map(({ link }) => link)),
  ]);
  for (const link of [...links].sort((a, b) => a - b)) {
    const lacking = nodelist.find(({ addresses }) => !addresses.some((one) => one.link === link));
    if (lacking !== undefined)
      return `${lacking.name ?? `node ${lacking.nodeId ?? 0}`} has no address on link ${link} in corosync.conf, so pvecm would refuse to add a node. Correct it under Configuration.`;
    if (sections.length > 0 && !sections.includes(link))
      return `corosync.conf has no interface section for link ${link}, so pvecm would refuse to add a node. Correct it under Configuration.`;
  }
  return null;
}

/** `after`: the file with the new node. pvecm changes nothing in its section quorum (addnode in PVE/API2/ClusterConfig.pm). */
export function checkVotes(after: string): Check[] {
  const fault = twoQuorumsOf(model(parse(after)), 'corosync3');
  if (fault === null) return [];
  const detail = `pvecm would leave ${fault.key} unchanged, and ${fault.clause}. Remove ${fault.key} from corosync.conf first.`;
  return [{ id: 'two-quorums', title: 'Split brain is not possible', state: 'fail', detail }];
}
