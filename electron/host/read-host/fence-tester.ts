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

/** `due`: by the schedule. `all`: every device of the node. `untested`: the same, unless the last test of this connection had them all. */
export type FenceTestScope = 'due' | 'all' | 'untested';

export class FenceTester {
  readonly #ssh: Pick<SshConnection, 'open' | 'silence'>;
  #running: Promise<void> | null = null;
  #last = { atMs: -Infinity, epoch: '', devices: [] as readonly string[] };
  answer: (Answer & { readonly atMs: number }) | null = null;

  constructor(ssh: Pick<SshConnection, 'open' | 'silence'>) {
    this.#ssh = ssh;
  }

  /** Resolves to true when there is an answer that the observation may lack. */
  async test(observation: Observation, answers: Answers, scope: FenceTestScope): Promise<boolean> {
    const isComplete = scope !== 'due';
    if (this.#running !== null && !isComplete) return false;
    while (this.#running !== null) await this.#running;
    const epoch = readEpoch(answers);
    const devices = listDevicesToTest(observation, isComplete);
    const isDue = isComplete || isFenceTestDue(observation, epoch !== this.#last.epoch, Date.now() - this.#last.atMs);
    if (devices.length === 0 || !isDue) return false;
    const isTested =
      this.answer !== null && epoch === this.#last.epoch && devices.every((id) => this.#last.devices.includes(id));
    if (scope === 'untested' && isTested) return true;
    this.#running = this.#run(devices).finally(() => {
      [this.#running, this.#last] = [null, { atMs: Date.now(), epoch, devices }];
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
