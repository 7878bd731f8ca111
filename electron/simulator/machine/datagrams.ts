/** node:dgram of a simulated process. */
import { EventEmitter } from 'node:events';
import { isLoopback, isMulticast, keyOf, type Endpoint } from '../cabling.ts';
import type { Place } from './place.ts';
import { systemError } from './process.ts';

/** The numbers of Linux (errno(3)), by which the engine words its errors. */
const [EADDRINUSE, EADDRNOTAVAIL] = [98, 99];

export const dgramModule = (place: Place): object => ({ createSocket: () => new DatagramSocket(place) });

class DatagramSocket extends EventEmitter {
  readonly #place: Place;
  #own: Endpoint = { address: '0.0.0.0', port: 0 };
  #unbind = (): void => undefined;

  constructor(place: Place) {
    super();
    this.#place = place;
  }

  bind({ address, port }: Endpoint, bound?: () => void): void {
    const { process, station } = this.#place;
    const key = keyOf({ address, port });
    if (!process.isAlive) return;
    if (!station.addresses.includes(address) && !isLoopback(address) && !isMulticast(address))
      return this.#fail(systemError('EADDRNOTAVAIL', 'bind', EADDRNOTAVAIL));
    if (port !== 0 && station.receivers.has(key)) return this.#fail(systemError('EADDRINUSE', 'bind', EADDRINUSE));
    this.#own = { address, port };
    station.receivers.set(key, (bytes, from) => process.run(() => this.emit('message', bytes, from)));
    const forget = process.hold(() => this.close());
    this.#unbind = () => {
      forget();
      station.receivers.delete(key);
    };
    if (bound !== undefined) process.timers.setImmediate(bound);
  }

  /** Chooses the source address, and sends nothing. */
  connect(_port: number, address: string, connected: () => void): void {
    const { cabling, process, station } = this.#place;
    const source = cabling.sourceFor(station, address);
    if (source === null) return this.#fail(systemError('ENETUNREACH', 'connect'));
    this.#own = { address: source, port: 0 };
    process.timers.setImmediate(connected);
  }

  /** No socket keeps a simulated process alive. */
  unref(): this {
    return this;
  }

  address(): Endpoint {
    return this.#own;
  }

  send(packet: Uint8Array, port: number, address: string, sent?: (error: null) => void): void {
    const { cabling, process, station } = this.#place;
    if (process.isAlive) cabling.send(station, this.#own, { address, port }, packet);
    if (sent !== undefined) process.nextTick(() => sent(null));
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

  #fail(error: Error): void {
    this.#place.process.timers.setImmediate(() => this.emit('error', error));
  }
}

const noOption = (): void => undefined;
