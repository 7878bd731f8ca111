/** Messages to and from the back end: over Electron's bridge, or over a WebSocket to the server of this page. */

declare global {
  interface Window {
    /** Given by the preload script of the desktop shell; absent in a browser. */
    readonly ringmaster?: {
      post(line: string): void;
      on(receive: (line: string) => void): void;
    };
  }
}

/** One open connection. Each message is one JSON document. */
export interface Transport {
  post(message: string): void;
  on(receive: (message: string) => void): void;
  close(): void;
}

interface TransportEvents {
  opened(transport: Transport): void;
  /** Opening failed, or the connection was lost. Called once for each attempt. */
  lost(): void;
}

/** electron/host/web/pages.ts stores the key here that the server requires beside the cookie. */
const KEY = 'ringmaster.key';

/** How long opening may take before it counts as failed, in milliseconds. */
const OPEN_WITHIN_MS = 8000;

/** A connection without the beat of each second for this long is dead, as after the network has changed; in milliseconds. */
const QUIET_MS = 20_000;

/** Listeners of the bridge cannot be removed, so it gets one, which forwards to the open connection. */
let bridged = false;
let receiveBridged: (message: string) => void = () => undefined;

export function openTransport(events: TransportEvents): void {
  const bridge = window.ringmaster;
  if (bridge !== undefined) {
    if (!bridged) bridge.on((message) => receiveBridged(message));
    bridged = true;
    events.opened({
      post: (message) => bridge.post(message),
      on: (receive) => (receiveBridged = receive),
      close: () => {
        receiveBridged = () => undefined;
        events.lost();
      },
    });
    return;
  }
  const address = new URL('/rpc', window.location.href);
  address.protocol = address.protocol === 'https:' ? 'wss:' : 'ws:';
  const socket = new WebSocket(address, ['ringmaster', localStorage.getItem(KEY) ?? 'none']);
  let ended = false;
  const end = (): void => {
    if (ended) return;
    ended = true;
    clearTimeout(timer);
    socket.close();
    events.lost();
    if (address.protocol === 'wss:') void leaveWhenLoggedOut();
  };
  let timer = setTimeout(end, OPEN_WITHIN_MS);
  const heard = (): void => {
    clearTimeout(timer);
    if (!ended) timer = setTimeout(end, QUIET_MS);
  };
  socket.addEventListener('message', heard);
  socket.addEventListener('open', () => {
    heard();
    events.opened({
      post: (message) => socket.send(message),
      on: (receive) =>
        socket.addEventListener('message', ({ data }) => {
          if (typeof data === 'string') receive(data);
        }),
      close: end,
    });
  });
  socket.addEventListener('close', end);
  socket.addEventListener('error', end);
}

/** A login lasts for some hours. Then the server answers with its login page. */
async function leaveWhenLoggedOut(): Promise<void> {
  const answer = await fetch('/', { method: 'HEAD' }).catch(() => null);
  if (answer?.status === 401) window.location.reload();
}

/** Only the service on a management host has a login, and only it serves the page over HTTPS (electron/browser.ts). */
export const hasLogin = location.protocol === 'https:';

export const logOut = (): void => location.assign('/logout');
