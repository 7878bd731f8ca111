/** Three hosts with our agent under systemd, from `pvecm create` and `pvecm add`, a spare host, and the app that watches them. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { until } from '../../agent/os/wait.ts';
import type { ClusterView } from '../../electron/host/api.ts';
import type { HostApp } from '../../electron/host/app.ts';
import { TREE } from '../broken-states/agent/store-faults.ts';
import { LINKS } from '../broken-states/cluster.ts';
import { waitFor } from '../broken-states/fault.ts';
import { COROSYNC_PACKAGES, installOnHosts } from '../hosts/agent-target.ts';
import { appOn, presentAgent } from '../hosts/app-on-host.ts';
import { HostLab } from '../hosts/lab/host-lab.ts';
import type { Host } from '../hosts/lab/host.ts';

export interface AgentRig {
  readonly app: HostApp;
  readonly lab: HostLab;
  readonly nodes: readonly [Host, Host, Host];
  readonly spare: Host;
  close(): Promise<void>;
}

/** The size of the disk that holds config.db. */
export const TREE_MB = 48;
export const OPERATION_MS = 300_000;

export const clusterOf = ({ app }: AgentRig): ClusterView =>
  app.snapshot().clusters.toSorted((a, b) => b.members.length - a.members.length)[0] ?? assert.fail('no cluster');

export async function finishOperation({ app }: AgentRig, started: Promise<{ operation: string }>): Promise<void> {
  const { operation } = await started;
  const find = () => app.snapshot().operations.find(({ id }) => id === operation);
  await until(() => find()?.state !== 'running', OPERATION_MS, 200);
  assert.equal(find()?.state, 'done', find()?.error ?? '');
}

/** Throws unless this host has all three nodes as members, has the file from before any fault, and can write. */
export const checkMember = async (host: Host): Promise<void> =>
  void (await host.runOnConsole(`timeout -s KILL 15 sh -ec '
pvecm status | grep -q "^Nodes: *3"
grep -q "^ringmaster /etc/pve" /proc/mounts
grep -q kept /etc/pve/first-file
date > /etc/pve/probe-${host.name}'`));

export async function openAgentRig(): Promise<AgentRig> {
  const lab = await HostLab.install(4, COROSYNC_PACKAGES);
  const settings = mkdtempSync(join(tmpdir(), 'ringmaster-app-'));
  let app: HostApp | undefined;
  const close = async (): Promise<void> => {
    app?.close();
    await lab.down();
    rmSync(settings, { recursive: true, force: true, maxRetries: 3 });
  };
  try {
    const [first, second, third, spare] = lab.hosts;
    assert.ok(first && second && third && spare);
    for (const host of [first, second]) await host.addDisk(TREE, TREE_MB);
    await Promise.all(lab.hosts.map((host) => host.start()));
    await installOnHosts(lab, lab.hosts, true);
    const linksOf = (host: Host): string =>
      LINKS.map(({ network }, link) => `--link${link} ${network}.${host.number}`).join(' ');
    await first.run(`pvecm create lab --rrp_mode passive ${linksOf(first)}`);
    await first.run(waitFor('echo kept > /etc/pve/first-file', 30));
    for (const host of [second, third]) {
      const ownKeys = await first.run('cat /root/.ssh/authorized_keys');
      await lab.allowLogin(host, first);
      await host.run(`pvecm add ${first.address} ${linksOf(host)}`);
      // An administrator types a password for the join, so only the cluster's keys remain.
      await first.run(`echo '${ownKeys.split('\n')[0]}' > /root/.ssh/authorized_keys && pvecm updatecerts`);
      await host.run('rm /root/.ssh/known_hosts');
    }
    app = await appOn(lab, settings, await presentAgent());
    return { app, lab, nodes: [first, second, third], spare, close };
  } catch (error) {
    await close();
    throw error;
  }
}
