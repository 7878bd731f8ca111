/** Posts the notifications of `watch` to a URL. No message has more of the URL than its host, because the path is often the secret. */
import { readFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { reasonOf } from '../../host/saving.ts';
import type { Failure } from './outbox.ts';
import { DELIVERY_MS, DeliveryError, Receiver, type Notification } from './receiver.ts';
import { formatRequest } from './webhook-request.ts';

const MAX_REDIRECTS = 3;
/** After 302 and 303 the receiver expects a GET, which could carry no notification. */
const REDIRECTS = [301, 307, 308];

async function post(url: URL, { body, headers }: ReturnType<typeof formatRequest>): Promise<IncomingMessage> {
  // fetch() would load a second HTTP client, which costs memory for as long as the command runs.
  const { request } = await (url.protocol === 'https:' ? import('node:https') : import('node:http'));
  const signal = AbortSignal.timeout(DELIVERY_MS);
  return new Promise((resolve, reject) => {
    request(url, { method: 'POST', headers, agent: false, signal }, (response) => resolve(response.destroy()))
      .on('error', (error) =>
        reject(signal.aborted ? new Error(`it has not answered within ${DELIVERY_MS / 1000} s`) : error),
      )
      .end(body);
  });
}

/** A notification describes the cluster, so it follows no redirect to another host, or from https to http. */
function findRedirect(url: URL, { headers: { location }, statusCode = 0 }: IncomingMessage): URL | null {
  const next = location !== undefined && REDIRECTS.includes(statusCode) ? URL.parse(location, url.href) : null;
  if (next?.hostname !== url.hostname || ![url.protocol, 'https:'].includes(next.protocol)) return null;
  return Object.assign(next, { username: url.username, password: url.password });
}

/** Retry-After has seconds or a date (RFC 9110). */
function toFailure({ headers: { 'retry-after': after = '' }, statusCode = 0 }: IncomingMessage): Failure {
  const afterMs = /^[\d.]+$/.test(after) ? Number(after) * 1000 : Date.parse(after) - Date.now();
  const kind = statusCode === 429 ? 'throttled' : statusCode === 408 || statusCode >= 500 ? 'failed' : 'rejected';
  return { kind, retryAfterMs: afterMs > 0 ? afterMs : undefined };
}

async function deliver(url: URL, notification: Notification, redirects = 0, isBrief = false): Promise<void> {
  const response = await post(url, formatRequest(url, notification, isBrief));
  const { statusCode = 0 } = response;
  if (statusCode >= 200 && statusCode < 300) return;
  if (statusCode === 413 && !isBrief) return deliver(url, notification, redirects, true);
  const next = redirects < MAX_REDIRECTS ? findRedirect(url, response) : null;
  if (next !== null) return deliver(next, notification, redirects + 1, isBrief);
  const advice = statusCode >= 300 && statusCode < 400 ? '. Enter the URL to which it redirects' : '';
  throw new DeliveryError(`it answered with HTTP status ${statusCode}${advice}`, toFailure(response));
}

const toWebhook = (url: URL): Receiver =>
  new Receiver(`The webhook at ${url.host}`, (notification) => deliver(url, notification));

function parseUrl(text: string, source: string): URL {
  const url = URL.parse(text.trim());
  if (url?.protocol !== 'http:' && url?.protocol !== 'https:') throw new Error(`${source} has no http or https URL.`);
  return url;
}

export function openWebhook(text: string): Receiver {
  const url = parseUrl(text, '--webhook');
  if (url.username !== '' || url.password !== '' || url.search !== '')
    throw new Error('--webhook takes no URL with a login or a query, because every user sees it. Use --webhook-file.');
  return toWebhook(url);
}

export function openWebhookFile(path: string): Receiver {
  let text: string;
  try {
    text = readFileSync(path, 'utf8');
  } catch (error) {
    throw new Error(`${path} cannot be read: ${reasonOf(error)}.`, { cause: error });
  }
  return toWebhook(parseUrl(text, path));
}
