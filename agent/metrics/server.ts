/** Serves the metrics over HTTP, in a process of its own: no client can hold up the ring or pmxcfs. */
import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import { endpointOf, type MetricsPort } from '../os/metrics-port.ts';
import { monotonicMs } from '../os/monotonic.ts';
import { messageOf } from '../core/result.ts';
import { CONTENT_TYPE } from '../core/metrics-text.ts';

export const MAX_CONNECTIONS = 32;
/** A client that takes longer for its request loses its connection. */
const REQUEST_MS = 5_000;
/** No connection lasts longer, however slowly its client reads. */
const CONNECTION_MS = 20_000;
/** Scrapes within this time share one answer, so that the node is asked once a second at most. */
const SHARED_MS = 1_000;

/** Rejects with a sentence when the port cannot be opened. */
export async function serveMetrics(where: MetricsPort, collect: () => Promise<string>): Promise<Server> {
  let shared: { readonly text: Promise<string>; endedMs: number } | null = null;
  const sharedText = (): Promise<string> => {
    if (shared !== null && monotonicMs() - shared.endedMs < SHARED_MS) return shared.text;
    const next = { text: collect().finally(() => (next.endedMs = monotonicMs())), endedMs: Infinity };
    shared = next;
    return shared.text;
  };
  const limits = { headersTimeout: REQUEST_MS, requestTimeout: REQUEST_MS, connectionsCheckingInterval: REQUEST_MS };
  const server = createServer(limits, ({ method, url = '' }, response) => {
    const answer = (status: number, text: string): void =>
      void response
        .writeHead(status, { 'content-type': CONTENT_TYPE, connection: 'close', allow: 'GET, HEAD' })
        .end(text);
    if (url.split('?')[0] !== '/metrics') return answer(404, 'The metrics are at /metrics.\n');
    if (method !== 'GET' && method !== 'HEAD') return answer(405, 'The metrics are read-only.\n');
    sharedText().then(
      (text) => answer(200, text),
      (error: unknown) => answer(500, `${messageOf(error)}\n`),
    );
  });
  server.maxConnections = MAX_CONNECTIONS;
  server.maxRequestsPerSocket = 1;
  server.on('connection', (socket) => {
    const limit = setTimeout(() => socket.destroy(), CONNECTION_MS);
    socket.once('close', () => clearTimeout(limit));
  });
  try {
    await once(server.listen(where.port, where.address), 'listening');
  } catch (error) {
    throw new Error(whyNotOpen(where, error), { cause: error });
  }
  return server;
}

function whyNotOpen(where: MetricsPort, error: unknown): string {
  const code = error instanceof Error && 'code' in error ? error.code : null;
  if (code === 'EADDRINUSE')
    return `another program is listening on ${endpointOf(where)}: find it with "ss -ltnp" and stop it, or choose another port.`;
  if (code === 'EADDRNOTAVAIL') return `${where.address} is not an address of this node`;
  return `${endpointOf(where)} cannot be opened: ${messageOf(error)}`;
}
