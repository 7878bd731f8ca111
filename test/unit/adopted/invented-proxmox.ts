/** Three nodes of Proxmox VE that answer the questions of a plan from a short description. All guests run on pve1. */
import { predictDrain } from '../../../agent/core/health/forecast/proxmox.ts';
import { readGuest } from '../../../agent/core/guests/conf/guest-conf.ts';
import { readStartNeeds } from '../../../agent/core/guests/start-needs.ts';
import { makePlan } from '../../../agent/core/rolling/lead.ts';
import { err, ok } from '../../../agent/core/result.ts';
import type { InquiryReply, Question, SeenCluster } from '../../../agent/core/rolling/facts.ts';
import type { RollingPlan, RollingRequest } from '../../../agent/core/rolling/plan.ts';
import { whyNoMigration, whyNoStart, type AskNode } from '../../../electron/host/drivers/proxmox/rolling-checks.ts';
import * as facts from '../../../electron/host/drivers/proxmox/rolling-facts.ts';
import { readState } from '../../../electron/host/drivers/proxmox/state.ts';
import { observerOf, REQUEST } from '../../sim/rolling/runs.ts';
import { GIB, World } from '../../sim/rolling/world.ts';
import { confOf } from '../../../agent/core/guests/storages/proxmox-volumes.ts';
import { listedGuest } from './recorded-proxmox.ts';

type ByNode<T> = Readonly<Record<string, T>>;

export interface Invention {
  /** The file of each guest, by its id in HA. */
  readonly guests: Readonly<Record<string, string>>;
  readonly ha?: readonly string[];
  /** As GET /cluster/ha/rules lists them. */
  readonly rules?: readonly object[];
  readonly replication?: string;
  readonly datacenter?: string;
  /** The devices and folders that exist. */
  readonly paths?: ByNode<readonly string[]>;
  /** Every other volume that a file names exists. */
  readonly deleted?: readonly string[];
  /** The sshd of these nodes forwards nothing. */
  readonly hardened?: readonly string[];
  readonly freeGib?: ByNode<number>;
  readonly processors?: ByNode<string>;
  /** The free space of each storage. */
  readonly spaceGib?: ByNode<number>;
  /** 9.2.0 by default. */
  readonly qemu?: ByNode<string>;
  /** The type with which each machine runs. */
  readonly machine?: string;
}

const STORAGE_CFG =
  'nfs: nas\n\tserver a\n\texport /b\n\nzfspool: zfs\n\tpool tank\n\nlvmthin: lvm\n\tvgname pve\n\tthinpool data\n';
const storagesWith = (freeGib = 500): string =>
  ['local dir', 'nas nfs', 'zfs zfspool', 'lvm lvmthin']
    .map((one) => `${one}  active  999999999  7  ${freeGib * 2 ** 20}  1.00%\n`)
    .join('');

export const NO_NEEDS = readStartNeeds(readGuest(''), 'vm', []);
export const ABLE_NODES = new Map(
  ['pve1', 'pve2', 'pve3'].map((name) => [
    name,
    { hasWatchdog: true, bridges: [], allMemory: 2 ** 35, freeMemory: 2 ** 34 },
  ]),
);

export class InventedProxmox {
  readonly look: facts.ProxmoxLook;
  readonly seen: SeenCluster;
  readonly #invention: Invention;
  readonly #world = new World({ nodes: 3 });

