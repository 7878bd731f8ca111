/**
 * Serves the app to browsers on this machine: the built page, and a WebSocket to the back end. The address contains a
 * one-time token, which is exchanged for two secrets: a cookie, required for every file, and a key in the page's
 * storage, required for the WebSocket. The cookie alone is not enough, because browsers send a cookie of 127.0.0.1 to
 * every port, and so to servers of other users (RFC 6265, 8.5). Storage belongs to one port.
 */
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import type { Duplex } from 'node:stream';
import { WebSocketServer, type WebSocket } from 'ws';
import { actAs } from '../author.ts';
import type { RendererChannel } from '../renderer-channel.ts';
import type { Logins } from './login.ts';
import { SIGN_IN_POLICY, loginPage, messagePage, signInPage } from './pages.ts';
import {
  CONTENT_SECURITY_POLICY,
  OneTimeTokens,
  headersOfFile,
  SECURITY_HEADERS,
  cookieOf,
  freshToken,
  isOwnHost,
  isOwnOrigin,
  sameToken,
} from './security.ts';
import { staticFile } from './static-files.ts';

interface ServedApp {
  connectRenderer(channel: RendererChannel): () => void;
}

/** The secrets of one browser that logged in. */
interface Session {
  /** Null on this machine, where one enters without a name. */
  readonly account: string | null;
  readonly cookie: string;
  readonly key: string;
  /** Milliseconds since 1970. */
  readonly endsMs: number;
}

/** For browsers on other machines, over HTTPS. Without it the server is for this machine, and one enters by a one-time address. */
interface PublicEntrance {
  readonly certificate: string | Buffer;
  readonly key: string | Buffer;
  readonly logins: Logins;
}

/** Vite, which serves the page from its sources in `npm run dev`. It gets only requests that have a session. */
export interface DevServer {
  /** The URL path of the WebSocket that the development server uses for hot reload. */
  readonly socketPath: string;
  serve(request: IncomingMessage, response: ServerResponse): void;
  upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void;
}

/** How long a login lasts. */
const SESSION_MS = 12 * 60 * 60_000;
/** A longer login form is refused, in bytes. */
const MAX_FORM_SIZE = 4096;

export interface BrowserServer {
  /** `http://127.0.0.1:<port>/?token=…`, with a new token each time. For browsers on this machine only. */
  address(): string;
  readonly port: number;
  close(): Promise<void>;
}

/** The subprotocol of the WebSocket. The page offers it first and its key second (renderer/shared/connection/transport.ts). */
const PROTOCOL = 'ringmaster';
/** The largest message from a page, in bytes. */
const MAX_MESSAGE_SIZE = 4 * 1024 * 1024;
/** While more bytes than this are unsent, the page gets no snapshots. */
const BACKLOG = 4 * 1024 * 1024;

