/** Writes the logs of a cluster for the tests of incidents. Corosync's lines are those of test/fixtures/incidents. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { explainFiles } from '../../../agent/core/incidents/explain-files.ts';
import type { Explanation } from '../../../agent/core/incidents/incident.ts';
import { asFiles, textsIn } from '../../node/incidents/judge.ts';

/** Corosync logs this after each ring. A log that has it was not filtered. */
const SYNCED = '  [MAIN  ] Completed service synchronization, ready to provide service.';

export const BEGIN_MS = Date.UTC(2026, 5, 10, 13, 0, 0);

export async function explained(
  texts: Readonly<Record<string, string | Uint8Array>>,
  writtenMs = Date.UTC(2027, 0, 2),
): Promise<Explanation> {
  const result = await explainFiles(asFiles(texts, writtenMs));
  assert.ok(result.ok, result.ok ? '' : result.error.message);
  return result.value;
}

/** The logs of the bench. They were kept without Corosync's last line on each ring, which shows that they were not filtered. */
export const recorded = (engine: string): Record<string, string> =>
  Object.fromEntries(
    Object.entries(textsIn(join(import.meta.dirname, '../../fixtures/incidents', engine))).map(([name, text]) => [
      name,
      text.replace(/^(.* corosync\[\d+\]: ).*\] Members\[.*$/gm, `$&\n$1${SYNCED}`),
    ]),
  );

export const verdicts = ({ incidents }: Explanation): string[] =>
  incidents.map(({ nodes, causes }) => `${nodes.join('+')}: ${causes.join(', ')}`);

/** Times are seconds after BEGIN_MS. Node N is called pveN. */
export class Logs {
  readonly ids: readonly number[];
  readonly #lines: { readonly id: number; readonly at: number; readonly text: string }[] = [];

  constructor(nodes = 3) {
    this.ids = Array.from({ length: nodes }, (_, at) => at + 1);
  }

  say(id: number, at: number, program: string, ...messages: readonly string[]): this {
    for (const message of messages)
      this.#lines.push({ id, at, text: `${program}${program === 'kernel' ? '' : '[77]'}: ${message}` });
    return this;
  }

  ring(
    at: number,
    members: readonly number[],
    change: string,
    hasQuorum = members.length * 2 > this.ids.length,
    isInOrder = false,
  ): this {
    for (const id of members) {
      this.say(
        id,
        at,
        'corosync',
        `  [TOTEM ] A new membership (${members[0]}.${Math.round(100_000 + at * 10).toString(16)}) was formed. Members ${change}`,
      );
      if (change.startsWith('left') && !isInOrder)
        this.say(id, at, 'corosync', `  [TOTEM ] Failed to receive the leave message. failed: ${change.slice(6)}`);
      this.say(id, at, 'corosync', `  [QUORUM] This node is within the ${hasQuorum ? '' : 'non-'}primary component`);
      this.say(id, at, 'corosync', `  [QUORUM] Members[${members.length}]: ${members.join(' ')}`);
      this.say(id, at, 'corosync', SYNCED);
    }
    return this;
  }

  link(at: number, from: readonly number[], to: readonly number[], state: 'up' | 'down', link = 0): this {
    for (const id of from)
      for (const peer of to)
        this.say(
          id,
          at,
          'corosync',
          `  [KNET  ] ${state === 'up' ? 'rx' : 'link'}: host: ${peer} link: ${link} is ${state}`,
        );
    return this;
  }

  /** The nodes `gone` stop answering. `areAlive`: they log the same of the others. */
  lose(at: number, gone: readonly number[], areAlive: boolean): this {
    const rest = this.ids.filter((id) => !gone.includes(id));
    for (const [side, other] of areAlive
      ? ([
          [rest, gone],
          [gone, rest],
        ] as const)
      : ([[rest, gone]] as const)) {
      this.link(at + 1.2, side, other, 'down');
      for (const id of side)
        this.say(
          id,
          at + 3.6,
          'corosync',
          '  [TOTEM ] A processor failed, forming new configuration: token timed out (3650ms), waiting 4380ms for consensus.',
        );
      this.ring(at + 8, side, `left: ${other.join(' ')}`);
    }
    return this;
  }

  rejoin(at: number, gone: readonly number[]): this {
    const rest = this.ids.filter((id) => !gone.includes(id));
    return this.link(at - 0.5, rest, gone, 'up')
      .link(at - 0.5, gone, rest, 'up')
      .ring(at, this.ids, `joined: ${gone.join(' ')}`);
  }

  /** The node stops its engine in order. */
  leave(at: number, id: number): this {
    return this.say(id, at, 'corosync', STOP).ring(
      at + 0.2,
      this.ids.filter((one) => one !== id),
      `left: ${id}`,
      undefined,
      true,
    );
  }

  start(id: number, at: number): this {
    return this.say(id, at, 'corosync', '  [MAIN  ] Corosync Cluster Engine 3.1.7 starting up').ring(
      at + 0.5,
      [id],
      `joined: ${id}`,
    );
  }

  boot(id: number, at: number): this {
    this.say(id, at, 'kernel', 'Linux version 6.8.12-4-pve (build@proxmox)');
    return this.say(id, at + 1, 'systemd', 'Started systemd-journald.service - Journal Service.').start(id, at + 10);
  }

  /** Each node has the everyday lines of systemd and the kernel at these times, as a journal has that nobody filtered. */
  whole(...times: readonly number[]): this {
    for (const id of this.ids)
      for (const at of times)
        this.say(id, at, 'systemd', 'Starting logrotate.service...', 'Finished logrotate.service.').say(
          id,
          at,
          'kernel',
          'perf: interrupt took too long',
        );
    return this;
  }

  /** `ahead`: by how many seconds the clock of a node is ahead at a time. */
  texts(ahead: (id: number, at: number) => number = () => 0): Record<string, string> {
    const nodes = this.ids.map((id) => `node {\n name: pve${id}\n nodeid: ${id}\n ring0_addr: 10.0.0.${id}\n}\n`);
    const logs = this.ids.map((id) => {
      const own = this.#lines.filter((line) => line.id === id).sort((a, b) => a.at - b.at);
      return [
        `pve${id}.log`,
        own
          .map(({ at, text }) => `${new Date(BEGIN_MS + (at + ahead(id, at)) * 1000).toISOString()} pve${id} ${text}\n`)
          .join(''),
      ] as const;
    });
    return { 'corosync.conf': `nodelist {\n${nodes.join('')}}\n`, ...Object.fromEntries(logs) };
  }
}

export const without = (texts: Readonly<Record<string, string>>, ...names: readonly string[]): Record<string, string> =>
  Object.fromEntries(Object.entries(texts).filter(([name]) => !names.includes(name)));

/** pve3 is cut off for 30 s. */
export const cut = (): Logs => new Logs().lose(100, [3], true).rejoin(130, [3]);
/** pve3 stops answering, and logs nothing of it. */
export const dead = (): Logs => new Logs().say(3, 10, 'systemd', 'Started logrotate.service.').lose(100, [3], false);
export const found = async (logs: Logs): Promise<string[]> => verdicts(await explained(logs.texts()));
export const summary = async (logs: Logs): Promise<string | undefined> =>
  (await explained(logs.texts())).incidents[0]?.summary;
export const PAUSE =
  '  [MAIN  ] Corosync main process was not scheduled (@1) for 10399.6670 ms (threshold is 2920.0000 ms). Consider token timeout increase.';
export const STOP = '  [MAIN  ] Node was shut down by a signal';
