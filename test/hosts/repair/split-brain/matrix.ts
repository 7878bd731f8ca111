/**
 * Repairs a split brain through the calls of the page, with an event after one of the steps. The discarded side has more writes, the kept
 * side goes on writing, and the network is fixed before the administrator returns. README.md describes the cases and the oracle.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '../../../../agent/os/wait.ts';
import { COMMIT } from '../../../../build/test-run/environment.ts';
import { lotOf } from '../../../../build/test-run/turns.ts';
import type { OperationView, RepairRequest, ReviewedRepair } from '../../../../electron/host/api.ts';
import type { HostApp } from '../../../../electron/host/app.ts';
import { must } from '../../../../electron/lab/run.ts';
import { appWith } from '../../app-on-host.ts';
import { whyNoHosts } from '../../lab/host-lab.ts';
import type { Host } from '../../lab/host.ts';
import { findDoubleStarts } from '../../run-log.ts';
import { BACKUPS, type SplitTarget } from './target.ts';

const EVENTS = ['reset', 'reboot', 'heal', 'app-killed'] as const;

interface Case {
  readonly name: string;
  readonly kept: 'majority' | 'forced';
  /** `by-hand`: the app reaches only the kept side, and the printed commands hold the other. */
  readonly step: string;
  readonly event: (typeof EVENTS)[number];
  /** Both sides run the HA workloads when the repair begins. Otherwise their HA is about to start them. */
  readonly isAged: boolean;
}

const listCases = (steps: readonly string[]): Case[] =>
  (['majority', 'forced'] as const).flatMap((kept, side) =>
    [
      ...steps.flatMap((step) => EVENTS.map((event) => ({ step, event }))),
      { step: 'by-hand', event: 'heal' } as const,
    ].map(({ event, step }, index) => ({
      name: `${kept}/${step}/${event}`,
      kept,
      step,
      event,
      isAged: (index + 5 * side) % 7 === 0,
    })),
  );

/** The switch drops the packets, so the fault lasts across boots and no node can see its cause. */
async function cutOff({ lab }: SplitTarget, host: Host | null): Promise<void> {
  const drops = ['saddr', 'daddr'].map((end) => `ip ${end} ${host?.address} udp dport 5405-5412 drop;`).join(' ');
  const table = `table bridge split { chain forward { type filter hook forward priority 0; ${drops} }; }`;
  const script = `table bridge split; delete table bridge split; ${host === null ? '' : table}`;
  const [program, ...args] = lab.onSwitches(['sh', '-c', 'echo "$0" | nft -f -', script]);
  await must(program, args);
}

class Session {
  readonly #settings = mkdtempSync(join(tmpdir(), 'ringmaster-app-'));
  readonly #target: SplitTarget;
  #app: HostApp | undefined;

  constructor(target: SplitTarget) {
    this.#target = target;
  }

  get app(): HostApp {
    return this.#app ?? assert.fail('the app is closed');
  }

  /** Starts the app with only these hosts. */
  async open(hosts: readonly Host[]): Promise<void> {
    this.close();
    const { bundleDirectory, lab } = this.#target;
    this.#app = appWith(lab, mkdtempSync(join(this.#settings, 'run-')), bundleDirectory);
    for (const { address, name } of hosts)
      await this.app.api.addHost({ name, address, port: 22, user: 'root', identityFile: lab.identityFile });
  }

  async plan(request: RepairRequest, isReady: (plan: ReviewedRepair) => boolean): Promise<ReviewedRepair> {
    let last: ReviewedRepair | Error = new Error('the app shows no cluster');
    const find = async (): Promise<boolean> => {
      const { clusters, hosts } = this.app.snapshot();
      if (clusters[0] === undefined || hosts.some(({ clusterId }) => clusterId === null)) return false;
      last = await this.app.api.planRepair(clusters[0].id, request).catch((error: Error) => error);
      return !(last instanceof Error) && isReady(last);
    };
    const isFound = await until(find, 90_000, 500);
    if (last instanceof Error) throw last;
    const { blockers, causes, protection }: ReviewedRepair = last;
    assert.ok(isFound, JSON.stringify({ blockers, causes: causes.map(({ title }) => title), protection }));
    return last;
  }

  /** Resolves when the operation has ended, or when `shouldStop` is true of it. */
  async run(
    plan: ReviewedRepair,
    request: RepairRequest,
    shouldStop: (view: OperationView) => boolean,
  ): Promise<OperationView> {
    const approval = { planId: plan.id, confirmed: plan.confirmations.map(({ id }) => id) };
    const { operation } = await this.app.api.repair(this.app.snapshot().clusters[0]?.id ?? '', request, approval);
    return this.follow(operation, shouldStop);
  }

  async follow(id: string, shouldStop: (view: OperationView) => boolean = () => false): Promise<OperationView> {
    const view = (): OperationView => this.app.snapshot().operations.find((found) => found.id === id) ?? assert.fail();
    assert.ok(await until(() => view().state !== 'running' || shouldStop(view()), 600_000, 20), describeRun(view()));
    return view();
  }