/** Listens on 127.0.0.1 only, or with `entrance` on all addresses. `port` 0 or undefined uses a free port. Rejects when the port is taken. */
export async function serveBrowser(
  app: ServedApp,
  options: ({ readonly staticDirectory: string } | { readonly devServer: DevServer }) & {
    readonly port?: number | undefined;
    readonly entrance?: PublicEntrance | undefined;
  },
): Promise<BrowserServer> {
  const tokens = new OneTimeTokens();
  const { entrance } = options;
  let sessions: Session[] = [];
  const sockets = new WebSocketServer({
    noServer: true,
    maxPayload: MAX_MESSAGE_SIZE,
    // The key is offered as a second protocol and must not be echoed.
    handleProtocols: () => PROTOCOL,
  });
  let port = 0;
  // Cookies are shared between ports, so each server needs its own name.
  const cookieName = (): string => (entrance === undefined ? `ringmaster-${port}` : '__Host-ringmaster');
  const isAllowedOrigin = ({ headers: { origin, host } }: IncomingMessage): boolean =>
    entrance === undefined ? isOwnOrigin(origin, host, port) : host !== undefined && origin === `https://${host}`;
  const openSession = (response: ServerResponse, account: string | null): void => {
    const session: Session = { account, cookie: freshToken(), key: freshToken(), endsMs: Date.now() + SESSION_MS };
    sessions.push(session);
    const { html, policy } = loginPage(session.key);
    const secure = entrance === undefined ? '' : '; Secure';
    response.setHeader('Set-Cookie', `${cookieName()}=${session.cookie}; HttpOnly; SameSite=Strict; Path=/${secure}`);
    page(response, 200, html, policy);
  };
  const sessionOf = (request: IncomingMessage): Session | undefined => {
    sessions = sessions.filter(({ endsMs }) => endsMs > Date.now());
    const given = cookieOf(request.headers.cookie, cookieName());
    return given === null ? undefined : sessions.find(({ cookie }) => sameToken(given, cookie));
  };
  const holdsKey = (request: IncomingMessage): boolean => {
    const session = sessionOf(request);
    const [protocol, key, ...more] = (request.headers['sec-websocket-protocol'] ?? '').split(/\s*,\s*/);
    if (session === undefined || protocol !== PROTOCOL || key === undefined || more.length > 0) return false;
    return sameToken(key, session.key);
  };

  const listener = (request: IncomingMessage, response: ServerResponse): void => {
    answer(request, response).catch(() => {
      if (!response.headersSent) response.writeHead(500, SECURITY_HEADERS);
      response.end();
    });
  };
  const server =
    entrance === undefined
      ? createServer(listener)
      : createSecureServer({ cert: entrance.certificate, key: entrance.key, minVersion: 'TLSv1.2' }, listener);

  async function answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    if (entrance !== undefined && request.url === '/login' && request.method === 'POST') {
      return logIn(request, response, entrance.logins);
    }
    if (entrance === undefined && !isOwnHost(request.headers.host, port)) {
      return page(
        response,
        421,
        messagePage('Wrong host name', 'This server accepts requests only for 127.0.0.1 and localhost.'),
      );
    }
    if (request.method !== 'GET' && request.method !== 'HEAD') {
      response.setHeader('Allow', 'GET, HEAD');
      return page(response, 405, messagePage('Method not allowed', 'This server only accepts GET requests.'));
    }
    const [path = '/', query = ''] = (request.url ?? '/').split('?', 2);
    const token = entrance === undefined ? new URLSearchParams(query).get('token') : null;
    if (path === '/' && token !== null) {
      if (tokens.redeem(token)) {
        return openSession(response, null);
      }
      // The same link was opened again in the browser that is logged in, for example from its history.
      if (sessionOf(request) !== undefined) return leadToApp(response);
      return page(response, 403, USED);
    }
    const session = sessionOf(request);
    if (session === undefined) {
      return entrance === undefined
        ? page(response, 403, NOT_LOGGED_IN)
        : page(response, 401, signInPage(null), SIGN_IN_POLICY);
    }
    // The address of the login form is in the browser's history.
    if (entrance !== undefined && path === '/login') return leadToApp(response);
    if (entrance !== undefined && path === '/logout') {
      sessions = sessions.filter((one) => one !== session);
      entrance.logins.ended(session.account ?? '', addressOf(request));
      for (const [socket, owner] of owners) if (owner === session) socket.terminate();
      return page(response, 200, signInPage('You are logged out.'), SIGN_IN_POLICY);
    }
    if ('devServer' in options) return options.devServer.serve(request, response);
    const file = await staticFile(options.staticDirectory, path);
    if (file === null) {
      return page(response, 404, messagePage('Not found', 'No page exists at this address.'));
    }
    response.writeHead(200, {
      ...headersOfFile(path),
      'Content-Type': file.type,
      'Content-Length': file.body.length,
      'Cache-Control': file.immutable ? 'public, max-age=31536000, immutable' : 'no-cache',
    });
    response.end(request.method === 'HEAD' ? undefined : file.body);
  }

  async function logIn(request: IncomingMessage, response: ServerResponse, logins: Logins): Promise<void> {
    if (!isAllowedOrigin(request))
      return page(response, 403, messagePage('Refused', 'Use this server’s own login page to log in.'));
    const form = await readForm(request);
    if (form === null) return page(response, 413, messagePage('Refused', 'The submitted form is too large.'));
    const account = form.get('account') ?? '';
    const outcome = await logins.attempt(account, form.get('password') ?? '', addressOf(request));
    if (outcome === 'accepted') return openSession(response, account);
    const message =
      outcome === 'refused'
        ? 'Wrong name or password, or the account is not in the group ringmaster.'
        : 'Too many failed logins. Try again in 15 minutes.';
    page(response, outcome === 'refused' ? 401 : 429, signInPage(message), SIGN_IN_POLICY);
  }

  /** The session of each open WebSocket, which ends with it. */
  const owners = new Map<WebSocket, Session>();

  server.on('upgrade', (request: IncomingMessage, socket: Duplex, head: Buffer) => {
    socket.on('error', () => socket.destroy());
    const session = sessionOf(request);
    const isAllowed = session !== undefined && isAllowedOrigin(request);
    if (isAllowed && 'devServer' in options && request.url?.split('?')[0] === options.devServer.socketPath)
      return options.devServer.upgrade(request, socket, head);
    if (!isAllowed || request.url !== '/rpc' || !holdsKey(request)) {
      socket.end('HTTP/1.1 403 Forbidden\r\nConnection: close\r\nContent-Length: 0\r\n\r\n');
      return;
    }
    sockets.handleUpgrade(request, socket, head, (opened) => {
      owners.set(opened, session);
      const end = setTimeout(() => opened.terminate(), Math.max(0, session.endsMs - Date.now()));
      opened.on('close', () => {
        clearTimeout(end);
        owners.delete(opened);
      });
      serve(app, opened, session.account);
    });
  });

  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen(options.port ?? 0, entrance === undefined ? '127.0.0.1' : undefined, resolve);
  });
  port = (server.address() as AddressInfo).port;

  return {
    address: () => `http://127.0.0.1:${port}/?token=${tokens.issue()}`,
    port,
    close: async () => {
      for (const socket of sockets.clients) socket.terminate();
      sockets.close();
      server.closeAllConnections();
      await new Promise<void>((resolve) => server.close(() => resolve()));
    },
  };
}

