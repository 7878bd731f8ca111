/** A connection to the screen of a guest, in the form that noVNC takes: a WebSocket in all but name. The back end carries its bytes. */
import type { Channel } from '@novnc/novnc';
import pLimit from 'p-limit';
import { backend } from '../../../shared/connection/backend.ts';
import { asError } from '../../../shared/connection/call.ts';

/** `ended` is called once with the reason, unless the page has closed it. */
export function screenChannel(id: string, ended: (reason: string) => void): Channel {
  const inTurn = pLimit(1);
  const channel: Channel & { readyState: string } = {
    binaryType: 'arraybuffer',
    protocol: '',
    readyState: 'open',
    onopen: null,
    onmessage: null,
    onclose: null,
    onerror: null,
    send: (data) => {
      // noVNC writes its next message into the same memory.
      const bytes = ArrayBuffer.isView(data)
        ? new Uint8Array(data.buffer, data.byteOffset, data.byteLength)
        : new Uint8Array(data);
      const text = bytes.toBase64();
      inTurn(() => backend.writeScreen(id, text)).catch(() => undefined);
    },
    close: () => {
      if (channel.readyState === 'closed') return;
      channel.readyState = 'closed';
      void backend.closeScreen(id).catch(() => undefined);
      // A WebSocket opens later too, and noVNC is still about to wait for it.
      setTimeout(() => channel.onclose?.({ code: 1000, reason: '' }));
    },
  };

  async function read(): Promise<void> {
    while (channel.readyState === 'open') {
      const { data, ended: reason } = await backend.readScreen(id);
      if (channel.readyState !== 'open') return;
      if (data !== '') channel.onmessage?.({ data: Uint8Array.fromBase64(data).buffer });
      if (reason !== null) throw new Error(reason);
    }
  }
  read().catch((error: unknown) => {
    if (channel.readyState === 'closed') return;
    ended(asError(error).message);
    channel.close();
  });
  return channel;
}