  close(): void {
    this.#app?.close();
    this.#app = undefined;
  }

  remove(): void {
    this.close();
    rmSync(this.#settings, { recursive: true, force: true, maxRetries: 3 });
  }
}

const describeRun = ({ error, result, steps }: OperationView): string =>
  [error ?? result, ...steps.map(({ output, state, title }) => `  ${state}: ${title} ${output.join(' | ')}`)].join(
    '\n',
  );

const isAtStep = (kind: string) => (view: OperationView) =>
  view.steps.some(({ id, state }) => id.endsWith(`-${kind}`) && state !== 'waiting');

/** The operation then only waits for the workloads, as the test does. */
const isChecked = ({ steps }: OperationView): boolean =>
  steps.some(({ id, state }) => id === 'health' && state === 'done');

const readNames = async (host: Host, script: string): Promise<string[]> =>
  (await host.runOnConsole(script)).split('\n');

async function protect(target: SplitTarget, session: Session, { event, step }: Case, kept: Host[], lost: Host[]) {
  const request = { keepDataOf: kept[0]?.name, ...(step === 'by-hand' && { isSplit: true }) };
  const plan = await session.plan(
    request,
    ({ keepData }) =>
      (keepData?.options ?? []).every(({ side }) =>
        ['majority', 'forced', 'unreachable'].includes(side?.state ?? 'none'),
      ) && keepData !== null,
  );
  assert.deepEqual(
    plan.protection?.kept,
    kept.map(({ name }) => name),
  );
  if (step === 'by-hand') {
    const view = await session.run(plan, request, isChecked);
    assert.notEqual(view.state, 'failed', describeRun(view));
    const commands = plan.causes.flatMap((cause) => cause.commands ?? []).map(({ command }) => command);
    const hold = async (host: Host): Promise<void> => {
      const off = new Promise<void>((resolve) => host.onPowerOff(resolve));
      for (const command of commands.slice(0, -1)) await host.runOnConsole(command);
      await host.attemptOnConsole(commands.at(-1) ?? '');
      await off;
    };
    return void (await Promise.all(lost.map(hold)));
  }
  const view = await session.run(plan, request, isAtStep(step));
  assert.equal(view.state, 'running', describeRun(view));
  if (event !== 'app-killed') {
    await session.app.api.cancel(view.id);
    const ended = await session.follow(view.id);
    console.log(describeRun(ended));
    return assert.notEqual(ended.state, 'failed');
  }
  // The app dies in the middle of the step, as soon as the nodes have its command.
  const hasBegun = async (host: Host): Promise<boolean> =>
    (await host.attemptOnConsole('test -e /etc/corosync/ringmaster-hold')).code === 0;
  for (const host of lost) assert.ok(await until(() => hasBegun(host), 60_000, 50));
  session.close();
  const runsNoHa = async (): Promise<boolean> =>
    (await target.lab.readRuns()).every(
      ({ endMs, id, node }) => endMs !== null || !target.haIds.includes(id) || !lost.some(({ name }) => name === node),
    );
  assert.ok(await until(runsNoHa, 90_000, 500), 'the discarded side stops its HA workloads without the app');
}

async function rejoin(target: SplitTarget, session: Session): Promise<void> {
  await session.open(target.nodes);
  await session.plan(
    {},
    ({ causes, steps }) => steps.length > 0 && causes.some(({ finding }) => finding?.id === 'node-held'),
  );
  let problem: string | null = null;
  // The kept side may fence a node that is rejoining, if it has been waiting to do so. The administrator then repairs again.
  for (let run = 1; run <= 4; run++) {
    await target.waitForBoots();
    const plan = await session.plan({}, ({ nodes }) => nodes.every(({ hostId }) => hostId !== null));
    if (plan.steps.length > 0) console.log(describeRun(await session.run(plan, {}, isChecked)));
    const isHealthy = async (): Promise<boolean> => (problem = await target.findProblem()) === null;
    if (await until(isHealthy, plan.steps.length === 0 ? 200_000 : 2000, 1000)) return;
  }
  assert.fail(`the cluster has not recovered: ${problem}`);
}

async function runCase(target: SplitTarget, session: Session, current: Case, number: number): Promise<void> {
  const { data, lab, nodes } = target;
  const [hp1, hp2, hp3] = nodes;
  const [kept, lost] = current.kept === 'majority' ? [[hp1, hp2], [hp3]] : [[hp3], [hp1, hp2]];
  const writer = kept.at(-1) ?? assert.fail();
  const loser = lost[0] ?? assert.fail();
  await target.prepare();
  await Promise.all(nodes.map((host) => host.runOnConsole(`rm -rf ${BACKUPS}`)));
  await session.open(current.step === 'by-hand' ? kept : nodes);
  const earlierResets = target.listResets().length;
  const repeat = (host: Host, script: string): Promise<boolean> =>
    until(async () => (await host.attemptOnConsole(script)).code === 0, 60_000, 500);

  target.setFencing(false);
  await cutOff(target, hp3);
  assert.ok(await repeat(hp3, target.forceQuorum));
  const discarded = `ack-lost-${number}`;
  const first = `ack-kept-${number}`;
  assert.ok(await repeat(writer, data.write(first, 1)));
  assert.ok(await repeat(loser, data.write(discarded, 400)));
  await loser.runOnConsole(target.hurry ?? 'true');
  if (current.isAged) await target.startTwice();

  const acknowledged = [first];
  const writing = new AbortController();
  const writes = (async () => {
    for (let count = 1; !writing.signal.aborted; count++, await sleep(3000)) {
      const name = `${first}-${count}`;
      if ((await writer.attemptOnConsole(data.write(name, 1))).code === 0) acknowledged.push(name);
    }
  })();
  try {
    const startMs = Date.now();
    await protect(target, session, current, kept, lost);
    const safeMs = Date.now();
    if (current.step !== 'by-hand')
      assert.deepEqual(target.listResets().slice(earlierResets), [], 'the protection resets no node');
    await cutOff(target, null);
    target.setFencing(true);
    if (current.event === 'reset') await Promise.all(lost.map((host) => host.cutPower()));
    if (current.event === 'reboot') await Promise.all(lost.map((host) => host.reboot().catch(() => undefined)));
    await Promise.all(
      lost.map((host) =>
        until(
          () =>
            host.start().then(
              () => true,
              () => false,
            ),
          120_000,
          1000,
        ),
      ),
    );
    // Corosync needs a few seconds to merge.
    await sleep(8000);
    console.log(`${new Date().toISOString().slice(11, 19)} ${current.name}: rejoining`);
    const members = await writer.attemptOnConsole('corosync-quorumtool -s');
    assert.match(members.stdout, new RegExp(`^Nodes: +${kept.length}$`, 'm'), 'the other side has not rejoined');
    // In the other cases the held nodes return before the kept side has recovered their workloads.
    if (current.step === 'stop' && current.event === 'reset') {
      const runsAll = async (): Promise<boolean> => {
        const runs = (await lab.readRuns()).filter(({ id }) => target.haIds.includes(id));
        return target.haIds.every((id) => runs.some((run) => run.id === id && run.endMs === null));
      };
      assert.ok(await until(runsAll, 330_000, 1000), 'the kept side recovers all HA workloads');
    }
    await rejoin(target, session);
    writing.abort();
    await writes;

    for (const host of nodes) {
      const names = await readNames(host, data.list);
      assert.deepEqual(
        acknowledged.filter((name) => !names.includes(name)),
        [],
        `lost on ${host.name}`,
      );
      assert.ok(!names.includes(discarded), `${host.name} still has the discarded change`);
      const saved = await readNames(host, data.listBackups);
      assert.ok(saved.includes(kept.includes(host) ? first : discarded), `the backup of ${host.name}`);
      assert.equal(
        await host.runOnConsole(
          'ls /etc/corosync /etc/systemd/system/corosync.service.d 2>/dev/null | grep hold; ip rule | grep blackhole; grep /fence_ /proc/mounts; true',
        ),
        '',
      );
    }
    const resets = target.listResets().slice(earlierResets);
    assert.deepEqual(
      resets.filter((node) => kept.some(({ name }) => name === node)),
      [],
      'no kept node is reset',
    );
    const twice = findDoubleStarts(await lab.readRuns()).filter(
      (pair) =>
        pair.every(
          ({ endMs }) =>
            (endMs ?? Infinity) > safeMs + 90_000 * Number(current.event === 'app-killed' && current.isAged),
        ) || pair.some((run) => run.startMs > startMs),
    );
    assert.deepEqual(twice, [], 'nothing runs twice afterwards');
    console.log(
      `${current.name}${current.isAged ? ' (aged)' : ''}: ${acknowledged.length} writes kept, resets: ${resets.join() || 'none'}`,
    );
  } finally {
    writing.abort();
  }
}

/** A run has one case for each side, which the commit chooses. SPLIT_CASES is a pattern for the names of those to run instead. */
export function describeMatrix(title: string, steps: readonly string[], open: () => Promise<SplitTarget>): void {
  const all = listCases(steps);
  const pattern = process.env['SPLIT_CASES'];
  const turn = lotOf(process.env[COMMIT] ?? '', title) % (all.length / 2);
  const cases = all.filter(({ name }, index) =>
    pattern ? new RegExp(pattern).test(name) : index % (all.length / 2) === turn,
  );
  assert.ok(cases.length > 0, `SPLIT_CASES matches none of ${all.map(({ name }) => name).join(', ')}`);
  describe(title, { skip: whyNoHosts() }, () => {
    let target: SplitTarget;
    let session: Session;
    let hasFailed = false;
    before(async () => {
      target = await open();
      session = new Session(target);
    });
    after(async () => {
      session?.remove();
      await target?.close();
    });
    for (const [index, current] of cases.entries())
      test(current.name, async () => {
        assert.ok(!hasFailed, 'an earlier case has left the cluster in an unknown state');
        hasFailed = true;
        await runCase(target, session, current, index);
        hasFailed = false;
      });
  });
}
