/**
 * The rounds of a cluster shutdown that all types of cluster share. Each ends with the cluster as it began.
 *
 * `SHUTDOWN_ROUNDS=PATTERN` selects rounds by their names. `SHUTDOWN_KILLS=1` also kills the app after each step of a node.
 */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { until } from '../../../agent/os/wait.ts';
import { whyNoHosts, type HostLab } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';
import { findDoubleStarts, type Run } from '../run-log.ts';
import { log, PRINT_JOB, Session } from './session.ts';

export interface Rig {
  readonly lab: HostLab;
  readonly nodes: readonly [Host, Host, Host];
  readonly bundleDirectory?: string;
  /** Workloads of the run log. Each starts before the next, and stops after it. */
  readonly ordered: readonly string[];
  /** Workloads whose node the cluster may choose anew. */
  readonly floating?: readonly string[];
  /** A workload that does not stop between `begin` and `end`. With `isGuest`, the app can power it off. */
  readonly stubborn: {
    readonly id: string;
    readonly isGuest: boolean;
    begin(): Promise<unknown>;
    end(): Promise<unknown>;
  };
  /** Its guests 100 to 102 run on the three nodes in this order, and it has `qm` and `vzdump`. */
  readonly hasGuests?: true;
  listResets(): readonly string[];
  /** Makes the fence device leave this host off. */
  unplug?(host: Host): void;
  /** Asserts with the cluster's own tools that HA is armed and manages its workloads. */
  checkHa(): Promise<void>;
  /** Asserts what must hold while all nodes are off. */
  checkPowerOff?(): void;
  close(): Promise<void>;
}

/** A stand-in that makes the first node a monitor, and logs the changes of the flag. */
const INSTALL_CEPH = String.raw`set -e
mkdir -p /etc/ceph /var/lib/ceph/mon/ceph-hp1
touch /etc/ceph/ceph.conf /var/lib/ceph/mon/ceph-hp1/keyring
cat > /usr/bin/ceph <<'END'
#!/bin/sh
case $* in
  *'osd dump') echo '{"flags":"sortbitwise","pools":[],"osds":[],"crush_node_flags":{},"device_class_flags":{}}' ;;
  *set\ noout) echo "$*" >> /root/ceph-calls ;;
  'health detail') echo HEALTH_OK ;;
  *) exit 1 ;;
esac
END
chmod 755 /usr/bin/ceph`;

/** The hook script keeps the backup running until the job has sent its signal, which our agent acts on only between two steps. */
const BEGIN_BACKUP = `set -e
cat > /root/hook <<'END'
#!/bin/sh
[ "$1" != backup-start ] || until ls -d /var/lib/ringmaster-backups/*/interrupted.* > /dev/null 2>&1; do sleep 1; done
END
chmod 755 /root/hook
systemd-run --quiet --collect vzdump 101 --script /root/hook
timeout 90 sh -c 'until grep -q "^lock: backup" /etc/pve/local/qemu-server/101.conf; do sleep 1; done'`;

const LIST_LEFTOVERS = `ls -d /etc/systemd/system/ringmaster-job.service /etc/systemd/system/*.d/ringmaster-shutdown.conf /etc/pve/ringmaster-shutdown* 2>/dev/null
! command -v cibadmin >/dev/null || cibadmin --query | grep -E 'ringmaster-shutdown|(stop-all-resources|maintenance-mode)" value="true"'; exit 0`;

const listPlaces = (runs: readonly Run[], floating: readonly string[] = []): string[] =>
  runs.flatMap(({ endMs, id, node }) => (endMs !== null ? [] : floating.includes(id) ? id : `${id} on ${node}`)).sort();

