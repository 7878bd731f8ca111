/**
 * Tells whether this machine's addresses have changed. To list them takes ten system calls, so they are listed only after the kernel has
 * reported a change of an interface or an address (rtnetlink(7)).
 */
import { closeSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { loadKoffi, loadLibc } from './native-calls.ts';

const AF_NETLINK = 16;
const NETLINK_ROUTE = 0;
const SOCK_RAW = 3;
const SOCK_NONBLOCK = 0o4000;
const SOCK_CLOEXEC = 0o2000000;
const RTMGRP_LINK = 0x1;
const RTMGRP_IPV4_IFADDR = 0x10;
const RTMGRP_IPV6_IFADDR = 0x100;
const EAGAIN = 11;
/** The socket is read at most this often in one call; the next call reads the rest. */
const MAX_REPORTS = 1_000;

export interface AddressText {
  /** All addresses, as a text that changes with them. Throws when the process has no descriptor left. */
  read(): string;
  close(): void;
}

export function openAddressText(): AddressText {
  let reports = openReports();
  let text: string | null = null;
  return {
    read: () => {
      if (reports?.takeAll() !== false) text = null;
      return (text ??= JSON.stringify(networkInterfaces()));
    },
    close: () => {
      if (reports !== null) closeSync(reports.fd);
      reports = null;
    },
  };
}

/**
 * Opens a netlink socket on which the kernel reports changes of interfaces and addresses. Returns null when that fails. `takeAll` empties
 * the socket, and returns true when it held a report.
 */
function openReports(): { readonly fd: number; takeAll(): boolean } | null {
  try {
    const koffi = loadKoffi();
    const libc = loadLibc();
    const type = SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC;
    const fd = libc.func('int socket(int, int, int)')(AF_NETLINK, type, NETLINK_ROUTE) as number;
    if (fd < 0) return null;
    // struct sockaddr_nl, little endian: the family, the port (0 lets the kernel choose), the groups.
    const address = Uint32Array.of(AF_NETLINK, 0, RTMGRP_LINK | RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR);
    if (libc.func('int bind(int, const void *, uint32_t)')(fd, address, address.byteLength) !== 0) {
      closeSync(fd);
      return null;
    }
    const receive = libc.func('long recv(int, void *, size_t, int)');
    // Another error than EAGAIN counts as a report: ENOBUFS says that some were lost.
    const take = (): boolean => Number(receive(fd, null, 0, 0)) >= 0 || koffi.errno() !== EAGAIN;
    const takeAll = (): boolean => {
      let taken = 0;
      while (taken < MAX_REPORTS && take()) taken += 1;
      return taken > 0;
    };
    return { fd, takeAll };
  } catch {
    return null;
  }
}
