/** Interrupts migrations of guests at a chosen moment, and checks whether the nodes finish them by themselves. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { GuestKind } from '../../../../agent/core/guests/conf/guest-file.ts';
import type { GuestNodes } from '../../guest-nodes.ts';
import { until } from '../../lab-nodes.ts';

interface Journal {
  readonly isWhole: boolean;
  readonly isDeciding: boolean;
}

interface Seen {
  /** No machine runs at the source any more. */
  readonly isGone: boolean;
  readonly source: Journal | null;
  readonly target: Journal | null;
}

/**
 * Recognises how far a migration is, by the journals on the disks of the nodes. Each moment lasts some milliseconds at least.
 */
const MOMENTS = {
  'the source has noted the migration': ({ source }: Seen) => source !== null,
  'the target has noted the migration': ({ target }: Seen) => target !== null,
  'the machine of the source is gone': ({ isGone, source }: Seen) => isGone && source !== null,
  'the target has the whole copy': ({ target }: Seen) => target?.isWhole === true,
  'the source knows of the whole copy': ({ source }: Seen) => source?.isWhole === true,
  'the target is about to take the guest': ({ target }: Seen) => target?.isDeciding === true,
} as const;
export type Moment = keyof typeof MOMENTS;

export interface MigratedGuest {
  readonly vmid: number;
  readonly kind: GuestKind;
  readonly runs: boolean;
}

const FOLDERS: Readonly<Record<GuestKind, string>> = { vm: 'qemu-server', container: 'lxc' };

export class MigrationCuts {
  readonly #lab: GuestNodes;
  readonly #nodes: readonly string[];

  constructor(lab: GuestNodes, nodes: readonly string[]) {
    this.#lab = lab;
    this.#nodes = nodes;
  }

  #path = (node: string, path: string): string => join(this.#lab.directory, 'nodes', node, path);

  /** The process id that this machine gives to the first process of the node. */
  #init = (node: string): string => readFileSync(this.#path(node, 'init.pid'), 'utf8').split(/\s/)[0] ?? '';

  #journal(node: string, vmid: number): Journal | null {
    try {
      return JSON.parse(readFileSync(this.#path(node, `var/lib/ringmaster/moves/${vmid}.json`), 'utf8')) as Journal;
    } catch {
      return null;
    }
  }

  /** Resolves to true when a live migration has reached this moment, or to false when it has ended before. */
  async at(moment: Moment, vmid: number, source: string, target: string, ended: Promise<unknown>): Promise<boolean> {
    let isOver = false;
    void ended.then(() => (isOver = true));
    const pidFile = `/proc/${this.#init(source)}/root/run/libvirt/qemu/vm-${vmid}.pid`;
    for (; !isOver; await sleep(1)) {
      const isGone = !existsSync(pidFile);
      const seen = { isGone, source: this.#journal(source, vmid), target: this.#journal(target, vmid) };
      if (MOMENTS[moment](seen)) return true;
    }
    return false;
  }

  /** Kills every process on the node that has `words` in its command line. */
  kill(node: string, words: string): void {
    const space = readlinkSync(`/proc/${this.#init(node)}/ns/pid`);
    const found = readdirSync('/proc').filter((pid) => {
      try {
        const line = readFileSync(`/proc/${pid}/cmdline`, 'latin1').replaceAll('\0', ' ');
        return line.includes(words) && readlinkSync(`/proc/${pid}/ns/pid`) === space;
      } catch {
        return false;
      }
    });
    assert.notEqual(found.length, 0, `${node} runs no ${words}`);
    for (const pid of found) process.kill(Number(pid), 'SIGKILL');
  }

  /** Ends a node at once, like a power cut. `npm run lab -- start` boots it again. */
  powerOff(node: string): void {
    process.kill(Number(this.#init(node)), 'SIGKILL');
  }

  #ip(place: string, ...args: readonly string[]): void {
    const { id } = JSON.parse(readFileSync(join(this.#lab.directory, 'lab.json'), 'utf8')) as { id: string };
    const words = args.map((word) => word.replace('LAB', `rml${id}`));
    const { status, stderr } = spawnSync('ip', ['-n', `rml${id}-${place}`, ...words], { encoding: 'utf8' });
    assert.equal(status, 0, stderr);
  }

  /** Unplugs a network cable of the node, or plugs it in again. `card`: one of `addNetwork`, in place of the first. */
  cable(node: string, state: 'down' | 'up', card?: string): void {
    this.#ip('switch', 'link', 'set', card === undefined ? node : `${node}-${card}`, state);
  }

  /** Gives every node one more card, on a switch of its own. The first node has the address `${prefix}.1`. */
  addNetwork(card: string, prefix: string): void {
    this.#ip('switch', 'link', 'add', card, 'up', 'type', 'bridge');
    for (const [index, node] of this.#nodes.entries()) {
      const peer = ['peer', 'name', card, 'netns', `LAB-${node}`];
      this.#ip('switch', 'link', 'add', `${node}-${card}`, 'up', 'master', card, 'type', 'veth', ...peer);
      this.#ip(node, 'address', 'add', `${prefix}.${index + 1}/24`, 'dev', card);
      this.#ip(node, 'link', 'set', card, 'up');
    }
  }

  /** The nodes on which the guest runs now. */
  runningOn({ kind, vmid }: Pick<MigratedGuest, 'kind' | 'vmid'>): string[] {
    const ask =
      kind === 'vm' ? `virsh -q domstate vm-${vmid}` : `lxc-info -P /run/ringmaster/containers -n ${vmid} -s -H`;
    return this.#nodes.filter((node) => /^running/i.test(this.#lab.on(node, ask).out));
  }

  /** Waits until one node has the guest, and nothing of its migration is left anywhere. Resolves to that node. */
  async ended(guest: MigratedGuest, withinMs: number): Promise<string> {
    const { kind, runs, vmid } = guest;
    let why = '';
    const look = (): string | null => {
      const running = this.runningOn(guest);
      // The nodes were asked one after the other, and the guest may have migrated in between: ask again.
      if (running.length > 1) assert.ok(this.runningOn(guest).length < 2, `${vmid} runs on ${running.join(' and ')}`);
      const withDisk = this.#nodes.filter((node) => existsSync(this.#path(node, `var/lib/vz/images/${vmid}`)));
      const withJournal = this.#nodes.filter((node) => this.#journal(node, vmid) !== null);
      const list = `cd /etc/pve && ls nodes/*/*/${vmid}.conf; grep -l '"vmid":${vmid},' ringmaster/moves/*`;
      const paths = this.#lab
        .on(this.#nodes[0] ?? '', list)
        .out.trim()
        .split('\n');
      why = `runs on ${running.join()}; disks on ${withDisk.join()}; journals on ${withJournal.join()}; ${paths.join(' ')}`;
      const [node = ''] = withDisk;
      const isEnded = withDisk.length === 1 && withJournal.length === 0 && running.join() === (runs ? node : '');
      return isEnded && paths.join() === `nodes/${node}/${FOLDERS[kind]}/${vmid}.conf` ? node : null;
    };
    return until(`one whole guest ${vmid}`, withinMs, look, () => why);
  }
}
