/** Connects a command to its targets and to the other nodes of their clusters, within its time limit. */
import type { Action } from '../../agent/core/guard/actions.ts';
import { whyRefused } from '../../agent/core/guard/guard.ts';
import { messageOf, ok } from '../../agent/core/result.ts';
import { until } from '../../agent/os/wait.ts';
import type { BackendApi, ClusterView, HostAddress, HostView, Snapshot } from '../host/api.ts';
import type { Visit } from '../host/fleet/fleet-settings.ts';
import { isSameHost } from '../host/fleet/jump-hosts.ts';
import { readAppSettings, startBackEnd, type BackEnd, type Client, type Settings } from './back-end.ts';
import { adviseOnLogins, answerLogin, hasSettled, hasTerminal, whyNotRead } from './logins.ts';
import type { LoginOptions } from './options.ts';
import { askSavedHosts, isMarkedReadOnly, listHostsOfName, LOOKUP_MS } from './saved-clusters.ts';
import { findCluster, findMember, isPlainName, mayBeMember, parseHost, withLogin } from './targets.ts';

/** The cluster of some targets, or a target whose cluster is unknown. */
export interface Subject {
  readonly targets: readonly string[];
  readonly cluster: ClusterView | null;
  /** A sentence for each thing that could not be read. */
  readonly gaps: readonly string[];
  /** Every online node has answered, and no step has failed. */
  readonly isComplete: boolean;
}

/** Once a cluster is known, a host that hangs may use up only this part of the time. */
const SLOW_HOST_SHARE = 0.4;
const POLL_MS = 25;

export class Session implements Client {
  readonly api: BackendApi;
  readonly #options: LoginOptions;
  #settings: Settings;
  /** Why saved hosts may have been missing when the targets were looked up. */
  #damage: string | null;
  readonly #backEnd: BackEnd;
  /** The ids of the hosts of each target. A target that is itself a host has one, and is in `#hostTargets`. */
  readonly #hostIds = new Map<string, readonly string[]>();
  readonly #hostTargets = new Set<string>();
  /** The plain names that are no saved host or cluster. */
  readonly #guessed = new Set<string>();
  /** Why a node was not added, by its cluster and its name. */
  readonly #leftOut = new Map<string, ReadonlyMap<string, string>>();
  readonly #failures = new Map<string, string>();
  readonly #declined = new Set<string>();
  #mayAsk = hasTerminal();
  #deadlineMs = 0;

  /** Throws for a target that is not valid. */
  constructor(targets: readonly string[], options: LoginOptions, purpose: Visit['purpose'] = 'read') {
    for (const target of targets) this.#hostIds.set(target, []);
    this.#options = options;
    this.#settings = readAppSettings(options.settings, purpose === 'change');
    this.#damage = this.#settings.damage;
    for (const target of targets) if (!isPlainName(target)) this.#findHost(target);
    this.#backEnd = startBackEnd(this.#settings, purpose);
    this.api = this.#backEnd.api;
  }

