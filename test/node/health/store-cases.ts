/**
 * Faults of the database under /etc/pve, for the cluster of health-suite.ts. The app and the commands must agree with a real write.
 * Each test leaves the cluster healthy for the next one.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import type { EngineKind } from '../../../agent/core/conf/engines.ts';
import { AGENT_PROGRAM } from '../../../agent/os/engine-preference.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import { HostApp } from '../../../electron/host/app.ts';
import { containerScript } from '../../../electron/lab/guests/tiny-guests.ts';
import type { LabStatus } from '../../../electron/lab/lab.ts';
import { NO_FAILURE, outcomeOf } from '../../../renderer/features/topology/outcome.ts';
import { whyNoGuests } from '../guest-nodes.ts';
import { IN_THE_MOUNT, until, type LabNodes } from '../lab-nodes.ts';
import { PMXCFS } from '../pmxcfs-alone.ts';
import { RepairThroughApp } from '../repair/repair-through-app.ts';
import { emptyTreeDisk, fillTreeDisk, putTreeOnSmallDisk } from '../small-tree-disk.ts';

const NODES = ['pve1', 'pve2', 'pve3'];
const FOLDER = '/var/lib/ringmaster/tree';
const WAIT_MS = 60_000;
const LOST = /^\/etc\/pve has lost all its files/;
const FIREWALL = '[OPTIONS]\\nenable: 1\\npolicy_in: ACCEPT\\n[RULES]\\nIN DROP -p tcp -dport 4711\\n';

export function storeCases(lab: LabNodes, engine: EngineKind, formed: () => LabStatus): void {
  describe('the database of /etc/pve', () => {
    const settings = mkdtempSync(join(tmpdir(), 'ringmaster-store-'));
    let app: HostApp;
    const cluster = (): ClusterView | undefined => app.snapshot().clusters[0];
    const service = (node: string, words: string): string => lab.run(node, `${AGENT_PROGRAM} service ${words}`);
    const writes = (node: string): boolean =>
      lab.on(node, `${IN_THE_MOUNT} && timeout 10 sh -c "date > probe"`).code === 0;
    const appShows = (pattern: RegExp): Promise<unknown> =>
      until(
        `the app to show ${pattern}`,
        WAIT_MS,
        () => pattern.test(cluster()?.health.headline ?? ''),
        () => cluster()?.health.headline ?? '',
      );

    async function commandShows(node: string, command: string, pattern: RegExp): Promise<string> {
      let text = '';
      await until(
        `${pattern} on ${node}`,
        WAIT_MS,
        () => pattern.test((text = lab.on(node, `${command} 2>&1`).out)),
        () => text,
      );
      return text;
    }

    async function waitUntilHealthy(): Promise<void> {
      await until('writes on all nodes', WAIT_MS, () => NODES.every(writes));
      await until(
        'a tolerated failure',
        WAIT_MS,
        () => cluster()?.health.isSound === true && cluster()?.health.survives === 1,
        () => cluster()?.health.headline ?? '',
      );
    }

    /** pve3 has the fault. `askedOn`: the nodes whose commands work. */
    async function assertNotCounted(cause: string, askedOn: readonly string[]): Promise<void> {
      const named = `pve3 cannot store changes to /etc/pve: .*${cause}`;
      await appShows(new RegExp(`${named}.* Degraded: one more failure`));
      const view = cluster() ?? assert.fail();
      const survives = (id: number): boolean => outcomeOf(view, { ...NO_FAILURE, nodeIds: [id] }).quorate;
      assert.deepEqual([view.health.survives, survives(2), survives(3)], [0, false, true]);
      for (const node of askedOn) {
        await commandShows(node, 'pvecm status', /pve3 cannot store changes.* Degraded: one more failure/);
        const { code, out } = lab.on(node, 'pvecm may-stop pve2');
        assert.match(`${code} ${out}`, /^1 No: pve3 cannot store changes to \/etc\/pve\./);
        assert.match(lab.run(node, 'pvecm may-stop pve3'), /^Yes/);
      }
    }

    const repairs = (): RepairThroughApp => new RepairThroughApp(app, cluster()?.name ?? '');

    async function wipeAll(script: string): Promise<void> {
      for (const node of NODES) service(node, 'stop pmxcfs');
      for (const node of NODES) lab.run(node, `rm ${FOLDER}/config.db*; ${script}`);
      await lab.atOnce(Object.fromEntries(NODES.map((node) => [node, `${AGENT_PROGRAM} service start pmxcfs`])));
    }

    async function openApp(): Promise<void> {
      const { identityFile, knownHostsFile, nodes, user } = formed();
      const bundleDirectory = join(settings, 'no-bundle');
      app = new HostApp({
        settingsDirectory: mkdtempSync(join(settings, 'app-')),
        knownHostsFile,
        lab: null,
        bundleDirectory,
        shell: 'browser',
      });
      for (const { address, name, port } of nodes) await app.api.addHost({ name, address, port, user, identityFile });
    }

    before(async () => {
      await openApp();
      await waitUntilHealthy();
    });
    after(() => {
      app?.close();
      rmSync(settings, { recursive: true, force: true });
    });

    test('a node with a full disk does not count, is named when writes fail, and free space heals it', async () => {
      putTreeOnSmallDisk(lab, 'pve3');
      await waitUntilHealthy();
      lab.run('pve3', `dd if=/dev/zero of=${FOLDER}/filler bs=4k 2> /dev/null || true`);
      await assertNotCounted('is full', ['pve1']);
      await fillTreeDisk(lab, 'pve3', 'pve1');
      await assertNotCounted('is full', ['pve1', 'pve3']);
      service('pve2', 'stop engine');
      await until('writes to fail', WAIT_MS, () => !writes('pve1'));
      const advice = /Read-only\. pve3 cannot store changes to \/etc\/pve: .* is full\. On pve3, free up space/;
      await appShows(advice);
      const texts = [
        await commandShows('pve1', 'pvecm status', advice),
        lab.on('pve1', 'pvecm may-stop pve1').out,
        lab.on('pve1', 'pvecm doctor').out,
        cluster()?.summary ?? '',
      ];
      for (const text of texts) {
        assert.match(text, /pve3 cannot store changes/);
        assert.doesNotMatch(text, /no quorum|delnode|leave --alone/i);
      }
      emptyTreeDisk(lab, 'pve3');
      await until('writes without pve2', WAIT_MS, () => writes('pve1') && writes('pve3'));
      service('pve2', 'start engine');
      lab.run('pve1', 'rm /etc/pve/full*');
      await waitUntilHealthy();
    });

    test('a node whose open database is deleted gets a new one from the others', async () => {
      lab.run('pve1', 'echo kept > /etc/pve/kept');
      lab.run('pve3', `rm ${FOLDER}/config.db`);
      await until('a new database', WAIT_MS, () => lab.on('pve3', `test -s ${FOLDER}/config.db`).code === 0);
      await waitUntilHealthy();
      assert.equal(lab.run('pve3', 'cat /etc/pve/kept'), 'kept\n');
    });

    test('a damaged database is named, and Repair lets its node resynchronize', async () => {
      service('pve2', 'stop pmxcfs');
      lab.run(
        'pve2',
        `rm -f ${FOLDER}/config.db-wal; dd if=/dev/urandom of=${FOLDER}/config.db bs=1k seek=4 count=8 conv=notrunc 2> /dev/null`,
      );
      lab.run('pve1', 'echo later > /etc/pve/after-damage');
      lab.on('pve2', `${AGENT_PROGRAM} service start pmxcfs`);
      await commandShows('pve2', 'pvecm status', /config\.db is damaged .*"pmxcfs restore --from-cluster"/);
      await repairs().repair(['database-damaged']);
      await waitUntilHealthy();
      assert.equal(lab.run('pve2', 'cat /etc/pve/after-damage'), 'later\n');
    });

    test('a wiped node with a forced quorum stays read-only, and gets the files from the others', async () => {
      lab.run('pve1', 'echo theirs > /etc/pve/theirs');
      for (const node of NODES) service(node, 'stop pmxcfs');
      if (engine === 'corosync') for (const node of ['pve2', 'pve3']) service(node, 'stop engine');
      lab.run('pve1', `: > ${FOLDER}/config.db`);
      service('pve1', 'start pmxcfs');
      await until('the forced quorum', WAIT_MS, () => lab.on('pve1', 'pvecm expected 1').code === 0);
      await commandShows('pve1', 'pvecm status', /no online node has the files/);
      assert.ok(!writes('pve1'));
      for (const node of ['pve2', 'pve3']) for (const name of ['pmxcfs', 'engine']) service(node, `start ${name}`);
      await waitUntilHealthy();
      for (const node of NODES) assert.equal(lab.run(node, 'cat /etc/pve/theirs'), 'theirs\n');
    });

    test('databases that are deleted on all nodes are an alarm, harm nothing, and Repair restores the files', async () => {
      const isRunning = (vmid: number): boolean => lab.on('pve2', `pgrep -f 'lxc monito[r].*${vmid}'`).code === 0;
      const hasRule = (): boolean => lab.on('pve3', 'nft list ruleset').out.includes('4711');
      const keys = (): string => lab.run('pve3', 'cat /root/.ssh/authorized_keys /etc/ssh/ssh_known_hosts');
      const files = (node: string): string =>
        lab.run(
          node,
          "cd /etc/pve && find . -type f ! -path './.*' ! -path './ringmaster/*' ! -name probe | sort | xargs md5sum",
        );
      lab.run('pve1', `mkdir -p /etc/pve/firewall && printf '${FIREWALL}' > /etc/pve/firewall/cluster.fw`);
      await until('the firewall', WAIT_MS, hasRule);
      // A node rolls new rules back if another one goes offline within twelve seconds.
      await sleep(15_000);
      // A guest is restored from the backup, and one that is newer than any backup from its running state.
      const guests = whyNoGuests === false ? [301, 302] : [];
      const start = (vmid: number): string =>
        lab.run('pve2', `${containerScript('pve2', vmid, [])}\npct start ${vmid}`);
      guests.slice(0, 1).forEach(start);
      lab.run('pve1', 'echo precious > /etc/pve/precious');
      for (const node of NODES) service(node, 'restart pmxcfs');
      await waitUntilHealthy();
      lab.run('pve2', `cp -a ${FOLDER}/backup /root/backup`);
      guests.slice(1).forEach(start);
      const before = { files: files('pve1'), keys: keys() };
      await wipeAll(`rm -rf ${FOLDER}/backup; [ ! -d /root/backup ] || mv /root/backup ${FOLDER}/`);
      await appShows(LOST);
      lab.run('pve1', 'echo new > /etc/pve/probe');
      for (const node of NODES) service(node, 'restart pmxcfs');
      await until('writes on all nodes', WAIT_MS, () => NODES.every(writes));
      await commandShows(
        'pve3',
        'pvecm status',
        /At risk\n\/etc\/pve has lost all its files[^]*pmxcfs restore --missing/,
      );
      assert.match(lab.on('pve1', 'pvecm doctor').out, /^Error: \/etc\/pve has lost all its files/m);
      // A node ends a guest ten seconds after its configuration is gone.
      await sleep(12_000);
      assert.deepEqual([guests.filter(isRunning), hasRule(), keys()], [guests, true, before.keys]);

      const plan = await repairs().repair(['tree-emptied']);
      assert.match(plan.causes[0]?.details[0] ?? '', /^The newest backup is on pve2\. It is \d+ minutes? old/);
      await waitUntilHealthy();
      for (const node of NODES) assert.equal(files(node), before.files, node);
      assert.deepEqual([guests.filter(isRunning), hasRule(), keys()], [guests, true, before.keys]);
      for (const vmid of guests) lab.run('pve2', `pct stop ${vmid} && rm /etc/pve/nodes/pve2/lxc/${vmid}.conf`);
      lab.run('pve1', 'rm /etc/pve/firewall/cluster.fw');
    });

    test('without a backup, the command that Repair prints accepts the loss', async () => {
      await wipeAll(`rm -rf ${FOLDER}/backup`);
      await appShows(LOST);
      const { causes, steps } = await repairs().plan(['tree-emptied']);
      const { command, where } = causes[0]?.commands?.[0] ?? assert.fail();
      assert.deepEqual(steps, []);
      lab.run(where, command);
      await waitUntilHealthy();
      assert.equal(lab.run('pve2', 'grep -c root@pve /etc/pve/priv/authorized_keys'), '3\n');
      assert.match(lab.on('pve1', 'pmxcfs restore --missing').err, /has not lost its files/);
    });

    // The bundled engine is a part of pmxcfs, and leaves the ring with it.
    if (engine === 'corosync')
      test('a pmxcfs that is stopped or frozen does not count, although its Corosync votes', async () => {
        service('pve3', 'stop pmxcfs');
        await assertNotCounted('pmxcfs is stopped', ['pve1']);
        service('pve3', 'start pmxcfs');
        await waitUntilHealthy();
        lab.run('pve3', `kill -STOP $(${PMXCFS})`);
        try {
          assert.match(lab.on('pve1', 'pvecm may-stop pve2').out, /^No: pve3 cannot store changes/);
          await assertNotCounted('not responding', ['pve1']);
          lab.run('pve2', `kill -STOP $(${PMXCFS})`);
          const blocked = /^Read-only\. pve2 .*cannot store changes/m;
          const status = await commandShows('pve1', 'pvecm status', blocked);
          await appShows(blocked);
          const restart = /run "([^"]+restart[^"]+)"/.exec(status)?.[1] ?? assert.fail(status);
          await lab.atOnce({ pve2: restart, pve3: restart });
          await waitUntilHealthy();
        } finally {
          for (const node of NODES) lab.on(node, `kill -CONT $(${PMXCFS})`);
        }
        await waitUntilHealthy();
      });
  });
}
