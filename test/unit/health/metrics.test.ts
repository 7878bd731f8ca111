/** The text format of the metrics, and the port that serves them. node/metrics/metrics has the real Prometheus. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { MAX_CONNECTIONS, serveMetrics } from '../../../agent/metrics/server.ts';
import { gauge, metricsText } from '../../../agent/core/metrics-text.ts';
import { metricsPortFile, readMetricsPort } from '../../../agent/os/metrics-port.ts';

const address = '127.0.0.1';

test('a label stays text, and no series comes twice', () => {
  const odd = { name: 'a"b\\c\nd' };
  assert.equal(
    metricsText([
      gauge('one', 'Help.', [
        [odd, 1],
        [odd, -Infinity],
      ]),
      gauge('none', 'Help.', []),
    ]),
    '# HELP one Help.\n# TYPE one gauge\none{name="a\\"b\\\\c\\nd"} -Inf\n',
  );
});

test('scrapes at the same time ask the node once, and other requests never do', async (t) => {
  let asked = 0;
  const answer = Promise.withResolvers<string>();
  const server = await serveMetrics({ address, port: 0 }, () => ((asked += 1), answer.promise));
  t.after(() => server.close());
  const { port } = server.address() as AddressInfo;
  let requests = 0;
  server.on('request', () => (requests += 1) === 5 && answer.resolve('up 1\n'));
  const ask = (path: string, method = 'GET') => fetch(`http://${address}:${port}${path}`, { method });
  const answers = await Promise.all([
    ask('/metrics'),
    ask('/metrics'),
    ask('/metrics?a'),
    ask('/'),
    ask('/metrics', 'PUT'),
  ]);
  assert.deepEqual([answers.map(({ status }) => status), asked], [[200, 200, 200, 404, 405], 1]);
  await assert.rejects(
    serveMetrics({ address, port }, () => answer.promise),
    /another program is listening on 127/,
  );
});

test('one connection too many is closed', async (t) => {
  const server = await serveMetrics({ address, port: 0 }, () => Promise.resolve(''));
  const { port } = server.address() as AddressInfo;
  const clients = Array.from({ length: MAX_CONNECTIONS + 1 }, () =>
    connect(port, address).on('error', () => undefined),
  );
  t.after(() => {
    for (const client of clients) client.destroy();
    server.close();
  });
  await once(server, 'drop');
});

test('a setting from an editor is read, and a damaged one opens no port', (t) => {
  const layout = { home: mkdtempSync(join(tmpdir(), 'ringmaster-metrics-')) };
  t.after(() => rmSync(layout.home, { recursive: true }));
  assert.equal(readMetricsPort(layout), null);
  writeFileSync(metricsPortFile(layout), '\ufeff{"format":1,"address":"::1","port":9664}\r\n');
  assert.deepEqual(readMetricsPort(layout), { address: '::1', port: 9664 });
  writeFileSync(metricsPortFile(layout), '{"format":1,"address":"","port":9664}');
  assert.throws(() => readMetricsPort(layout), /is damaged/);
});
