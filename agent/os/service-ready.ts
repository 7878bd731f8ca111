/** Readiness of units with `Type=notify`: units ordered after them wait for it. */
import { loadLibc } from './native-calls.ts';

const AF_UNIX = 1;
const SOCK_DGRAM = 2;
const SOCK_CLOEXEC = 0o2000000;

/**
 * Tells systemd that this service is ready, as sd_notify(3) does, through koffi because Node has no Unix datagram sockets.
 * Does nothing without `address`. If the message is lost, systemd stops the service after its timeout.
 */
export function tellReady(address = process.env['NOTIFY_SOCKET']): void {
  if (address === undefined || address === '') return;
  const libc = loadLibc();
  const socket = libc.func('int socket(int, int, int)');
  const sendto = libc.func('long sendto(int, const void *, size_t, int, const void *, uint32_t)');
  const close = libc.func('int close(int)');
  const fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0) as number;
  if (fd < 0) return;
  const words = Buffer.from('READY=1');
  const to = socketAddress(address);
  sendto(fd, words, words.length, 0, to, to.length);
  close(fd);
}

/** struct sockaddr_un (unix(7)): an abstract address, written with an at sign, begins with a zero byte. */
export function socketAddress(address: string): Buffer {
  const family = Buffer.alloc(2);
  family.writeUInt16LE(AF_UNIX);
  return Buffer.concat([family, Buffer.from(address.replace(/^@/, '\0'))]);
}
