/**
 * Socket calls that Node's dgram does not offer, through koffi: don't-fragment, segmentation offload
 * (UDP_SEGMENT, UDP_GRO in udp(7)), multicast on a chosen interface, receive buffers past the system's limit.
 * One sendmsg carries up to 64 packets: measured here 0.5 us a packet against 10 us by dgram's send. For each packet that it receives,
 * dgram asks for 64 KiB twice, and frees them again.
 */
import { isIP, SocketAddress } from 'node:net';
import { addressBytes } from '../../../core/conf/address.ts';
import { loadKoffi, loadLibc, type Koffi } from '../../../os/native-calls.ts';
import { watchDescriptor, type DescriptorWatch } from '../../../os/poll-loop.ts';

export interface SystemCalls {
  /** A bound, non-blocking socket's descriptor, or the error number. */
  socket(family: 4 | 6): number;
  bind(fd: number, address: Uint8Array): number;
  close(fd: number): void;
  /** 0, or the error number. */
  setOption(fd: number, level: number, name: number, value: Uint8Array): number;
  /** 0, or the error number. */
  send(fd: number, packet: Uint8Array, address: Uint8Array): number;
  /** `bytes` as packets of `segment` bytes each, the last one shorter or equal. 0, or the error number. */
  sendSegments(fd: number, bytes: Uint8Array, length: number, segment: number, address: Uint8Array): number;
  /** Receives one packet, and writes its sender's address to `from`. Returns the number of bytes, or the negative error number. */
  receive(fd: number, into: Uint8Array, from: Uint8Array): number;
  watch(fd: number, ready: () => void): DescriptorWatch;
}

const SOCK_DGRAM = 2;
const SOCK_NONBLOCK = 0o4000;
const SOCK_CLOEXEC = 0o2000000;
const MSG_DONTWAIT = 0x40;

let loaded: SystemCalls | null | undefined;

/** Null where koffi has no build for this machine: dgram is used instead. */
export function systemCalls(): SystemCalls | null {
  if (loaded === undefined) {
    try {
      loaded = callsOf(loadKoffi());
    } catch {
      loaded = null;
    }
  }
  return loaded;
}

