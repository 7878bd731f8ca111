/** node:net and node:tls of a simulated process: Unix sockets, TCP, and the check of a pre-shared key. Nothing is encrypted. */
import { EventEmitter } from 'node:events';
import { isIP, isIPv4, isIPv6, SocketAddress } from 'node:net';
import { keyOf, type Accept, type Proof } from '../cabling.ts';
import { Connection } from './connection.ts';
import type { ProcessContext } from './place.ts';
import { systemError } from './process.ts';

interface Target {
  readonly host: string;
  readonly port: number;
  readonly timeout?: number;
  readonly signal?: AbortSignal;
  readonly pskCallback?: () => Proof;
}

const ANY_ADDRESS = '0.0.0.0';

type KeyOf = (socket: Connection, identity: string) => Uint8Array | null;
type Serve = (socket: Connection) => void;

export const netModule = (place: ProcessContext): object => ({
  SocketAddress,
  isIP,
  isIPv4,
  isIPv6,
  connect: (target: string | Target) => connect(place, target),
  createConnection: (target: string | Target) => connect(place, target),
  createServer: (serve: Serve) => new Server(place, serve, null),
});

export const tlsModule = (place: ProcessContext): object => ({
  connect: (target: Target) => connect(place, target),
  createServer: ({ pskCallback }: { readonly pskCallback?: KeyOf }, serve: Serve) =>
    new Server(place, serve, pskCallback ?? (() => null)),
});

function connect({ computer: station, process }: ProcessContext, target: string | Target): Connection {
  const { cabling } = station;
  const socket = new Connection(process);
  const refuse = (code: string): Connection => socket.destroy(systemError(code, 'connect'));
  if (!process.isAlive) return socket;
  const isLocal = typeof target === 'string';
  if (!isLocal) target.signal?.addEventListener('abort', () => refuse('ABORT_ERR'));
  const there = isLocal ? null : { address: cabling.resolve(target.host) ?? '', port: target.port };
  const other = there === null ? station : cabling.begin(station, 'tcp', there);
  if (other === 'reject') return refuse('ECONNREFUSED');
  if (other === 'drop') {
    if (!isLocal && target.timeout !== undefined)
      process.timers.setTimeout(() => socket.emit('timeout'), target.timeout);
    return socket;
  }
  const keys = there === null ? [String(target)] : [keyOf(there), keyOf({ ...there, address: ANY_ADDRESS })];
  const [accept] = keys.flatMap((key) => other.servers.get(key) ?? []);
  if (accept === undefined) return refuse('ECONNREFUSED');
  const served = accept(isLocal ? null : (target.pskCallback?.() ?? null));
  if (served === null) return refuse('ERR_SSL_TLSV1_ALERT_UNKNOWN_PSK_IDENTITY');
  socket.joinWith(served, () => there === null || (station.isOn && cabling.reached(station, there.address) !== null));
  for (const event of ['connect', 'secureConnect']) process.timers.setImmediate(() => socket.emit(event));
  return socket;
}

class Server extends EventEmitter {
  readonly #place: ProcessContext;
  readonly #accept: Accept;
  #stop = (): void => undefined;

  constructor(place: ProcessContext, serve: Serve, keyFor: KeyOf | null) {
    super();
    this.#place = place;
    this.#accept = (proof) => {
      const socket = new Connection(place.process);
      // A client without TLS finds the port open, and is never served.
      if (keyFor !== null && proof === null) return socket.resume();
      if (keyFor !== null && proof !== null && !Buffer.from(keyFor(socket, proof.identity) ?? []).equals(proof.psk)) {
        socket.destroy();
        return null;
      }
      place.process.timers.setImmediate(() => serve(socket));
      return socket;
    };
  }

  /** Takes a path or a port, and then an address or a callback. */
  listen(where: string | number, more?: string | (() => void)): this {
    const { computer: station, process } = this.#place;
    const address = typeof more === 'string' ? more : ANY_ADDRESS;
    const key = typeof where === 'string' ? where : keyOf({ address, port: where });
    if (!process.isAlive) return this;
    if (station.servers.has(key)) {
      process.timers.setImmediate(() => this.emit('error', systemError('EADDRINUSE', 'listen')));
      return this;
    }
    // An abstract socket has no file (unix(7)).
    if (typeof where === 'string' && !where.startsWith('\0')) station.disk.files.writeFileSync(where, '');
    station.servers.set(key, this.#accept);
    const forget = process.hold(() => this.close());
    this.#stop = () => {
      forget();
      station.servers.delete(key);
    };
    if (typeof more === 'function') process.timers.setImmediate(more);
    return this;
  }

  close(closed?: () => void): this {
    this.#stop();
    this.#stop = () => undefined;
    if (closed !== undefined) this.#place.process.timers.setImmediate(closed);
    return this;
  }

  unref(): this {
    return this;
  }
}
