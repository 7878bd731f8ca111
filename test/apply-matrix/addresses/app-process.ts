/** Runs the app's back end in another process, so that a kill leaves it no chance to clean up. */
import { fork, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import type { BackendApi, Snapshot } from '../../../electron/host/api.ts';

type Calls = Omit<BackendApi, 'snapshot'> & { snapshot(): Promise<Snapshot> };

interface Answer {
  readonly id: number;
  readonly value?: unknown;
  readonly error?: string;
}

export class AppProcess {
  readonly #child: ChildProcess;
  readonly #waiting = new Map<number, (answer: Omit<Answer, 'id'>) => void>();
  #count = 0;

  constructor(settings: string, knownHostsFile: string, bundleDirectory: string) {
    const args = [settings, knownHostsFile, bundleDirectory];
    this.#child = fork(join(import.meta.dirname, 'app-child.ts'), args, { execArgv: [] });
    this.#child.on('message', (answer: Answer) => this.#waiting.get(answer.id)?.(answer));
    this.#child.on('exit', () => this.#waiting.forEach((end) => end({ error: 'the app has ended' })));
  }

  call<Name extends keyof Calls>(
    name: Name,
    ...args: Parameters<Calls[Name]>
  ): Promise<Awaited<ReturnType<Calls[Name]>>> {
    const id = (this.#count += 1);
    return new Promise((resolve, reject) => {
      this.#waiting.set(id, ({ error, value }) => {
        this.#waiting.delete(id);
        if (error === undefined) resolve(value as Awaited<ReturnType<Calls[Name]>>);
        else reject(new Error(error));
      });
      this.#child.send({ id, name, args }, (error) => error !== null && reject(error));
    });
  }

  async kill(): Promise<void> {
    if (this.#child.kill('SIGKILL')) await once(this.#child, 'exit');
  }
}
