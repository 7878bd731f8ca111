/** The latest snapshot from the back end, and the cluster that the screens show. */
import { defineStore } from 'pinia';
import { computed, ref, shallowRef, watch } from 'vue';
import type {
  ClusterMark,
  ClusterView,
  HostView,
  OperationView,
  ShownReport,
  Snapshot,
} from '../../../electron/host/api.ts';
import { captureOf, demoRunOf, isTemporary } from '../routing/address.ts';
import { goTo, route } from '../routing/route.ts';

const CHOSEN = 'ringmaster.cluster';

export const UNMARKED: ClusterMark = { colour: null, readOnly: false };

export const useFleet = defineStore('fleet', () => {
  const snapshot = shallowRef<Snapshot | null>(null);
  const chosen = ref<string | null>(localStorage.getItem(CHOSEN));

  const hosts = computed<readonly HostView[]>(() => snapshot.value?.hosts ?? []);
  const captures = computed(() => snapshot.value?.captures ?? []);
  /** With the hosts of the captures, which are not in the list of hosts. */
  const allHosts = computed(() => [...hosts.value, ...captures.value.flatMap((open) => open.hosts)]);
  const clusters = computed(() => [...liveClusters.value, ...captures.value.flatMap((open) => open.clusters)]);
  /** The lab's cluster has no quorum now and then while its nodes join, so it is shown when it is complete. */
  const liveClusters = computed<readonly ClusterView[]>(() => {
    const { clusters: all = [], lab: started = null } = snapshot.value ?? {};
    if (started?.starting !== true) return all;
    return all.filter((one) => !one.members.some(({ hostId }) => host(hostId)?.lab === true));
  });
  const operations = computed<readonly OperationView[]>(() => snapshot.value?.operations ?? []);
  const lab = computed(() => snapshot.value?.lab ?? null);
  const startingDemo = computed(() =>
    lab.value?.starting === true && lab.value.demo?.failure === null ? lab.value.demo : null,
  );
  /** The app cannot log in there, but a cluster has a node at its address. */
  const isUnreadMember = ({ connection, id, report }: HostView): boolean =>
    report === null &&
    connection.kind !== 'connected' &&
    clusters.value.some(({ members }) => members.some(({ hostId }) => hostId === id));
  /** Simulated hosts are offered to a simulated cluster only, and real ones to a real one. */
  const freeHosts = computed(() =>
    hosts.value
      .filter((host) => (host.clusterId === null || host.leftCluster) && !(host.lab && lab.value?.starting === true))
      .filter((host) => host.listedIn === undefined && capture.value === null && !isUnreadMember(host))
      .filter((host) => cluster.value === null || host.simulated === cluster.value.simulated),
  );

  const named = computed(() => clusters.value.find(({ id }) => id === route.value.cluster) ?? null);
  /** The cluster of the address, else the one shown last, else the first. */
  const cluster = computed<ClusterView | null>(
    () => named.value ?? clusters.value.find(({ id }) => id === chosen.value) ?? clusters.value[0] ?? null,
  );
  /** The capture that the shown cluster belongs to. */
  const capture = computed(() => captures.value.find(({ id }) => id === captureOf(cluster.value?.id ?? '')) ?? null);
  /** The cluster of the address, if no host here belongs to it; another one is shown. */
  const missing = computed(() => {
    const { cluster: id } = route.value;
    const connecting = hosts.value.some(({ connection }) => connection.kind === 'connecting');
    return id === null || named.value !== null || cluster.value === null || connecting ? null : id;
  });

  /** Clusters that were here since the page was opened. */
  const seen = new Set<string>();
  watch([clusters, route], () => {
    const { cluster: id } = route.value;
    if (id !== null && named.value !== null) remember(id);
    else if (cluster.value !== null && (id === null || seen.has(id) || isOfEndedDemo(id))) {
      // Every address names its cluster, so that it can be copied. One that was dissolved or renamed is not missing.
      goTo({ ...route.value, cluster: cluster.value.id }, true);
    }
  });

  function isOfEndedDemo(id: string): boolean {
    return ![null, lab.value?.demo?.run].includes(demoRunOf(id));
  }

  function remember(id: string): void {
    seen.add(id);
    if (chosen.value === id) return;
    chosen.value = id;
    if (!isTemporary(id)) localStorage.setItem(CHOSEN, id);
  }

  /** How this app treats the chosen cluster. */
  const mark = computed(() => snapshot.value?.marks[cluster.value?.id ?? ''] ?? UNMARKED);

  /** Hosts that cannot connect without the user: a host key to verify, a password to enter, a refused login. */
  const waiting = computed(() => hosts.value.filter(needsUser));

  function choose(id: string): void {
    const { rest, screen } = route.value;
    // Every cluster has the same views of the timeline.
    goTo({ screen, rest: screen === 'timeline' && rest !== 'files' ? rest : '', cluster: id });
  }

  function host(id: string | null): HostView | null {
    return allHosts.value.find((one) => one.id === id) ?? null;
  }

  /** Returns a node's present report; null while it cannot be reached. */
  function reportOf(hostId: string | null): ShownReport | null {
    const found = host(hostId);
    return found?.connection.kind === 'connected' ? found.report : null;
  }

  function operation(id: string): OperationView | null {
    return operations.value.find((one) => one.id === id) ?? null;
  }

  /** The running operation that changes this host. */
  function operationOn(hostId: string): OperationView | null {
    return operations.value.findLast((one) => one.state === 'running' && one.hostIds.includes(hostId)) ?? null;
  }

  function take(fresh: Snapshot): void {
    snapshot.value = fresh;
  }

  return {
    snapshot,
    hosts,
    allHosts,
    clusters,
    liveClusters,
    capture,
    operations,
    lab,
    startingDemo,
    freeHosts,
    cluster,
    missing,
    mark,
    waiting,
    choose,
    host,
    reportOf,
    operation,
    operationOn,
    take,
  };
});

/** Does the host need the user before it can connect? */
export function needsUser({ connection }: HostView): boolean {
  if (connection.kind === 'connecting') return connection.hardwareKey !== undefined;
  return !['connected', 'unreachable'].includes(connection.kind);
}

type TreeListener = (clusterId: string, path: string) => void;

const treeListeners = new Set<TreeListener>();

/** Calls `listener` for every changed path in /etc/pve of any cluster. Returns the function to unsubscribe. */
export function onTreeChanged(listener: TreeListener): () => void {
  treeListeners.add(listener);
  return () => treeListeners.delete(listener);
}

export function tellTreeChanged(clusterId: string, path: string): void {
  for (const listener of treeListeners) listener(clusterId, path);
}
