/** The readiness message to systemd, which the test receives in its place. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import koffi from 'koffi';
import { tellReady } from '../../../agent/os/service-ready.ts';

const AF_UNIX = 1;
const SOCK_DGRAM = 2;
const MSG_DONTWAIT = 0x40;

test(
  'a service that serves says so to the socket it was given, by a path or abstract',
  { skip: process.platform !== 'linux' },
  () => {
    const libc = koffi.load('libc.so.6');
    const socket = libc.func('int socket(int, int, int)');
    const bind = libc.func('int bind(int, const void *, uint32_t)');
    const recv = libc.func('long recv(int, void *, size_t, int)');
    const close = libc.func('int close(int)');
    const folder = mkdtempSync(join(tmpdir(), 'ringmaster-ready-'));
    try {
      for (const address of [join(folder, 'notify'), `@ringmaster-ready-${process.pid}`]) {
        const name = Buffer.from(`\x01\0${address.replace('@', '\0')}`);
        const fd = socket(AF_UNIX, SOCK_DGRAM, 0) as number;
        assert.equal(bind(fd, name, name.length), 0);
        tellReady(address);
        const heard = Buffer.alloc(64);
        const length = Number(recv(fd, heard, heard.length, MSG_DONTWAIT));
        close(fd);
        assert.equal(heard.toString('utf8', 0, Math.max(0, length)), 'READY=1');
      }
    } finally {
      rmSync(folder, { recursive: true });
    }
  },
);
