/**
 * Keeps the open screens of guests, and passes the bytes of VNC between a node and the page. The page asks for more when it has
 * drawn the last ones.
 */
import { randomBytes } from 'node:crypto';
import type { ScreenOutput } from '../api.ts';
import type { OpenedCommand } from '../ssh/command.ts';

/** A read without new bytes is answered after this time, so that a page that is gone is noticed. */
const ANSWER_WITHIN_MS = 25_000;
/** A screen that no page has read for this time is closed. */
const ABANDONED_AFTER_MS = 60_000;

interface Screen {
  readonly command: OpenedCommand;
  /** The last text on the standard error of the command. */
  said: string;
  readMs: number;
  ended: string | null;
}

const SCREEN_CLOSED = 'The display was closed.';

const screenEnded = (said: string): string =>
  said === '' ? 'The guest closed its display.' : `The display connection ended: ${said}`;

export class Screens {
  readonly #open = new Map<string, Screen>();
  readonly #sweep = setInterval(() => this.#closeAbandoned(), 10_000).unref();

  /** `command` passes the bytes on its standard input and output. The returned id cannot be guessed. */
  add(command: OpenedCommand): string {
    const id = randomBytes(16).toString('hex');
    const screen: Screen = { command, said: '', readMs: performance.now(), ended: null };
    this.#open.set(id, screen);
    command.stderr.setEncoding('utf8').on('data', (text: string) => {
      screen.said = `${screen.said}${text}`.slice(-2_000);
    });
    command.stdin.on('error', () => undefined);
    void command.closed.then(() => {
      screen.ended ??= screenEnded(screen.said.trim().split('\n').at(-1) ?? '');
    });
    return id;
  }

  async read(id: string): Promise<ScreenOutput> {
    const screen = this.#open.get(id);
    if (screen === undefined) return { data: '', ended: SCREEN_CLOSED };
    screen.readMs = performance.now();
    const { closed, stdout } = screen.command;
    let bytes = stdout.read() as Buffer | null;
    if (bytes === null && screen.ended === null) {
      await Promise.race([moreFrom(stdout), closed]);
      bytes = stdout.read() as Buffer | null;
    }
    return { data: bytes?.toString('base64') ?? '', ended: bytes === null ? screen.ended : null };
  }

  /** Resolves when the node has room for more. */
  async write(id: string, data: string): Promise<void> {
    const command = this.#open.get(id)?.command;
    if (command?.stdin.writable !== true) return;
    const sent = new Promise<void>((resolve) => command.stdin.write(Buffer.from(data, 'base64'), () => resolve()));
    await Promise.race([sent, command.closed]);
  }

  close(id: string): void {
    const screen = this.#open.get(id);
    if (screen === undefined) return;
    this.#open.delete(id);
    screen.ended ??= SCREEN_CLOSED;
    // Its channel closes only after all output has been read.
    screen.command.stdout.resume();
    screen.command.close();
  }

  closeAll(): void {
    clearInterval(this.#sweep);
    for (const id of [...this.#open.keys()]) this.close(id);
  }

  #closeAbandoned(): void {
    for (const [id, { readMs }] of this.#open) if (performance.now() - readMs > ABANDONED_AFTER_MS) this.close(id);
  }
}

function moreFrom(stdout: OpenedCommand['stdout']): Promise<void> {
  return new Promise((resolve) => {
    const answer = (): void => {
      clearTimeout(timer);
      for (const event of ['readable', 'end', 'close']) stdout.off(event, answer);
      resolve();
    };
    const timer = setTimeout(answer, ANSWER_WITHIN_MS);
    for (const event of ['readable', 'end', 'close']) stdout.once(event, answer);
  });
}
