/** Provokes each cause of an incident on a lab whose nodes have a real journal. */
import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { EngineKind } from '../../../agent/core/conf/engines.ts';
import type { IncidentCause } from '../../../agent/core/incidents/incident.ts';
import { nodeNamespace, processesIn, switchNamespace } from '../../../electron/lab/namespace/network.ts';
import { must } from '../../../electron/lab/run.ts';
import { labPaths } from '../../../electron/lab/state.ts';
import type { Provoked } from './judge.ts';
import { IN_THE_MOUNT, LabNodes, until, whyNoCorosyncLab } from '../lab-nodes.ts';
import { memoryGroupFor } from '../memory-group.ts';
import { PMXCFS } from '../pmxcfs-alone.ts';
import { emptyTreeDisk, fillTreeDisk, putTreeOnSmallDisk } from '../small-tree-disk.ts';

const JOURNALD = '/lib/systemd/systemd-journald';
const SERVICE = '/var/lib/ringmaster/current/ringmaster-agent service';

export const NODES = ['pve1', 'pve2', 'pve3'] as const;

export const whyNoJournals = whyNoCorosyncLab || (!existsSync(JOURNALD) && "Debian's package systemd is not installed");

/** A boot id of its own makes the journal tell the boots of a node apart, as in a container of systemd-nspawn.
 * journald does not start without seeing cgroups, which a node of a lab does not have. */
export const START_JOURNAL = `#!/bin/sh
cat /proc/sys/kernel/random/uuid > /run/boot_id
mount --bind /run/boot_id /proc/sys/kernel/random/boot_id
[ -s /etc/machine-id ] || tr -d - < /proc/sys/kernel/random/uuid > /etc/machine-id
mkdir -p /var/log/journal /run/systemd/journal /etc/systemd
touch /run/systemd/journal/flushed
printf '[Journal]\\nStorage=persistent\\nReadKMsg=no\\nAudit=\\nRateLimitBurst=0\\nSystemMaxUse=64M\\n' > /etc/systemd/journald.conf
ln -sf /run/systemd/journal/dev-log /dev/log
setsid unshare --mount --cgroup sh -c 'mount -t cgroup2 none /sys/fs/cgroup && exec ${JOURNALD}' < /dev/null > /dev/null 2>&1 &
for _ in $(seq 100); do [ -S /dev/log ] && break; sleep 0.1; done
[ -S /dev/log ]
`;

export class FaultyNodes extends LabNodes {
  engine: EngineKind = 'totem';

  async start(engine: EngineKind): Promise<void> {
    this.engine = engine;
    await this.formed({ engine });
    for (const node of NODES) {
      writeFileSync(join(this.directory, 'nodes', node, 'etc/rc.local'), START_JOURNAL, { mode: 0o755 });
      this.run(node, '/etc/rc.local');
      await until(`the journal of ${node}`, 20_000, () => this.on(node, 'journalctl').out.includes('Journal started'));
    }
  }

  /** Waits until all nodes are in one ring and can write. */
  async whole(): Promise<void> {
    for (const node of NODES) {
      await until(`${node} is back`, 120_000, () => this.quorate(node, NODES.length));
      const write = `${IN_THE_MOUNT} && echo > back`;
      await until(`${node} can write`, 120_000, () => this.on(node, write).code === 0);
    }
  }

  /** Waits until another node has a ring without this one. */
  async missed(node: string): Promise<void> {
    const other = NODES.find((one) => one !== node) ?? node;
    await until(`${other} misses ${node}`, 60_000, () => (this.status(other)?.quorum.totalVotes ?? 3) < 3);
  }

