/**
 * `node folder-load.ts WORK FOLDER COUNT`: runs on a node and speaks to its pmxcfs over the control socket.
 *
 *   fill  creates so many empty files
 *   list  lists the folder again and again for so many milliseconds, as an older desktop does and part by part; prints the count of parts
 *   ask   asks short questions for so many milliseconds, and prints how long the slowest answer took
 */
import { connect, type Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';

interface Answer {
  readonly i: string;
  readonly r?: unknown;
  readonly e?: { readonly message: string };
}

/**
 * A client of the control socket. It does not import that of the agent, because only this file is copied to the node.
 */
class Connection {
  readonly #socket: Socket = connect('/run/ringmaster/pmxcfs.sock');
  readonly #waiting = new Map<string, (answer: Answer) => void>();
  #last = 0;

  constructor() {
    createInterface(this.#socket).on('line', (line) => {
      const answer = JSON.parse(line) as Answer;
      this.#waiting.get(answer.i)?.(answer);
      this.#waiting.delete(answer.i);
    });
  }

  async call(name: string, ...args: unknown[]): Promise<unknown> {
    this.#last += 1;
    const id = String(this.#last);
    const answer = await new Promise<Answer>((resolve) => {
      this.#waiting.set(id, resolve);
      this.#socket.write(`${JSON.stringify({ t: 'q', i: id, m: name, a: args })}\n`);
    });
    if (answer.e !== undefined) throw new Error(answer.e.message);
    return answer.r;
  }

  close(): void {
    this.#socket.destroy();
  }
}

async function fill(folder: string, files: number): Promise<void> {
  const connection = new Connection();
  await connection.call('makeDirectory', folder);
  let next = 0;
  const write = async (): Promise<void> => {
    while (next < files) {
      const name = `file-${String(next).padStart(6, '0')}`;
      next += 1;
      await connection.call('write', `${folder}/${name}`, '');
    }
  };
  await Promise.all(Array.from({ length: 400 }, write));
  connection.close();
}

const untilOver = async (forMs: number, pauseMs: number, work: () => Promise<unknown>): Promise<void> => {
  for (const end = performance.now() + forMs; performance.now() < end;) {
    await work();
    await sleep(pauseMs);
  }
};

async function list(folder: string, forMs: number): Promise<void> {
  const older = new Connection();
  const newer = new Connection();
  let parts = 0;
  await Promise.all([
    untilOver(forMs, 500, () => older.call('list', folder)),
    untilOver(forMs, 500, async () => {
      for (let next: number | null | undefined; next !== null; parts += 1) {
        const part = await newer.call('listPart', folder, ...(next === undefined ? [] : [next]));
        next = (part as { readonly next: number | null }).next;
      }
    }),
  ]);
  for (const connection of [older, newer]) connection.close();
  process.stdout.write(`${parts}\n`);
}

async function ask(folder: string, forMs: number): Promise<void> {
  const connection = new Connection();
  let longest = 0;
  await untilOver(forMs, 5, async () => {
    const begun = performance.now();
    await connection.call('stat', folder);
    longest = Math.max(longest, performance.now() - begun);
  });
  connection.close();
  process.stdout.write(`${Math.round(longest)}\n`);
}

const [work = '', folder = '', count = ''] = process.argv.slice(2);
const works: Readonly<Record<string, typeof fill>> = { fill, list, ask };
await works[work]?.(folder, Number(count));
