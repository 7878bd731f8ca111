/** Shares each node's status and log with the other nodes through a group of the engine (shared-status.ts). */
import * as z from 'zod/mini';
import type { Group, GroupEngine } from '../core/engine/engine.ts';
import type { StoreProblem } from '../core/health/node/store-fault.ts';
import { until } from '../os/wait.ts';
import { nodeStatusReader, rrdLine } from './node-status.ts';
import { SharedStatus } from './virtual/shared-status.ts';
import type { VersionFacts } from './virtual/formats.ts';

const GROUP = 'pmxcfs-status';
/** Proxmox VE's daemon measures every 10 s too. */
const MEASURE_EVERY_MS = 10_000;
/**
 * A node measures early when it hears from another and half of that time is over. So all nodes soon send together, and an idle ring is
 * woken once, not once for each node.
 */
const EARLY_MS = MEASURE_EVERY_MS / 2;
/** The nodes send one after the other. The files show their messages together, after this time for each other node. */
const REPORT_PER_NODE_MS = 10;
/** The key of a node's measurements. */
const RRD = 'node-status';
/** The key of the reason why a node cannot store writes. The value is JSON, or empty once the problem is gone. */
const STORE = 'store-problem';
const storeProblem = z.object({
  cause: z.string(),
  step: z.string(),
  restart: z.exactOptional(z.object({ first: z.string(), command: z.string() })),
});
/** A node that changes the value of this key asks all others to send at once. */
const POLL = 'poll';
/** A node that owes a message and has sent none for this time is not responding. */
const SILENT_MS = 6_000;
/** The priorities of syslog(3). */
const PRIORITY = { error: 3, warning: 4, notice: 5, info: 6 } as const;

export interface StatusGroupOptions {
  readonly hostname: string;
  readonly self: number;
  /** Null in local mode. */
  readonly engine: Pick<GroupEngine, 'group'> | null;
  /** `log` is null when the log is as before. */
  changed(texts: {
    readonly log: (() => string) | null;
    readonly rrd: string;
    readonly keyValues: VersionFacts['keyValues'];
  }): void;
}

export class StatusGroup {
  readonly #options: StatusGroupOptions;
  readonly #shared: SharedStatus;
  readonly #measure = nodeStatusReader();
  #group: Group | null = null;
  /** Null before `start` and after `close`. */
  #measuring: NodeJS.Timeout | null = null;
  /** Milliseconds of a monotonic clock. */
  #measuredAt = 0;
  #reporting: NodeJS.Timeout | null = null;
  #reportedLog = -1;
  /** Null while this node is not in the group. */
  members: readonly number[] | null = null;
  /** When each member last sent a message, and since when it has owed one. */
  readonly #heardAt = new Map<number, number>();
  readonly #owesSince = new Map<number, number>();
  #problem = '';
  #polls = 0;
  /** The last value of POLL from each member. */
  readonly #polledBy = new Map<number, string>();

  constructor(options: StatusGroupOptions) {
    this.#options = options;
    this.#shared = new SharedStatus(options.hostname, options.self);
  }

