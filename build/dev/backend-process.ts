/** Runs the back end in a child process, so that it can restart while the web server keeps its sessions and Vite its cache. */
import { fork, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import pLimit from 'p-limit';
import type { RendererChannel } from '../../electron/host/renderer-channel.ts';
import type { FromBackend, ToBackend } from './backend-messages.ts';

interface BackendOptions {
  readonly settingsDirectory: string;
  /** Options for Node, such as --inspect. */
  readonly nodeOptions: readonly string[];
  readonly log: (line: string) => void;
}

export class BackendProcess {
  readonly #options: BackendOptions;
  readonly #pages = new Map<number, RendererChannel>();
  #lastPage = 0;
  #child: ChildProcess | null = null;
  /** Starts and stops run one at a time, so that two processes never share the settings or the debugger's port. */
  readonly #queue = pLimit(1);

  constructor(options: BackendOptions) {
    this.#options = options;
  }

  connectRenderer(channel: RendererChannel): () => void {
    this.#lastPage += 1;
    const page = this.#lastPage;
    this.#pages.set(page, channel);
    this.#send({ kind: 'open', page });
    channel.on((line) => this.#send({ kind: 'line', page, line }));
    return () => {
      this.#pages.delete(page);
      this.#send({ kind: 'close', page });
    };
  }

  /** Starts the back end, after stopping a running one. */
  restart(): void {
    void this.#queue(() => this.#kill().then(() => this.#start()));
  }

  stop(): Promise<void> {
    return this.#queue(() => this.#kill());
  }

  #start(): void {
    const { log, nodeOptions, settingsDirectory } = this.#options;
    const child = fork(join(import.meta.dirname, 'backend.ts'), [settingsDirectory], {
      execArgv: [...nodeOptions],
      stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
    });
    this.#child = child;
    this.#disconnectPages();
    child.on('message', (message: FromBackend) => {
      if (message.kind === 'ready') log('The back end is running.');
      else this.#pages.get(message.page)?.post(message.line);
    });
    child.on('exit', (code, signal) => {
      if (this.#child !== child) return;
      this.#child = null;
      this.#disconnectPages();
      // Ctrl+C reaches the child too.
      if (signal !== 'SIGINT') log(`The back end exited (${signal ?? code}). It restarts when you save a source file.`);
    });
  }

  async #kill(): Promise<void> {
    const child = this.#child;
    if (child === null) return;
    this.#child = null;
    const exited = once(child, 'exit');
    child.kill('SIGKILL');
    await exited;
  }

  /** A page reconnects by itself, and then subscribes to the new process. */
  #disconnectPages(): void {
    for (const channel of this.#pages.values()) channel.close?.();
  }

  #send(message: ToBackend): void {
    // A message to a process that has just exited is lost, and its page is disconnected.
    this.#child?.send(message, () => undefined);
  }
}
