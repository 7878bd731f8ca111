/** Starts the clusters on which the fixes for Corosync are proved, and connects the app to one. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { until } from '../../../agent/os/wait.ts';
import { CONF, runOn, type CorosyncCluster, type CorosyncRig } from '../../fixes/corosync-rig.ts';
import { RepairThroughApp } from '../../node/repair/repair-through-app.ts';
import { appOn, hasReported } from '../app-on-host.ts';
import { CrmCluster } from '../crm-cluster.ts';
import { PcsCluster } from '../pcs-cluster.ts';
import { PveCluster } from '../proxmox/pve-cluster.ts';

const pacemakerWorks = (names: string): string =>
  `crm_mon -1 | grep 'Online: . ${names} ' && crm_resource --locate -r app | grep -c running | grep -x 1`;

const addSecondLink = (conf: string): string =>
  conf.replace(/^( *)ring0_addr: .*\.(\d+)$/gm, '$&\n$1ring1_addr: 10.10.10.$2');

async function startPcs(): Promise<CorosyncCluster> {
  const pcs = await PcsCluster.up({ editConf: addSecondLink });
  const { lab, nodes, power, qnetd } = pcs;
  await runOn(nodes, 'SYSTEMCTL_SKIP_SYSV=1 systemctl enable corosync pacemaker');
  return {
    type: 'pcs',
    name: 'web',
    lab,
    nodes,
    qnetd,
    fenced: () => power.fenced,
    works: pacemakerWorks('hp1 hp2 hp3'),
    down: () => pcs.down(),
  };
}

async function startProxmox(): Promise<CorosyncCluster> {
  const pve = await PveCluster.up({ hasSecondLink: true, hasQnetd: true, hasShortHaRounds: true });
  const { lab, nodes, qnetd } = pve;
  return {
    type: 'proxmox',
    name: 'virt',
    lab,
    nodes,
    qnetd,
    pve,
    fenced: () => pve.resets.map(({ node }) => node),
    works: `grep -c '"online": 1' /etc/pve/.members | grep -x 3 && cmp /etc/pve/corosync.conf ${CONF} && touch /etc/pve/local/writable`,
    down: () => pve.down(),
  };
}

async function startCrmsh(): Promise<CorosyncCluster> {
  const crm = await CrmCluster.up();
  return {
    type: 'crmsh',
    name: 'sap',
    lab: crm.lab,
    nodes: crm.lab.hosts.slice(0, 2),
    fenced: () => crm.power.fenced,
    works: pacemakerWorks('hp1 hp2'),
    down: () => crm.down(),
  };
}

export const START_CLUSTER = { pcs: startPcs, proxmox: startProxmox, crmsh: startCrmsh } as const;

/** Resolves when the app has the report of each node. `close` leaves the cluster running. */
export async function connectApp(cluster: CorosyncCluster): Promise<CorosyncRig & { close(): Promise<void> }> {
  const { lab, name, nodes } = cluster;
  const [first] = nodes;
  const last = nodes.at(-1);
  assert.ok(first && last);
  const settings = mkdtempSync(join(tmpdir(), 'ringmaster-fixes-'));
  const app = await appOn(lab, settings);
  const repair = new RepairThroughApp(app, name);
  const countReports = (): number =>
    app
      .snapshot()
      .clusters.find((shown) => shown.name === name)
      ?.members.filter(({ hostId }) => hasReported(app, hostId)).length ?? 0;
  await until(() => countReports() === nodes.length, 120_000, 250);
  async function close(): Promise<void> {
    await repair.close();
    app.close();
    rmSync(settings, { recursive: true, force: true });
  }
  return { ...cluster, app, repair, first, last, close };
}
