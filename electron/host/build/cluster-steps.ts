/** The steps of a build that change the new cluster. They run the procedures of its driver, as operations of their own. */
import { factsOfKind } from '../../../agent/core/conf/build/check-design.ts';
import { withVersionOf } from '../../../agent/core/conf/edits.ts';
import { deviceOf, plannedChanges, removeKey, withoutDevice } from '../../../agent/core/conf/index.ts';
import { listed } from '../../../agent/core/conf/named-node.ts';
import { runReading } from '../command-scope.ts';
import type { HostStep, StepContext } from '../drivers/adopted/membership/procedure.ts';
import { until } from '../drivers/adopted/wait.ts';
import { requireFeature } from '../drivers/capabilities.ts';
import { checkGate } from '../drivers/check-gate.ts';
import type { Creation, Design, DesignedNode } from '../drivers/creation/design.ts';
import type { ClusterDriver, DriverContext } from '../drivers/driver.ts';
import { driverOf } from '../drivers/pick-driver.ts';
import type { RemoteHost } from '../fleet/remote-host.ts';

const SEEN_MS = 60_000;
const CONFIRM_MS = 300_000;

export class NewCluster {
  readonly #context: DriverContext;
  readonly #design: Design;
  readonly #first: DesignedNode;

  constructor(context: DriverContext, design: Design, first: DesignedNode) {
    this.#context = context;
    this.#design = design;
    this.#first = first;
  }

  get id(): string {
    const { link, name } = this.#first;
    const clusterId = this.#context.fleet.hosts().find(({ id }) => id === link.id)?.clusterId ?? null;
    if (clusterId === null) throw new Error(`${name} does not report the cluster`);
    return clusterId;
  }

  get #driver(): ClusterDriver {
    return driverOf(this.#context.fleet.cluster(this.id));
  }

  /** From here on the record belongs to the cluster, so the guard refuses other changes of it. */
  findStep(): HostStep {
    const { link, name } = this.#first;
    return {
      id: 'find-cluster',
      title: 'Read the state of the new cluster',
      where: name,
      command: null,
      run: async () => {
        await until(SEEN_MS, async () => {
          await link.reread();
          return this.#context.fleet.cluster(this.id).quorum.quorate ? null : 'The cluster has no quorum';
        });
        this.#context.operations.amend(this.#design.running().id, { clusterId: this.id });
      },
    };
  }

