/** The settings have hosts but no clusters, so a saved cluster is found as the app finds it: by asking the saved hosts. */
import { lookup } from 'node:dns/promises';
import { until } from '../../agent/os/wait.ts';
import type { ClusterView, HostAddress, Snapshot } from '../host/api.ts';
import type { Saved } from '../host/settings.ts';
import { startBackEnd, type Client, type Settings } from './back-end.ts';
import { hasSettled } from './logins.ts';
import { findCluster, mayBeMember } from './targets.ts';

/** A login ends after ten seconds without an answer. */
export const LOOKUP_MS = 15_000;

/** Uses a back end of its own, so that other clusters stay out of the command's result. It asks the user for nothing. */
export async function askSavedHosts(settings: Settings, hosts: Saved['hosts'], withinMs: number): Promise<Snapshot> {
  const backEnd = startBackEnd(settings, 'read');
  try {
    await Promise.allSettled(hosts.map(({ host }) => backEnd.api.addHost(host)));
    await until(() => backEnd.snapshot().hosts.every(hasSettled), withinMs, 50);
    return backEnd.snapshot();
  } finally {
    backEnd.close();
  }
}

/** A name that resolves means that machine, although a node of a saved cluster may have the same one. */
async function listClustersOfNode({ clusters }: Snapshot, name: string): Promise<ClusterView[]> {
  const found = clusters.filter(({ members }) => members.some((member) => member.name === name));
  return found.length > 0 && (await lookup(name).catch(() => null)) === null ? found : [];
}

/** The saved hosts of the cluster that has this name, or a node of this name. Rejects when there are several such clusters. */
export async function listHostsOfName(saved: Snapshot, name: string): Promise<HostAddress[]> {
  const named = saved.clusters.filter((cluster) => cluster.name === name);
  const found = named.length > 0 ? named : await listClustersOfNode(saved, name);
  if (found.length > 1) throw new Error(`${found.length} saved clusters match ${name}. Enter the address of a node.`);
  return saved.hosts
    .filter((view) => found.length === 1 && findCluster(saved, view) === found[0])
    .map(({ host, typedName = '' }) => ({ ...host, name: typedName }));
}

const isSameCluster = (one: ClusterView, other: ClusterView): boolean =>
  one.name === other.name &&
  one.members.some(({ addresses }) => addresses.some((own) => other.members.some((node) => mayBeMember(own, node))));

/** The back end knows the mode only by the saved addresses, and the command may have reached the cluster by others. */
export async function isMarkedReadOnly(client: Client, settings: Settings, cluster: ClusterView): Promise<boolean> {
  const { hosts, marks } = client.snapshot();
  if (marks[cluster.id]?.readOnly === true) return true;
  const ids = settings.saved.marks.flatMap((mark) => (mark.readOnly ? mark.hosts : []));
  const marked = settings.saved.hosts.filter(({ id }) => ids.includes(id));
  if (marked.length === 0) return false;
  const [saved, machines] = await Promise.all([
    askSavedHosts(settings, marked, LOOKUP_MS),
    client.api.machines(cluster.id, []),
  ]);
  const addresses = [
    ...hosts.map(({ host }) => host.address),
    ...machines.flatMap((machine) => machine.addresses.map(({ address }) => address)),
  ];
  // A host whose password is in the keychain cannot be asked. Its address decides then.
  const mayBeNode = (host: HostAddress): boolean =>
    addresses.includes(host.address) || cluster.members.some((member) => mayBeMember(host, member));
  return (
    saved.clusters.some((known) => isSameCluster(known, cluster)) ||
    saved.hosts.some((view) => findCluster(saved, view) === undefined && mayBeNode(view.host))
  );
}
