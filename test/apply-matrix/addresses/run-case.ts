/** Changes addresses through the app under one fault, and checks the result with the nodes' own tools. */
import assert from 'node:assert/strict';
import { copyFileSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Finding } from '../../../agent/core/health/finding.ts';
import { readFileOrNull } from '../../../agent/os/durable-file.ts';
import { until } from '../../../agent/os/wait.ts';
import type { AddressChangeRequest, AddressProcedure, OperationView } from '../../../electron/host/api.ts';
import { freeSubnet } from '../../../electron/lab/namespace/network.ts';
import { must } from '../../../electron/lab/run.ts';
import { waitFor } from '../../broken-states/fault.ts';
import type { Host } from '../../hosts/lab/host.ts';
import { PRIVATE_NETWORKS } from '../../hosts/lab/rack.ts';
import { findDoubleStarts, findOutages, type Run } from '../../hosts/run-log.ts';
import { compareFacts, findLeftovers, findRestarts } from '../invariant.ts';
import { findOutdatedStarts, findQuorumLosses, readNodes, type Facts, type NodeState } from '../node-state.ts';
import type { AddressTarget } from './address-target.ts';
import { AppProcess } from './app-process.ts';
import type { AddressCase } from './cases.ts';
import { expectFacts, NETWORK_FACTS, sortWords } from './network-facts.ts';
import { HAS_ENDED, holdVote, shortenLease, waitForDecision } from './node-timers.ts';

/** A lease, a boot, and the two minutes for which HA of Proxmox VE waits for the lock of a dead node. */
const SETTLE_MS = 300_000;

/** What a story adds to a case. */
interface Variation {
  readonly request?: AddressChangeRequest;
  /** The ids of the confirmations to give. A plain cluster asks for none. */
  readonly confirmed?: readonly string[];
  /** The trial must roll back by itself. */
  readonly losesOutcome?: boolean;
}

export class AddressMatrix {
  readonly #target: AddressTarget;
  readonly #settings = mkdtempSync(join(tmpdir(), 'ringmaster-app-'));
  readonly #log: (line: string) => void;
  #app: AppProcess;
  #clusterId = '';
  /** The commands of findings that the present case has run. */
  #printed: string[] = [];
  #otherNetwork: string | null = null;

