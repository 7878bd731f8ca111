/** UDP sockets by system calls. A burst of packets costs one call. */
import { isIP } from 'node:net';
import { addressBytes } from '../../../core/conf/address.ts';
import {
  addressText,
  ERRNO,
  MAX_ADDRESS_LENGTH,
  PMTUDISC,
  sockaddr,
  SOCKET_BUFFER,
  SOL_IP,
  SOL_IPV6,
  SOL_SOCKET,
  SOL_UDP,
  type SystemCalls,
} from './socket-calls.ts';
import type { DescriptorWatch } from '../../../os/poll-loop.ts';
import { cannotListen, type Destination, type SocketPlan, type UdpSocket } from './udp-socket.ts';

/** The kernel takes at most 64 segments, and 64 KiB with headers, in one call (UDP_MAX_SEGMENTS). */
const MAX_SEGMENTS = 64;
const MAX_BYTES = 65_000;

/** Packets that are read before other work of this process has its turn. */
const MAX_AT_ONCE = 64;
/** Packets that may wait for room in the socket. More are lost, and the ring asks for them again. */
const MAX_LATE = 4096;

/**
 * Linux never fragments a packet of up to 552 bytes (min_pmtu in ip-sysctl). A probe up to this size, in bytes, therefore needs no
 * don't-fragment option.
 */
const FITS_EVERY_PATH = 500;

export const int32 = (value: number): Uint8Array => {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32LE(value);
  return bytes;
};

export function openNative(calls: SystemCalls, plan: SocketPlan, interfaceIndex: (ip: string) => number): UdpSocket {
  const family = isIP(plan.ip.split('%')[0] ?? '') === 6 ? 6 : 4;
  const fd = calls.socket(family);
  if (fd < 0) throw new Error(`cannot create a socket for ${plan.ip}: error ${-fd}`);
  const set = (level: number, name: number, value: Uint8Array): number => calls.setOption(fd, level, name, value);
  const ip = family === 6 ? SOL_IPV6 : SOL_IP;
  if (family === 6) set(SOL_IPV6.level, SOL_IPV6.V6ONLY, int32(1));
  set(ip.level, ip.MTU_DISCOVER, int32(PMTUDISC.WANT));
  // RCVBUFFORCE may exceed the system's limit (net.core.rmem_max), but needs CAP_NET_ADMIN. Without that the limit applies.
  if (set(SOL_SOCKET.level, SOL_SOCKET.RCVBUFFORCE, int32(SOCKET_BUFFER)) !== 0)
    set(SOL_SOCKET.level, SOL_SOCKET.RCVBUF, int32(SOCKET_BUFFER));
  if (set(SOL_SOCKET.level, SOL_SOCKET.SNDBUFFORCE, int32(SOCKET_BUFFER)) !== 0)
    set(SOL_SOCKET.level, SOL_SOCKET.SNDBUF, int32(SOCKET_BUFFER));
  if (plan.receive !== null) set(SOL_UDP.level, SOL_UDP.GRO, int32(1));
  if (plan.member !== undefined) set(SOL_SOCKET.level, SOL_SOCKET.REUSEADDR, int32(1));
  const failed = calls.bind(fd, sockaddr(plan.ip, plan.port));
  if (failed !== 0) {
    calls.close(fd);
    throw cannotListen(plan, failed);
  }
  if (plan.member !== undefined) {
    const { local } = plan.member;
    const joined =
      family === 6
        ? set(
            SOL_IPV6.level,
            SOL_IPV6.ADD_MEMBERSHIP,
            Buffer.concat([addressBytes(plan.ip), int32(interfaceIndex(local))]),
          )
        : set(SOL_IP.level, SOL_IP.ADD_MEMBERSHIP, Buffer.concat([addressBytes(plan.ip), addressBytes(local)]));
    if (joined !== 0) {
      calls.close(fd);
      throw new Error(`cannot join the multicast group ${plan.ip} on the interface of ${local}: error ${joined}`);
    }
  }
  if (plan.multicast !== undefined) {
    const { local, hops } = plan.multicast;
    if (family === 6) {
      set(SOL_IPV6.level, SOL_IPV6.MULTICAST_IF, int32(interfaceIndex(local)));
      set(SOL_IPV6.level, SOL_IPV6.MULTICAST_HOPS, int32(hops));
      set(SOL_IPV6.level, SOL_IPV6.MULTICAST_LOOP, int32(0));
    } else {
      set(SOL_IP.level, SOL_IP.MULTICAST_IF, addressBytes(local));
      set(SOL_IP.level, SOL_IP.MULTICAST_TTL, int32(hops));
      set(SOL_IP.level, SOL_IP.MULTICAST_LOOP, int32(0));
    }
  }
  return new NativeSocket(calls, fd, plan.receive, (value) => void set(ip.level, ip.MTU_DISCOVER, value));
}

