/**
 * Runs in a node as one part of a row that needs two: `node writer.ts KIND PATH [COUNT]`. Prints `ready`, waits for a
 * line on standard input where it must, and prints its result as JSON.
 */
import * as fs from 'node:fs';
import { attempt, attempts, flock } from './kit.ts';

const [kind = '', path = '', argument = '0'] = process.argv.slice(2);
const count = Number(argument);

function say(value: unknown): void {
  process.stdout.write(`${JSON.stringify(value)}\n`);
}

/** Blocks until the test sends a line. */
function go(): void {
  process.stdout.write('ready\n');
  const line = Buffer.alloc(16);
  fs.readSync(0, line);
}

/** Contents in which each byte identifies one of 26 writes and its length. */
const contents = (index: number): string => {
  const letter = index % 26;
  return String.fromCharCode(97 + letter).repeat(100 + ((letter * 11) % 26) * 350);
};
const isWhole = (data: string): boolean => data === contents(data.charCodeAt(0) - 97);

const kinds: Readonly<Record<string, () => void | Promise<void>>> = {
  append: () => {
    go();
    for (let index = 0; index < count; index += 1) fs.appendFileSync(path, `${process.pid}-${index}\n`);
    say('done');
  },
  /** Creates COUNT names in competition with other nodes. */
  exclusive: () => {
    go();
    const won: number[] = [];
    const errors = new Set<string>();
    for (let index = 0; index < count; index += 1) {
      const outcome = attempt(() => {
        if (index % 2 === 0) fs.closeSync(fs.openSync(`${path}/${index}`, 'wx'));
        else fs.mkdirSync(`${path}/${index}`);
      });
      if (outcome === 'ok') won.push(index);
      else errors.add(outcome);
    }
    say({ won, errors: [...errors] });
  },
  /** Overwrites the file with O_TRUNC, or with COUNT 1 by renaming another file over it, until PATH.stop is removed. */
  overwrite: () => {
    go();
    fs.writeFileSync(`${path}.stop`, '');
    const written = count === 1 ? `${path}.new` : path;
    let index = 0;
    for (; fs.existsSync(`${path}.stop`); index += 1) {
      fs.writeFileSync(written, contents(index));
      if (written !== path) fs.renameSync(written, path);
    }
    say({ written: index });
  },
  /**
   * Reads COUNT times like Node's readFile, which asks for the size first, on one and on several threads; counts torn
   * contents.
   */
  read: async () => {
    go();
    const seen = { torn: 0, empty: 0, failed: 0 };
    for (let index = 0; index < count; index += 1) {
      try {
        const data = index % 2 === 0 ? fs.readFileSync(path, 'latin1') : await fs.promises.readFile(path, 'latin1');
        if (data === '') seen.empty += 1;
        else if (!isWhole(data)) seen.torn += 1;
      } catch {
        seen.failed += 1;
      }
    }
    say(seen);
  },
  /** Holds the file open while the test changes it on another node. */
  hold: () => {
    const fd = fs.openSync(path, 'r+');
    const data = Buffer.alloc(16);
    fs.readSync(fd, data, 0, 16, 0);
    go();
    say(
      attempts(
        () => fs.readSync(fd, data, 0, 16, 0),
        () => fs.writeSync(fd, 'x'),
        () => fs.fstatSync(fd).size,
      ),
    );
  },
  /** Holds the file open for writing, then writes. */
  write: () => {
    const fd = fs.openSync(path, 'r+');
    go();
    const begun = Date.now();
    say({ outcome: attempt(() => fs.writeSync(fd, 'x')), tookMs: Date.now() - begun });
  },
  lock: () => {
    const fd = fs.openSync(path, 'r+');
    const outcome = attempt(() => flock(fd, 2 | 4));
    go();
    say(outcome);
  },
  /** Watches a directory (inotify), and prints the events. */
  watch: () => {
    const seen: string[] = [];
    fs.watch(path, (event, name) => void seen.push(`${event} ${name ?? ''}`));
    process.stdout.write('ready\n');
    process.stdin.once('data', () => {
      // Events of earlier changes may be read after this line.
      setTimeout(() => {
        say(seen);
        process.exit(0);
      }, 200);
    });
  },
};

const run = kinds[kind];
if (run === undefined) throw new Error(`there is no kind ${kind}`);
await run();