/** IPv4 addresses without the prefix that they have on a socket for both versions. */
const addressOf = ({ socket }: IncomingMessage): string => (socket.remoteAddress ?? 'unknown').replace(/^::ffff:/, '');

function leadToApp(response: ServerResponse): void {
  response.writeHead(303, { ...SECURITY_HEADERS, Location: '/', 'Cache-Control': 'no-store' });
  response.end();
}

/** Null when it is too long. */
async function readForm(request: IncomingMessage): Promise<URLSearchParams | null> {
  let text = '';
  for await (const part of request) {
    text += String(part);
    if (text.length > MAX_FORM_SIZE) return null;
  }
  return new URLSearchParams(text);
}

/** Connects one page over a WebSocket. */
function serve(app: ServedApp, socket: WebSocket, account: string | null): void {
  // A suspended computer answers no ping; its socket is closed.
  let alive = true;
  const heartbeat = setInterval(() => {
    if (!alive) return socket.terminate();
    alive = false;
    socket.ping();
  }, 30_000);
  socket.on('pong', () => (alive = true));
  const disconnect = app.connectRenderer({
    post: (line) => {
      if (socket.readyState === socket.OPEN) socket.send(line);
    },
    on: (receive) => {
      socket.on('message', (data, isBinary) => {
        if (!isBinary) actAs(account, () => receive(String(data)));
      });
    },
    busy: () => socket.bufferedAmount > BACKLOG,
    close: () => socket.terminate(),
  });
  socket.on('error', () => socket.terminate());
  socket.on('close', () => {
    clearInterval(heartbeat);
    disconnect();
  });
}

function page(response: ServerResponse, status: number, html: string, policy = CONTENT_SECURITY_POLICY): void {
  response.writeHead(status, {
    ...SECURITY_HEADERS,
    'Content-Security-Policy': policy,
    'Content-Type': 'text/html; charset=utf-8',
    'Cache-Control': 'no-store',
  });
  response.end(html);
}

const HOW_TO_START_AGAIN = 'Start Ringmaster again (npm start), or open the newest link that it printed.';

const USED = messagePage(
  'This link has already been used',
  `Each link works only once, so that nobody can log in with a link from a browser history or a log. ${HOW_TO_START_AGAIN}`,
);
const NOT_LOGGED_IN = messagePage(
  'Not logged in',
  `Open Ringmaster with the link that it prints when it starts. ${HOW_TO_START_AGAIN}`,
);
