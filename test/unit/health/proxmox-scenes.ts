/** A cluster of Proxmox VE with HA. Its answers are written by hand after the source of pve-cluster 9.1.6 and pve-ha-manager 5.2.0. */
import assert from 'node:assert/strict';
import type { Answer } from '../../../agent/core/tool-output/sections.ts';
import type { ClusterState } from '../../../electron/host/api.ts';
import { clusterView } from '../../../electron/host/fleet/cluster-view.ts';
import type { HostReading } from '../../../electron/host/read-host/host-reading.ts';
import { facts, NAMES, proxmox, reportOf, said } from '../adopted/recorded-cluster.ts';

export type Answers = Readonly<Record<string, Answer | string | null>>;

export type Scene = (name: string) => Answers;

const NOW_S = 1_700_000_000;

export const addressOf = (name: string): string => `10.243.114.${NAMES.indexOf(name) + 1}`;

export function members(nodename: string, ipOf = addressOf): string {
  const nodelist = Object.fromEntries(NAMES.map((name, index) => [name, { id: index + 1, online: 1, ip: ipOf(name) }]));
  return JSON.stringify({ nodename, version: 5, cluster: { name: 'payroll', version: 1, quorate: 1 }, nodelist });
}

/** As corosync-cpgtool 3.1 prints it. */
export function groups(storing: readonly number[]): string {
  const rows = (ids: readonly number[]) =>
    ids.map((id) => `\t\t      81${id}\t         ${id} (10.243.114.${id})\n`).join('');
  return `Group Name\t       PID\t   Node ID\npve_kvstore_v1\\x00\n${rows([1, 2, 3])}pve_dcdb_v1\\x00\n${rows(storing)}`;
}

export const haFiles = (ages: Readonly<Record<string, number>> = {}, state = 'started'): string =>
  `ha/resources.cfg:vm: 100\nha/resources.cfg:\tstate ${state}\n${NAMES.map((name) => `nodes/${name}/lrm_status:"timestamp":${NOW_S - (ages[name] ?? 5)}\n`).join('')}`;

export const manager = (service: object, ageS = 5): string =>
  JSON.stringify({
    master_node: 'db1',
    timestamp: NOW_S - ageS,
    service_status: { 'vm:100': { node: 'db1', ...service } },
  });

export const unit = (name: string, state: string, boot: string): string =>
  `Id=${name}.service\nLoadState=loaded\nActiveState=${state}\nUnitFileState=${boot}\n`;

export const logins = (from: string, errorOf: (to: string) => string = () => ''): string =>
  NAMES.filter((to) => to !== from)
    .map((to) => `${to} ${addressOf(to)} ${errorOf(to) === '' ? 0 : 255} ${errorOf(to)}\n`)
    .join('');

export const lines = (file: string, text: string): string => text.replace(/^/gm, `${file}:`).concat('\n');

export const STORAGES = 'dir: local\n\tpath /var/lib/vz\n\nzfspool: tank\n\ndir: nas\n\tpath /mnt/nas/pve\n\tshared 1';

/** The answer to "ha-ties" for the guest vm:100 with these lines. */
export const ties = (name: string, conf = '', storages = STORAGES): string =>
  `node ${name}\n${lines('nodes/db1/qemu-server/100.conf', conf)}${lines('storage.cfg', storages)}`;

interface Status {
  /** The age of pvestatd's last report of the node and of each storage. Null without one. */
  readonly ages?: Readonly<Record<string, number | null>>;
  readonly runsForS?: number;
  readonly freeGib?: number;
  readonly more?: string;
}

export function nodeStatus(name: string, { ages = {}, freeGib = 24, more = '', runsForS = 9000 }: Status = {}): string {
  const reports = ['node', 'local', 'tank', 'nas'].flatMap((id) => {
    const timeS = NOW_S - (ages[id] ?? ages['node'] ?? 5);
    if (ages[id] === null) return [];
    return id === 'node' ? `pve-node-9.0/${name}:9000::${timeS}:0.1:8` : `pve-storage-9.0/${name}/${id}:${timeS}:9:1`;
  });
  return `node ${name}
now ${NOW_S}
changed ${NOW_S} .rrd
changed ${NOW_S - runsForS} /run/systemd/units/invocation:pvestatd.service
${reports.join('\n')}
${lines('storage.cfg', STORAGES)}interface vmbr0
MemTotal: ${32 * 2 ** 20}
MemAvailable: ${freeGib * 2 ** 20}
SwapTotal: 0
processors: 8
${more}`;
}

const healthy: Scene = (name) => ({
  ...proxmox({ guests: name === 'db1' ? 'vm:100' : '' }),
  packages: 'corosync 3.1.9-pve2 install ok installed\npve-cluster 9.1.6 install ok installed\n',
  system: `${name}\nsystemd`,
  key: '0123456789ab\nbytes 256',
  units: unit('pve-ha-lrm', 'active', 'enabled'),
  'tree-members': members(name),
  'process-groups': groups([1, 2, 3]),
  'ha-files': haFiles(),
  'ha-manager': manager({ state: 'started', running: 1 }),
  'ha-rules': 'ha/resources.cfg:vm: 100\n',
  'ha-ties': ties(name),
  'node-status': nodeStatus(name),
  'host-names': `/etc/hostname ${name}\n${name} ${addressOf(name)}\n`,
  'peer-logins': logins(name),
  'unit-log': '',
});

/** `before`: the readings of the same watcher at the time 0. */
export const read = (scene: Scene, before: readonly HostReading[] = [], atMs = 0): HostReading[] =>
  NAMES.map((name, index) => {
    const answers = Object.entries({ ...healthy(name), ...scene(name) }).map(
      ([question, answer]) => [question, typeof answer === 'string' ? said(answer) : answer] as const,
    );
    return facts(name, Object.fromEntries(answers), before[index], atMs);
  });

export function assess(hosts: readonly HostReading[], off: readonly string[] = [], nowMs = 0): ClusterState {
  const reports = hosts.map((host, index) => reportOf(`${NAMES[index]}`, host, !off.includes(`${NAMES[index]}`)));
  return clusterView('payroll', 'payroll', reports, [], null, nowMs) ?? assert.fail();
}

export const see = (scene: Scene): ClusterState => assess(read(scene));

/** The watcher has seen the same for 20 s. */
export const keepSeeing = (scene: Scene): ClusterState => assess(read(scene, read(scene), 20_000), [], 20_000);

export const on =
  (node: string, own: Answers, all: Answers = {}): Scene =>
  (name) => ({ ...all, ...(name === node && own) });
