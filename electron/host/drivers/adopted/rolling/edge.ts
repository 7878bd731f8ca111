/** Connects the pure core in agent/core/rolling to a cluster without our agent. It reads and changes the nodes over SSH. */
import { randomBytes } from 'node:crypto';
import {
  askScript,
  readSections,
  type Question as ShellQuestion,
} from '../../../../../agent/core/tool-output/sections.ts';
import { err, messageOf, ok, type Result } from '../../../../../agent/core/result.ts';
import {
  type InquiryReply,
  type Question,
  type SeenCluster,
  type SeenNode,
} from '../../../../../agent/core/rolling/facts.ts';
import type { Run } from '../../../../../agent/core/rolling/run.ts';
import {
  actByShell,
  askByShell,
  isByShell,
  type ShellAction,
  type Shells,
} from '../../../../../agent/core/rolling/scripts.ts';
import type { Action } from '../../../../../agent/core/rolling/steps.ts';
import { withFullStop } from '../../../../../agent/core/typography.ts';
import { sanitized } from '../../../agent/received.ts';
import type { ClusterMember } from '../../../api.ts';
import { runReading } from '../../../command-scope.ts';
import { checkCluster } from '../../../fleet/check-cluster.ts';
import type { Fleet } from '../../../fleet/fleet.ts';
import { notConnected, type RemoteHost } from '../../../fleet/remote-host.ts';
import { runOn } from '../../../read-host/ask-members.ts';
import { NODE_SHELL } from '../../../node-scripts/scripts.ts';
import type { RollingEdge } from '../../../rolling/app-led.ts';
import type { SshConnection } from '../../../ssh/connection.ts';
import type { StandbyNode } from '../../driver.ts';
import { BUSY, lockedScript, NODE_QUESTIONS, readNode, rebootScript } from './node-scripts.ts';
import type { NodeLook } from './node-scripts.ts';

type OwnAction = Exclude<Action, ShellAction | { kind: 'reboot' | 'standby' }>;

/** Runs a command on the node of an action. Resolves to null when the node is busy or its connection is lost. */
export type RunLocked = (command: string) => Promise<{ readonly hasFailed: boolean; readonly output: string } | null>;

/** Proxmox VE and Pacemaker each implement this. `ask` and `act` may reuse the facts that were last read from the nodes. */
export interface Workloads {
  readonly isProxmox: boolean;
  /** Shell that prints something for each guest that runs on the node. */
  readonly listsGuests: string;
  questions(node: string): readonly ShellQuestion[];
  /** `looks` has the nodes that have answered, by name. */
  see(
    looks: ReadonlyMap<string, NodeLook>,
  ): Promise<Pick<SeenCluster, 'guests' | 'ha'> & { nodes: Map<string, SeenNode> }>;
  ask(
    question: Extract<Question, { kind: 'forecast' | 'migration' | 'start' }>,
    node: StandbyNode,
  ): Promise<InquiryReply>;
  standby(node: StandbyNode, isOn: boolean): Promise<void>;
  /** Resolves to false when the outcome is unknown, or nothing was done. */
  act(action: OwnAction, run: RunLocked): Promise<boolean>;
}

const QUESTION_S = 30;
const LOOK_MS = 90_000;
/** sudo adds this to the number of the signal that has ended its command. */
const SIGNALLED = 128;

export class AdoptedEdge implements RollingEdge {
  readonly #fleet: Fleet;
  readonly #clusterId: string;
  readonly #workloads: Workloads;
  /** The names of the nodes in the ring that have answered the last look. */
  #answering: readonly string[] = [];

