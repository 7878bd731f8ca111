/** The app's back end on a target, called as the page calls it. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { until } from '../../agent/os/wait.ts';
import { messageOf } from '../../agent/core/result.ts';
import type {
  ClusterView,
  ConfPlan,
  HostAddress,
  OperationView,
  ProcedurePlan,
  Step,
} from '../../electron/host/api.ts';
import { HostApp } from '../../electron/host/app.ts';
import { hasReported } from '../hosts/app-on-host.ts';
import type { Target } from './target.ts';

/** The default of the dialog's check box. */
export const disarmsByDefault = ({ ha }: ConfPlan): boolean => ha !== null && (ha.needsDisarm ?? ha.canDisarm);

const announcesDisarm = (plan: ProcedurePlan | undefined): boolean =>
  plan?.checks.some(({ detail, state }) => state === 'warn' && /frozen/.test(detail)) === true;

export class AppSession {
  /** The last plan that was started has said that the guests of a dead node stay frozen until the administrator acts. */
  hasWarnedOfFrozenGuests = false;
  readonly #target: Target;
  readonly #settings = mkdtempSync(join(tmpdir(), 'ringmaster-app-'));
  #app: HostApp;
  #clusterId = '';

  constructor(target: Target) {
    this.#target = target;
    this.#app = this.#start();
  }

