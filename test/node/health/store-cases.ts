/**
 * Faults of the database under /etc/pve, for the cluster of health-suite.ts. The app and the commands must agree with a real write.
 * Each test leaves the cluster healthy for the next one.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import type { EngineKind } from '../../../agent/conf/engines.ts';
import { AGENT_PROGRAM } from '../../../agent/os/engine-preference.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import { HostApp } from '../../../electron/host/app.ts';
import type { LabStatus } from '../../../electron/lab/lab.ts';
import { NO_FAILURE, outcomeOf } from '../../../renderer/topology/outcome.ts';
import { IN_THE_MOUNT, until, type LabNodes } from '../lab-nodes.ts';
import { PMXCFS } from '../pmxcfs-alone.ts';
import { emptyTreeDisk, fillTreeDisk, putTreeOnSmallDisk } from '../small-tree-disk.ts';

const NODES = ['pve1', 'pve2', 'pve3'];
const FOLDER = '/var/lib/ringmaster/tree';
const WAIT_MS = 60_000;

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
      await appShows(new RegExp(`^Degraded: one more failure.* ${named}`));
      const view = cluster() ?? assert.fail();
      const survives = (id: number): boolean => outcomeOf(view, [], { ...NO_FAILURE, nodeIds: [id] }).quorate;
      assert.deepEqual([view.health.survives, survives(2), survives(3)], [0, false, true]);
      for (const node of askedOn) {
        await commandShows(node, 'pvecm status', /^Degraded: one more failure.* pve3 cannot store changes/m);
        const { code, out } = lab.on(node, 'pvecm may-stop pve2');
        assert.match(`${code} ${out}`, /^1 No: pve3 cannot store changes to \/etc\/pve\./);
        assert.match(lab.run(node, 'pvecm may-stop pve3'), /^Yes/);
      }
    }

    before(async () => {
      const { identityFile, knownHostsFile, nodes, user } = formed();
      const bundleDirectory = join(settings, 'no-bundle');
      app = new HostApp({ settingsDirectory: settings, knownHostsFile, lab: null, bundleDirectory, shell: 'browser' });
      for (const { address, name, port } of nodes) await app.api.addHost({ name, address, port, user, identityFile });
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

    test('a node whose open database was deleted does not count, and the advised restart heals it', async () => {
      lab.run('pve1', 'echo kept > /etc/pve/kept');
      lab.run('pve3', `rm ${FOLDER}/config.db`);
      await assertNotCounted('was deleted', ['pve2']);
      lab.run('pve3', /On pve3, run "([^"]+)"/.exec(cluster()?.health.headline ?? '')?.[1] ?? assert.fail());
      await waitUntilHealthy();
      assert.equal(lab.run('pve3', 'cat /etc/pve/kept'), 'kept\n');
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
        } finally {
          lab.run('pve3', `kill -CONT $(${PMXCFS})`);
        }
        await waitUntilHealthy();
      });
  });
}