  joinStep({ command, node: { addresses, link, name, nodeId } }: Creation['joins'][number]): HostStep {
    return {
      id: `join-${name}`,
      title: `Join ${name}`,
      where: name,
      command,
      run: async (step) => {
        const { join } = requireFeature(this.#driver, 'join', () => this.#design.clusterName);
        await this.#checkGate();
        const chosen = { [link.id]: addresses };
        const nodeIds = { [link.id]: nodeId };
        const operation = await join(this.#context, this.id, [link.id], undefined, chosen, nodeIds);
        await this.#awaitSteps(operation, step);
        this.#context.operations.dismiss(operation);
      },
    };
  }

  /** pvecm and our agent write their own corosync.conf, which has only the drawn nodes and links. */
  applyStep(): HostStep {
    return {
      id: 'apply-design',
      title: 'Apply the other settings of the file, with automatic rollback',
      where: this.#first.name,
      command: null,
      run: async (step) => {
        const context = this.#context;
        const driver = this.#driver;
        const { file } = await runReading(() => driver.openConf(context, this.id));
        const changes = this.#listChanges(file.text);
        if (changes.length === 0) return step.log('The cluster has these settings already.');
        if (deviceOf(file.text) !== null) throw new Error('The file has changed since the QDevice was added.');
        for (const change of changes) step.log(change);
        await this.#checkGate();
        const text = withVersionOf(this.#design.text, file.text);
        const { ha, ...plan } = await runReading(() => driver.planConf(context, this.id, text, file.digest));
        const request = { text: plan.text, baseDigest: plan.baseDigest, method: plan.method };
        const choices = { confirmWithinMs: CONFIRM_MS, disarmHa: ha?.needsDisarm };
        const operation = await driver.applyConf(context, this.id, { ...request, ...choices });
        await this.#awaitSteps(operation, step);
        try {
          // The links and /etc/pve need a moment after a restart, and the change is not kept before they are back.
          await until(SEEN_MS, () => driver.confirmConf(context, this.id).then(() => null));
        } catch (error) {
          step.log(await driver.rollBackConf(context, this.id));
          throw error;
        }
        await context.operations.wait(operation);
        context.operations.dismiss(operation);
      },
    };
  }

  /** The administrator has drawn the QDevice and has agreed to its packages, which answers the questions of its own plan. */
  qdeviceStep({ entry, id: hostId }: RemoteHost): HostStep {
    const server = { hostId, drawn: this.#design.drawn };
    return {
      id: 'qdevice',
      title: `Add the QDevice on ${entry.name}`,
      where: entry.name,
      command: null,
      run: async (step) => {
        const context = this.#context;
        const voters = context.fleet.cluster(this.id).quorum.witness?.members.filter(({ votes }) => votes);
        if (voters?.length === this.#design.nodes.length) return step.log('The QDevice is voting already.');
        const { addQDevice, planQDevice } = requireFeature(this.#driver, 'qdevice', () => this.#design.clusterName);
        await this.#checkGate();
        const { procedure } = await runReading(() => planQDevice(context, this.id, server));
        const answers = { confirmed: procedure?.confirmations.map(({ id }) => id) ?? [], passwords: {} };
        const operation = await addQDevice(context, this.id, server, answers);
        await this.#awaitSteps(operation, step);
        context.operations.dismiss(operation);
      },
    };
  }

  verifyStep(): HostStep {
    const { nodes } = this.#design;
    const findFault = async ({ link, name }: DesignedNode): Promise<string | null> => {
      await link.reread();
      const { engine } = link;
      if (engine?.quorum.quorate !== true) return `${name} has no quorum`;
      const online: number[] = engine.members.filter(({ state }) => state === 'member').map(({ nodeId }) => nodeId);
      const missing = nodes.filter(({ nodeId }) => !online.includes(nodeId)).map((node) => node.name);
      if (missing.length > 0) return `${name} does not see ${listed(missing)}`;
      const down = engine.links.find(({ state }) => state === 'down');
      return down === undefined ? null : `Link ${down.link} of ${name} is down`;
    };
    return {
      id: 'verify-design',
      title: 'Check that all nodes and links are up, and that the cluster runs the file',
      where: listed(nodes.map(({ name }) => name)),
      command: 'corosync-cfgtool -s',
      run: () =>
        until(SEEN_MS, async () => {
          const fault = (await Promise.all(nodes.map(findFault))).find((found) => found !== null);
          if (fault !== undefined) return fault;
          const { file } = await runReading(() => this.#driver.openConf(this.#context, this.id));
          const changes = this.#listChanges(file.text);
          return changes.length === 0 ? null : `The cluster does not run the file. Missing: ${changes.join(' ')}`;
        }),
    };
  }

  /** The setup of a QDevice also sets two_node and expected_votes. */
  #listChanges(present: string): string[] {
    const { text } = this.#design;
    const [before, after] =
      deviceOf(present) === null ? [present, text] : [withoutDeviceKeys(present), withoutDeviceKeys(text)];
    return plannedChanges(before, after, factsOfKind(this.#design).dialect).flatMap(({ sentence, series }) =>
      series === 'version' ? [] : sentence,
    );
  }

  async #checkGate(): Promise<void> {
    const refusal = this.#context.fleet.refusal(this.id);
    if (refusal !== null) throw new Error(refusal);
    await checkGate(this.#context.fleet, this.id, 'start');
  }

  /** Rejects unless the steps of that operation succeed. A cancel of the build cancels it. */
  async #awaitSteps(operation: string, { signal }: StepContext): Promise<void> {
    const { operations } = this.#context;
    const cancel = (): void => {
      if (operations.views().some(({ cancellable, id }) => id === operation && cancellable))
        operations.cancel(operation);
    };
    signal?.addEventListener('abort', cancel);
    const record = await operations.wait(operation, ({ state }) => state !== 'running');
    signal?.removeEventListener('abort', cancel);
    if (record?.state !== 'done') throw new Error(record?.error ?? 'The operation did not finish.');
  }
}

const withoutDeviceKeys = (text: string): string =>
  ['two_node', 'expected_votes'].reduce((rest, name) => removeKey(rest, 'quorum', name), withoutDevice(text));
