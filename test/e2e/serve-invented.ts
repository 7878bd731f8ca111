/** Serves the real page and the real app on clusters that do not exist. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { listLinkPairs } from '../../agent/core/health/topology/link-pairs.ts';
import { buildPage } from '../../build/page.ts';
import type { BackendApi, Snapshot } from '../../electron/host/api.ts';
import { HostApp } from '../../electron/host/app.ts';
import { serveBrowser } from '../../electron/host/web/server.ts';
import { project } from './app.ts';
import { examined, inventedCheckup } from './invented-checkup.ts';
import { observationsOf } from './invented-clusters.ts';
import { inventedLinkHistory } from './invented-links.ts';
import { inventedConfCalls } from './invented-conf.ts';
import { inventedFiles, type InventedFiles } from './invented-files.ts';
import { inventedFirewall } from './invented-firewall.ts';
import { inventedLog } from './invented-log.ts';

class InventedApp extends HostApp {
  shown: Snapshot;

  constructor(shown: Snapshot, home: string) {
    super({
      settingsDirectory: home,
      knownHostsFile: join(home, 'known_hosts'),
      lab: null,
      bundleDirectory: home,
      shell: 'browser',
    });
    this.shown = shown;
  }

  override snapshot(): Snapshot {
    const clusters = this.shown.clusters.map((one) => (one.checkup.last === null ? examined(one) : one));
    return { ...this.shown, clusters };
  }
}

/**
 * Serves the page with the invented state. The address works once; `address()` gives another. `confs`: a corosync.conf by the
 * name of its cluster, in place of a valid one.
 */
export async function serveInvented(
  snapshot: Snapshot,
  confs: Readonly<Record<string, string>> = {},
  /** The files in /etc/pve of every cluster, by path. */
  files: Readonly<Record<string, string>> = {},
): Promise<{
  address(): string;
  show(next: Snapshot): void;
  close(): Promise<void>;
  readonly files: InventedFiles;
  /** The calls of the page. A test may replace some of them before it opens the page. */
  readonly api: BackendApi;
}> {
  // Build the page before opening the app. After a failed build, an open app would keep the test process alive.
  const staticDirectory = await buildPage(project);
  const home = mkdtempSync(join(tmpdir(), 'ringmaster-invented-'));
  const app = new InventedApp(snapshot, home);
  const inTree = inventedFiles(home, files);
  const show = (next: Snapshot): void => {
    app.shown = next;
    app.changed();
  };
  Object.assign(
    app.api,
    inTree,
    inventedFirewall(inTree, () => app.snapshot(), show),
    {
      checkUp: async (clusterId: string) =>
        inventedCheckup(
          app.shown.clusters.find(({ id }) => id === clusterId) ?? assert.fail(`there is no cluster ${clusterId}`),
        ),
    },
    {
      linkHistory: inventedLinkHistory,
      linkPairs: async (clusterId: string, link: number) => {
        const members = app.shown.clusters.find(({ id }) => id === clusterId)?.members ?? [];
        return listLinkPairs(observationsOf.get(members) ?? [], link);
      },
    },
    inventedConfCalls(() => app.shown.clusters, confs),
    inventedLog(() => app.shown.hosts),
  );
  const server = await serveBrowser(app, { staticDirectory });
  return {
    files: inTree,
    api: app.api,
    address: () => server.address(),
    show,
    close: async () => {
      await server.close();
      app.close();
      await inTree.historyWritten();
      rmSync(home, { recursive: true, force: true });
    },
  };
}
