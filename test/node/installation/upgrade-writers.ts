/** Writes through /etc/pve on every node while the agents are upgraded, and measures how long each write takes. */
import assert from 'node:assert/strict';
import { type LabNodes, type Outcome, until } from '../lab-nodes.ts';

export const NODES = ['pve1', 'pve2', 'pve3'] as const;

/** A write on the upgraded node must end within this time. Measured on two busy cores: 3 to 4 s with the bundled engine, 6 to 8 s with Corosync. */
const RESTART_MS = 20_000;
/** A write on another node must end within this time. The ring forms twice: 1.1 s were measured. */
const OTHERS_MS = 5_000;

/** A file that was written. */
export interface Write {
  readonly name: string;
  /** Milliseconds since 1970. */
  readonly beganMs: number;
  readonly waitedMs: number;
  /** The errors of the attempts before the write succeeded. */
  readonly errors: readonly string[];
}

/**
 * Creates files until /root/stop exists, and tries each file again until it succeeds. This is no shell script, because close(2)
 * acknowledges a write, and a shell ignores the errors of close.
 */
const WRITER = `const fs = require('node:fs');
const [, node] = process.argv;
const pause = (ms) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
const write = (name) => {
  const file = fs.openSync('/etc/pve/written/' + name, 'w');
  try { fs.writeSync(file, name + String.fromCharCode(10)); } finally { fs.closeSync(file); }
};
for (let number = 1; !fs.existsSync('/root/stop'); number += 1) {
  const [name, beganMs, errors] = [node + '-' + number, Date.now(), []];
  for (let done = false; !done && !fs.existsSync('/root/stop');) {
    try { write(name); done = true; } catch (error) { if (!errors.includes(error.code)) errors.push(error.code); pause(20); }
    if (done) fs.appendFileSync('/root/writes', JSON.stringify({ name, beganMs, waitedMs: Date.now() - beganMs, errors }) + String.fromCharCode(10));
  }
  pause(20);
}`;

export class Writers {
  readonly #lab: LabNodes;
  readonly #ended: readonly Promise<Outcome>[];

  constructor(lab: LabNodes) {
    this.#lab = lab;
    lab.run('pve1', 'mkdir /etc/pve/written');
    const program = WRITER.replaceAll("'", `'\\''`);
    this.#ended = NODES.map(
      (node) => lab.begin(node, `set -- /var/lib/ringmaster/runtimes/*/node; exec "$1" -e '${program}' ${node}`).ended,
    );
  }

  writes(node: string): Write[] {
    const { out } = this.#lab.on(node, 'cat /root/writes');
    return out
      .split('\n')
      .filter((line) => line !== '')
      .map((line) => JSON.parse(line) as Write);
  }

  /** Resolves when every node has written a file that it began after this call. */
  async goOn(withinMs: number): Promise<void> {
    const now = Date.now();
    for (const node of NODES)
      await until(`a new write on ${node}`, withinMs, () => (this.writes(node).at(-1)?.beganMs ?? 0) > now);
  }

  /**
   * Checks the writes that ended after this time, while `restarted` was upgraded. Returns a line for each node, with what was
   * measured. `stalledMs`: how long the test has held a process of such a node.
   */
  check(sinceMs: number, restarted: readonly string[], stalledMs = 0): string[] {
    return NODES.map((node) => {
      const writes = this.writes(node).filter(({ beganMs, waitedMs }) => beganMs + waitedMs >= sinceMs);
      const longest = Math.max(...writes.map(({ waitedMs }) => waitedMs));
      const errors = [...new Set(writes.flatMap((write) => write.errors))];
      const line = `${node}: ${writes.length} writes, the longest took ${longest} ms, errors: ${errors.join() || 'none'}`;
      assert.deepEqual(errors, [], line);
      assert.ok(longest <= (restarted.includes(node) ? RESTART_MS + stalledMs : OTHERS_MS), line);
      return line;
    });
  }

  /** Ends the writers, and checks that every node has all files. */
  async end(): Promise<void> {
    for (const node of NODES) this.#lab.run(node, 'touch /root/stop');
    for (const { code, err } of await Promise.all(this.#ended)) assert.equal(code, 0, err);
    const written = NODES.flatMap((node) => this.writes(node).map(({ name }) => name));
    for (const reader of NODES) {
      let lost: string[] = [];
      const look = (): boolean => {
        const found = new Set(this.#lab.run(reader, 'cat /etc/pve/written/*').trim().split('\n'));
        lost = written.filter((name) => !found.has(name));
        return lost.length === 0;
      };
      // Another node may show an acknowledged file a moment later.
      await until(`all files on ${reader}`, 5_000, look).catch(() => {
        assert.fail(
          `${lost.length} of ${written.length} files are missing on ${reader}: ${lost.slice(0, 9).join(' ')}`,
        );
      });
    }
  }
}
