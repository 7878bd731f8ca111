/** The window connects a page before its back end is loaded. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { connectOnFirstCall, type RendererChannel } from '../../../electron/host/renderer-channel.ts';

function connectPage() {
  const log: string[] = [];
  const loaded = Promise.withResolvers<void>();
  let receive: (line: string) => void = () => undefined;
  const connectRenderer = (channel: RendererChannel): (() => void) => {
    log.push('connect');
    channel.on((line) => channel.post(`answer to ${line}`));
    return () => void log.push('disconnect');
  };
  const close = connectOnFirstCall(
    { post: (line) => log.push(line), on: (handler) => (receive = handler) },
    async () => {
      log.push('load');
      await loaded.promise;
      return { connectRenderer };
    },
  );
  const finishLoading = (): Promise<void> => nextTurn(loaded.resolve());
  return { log, close, finishLoading, send: (line: string) => receive(line) };
}

test('the first call loads the back end, and no call is lost or reordered meanwhile', async () => {
  const { log, close, finishLoading, send } = connectPage();
  assert.equal(log.length, 0);
  send('a');
  send('b');
  await finishLoading();
  send('c');
  close();
  assert.deepEqual(log, ['load', 'connect', 'answer to a', 'answer to b', 'answer to c', 'disconnect']);
});

test('a page that is reloaded while the back end loads is never connected', async () => {
  const { log, close, finishLoading, send } = connectPage();
  send('a');
  close();
  await finishLoading();
  assert.deepEqual(log, ['load']);
});
