/** node:dgram of a simulated process. */
import { EventEmitter } from 'node:events';
import { isLoopback, isMulticast, keyOf, type Receive } from '../cabling.ts';
import type { Endpoint } from '../packet-filter.ts';
import type { ProcessContext } from './place.ts';
import { systemError } from './process.ts';

/** The numbers of Linux (errno(3)), by which the engine words its errors. */
const EADDRINUSE = 98;
const EADDRNOTAVAIL = 99;

export const dgramModule = (place: ProcessContext): object => ({ createSocket: () => new DatagramSocket(place) });

type Sent = (error: null) => void;

export class DatagramSocket extends EventEmitter {
  readonly #place: ProcessContext;
  #own: Endpoint = { address: '0.0.0.0', port: 0 };
  #peer: Endpoint | null = null;
  #unbind = (): void => undefined;

  constructor(place: ProcessContext) {
    super();
    this.#place = place;
  }

  bind({ address, port = 0 }: { readonly address: string; readonly port?: number }, bound?: () => void): void {
    const { computer, process } = this.#place;
    const here = { address, port: port || computer.cabling.clientPort() };
    const key = keyOf(here);
    if (!process.isAlive) return;
    if (!computer.addresses.includes(address) && !isLoopback(address) && !isMulticast(address))
      return this.#fail(systemError('EADDRNOTAVAIL', 'bind', EADDRNOTAVAIL));
    if (computer.receivers.has(key)) return this.#fail(systemError('EADDRINUSE', 'bind', EADDRINUSE));
    this.#own = here;
    computer.receivers.set(key, this.#receive);
    const unlist = computer.noteSocket({ protocol: 'udp', here, process });
    this.#holdUntil(() => {
      unlist();
      computer.receivers.delete(key);
    });
    if (bound !== undefined) process.timers.setImmediate(bound);
  }

  /** Gets a copy of each packet to a port that another socket has, as a raw socket does. Node's sockets lack this call. */
  watch(port: Endpoint): void {
    const { watchers } = this.#place.computer;
    const watcher = { key: keyOf(port), receive: this.#receive };
    watchers.add(watcher);
    this.#holdUntil(() => watchers.delete(watcher));
  }

  /** Chooses the source address, and sends nothing. */
  connect(port: number, address: string, connected?: () => void): void {
    const { computer, process } = this.#place;
    const source = computer.cabling.sourceFor(computer, address);
    if (source === null) return this.#fail(systemError('ENETUNREACH', 'connect'));
    [this.#own, this.#peer] = [
      { ...this.#own, address: source },
      { address, port },
    ];
    if (connected !== undefined) this.once('connect', connected);
    process.timers.setImmediate(() => this.emit('connect'));
  }

  /** No socket keeps a simulated process alive. */
  unref(): this {
    return this;
  }

  address(): Endpoint {
    return this.#own;
  }

  /** A connected socket takes its callback in the place of the port. */
  send(packet: Uint8Array | string, port: number | Sent, address = '', sent?: Sent): void {
    const { computer, process } = this.#place;
    const [target, done] = typeof port === 'number' ? [{ address, port }, sent] : [this.#peer, port];
    if (!process.isAlive || target === null) return;
    computer.cabling.send(computer, this.#own, target, typeof packet === 'string' ? Buffer.from(packet) : packet);
    if (done !== undefined) process.nextTick(() => done(null));
    // Only a connected socket hears of the answer "port unreachable" (udp(7)).
    const other = this.#peer === null ? 'drop' : computer.cabling.begin(computer, 'udp', target);
    if (other === 'reject') this.#fail(systemError('EHOSTUNREACH', 'recvmsg'));
    else if (other !== 'drop' && !other.receivers.has(keyOf(target)))
      this.#fail(systemError('ECONNREFUSED', 'recvmsg'));
  }

  close(closed?: () => void): void {
    this.#unbind();
    this.#unbind = () => undefined;
    if (closed !== undefined) this.#place.process.timers.setImmediate(closed);
  }

  // The simulated network has no buffers or routers, and a socket that is bound to a group gets its packets.
  readonly setRecvBufferSize = noOption;
  readonly addMembership = noOption;
  readonly setMulticastInterface = noOption;
  readonly setMulticastTTL = noOption;
  readonly setMulticastLoopback = noOption;

  readonly #receive: Receive = (bytes, from) => this.#place.process.run(() => this.emit('message', bytes, from));

  #holdUntil(release: () => unknown): void {
    const forget = this.#place.process.hold(() => this.close());
    this.#unbind = () => {
      forget();
      release();
    };
  }

  #fail(error: Error): void {
    this.#place.process.timers.setImmediate(() => this.emit('error', error));
  }
}

const noOption = (): void => undefined;