function callsOf(koffi: Koffi): SystemCalls {
  const libc = loadLibc();
  const socket = libc.func('int socket(int, int, int)');
  const bind = libc.func('int bind(int, const void *, uint32_t)');
  const close = libc.func('int close(int)');
  const setsockopt = libc.func('int setsockopt(int, int, int, const void *, uint32_t)');
  const sendto = libc.func('long sendto(int, const void *, size_t, int, const void *, uint32_t)');
  const recvfrom = libc.func('long recvfrom(int, void *, size_t, int, void *, void *)');
  koffi.struct('ring_iovec', { base: 'void *', length: 'size_t' });
  const message = koffi.struct('ring_msghdr', {
    name: 'void *',
    nameLength: 'uint32_t',
    iov: 'ring_iovec *',
    iovLength: 'size_t',
    control: 'void *',
    controlLength: 'size_t',
    flags: 'int',
  });
  const sendmsg = libc.func('sendmsg', 'long', ['int', koffi.pointer(message), 'int']);
  const outcome = (result: number): number => (result < 0 ? koffi.errno() : 0);
  // struct cmsghdr {size_t len; int level; int type} and a 16-bit value, padded to 8 bytes (cmsg(3)).
  const control = Buffer.alloc(24);
  control.writeBigUInt64LE(18n, 0);
  control.writeInt32LE(SOL_UDP.level, 8);
  control.writeInt32LE(SOL_UDP.SEGMENT, 12);
  const fromLength = new Uint32Array(1);
  return {
    socket: (family) => {
      const fd = Number(socket(family === 6 ? 10 : 2, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
      return fd < 0 ? -koffi.errno() : fd;
    },
    bind: (fd, address) => outcome(Number(bind(fd, address, address.length))),
    close: (fd) => void close(fd),
    setOption: (fd, level, name, value) => outcome(Number(setsockopt(fd, level, name, value, value.length))),
    send: (fd, packet, address) =>
      outcome(Number(sendto(fd, packet, packet.length, MSG_DONTWAIT, address, address.length))),
    sendSegments: (fd, bytes, length, segment, address) => {
      control.writeUInt16LE(segment, 16);
      const iov = [{ base: bytes, length }];
      const header = { name: address, nameLength: address.length, iov, iovLength: 1 };
      return outcome(Number(sendmsg(fd, { ...header, control, controlLength: 24, flags: 0 }, MSG_DONTWAIT)));
    },
    receive: (fd, into, from) => {
      fromLength[0] = from.length;
      const length = Number(recvfrom(fd, into, into.length, MSG_DONTWAIT, from, fromLength));
      return length < 0 ? -koffi.errno() : length;
    },
    watch: watchDescriptor,
  };
}

/** Numbers of Linux's socket calls (socket(7), ip(7), ipv6(7), udp(7)), the same on x64 and arm64. */
export const SOL_SOCKET = { level: 1, REUSEADDR: 2, SNDBUF: 7, RCVBUF: 8, SNDBUFFORCE: 32, RCVBUFFORCE: 33 } as const;
export const SOL_IP = {
  level: 0,
  MTU_DISCOVER: 10,
  MULTICAST_IF: 32,
  MULTICAST_TTL: 33,
  MULTICAST_LOOP: 34,
  ADD_MEMBERSHIP: 35,
} as const;
export const SOL_IPV6 = {
  level: 41,
  MULTICAST_IF: 17,
  MULTICAST_HOPS: 18,
  MULTICAST_LOOP: 19,
  ADD_MEMBERSHIP: 20,
  MTU_DISCOVER: 23,
  V6ONLY: 26,
} as const;
export const SOL_UDP = { level: 17, SEGMENT: 103, GRO: 104 } as const;
/** WANT fragments only where the path is known to be too narrow; DO never does, and fails instead. */
export const PMTUDISC = { WANT: 1, DO: 2 } as const;
export const ERRNO = {
  EIO: 5,
  EAGAIN: 11,
  EINVAL: 22,
  EMSGSIZE: 90,
  EADDRINUSE: 98,
  EADDRNOTAVAIL: 99,
  ENOBUFS: 105,
} as const;

/** Bytes. Large enough for a burst of a whole window while this process is busy. */
export const SOCKET_BUFFER = 8 * 1024 * 1024;

// --- addresses, as the socket calls take them (ip(7), ipv6(7)) ---

const AF_INET = 2;
const AF_INET6 = 10;

/** One spelling for each address, so that two can be compared as text. A zone (%eth0) is left out. */
export function canonical(ip: string): string {
  const [plain = ip] = ip.split('%');
  return isIP(plain) === 6 ? new SocketAddress({ address: plain, family: 'ipv6' }).address : plain;
}

/** struct sockaddr_in or sockaddr_in6 of an address and a port, in bytes. `ip` must be an IP address. */
export function sockaddr(ip: string, port: number): Uint8Array {
  const v6 = isIP(ip) === 6;
  const bytes = Buffer.alloc(v6 ? 28 : 16);
  bytes.writeUInt16LE(v6 ? AF_INET6 : AF_INET, 0); // little-endian on every machine that we have a runtime for
  bytes.writeUInt16BE(port, 2);
  bytes.set(addressBytes(ip), v6 ? 8 : 4);
  return bytes;
}

/** Bytes of a sockaddr_in6. */
export const MAX_ADDRESS_LENGTH = 28;

/** The texts of addresses that packets came from, by their bytes. */
const texts = new Map<string | number, string>();
const MAX_TEXTS = 1000;

/** The IP address in a sockaddr_in or sockaddr_in6, in the spelling of `canonical`. */
export function addressText(address: Buffer): string {
  const v6 = address.readUInt16LE(0) === AF_INET6;
  const key = v6 ? address.toString('latin1', 8, 24) : address.readInt32LE(4);
  const known = texts.get(key);
  if (known !== undefined) return known;
  const groups = Array.from({ length: 8 }, (_, group) => address.readUInt16BE(8 + group * 2).toString(16));
  const text = v6 ? canonical(groups.join(':')) : address.subarray(4, 8).join('.');
  if (texts.size >= MAX_TEXTS) texts.clear();
  texts.set(key, text);
  return text;
}
