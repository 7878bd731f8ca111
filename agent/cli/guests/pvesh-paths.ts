/**
 * The answers of `pvesh get`, with the fields of Proxmox VE (pve-manager: API2/Cluster.pm, API2/Nodes.pm, API2Tools.pm). Nodes do not
 * share measurements, so only this node, its guests and its storages have them.
 */
import { statfsSync } from 'node:fs';
import { cpus, freemem, totalmem, uptime } from 'node:os';
import { nextNumber } from '../../core/conf/guest-numbers.ts';
import type { GuestFile } from '../../core/guests/conf/guest-file.ts';
import { contentOf } from '../../core/guests/conf/storage-conf.ts';
import { disksOf } from '../../core/guests/details/describe-guest.ts';
import { guestFiles, storagesOf } from '../../guests/guest-files.ts';
import { allGuests, type Guest } from '../../guests/guests.ts';
import { GuestReporter } from '../../guests/reports/report-guests.ts';
import type { GuestReport } from '../../core/guests/reports/report-schemas.ts';
import { storageReports } from '../../guests/storages/status.ts';
import { takenNumbers } from '../../guests/create/taken-numbers.ts';
import type { Node } from '../../node/node.ts';
import { readOrNull } from '../../node/tree/tree-files.ts';
import { ARCHIVE } from '../../rollout/news/removed-nodes.ts';
import { notes, type GuestContext } from './guest-context.ts';
import type { Column, Row } from './pvesh-output.ts';

export const RESOURCE_TYPES = ['vm', 'storage', 'node', 'sdn'] as const;

export interface Parameters {
  readonly vmid?: number;
  readonly type?: (typeof RESOURCE_TYPES)[number];
}

export interface ApiPath {
  readonly takes: readonly (keyof Parameters)[];
  /** All columns of Proxmox VE, so that each has its place: the required fields, then the others, each by the alphabet. */
  readonly columns: Readonly<Record<string, Column>>;
  get(context: GuestContext, parameters: Parameters): Promise<number | readonly Row[]>;
}

const KINDS: Readonly<Record<Exclude<Column, 'text'>, string>> = {
  number: 'cgroup-mode maxcpu nodeid nodes version vmid',
  bytes: 'disk diskread diskwrite maxdisk maxmem mem memhost netin netout',
  duration: 'uptime',
  fraction: 'cpu',
};

function columns(names: string): ApiPath['columns'] {
  const kinds = Object.keys(KINDS) as (keyof typeof KINDS)[];
  const kindOf = (name: string): Column => kinds.find((kind) => KINDS[kind].split(' ').includes(name)) ?? 'text';
  return Object.fromEntries(names.split(/\s+/).map((name) => [name, kindOf(name)]));
}

export const API_PATHS: Readonly<Record<string, ApiPath>> = {
  '/cluster/nextid': { takes: ['vmid'], columns: {}, get: nextId },
  '/cluster/resources': {
    takes: ['type'],
    columns:
      columns(`id type cgroup-mode content cpu disk diskread diskwrite hastate host-arch level lock maxcpu maxdisk maxmem mem
      memhost name netin netout network network-type node plugintype pool protocol sdn shared status storage tags template uptime vmid
      zone-type`),
    get: async (context, { type }) => [
      ...((type ?? 'vm') === 'vm' ? await guestRows(context) : []),
      ...((type ?? 'node') === 'node' ? await nodeRows(context) : []),
      ...((type ?? 'storage') === 'storage' ? await storageRows(context) : []),
    ],
  },
  '/cluster/status': {
    takes: [],
    columns: columns('id name type ip level local nodeid nodes online quorate version'),
    get: statusRows,
  },
  '/nodes': {
    takes: [],
    columns: columns('node status cpu level maxcpu maxmem mem ssl_fingerprint uptime'),
    get: nodeRows,
  },
};

async function nextId({ node }: GuestContext, { vmid }: Parameters): Promise<number> {
  if (vmid !== undefined) return checkedId(node, vmid);
  const numbers = await takenNumbers(node);
  const free = nextNumber(numbers);
  if (!free.ok) throw new Error(free.error);
  notes(numbers.unseen.map((why) => `a storage could not be searched for existing disks and backups: ${why}`));
  return free.value;
}

/** Refuses a number only when a guest's file has it. Scripts recreate a guest with its old number, whose backups still exist. */
async function checkedId(node: Node, vmid: number): Promise<number> {
  const refuse = (why: string): Error => new Error(`400 Parameter verification failed.\nvmid: ${why}`);
  const isIt = (guest: Guest): boolean => guest.vmid === vmid;
  if ((await allGuests(node.tree)).some(isIt)) throw refuse(`VM ${vmid} already exists`);
  const archived = (await allGuests(node.tree, ARCHIVE)).find(isIt);
  if (archived !== undefined)
    throw refuse(`VM ${vmid} already exists in the archive of the removed node ${archived.node}`);
  return vmid;
}