  #start(): HostApp {
    return new HostApp({
      settingsDirectory: this.#settings,
      knownHostsFile: this.#target.knownHostsFile,
      bundleDirectory: this.#target.bundleDirectory ?? join(this.#settings, 'no-bundle'),
      lab: null,
      shell: 'browser',
    });
  }

  /** Adds the hosts, and resolves when the app shows their cluster. */
  async connect(freeHosts: readonly HostAddress[] = []): Promise<void> {
    for (const login of [...this.#target.nodes.map((node) => node.login), ...freeHosts])
      await this.#app.api.addHost(login);
    await this.#findCluster();
  }

  async #findCluster(): Promise<void> {
    const find = (): ClusterView | undefined =>
      this.#app.snapshot().clusters.find(({ members, quorum }) => {
        const known = members.filter(({ hostId, state }) => hasReported(this.#app, hostId) && state === 'member');
        return quorum.quorate && known.length >= this.#target.nodes.length;
      });
    const hasAgents = (): boolean =>
      this.#target.bundleDirectory === null ||
      this.#app
        .snapshot()
        .hosts.every(({ agent }, index) => index >= this.#target.nodes.length || agent.kind === 'running');
    const isFound = await until(() => hasAgents() && find() !== undefined, 90_000, 100);
    assert.ok(isFound, `the app does not show the cluster: ${JSON.stringify(this.#app.snapshot().hosts)}`);
    this.#clusterId = find()?.id ?? '';
  }

  /** `text` replaces the whole file in the editor. */
  async plan(text: string): Promise<ConfPlan> {
    const { file } = await this.#app.api.openConf(this.#clusterId);
    return this.#app.api.planConf(this.#clusterId, text, file.digest);
  }

  /** Starts the apply with the defaults of the dialog, accepts a predicted loss of quorum, and resolves to the id of the operation. */
  async apply(plan: ConfPlan, confirmWithinMs: number, disarmHa = disarmsByDefault(plan)): Promise<string> {
    const { baseDigest, method, text, version } = plan;
    this.hasWarnedOfFrozenGuests = disarmHa && plan.ha?.warningWhileDisarmed !== undefined;
    const request = {
      text,
      baseDigest,
      method,
      version,
      confirmWithinMs,
      disarmHa,
      allowQuorumLoss: 'quorumLoss' in plan,
    };
    return (await this.#app.api.applyConf(this.#clusterId, request)).operation;
  }

  #cluster(): ClusterView {
    return this.#app.snapshot().clusters.find(({ id }) => id === this.#clusterId) ?? assert.fail('the cluster is gone');
  }

  removesOnlyOfflineNodes(): boolean {
    return this.#cluster().capabilities.removal === 'must-be-off';
  }

  /** Runs the preflight as the page does, and resolves to the id of the join. */
  async join(name: string): Promise<string> {
    const find = () => this.#app.snapshot().hosts.find(({ host, report }) => host.name === name && report !== null);
    await until(() => find() !== undefined, 60_000, 100);
    const hostIds = [find()?.id ?? assert.fail(`the app has no report of ${name}`)];
    const { checks, procedure } = await this.#app.api.preflightJoin(this.#clusterId, hostIds);
    assert.deepEqual(
      checks.filter(({ state }) => state === 'fail'),
      [],
    );
    this.hasWarnedOfFrozenGuests = announcesDisarm(procedure);
    return (await this.#app.api.join(this.#clusterId, hostIds)).operation;
  }

  /** Plans again, as a person would, until the cluster has noticed the state of the node. Resolves to the id of the removal. */
  async remove(name: string, timeoutMs: number): Promise<string> {
    let obstacle = '';
    const findIds = (): number[] => this.#cluster().members.flatMap((node) => (node.name === name ? node.nodeId : []));
    const canRemove = async (): Promise<boolean> => {
      obstacle = await this.#app.api
        .planRemoval(this.#clusterId, findIds())
        .then((plan) => plan?.procedure?.checks.find(({ state }) => state === 'fail')?.detail ?? '', messageOf);
      return obstacle === '';
    };
    assert.ok(await until(canRemove, timeoutMs / 2, 2000), `the removal is refused: ${obstacle}`);
    const plan = await this.#app.api.planRemoval(this.#clusterId, findIds());
    this.hasWarnedOfFrozenGuests = announcesDisarm(plan?.procedure);
    const answers = { confirmed: plan?.procedure?.confirmations.map(({ id }) => id) ?? [], passwords: {} };
    return (await this.#app.api.removeNodes(this.#clusterId, findIds(), false, answers)).operation;
  }

  hasBegun(operation: string): boolean {
    const view = this.#app.snapshot().operations.find(({ id }) => id === operation);
    // Our agent installs itself and checks both sides in its first steps.
    const isChanging = ({ id, state }: Step): boolean => state !== 'waiting' && !/install|check|network/.test(id);
    return view?.state !== 'running' || view.steps.some(isChanging);
  }

  /** The alarm that offers to recover the guests of this node. */
  findRecoveryOffer(name: string): { message: string; nodeId: number } | null {
    for (const { message, remedy } of this.#cluster().findings) {
      const action = remedy?.action;
      if (action?.kind === 'recover-guests' && action.name === name) return { message, nodeId: action.nodeId };
    }
    return null;
  }

  /** Confirms that the node is off, and resolves to the id of the operation. */
  async recoverGuests(nodeId: number): Promise<string> {
    return (await this.#app.api.recoverGuests(this.#clusterId, nodeId, true)).operation;
  }

  /** One entry for each operation that runs. */
  listRunningSteps(): string[] {
    const running = this.#app.snapshot().operations.filter(({ state }) => state === 'running');
    return running.map(({ steps, title }) => steps.find(({ state }) => state === 'running')?.title ?? title);
  }

  cancel(operation: string): Promise<void> {
    return this.#app.api.cancel(operation);
  }

  /** Null while the operation runs. */
  findEnded(operation: string): OperationView | null {
    return this.#app.snapshot().operations.find(({ id, state }) => id === operation && state !== 'running') ?? null;
  }

  /** Resolves to null when the operation still runs after this time. */
  async waitForEnd(operation: string, timeoutMs: number): Promise<OperationView | null> {
    await until(() => this.findEnded(operation) !== null, timeoutMs, 100);
    return this.findEnded(operation);
  }

  keep(): Promise<string> {
    return this.#app.api.confirmConf(this.#clusterId);
  }

  rollBack(): Promise<string> {
    return this.#app.api.revertConf(this.#clusterId);
  }

  /** Drops all connections at once, in the middle of whatever runs. */
  kill(): void {
    this.#app.close();
  }

  /** Starts a killed app again with its settings. */
  restart(): void {
    this.#app = this.#start();
  }

  /** Starts a killed app again, and resolves when it shows the cluster. */
  async reconnect(): Promise<void> {
    this.restart();
    await this.#findCluster();
  }

  close(): void {
    this.#app.close();
    rmSync(this.#settings, { recursive: true, force: true, maxRetries: 3 });
  }
}
