/** Decides who is a member of a cluster of Proxmox VE, which other names it still has, and whether a host is a former node. Pure. */
import { model, parse } from '../../../../agent/core/conf/index.ts';
import { proxmoxName } from '../../../../agent/core/conf/named-node.ts';
import { readSections } from '../../../../agent/core/guests/conf/sections.ts';
import { valueOf, type Observation } from '../../../../agent/core/health/observation/observation.ts';

/** A node's folder has the name of its host without the domain (nodename in PVE/INotify.pm). */
export const withoutDomain = (host: string): string => host.split('.')[0] ?? '';

export interface ProxmoxMember {
  readonly nodeId: number | null;
  /** The name of its folder where that is known, and otherwise that of its entry. */
  readonly name: string;
  /** No former node has any of these. */
  readonly names: readonly string[];
  /** corosync.conf gives only its address, and the app has not reached it. So its folder below /etc/pve/nodes is unknown. */
  readonly isUnplaced: boolean;
}

/** `hostnames`: of the members that answer, by their ids. */
export const proxmoxMembers = (
  conf: string,
  folders: readonly string[],
  hostnames: ReadonlyMap<number | null, string>,
): ProxmoxMember[] =>
  model(parse(conf)).nodelist.map((entry) => {
    const listed = proxmoxName(entry) ?? String(entry.nodeId);
    const host = hostnames.get(entry.nodeId);
    const isAddress = /^[\d.]+$|:/.test(listed);
    const names = [...(host === undefined ? [] : [withoutDomain(host)]), isAddress ? listed : withoutDomain(listed)];
    const isUnplaced = entry.name === null && host === undefined && !names.some((one) => folders.includes(one));
    return { nodeId: entry.nodeId, name: names[0] ?? listed, names: [...names, listed], isUnplaced };
  });

/** An entry of HA may have a priority: `pve1:2`. */
export const nameIn = (entry: string): string => entry.split(':')[0] ?? '';

export const entriesOf = (list = ''): string[] => list.split(/[\s,;]+/).filter((entry) => entry !== '');

export const cronNodes = (text: string): string[] =>
  text.split('\n').flatMap((line) => /^[^#]*--node (\S+)/.exec(line)?.[1] ?? []);

const NODE_OPTIONS = {
  'ha/groups.cfg': 'nodes',
  'ha/rules.cfg': 'nodes',
  'storage.cfg': 'nodes',
  'jobs.cfg': 'node',
  'replication.cfg': 'target',
};

/** The nodes that lists and jobs name. Those outlive a node's folder. */
export const nodesNamedIn = (files: ReadonlyMap<string, string>): string[] =>
  [
    ...Object.entries(NODE_OPTIONS).flatMap(([path, option]) =>
      readSections(files.get(path) ?? '').sections.flatMap(({ options }) => entriesOf(options.get(option)).map(nameIn)),
    ),
    ...cronNodes(files.get('vzdump.cron') ?? ''),
  ].filter((name) => /^[a-z0-9][a-z0-9-]*$/i.test(name));

/** Every public key in base64 begins with the length of its type's name (RFC 4253, 6.6). */
export const keysIn = (text: string): string[] => text.match(/(?<=\s)AAAA[\w+/=]{20,}/g) ?? [];

/** The host keys that the cluster has for this name. `ownFile`: ssh_known_hosts in the node's folder. */
export const hostKeysOf = (name: string, knownHosts: string, ownFile: string): string[] =>
  keysIn(
    [
      ...knownHosts.split('\n').filter((line) => line.split(/\s/)[0]?.split(',').includes(name.toLowerCase())),
      ownFile,
    ].join('\n'),
  );

/** Whether a host still has a corosync.conf of this cluster; null when it has not told. */
export function hasConfOf(
  cluster: string,
  { diskConf, sharedConf }: Pick<Observation, 'diskConf' | 'sharedConf'>,
): boolean | null {
  const ours = model(parse(cluster));
  const names = ours.nodelist.map(proxmoxName);
  const addresses = ours.nodelist.flatMap((node) => node.addresses.map(({ address }) => address));
  const isOurs = (text: string | null): boolean => {
    const { nodelist, totem } = model(parse(text ?? ''));
    const hasMember = nodelist.some(
      (node) => names.includes(proxmoxName(node)) || node.addresses.some(({ address }) => addresses.includes(address)),
    );
    return hasMember && totem.clusterName === ours.totem.clusterName;
  };
  if (isOurs(valueOf(diskConf)) || isOurs(valueOf(sharedConf))) return true;
  return diskConf.state === 'unreadable' || sharedConf.state === 'unreadable' ? null : false;
}
