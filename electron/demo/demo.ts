/** The demo: a lab of simulated machines in a thread of this process. It uses no file, port or program of this computer. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough, Writable } from 'node:stream';
import { MessageChannel, Worker } from 'node:worker_threads';
import { BUNDLED } from '../../agent/conf/engines.ts';
import { err, messageOf, ok, type Result } from '../../agent/result.ts';
import type { ConnectFailure, OpenedCommand, SshConnection } from '../host/ssh/connection.ts';
import { CONNECTION_CLOSED } from '../host/ssh/login-failures.ts';
import type { Lab, LabStatus } from '../lab/lab.ts';
import { DEMO_PROGRAM, hostIsSimulated, LINKS, MACHINES, type DemoNode, type Order } from './plan.ts';

export class Demo implements Lab {
  readonly #thread: Worker;
  /** For each open connection, the function that ends it and the name of its node. */
  readonly #connections = new Map<(reason: string) => void, string>();
  #nodes: readonly DemoNode[] = MACHINES.map(({ name }) => ({ name, state: 'running', cut: false, cutLinks: [] }));
  #failure: string | null = null;

  /** `directory`: dist/demo. Throws a sentence when the program is not there. */
  constructor(directory: string) {
    // The program is passed as text, because Electron keeps the file in an archive.
    this.#thread = new Worker(programIn(directory), { eval: true, name: 'demo', execArgv: [] });
    this.#thread.on('error', (error) => {
      this.#failure = `The demo cannot run: ${messageOf(error)}`;
      for (const end of this.#connections.keys()) end(this.#failure);
    });
    this.#change([], () => ({}));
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
      links: LINKS,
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
    for (const [end, name] of this.#connections) if (names.includes(name)) end(`${name} is switched off.`);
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

  async heal(): Promise<void> {
    this.#change(
      this.#nodes.map(({ name }) => name),
      () => ({ cut: false, cutLinks: [] }),
    );
  }

  /** Stands for a login by SSH. It starts the agent's `rpc`, and refuses every other command with a sentence. */
  async connect(name: string): Promise<Result<SshConnection, ConnectFailure>> {
    const isOn = this.#nodes.some((node) => node.name === name && node.state === 'running');
    if (!isOn || this.#failure !== null)
      return err({ kind: 'unreachable', reason: this.#failure ?? `${name} is switched off.` });
    const { promise: closed, resolve } = Promise.withResolvers<string>();
    const end = (reason: string): void => {
      this.#connections.delete(end);
      resolve(reason);
    };
    this.#connections.set(end, name);
    const refuse = (): Promise<never> => Promise.reject(new Error(hostIsSimulated(name)));
    return ok({
      closed,
      usesSudo: false,
      exec: refuse,
      terminal: refuse,
      open: async (command) => (command.endsWith('/ringmaster-agent rpc') ? this.#rpc(name, closed) : refuse()),
      close: () => end(CONNECTION_CLOSED),
    });
  }

  /** Ends the machines. Nothing of them is left. */
  close(): void {
    for (const end of this.#connections.keys()) end(CONNECTION_CLOSED);
    void this.#thread.terminate();
  }

  #rpc(name: string, lost: Promise<string>): OpenedCommand {
    const { port1: port, port2: theirs } = new MessageChannel();
    this.#thread.postMessage({ kind: 'rpc', name, port: theirs } satisfies Order, [theirs]);
    const stdout = new PassThrough();
    const stdin = new Writable({
      decodeStrings: false,
      write: (text: string, _encoding, done) => {
        port.postMessage(text);
        done();
      },
    });
    port.on('message', (text: string) => stdout.write(text));
    const closed = new Promise<null>((resolve) => port.once('close', () => resolve(null)));
    void closed.then(() => stdout.end());
    void lost.then(() => port.close());
    return { stdin, stdout, stderr: new PassThrough().end(), closed, close: () => port.close() };
  }

  #change(names: readonly string[], change: (node: DemoNode) => Partial<DemoNode>): void {
    if (this.#failure !== null) throw new Error(this.#failure);
    const unknown = names.find((name) => !this.#nodes.some((node) => node.name === name));
    if (unknown !== undefined) throw new Error(`The demo has no node ${unknown}.`);
    this.#nodes = this.#nodes.map((node) => (names.includes(node.name) ? { ...node, ...change(node) } : node));
    this.#thread.postMessage({ kind: 'state', nodes: this.#nodes } satisfies Order);
  }
}

function programIn(directory: string): string {
  try {
    return readFileSync(join(directory, DEMO_PROGRAM), 'utf8');
  } catch (error) {
    throw new Error(`The demo cannot run: ${messageOf(error)}`, { cause: error });
  }
}