/** `rounds`: the pattern for a run without `SHUTDOWN_ROUNDS`. */
export function describeShutdown(name: string, open: () => Promise<Rig>, rounds = ''): void {
  describe(`the shutdown and start of a whole cluster: ${name}`, { skip: whyNoHosts() }, () => {
    let rig: Rig;
    let on: Session;
    let places: string[];
    let hasFailed = false;

    before(async () => {
      rig = await open();
      await rig.nodes[0].runOnConsole(INSTALL_CEPH);
      on = new Session(rig);
      await on.addHosts();
      places = listPlaces(await rig.lab.readRuns(), rig.floating);
      log(`running: ${places.join(', ')}`);
    });
    after(async () => {
      on?.close();
      await rig?.close();
    });

    const readRuns = async (): Promise<Run[]> =>
      (await rig.lab.readRuns()).filter(({ id }) => !rig.stubborn.isGuest || id !== rig.stubborn.id);

    async function checkNoLeftovers(): Promise<void> {
      const list = async (): Promise<string> =>
        (await Promise.all(rig.nodes.map((host) => host.runOnConsole(LIST_LEFTOVERS)))).join('');
      await until(async () => (await list()) === '', 60_000, 1000);
      assert.equal(await list(), '');
    }

    async function checkRestored(): Promise<void> {
      await rig.checkHa();
      const runs = await readRuns();
      assert.deepEqual(rig.listResets(), []);
      assert.deepEqual(
        runs.filter(({ wasKilled }) => wasKilled),
        [],
      );
      assert.deepEqual(listPlaces(runs, rig.floating), places);
      const moved = runs.filter(({ id, node }) => !places.includes(`${id} on ${node}`) && !places.includes(id));
      assert.deepEqual(
        moved.filter(({ endMs }) => (endMs ?? Infinity) > beganMs),
        [],
      );
      await checkNoLeftovers();
    }

    let beganMs = 0;
    const round = (title: string, work: () => Promise<void>): void => {
      if (!new RegExp(process.env['SHUTDOWN_ROUNDS'] ?? rounds).test(title)) return;
      test(title, async () => {
        assert.ok(!hasFailed, 'an earlier round has failed');
        [hasFailed, beganMs] = [true, Date.now()];
        await work();
        hasFailed = false;
      });
    };

    round(
      'cancel: a workload that does not stop makes the app ask, and a cancellation starts the rest again',
      async () => {
        await rig.stubborn.begin();
        await on.shutDown(null);
        await on.waitUntilAsked(rig.stubborn.id);
        await on.answer('cancel');
        const { detail } = await on.waitForView('undone', ({ phase }) => phase === 'undone');
        assert.match(detail, /^Everything that was running/);
        assert.ok(listPlaces(await rig.lab.readRuns()).some((place) => place.startsWith(`${rig.stubborn.id} `)));
        await rig.stubborn.end();
        await checkRestored();
      },
    );

    round('cycle: the nodes power off without the app, wait for each other, and restore what ran', async () => {
      const [hp1, hp2, hp3] = rig.nodes;
      const offOrder: string[] = [];
      for (const host of rig.nodes) host.onPowerOff(() => offOrder.push(host.name));
      await hp1.runOnConsole('rm -f /root/ceph-calls');
      if (rig.hasGuests) {
        await hp1.runOnConsole("echo 'lock: backup' >> /etc/pve/qemu-server/100.conf");
        await hp3.runOnConsole("echo 'lock: snapshot' >> /etc/pve/qemu-server/102.conf");
        await hp2.runOnConsole(BEGIN_BACKUP);
      }
      const warnings = await on.shutDown(null);
      if (rig.hasGuests)
        assert.match(
          warnings,
          /100.* stale lock \(backup\).* backup of .*101.* is stopped.*102.* stale lock \(snapshot\)/,
        );
      if (process.env['SHUTDOWN_KILLS'] !== undefined)
        await on.waitForView('off', () => rig.nodes.every(({ isOn }) => !isOn));
      on.kill();
      await on.waitUntilOff();
      assert.equal(offOrder[2], 'hp1', 'the monitor is the last');
      rig.checkPowerOff?.();
      const stopped = await readRuns();
      const endsMs = rig.ordered.map((id) => stopped.findLast((run) => run.id === id)?.endMs ?? NaN);
      assert.ok(
        endsMs.every((ms, index) => index === 0 || ms <= (endsMs[index - 1] ?? NaN)),
        `stops: ${endsMs.join()}`,
      );

      await on.app.api.startCluster((await on.waitForView('off', ({ phase }) => phase === 'off')).id);
      await hp1.start();
      await on.waitForView('no quorum', ({ detail }) => detail.includes('Power on hp2 and hp3'));
      await on.waitFor('the cluster', () => on.cluster !== undefined);
      assert.deepEqual(
        [on.cluster?.health.isSound, on.cluster?.findings, on.cluster?.diagnosis],
        [true, [], undefined],
      );
      await hp2.start();
      await on.waitForView('the wait for hp3', ({ detail }) => detail.includes('wait for hp3'));
      assert.deepEqual(listPlaces(await rig.lab.readRuns()), []);
      if (process.env['SHUTDOWN_KILLS'] === undefined) on.kill();
      await hp3.start();
      if (process.env['SHUTDOWN_KILLS'] === undefined)
        await on.waitFor(
          'the end of the job',
          async () => (await hp1.attemptOnConsole(`${PRINT_JOB} outcome`)).code === 0,
        );
      const { detail } = await on.waitForView('started', ({ phase }) => phase === 'started');
      assert.match(detail, /^Everything that was running/);
      await checkRestored();
      if (rig.hasGuests) assert.equal(await hp1.runOnConsole('! grep ^lock: /etc/pve/nodes/*/qemu-server/*.conf'), '');
      const started = await readRuns();
      const startsMs = rig.ordered.map((id) => started.findLast((run) => run.id === id)?.startMs ?? NaN);
      assert.ok(
        startsMs.every((ms, index) => index === 0 || ms >= (startsMs[index - 1] ?? NaN)),
        `starts: ${startsMs.join()}`,
      );
      assert.equal(await hp1.runOnConsole('cat /root/ceph-calls'), 'osd set noout\nosd unset noout\n');
    });

    round(
      'late: a stubborn workload is ended, and the cluster starts without a node, which follows later',
      async () => {
        const [hp1, hp2, hp3] = rig.nodes;
        await rig.stubborn.begin();
        await on.shutDown(null);
        await on.waitUntilAsked(rig.stubborn.id);
        await (rig.stubborn.isGuest ? on.answer('force') : rig.stubborn.end());
        await on.waitUntilOff();
        assert.deepEqual(rig.listResets(), []);
        rig.unplug?.(hp3);
        await Promise.all([hp1.start(), hp2.start()]);
        await on.waitForView(
          'the wait for hp3',
          ({ detail, nodes }) =>
            detail.includes('wait for hp3') && nodes.filter(({ activity }) => activity !== null).length === 2,
        );
        await on.answer('skip-nodes');
        const { detail } = await on.waitForView('started', ({ phase }) => phase === 'started');
        assert.match(detail, /hp3 has not reported/);
        assert.equal(detail.includes('was powered off'), rig.stubborn.isGuest, detail);
        await hp3.start();
        const listIds = (all: readonly string[]): string => all.map((place) => place.split(' ')[0]).join();
        await on.waitFor('all workloads', async () => listIds(listPlaces(await readRuns())) === listIds(places));
        await checkNoLeftovers();
        await rig.checkHa();
        const runs = await readRuns();
        assert.deepEqual([findDoubleStarts(runs), runs.filter(({ wasKilled }) => wasKilled)], [[], []]);
        assert.deepEqual(
          rig.listResets().filter((node) => node !== 'hp3'),
          [],
        );
      },
    );
  });
}
