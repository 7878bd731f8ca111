/** Runs the test of the fence devices for the watcher of a host. It has a shell of its own, because a device may take long to answer. */
import type { Observation } from '../../../agent/core/health/observation/observation.ts';
import { readCibVersion } from '../../../agent/core/pacemaker/scheduler.ts';
import {
  fenceLoginsShell,
  isFenceTestDue,
  listDevicesToTest,
} from '../../../agent/core/read-host/observation/fence-logins.ts';
import { textOf, type Answer, type Answers } from '../../../agent/core/tool-output/sections.ts';
import type { SshConnection } from '../ssh/connection.ts';
import { ShellSession } from './shell-session.ts';

/** The last part of the version counts the changes of the status. */
const readEpoch = (answers: Answers): string => readCibVersion(textOf(answers, 'cib') ?? '').replace(/\.\d*$/, '');

export class FenceTester {
  readonly #ssh: Pick<SshConnection, 'open' | 'silence'>;
  #running: Promise<void> | null = null;
  #last = { atMs: -Infinity, epoch: '' };
  answer: (Answer & { readonly atMs: number }) | null = null;

  constructor(ssh: Pick<SshConnection, 'open' | 'silence'>) {
    this.#ssh = ssh;
  }

  /** Resolves to true when there is a new answer. With `isComplete`, all devices of the node are due. */
  async test(observation: Observation, answers: Answers, isComplete: boolean): Promise<boolean> {
    if (this.#running !== null && !isComplete) return false;
    while (this.#running !== null) await this.#running;
    const epoch = readEpoch(answers);
    const devices = listDevicesToTest(observation, isComplete);
    const isDue = isComplete || isFenceTestDue(observation, epoch !== this.#last.epoch, Date.now() - this.#last.atMs);
    if (devices.length === 0 || !isDue) return false;
    this.#running = this.#run(devices).finally(() => {
      [this.#running, this.#last] = [null, { atMs: Date.now(), epoch }];
    });
    await this.#running;
    return true;
  }

  /** A connection that breaks says nothing about the devices, so the former answer stays. */
  async #run(devices: readonly string[]): Promise<void> {
    const session = await ShellSession.open(this.#ssh, () => undefined).catch(() => null);
    const done = await session?.exec(fenceLoginsShell(devices)).catch(() => undefined);
    session?.close();
    if (done !== undefined) this.answer = { kind: 'said', code: done.code, text: done.stdout, atMs: Date.now() };
  }
}
