/** A UDP socket whose send buffer is full for a moment. The system calls are played by the test. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openNative } from '../../../agent/engine/bundled/udp/native-socket.ts';
import { ERRNO, type SystemCalls } from '../../../agent/engine/bundled/udp/socket-calls.ts';
import { destination } from '../../../agent/engine/bundled/udp/udp-socket.ts';

test('packets that find no room wait, and leave in their order as soon as there is some', () => {
  const sent: (number | undefined)[] = [];
  let room = 1;
  let waitsForRoom = false;
  let ready = (): void => undefined;
  const nothing = (): void => undefined;
  const calls: SystemCalls = {
    socket: () => 3,
    bind: () => 0,
    setOption: () => 0,
    close: nothing,
    send: (_, packet) => {
      if (sent.length === room) return ERRNO.EAGAIN;
      sent.push(packet[0]);
      return 0;
    },
    sendSegments: () => ERRNO.EAGAIN,
    receive: () => -ERRNO.EAGAIN,
    watch: (_, call) => {
      ready = call;
      return {
        waitsForRoom: (isWanted) => void (waitsForRoom = isWanted),
        soon: nothing,
        close: nothing,
        unref: nothing,
      };
    },
  };
  const socket = openNative(calls, { ip: '127.0.0.1', port: 5405, receive: null }, () => 0);
  const send = (...numbers: number[]): void =>
    socket.send(
      numbers.map((number) => Uint8Array.of(number)),
      destination('127.0.0.2', 5405),
    );
  const makeRoom = (packets: number): void => {
    room += packets;
    ready();
  };
  send(1, 2, 3);
  assert.deepEqual([sent, waitsForRoom], [[1], true]);
  makeRoom(1);
  send(4);
  assert.deepEqual([sent, waitsForRoom], [[1, 2], true]);
  makeRoom(9);
  assert.deepEqual([sent, waitsForRoom], [[1, 2, 3, 4], false]);
});