const WANT = int32(PMTUDISC.WANT);
const DO = int32(PMTUDISC.DO);

class NativeSocket implements UdpSocket {
  readonly #calls: SystemCalls;
  readonly #fd: number;
  readonly #receive: SocketPlan['receive'];
  readonly #setMtuDiscovery: (value: Uint8Array) => void;
  readonly #watch: DescriptorWatch;
  readonly #burst = Buffer.alloc(MAX_BYTES);
  /** Packets that the socket had no room for, in order. */
  readonly #late: { readonly packet: Uint8Array; readonly to: Destination }[] = [];
  #hasOffload = true;
  #isClosed = false;

  constructor(
    calls: SystemCalls,
    fd: number,
    receive: SocketPlan['receive'],
    setMtuDiscovery: (value: Uint8Array) => void,
  ) {
    this.#calls = calls;
    this.#fd = fd;
    this.#receive = receive;
    this.#setMtuDiscovery = setMtuDiscovery;
    this.#watch = calls.watch(fd, () => this.#work());
  }

  #work(): void {
    if (this.#late.length > 0) this.#sendLate();
    for (let count = 0; count < MAX_AT_ONCE && !this.#isClosed; count += 1) {
      const length = this.#calls.receive(this.#fd, received, sender);
      // There is no packet, or the socket had an error, which this call has cleared.
      if (length < 0) return;
      this.#receive?.(received.subarray(0, length), addressText(sender));
    }
  }

  send(packets: readonly Uint8Array[], to: Destination): void {
    if (this.#isClosed) return;
    const [only] = packets;
    if (packets.length === 1 && only !== undefined) return this.#sendOne(only, to);
    for (let at = 0; at < packets.length;) {
      const count = this.#hasOffload ? runLength(packets, at) : 1;
      const run = packets.slice(at, at + count);
      if (count === 1 || !this.#sendRun(run, to)) for (const packet of run) this.#sendOne(packet, to);
      at += count;
    }
  }

  /** Sends packets of one size, of which the last may be shorter. Returns false when they have to be sent one by one. */
  #sendRun(packets: readonly Uint8Array[], to: Destination): boolean {
    let length = 0;
    for (const packet of packets) {
      this.#burst.set(packet, length);
      length += packet.length;
    }
    const failed = this.#calls.sendSegments(this.#fd, this.#burst, length, packets[0]?.length ?? 0, to.bytes);
    // The kernel or the device has no segmentation (EINVAL, EIO), or a segment does not fit the path (EMSGSIZE).
    if (failed === ERRNO.EINVAL || failed === ERRNO.EIO) this.#hasOffload = false;
    return failed === 0;
  }

  #sendOne(packet: Uint8Array, to: Destination): void {
    if (this.#late.length === 0 && this.#calls.send(this.#fd, packet, to.bytes) !== ERRNO.EAGAIN) return;
    if (this.#late.length < MAX_LATE) this.#late.push({ packet, to });
    if (this.#late.length === 1) this.#watchAnew();
  }

  #sendLate(): void {
    const left = this.#late.findIndex(
      ({ packet, to }) => this.#calls.send(this.#fd, packet, to.bytes) === ERRNO.EAGAIN,
    );
    this.#late.splice(0, left === -1 ? this.#late.length : left);
    if (this.#late.length === 0) this.#watchAnew();
  }

  #watchAnew(): void {
    this.#watch.waitsForRoom(this.#late.length > 0);
  }

  probe(packet: Uint8Array, to: Destination): boolean {
    if (this.#isClosed) return true;
    if (packet.length <= FITS_EVERY_PATH) return this.#calls.send(this.#fd, packet, to.bytes) !== ERRNO.EMSGSIZE;
    this.#setMtuDiscovery(DO);
    const failed = this.#calls.send(this.#fd, packet, to.bytes);
    this.#setMtuDiscovery(WANT);
    return failed !== ERRNO.EMSGSIZE;
  }

  close(): Promise<void> {
    if (!this.#isClosed) {
      this.#isClosed = true;
      this.#watch.close();
      this.#calls.close(this.#fd);
    }
    return Promise.resolve();
  }
}

/** All sockets read into the same memory: each packet is handled before the next one is read. */
const received = Buffer.alloc(65_536);
const sender = Buffer.alloc(MAX_ADDRESS_LENGTH);

/** How many packets from `at` on fit one call: all have the same size, and the last may be shorter. */
function runLength(packets: readonly Uint8Array[], at: number): number {
  const size = packets[at]?.length ?? 0;
  let bytes = size;
  let count = 1;
  while (count < MAX_SEGMENTS) {
    const next = packets[at + count]?.length;
    if (next === undefined || next > size || bytes + next > MAX_BYTES) break;
    bytes += next;
    count += 1;
    if (next < size) break;
  }
  return count;
}
