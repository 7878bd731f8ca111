/** Power outages on two nodes that pcs manages, with the manual's recipe for NUT. Each test but the last leaves a healthy cluster. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { stopUnit } from '../../broken-states/fault.ts';
import { whyNoHosts } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';
import { setEnabled } from '../matrix-hosts.ts';
import { PACEMAKER_FACTS, PcsCluster } from '../pcs-cluster.ts';
import { LOG_RESOURCES } from '../resource-log.ts';
import { findDoubleStarts } from '../run-log.ts';
import { Ups } from './ups.ts';

/** Longer than systemd's limit for NUT's own command, and than the first wait of the nodes' last resort. */
const SLOW_STOP_S = 125;

/** pcsd would take most of the time of each boot. */
const PREPARE = `${stopUnit('pcsd pcsd-ruby')}
${setEnabled('pcsd pcsd-ruby', false)}
${LOG_RESOURCES}
sed -i '1a [ "$1 $OCF_RESOURCE_INSTANCE" != "stop app" ] || [ ! -e /run/stop-is-slow ] || sleep ${SLOW_STOP_S}' /usr/lib/ocf/resource.d/pacemaker/Dummy`;

const MAKE_PAIR = `set -e
pcs cluster node remove hp3
pcs resource update app op stop timeout=${2 * SLOW_STOP_S}s
grep -q 'two_node: 1' /etc/corosync/corosync.conf`;

/**
 * The restart puts the resources into the run log. On Debian 12, pcs has left hp3 in the CIB when it was the DC, and Pacemaker would
 * fence it at the next start.
 */
const RESTART_RESOURCES = `set -e
crm_attribute --name stop-all-resources --update true
crm_resource --wait
while cibadmin --query | grep -q 'uname="hp3"'; do
  cibadmin --delete-all --force --xpath '//*[@uname="hp3"]'
  sleep 3
done
crm_attribute --name stop-all-resources --delete`;

const healthy = (nodes: string, roles: string): string[] => [
  'maintenance mode=false',
  `online nodes=${nodes}`,
  ...['power', 'address', 'app'].map((id) => `resource ${id}=Started`),
  `resource db=${roles}`,
];

describe('a UPS with two pcs nodes', { skip: whyNoHosts() }, () => {
  let cluster: PcsCluster;
  let ups: Ups;
  let hp1: Host;
  let hp2: Host;

  const onBoth = (script: string): Promise<unknown> => Promise.all([hp1, hp2].map((host) => host.runOnConsole(script)));

  const waitForFacts = (expected = healthy('hp1 hp2', 'Promoted Unpromoted')): Promise<void> =>
    ups.waitUntil(expected.join(), async () => {
      const facts = (await hp1.attemptOnConsole(PACEMAKER_FACTS)).stdout.split('\n');
      return expected.every((line) => facts.includes(line));
    });

  /** After `outage` has begun it, everything stops cleanly, and runs again when the power returns. */
  async function cycle(outage: () => Promise<void>, afterBoot?: () => Promise<void>): Promise<void> {
    const fenced = [...cluster.power.fenced];
    const sinceMs = Date.now();
    await outage();
    await ups.waitUntilOff();
    const ended = (await cluster.lab.readRuns()).filter(({ endMs }) => (endMs ?? Infinity) > sinceMs);
    assert.deepEqual(new Set(ended.map(({ id }) => id)), new Set(['address', 'app', 'db']));
    assert.deepEqual(
      ended.filter(({ wasKilled }) => wasKilled),
      [],
    );
    await ups.powerOn();
    await afterBoot?.();
    assert.equal(await ups.waitForStart(), 0);
    await waitForFacts();
    assert.deepEqual(findDoubleStarts(await cluster.lab.readRuns()), []);
    assert.deepEqual(cluster.power.fenced, fenced);
  }

  before(async () => {
    cluster = await PcsCluster.up();
    [hp1, hp2] = cluster.nodes;
    await hp1.runOnConsole(MAKE_PAIR);
    await cluster.nodes[2].cutPower();
    await onBoth(PREPARE);
    await hp1.runOnConsole(RESTART_RESOURCES);
    await cluster.qnetd.runOnConsole(setEnabled('pcsd pcsd-ruby', false));
    ups = await Ups.install(cluster.lab, cluster.qnetd, [hp1, hp2], 'web');
    await waitForFacts();
  });
  after(() => cluster?.down());

  test('a short outage changes nothing', async () => {
    await ups.loseMains(20);
    await ups.restoreMains();
    await sleep(22_000);
    assert.equal(await ups.hasBegun(), false);
  });

  test('a low battery does not wait for the timer, and NUT interrupts no slow stop', () =>
    cycle(async () => {
      await onBoth('touch /run/stop-is-slow');
      await ups.loseMains(3600, 'OB LB');
    }));

  test('with one node down, the other shuts down, and the pair is healthy after the outage', async () => {
    cluster.power.withoutSupply.add(hp2);
    await hp2.cutPower();
    await waitForFacts(healthy('hp1', 'Promoted Stopped'));
    await ups.waitUntil('hp2 is fenced', () => cluster.power.fenced.includes('hp2'));
    await hp1.runOnConsole('crm_resource --wait');
    cluster.power.withoutSupply.clear();
    // The node that was down has no job that starts its cluster services, and pcs does not enable them.
    const followAdvice = async (): Promise<void> => {
      const readAdvice = async (): Promise<string | undefined> =>
        /wait_for_all.* hp2 is up, .* Run there: "(.+?)"/.exec(await ups.readJournal())?.[1];
      await ups.waitUntil('the advice', async () => (await readAdvice()) !== undefined);
      await hp2.runOnConsole((await readAdvice()) ?? assert.fail());
    };
    await cycle(() => ups.loseMains(2), followAdvice);
  });

  test('if the command cannot log in, the nodes shut down by themselves, unless the power is back', async () => {
    await ups.computer.runOnConsole('rm /root/.ssh/id_ed25519');
    await assert.rejects(ups.computer.runOnConsole('systemctl start ups-shutdown'));
    assert.equal(await ups.computer.runOnConsole('upsc myups ups.status'), 'OL\n');
    const sinceMs = Date.now();
    await ups.loseMains(2);
    await ups.waitUntil('the nodes power off', () => !hp1.isOn && !hp2.isOn);
    assert.ok(ups.computer.isOn, 'the UPS would cut the power too early');
    const runs = await cluster.lab.readRuns();
    assert.deepEqual(
      runs.filter(({ endMs, wasKilled }) => wasKilled && (endMs ?? 0) > sinceMs),
      [],
    );
  });
});