  constructor(invention: Invention) {
    const { datacenter = '', freeGib = {}, guests, ha = [], processors = {}, replication = '', rules = [] } = invention;
    this.#invention = invention;
    for (const node of this.#world.nodes)
      Object.assign(node, { memory: (freeGib[node.name] ?? 16) * GIB, processor: processors[node.name] ?? 'Xeon' });
    const status = [
      { type: 'quorum', quorate: 1 },
      ...this.#world.nodes.map(({ name }) => ({ type: 'lrm', node: name, status: `${name} (active, a date)` })),
      ...ha.map((sid) => ({ type: 'service', sid, node: 'pve1', state: 'started', crm_state: 'started' })),
    ];
    const listed = Object.keys(guests).map((sid) => listedGuest(sid, 'pve1', 'running'));
    const parts = ['0', JSON.stringify(listed), JSON.stringify(status), '{}', '', JSON.stringify(rules)];
    const state = readState(parts.join('\f'), new Set());
    const plain = this.#world.look();
    const nodes = [...plain.nodes].flatMap(([name, own]) => {
      const here = state.guests.filter(({ node }) => node === name);
      const files = [
        ['./storage.cfg', STORAGE_CFG],
        ['./replication.cfg', replication],
        ['./datacenter.cfg', datacenter],
        ...here.map((guest) => [confOf(guest), guests[`${guest.kind === 'vm' ? 'vm' : 'ct'}:${guest.vmid}`]]),
      ];
      const said = {
        guests: here.map(({ vmid }) => `${vmid}\n`).join(''),
        files: files.map(([path, text]) => `\f${path}\n${text}`).join(''),
        storages: storagesWith(invention.spaceGib?.[name]),
        qemu: `QEMU emulator version ${invention.qemu?.[name] ?? '9.2.0'} (pve-qemu-kvm_9.2.0-5)\n`,
        bridges: 'lo\nvmbr0\n',
        'all-memory': 'MemTotal: 33554432 kB\nSwapTotal: 0 kB\n',
      };
      const answers = new Map(
        Object.entries(said).map(([key, text]) => [key, { kind: 'said', code: 0, text } as const]),
      );
      return own.ok ? [[name, facts.readProxmoxNode({ answers, node: own.value })] as const] : [];
    });
    this.look = { state, nodes: new Map(nodes) };
    const seen = nodes.map(([name, own]) => [name, ok(own.seen)] as const);
    this.seen = { ...plain, ...facts.workloadsIn(this.look), nodes: new Map(seen) };
  }

  /** Plans the turn of pve1. */
  plan(request: Partial<RollingRequest> = {}): Promise<RollingPlan> {
    const observer = { look: async () => this.seen, ask: (question: Question) => this.#ask(question) };
    return makePlan(observer, { ...REQUEST, nodes: ['pve1'], ...request });
  }

  async #ask(question: Question): Promise<InquiryReply> {
    const { look } = this;
    if (question.kind === 'forecast') return ok({ choices: predictDrain(look.state.ha, question.node), effects: [] });
    const guest = look.state.guests.find(({ vmid }) => 'vmid' in question && vmid === question.vmid);
    if (guest === undefined) return observerOf(this.#world).ask(question);
    const why = await (question.kind === 'migration'
      ? whyNoMigration(look, this.#run, guest, question.target)
      : whyNoStart(look, this.#run, guest));
    return why === null ? ok(null) : err(why);
  }

  readonly #run: AskNode = async (node, script) => {
    const { deleted = [], guests, hardened = [], paths = {} } = this.#invention;
    if (script.includes('/migrate ')) return '{"running":1}';
    if (script.includes('/status/current')) return JSON.stringify({ 'running-machine': this.#invention.machine });
    if (script.includes('sshd -T')) return `allowtcpforwarding ${hardened.includes(node) ? 'no' : 'yes'}\n`;
    const [, storage] = /storage\/(\w+)\/content/.exec(script) ?? [];
    if (storage !== undefined) {
      const named =
        Object.values(guests)
          .join('\n')
          .match(new RegExp(`${storage}:[^,\\s]+`, 'g')) ?? [];
      return JSON.stringify(named.flatMap((volid) => (deleted.includes(volid) ? [] : { volid })));
    }
    const wanted = /^for path in (.*); do/.exec(script)?.[1]?.replaceAll("'", '').split(' ');
    if (wanted === undefined) throw new Error(`no node knows this script: ${script}`);
    return wanted.map((path) => (paths[node]?.includes(path) === true ? 'there\n' : 'missing\n')).join('');
  };
}