  /** Joins the group and measures regularly. */
  async start(): Promise<void> {
    const { engine } = this.#options;
    this.note('info', 'starting cluster log', 'cluster');
    this.#shared.set(POLL, '');
    this.#publishStatus();
    if (engine === null) return;
    const group = await engine.group(GROUP);
    this.#group = group;
    group.onView(({ members, joined }) => {
      this.members = members;
      for (const node of joined) this.#hear(node);
      this.#send(this.#shared.view(members, joined));
      this.#report();
    });
    group.onConnection((isConnected) => {
      if (!isConnected) this.members = null;
    });
    group.onDeliver(({ sender, payload }) => {
      this.#hear(sender);
      if (sender === this.#options.self) this.#expectAnswers();
      if (this.#shared.take(sender, Buffer.from(payload).toString('utf8'))) this.#report();
      const isDue = this.#takePoll(sender) || performance.now() - this.#measuredAt >= EARLY_MS;
      if (this.#measuring !== null && isDue) this.#publishStatus();
    });
  }

  /** Tells the other nodes why this one cannot store writes; null when it can. */
  publishStoreProblem(problem: StoreProblem | null): void {
    const text = problem === null ? '' : JSON.stringify(problem);
    if (text === this.#problem) return;
    this.#problem = text;
    this.#send(this.#shared.set(STORE, text));
  }

  /** By node id, this node included. */
  storeProblems(): Map<number, StoreProblem> {
    const problems = new Map<number, StoreProblem>();
    for (const { nodeId, value } of this.#shared.values(STORE)) {
      const parsed = storeProblem.safeParse(parseOrNull(value));
      if (parsed.success) problems.set(nodeId, parsed.data);
    }
    return problems;
  }

  /** The members whose pmxcfs does not respond. Corosync keeps a frozen process in its groups. */
  silentMembers(): number[] {
    const now = performance.now();
    return (this.members ?? []).filter((node) => now - (this.#owesSince.get(node) ?? now) >= SILENT_MS);
  }

  /** Resolves when all members have answered, or count as silent. */
  async poll(): Promise<void> {
    const asked = this.#shared.values(POLL).flatMap(({ nodeId }) => (nodeId === this.#options.self ? [] : nodeId));
    const begun = performance.now();
    this.#polls += 1;
    this.#send(this.#shared.set(POLL, String(this.#polls)));
    const isHeard = (node: number): boolean => (this.#heardAt.get(node) ?? 0) >= begun;
    const listMissing = (): number[] => asked.filter((node) => !isHeard(node) && !this.silentMembers().includes(node));
    await until(() => listMissing().length === 0, SILENT_MS, 20);
    // A ring that has not delivered the question proves nothing against its members.
    if (isHeard(this.#options.self)) for (const node of listMissing()) this.#owesSince.set(node, begun - SILENT_MS);
  }

  #takePoll(sender: number): boolean {
    const value = this.#shared.values(POLL).find(({ nodeId }) => nodeId === sender)?.value ?? '';
    const isNew = value !== '' && value !== this.#polledBy.get(sender) && sender !== this.#options.self;
    this.#polledBy.set(sender, value);
    return isNew;
  }

  #hear(node: number): void {
    this.#heardAt.set(node, performance.now());
    this.#owesSince.delete(node);
  }

  /** The ring has delivered this node's message, so each member that has been quiet for EARLY_MS now sends its own. */
  #expectAnswers(): void {
    const now = performance.now();
    for (const node of this.members ?? [])
      if (now - (this.#heardAt.get(node) ?? 0) > EARLY_MS && !this.#owesSince.has(node)) this.#owesSince.set(node, now);
  }

  /** Adds an entry to the cluster's log. */
  note(severity: keyof typeof PRIORITY, msg: string, tag = 'pmxcfs'): void {
    const pri = PRIORITY[severity];
    const time = Math.floor(Date.now() / 1000);
    this.#send(this.#shared.note({ time, pri, tag, pid: process.pid, user: 'root', msg }));
    this.#report();
  }

  async close(): Promise<void> {
    clearTimeout(this.#measuring ?? undefined);
    this.#measuring = null;
    clearTimeout(this.#reporting ?? undefined);
    await this.#group?.leave().catch(() => undefined);
  }

  #publishStatus(): void {
    clearTimeout(this.#measuring ?? undefined);
    this.#measuring = setTimeout(() => this.#publishStatus(), MEASURE_EVERY_MS);
    this.#measuredAt = performance.now();
    this.#send(this.#shared.set(RRD, rrdLine(this.#options.hostname, this.#measure())));
    this.#report();
  }

  /** Drops the message while the engine is away: in the next view each node sends everything again. */
  #send(text: string | null): void {
    if (text !== null) this.#group?.multicast(Buffer.from(text, 'utf8')).catch(() => undefined);
  }

  #report(): void {
    this.#reporting ??= setTimeout(
      () => {
        this.#reporting = null;
        const rrd = this.#shared.values(RRD).map(({ value }) => `${value}\n`);
        const log = this.#shared.logChanges === this.#reportedLog ? null : () => this.#shared.logText;
        this.#reportedLog = this.#shared.logChanges;
        this.#options.changed({ log, rrd: rrd.join(''), keyValues: this.#shared.versions([POLL, STORE]) });
      },
      ((this.members?.length ?? 1) - 1) * REPORT_PER_NODE_MS,
    );
  }
}

function parseOrNull(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
}
