/** Lets the administrator work on a cluster of real hosts. */
import assert from 'node:assert/strict';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { until } from '../../agent/os/wait.ts';
import { seeded } from '../../electron/simulator/chance.ts';
import { appWith } from '../hosts/app-on-host.ts';
import type { HostLab } from '../hosts/lab/host-lab.ts';
import type { Host } from '../hosts/lab/host.ts';
import { followAdvice } from './administrator.ts';
import { Fates, readCluster, type Desk, type Fate } from './site.ts';

interface Outage {
  readonly lab: HostLab;
  /** The app gets only these hosts, so it has no spare one. */
  readonly nodes: readonly Host[];
  /** The hosts that lose their power at once. */
  readonly failing: ReadonlyMap<Host, Fate>;
  /** Lets a fence device power the host on again. */
  readonly restoreSupply?: (host: Host) => void;
}

/** Resolves to the actions of the administrator, once the cluster is healthy again. */
export async function recoverFrom({ failing, lab, nodes, restoreSupply }: Outage): Promise<string[]> {
  using settings = mkdtempDisposableSync(join(tmpdir(), 'ringmaster-administrator-'));
  const app = appWith(lab, settings.path);
  // The app diagnoses faults only while a page is open.
  app.connectRenderer({ post: () => undefined, on: () => undefined });
  const hostOf = (name: string): Host => nodes.find((host) => host.name === name) ?? assert.fail(name);
  const fates = new Fates(app, (name) => hostOf(name).isOn);
  const desk: Desk = {
    app,
    api: app.guardedApi(),
    chance: seeded(1),
    log: (text) => console.log(`${new Date().toISOString().slice(11, 19)} ${text}`),
    site: {
      stateOf: (name) => fates.stateOf(name),
      powerOn(name) {
        restoreSupply?.(hostOf(name));
        return hostOf(name).start();
      },
      powerOff: (name) => hostOf(name).cutPower(),
      isNetworkCut: () => false,
      fixNetwork: () => Promise.resolve(),
    },
  };
  try {
    for (const { address, name } of nodes)
      await app.api.addHost({ name, address, port: 22, user: 'root', identityFile: lab.identityFile });
    const isShown = (): boolean => app.snapshot().hosts.every(({ clusterId }) => clusterId !== null);
    assert.ok(await until(isShown, 120_000, 500), 'The app does not show the cluster.');
    await followAdvice(desk);
    for (const [{ name }, fate] of failing) fates.set(name, fate);
    await Promise.all([...failing.keys()].map((host) => host.cutPower()));
    const isNoticed = (): boolean =>
      readCluster(desk).members.filter(({ status }) => status.isOut).length === failing.size;
    assert.ok(await until(isNoticed, 120_000, 500), 'The app does not notice the outage.');
    return await followAdvice(desk);
  } finally {
    app.close();
  }
}
