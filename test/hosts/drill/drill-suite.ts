/** The drills on a real cluster with HA and two links. README.md describes the environment variables. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, afterEach, before, describe, test } from 'node:test';
import type { Drill, DrillRequest, Fault } from '../../../agent/core/drill/drill.ts';
import { listRows } from '../../../agent/core/drill/rows.ts';
import { MARK_DIRECTORY } from '../../../agent/core/read-host/observation/read-operation-mark.ts';
import { until } from '../../../agent/os/wait.ts';
import { askMayStop } from '../../../electron/command/may-stop.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import type { HostApp } from '../../../electron/host/app.ts';
import { appOn, appWith } from '../app-on-host.ts';
import { createUser } from '../command/clusters.ts';
import { whyNoHosts, type HostLab } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';
import type { PowerSwitch } from '../power-switch.ts';
import { findDoubleStarts } from '../run-log.ts';

interface DrillRig {
  readonly lab: HostLab;
  readonly nodes: readonly Host[];
  readonly bundleDirectory?: string;
  /** The node that runs this workload is the victim. */
  readonly workload: string;
  /** The name of a workload in the run log. */
  logId(name: string): string;
  /** Missing where watchdogs fence. */
  readonly power?: PowerSwitch;
  /** Moves the workload to a node that may be isolated. */
  placeWorkload?(): Promise<unknown>;
  /** Starts a guest without HA on this node, and resolves to its name. */
  addPlainGuest?(node: Host): Promise<string>;
  /** Shortens the wait for the fencing of a node that is off. */
  hurry?(node: Host): Promise<void>;
  close(): Promise<void>;
}

/** The nodes must start corosync-qdevice, and qnetd must accept clients without TLS. */
export const addQDevice = (conf: string, qnetd: Host): string =>
  conf.replace(
    /provider: corosync_votequorum\n/,
    `$&  device {\n    model: net\n    votes: 1\n    net {\n      host: ${qnetd.address}\n      algorithm: ffsplit\n      tls: off\n    }\n  }\n`,
  );

const LEFTOVERS = `nft list tables | grep drill
systemctl list-units --all --no-legend 'ringmaster-drill*'
find /etc /run /var/lib /tmp /root -xdev -path /etc/pve -prune -o -name '*drill*' -print
timeout 10 cibadmin --query --scope constraints 2> /dev/null | grep drill
exit 0`;
const LAST_LINES = `journalctl -q -o short-precise --since=-5min | grep -E 'corosync|pacemaker-|pve-ha|ringmaster' | tail -n 120`;
const LINKS_DOWN = 'corosync-cfgtool -s | grep -c disconnected; exit 0';
const START_SERVICE = `echo 'use IO::Socket::INET; $s = IO::Socket::INET->new(LocalPort => 8080, Listen => 9); 1 while $s->accept' > /run/listen.pl
systemd-run --quiet perl /run/listen.pl`;
const HAS_VOTE = 'corosync-quorumtool -s | grep -qE "^ +0 +[1-9] +Qdevice"';