  /** The shell word for the process that has the node's engine. */
  get #pid(): string {
    return this.engine === 'corosync' ? '$(pidof corosync)' : `$(${PMXCFS})`;
  }

  signal(node: string, signal: 'STOP' | 'CONT' | 'KILL' | 'SEGV'): void {
    this.run(node, `kill -${signal} ${this.#pid}`);
  }

  async carrier(node: string, state: 'up' | 'down'): Promise<void> {
    await must('ip', ['-n', switchNamespace(labPaths(this.directory).id), 'link', 'set', node, state]);
  }

  #addressOf(node: string): string {
    return this.run(node, "ip -4 -o address show eth0 | grep -o '[0-9.]*/' | tr -d '/\\n'");
  }

  /** Both directions between two nodes, as a set of nft. */
  pathOf(node: string, other: string): string {
    const a = this.#addressOf(node);
    const b = this.#addressOf(other);
    return `{ ${a} . ${b}, ${b} . ${a} }`;
  }

  /** Drops the packets of the ring that match, while `during` runs. */
  async dropping(node: string, hooks: readonly string[], match: string, during: () => Promise<void>): Promise<void> {
    // At the output, a drop would be an error of sendto(), which a network does not give: so the peers drop at their input.
    const own = this.#addressOf(node);
    const places = NODES.filter((one) => hooks.includes(one === node ? 'in' : 'out'));
    for (const one of places) {
      const rule = `${one === node ? 'iif eth0' : `ip saddr ${own}`} udp dport 5405 ${match} drop`;
      this.run(one, `nft 'table inet fault { chain c { type filter hook input priority -10; ${rule}; }; }'`);
    }
    await during();
    for (const one of places) this.run(one, 'nft delete table inet fault');
  }

  /** Writes 20 kB five times a second. A write may hang until the fault is over. */
  async writing(node: string, ms: number): Promise<void> {
    const loop = 'while :; do head -c 20000 /dev/urandom > /etc/pve/load; sleep 0.2; done';
    this.begin(node, `timeout ${ms / 1000} sh -c '${loop}' 2> /dev/null`);
    await sleep(ms);
  }

  /** Runs the engine for a while with a changed file. Corosync is started by hand, because the supervisor repairs such faults. */
  async withChanged(node: string, file: string, change: string, ms: number): Promise<void> {
    const isOwn = this.engine === 'totem';
    this.run(node, `${SERVICE} stop engine; cp -p ${file} /tmp/kept-file; ${change}`);
    this.on(node, isOwn ? `${SERVICE} start engine` : 'corosync');
    await sleep(ms);
    const stop = `kill ${this.#pid} 2> /dev/null; while pidof corosync > /dev/null; do sleep 0.1; done`;
    this.run(node, `${isOwn ? `${SERVICE} stop engine` : stop}; cp -p /tmp/kept-file ${file}; ${SERVICE} start engine`);
  }

  /** Lets the kernel kill the engine in a memory cgroup of its own, and passes the kernel's line on to the node's journal. */
  async starve(node: string): Promise<void> {
    const name = this.engine === 'corosync' ? 'corosync' : 'pmxcfs';
    const pids = await processesIn(nodeNamespace(labPaths(this.directory).id, node));
    const pid = pids.find(
      (one) => existsSync(`/proc/${one}`) && readFileSync(`/proc/${one}/comm`, 'utf8') === `${name}\n`,
    );
    const group = memoryGroupFor(`ringmaster-${process.pid}`);
    mkdirSync(group);
    try {
      writeFileSync(join(group, 'memory.swappiness'), '0');
      writeFileSync(join(group, 'memory.limit_in_bytes'), '4096');
      writeFileSync(join(group, 'cgroup.procs'), String(pid));
      await until('the kill', 60_000, () => {
        this.on(node, 'timeout 2 corosync-cmapctl; timeout 2 head -c 400000 /dev/urandom > /etc/pve/load');
        return readFileSync(join(group, 'cgroup.procs'), 'utf8') === '';
      });
    } finally {
      rmdirSync(group);
    }
    const line = (await must('dmesg', ['--notime']))
      .split('\n')
      .findLast((one) => one.includes(`Killed process ${pid} `));
    this.run(node, `logger -t kernel '${line ?? ''}'`);
  }
}

export interface Fault {
  /** What each node suffers. The first node is the one given to `provoke`. */
  readonly causes: readonly IncidentCause[];
  provoke(lab: FaultyNodes, node: string, other: string): Promise<void>;
}

const outFor = async (lab: FaultyNodes, node: string): Promise<void> => {
  await lab.missed(node);
  await sleep(4_000);
};

const BOTH = ['in', 'out'];

