/** The interface of the engine's UDP sockets. open-socket.ts opens them. */
import { ERRNO, sockaddr } from './socket-calls.ts';

/** This machine does not have the address. */
export class AddressNotLocal extends Error {
  override readonly name = 'AddressNotLocal';
}

/** The address of a receiver. */
export interface Destination {
  readonly ip: string;
  readonly port: number;
  /** The kernel needs it as bytes. */
  readonly bytes: Uint8Array;
}

export const destination = (ip: string, port: number): Destination => ({ ip, port, bytes: sockaddr(ip, port) });

export interface UdpSocket {
  /** Sends in order. Packets that the kernel has no room for are lost; the ring asks for them again. */
  send(packets: readonly Uint8Array[], to: Destination): void;
  /** Sends one packet with don't-fragment. False when the kernel knows that it does not fit the path. */
  probe(packet: Uint8Array, to: Destination): boolean;
  close(): Promise<void>;
}

export interface SocketPlan {
  readonly ip: string;
  readonly port: number;
  /** `bytes` are valid until it returns. */
  readonly receive: ((bytes: Uint8Array, from: string) => void) | null;
  /** Receives packets sent to `ip`, a multicast group, on the interface that has `local`. */
  readonly member?: { readonly local: string };
  /** Sends multicast on the interface that has this address, through at most `hops` routers. */
  readonly multicast?: { readonly local: string; readonly hops: number };
}

export const cannotListen = (plan: Pick<SocketPlan, 'ip' | 'port'>, errno: number): Error => {
  const where = `cannot listen on ${plan.ip} port ${plan.port}`;
  if (errno === ERRNO.EADDRINUSE) return new Error(`${where}: the port is in use by another process`);
  if (errno === ERRNO.EADDRNOTAVAIL) return new AddressNotLocal(`${where}: the address is not assigned to this host`);
  return new Error(`${where}: error ${errno}`);
};