/** The file `.members` (pmxcfs/virtual/formats.ts), from which Proxmox VE answers too. */
interface Members {
  readonly cluster?: Row;
  readonly nodelist?: Readonly<Record<string, { readonly id: number; readonly online: number; readonly ip: string }>>;
}

async function membersOf({ hostname, tree }: Node): Promise<Members & Required<Pick<Members, 'nodelist'>>> {
  const members = JSON.parse((await readOrNull(tree, '.members')) ?? '{}') as Members;
  return { nodelist: { [hostname]: { id: 0, online: 1, ip: '' } }, ...members };
}

/** `level` is that of the subscription of Proxmox VE, and empty without one. */
async function statusRows({ node }: GuestContext): Promise<Row[]> {
  const { cluster, nodelist } = await membersOf(node);
  const nodes = Object.entries(nodelist).map(([name, { id: nodeid, ip, online }]) => {
    const local = Number(name === node.hostname);
    return { type: 'node', id: `node/${name}`, name, nodeid, local, online, level: '', ...(ip !== '' && { ip }) };
  });
  return cluster === undefined ? nodes : [{ type: 'cluster', id: 'cluster', ...cluster }, ...nodes];
}

async function nodeRows({ node }: GuestContext): Promise<Row[]> {
  const { nodelist } = await membersOf(node);
  return Object.entries(nodelist).map(([name, { online }]) => ({
    id: `node/${name}`,
    node: name,
    type: 'node',
    level: '',
    status: online === 1 ? 'online' : 'offline',
    ...(name === node.hostname && measurements()),
  }));
}

function measurements(): Row {
  const { bfree, blocks, bsize } = statfsSync('/');
  return {
    uptime: Math.floor(uptime()),
    maxcpu: cpus().length,
    maxmem: totalmem(),
    mem: totalmem() - freemem(),
    maxdisk: blocks * bsize,
    disk: (blocks - bfree) * bsize,
  };
}

const STATUS: Readonly<Record<GuestReport['state'], string>> = {
  running: 'running',
  paused: 'paused',
  off: 'stopped',
  failed: 'stopped',
  unknown: 'unknown',
};

async function guestRows({ node, ports }: GuestContext): Promise<Row[]> {
  const files = new Map((await guestFiles(node.tree, null)).map((file) => [file.vmid, file]));
  return (await new GuestReporter(ports).guests([])).map((guest) => guestRow(guest, files.get(guest.vmid)));
}

function guestRow(guest: GuestReport, file: GuestFile | undefined): Row {
  const { cores, isTemplate, kind, lock, memory, memoryUsed, name, node, state, upMs, vmid } = guest;
  const type = kind === 'vm' ? 'qemu' : 'lxc';
  const tags = file?.conf.options.get('tags');
  const size = file === undefined ? null : (disksOf(file.conf, kind).find(({ use }) => use === 'disk')?.size ?? null);
  return {
    id: `${type}/${vmid}`,
    type,
    vmid,
    node,
    name: name ?? (kind === 'vm' ? `VM ${vmid}` : `CT${vmid}`),
    status: STATUS[state],
    template: Number(isTemplate),
    // A file with an error has no known settings.
    ...(memory > 0 && { maxcpu: cores, maxmem: memory }),
    ...(size !== null && { maxdisk: size }),
    ...(lock !== null && { lock }),
    ...(tags !== undefined && { tags }),
    ...(STATUS[state] === 'stopped' && { cpu: 0, mem: 0, uptime: 0 }),
    ...(memoryUsed !== null && { mem: memoryUsed }),
    ...(upMs !== null && { uptime: Math.floor(upMs / 1000) }),
  };
}

async function storageRows({ node }: GuestContext): Promise<Row[]> {
  const names = Object.keys((await membersOf(node)).nodelist);
  const storages = (await storagesOf(node.tree)).filter(({ isDisabled }) => !isDisabled);
  // Without root, the paths of the storages would be those of the real machine.
  const reports = node.rootless ? [] : await storageReports(storages, node.hostname);
  return storages.flatMap((storage) => {
    const { id, isShared, nodes, type } = storage;
    const here = reports.find((one) => one.id === id && one.state === 'active');
    return names
      .filter((name) => nodes.length === 0 || nodes.includes(name))
      .map((name) => ({
        id: `storage/${name}/${id}`,
        type: 'storage',
        storage: id,
        node: name,
        plugintype: type,
        shared: Number(isShared),
        content: contentOf(storage).join(','),
        status: 'unknown',
        ...(name === node.hostname &&
          here !== undefined && { status: 'available', maxdisk: here.total, disk: here.used }),
      }));
  });
}
