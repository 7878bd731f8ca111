/** The command "pvecm create", and the check of its host. The build has checked the name and the links. Pure. */
import type { CreateRequest } from '../../../../agent/rpc/api.ts';
import { quoteAll } from '../../../../agent/core/shell-word.ts';
import type { Check } from '../../api.ts';
import { passOrFail } from './checks.ts';

export interface CreationFacts {
  readonly name: string;
  /** Of Proxmox VE. */
  readonly version: string | null;
  readonly isMounted: boolean;
  /** /etc/pve/corosync.conf exists, or the local file describes a cluster. */
  readonly isInCluster: boolean;
}

export const formatCreateCommand = ({
  clusterName,
  links,
  nodeId,
}: Pick<CreateRequest, 'clusterName' | 'links' | 'nodeId'>): string =>
  quoteAll([
    'pvecm',
    'create',
    clusterName,
    ...links.flatMap(({ address, link, priority }) => [
      `--link${link}`,
      priority === null ? address : `${address},priority=${priority}`,
    ]),
    ...(nodeId === null ? [] : ['--nodeid', String(nodeId)]),
  ]);

function whyNotHost({ isInCluster, isMounted, name, version }: CreationFacts): string | null {
  if (Number.parseInt(version ?? '6', 10) < 6)
    return `${name} runs Proxmox VE ${version} with Corosync 2, which this app cannot configure. Run "pvecm create" there, or upgrade the host.`;
  if (!isMounted) return `/etc/pve is not mounted on ${name}. Run "systemctl start pve-cluster" there.`;
  return isInCluster ? `${name} already has a corosync.conf. Separate the host from its cluster first.` : null;
}

export const checkFirstNode = (facts: CreationFacts): Check =>
  passOrFail(
    'host',
    'Standalone host',
    whyNotHost(facts),
    `${facts.name} is not in a cluster. Its guests and settings are kept.`,
  );
