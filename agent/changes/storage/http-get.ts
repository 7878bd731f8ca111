/** Asks a web server for a file, through the proxy of the cluster or of the environment, and follows redirects. */
import { once } from 'node:events';
import http, { type IncomingMessage } from 'node:http';
import https from 'node:https';
import tls from 'node:tls';
import { within } from '../../os/wait.ts';
import { throwIfCancelled } from '../../core/procedure.ts';
import { messageOf } from '../../core/result.ts';

export interface HttpSettings {
  /** `http_proxy` of datacenter.cfg. Without it, http_proxy, https_proxy and no_proxy of the environment count. */
  readonly proxy: string | null;
  readonly verifiesCertificates: boolean;
  readonly signal: AbortSignal;
  /** A connection on which nothing moves for this time has failed. */
  readonly silenceMs: number;
}

const MAX_REDIRECTS = 10;
const REDIRECTS = [301, 302, 303, 307, 308];

/** Without the password and the query, which may be secrets. */
export const shownUrl = ({ origin, pathname }: URL): string => `${origin}${pathname}`;

export function webUrl(text: string, base?: URL): URL {
  const url = URL.parse(text, base?.href);
  if (url === null || !['http:', 'https:'].includes(url.protocol))
    throw new Error(`${base === undefined ? 'the URL' : 'a redirect'} must begin with http:// or https://`);
  return url;
}

/** Resolves when the server begins to send the file. `hasChecksum`: it may then come over plain HTTP after a redirect. */
export async function httpGet(first: URL, settings: HttpSettings, hasChecksum: boolean): Promise<IncomingMessage> {
  let url = first;
  for (let count = 0; count <= MAX_REDIRECTS; count++) {
    const response = await ask(url, settings);
    const { headers, statusCode = 0, statusMessage = '' } = response;
    if (statusCode === 200) return response;
    response.destroy();
    if (!REDIRECTS.includes(statusCode) || headers.location === undefined)
      throw new Error(`${shownUrl(url)} returned ${statusCode} ${statusMessage}`.trim());
    const next = webUrl(headers.location, url);
    if (url.protocol === 'https:' && next.protocol === 'http:' && !hasChecksum)
      throw new Error(`${shownUrl(url)} redirects to plain HTTP, and there is no checksum to verify the file`);
    url = next;
  }
  throw new Error(`${shownUrl(first)} redirects more than ${MAX_REDIRECTS} times`);
}

async function ask(url: URL, settings: HttpSettings): Promise<IncomingMessage> {
  const { proxy, signal, silenceMs, verifiesCertificates } = settings;
  const proxyEnv = { ...process.env, ...(proxy !== null && { http_proxy: proxy, https_proxy: proxy }) };
  try {
    const isSecure = url.protocol === 'https:';
    const agent = isSecure
      ? new https.Agent({
          proxyEnv,
          rejectUnauthorized: verifiesCertificates,
          // A company's own authority is in the system's store only.
          ca: [...tls.getCACertificates('default'), ...tls.getCACertificates('system')],
        })
      : new http.Agent({ proxyEnv });
    const request = (isSecure ? https : http).get(url, { agent, signal, headers: { 'user-agent': 'Ringmaster' } });
    // After the answer has begun, its stream reports the errors.
    request.on('error', () => undefined);
    // The request reports an abort only after a proxy has answered.
    const answer = once(request, 'response', { signal }) as Promise<[IncomingMessage]>;
    const [response] = await within(answer, silenceMs, silence(silenceMs)).catch((error: unknown) => {
      request.destroy();
      throw error;
    });
    response.on('error', () => undefined);
    return response;
  } catch (error) {
    throwIfCancelled(signal);
    const toolError = error instanceof AggregateError ? messageOf(error.errors[0]) : messageOf(error);
    const way = proxy === null ? '' : ' through the proxy in datacenter.cfg';
    throw new Error(`${shownUrl(url)} cannot be reached${way}: ${forPeople(toolError)}`, {
      cause: error,
    });
  }
}

/** Node's messages have the proxy's password, and advice for programmers. */
const forPeople = (toolError: string): string =>
  toolError.replace(/\/\/[^/@\s]*@/g, '//').replace(/; if the root CA .*/, '');

const silence = (ms: number): string => `no data received for ${ms / 1000} s`;

/** Yields the body. It keeps its own time, because the timeout of a socket does not work in the tunnel of a proxy (measured). */
export async function* bodyOf(response: IncomingMessage, { silenceMs }: HttpSettings): AsyncGenerator<Buffer> {
  const chunks = (response as AsyncIterable<Buffer>)[Symbol.asyncIterator]();
  try {
    for (;;) {
      const next = await within(chunks.next(), silenceMs, silence(silenceMs));
      if (next.done === true) return;
      yield next.value;
    }
  } finally {
    response.destroy();
  }
}

const MAX_TEXT_BYTES = 4 * 1024 * 1024;

/** For a publisher's list. */
export async function httpText(url: URL, settings: HttpSettings): Promise<string> {
  const chunks: Buffer[] = [];
  let size = 0;
  const response = await httpGet(url, settings, false);
  try {
    for await (const chunk of bodyOf(response, settings)) {
      size += chunk.length;
      if (size > MAX_TEXT_BYTES) throw new Error('the response is too large to be a file listing');
      chunks.push(chunk);
    }
  } catch (error) {
    throwIfCancelled(settings.signal);
    throw new Error(`${shownUrl(url)} cannot be read: ${messageOf(error)}`, { cause: error });
  }
  return Buffer.concat(chunks).toString('utf8');
}
