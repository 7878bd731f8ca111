/** The demo: a lab of simulated machines in a thread of this process. It uses no file, port or program of this computer. */
import { randomBytes } from 'node:crypto';
import { PassThrough, Writable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { MessageChannel, type Worker } from 'node:worker_threads';
import { BUNDLED } from '../../agent/core/conf/engines.ts';
import { AGENT_PROGRAM } from '../../agent/os/engine-preference.ts';
import { err, messageOf, ok, type Result } from '../../agent/core/result.ts';
import { AGENT_SESSION } from '../host/agent/client.ts';
import { finish } from '../host/ssh/command.ts';
import type { ConnectFailure, OpenedCommand, SshConnection } from '../host/ssh/connection.ts';
import { CONNECTION_CLOSED } from '../host/ssh/login-failures.ts';
import type { Lab, LabStatus } from '../lab/lab.ts';
import { hostIsSimulated, LINKS, MACHINES, type DemoNode, type Notice, type Order, type Output } from './plan.ts';
import { DemoPace } from './pace.ts';
import { startDemoThread } from './start-thread.ts';

/** A simulated node stays off for this time during a reboot. */
const REBOOT_MS = 3_000;

/** The page gets the processor for this time, to draw the cluster. */
const DRAWING_MS = 700;

export class Demo implements Lab {
  readonly #thread: Worker;
  /** For each open connection, the function that ends it and the name of its node. */
  readonly #connections = new Map<(reason: string) => void, string>();
  #nodes: readonly DemoNode[] = MACHINES.map(({ name }) => ({ name, state: 'running', cut: false, cutLinks: [] }));
  #failure: string | null = null;
  readonly #shown = Promise.withResolvers<void>();
  readonly pace = new DemoPace((isSlow) => this.#thread.postMessage({ kind: 'pace', isSlow } satisfies Order));

  /**
   * Starts the simulated cluster. `directory` is the output of build/demo.ts; a missing file there throws an error for the user.
   * `changed` is called whenever a simulated node reboots. `thread`: one that has already started.
   */
  constructor(directory: string, changed: () => void, thread?: Worker) {
    this.#thread = thread ?? startDemoThread(directory);
    const fail = (error: unknown): void => {
      this.#failure = `The demo cannot run: ${messageOf(error)}`;
      for (const end of this.#connections.keys()) end(this.#failure);
      void this.#thread.terminate();
    };
    const reboot = async (name: string): Promise<void> => {
      await this.kill(name).then(changed);
      await sleep(REBOOT_MS, null, { ref: false });
      await this.start(name).then(changed);
    };
    this.#thread.on('error', fail).on('message', (notice: Notice) => {
      if (notice.kind === 'failed') fail(notice.reason);
      // Only a demo that has failed meanwhile rejects, and that has its reason already.
      else reboot(notice.name).catch(() => undefined);
    });
    this.pace.noteNews();
  }

  /** The guests would double the time of the start, so the app asks for them when it shows the cluster. */
  addGuests(): void {
    this.#shown.resolve();
    setTimeout(() => this.#thread.postMessage({ kind: 'add-guests' } satisfies Order), DRAWING_MS).unref();
  }

  /** Resolves when the app shows the cluster, or the user changes it sooner. Questions that can wait until then do not delay the start. */
  get shown(): Promise<void> {
    return this.#shown.promise;
  }

  get failure(): string | null {
    return this.#failure;
  }

  async status(): Promise<LabStatus> {
    return {
      kind: 'simulated',
      directory: '',
      engine: BUNDLED,
      user: 'root',
      identityFile: '',
      knownHostsFile: '',
      starting: false,
      nodes: this.#nodes.map((node, index) => ({
        ...node,
        address: MACHINES[index]?.addresses[0] ?? '',
        port: 22,
        member: MACHINES[index]?.isMember === true,
      })),
    };
  }

  async kill(...names: readonly string[]): Promise<void> {
    this.#change(names, () => ({ state: 'stopped' }));
    for (const [end, name] of this.#connections) if (names.includes(name)) end(`${name} is powered off.`);
  }

  async start(...names: readonly string[]): Promise<void> {
    this.#change(names, () => ({ state: 'running' }));
  }

  async cut(names: readonly string[]): Promise<void> {
    this.#change(names, () => ({ cut: true }));
  }

  async cutLink(name: string, link: number): Promise<void> {
    if (!LINKS.includes(link)) throw new Error(`The demo has no link ${link}.`);
    this.#change([name], ({ cutLinks }) => ({
      cutLinks: LINKS.filter((one) => one === link || cutLinks.includes(one)),
    }));
  }

  async replaceKey(name: string): Promise<void> {
    const connected = await this.connect(name);
    if (!connected.ok) throw new Error(`Cannot log in to ${name}.`);
    // The agent writes a new key as a read-only file, for example after a removal.
    const command = `rm -f /etc/corosync/authkey && printf %s ${randomBytes(128).toString('hex')} > /etc/corosync/authkey && ${AGENT_PROGRAM} service restart engine`;
    const { code, stderr } = await connected.value.exec(command).finally(() => connected.value.close());
    if (code !== 0) throw new Error(`The authkey of ${name} was not replaced: ${stderr.trim()}`);
  }

  async heal(): Promise<void> {
    this.#change(
      this.#nodes.map(({ name }) => name),
      () => ({ cut: false, cutLinks: [] }),
    );
  }

  /** Simulates an SSH connection. Commands run in the simulated shell, and a request for a terminal gets an error. */
  async connect(name: string): Promise<Result<SshConnection, ConnectFailure>> {
    const isOn = this.#nodes.some((node) => node.name === name && node.state === 'running');
    if (!isOn || this.#failure !== null)
      return err({ kind: 'unreachable', reason: this.#failure ?? `${name} is powered off.` });
    const { promise: closed, resolve } = Promise.withResolvers<string>();
    const end = (reason: string): void => {
      this.#connections.delete(end);
      resolve(reason);
    };
    this.#connections.set(end, name);
    const open = async (command: string): Promise<OpenedCommand> => this.#run({ name, command, isNew: false }, closed);
    if ((await this.#run({ name, command: ':', isNew: true }, closed).closed) !== 0) {
      const reason = this.#connections.has(end) ? `The firewall of ${name} blocks the login.` : await closed;
      end(reason);
      return err({ kind: 'unreachable', reason });
    }
    return ok({
      closed,
      usesSudo: false,
      open,
      exec: async (command, stdin, onProgress) => finish(await open(command), closed, stdin, onProgress),
      duringCall: (call) => this.pace.during(call),
      terminal: () => Promise.reject(new Error(hostIsSimulated(name))),
      close: () => end(CONNECTION_CLOSED),
    });
  }

  /** Ends the machines. Nothing of them is left. */
  close(): void {
    for (const end of this.#connections.keys()) end(CONNECTION_CLOSED);
    void this.#thread.terminate();
  }

  #run(what: { name: string; command: string; isNew: boolean }, lost: Promise<string>): OpenedCommand {
    const { port1: port, port2: theirs } = new MessageChannel();
    this.#thread.postMessage({ kind: 'run', ...what, port: theirs } satisfies Order, [theirs]);
    const streams = { stdout: new PassThrough(), stderr: new PassThrough() };
    const stdin = new Writable({
      write: (chunk: Buffer, _encoding, done) => {
        port.postMessage(new Uint8Array(chunk));
        done();
      },
    }).once('finish', () => port.postMessage(null));
    let code: number | null = null;
    port.on('message', (output: Output) => {
      if (output.kind === 'exit') code = output.code;
      else streams[output.kind].write(output.bytes);
    });
    const closed = new Promise<number | null>((resolve) =>
      port.once('close', () => {
        for (const stream of Object.values(streams)) stream.end();
        resolve(code);
      }),
    );
    void lost.then(() => port.close());
    // A running command prevents slow motion. The agent's session never ends, so only its single calls do that (`duringCall`).
    if (what.command !== AGENT_SESSION) void this.pace.during(() => closed);
    return { ...streams, stdin, closed, close: () => port.close() };
  }

  #change(names: readonly string[], change: (node: DemoNode) => Partial<DemoNode>): void {
    if (this.#failure !== null) throw new Error(this.#failure);
    const unknown = names.find((name) => !this.#nodes.some((node) => node.name === name));
    if (unknown !== undefined) throw new Error(`The demo has no node ${unknown}.`);
    this.#nodes = this.#nodes.map((node) => (names.includes(node.name) ? { ...node, ...change(node) } : node));
    this.pace.noteNews();
    this.#shown.resolve();
    this.#thread.postMessage({ kind: 'state', nodes: this.#nodes } satisfies Order);
  }
}
