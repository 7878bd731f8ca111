/** Access control of the browser mode, against other pages, other users and other machines. */
import { randomBytes, timingSafeEqual } from 'node:crypto';

/** Restricts the page to this server. The Electron window has the same policy. */
export const CONTENT_SECURITY_POLICY = [
  "default-src 'none'",
  "script-src 'self'",
  // Monaco writes style elements.
  "style-src 'self' 'unsafe-inline'",
  "worker-src 'self'",
  "font-src 'self' data:",
  "img-src 'self' data:",
  "connect-src 'self'",
  "frame-ancestors 'none'",
  "base-uri 'none'",
  "form-action 'none'",
].join('; ');

/** Headers of every response. */
export const SECURITY_HEADERS: Readonly<Record<string, string>> = {
  'Content-Security-Policy': CONTENT_SECURITY_POLICY,
  'X-Content-Type-Options': 'nosniff',
  'Referrer-Policy': 'no-referrer',
  'Cross-Origin-Opener-Policy': 'same-origin',
  'Cross-Origin-Resource-Policy': 'same-origin',
  'X-Frame-Options': 'DENY',
};

/** A worker has the policy of its own file. The one that reads saved logs unpacks xz with WebAssembly, and may connect nowhere. */
export const headersOfFile = (path: string): Readonly<Record<string, string>> =>
  /^\/assets\/explain-worker-[\w-]+\.js$/.test(path)
    ? { ...SECURITY_HEADERS, 'Content-Security-Policy': "default-src 'none'; script-src 'self' 'wasm-unsafe-eval'" }
    : SECURITY_HEADERS;

export const freshToken = (): string => randomBytes(32).toString('base64url');

/** Compares in constant time. */
export function sameToken(given: string, right: string): boolean {
  const a = Buffer.from(given);
  const b = Buffer.from(right);
  return a.length === b.length && timingSafeEqual(a, b);
}

/** Login tokens that each work once. */
export class OneTimeTokens {
  #open: string[] = [];

  /** Issues a token. Only the newest eight unused tokens stay valid. */
  issue(): string {
    const token = freshToken();
    this.#open = [...this.#open, token].slice(-8);
    return token;
  }

  /** True, once, for a token that was issued. */
  redeem(given: string): boolean {
    const rest = this.#open.filter((token) => !sameToken(given, token));
    const good = rest.length < this.#open.length;
    this.#open = rest;
    return good;
  }
}

/**
 * Is the request for a name of this machine? With DNS rebinding, where a foreign name resolves to 127.0.0.1, it has the
 * foreign name here.
 */
export function isOwnHost(host: string | undefined, port: number): boolean {
  return host === `127.0.0.1:${port}` || host === `localhost:${port}`;
}

/** Any website can open a WebSocket to this server, so the Origin must be our own. */
export function isOwnOrigin(origin: string | undefined, host: string | undefined, port: number): boolean {
  return isOwnHost(host, port) && origin === `http://${host}`;
}

/** The value of one cookie in a Cookie header. */
export function cookieOf(header: string | undefined, name: string): string | null {
  for (const pair of (header ?? '').split(';')) {
    const at = pair.indexOf('=');
    if (at > 0 && pair.slice(0, at).trim() === name) return pair.slice(at + 1).trim();
  }
  return null;
}