export const FAULTS = {
  'link-down': {
    causes: ['link-down'],
    provoke: async (lab, node) => {
      await lab.carrier(node, 'down');
      await outFor(lab, node);
      await lab.carrier(node, 'up');
    },
  },
  'cut-at-switch': {
    causes: ['link-down'],
    provoke: (lab, node) => lab.dropping(node, BOTH, '', () => outFor(lab, node)),
  },
  deaf: { causes: ['one-way'], provoke: (lab, node) => lab.dropping(node, ['in'], '', () => outFor(lab, node)) },
  mute: { causes: ['one-way'], provoke: (lab, node) => lab.dropping(node, ['out'], '', () => outFor(lab, node)) },
  'light-loss': {
    causes: ['packet-loss'],
    provoke: (lab, node, other) =>
      lab.dropping(node, BOTH, 'numgen random mod 100 < 15', () => lab.writing(other, 20_000)),
  },
  'heavy-loss': {
    causes: ['packet-loss'],
    provoke: (lab, node, other) =>
      lab.dropping(node, BOTH, 'numgen random mod 100 < 55', () => lab.writing(other, 25_000)),
  },
  'idle-loss': {
    causes: ['packet-loss'],
    provoke: (lab, node) => lab.dropping(node, BOTH, 'numgen random mod 100 < 45', () => sleep(25_000)),
  },
  mtu: {
    causes: ['mtu'],
    provoke: (lab, node, other) => lab.dropping(node, BOTH, 'meta length > 1200', () => lab.writing(other, 15_000)),
  },
  'mtu-of-writer': {
    causes: ['mtu'],
    provoke: (lab, node) => lab.dropping(node, BOTH, 'meta length > 1200', () => lab.writing(node, 15_000)),
  },
  stall: {
    causes: ['stall'],
    provoke: async (lab, node) => {
      lab.signal(node, 'STOP');
      await outFor(lab, node);
      lab.signal(node, 'CONT');
    },
  },
  'power-loss': {
    causes: ['power-loss'],
    provoke: async (lab, node) => {
      lab.good('kill', node);
      await outFor(lab, node);
      lab.good('start', node);
    },
  },
  restart: {
    causes: ['restart'],
    provoke: async (lab, node) => void (await lab.begin(node, `${SERVICE} restart engine`).ended),
  },
  crash: {
    causes: ['crash'],
    provoke: async (lab, node) => {
      lab.signal(node, 'KILL');
      await sleep(8_000);
    },
  },
  'out-of-memory': {
    causes: ['out-of-memory'],
    provoke: async (lab, node) => {
      await lab.starve(node);
      await sleep(8_000);
    },
  },
  'wrong-key': {
    causes: ['wrong-key'],
    provoke: (lab, node) =>
      lab.withChanged(node, '/etc/corosync/authkey', 'head -c 256 /dev/urandom > /etc/corosync/authkey', 6_000),
  },
  'old-config': {
    causes: ['old-config'],
    provoke: (lab, node) => {
      const file = '/etc/corosync/corosync.conf';
      return lab.withChanged(node, file, `sed -i 's/config_version:.*/config_version: 1/' ${file}`, 6_000);
    },
  },
  'stall-and-link-down': {
    causes: ['stall', 'link-down'],
    provoke: async (lab, node, other) => {
      lab.signal(node, 'STOP');
      await lab.carrier(other, 'down');
      await sleep(12_000);
      lab.signal(node, 'CONT');
      await sleep(10_000);
      await lab.carrier(other, 'up');
    },
  },
  'crash-and-power-loss': {
    causes: ['crash', 'power-loss'],
    provoke: async (lab, node, other) => {
      lab.good('kill', other);
      lab.signal(node, 'KILL');
      await sleep(12_000);
      lab.good('start', other);
    },
  },
  'one-path': {
    causes: ['link-down', 'link-down'],
    provoke: (lab, node, other) =>
      lab.dropping(node, BOTH, `ip saddr . ip daddr ${lab.pathOf(node, other)}`, () => sleep(35_000)),
  },
  'short-cut': {
    causes: ['link-down'],
    provoke: (lab, node) => lab.dropping(node, BOTH, '', () => sleep(4_500)).then(() => sleep(6_000)),
  },
  'short-stall': {
    causes: ['stall'],
    provoke: async (lab, node) => {
      lab.signal(node, 'STOP');
      await sleep(5_000);
      lab.signal(node, 'CONT');
      await sleep(5_000);
    },
  },
  'loss-and-restart': {
    causes: ['packet-loss', 'restart'],
    provoke: (lab, node, other) =>
      lab.dropping(node, BOTH, 'numgen random mod 100 < 8', async () => {
        await lab.writing(node, 12_000);
        await lab.begin(other, `${SERVICE} restart engine`).ended;
        await lab.writing(node, 12_000);
      }),
  },
  'all-power-loss': {
    causes: ['power-loss', 'power-loss'],
    provoke: async (lab) => {
      lab.good('kill', ...NODES);
      await sleep(5_000);
      lab.good('start', ...NODES);
    },
  },
  /** It needs `prepareDisk` first. */
  disk: {
    causes: ['disk'],
    provoke: async (lab, node, other) => {
      await fillTreeDisk(lab, node, other);
      emptyTreeDisk(lab, node);
      lab.run(other, 'rm /etc/pve/full*');
    },
  },
} satisfies Record<string, Fault>;

export async function prepareDisk(lab: FaultyNodes, node: string): Promise<void> {
  putTreeOnSmallDisk(lab, node);
  await lab.whole();
}

export type FaultName = keyof typeof FAULTS;

/** `turn` chooses the nodes, so that each of them suffers each fault in three turns. */
export async function provoke(lab: FaultyNodes, fault: FaultName, turn: number): Promise<Provoked> {
  const node = NODES[turn % 3] ?? '';
  const other = NODES[(turn + 1) % 3] ?? '';
  const { causes, provoke: begin }: Fault = FAULTS[fault];
  const beginMs = Date.now();
  await begin(lab, node, other);
  await lab.whole();
  const suffered = causes.map((cause, at) => ({ node: at === 0 ? node : other, cause }));
  return { fault, beginMs, endMs: Date.now(), suffered };
}
