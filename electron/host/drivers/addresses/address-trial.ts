/** A change of addresses on trial, from the app's side: the timers on the nodes, and the connections that reach them. */
import { randomUUID } from 'node:crypto';
import type { AddressChangePlan, NodePlan } from '../../../../agent/core/changes/addresses/plan-address-change.ts';
import { listed } from '../../../../agent/core/conf/named-node.ts';
import { remarksIn } from '../../../../agent/core/health/older-findings.ts';
import type { Say } from '../../../../agent/core/procedure.ts';
import type { NativeChange } from '../../api/commands.ts';
import { runReading } from '../../command-scope.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import type { MovingHosts } from '../../fleet/moving-hosts.ts';
import { whyNoNewLogin } from '../../fleet/new-connection.ts';
import type { SshConnection } from '../../ssh/connection.ts';
import { onAll } from '../adopted/on-nodes.ts';
import { LEASE_S, renewLease } from '../adopted/trial/lease.ts';
import { TrialHost, TrialOver } from '../adopted/trial/trial-host.ts';
import { until } from '../adopted/wait.ts';
import type { DriverContext } from '../driver.ts';
import type { AddressCluster, AddressMember, ReachedMember } from './address-cluster.ts';
import { listTimerFiles } from './address-settings.ts';
import { MovedHost } from './moved-host.ts';

export interface TrialNode extends AddressMember, NodePlan {}

/** `print_state` of address-change.sh, and two states that only the app can tell. */
type NodeState = 'open' | 'voted' | 'stuck' | 'confirmed' | 'reverted' | 'settled' | 'over' | 'gone' | 'unreachable';

const STEP_MS = 120_000;
const ASK_MS = 15_000;
/** A node of our agent takes its link back with a rollout, and Proxmox VE restarts pmxcfs on one node after the other. */
const END_MS = 300_000;
/** A node is silent for a moment while its address returns. */
const SILENT_MS = 45_000;

export class AddressTrial {
  readonly nodes: readonly TrialNode[];
  /** Every node has reported the end of its rollback. */
  isRolledBack = false;
  /** Every node has agreed to the change. */
  isKept = false;
  readonly #id = randomUUID();
  readonly #fleet: Fleet;
  readonly #movingHosts: MovingHosts;
  readonly #cluster: AddressCluster;
  readonly #plan: AddressChangePlan;
  readonly #moved = new Map<TrialNode, MovedHost>();
  /** The connections to the new addresses. */
  readonly #connections = new Map<TrialNode, SshConnection>();
  #endLease: (() => Promise<void>) | null = null;

  constructor({ fleet, movingHosts }: DriverContext, cluster: AddressCluster, plan: AddressChangePlan) {
    this.#fleet = fleet;
    this.#movingHosts = movingHosts;
    this.#cluster = cluster;
    this.#plan = plan;
    this.nodes = cluster.members.flatMap((member) =>
      plan.nodes.flatMap((own) => (own.node.nodeId === member.nodeId ? { ...member, ...own } : [])),
    );
  }