  get files(): { readonly settings: string; readonly clusterKeys: string } {
    return { settings: this.#settings.directory, clusterKeys: this.#backEnd.clusterKeysFile };
  }

  snapshot(): Snapshot {
    return this.#backEnd.snapshot();
  }

  close(): void {
    this.#backEnd.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  /** A later call tries the missing targets and nodes again, and asks the user for nothing. */
  async connect(): Promise<void> {
    this.#deadlineMs = performance.now() + this.#options.timeout * 1000;
    this.#failures.clear();
    // The user may have restored hosts.json, or dismissed its notice, since the last call.
    const guessed = [...this.#hostIds.keys()].filter((target) => this.#doubt(target) !== null);
    if (guessed.length > 0) this.#settings = readAppSettings(this.#options.settings, false);
    await this.#addTargets(guessed);
    this.#damage = this.#settings.damage;
    await this.#waitForHosts();
    await Promise.all(this.snapshot().clusters.map(({ id }) => this.#attempt(id, () => this.#addOtherNodes(id))));
    await this.#waitForHosts();
    this.#mayAsk = false;
  }

  /** Runs the health check of each cluster, and waits for the diagnosis of its faults. */
  async examine(): Promise<void> {
    const examine = async (id: string): Promise<void> => {
      await this.api.checkUp(id, 'just-connected');
      const isPending = (): boolean =>
        this.snapshot().clusters.some((one) => one.id === id && one.diagnosis?.isPending);
      await until(() => !isPending(), this.#leftMs, 100);
    };
    await Promise.all(this.snapshot().clusters.map(({ id }) => this.#attempt(id, () => examine(id))));
  }

  /** Rejects when the time limit ends first. The work goes on. */
  async inTime<T>(work: Promise<T>): Promise<T> {
    let hasEnded = false;
    void Promise.allSettled([work]).then(() => (hasEnded = true));
    if (await until(() => hasEnded, this.#leftMs, 5)) return work;
    throw new Error(`The nodes have not answered within ${this.#options.timeout} s.`);
  }

  listSubjects(): Subject[] {
    const snapshot = this.snapshot();
    const placed = [...this.#hostIds.keys()].map((target) => {
      const hosts = this.#hostsOf(target, snapshot);
      return { target, hosts, cluster: hosts.flatMap((host) => findCluster(snapshot, host) ?? [])[0] ?? null };
    });
    return [...Map.groupBy(placed, ({ cluster, target }) => cluster ?? target).values()].map((same) => {
      const targets = same.map(({ target }) => target);
      const cluster = same[0]?.cluster ?? null;
      const doubts = targets.flatMap((target) => this.#doubt(target) ?? []);
      if (cluster !== null) {
        const { gaps, isComplete } = this.#findGaps(cluster, snapshot);
        return { targets, cluster, gaps: [...doubts, ...gaps], isComplete: isComplete && doubts.length === 0 };
      }
      const hosts = same.flatMap((own) => own.hosts);
      const gaps = hosts.map((view) => whyNotRead(view) ?? `${view.host.name} is in no cluster.`);
      return { targets, cluster, gaps: [...gaps, ...adviseOnLogins(hosts), ...doubts], isComplete: false };
    });
  }

  /** Throws unless all targets are in one cluster, which answers. With `skipsLost`, one target that answers is enough. */
  requireCluster(skipsLost = false): Subject & { readonly cluster: ClusterView } {
    const all = this.listSubjects();
    const lost = all.filter(({ cluster }) => cluster === null || cluster.reportedBy === null);
    const subjects = all.filter((subject) => !lost.includes(subject));
    const [first] = subjects;
    if ((lost.length > 0 && !skipsLost) || !first?.cluster) {
      // The advice that several targets share stays behind the last of them.
      const gaps = lost
        .flatMap((subject) => subject.gaps)
        .filter((gap, index, list) => list.lastIndexOf(gap) === index);
      throw new Error(`The cluster cannot be read. ${gaps.join(' ')}`);
    }
    if (subjects.length > 1) throw new Error('The targets are in different clusters.');
    return { ...first, cluster: first.cluster };
  }

  /** The name of the node that a target is, unless the target is only a name. */
  findNodeName(target: string): string | undefined {
    const snapshot = this.snapshot();
    const [host] = this.#hostTargets.has(target) ? this.#hostsOf(target, snapshot) : [];
    return host && findMember(snapshot, host)?.member.name;
  }

  /** Asks the guard before a change. The back end asks too, but knows the read-only mode only if it was given the saved addresses. */
  async whyRefused(action: Action, cluster: ClusterView): Promise<string | null> {
    const marks = { [cluster.id]: { readOnly: await isMarkedReadOnly(this, this.#settings, cluster) } };
    const { code, message = null } = whyRefused({ ...this.snapshot(), marks }, { action, id: cluster.id }) ?? {};
    return code === 'read-only-mode' ? `${message} Choose "Allow changes" on its page in the app.` : message;
  }

  get #leftMs(): number {
    return this.#deadlineMs - performance.now();
  }

  /** The name of a saved host or cluster that is lost would be looked up in the DNS, and may lead to another, healthy cluster. */
  #doubt(target: string): string | null {
    if (this.#damage === null || !this.#guessed.has(target)) return null;
    return `${target} may be the name of a saved host or cluster. ${this.#damage}`;
  }

  #hostsOf(target: string, { hosts }: Snapshot): HostView[] {
    return hosts.filter(({ id }) => this.#hostIds.get(target)?.includes(id));
  }

  #findSaved(target: string): HostAddress | undefined {
    const same = this.#settings.saved.hosts.filter(({ host }) => host.name === target || host.address === target);
    const routes = new Set(same.map(({ host }) => [host.address, host.port, host.jump].join()));
    if (routes.size > 1) throw new Error(`${routes.size} saved hosts match ${target}. Enter USER@HOST:PORT.`);
    return same[0] && withLogin(same[0].host, this.#options);
  }

  #findHost(target: string): HostAddress {
    const saved = this.#findSaved(target);
    const found = saved === undefined ? parseHost(target, this.#options) : ok(saved);
    if (!found.ok) throw new Error(found.error);
    return found.value;
  }

  /** Looks up the targets that have no cluster yet, and those of `again`. */
  async #addTargets(again: readonly string[]): Promise<void> {
    const { hosts: saved } = this.#settings.saved;
    const missing = this.listSubjects().flatMap(({ cluster, targets }) =>
      targets.filter((target) => cluster === null || again.includes(target)),
    );
    const aliases = saved.length === 0 ? [] : (await this.api.configuredHosts()).map(({ address }) => address);
    const names = missing.filter((name) => isPlainName(name) && !this.#findSaved(name) && !aliases.includes(name));
    const logins = saved.map(({ host, id }) => ({ id, host: withLogin(host, this.#options) }));
    const known =
      names.length > 0 && saved.length > 0
        ? await askSavedHosts(this.#settings, logins, Math.min(LOOKUP_MS, this.#leftMs / 2))
        : null;
    for (const target of missing) {
      const ofName = known !== null && names.includes(target) ? await listHostsOfName(known, target) : [];
      this.#hostTargets[ofName.length === 0 ? 'add' : 'delete'](target);
      const ids: string[] = [];
      for (const host of ofName.length > 0 ? ofName : [this.#findHost(target)]) ids.push(await this.#addHost(host));
      this.#hostIds.set(target, ids);
      this.#guessed[isPlainName(target) && ofName.length === 0 && !this.#findSaved(target) ? 'add' : 'delete'](target);
    }
  }

  async #addHost(host: HostAddress): Promise<string> {
    const same = this.snapshot().hosts.find((view) => isSameHost(view.host, host));
    return (same ?? (await this.api.addHost(host))).id;
  }

  async #waitForHosts(): Promise<void> {
    const slowHostMs = SLOW_HOST_SHARE * this.#options.timeout * 1000;
    let sinceMs = performance.now();
    const isDone = async (): Promise<boolean> => {
      const { clusters, hosts } = this.snapshot();
      const askedMs = performance.now();
      for (const view of hosts.filter(({ id }) => !this.#declined.has(id))) {
        if (view.connection.kind !== 'unknown-key' && view.connection.kind !== 'needs-credentials') continue;
        if (!(await answerLogin(this.api, view, this.#options.hostKey ?? [], this.#mayAsk)))
          this.#declined.add(view.id);
        // The user's time does not count.
        sinceMs = performance.now();
        this.#deadlineMs += sinceMs - askedMs;
        return false;
      }
      return hosts.every(hasSettled) || this.#leftMs <= 0 || (clusters.length > 0 && askedMs - sinceMs > slowHostMs);
    };
    await until(isDone, Infinity, POLL_MS);
  }

  /** A key that the cluster does not know is left to the user's known_hosts, like that of any host. */
  async #addOtherNodes(clusterId: string): Promise<void> {
    const { members = [], reportedBy = null } = this.snapshot().clusters.find(({ id }) => id === clusterId) ?? {};
    if (reportedBy === null || members.every(({ hostId }) => hostId !== null)) return;
    const { nodes } = await this.api.offerOtherNodes(clusterId);
    const reasons = new Map<string, string>();
    for (const { key, name } of nodes) {
      if (key.kind === 'unreachable') reasons.set(name, `${name}: ${key.reason}`);
      if (key.kind === 'differs')
        reasons.set(name, `The host key of ${name} differs from the one recorded in its cluster (${key.source}).`);
    }
    this.#leftOut.set(clusterId, reasons);
    const nodeIds = nodes.flatMap(({ name, nodeId }) => (reasons.has(name) ? [] : nodeId));
    await this.api.addOtherNodes(clusterId, nodeIds);
  }

  async #attempt(clusterId: string, work: () => Promise<void>): Promise<void> {
    await this.inTime(work()).catch((error: unknown) => this.#failures.set(clusterId, messageOf(error)));
  }

  #findGaps(cluster: ClusterView, snapshot: Snapshot): Pick<Subject, 'gaps' | 'isComplete'> {
    const unread = cluster.members.flatMap((member) => {
      const host =
        snapshot.hosts.find(({ id }) => id === member.hostId) ??
        snapshot.hosts.find((view) => whyNotRead(view) !== null && mayBeMember(view.host, member));
      const leftOut = this.#leftOut.get(cluster.id)?.get(member.name) ?? `${member.name} is not connected.`;
      const reason = host === undefined ? leftOut : whyNotRead(host);
      return reason === null ? [] : { reason, host, isOnline: member.state !== 'absent' };
    });
    const failure = this.#failures.get(cluster.id);
    // The login to a node that was found under another address than its Corosync address matches no member.
    const ofTargets = [...this.#hostIds.values()].flat();
    const unmatched = snapshot.hosts.filter((view) => !ofTargets.includes(view.id) && !findCluster(snapshot, view));
    const ofUnmatched = unread.length === 0 ? [] : unmatched.flatMap((view) => whyNotRead(view) ?? []);
    const advice =
      unread.length === 0 ? [] : adviseOnLogins([...unread.flatMap(({ host }) => host ?? []), ...unmatched]);
    return {
      gaps: [
        ...new Set([...unread.map(({ reason }) => reason), ...ofUnmatched, ...advice, ...(failure ? [failure] : [])]),
      ],
      isComplete: failure === undefined && !unread.some(({ isOnline }) => isOnline),
    };
  }
}