  private constructor(target: AddressTarget, log: (line: string) => void) {
    this.#target = target;
    this.#log = log;
    copyFileSync(target.lab.knownHostsFile, join(this.#settings, 'known_hosts'));
    this.#app = this.#startApp();
  }

  static async connect(target: AddressTarget, log: (line: string) => void): Promise<AddressMatrix> {
    const matrix = new AddressMatrix(target, log);
    const { identityFile } = target.lab;
    for (const { address, name } of target.hosts)
      await matrix.#app.call('addHost', { name, address, port: 22, user: 'root', identityFile });
    return matrix;
  }

  #startApp(): AppProcess {
    return new AppProcess(
      this.#settings,
      join(this.#settings, 'known_hosts'),
      this.#target.bundleDirectory ?? this.#settings,
    );
  }

  async restartApp(): Promise<void> {
    await this.#app.kill();
    this.#app = this.#startApp();
  }

  /** Nobody is locked out: the app reaches every host at the address in its list. */
  async #waitForApp(): Promise<void> {
    let seen = '';
    const isConnected = async (): Promise<boolean> => {
      const { clusters, hosts } = await this.#app.call('snapshot');
      seen = JSON.stringify(hosts.map(({ connection, host }) => [host.address, connection]));
      this.#clusterId = clusters[0]?.id ?? '';
      const hasAgents = this.#target.bundleDirectory === null || hosts.every(({ agent }) => agent.kind === 'running');
      const isWhole = clusters.length === 1 && clusters[0]?.members.every(({ state }) => state === 'member') === true;
      return (
        hasAgents &&
        isWhole &&
        hosts.every(({ clusterId, connection }) => clusterId !== null && connection.kind === 'connected')
      );
    };
    assert.ok(await until(isConnected, 120_000, 500), `the app does not reach all hosts: ${seen}`);
  }

  get #nodes() {
    return this.#target.hosts.map((host) => ({
      name: host.name,
      attempt: (script: string) => host.attemptOnConsole(script),
    }));
  }

  #read(): Promise<NodeState[]> {
    const { addressScript, factsScript, sharedConf } = this.#target;
    return readNodes({
      nodes: this.#nodes,
      sharedConf,
      factsScript: [factsScript, NETWORK_FACTS, addressScript].join('\n'),
    });
  }

  /** This machine is the gateway of the hosts, so it gets an address in the other subnet too. */
  async #openOtherNetwork(first: string): Promise<string> {
    if (this.#otherNetwork !== null) return this.#otherNetwork;
    const uplink = (await must('ip', ['-o', 'address', 'show', 'to', `${first}.254`])).split(/\s+/)[1] ?? '';
    this.#otherNetwork = await freeSubnet(uplink.slice(-6));
    await must('ip', ['address', 'add', `${this.#otherNetwork}.254/24`, 'dev', uplink]);
    return this.#otherNetwork;
  }

  /** Each change goes back and forth, so the cases need no reset between them. */
  async #makeRequest(
    { change }: Pick<AddressCase, 'change'>,
    before: readonly NodeState[],
  ): Promise<AddressChangeRequest> {
    const { device, hosts } = this.#target;
    if (change === 'add-link')
      return {
        kind: 'add-link',
        nodes: hosts.map(({ number }) => ({
          nodeId: number,
          device: 'net20',
          to: `${PRIVATE_NETWORKS.net20}.${number}/24`,
        })),
      };
    const present = before.map(
      ({ facts }) => facts[`address on ${change === 'unused' ? 'net10' : device}`]?.replace(/\/.*/, '') ?? '',
    );
    if (change !== 'subnet') {
      const from = present[1] ?? '';
      return {
        kind: 'change',
        nodes: [{ nodeId: 2, from, to: from.replace(/\d+$/, (last) => (last === '2' ? '102' : '2')) }],
        gateway: null,
      };
    }
    const first = hosts[0]?.address.replace(/\.\d+$/, '') ?? '';
    const network = present[0]?.startsWith(`${first}.`) === true ? await this.#openOtherNetwork(first) : first;
    const nodes = present.map((from, index) => ({
      nodeId: index + 1,
      from,
      to: `${from.replace(/.*(?=\.)/, network)}/24`,
    }));
    return { kind: 'change', nodes, gateway: `${network}.254` };
  }

  /** Follows the operation until it has ended or has done this step. It runs the commands that the app prints, as a person would. */
  async #follow(id: string, step: string | null, seen: Set<string>): Promise<OperationView> {
    for (;;) {
      const view =
        (await this.#app.call('snapshot')).operations.find((operation) => operation.id === id) ?? assert.fail();
      for (const { command, id: stepId, output, state } of view.steps) {
        if (state === 'waiting' || state === 'skipped' || seen.has(`${stepId} ${state}`)) continue;
        seen.add(`${stepId} ${state}`);
        if (state !== 'running') this.#log(`${stepId}: ${state} ${output.join(' | ')}`);
        if (stepId === 'store' && state === 'running') await this.#runPrinted(command ?? '');
      }
      if (view.state !== 'running' || seen.has(`${step} done`)) return view;
      await new Promise((resolve) => setTimeout(resolve, step === null ? 500 : 100));
    }
  }

  async #runPrinted(command: string): Promise<void> {
    for (const part of (command.startsWith('# ') ? command : `# hp2\n${command}`).split(/^# /m).slice(1)) {
      const host = this.#host(part.slice(0, part.indexOf('\n')));
      if (host.isOn) await host.runOnConsole(`set -e\n# ${part}`);
    }
  }

  #host(name: string): Host {
    return this.#target.hosts.find((host) => host.name === name) ?? assert.fail(`there is no host ${name}`);
  }

  async makeSubnetRequest(): Promise<AddressChangeRequest> {
    return this.#makeRequest({ change: 'subnet' }, await this.#read());
  }

  async plan(request: AddressChangeRequest): Promise<AddressProcedure> {
    await this.#waitForApp();
    const plan = await this.#app.call('planAddressChange', this.#clusterId, request);
    this.#log(`planned: ${[...plan.uses, ...plan.checks].map(({ detail }) => detail).join(' | ')}`);
    return plan;
  }

  /** Runs a change without the checks of a case. `whenArmed` runs as soon as the rollback timers do. */
  async change(
    request: AddressChangeRequest,
    confirmed: readonly string[],
    whenArmed?: () => Promise<unknown>,
  ): Promise<OperationView> {
    const { operation } = await this.#app.call('changeAddresses', this.#clusterId, request, {
      confirmed,
      passwords: {},
    });
    const seen = new Set<string>();
    await this.#follow(operation, 'arm', seen);
    await whenArmed?.();
    const view = await this.#follow(operation, null, seen);
    this.#log(`the operation is ${view.state}: ${JSON.stringify(view.error ?? view.result)}`);
    await this.#waitForTimers();
    return view;
  }

  async readCluster() {
    return (await this.#app.call('snapshot')).clusters[0] ?? assert.fail('the app shows no cluster');
  }

  async #runWithFault(
    { fault, step, victim }: AddressCase,
    request: AddressChangeRequest,
    confirmed: readonly string[],
  ): Promise<OperationView> {
    const target = this.#target;
    const plan = await this.plan(request);
    assert.ok(
      step === '' || step === 'vote' || plan.steps.some(({ id }) => id === step),
      `the plan has no step ${step}`,
    );
    const { operation } = await this.#app.call('changeAddresses', this.#clusterId, request, {
      confirmed,
      passwords: {},
    });
    const seen = new Set<string>();
    const held = step === 'vote' ? holdVote(this.#host(fault === 'node-given-up' ? 'hp3' : victim)) : null;
    const last = step === 'vote' ? 'prove' : step;
    const [reached] = await Promise.all([this.#follow(operation, step === '' ? null : last, seen), held]);
    if (step === '') return reached;
    assert.ok(seen.has(`${last} done`), `the change has ended before the fault: ${JSON.stringify(reached.error)}`);
    this.#log(`fault: ${fault}`);
    if (fault === 'app-killed') {
      await this.#app.kill();
      await Promise.all(target.hosts.map(shortenLease));
      return reached;
    }
    if (fault === 'cancelled' || fault === 'link-down') await this.#app.call('cancel', operation);
    else await target.setPower(this.#host(victim), false);
    if (fault === 'node-rebooted') await target.setPower(this.#host(victim), true);
    const ended = await this.#follow(operation, fault === 'node-loses-power' ? 'finish' : null, seen);
    if (fault === 'node-given-up') await this.#giveUp(victim);
    if (fault === 'node-loses-power' || fault === 'node-given-up') await target.setPower(this.#host(victim), true);
    return ended;
  }

  /** Drops Corosync's packets from one address of the changing node on hp3 while the work runs. */
  async #runBlocked<T>({ fault }: AddressCase, request: AddressChangeRequest, work: () => Promise<T>): Promise<T> {
    if (request.kind !== 'change' || (fault !== 'port-blocked' && fault !== 'link-down')) return work();
    const { from, to } = request.nodes[0] ?? assert.fail();
    const hp3 = this.#host('hp3');
    const rule = `ip saddr ${fault === 'link-down' ? from : to.replace(/\/.*/, '')} meta l4proto udp drop`;
    await hp3.runOnConsole(`nft 'table inet matrix { chain input { type filter hook input priority 0; ${rule}; }; }'`);
    try {
      if (fault === 'link-down') await hp3.runOnConsole(waitFor('corosync-cfgtool -s | grep -q disconnected', 30));
      return await work();
    } finally {
      await hp3.runOnConsole('nft delete table inet matrix');
    }
  }

  /** Runs the commands that roll back without the victim, and waits until the other nodes have done so. */
  async #giveUp(victim: string): Promise<void> {
    const others = this.#target.hosts.filter(({ name }) => name !== victim);
    const findOffer = async (): Promise<Finding | undefined> =>
      (await this.#listStuck()).find(({ remedy }) => remedy?.confirmation && remedy.steps?.length === others.length);
    assert.ok(await until(async () => (await findOffer()) !== undefined, 90_000, 1000), 'no rollback is offered');
    await this.#runRemedy(await findOffer());
    await Promise.all(others.map((host) => host.runOnConsole(waitFor(HAS_ENDED, 120))));
  }

  async #listStuck(): Promise<Finding[]> {
    const { clusters } = await this.#app.call('snapshot');
    return clusters.flatMap(({ findings }) => findings).filter(({ id }) => id === 'address-change-stuck');
  }

  async #runRemedy(finding: Finding | undefined): Promise<void> {
    for (const { command, node } of finding?.remedy?.steps ?? []) {
      if (this.#printed.includes(`${node}# ${command}`)) continue;
      this.#printed.push(`${node}# ${command}`);
      this.#log(`${node}# ${command}`);
      const { code, stderr } = await this.#host(node).attemptOnConsole(command);
      // A reboot may end the shell before it exits.
      assert.ok(code === 0 || command.endsWith('reboot'), `${node}# ${command}: ${stderr}`);
    }
  }

  /** Meanwhile it runs the commands that a finding leaves to the administrator. This costs far less than reading all facts. */
  async #waitForTimers(): Promise<void> {
    const haveEnded = async (): Promise<boolean> => {
      await this.#runRemedy((await this.#listStuck()).find(({ fix }) => fix === 'commands'));
      const answers = await Promise.all(this.#target.hosts.map((host) => host.attemptOnConsole(HAS_ENDED)));
      return answers.every(({ code }) => code === 0);
    };
    assert.ok(await until(haveEnded, SETTLE_MS, 1000), 'a rollback timer has not ended');
    this.#log('the timers have ended');
  }

  async #waitForFacts(expected: readonly Facts[]): Promise<NodeState[]> {
    const sorted = (facts: Facts): Facts => ({
      ...facts,
      stored: sortWords(facts['stored'] ?? ''),
      nodelist: sortWords(facts['nodelist'] ?? ''),
    });
    let nodes: NodeState[] = [];
    let violations: string[] = [];
    const isSettled = async (): Promise<boolean> => {
      nodes = await this.#read();
      const now = nodes.flatMap((node, index) => {
        const absent = Object.fromEntries(Object.keys(node.facts).map((fact) => [fact, '']));
        return compareFacts({ ...node, facts: sorted(node.facts) }, sorted({ ...absent, ...expected[index] }));
      });
      if (new Set(nodes.flatMap(({ files }) => files.map(({ text }) => text))).size > 1)
        now.push('the copies of corosync.conf differ');
      if (new Set(nodes.map(({ configVersion }) => configVersion)).size > 1)
        now.push('the nodes run different versions');
      now.push(...findLeftovers(nodes));
      if (now.join() !== violations.join()) this.#log(`waiting: ${now.length} differences, first: ${now[0] ?? 'none'}`);
      violations = now;
      return violations.length === 0;
    };
    await until(isSettled, SETTLE_MS, 2000);
    assert.deepEqual(violations, []);
    return nodes;
  }

  /** Resolves to the run log, once each guest or resource has started since then and still runs. None may ever have run twice. */
  async #waitForWorkloads(sinceMs: number): Promise<Run[]> {
    const { lab, workloads } = this.#target;
    let runs: Run[] = [];
    const listStopped = (): string[] =>
      workloads.filter((id) => !runs.some((run) => run.id === id && run.endMs === null && run.startMs >= sinceMs));
    const areRunning = async (): Promise<boolean> => {
      runs = (await lab.readRuns()).filter(({ id }) => workloads.includes(id));
      return listStopped().length === 0;
    };
    await until(areRunning, SETTLE_MS, 1000);
    assert.deepEqual(
      [
        ...listStopped().map((id) => `${id} has not started again`),
        ...findDoubleStarts(runs).map(([{ id }]) => `${id} ran twice`),
      ],
      [],
    );
    return runs;
  }

  /** Resolves to the outcome, and to the seconds from the plan to the end of the operation. */
  async run(
    testCase: AddressCase,
    variation: Variation = {},
  ): Promise<{ isKept: boolean; seconds: number; view: OperationView }> {
    const { confirmed = [], losesOutcome = false } = variation;
    const { fault, step, victim } = testCase;
    const target = this.#target;
    await this.#waitForApp();
    const before = await this.#read();
    const request = variation.request ?? (await this.#makeRequest(testCase, before));
    const earlierResets = target.listResets().length;
    const startedMs = Date.now();
    this.#printed = [];
    const view = await this.#runBlocked(testCase, request, () => this.#runWithFault(testCase, request, confirmed));
    const seconds = (Date.now() - startedMs) / 1000;
    this.#log(`the operation is ${view.state}: ${JSON.stringify(view.error ?? view.result)}`);

    if (fault === 'node-removed') {
      await this.#removeLostNode(victim, before);
      return { isKept: false, seconds, view };
    }
    const isUndisturbed =
      (fault === 'none' && !losesOutcome) || fault === 'all-rebooted' || (fault === 'link-down' && step === '');
    if (isUndisturbed) assert.equal(view.state, 'done');
    // The nodes must decide without an app.
    const wasKept = await waitForDecision(this.#host('hp1'), SETTLE_MS / 1000);
    if (fault === 'app-killed') await this.restartApp();
    // The fault follows "prove" so closely that the nodes may have voted, or not. Either way all must agree.
    const isKept = isUndisturbed || step === 'keep' || step === 'finish' || (step === 'prove' && wasKept);
    const expected = expectFacts(before, request, isKept);
    await this.#waitForTimers();
    if (fault === 'node-given-up') assert.match(this.#printed.at(-1) ?? '', /reboot$/);
    const after = await this.#waitForFacts(expected);
    if (isUndisturbed && before[0]?.configVersion === '') assert.equal(after[0]?.configVersion, '');
    const runs = await this.#waitForWorkloads(0);
    const hit = fault.startsWith('node-') ? [victim] : [];
    const others = this.#nodes.filter(({ name }) => !hit.includes(name));
    const outages = target.workloads.flatMap((id) => findOutages(runs, id, startedMs, Date.now()));
    assert.deepEqual(
      [
        ...findRestarts(after, before, hit),
        ...(await findQuorumLosses(others, startedMs + 1000)),
        ...(await findOutdatedStarts(this.#nodes, startedMs)),
        ...target
          .listResets()
          .slice(earlierResets)
          .flatMap((name) => (hit.includes(name) ? [] : `${name} was reset`)),
        ...outages.flatMap(({ node }) => (hit.includes(node ?? '') ? [] : `a guest or resource stopped on ${node}`)),
      ],
      [],
    );
    if (fault === 'all-rebooted') {
      await Promise.all(target.hosts.map((host) => target.setPower(host, false)));
      const bootedMs = Date.now();
      await Promise.all(target.hosts.map((host) => target.setPower(host, true)));
      await this.#waitForWorkloads(bootedMs);
      await this.#waitForFacts(expected);
      // A second start may follow the first by a round of HA.
      await this.#waitForWorkloads(bootedMs);
    }
    await this.#waitForApp();
    const hasForgotten = (): boolean => !readFileOrNull(join(this.#settings, 'moving-hosts.json'))?.includes('address');
    assert.ok(await until(hasForgotten, 60_000, 500), 'the app still tries both addresses of a host');
    return { isKept, seconds, view };
  }

  /** Follows the advice of the finding. The other nodes then return to their old addresses. */
  async #removeLostNode(victim: string, before: readonly NodeState[]): Promise<void> {
    const isAdvised = async (): Promise<boolean> =>
      (await this.#listStuck()).some(({ remedy }) => remedy?.text.includes('Remove a node from the cluster') === true);
    assert.ok(await until(isAdvised, 90_000, 1000), 'no finding advises the removal');
    const others = this.#target.hosts.filter(({ name }) => name !== victim);
    await others[0]?.runOnConsole(`pvecm delnode ${victim}`);
    for (const host of others) {
      const address = before[host.number - 1]?.facts[`address on ${this.#target.device}`] ?? assert.fail();
      await host.runOnConsole(`set -e
${waitFor(HAS_ENDED, 180)}
[ "$(ip -o -4 address show ${this.#target.device} | awk '{ print $4 }')" = ${address} ]
grep -x ' *ring0_addr: ${address.replace(/\/.*/, '')}' /etc/corosync/corosync.conf
pvecm status | grep '^Quorate: *Yes'
[ -z "$(ls /etc/pve | grep ringmaster-address)" ]`);
    }
  }

  async close(): Promise<void> {
    await this.#app.kill();
    rmSync(this.#settings, { recursive: true, force: true, maxRetries: 3 });
  }
}
