/** Lists the hosts that the storages, mounts, resources, fence devices and the QDevice of a node name. Pure. */
import { isPlainIpv4 } from '../../conf/address.ts';
import { parseHostsFile } from '../../conf/hosts-file.ts';
import { deviceOf } from '../../conf/index.ts';
import { storageKindOf } from '../../conf/storage-kinds.ts';
import { storageServers } from '../../firewall/rules/service-flows.ts';
import type { Storage } from '../../guests/conf/storage-conf.ts';
import type { NodeNetwork } from './node-network.ts';
import type { KnownCluster, KnownNode } from './plan-moves.ts';
import type { Parameter, Resource } from '../../pacemaker/resource-parameters.ts';

export interface Server {
  readonly kind: 'storage' | 'resource' | 'fence' | 'qdevice';
  /** What uses it, such as `the storage nas`. */
  readonly user: string;
  /** The ID of that storage, resource or fence device. */
  readonly id: string | null;
  /** An address or a name, as it is written. */
  readonly host: string;
  /** A TCP port on which a connection test is harmless. */
  readonly port: number | null;
  readonly isDisabled: boolean;
}

const HOST_NAME = /^(?=.*[a-z])\w[\w.-]*$/i;
const HOST_KEY = /(^|[_-])(ip|ipaddr|addr|address|host|hostname|host_list|server\d?|portals?|gateway|controller)$/i;
/** These have the names of cluster nodes or free text, which no program resolves. */
const NODE_KEY = /^(pcmk_.*|nodes?|node_?(list|name)|hostlist|plug|port|comment|description)$/;
/** The host of a URL or an SMB share, or that in front of an exported directory. */
const HOST_IN_PATH = /\/\/(?:[^/@\s]*@)?([\w.-]+)|(?:^|[\s,@])([\w.-]+):\/(?!\/)/g;

const listAddresses = (text: string): string[] => text.match(/\d+(?:\.\d+)+/g)?.filter(isPlainIpv4) ?? [];

/** No list of agents and plugins is complete, so any word counts that is an address or a name in `knownNames`. */
function listHosts(parameters: readonly Parameter[], knownNames: ReadonlySet<string>): string[] {
  const hosts = parameters.flatMap(([key, value]) => {
    if (/^(comment|description)$/.test(key)) return [];
    const words = NODE_KEY.test(key) ? [] : value.split(/[\s,;=]+/).map((word) => word.replaceAll(/^.*@|:\d+$/g, ''));
    const names = [
      ...words.filter((word) => HOST_KEY.test(key) || knownNames.has(word.toLowerCase())),
      ...[...value.matchAll(HOST_IN_PATH)].map(([, inUrl, inFront]) => inUrl ?? inFront ?? ''),
    ];
    return [...listAddresses(value), ...names.filter((name) => HOST_NAME.test(name))];
  });
  return [...new Set(hosts)];
}

export const isUsedOn = ({ isDisabled, nodes }: Storage, name: string): boolean =>
  !isDisabled && (nodes.length === 0 || nodes.includes(name));

function listStorageServers(storage: Storage, node: string, knownNames: ReadonlySet<string>): Server[] {
  const { id, isDisabled, nodes, options } = storage;
  if (nodes.length > 0 && !nodes.includes(node)) return [];
  const known = storageServers(storage).filter(({ host }) => isPlainIpv4(host) || HOST_NAME.test(host));
  // The known types have names of pools and volume groups in their other options.
  const others = listHosts([...options], storageKindOf(storage.type) === null ? knownNames : new Set());
  return [...new Set([...known.map(({ host }) => host), ...others])].map((host) => {
    const flow = known.find((server) => server.host === host);
    const port = flow?.protocol === 'tcp' && flow.isUnsure !== true ? flow.port : null;
    return { kind: 'storage', user: `the storage ${id}`, id, host, port, isDisabled };
  });
}

/** By the type of a file system, or by the resource agent that logs in to a target. */
const PORTS: Readonly<Record<string, number>> = { nfs: 2049, nfs4: 2049, cifs: 445, smb3: 445, iscsi: 3260 };

function listMountServers({ name, network: { mounts, storages } }: KnownNode): Server[] {
  return mounts.flatMap(({ address, source, target, type }) => {
    const owner = storages.find(({ id, options }) => target === (options.get('path') ?? `/mnt/pve/${id}`));
    if (owner !== undefined && isUsedOn(owner, name) && storageServers(owner).length > 0) return [];
    const written = /^(?:\w+:(?=\/\/))?(?:\/\/)?(?:[^/]*[@#])?([\w.-]+)/.exec(source)?.[1];
    const hosts = address === null ? [written ?? [], listAddresses(source)].flat() : listAddresses(address);
    const about = { kind: 'storage', user: `the mount ${target}`, id: null, isDisabled: false } as const;
    return [...new Set(hosts)].map((host) => ({ ...about, host, port: PORTS[type] ?? null }));
  });
}

// eslint-disable-next-line local/no-storage-kind -- These are resource agents.
const STORAGE_AGENTS = new Set(['Filesystem', 'iscsi']);

function listResourceServers(resource: Resource, knownNames: ReadonlySet<string>): Server[] {
  const { floating, id, isDisabled, isFenceDevice, parameters, type } = resource;
  const isStorage = STORAGE_AGENTS.has(type);
  const kind = isFenceDevice ? 'fence' : isStorage ? 'storage' : 'resource';
  const port = isStorage ? (PORTS[new Map(parameters).get('fstype') ?? type] ?? null) : null;
  const user = `the ${isFenceDevice ? 'fence device' : 'resource'} ${id}`;
  return listHosts(parameters, floating === null ? knownNames : new Set())
    .filter((host) => floating === null || !isPlainIpv4(host))
    .map((host) => ({ kind, user, id, host, port, isDisabled }));
}

/** Leaves out the floating addresses, which have rules of their own. */
export function listServers({ conf, nodes }: Pick<KnownCluster, 'conf' | 'nodes'>, node: KnownNode): Server[] {
  const { hosts, resources, storages } = node.network;
  const listed = parseHostsFile(hosts?.text ?? '').flatMap(({ names }) => names);
  const knownNames = new Set([...listed, ...nodes.map(({ name }) => name)].map((name) => name.toLowerCase()));
  const { host = null, port = null } = deviceOf(conf) ?? {};
  const qnetd = { kind: 'qdevice', user: 'the QDevice', id: null, port, isDisabled: false } as const;
  return [
    ...storages.flatMap((storage) => listStorageServers(storage, node.name, knownNames)),
    ...listMountServers(node),
    ...resources.flatMap((resource) => listResourceServers(resource, knownNames)),
    ...(host === null || host.includes(':') ? [] : [{ ...qnetd, host }]),
  ];
}

/** Empty for a name that does not resolve or was not looked up. */
export const resolveServer = ({ lookups }: NodeNetwork, { host }: Server): readonly string[] =>
  isPlainIpv4(host) ? [host] : (lookups.get(host) ?? []);
