/**
 * UDP sockets that say when the kernel received a packet (SO_TIMESTAMPNS in socket(7)). On a busy host a process may run
 * many milliseconds later, which is no fault of the network.
 */
import { isIP } from 'node:net';
import { addressBytes } from '../core/conf/address.ts';
import { loadKoffi, loadLibc } from '../os/native-calls.ts';
import {
  ERRNO,
  PMTUDISC,
  sockaddr,
  SOCKET_BUFFER,
  SOL_IP,
  SOL_IPV6,
  SOL_SOCKET,
  systemCalls,
  type SystemCalls,
} from '../engine/bundled/udp/socket-calls.ts';
import { interfaceIndex } from '../engine/bundled/udp/link-sockets.ts';
import { cannotListen } from '../engine/bundled/udp/udp-socket.ts';
import { int32 } from '../engine/bundled/udp/native-socket.ts';

/** Numbers of Linux's system calls, the same on x64 and arm64. */
const AF_INET = 2;
const AF_INET6 = 10;
const SOCK_RAW = 3;
const IPPROTO_UDP = 17;
const MSG_DONTWAIT = 0x40;
const CLOCK_REALTIME = 0;
const NONBLOCK_CLOEXEC = 0o2004000;
const SO_TIMESTAMPNS = 35;
/** With each packet, the kernel says how many the socket had no room for (socket(7)). */
const SO_RXQ_OVFL = 40;
const UDP_HEADER = 8;
/** Bytes of the timestamp's control message. */
const TIMESTAMP_BYTES = 32;

/** `cameAtMs`: milliseconds since 1970, with a fraction. */
type Take = (bytes: Uint8Array, cameAtMs: number) => void;

export interface TestSocket {
  /** `to`: a socket address in bytes. False when the packet must stay `whole` and the kernel knows that it does not fit. */
  send(bytes: Uint8Array, to: Uint8Array, whole?: boolean): boolean;
  /** Takes all packets that have come since the last call. */
  receive(take: Take): void;
  /** Packets for which the socket had no room, on their way in or out. */
  lost(): number;
  close(): void;
}

export interface TestSocketPlan {
  readonly ip: string;
  readonly port: number;
  /** Receives packets to `ip`, a multicast group, on the interface that has this address. */
  readonly memberOn?: string;
  /** Sends multicast on the interface that has `ip`. */
  readonly sendsMulticast?: boolean;
}

interface Libc {
  readonly calls: SystemCalls;
  readonly rawSocket: (family: 4 | 6) => number;
  readonly connect: (fd: number, address: Uint8Array) => boolean;
  /** Returns how many packets the socket had no room for until now; 0 when no packet has come. */
  readonly receive: (fd: number, take: Take) => number;
  readonly clockMs: () => number;
}

let loaded: Promise<Libc | null> | null = null;

async function libc(): Promise<Libc> {
  const found = await (loaded ??= load());
  if (found === null) throw new Error('the network test needs the GNU C library, but this system does not have it');
  return found;
}

async function load(): Promise<Libc | null> {
  const calls = systemCalls();
  if (calls === null) return null;
  const koffi = loadKoffi();
  const library = loadLibc();
  koffi.struct('probe_iovec', { base: 'void *', length: 'size_t' });
  const message = koffi.struct('probe_msghdr', {
    name: 'void *',
    nameLength: 'uint32_t',
    iov: 'probe_iovec *',
    iovLength: 'size_t',
    control: 'void *',
    controlLength: 'size_t',
    flags: 'int',
  });
  const socket = library.func('int socket(int, int, int)');
  const connect = library.func('int connect(int, const void *, uint32_t)');
  const recvmsg = library.func('recvmsg', 'long', ['int', koffi.pointer(message), 'int']);
  const clockGettime = library.func('int clock_gettime(int, void *)');
  const buffer = Buffer.alloc(65_536);
  // struct cmsghdr {size_t length; int level; int type} and struct timespec (cmsg(3)).
  const control = Buffer.alloc(64);
  const clock = Buffer.alloc(16);
  const header = {
    name: null,
    nameLength: 0,
    iov: [{ base: buffer, length: buffer.length }],
    iovLength: 1,
    control,
    controlLength: control.length,
    flags: 0,
  };
  const timeIn = (bytes: Buffer, at: number): number =>
    Number(bytes.readBigInt64LE(at)) * 1000 + Number(bytes.readBigInt64LE(at + 8)) / 1e6;
  const clockMs = (): number => {
    clockGettime(CLOCK_REALTIME, clock);
    return timeIn(clock, 0);
  };
  return {
    calls,
    clockMs,
    rawSocket: (family) => Number(socket(family === 6 ? AF_INET6 : AF_INET, SOCK_RAW | NONBLOCK_CLOEXEC, IPPROTO_UDP)),
    connect: (fd, address) => Number(connect(fd, address, address.length)) === 0,
    receive: (fd, take) => {
      for (let lost = 0; ;) {
        control.fill(0);
        const length = Number(recvmsg(fd, header, MSG_DONTWAIT));
        if (length < 0) return lost;
        const isStamped = control.readInt32LE(12) === SO_TIMESTAMPNS;
        const second = isStamped ? TIMESTAMP_BYTES : 0;
        if (control.readInt32LE(second + 12) === SO_RXQ_OVFL) lost = control.readUInt32LE(second + 16);
        take(Uint8Array.from(buffer.subarray(0, length)), isStamped ? timeIn(control, 16) : clockMs());
      }
    },
  };
}