export function describeDrills(name: string, cases: readonly string[], open: () => Promise<DrillRig>): void {
  describe(`failure drills on ${name}`, { skip: whyNoHosts() }, () => {
    let settings: string;
    let rig: DrillRig;
    let app: HostApp;
    let isRefused = false;
    const startedMs = Date.now();
    const log = (line: string): void => console.log(`${Math.round((Date.now() - startedMs) / 1000)} s: ${line}`);
    const find = (): ClusterView | undefined =>
      app.snapshot().clusters.find(({ members }) => members.length === rig.nodes.length);
    const view = (): ClusterView => find() ?? assert.fail('the app shows no cluster');
    const last = (): Drill => view().drill?.last ?? assert.fail('the app shows no drill');
    const onAll = (script: string): Promise<string[]> =>
      Promise.all(rig.nodes.map(async (host) => (await host.attemptOnConsole(script)).stdout.trim()));
    const findRun = async (workload: string) =>
      (await rig.lab.readRuns()).findLast(({ endMs, id }) => id === rig.logId(workload) && endMs === null);

    async function reopen(): Promise<void> {
      app.close();
      app = appWith(rig.lab, settings, rig.bundleDirectory);
      assert.ok(await until(() => find()?.drill !== undefined, 90_000, 200), 'the app has not found the drill');
    }

    async function findVictim(): Promise<Host> {
      await rig.placeWorkload?.();
      assert.ok(await until(async () => (await findRun(rig.workload)) !== undefined, 120_000, 500));
      const run = await findRun(rig.workload);
      return rig.nodes.find((host) => host.name === run?.node) ?? assert.fail();
    }

    /** The checks need a moment after a boot or a drill. */
    async function start(fault: Fault, more: Partial<DrillRequest> = {}): Promise<void> {
      const request = { fault, guests: null, watch: null, ...more };
      let problem = '';
      const hasStarted = async (): Promise<boolean> => {
        try {
          const workloads = [rig.workload, ...(view().workloads ?? []).map(({ id }) => id)];
          await app.api.startDrill(view().id, request, { clusterName: view().name, workloads });
          return true;
        } catch (error) {
          if (problem !== String(error)) log((problem = String(error)));
          return false;
        }
      };
      // After a lasting refusal, the other drills would only wait for the same.
      isRefused = !(await until(hasStarted, isRefused ? 0 : 75_000, 3000));
      assert.ok(!isRefused, problem);
      log(`started: ${last().plan.title}`);
    }

    /** `onStep` gets each new sentence on what the drill waits for. */
    async function finish(killsApp: boolean, onStep?: (drill: Drill) => Promise<unknown>): Promise<Drill> {
      let seen: string | null = null;
      let alarm: string | undefined;
      const killedAt = new Set<string | null>();
      const hasEnded = async (): Promise<boolean> => {
        const drill = find()?.drill?.last;
        if (drill?.outcome) return true;
        const { headline, isSound = true, level } = find()?.health ?? {};
        assert.notEqual(level, 'split-brain', headline);
        if (!isSound && headline !== alarm) log(`alarm: ${(alarm = headline)}`);
        if (drill === undefined || drill.waitsFor === seen) return false;
        log((seen = drill.waitsFor) ?? '');
        await onStep?.(drill);
        const isFaultMade = drill.waitsFor !== 'Starting the drill.' && !seen?.endsWith('to leave the node.');
        if (isFaultMade && (killsApp || process.env['DRILLS_KILL']) && !killedAt.has(seen)) await reopen();
        killedAt.add(seen);
        return false;
      };
      assert.ok(await until(hasEnded, 420_000, 200), `the drill has not ended: ${seen}`);
      const [drill = assert.fail()] = await app.api.drills(view().id);
      const rows = listRows(drill).map((row) => `  ${row.title}: ${row.measured} (forecast: ${row.forecast})`);
      log([JSON.stringify(drill.outcome), ...rows].join('\n'));
      return drill;
    }

    async function assertClean(): Promise<void> {
      assert.equal((await onAll(LEFTOVERS)).join(''), '');
      assert.deepEqual(findDoubleStarts(await rig.lab.readRuns()), []);
    }

    /** The nodes share this machine's clock. */
    async function assertTimes({ measured: { failure, recovered }, plan }: Drill, failedMs: number): Promise<void> {
      const runs = await rig.lab.readRuns();
      assert.ok(failure !== null && recovered.length > 0 && recovered.length === plan.forecast.interrupted.length);
      const errors = recovered.map(({ atS, name: workload, node }) => {
        const run = runs.find((own) => own.id === rig.logId(workload) && own.node === node && own.startMs > failedMs);
        return atS * 1000 - ((run?.startMs ?? NaN) - failedMs);
      });
      log(`the report differs from the run log by ${errors.map(Math.round).join(', ')} ms`);
      assert.ok(errors.every((ms) => Math.abs(ms) <= 2000));
    }

    async function moveBack({ id }: Drill): Promise<void> {
      const { operation } = await app.api.moveBackAfterDrill(view().id, id);
      const read = () => app.snapshot().operations.find((own) => own.id === operation);
      assert.ok(await until(() => read()?.state !== 'running', 240_000, 500));
      assert.equal(read()?.error, null);
      assert.deepEqual(last().away, []);
    }

    /** Stops the timer that removes the table, so that only the kernel can end the block. */
    async function expireWithoutApp(isBlocked: () => Promise<boolean>): Promise<void> {
      assert.ok(await until(() => last().measured.failure !== null, 60_000, 200));
      const { faultMs, plan } = last();
      app.close();
      await onAll('systemctl stop ringmaster-drill.timer');
      assert.ok(await until(isBlocked, plan.blockS * 1000, 500), 'the block has no effect');
      assert.ok(await until(async () => !(await isBlocked()), (plan.blockS + 60) * 1000, 500), 'the block stays');
      assert.ok(Date.now() > (faultMs ?? 0) + (plan.blockS - 5) * 1000, 'the block has ended early');
      const counts = await onAll('nft list table inet ringmaster_drill | grep -c "expires\\|hook input"');
      assert.deepEqual([...new Set(counts)], ['1']);
      await reopen();
      assert.equal((await finish(false)).outcome?.kind, 'passed');
      await assertClean();
    }

    const isWell = async (): Promise<boolean> =>
      (await findRun(rig.workload)) !== undefined &&
      view().members.every(({ state }) => state === 'member') &&
      view().health.checks.some((check) => check.id === 'workloads' && check.answer === 'yes');
    const hasLinkDown = async (): Promise<boolean> => (await onAll(LINKS_DOWN)).some((count) => count !== '0');

    const CASES: Readonly<Record<string, readonly [string, () => Promise<void>]>> = {
      link: [
        'the block of the active link of one node ends in the kernel',
        async () => {
          await start({ kind: 'link', link: 0, node: 'hp2' });
          await expireWithoutApp(hasLinkDown);
        },
      ],
      refusals: [
        'a drill that could fence the others, or could not be measured, is refused',
        async () => {
          const [other = assert.fail(), host = assert.fail()] = rig.nodes;
          const refusalOf = async (fault: Fault): Promise<string> =>
            (await app.api.planDrill(view().id, { fault, guests: null, watch: null })).refusals.join(' ');
          const isolate = { kind: 'isolate', node: host.name } as const;
          await host.run('crm_attribute --name no-quorum-policy --update ignore');
          const ignoring = await refusalOf(isolate).finally(() =>
            host.run('crm_attribute --name no-quorum-policy --delete'),
          );
          assert.match(ignoring, /no-quorum-policy is ignore/);
          const folder = '/run/systemd/journald.conf.d';
          await other.run(
            `mkdir -p ${folder}; printf '[Journal]\\nMaxLevelStore=err\\n' > ${folder}/zz.conf; systemctl restart systemd-journald`,
          );
          const blind = await refusalOf(isolate).finally(() =>
            other.run(`rm ${folder}/zz.conf; systemctl restart systemd-journald`),
          );
          assert.match(blind, new RegExp(`could not be measured.*syslog of ${other.name}\\.`));
          assert.doesNotMatch(await refusalOf(isolate), /could not be measured|could fence/);
        },
      ],
      qdevice: [
        'the block of the QDevice ends in the kernel',
        async () => {
          await start({ kind: 'qdevice' });
          await expireWithoutApp(async () => (await onAll(`${HAS_VOTE} || echo no`)).includes('no'));
        },
      ],
      stop: [
        'Stop ends the block of a whole link at once',
        async () => {
          await start({ kind: 'link', link: 1, node: null });
          const isAllDown = async (): Promise<boolean> =>
            (await onAll(LINKS_DOWN)).every((count) => Number(count) === rig.nodes.length - 1);
          assert.ok(await until(isAllDown, 20_000, 300));
          await app.api.stopDrill(view().id);
          assert.equal(last().outcome?.kind, 'stopped');
          await assertClean();
          assert.ok(await until(async () => !(await hasLinkDown()), 15_000, 300));
        },
      ],
      command: [
        'the command needs its flags, and Ctrl+C ends its block',
        async () => {
          const user = createUser(rig.lab, rig.nodes);
          const args = ['drill', rig.nodes[0]?.address ?? '', '--timeout', '150'];
          try {
            const unconfirmed = await user.run(...args, '--isolate', (await findVictim()).name, '--yes');
            assert.match(unconfirmed.stderr, /Nothing was changed\..*--confirm/s, unconfirmed.all);
            assert.equal(unconfirmed.code, 2);
            const running = user.start(...args, '--link', '1', '--yes', '--json');
            const hasBlock = async (): Promise<boolean> => running.child.exitCode !== null || hasLinkDown();
            assert.ok(await until(hasBlock, 150_000, 500));
            running.child.kill('SIGINT');
            const { all, code, stdout } = await running.ended;
            assert.deepEqual([code, (JSON.parse(stdout) as { outcome: string }).outcome], [1, 'stopped'], all);
          } finally {
            user.remove();
          }
          await assertClean();
          assert.ok(await until(async () => !(await hasLinkDown()), 15_000, 300));
        },
      ],
      colleagues: [
        'of two commands with their own settings only one drills, and every other computer names that drill',
        async () => {
          const users = ['0', '1'].map((link) => ({ link, user: createUser(rig.lab, rig.nodes) }));
          const target = [rig.nodes[0]?.address ?? '', '--timeout', '150'];
          const pairs = (rig.nodes.length * (rig.nodes.length - 1)) / 2;
          const namesDrill = /"Failure drill: Block link \d on all nodes" is in progress, started by \S+@/;
          try {
            const drills = users.map(({ link, user }) => user.start('drill', ...target, '--link', link, '--yes'));
            const loser = await Promise.race(drills.map(({ ended }) => ended));
            assert.equal(loser.code, 2, loser.all);
            assert.match(loser.stderr, namesDrill);
            assert.ok(await until(() => view().facts.linksDown.length === pairs, 25_000, 100));
            assert.ok(await until(() => view().health.label === 'Failure drill', 5000, 100), view().health.headline);
            await assert.rejects(app.api.planShutdown(view().id, { killAfterS: null }), namesDrill);
            if (rig.bundleDirectory !== undefined)
              for (const printed of await onAll('pvecm rekey 2>&1')) assert.match(printed, namesDrill);
            const mayStop = await askMayStop(app, view().id, [1]);
            assert.equal(mayStop.answer, 'no');
            assert.match(mayStop.findings.map(({ message }) => message).join(), namesDrill);
            const codes = await Promise.all(drills.map(async ({ ended }) => (await ended).code));
            assert.deepEqual(new Set(codes), new Set([0, 2]));
            assert.equal((await onAll(`cat ${MARK_DIRECTORY}/*`)).join(''), '');
          } finally {
            for (const { user } of users) user.remove();
          }
          await assertClean();
        },
      ],
      isolate: [
        'an isolated node is fenced, although the app is killed after each step',
        async () => {
          const victim = await findVictim();
          const fault = { kind: 'isolate', node: victim.name } as const;
          const guest = await rig.addPlainGuest?.(victim);
          if (guest !== undefined) {
            const { refusals } = await app.api.planDrill(view().id, { fault, guests: null, watch: null });
            assert.ok(
              refusals.some((refusal) => refusal.startsWith(`HA does not manage ${guest}`)),
              refusals.join(),
            );
          }
          await start(fault, { guests: 'migrate' });
          const [other = assert.fail()] = rig.nodes.filter((host) => host !== victim);
          const readLeftMs = `nft list table inet ringmaster_drill | sed -n 's/.* expires \\([0-9a-z]*\\).*/\\1/p' | head -n 1; date +%s%3N`;
          let failedMs = NaN;
          const drill = await finish(true, async ({ plan }) => {
            const [left = '', now] = (await other.attemptOnConsole(readLeftMs)).stdout.trim().split('\n');
            const part = (unit: string): number => Number(new RegExp(`(\\d+)${unit}(?!s)`).exec(left)?.[1] ?? 0);
            // The kernel's own countdown tells when the block began.
            if (now !== undefined)
              failedMs = Number(now) + part('m') * 60_000 + part('s') * 1000 + part('ms') - plan.blockS * 1000;
          });
          assert.equal(drill.outcome?.kind, 'passed');
          if (guest !== undefined)
            assert.ok((await rig.lab.readRuns()).every((run) => run.id !== rig.logId(guest) || !run.wasKilled));
          assert.equal(view().drill?.failover?.hasPassed, true);
          await moveBack(drill);
          assert.equal((await findRun(rig.workload))?.node, victim.name);
          await assertClean();
          const { incidents } = await app.api.incidents(view().id, drill.faultMs ?? 0);
          const backMs = (drill.faultMs ?? 0) + (drill.measured.steps.at(-1)?.atS ?? 0) * 1000;
          const during = incidents.filter(
            ({ begin }) => Date.parse(begin) > (drill.faultMs ?? 0) - 5000 && Date.parse(begin) < backMs,
          );
          assert.deepEqual(
            during.map(({ headline }) => headline),
            ['Ringmaster ran a failure drill'],
          );
          await app.api.checkUp(view().id);
          assert.ok(view().health.causes.every(({ fault: id }) => id !== 'node-fenced'));
          await assertTimes(drill, failedMs);
        },
      ],
      race: [
        'the isolation of one of two nodes is refused',
        async () => {
          const fault = { kind: 'isolate', node: (await findVictim()).name } as const;
          const { refusals } = await app.api.planDrill(view().id, { fault, guests: null, watch: null });
          assert.match(refusals.join(), /either side could fence the other/);
        },
      ],
      'lost-race': [
        'the report says so when the isolated one of two nodes may win, and nothing runs twice',
        async () => {
          const power = rig.power ?? assert.fail();
          const victim = await findVictim();
          power.failsFor.add(victim);
          await start({ kind: 'isolate', node: victim.name });
          const { outcome } = await finish(false).finally(() => power.failsFor.clear());
          assert.equal(outcome?.kind, 'failed');
          assert.match(outcome.wayOut ?? '', /has kept quorum, so it may fence the other node/);
          assert.ok(await until(isWell, 240_000, 1000), view().health.headline);
          log(`fenced: ${power.fenced.join(' ')}`);
          assert.deepEqual(findDoubleStarts(await rig.lab.readRuns()), []);
        },
      ],
      power: [
        'the app measures a power cut, and the outage of a service',
        async () => {
          const victim = await findVictim();
          const guest = await rig.addPlainGuest?.(victim);
          await victim.runOnConsole(START_SERVICE);
          await start(
            { kind: 'power', node: victim.name },
            { guests: 'shut-down', watch: { address: victim.address, port: 8080 } },
          );
          const times = { offMs: NaN, onMs: NaN };
          const drill = await finish(false, async ({ waitsFor }) => {
            if (waitsFor?.startsWith('Cut the power') === true && victim.isOn) {
              rig.power?.withoutSupply.add(victim);
              victim.isPowerCutSilent = true;
              const beforeMs = Date.now();
              await victim.cutPower();
              times.offMs = (beforeMs + Date.now()) / 2;
            } else if (waitsFor?.startsWith(`Power ${victim.name} on`) === true && !victim.isOn) {
              rig.power?.withoutSupply.clear();
              times.onMs = Date.now();
              await victim.start();
              await victim.runOnConsole(START_SERVICE);
            } else if (waitsFor === 'Waiting for the node to be fenced.') await rig.hurry?.(victim);
          });
          assert.equal(drill.outcome?.kind, 'passed');
          if (guest !== undefined)
            assert.equal((await rig.lab.readRuns()).find(({ id }) => id === rig.logId(guest))?.wasKilled, false);
          await assertClean();
          const outage = drill.outages.find(({ toMs }) => (toMs ?? Infinity) > times.onMs);
          assert.ok(
            drill.wasUnattended || Math.abs((outage?.fromMs ?? 0) - times.offMs) < 2000,
            JSON.stringify([drill.outages, times]),
          );
          await assertTimes(drill, times.offMs);
        },
      ],
      'broken-fence': [
        'a fence device that only passes its monitor fails the drill, and the workloads return',
        async () => {
          const power = rig.power ?? assert.fail();
          const victim = await findVictim();
          power.isEnabled = false;
          await start({ kind: 'isolate', node: victim.name });
          const { id, outcome } = await finish(false);
          assert.equal(outcome?.kind, 'failed');
          assert.match(
            outcome.reasons.join('\n'),
            new RegExp(`^The fencing of ${victim.name} failed\\. .* reports: ".+"$`),
          );
          assert.match(outcome.wayOut ?? '', /rejoins and HA starts the workloads again.*fix the fence device/);
          await assertClean();
          assert.ok(await until(isWell, 120_000, 1000), view().health.headline);
          assert.deepEqual(findDoubleStarts(await rig.lab.readRuns()), []);
          assert.equal(view().drill?.failover?.hasPassed, false);
          assert.match(await app.api.drillReport(view().id, id, 'html'), /Failed\.[^]*pacemaker-(fenced|controld)/);
        },
      ],
    };

    before(async () => {
      settings = mkdtempSync(join(tmpdir(), 'ringmaster-app-'));
      rig = await open();
      app = await appOn(
        rig.lab,
        settings,
        rig.bundleDirectory,
        rig.lab.hosts.filter(({ isOn }) => isOn),
      );
      assert.ok(await until(() => find()?.facts.nodes.every(({ hasReported }) => hasReported) === true, 120_000, 500));
      log('the cluster is ready');
    });
    afterEach(async () => {
      if (find()?.drill?.last.outcome === null) await app.api.stopDrill(view().id);
    });
    after(async () => {
      app?.close();
      await rig?.close();
      rmSync(settings, { recursive: true, force: true, maxRetries: 3 });
    });

    for (const id of process.env['DRILLS']?.split(',') ?? cases) {
      const [title, run] = CASES[id] ?? assert.fail(`there is no drill ${id}`);
      test(title, () =>
        run().catch(async (error: unknown) => {
          log(`${id} has failed: ${error instanceof Error ? error.stack : ''}`);
          log([JSON.stringify(find()?.drill?.last.measured), ...(await onAll(LAST_LINES))].join('\n\n'));
          throw error;
        }),
      );
    }
  });
}

export const CASES_WITH_WATCHDOG = ['isolate', 'power', 'stop', 'command', 'colleagues', 'link', 'qdevice'];
export const CASES_WITH_DEVICE = [...CASES_WITH_WATCHDOG, 'broken-fence'];
/** For two nodes without a QDevice, whose fencing delay favors the first. */
export const CASES_WITH_RACE = ['refusals', 'isolate', 'power', 'link', 'lost-race'];
