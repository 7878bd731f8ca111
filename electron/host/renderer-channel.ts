/** The connection to a page. The window uses it before the back end is loaded, so it imports nothing. */

/** The connection to one page; each message is a JSON document. */
export interface RendererChannel {
  post(line: string): void;
  on(receive: (line: string) => void): void;
  /** True while too much unsent data is buffered; snapshots are then delayed. */
  busy?(): boolean;
  /** Drops the connection. The page then reconnects. */
  close?(): void;
}

/** An invalid message becomes an answer to an unknown call, which birpc ignores. */
export function asMessage(line: string): unknown {
  try {
    const message = JSON.parse(line) as { t?: unknown; a?: unknown; m?: unknown } | null;
    if (typeof message === 'object' && message !== null) {
      if (message.t !== 'q') return message;
      if (typeof message.m === 'string' && Array.isArray(message.a)) return message;
    }
  } catch {
    // Not JSON.
  }
  return { t: 's', i: '' };
}

/** Calls `load` at the page's first message, and holds the messages until the back end is there. Returns the function that disconnects. */
export function connectOnFirstCall(
  channel: RendererChannel,
  load: () => Promise<{ connectRenderer(channel: RendererChannel): () => void }>,
): () => void {
  const held: string[] = [];
  let receive: ((line: string) => void) | null = null;
  let disconnect = (): void => undefined;
  let isClosed = false;
  channel.on((line) => {
    if (receive !== null) return receive(line);
    if (held.push(line) > 1) return;
    void load().then((backEnd) => {
      if (isClosed) return;
      disconnect = backEnd.connectRenderer({ ...channel, on: (handler) => (receive = handler) });
      for (const first of held.splice(0)) receive?.(first);
    });
  });
  return () => {
    isClosed = true;
    disconnect();
  };
}