/** Long queues, for the time in which this process does not run, which also count what they had no room for. */
function giveRoom(calls: SystemCalls, fd: number): void {
  const set = (name: number, value: number): number => calls.setOption(fd, SOL_SOCKET.level, name, int32(value));
  set(SO_RXQ_OVFL, 1);
  for (const [force, plain] of [
    [SOL_SOCKET.RCVBUFFORCE, SOL_SOCKET.RCVBUF],
    [SOL_SOCKET.SNDBUFFORCE, SOL_SOCKET.SNDBUF],
  ] as const) {
    if (set(force, SOCKET_BUFFER) !== 0) set(plain, SOCKET_BUFFER);
  }
}

/** Milliseconds since 1970, by the clock that also stamps packets. */
export const openClock = async (): Promise<() => number> => (await libc()).clockMs;

/** Rejects with a sentence, for instance when another process has the port. */
export async function openTestSocket(plan: TestSocketPlan): Promise<TestSocket> {
  const { calls, receive } = await libc();
  const { ip, port, memberOn, sendsMulticast = false } = plan;
  const isV6 = isIP(ip) === 6;
  const fd = calls.socket(isV6 ? 6 : 4);
  if (fd < 0) throw new Error(`cannot create a socket for ${ip}: error ${-fd}`);
  const set = (level: number, name: number, value: Uint8Array): number => calls.setOption(fd, level, name, value);
  const options = isV6 ? SOL_IPV6 : SOL_IP;
  set(options.level, options.MTU_DISCOVER, int32(PMTUDISC.WANT));
  set(SOL_SOCKET.level, SO_TIMESTAMPNS, int32(1));
  giveRoom(calls, fd);
  if (memberOn !== undefined) set(SOL_SOCKET.level, SOL_SOCKET.REUSEADDR, int32(1));
  const failed = calls.bind(fd, sockaddr(ip, port));
  if (failed !== 0) {
    calls.close(fd);
    throw cannotListen(plan, failed);
  }
  // The number of the interface for IPv6, an address of it for IPv4 (ip(7), ipv6(7)).
  const on = (address: string): Uint8Array => (isV6 ? int32(interfaceIndex(address)) : addressBytes(address));
  if (memberOn !== undefined)
    set(options.level, options.ADD_MEMBERSHIP, Buffer.concat([addressBytes(ip), on(memberOn)]));
  if (sendsMulticast) {
    set(options.level, options.MULTICAST_IF, on(ip));
    set(options.level, options.MULTICAST_LOOP, int32(0));
  }
  let notReceived = 0;
  let notSent = 0;
  return {
    send: (bytes, to, whole = false) => {
      if (whole) set(options.level, options.MTU_DISCOVER, int32(PMTUDISC.DO));
      const error = calls.send(fd, bytes, to);
      if (whole) set(options.level, options.MTU_DISCOVER, int32(PMTUDISC.WANT));
      if (error === ERRNO.EAGAIN || error === ERRNO.ENOBUFS) notSent += 1;
      return error !== ERRNO.EMSGSIZE;
    },
    receive: (take) => void (notReceived = Math.max(notReceived, receive(fd, take))),
    lost: () => notReceived + notSent,
    close: () => calls.close(fd),
  };
}

/**
 * Sees the packets from one address that come to the port of the running engine, without opening that port: a raw socket
 * gets a copy of each packet that the firewall lets in (raw(7)). Null where that is not possible, for instance without root.
 */
export async function watchEnginePort(
  ip: string,
  port: number,
  from: string,
): Promise<Omit<TestSocket, 'send'> | null> {
  const { calls, rawSocket, connect, receive } = await libc();
  const isV6 = isIP(ip) === 6;
  const fd = rawSocket(isV6 ? 6 : 4);
  if (fd < 0) return null;
  if (calls.bind(fd, sockaddr(ip, 0)) !== 0 || !connect(fd, sockaddr(from, 0))) {
    calls.close(fd);
    return null;
  }
  giveRoom(calls, fd);
  let lost = 0;
  return {
    receive: (take) => {
      const lostNow = receive(fd, (bytes, cameAtMs) => {
        // With IPv4 the IP header comes first; its length is in words of 4 bytes.
        const udp = isV6 ? 0 : ((bytes[0] ?? 0) & 0x0f) * 4;
        const to = ((bytes[udp + 2] ?? 0) << 8) | (bytes[udp + 3] ?? 0);
        if (to === port) take(bytes.subarray(udp + UDP_HEADER), cameAtMs);
      });
      lost = Math.max(lost, lostNow);
    },
    lost: () => lost,
    close: () => calls.close(fd),
  };
}
