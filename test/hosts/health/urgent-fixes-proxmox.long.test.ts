/**
 * The faults of Proxmox VE that leave only a minute or two. The app only watches, as it does for an administrator, and HA keeps its real
 * rounds. The oracles are the watchdogs' resets and the guests' log.
 *
 * LOCAL_MODE_SECONDS=200 stays in local mode for longer than HA would need to start the guests twice.
 */
import assert from 'node:assert/strict';
import { after, afterEach, before, describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { findingText, withEffects, type Finding } from '../../../agent/core/health/finding.ts';
import { until } from '../../../agent/os/wait.ts';
import { listProblems } from '../../../agent/core/health/presenter/problems.ts';
import { ALARM_MS, assertProtectsFirst } from '../../fixes/forced-quorum.ts';
import { ProceduresOnPve } from '../adopted/proxmox/procedures-on-pve.ts';
import { whyNoHosts } from '../lab/host-lab.ts';
import { NODES } from '../proxmox/pve-hosts.ts';
import { findDoubleStarts } from '../run-log.ts';

/** The time that an administrator needs to read the alarm and the plan. */
const READING_MS = 10_000;
const HA_MS = 240_000;

/** systemd resumes a suspended process when it stops it. With this signal the process stays, as one that hangs does. */
const HANG_PMXCFS = `set -e
mkdir -p /run/systemd/system/pve-cluster.service.d
printf '[Service]\\nKillSignal=SIGWINCH\\n' > /run/systemd/system/pve-cluster.service.d/hang.conf
systemctl daemon-reload
kill -STOP "$(cat /run/pve-cluster.pid)"`;
const END_HANGING = 'rm -r /run/systemd/system/pve-cluster.service.d && systemctl daemon-reload';
const START_LOCAL_MODE = 'pmxcfs -l <&- >/dev/null 2>&1';

describe('the urgent fixes on Proxmox VE', { skip: whyNoHosts() }, () => {
  let on: ProceduresOnPve;
  let expectedResets: string[] = [];
  let faultMs = 0;

  const log = (event: string): void => console.log(`${((Date.now() - faultMs) / 1000).toFixed(1)} s: ${event}`);
  const listCauses = (): Finding[] => listProblems(on.cluster).map(({ finding }) => finding);
  const describeState = (): string => [on.cluster.health.headline, ...listCauses().map(findingText)].join('\n');
  const listRuns = async (): Promise<string[]> =>
    (await on.hosts.cluster.lab.readRuns()).map(({ endMs, id, node }) => `${id} ${node}${endMs ? ' ended' : ''}`);

  async function provoke(name: string, script: string): Promise<void> {
    await on.run(name, script);
    faultMs = Date.now();
  }

  /** Resolves to the first problem of the page, once that has this fault. */
  async function waitForFirst(fault: string, withinMs: number, holds = (_: Finding) => true): Promise<Finding> {
    const isFirst = (): boolean =>
      listCauses().some((found, index) => index === 0 && found.fault === fault && holds(found));
    assert.ok(await until(isFirst, withinMs, 100), `no alarm for ${fault} in time: ${describeState()}`);
    log(`${fault}: ${on.cluster.health.headline}`);
    return listCauses()[0] ?? assert.fail();
  }

  /** Runs Repair with its defaults, and resolves to its steps. */
  async function repair(readingMs = 0): Promise<string[]> {
    const { confirmations, id: planId, steps, ...plan } = await on.app.api.planRepair(on.cluster.id, {});
    assert.ok(steps.length > 0, JSON.stringify([plan.causes, plan.blockers]));
    log('planned');
    await sleep(readingMs);
    const confirmed = confirmations.map(({ id }) => id);
    await on.finish(on.app.api.repair(on.cluster.id, {}, { planId, confirmed }), 'done');
    log('repaired');
    return steps.map(({ title, where }) => `${where}: ${title}`);
  }

  async function waitUntilHealthy(): Promise<void> {
    await on.hosts.cluster.waitForHa();
    assert.ok(await until(() => on.cluster.health.isSound, HA_MS, 200), describeState());
  }

  /** Only a renewed lock keeps the watchdog alive, and an LRM reports "active" only with its lock. */
  async function waitForLock(name: string): Promise<void> {
    const sinceS = Math.ceil(Date.now() / 1000);
    const hasRenewed = async (): Promise<boolean> => {
      const { stdout } = await on.hosts.attempt('hp1', `cat /etc/pve/nodes/${name}/lrm_status`);
      return /"state": ?"active"/.test(stdout) && Number(/"timestamp": ?(\d+)/.exec(stdout)?.[1]) >= sinceS;
    };
    assert.ok(await until(hasRenewed, 60_000, 1000), `the LRM of ${name} is not active`);
  }

  before(async () => {
    on = await ProceduresOnPve.up({});
    await on.hosts.waitUntilWritable();
    // hp1 becomes the manager, so that no test waits for a new one.
    await Promise.all(['hp2', 'hp3'].map((name) => on.run(name, 'systemctl stop pve-ha-crm')));
    await on.hosts.cluster.addGuests(
      NODES.map((name, index) => ({ vmid: 101 + index, node: on.hosts.get(name), isHa: true })),
    );
    await Promise.all(['hp2', 'hp3'].map((name) => on.run(name, 'systemctl start pve-ha-crm')));
    await on.addHosts(NODES);
    await waitUntilHealthy();
  });
  afterEach(async () => {
    assert.deepEqual(findDoubleStarts(await on.hosts.cluster.lab.readRuns()), []);
    assert.deepEqual(
      on.hosts.cluster.resets.map(({ node }) => node),
      expectedResets,
    );
  });
  after(() => on?.remove());

  it('averts the reset of a node whose pmxcfs hangs', async () => {
    await provoke('hp2', HANG_PMXCFS);
    await waitForFirst('pmxcfs-hangs', 30_000, ({ remedy }) => remedy?.averts === 'reset');
    assert.deepEqual(await repair(READING_MS), ['hp2: Restart pve-cluster']);
    await on.run('hp2', END_HANGING);
    await waitForLock('hp2');
    await waitUntilHealthy();
  });

  it('averts the reset of a node whose Corosync has died', async () => {
    await provoke('hp2', 'systemctl kill --signal=KILL corosync');
    await waitForFirst('stopped', 25_000, ({ remedy }) => remedy?.averts === 'reset');
    assert.deepEqual(await repair(READING_MS), ['hp2: Start Corosync']);
    await waitForLock('hp2');
    await waitUntilHealthy();
  });

  it('averts the reset of a node whose Corosync is suspended', async () => {
    await provoke('hp2', 'systemctl kill --signal=STOP corosync');
    await waitForFirst('watchdog-stalled', 35_000, ({ remedy }) => remedy?.averts === 'reset');
    assert.deepEqual(await repair(READING_MS), ['hp2: Resume Corosync']);
    await waitForLock('hp2');
    await waitUntilHealthy();
  });

  it('raises the alarm for pmxcfs -l within ten seconds, and averts the reset of a node with guests', async () => {
    await on.run('hp2', 'systemctl stop pve-cluster corosync');
    await on.run('hp1', 'echo cluster > /etc/pve/kept');
    await provoke('hp2', START_LOCAL_MODE);
    // With these writes the local database would win.
    await on.run('hp2', 'for n in $(seq 200); do echo "$n" > /etc/pve/discarded; done');
    await waitForFirst('pmxcfs-local', ALARM_MS - (Date.now() - faultMs), ({ remedy }) => remedy?.averts === 'reset');
    await repair(READING_MS);
    await waitForLock('hp2');
    await waitUntilHealthy();
    await on.hosts.runOnAll('test -e /etc/pve/kept && test ! -e /etc/pve/discarded');
    await on.run('hp2', 'test -s /var/lib/pve-cluster/local-*/config.db');
    assert.deepEqual(await listRuns(), ['101 hp1', '102 hp2', '103 hp3']);
  });

  it('does not save a node without quorum, whose guest the others recover', async () => {
    // Unlike the rules of nft, this lasts across the reset.
    await on.run('hp3', 'cp -p /etc/corosync/authkey /root && head -c 256 /dev/urandom > /etc/corosync/authkey');
    await on.hosts.cluster.blockCorosync(on.hosts.get('hp3'), true);
    await provoke('hp3', HANG_PMXCFS);
    const findHang = () =>
      listCauses()
        .flatMap(withEffects)
        .find(({ fault }) => fault === 'pmxcfs-hangs');
    assert.ok(
      await until(() => findHang() !== undefined && on.cluster.islands.length === 2, 40_000, 200),
      describeState(),
    );
    assert.ok(
      listCauses().every(({ remedy }) => remedy?.averts === undefined),
      describeState(),
    );
    for (const { command, node } of findHang()?.remedy?.steps ?? assert.fail()) await on.run(node, command);
    expectedResets = ['hp3'];
    assert.ok(await until(() => on.hosts.cluster.resets.length > 0, 90_000, 200));
    await on.hosts.cluster.waitForBoots();
  });

  it('raises the alarm for "pvecm expected 1" within ten seconds, and advises no reconnection', async () => {
    const isBack = (): boolean => on.cluster.islands.length === 2 && on.cluster.health.reset === null;
    await on.app.api.reconnect(on.hostOf('hp3').id);
    assert.ok(await until(isBack, HA_MS, 200), describeState());
    // The readings that follow a new connection must be over.
    await sleep(12_000);
    await provoke('hp3', 'pvecm expected 1');
    try {
      await waitForFirst('split-brain', ALARM_MS);
      assertProtectsFirst(on.cluster);
    } finally {
      await on.run('hp3', 'systemctl restart corosync');
    }
  });

  // The copy on hp3 is from before its reset, so it still has vm:103 there.
  it('raises the alarm for pmxcfs -l within ten seconds, and averts the second start of every guest', async () => {
    await on.run('hp3', 'systemctl stop pve-cluster');
    await sleep(4000);
    await provoke('hp3', START_LOCAL_MODE);
    await waitForFirst('pmxcfs-local-ha', ALARM_MS);
    assert.deepEqual(await repair(READING_MS), ['hp3: Stop pve-ha-lrm', 'hp3: Stop pve-ha-crm']);
    // The locks expire after 120 s, and a manager fences the other nodes a minute later.
    await sleep(Number(process.env['LOCAL_MODE_SECONDS'] ?? 0) * 1000);
    await on.hosts.cluster.waitForHa();
    await on.run('hp3', 'cp -p /root/authkey /etc/corosync/authkey && systemctl stop corosync');
    await on.run('hp3', '! systemctl is-active pve-ha-lrm pve-ha-crm');
    await repair();
    await waitUntilHealthy();
    assert.equal(await on.run('hp3', 'systemctl is-active pve-ha-lrm pve-ha-crm'), 'active\nactive');
    assert.match((await listRuns()).join(), /^101 hp1,102 hp2,103 hp3 ended,103 hp[12]$/);
  });
});