  constructor(fleet: Fleet, clusterId: string, workloads: Workloads) {
    [this.#fleet, this.#clusterId, this.#workloads] = [fleet, clusterId, workloads];
  }

  async look(): Promise<SeenCluster> {
    const asked = this.#members.map(async ({ name }) => [name, await this.#lookAt(name)] as const);
    const looks = await Promise.all(asked);
    const good = new Map(looks.flatMap(([name, look]) => (look.ok ? [[name, look.value] as const] : [])));
    if (good.size === 0) throw new Error(looks.flatMap(([, look]) => (look.ok ? [] : look.error)).join(' '));
    const { guests, ha, nodes } = await this.#workloads.see(good);
    const { facts } = this.#fleet.cluster(this.#clusterId);
    this.#answering = facts.nodes.flatMap(({ name, state }) => (state !== 'absent' && good.has(name) ? name : []));
    return {
      cluster: facts,
      nodes: new Map(
        looks.map(([name, look]) => [name, look.ok ? ok(sanitized(nodes.get(name) ?? look.value.node)) : look]),
      ),
      guests: guests.map(sanitized),
      ha,
    };
  }

  /** Reads the state of one node. It also rereads Corosync's membership, so that an old membership is not judged with a new state. */
  async #lookAt(name: string): Promise<Result<NodeLook, string>> {
    try {
      const questions = [...NODE_QUESTIONS, ...this.#workloads.questions(name)];
      const mark = `=${randomBytes(12).toString('hex')}=`;
      const printed = await runReading(() => this.#run(name, askScript(questions, mark, QUESTION_S), LOOK_MS));
      if ((await this.#host(name).inspect()) === null) return err(`Corosync is not installed on ${name}.`);
      return readNode(name, readSections(printed, mark), questions);
    } catch (error) {
      const why = withFullStop(messageOf(error));
      return err(why === notConnected(name) ? why : `Cannot read the state of ${name}: ${why}`);
    }
  }

  async ask(question: Question): Promise<InquiryReply> {
    switch (question.kind) {
      case 'checkup':
        return ok(await checkCluster(this.#fleet, this.#clusterId));
      case 'forecast':
      case 'migration':
      case 'start':
        return sanitized(await this.#workloads.ask(question, this.#node(question.node)));
      default:
        return sanitized(await askByShell(this.#shells(), question));
    }
  }

  async act(action: Action, run: Run): Promise<boolean> {
    const { node } = action;
    if (isByShell(action)) return actByShell(this.#shells(), action, run).then(() => true);
    switch (action.kind) {
      case 'standby':
        await this.#workloads.standby(this.#node(node), action.isOn);
        return true;
      case 'reboot': {
        const nodeIds = this.#members.map(({ nodeId }) => nodeId);
        const { listsGuests } = this.#workloads;
        const ran = await this.#runLocked(node, rebootScript({ ...action, nodeIds, listsGuests }, run));
        if (ran?.hasFailed === true) throw new Error(ran.output.trim().split('\n').at(-1));
        return ran !== null;
      }
      default:
        return this.#workloads.act(action, (command) => this.#runLocked(node, command));
    }
  }

  /** It has no time limit, because a migration may take hours. The leader watches its progress. */
  async #runLocked(name: string, command: string): ReturnType<RunLocked> {
    const running = this.#ssh(name).exec(`${NODE_SHELL}\n${lockedScript(command)}`);
    // The shutdown of a node ends its shell with a signal, or its connection.
    const ran = await running.catch(() => null);
    if (ran === null || ran.code === BUSY || ran.code > SIGNALLED) return null;
    return { hasFailed: ran.code !== 0, output: sanitized(`${ran.stdout}${ran.stderr}`.slice(-20_000)) };
  }

  get #members(): readonly ClusterMember[] {
    return this.#fleet.cluster(this.#clusterId).members;
  }

  #node(name: string): StandbyNode {
    const { hostId = null, nodeId = 0 } = this.#members.find((one) => one.name === name) ?? {};
    if (hostId === null) throw new Error(`${name} is not in the list of hosts. Add it as a host.`);
    return { name, nodeId, hostId };
  }

  #host(name: string): RemoteHost {
    return this.#fleet.host(this.#node(name).hostId);
  }

  #ssh(name: string): SshConnection {
    const { ssh } = this.#host(name);
    if (ssh === null) throw new Error(notConnected(name));
    return ssh;
  }

  async #run(name: string, script: string, timeoutMs: number): Promise<string> {
    return runOn({ name, ssh: this.#ssh(name) }, script, timeoutMs);
  }

  #shells(): Shells {
    return { nodes: this.#answering, isProxmox: this.#workloads.isProxmox, run: (...order) => this.#run(...order) };
  }
}
