/** A host of the Proxmox VE demo. Its observation is read from the answers of the model, and its connection runs scripts there. */
import type { Answers, Question } from '../../../agent/core/tool-output/sections.ts';
import { CLOCK_QUESTIONS, QUESTIONS } from '../../../agent/core/read-host/observation/questions.ts';
import { readObservation, readSecrets } from '../../../agent/core/read-host/observation/read-observation.ts';
import type { ProxmoxDemo } from '../../demo/proxmox/proxmox-demo.ts';
import { NOT_SIMULATED } from '../../demo/proxmox/scripts.ts';
import { toReading, type HostReading } from '../read-host/host-reading.ts';
import type { SshConnection } from '../ssh/connection.ts';
import { observeConnection } from '../ssh/observed-connection.ts';
import type { RemoteHostOptions } from './host-options.ts';
import { notConnected, RemoteHost } from './remote-host.ts';

/** Without a change, only the clocks and counters of a host are new. */
const READ_MS = 5000;

const refuse = (): Promise<never> => Promise.reject(new Error(NOT_SIMULATED));

export class ProxmoxDemoHost extends RemoteHost {
  readonly #demo: ProxmoxDemo;
  readonly #name: string;
  readonly #events: RemoteHostOptions['events'];
  readonly #connection: SshConnection;
  readonly #stopWatching: () => void;

  constructor(options: RemoteHostOptions, demo: ProxmoxDemo, name: string) {
    super({ ...options, connectSimulated: refuse }, false);
    this.#demo = demo;
    this.#name = name;
    this.#events = options.events;
    this.agent = { kind: 'absent' };
    this.foreign = { owner: 'Proxmox VE', found: ['the package pve-manager'], remainsOnly: false };
    const plain: SshConnection = {
      exec: (script, input) => demo.run(name, script, Buffer.isBuffer(input) ? input.toString() : ''),
      open: refuse,
      terminal: refuse,
      usesSudo: false,
      close: () => undefined,
      closed: new Promise(() => undefined),
    };
    this.#connection = observeConnection(plain, (command) => options.events.sent?.(command) ?? null);
    this.#read();
    this.#stopWatching = demo.watch((hasChanged) => {
      if (hasChanged || (demo.isOn(name) && Date.now() - this.reportedMs >= READ_MS)) this.#update();
    });
  }

  override get ssh(): SshConnection | null {
    return this.connection.kind === 'connected' ? this.#connection : null;
  }

  override get watcher(): RemoteHost['watcher'] {
    return {
      // The health check asks only for the clock this way.
      ask: async (questions: readonly Question[]): Promise<Answers> =>
        new Map(questions.map(({ name }) => [name, { kind: 'said', code: 0, text: (Date.now() / 1000).toFixed(9) }])),
      exec: (script) => this.#demo.run(this.#name, script),
      inspectAll: () => this.observe(),
      inspectRest: () => this.observe(),
      renewLogins: () => Promise.resolve(),
      testFenceDevices: () => Promise.resolve(),
    };
  }

  override async observe(): Promise<HostReading> {
    const reading = this.#update();
    if (reading === null) throw new Error(notConnected(this.entry.name));
    return reading;
  }

  override reconnect(): void {
    this.#update();
  }

  override stop(): void {
    this.#stopWatching();
  }

  #update(): HostReading | null {
    const was = this.connection.kind;
    const reading = this.#read();
    if (reading !== null && this.adopted !== null) this.#events.inspected(reading);
    this.#events[this.sources.hasNews() || was !== this.connection.kind ? 'changed' : 'measured']();
    return reading;
  }

  /** Null while the power is off. */
  #read(): HostReading | null {
    const nowMs = Date.now();
    if (!this.#demo.isOn(this.#name)) {
      if (this.connection.kind !== 'unreachable')
        this.connection = { kind: 'unreachable', reason: `${this.#name} is powered off.`, sinceMs: nowMs };
      return null;
    }
    const answer = this.#demo.answer(this.#name);
    const answers = new Map([...CLOCK_QUESTIONS, ...QUESTIONS].map(({ name }) => [name, answer(name)]));
    const reading = toReading(readObservation(answers, nowMs, this.observation), readSecrets(answers));
    this.sources.takeReading(reading);
    this.sources.dropReport();
    this.connection = { kind: 'connected', sudo: false };
    this.heardMs = this.reportedMs = nowMs;
    return reading;
  }
}