  #connect(node: TrialNode): SshConnection {
    const { ssh: listedSsh } = this.#fleet.host(node.hostId);
    const ssh = this.#connections.get(node) ?? listedSsh;
    if (ssh === null) throw new Error(`${node.name} is not responding.`);
    return ssh;
  }

  #host(node: TrialNode): TrialHost {
    return new TrialHost(node.name, node.nodeId, this.#connect(node));
  }

  reach(): ReachedMember[] {
    return this.nodes.map((node) => ({ ...node, ssh: this.#connect(node) }));
  }

  async arm(): Promise<void> {
    this.#endLease = renewLease(this.nodes, async (node) => this.#host(node).postpone(this.#id, LEASE_S));
    await onAll(this.nodes, async (node) =>
      this.#host(node).armForAddresses(listTimerFiles(this.#id, this.#cluster, this.#plan, node), LEASE_S),
    );
  }

  /** Calls a function of the timer's scripts on these nodes at once. */
  run(call: string, nodes: readonly TrialNode[] = this.nodes, change: NativeChange | null = null): Promise<void> {
    return onAll(nodes, async (node) => this.#host(node).runAddresses(this.#id, 'step', call, STEP_MS, change));
  }

  /** The same for a function that only reads or waits. */
  ask(call: string, nodes: readonly TrialNode[] = this.nodes): Promise<void> {
    return runReading(() =>
      onAll(nodes, async (node) => this.#host(node).runAddresses(this.#id, 'ask', call, STEP_MS)),
    );
  }

  /** Opens a new connection to each node: at its new address, where the app has used the old one. */
  async logIn(nodes: readonly TrialNode[], log: Say): Promise<void> {
    await onAll(nodes, async (node) => {
      const { hostId, move, name, node: known } = node;
      if (move === null || move.from?.address !== known.network.loginAddress) {
        const why = await whyNoNewLogin(this.#fleet.host(hostId));
        if (why !== null) throw new Error(`${name} does not accept new connections: ${why}`);
        return;
      }
      const moved =
        this.#moved.get(node) ??
        (await MovedHost.prepare(this.#fleet, hostId, move.to.address, known.network.hostKeys));
      this.#moved.set(node, moved);
      const ssh = await moved.logIn();
      this.#connections.get(node)?.drain?.();
      this.#connections.set(node, ssh);
      await this.ask(`is_node ${node.nodeId}`, [node]);
      log(`${name}: logged in at ${move.to.address}`);
    });
  }

  /** From now on a rollback concerns the links, and the nodes decide together. */
  async beginLinks(): Promise<void> {
    if (this.#cluster.manager === 'agent') await this.run('open_ballot', this.nodes.slice(0, 1));
    await this.run('mark linked');
  }

  /** Rejects unless every node has agreed. From then on the nodes finish the change, with or without the app. */
  async keep(): Promise<void> {
    for (const moved of this.#moved.values()) await moved.saveCredentials(this.#movingHosts);
    if (this.#plan.link === null) {
      // No link changes, but the nodes still vote with the versions of corosync.conf.
      await this.beginLinks();
      if (this.#cluster.manager !== 'agent') await this.run('move_to 3');
    }
    await this.run('prepare_vote');
    for (const moved of this.#moved.values()) moved.useAddress('new');
    await this.run('vote', this.#cluster.manager === 'agent' ? this.nodes.slice(0, 1) : this.nodes);
    this.isKept = true;
    await Promise.allSettled(this.nodes.map(async (node) => this.#host(node).confirm(this.#id)));
  }

  async #readState(node: TrialNode): Promise<{ node: TrialNode; state: NodeState; isKept: boolean; report: string }> {
    const read = async (): Promise<string> => this.#host(node).runAddresses(this.#id, 'ask', 'print_state', ASK_MS);
    const answer = await runReading(read).catch((error: unknown) =>
      error instanceof TrialOver ? 'gone' : 'unreachable',
    );
    const [state, decided, ...report] = answer.split(' ');
    return { node, state: state as NodeState, isKept: decided === 'confirmed', report: report.join(' ') };
  }

  /** Resolves to the last states, when every node that responds is in one of these. */
  async #waitFor(wanted: readonly NodeState[], withinMs: number, signal?: AbortSignal) {
    const startedMs = performance.now();
    const readAll = () => Promise.all(this.nodes.map((node) => this.#readState(node)));
    let states = await readAll();
    await until(withinMs, async () => {
      states = await readAll();
      const awaitsSilent = performance.now() - startedMs < SILENT_MS;
      const isDone = (state: NodeState): boolean =>
        state === 'gone' || wanted.includes(state) || (state === 'unreachable' && !awaitsSilent);
      return signal?.aborted === true || states.every(({ state }) => isDone(state)) ? null : 'waiting';
    }).catch(() => undefined);
    return states;
  }

  /** Waits until the nodes run the final configuration. Rejects with what is left on each. */
  async finish(goal: 'settled' | 'stored', signal?: AbortSignal): Promise<string[]> {
    const wanted: NodeState[] = goal === 'stored' ? ['over'] : ['settled', 'over'];
    const states = await this.#waitFor(wanted, goal === 'stored' ? 12 * END_MS : END_MS, signal);
    const late = states.filter(({ state }) => state !== 'gone' && !wanted.includes(state)).map(({ node }) => node.name);
    if (late.length > 0 && goal === 'stored')
      throw new Error(
        `The new addresses are in use, but the network configuration of ${listed(late)} does not have them yet. Run the commands of this step there. Until then, the rollback timer sets the address after each boot.`,
      );
    if (late.length > 0)
      throw new Error(
        `The new addresses were kept, but ${listed(late)} did not finish the change yet. Each node finishes it by itself.`,
      );
    return states.flatMap(({ node, report }) => {
      const rest = remarksIn(report);
      return rest === '' ? [] : `${node.name}: ${rest}`;
    });
  }

  /** Rejects unless every node has its old addresses again. */
  async rollBack(log: Say): Promise<void> {
    await this.#stopLease();
    await Promise.allSettled(
      this.nodes.map(async (node) => this.#host(node).requestRollback(this.#id, 'The app asked for the rollback.')),
    );
    this.#closeConnections();
    for (const moved of this.#moved.values()) moved.useAddress('old');
    for (const { hostId } of this.nodes) this.#fleet.host(hostId).reconnect();
    const states = await this.#waitFor(['over', 'stuck'], END_MS);
    for (const { node, report } of states) if (report !== '') log(`${node.name}: ${report}`);
    if (states.some(({ isKept, state }) => isKept || state === 'confirmed' || state === 'settled')) {
      for (const moved of this.#moved.values()) moved.useAddress('new');
      this.isKept = true;
      throw new Error('All nodes had already agreed to keep the new addresses, so the change is in effect.');
    }
    const describe = ({ node: { move, name }, state }: (typeof states)[number]): string[] => {
      if (state === 'over' || state === 'gone') return [];
      if (state === 'voted' || state === 'stuck') return [`${name} ends the change when all nodes are online.`];
      if (state !== 'unreachable') return [`${name} is still rolling back, and has both addresses until that is safe.`];
      return [
        `${name} did not respond${move?.from ? ` at ${move.from.address}` : ''}. It follows the other nodes by itself when it is back.`,
      ];
    };
    const open = states.flatMap(describe);
    if (open.length > 0) throw new Error(open.join(' '));
    this.isRolledBack = true;
  }

  async #stopLease(): Promise<void> {
    await this.#endLease?.();
    this.#endLease = null;
  }

  #closeConnections(): void {
    for (const ssh of this.#connections.values()) ssh.close();
    this.#connections.clear();
  }

  /** Lets the timers that have ended remove their files. */
  async close(): Promise<void> {
    await this.#stopLease();
    await Promise.allSettled(this.nodes.map(async (node) => this.#host(node).release(this.#id)));
    this.#closeConnections();
  }
}
