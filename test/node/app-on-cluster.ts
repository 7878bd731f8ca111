/** The app, connected to a cluster that runs Corosync and not our agent. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { HostApp } from '../../electron/host/app.ts';
import type { ConfPlan, ClusterView, OperationView } from '../../electron/host/api.ts';
import type { CorosyncHosts } from './corosync-hosts.ts';
import { until } from './lab-nodes.ts';

export const LOCAL_CONF = 'etc/corosync/corosync.conf';

/** The hosts may be namespaces or containers. */
type Hosts = Pick<CorosyncHosts, 'path' | 'remove'> & {
  /** `bundle`: the agent that the app installs. */
  readonly paths: { readonly knownHosts: string; readonly bundle?: string | undefined };
};

export class AppOnCluster {
  app: HostApp;
  readonly #settings = mkdtempSync(join(tmpdir(), 'ringmaster-app-'));
  readonly #hosts: Hosts;
  readonly #clusterName: string;

  readonly #App: typeof HostApp;

  /** `App`: the class of an earlier release, in place of the present one. */
  constructor(hosts: Hosts, clusterName: string, App = HostApp) {
    this.#App = App;
    this.#hosts = hosts;
    this.#clusterName = clusterName;
    this.app = this.#open();
  }

  #open(): HostApp {
    return new this.#App({
      settingsDirectory: this.#settings,
      knownHostsFile: this.#hosts.paths.knownHosts,
      lab: null,
      bundleDirectory: this.#hosts.paths.bundle ?? join(this.#settings, 'no-bundle'),
      shell: 'browser',
    });
  }

  /** The app starts again with the settings that it had. */
  reopen(): void {
    this.app = this.#open();
  }

  /** Null while the app has not found the cluster. */
  found(): ClusterView | null {
    return this.app.snapshot().clusters.find(({ name }) => name === this.#clusterName) ?? null;
  }

  get cluster(): ClusterView {
    return this.found() ?? assert.fail(`the app shows no cluster ${this.#clusterName}`);
  }

  /** The app shows quorum with this many votes. */
  quorate(votes: number): boolean {
    const quorum = this.found()?.quorum;
    return quorum?.quorate === true && quorum.totalVotes === votes;
  }

  /** The app shows quorum with this many votes, and as many members. */
  ringOf(votes: number): boolean {
    return this.quorate(votes) && this.cluster.members.filter(({ state }) => state === 'member').length === votes;
  }

  /** The app has read the corosync.conf of every member. */
  knowsAllFiles(): boolean {
    return this.found()?.members.every(({ diskVersion }) => diskVersion !== null) === true;
  }

  /** The operation once it has ended; null while it runs. */
  endedOperation(id: string): OperationView | null {
    const found = this.app.snapshot().operations.find((one) => one.id === id);
    return found === undefined || found.state === 'running' ? null : found;
  }

  ended(operation: string, withinMs = 120_000): Promise<OperationView> {
    return until(`the end of ${operation}`, withinMs, () => this.endedOperation(operation));
  }

  async succeeded({ operation }: { readonly operation: string }): Promise<void> {
    const { state, error, ...rest } = await this.ended(operation);
    assert.equal(state, 'done', `${error}\n${JSON.stringify(rest, null, 1)}`);
  }

  /** Plans a change of the cluster's present corosync.conf. */
  async plan(change: (text: string) => string): Promise<ConfPlan> {
    const { file } = await this.app.api.openConf(this.cluster.id);
    return this.app.api.planConf(this.cluster.id, change(file.text), file.digest);
  }

  /** Accepts a predicted loss of quorum, as a test of the rollback does. */
  apply(
    { text, baseDigest, method, quorumLoss }: ConfPlan,
    confirmWithinMs: number,
    disarmHa = false,
  ): Promise<{ readonly operation: string }> {
    const choices = { disarmHa, allowQuorumLoss: quorumLoss !== undefined };
    return this.app.api.applyConf(this.cluster.id, { text, baseDigest, method, confirmWithinMs, ...choices });
  }

  onDisk(name: string): string {
    return readFileSync(this.#hosts.path(name, LOCAL_CONF), 'utf8');
  }

  async remove(): Promise<void> {
    this.app.close();
    await this.#hosts.remove();
    rmSync(this.#settings, { recursive: true, force: true });
  }
}

/** For a change of corosync.conf: the ring moves to a port on which `dropPort` lets nothing in. */
const DEAF_PORT = 5999;
export const toDeafPort = (text: string): string =>
  text.replace(/(totem \{\n)/, `$1  interface {\n    linknumber: 0\n    mcastport: ${DEAF_PORT}\n  }\n`);

export async function dropDeafPort(hosts: CorosyncHosts, names: readonly string[]): Promise<void> {
  const chain = 'nft add chain inet deaf in "{ type filter hook input priority 0; }"';
  for (const name of names)
    await hosts.run(name, `nft add table inet deaf; ${chain}; nft add rule inet deaf in udp dport ${DEAF_PORT} drop`);
}
