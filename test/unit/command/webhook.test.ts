/** The webhook and the command of `ringmaster watch`, against servers on loopback that enforce the rules of each service. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type IncomingHttpHeaders } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { test, type TestContext } from 'node:test';
import { buildReport } from '../../../electron/command/report.ts';
import { openCommand } from '../../../electron/command/watch/exec.ts';
import type { Notification, Receiver } from '../../../electron/command/watch/receiver.ts';
import { openWebhook, openWebhookFile } from '../../../electron/command/watch/webhook.ts';
import { User } from '../../run-ringmaster.ts';

interface Posted {
  readonly url: string;
  readonly headers: IncomingHttpHeaders;
  readonly body: Readonly<Record<string, unknown>>;
}
type Answer = number | readonly [number, Record<string, string>] | 'hang';

function createNotification(summary: string): Notification {
  const report = buildReport({ targets: ['pve1'], cluster: null, gaps: [summary], isComplete: false });
  return {
    ...report,
    id: 'f81d4fae',
    time: '2027-01-05T00:00:00Z',
    event: 'lost',
    previous: 'ok',
    text: `UNKNOWN - ${summary}`,
  };
}
const SHORT = createNotification('<!channel> & @everyone');
const LONG = createNotification('🔥'.repeat(100_000));

async function listen(
  t: TestContext,
  answer: (posted: Posted) => Answer,
): Promise<{ origin: string; posts: Posted[] }> {
  const posts: Posted[] = [];
  const server = createServer((request, response) => {
    void json(request).then((body) => {
      const posted = { url: request.url ?? '', headers: request.headers, body: body as Posted['body'] };
      posts.push(posted);
      const given = answer(posted);
      if (given === 'hang') return;
      (typeof given === 'number' ? response.writeHead(given) : response.writeHead(...given)).end();
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close());
  return { origin: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, posts };
}

/** Resolves to what the first attempt has printed. */
async function deliver(t: TestContext, receiver: Receiver, notification: Notification): Promise<string> {
  const write = t.mock.method(process.stderr, 'write', () => true);
  receiver.add(notification);
  await receiver.deliverDue().finally(() => write.mock.restore());
  return write.mock.calls.map(({ arguments: [text] }) => String(text)).join('');
}

const isText = (value: unknown, most: number): boolean =>
  typeof value === 'string' && value !== '' && value.length <= most && value.isWellFormed();

/** The path of each service, and its answer by its documentation. Gotify 2 binds `id` to a number (model/message.go). */
const SERVICES: Readonly<Record<string, readonly [string, (posted: Posted) => number]>> = {
  Slack: [
    '/services/T0/B0/secret',
    ({ body: { text } }) => (isText(text, 40_000) && !/[<>]/.test(String(text)) ? 200 : 400),
  ],
  Discord: [
    '/api/webhooks/1/secret',
    ({ body }) =>
      isText(body['content'], 2000) && JSON.stringify(body['allowed_mentions']) === '{"parse":[]}' ? 204 : 400,
  ],
  Gotify: [
    '/gotify/message?token=secret',
    ({ body: { id = 0, message, priority } }) =>
      isText(message, Infinity) && [id, priority].every(Number.isInteger) ? 200 : 400,
  ],
  ntfy: [
    '/alerts',
    ({ body, headers }) => {
      if (Buffer.byteLength(JSON.stringify(body)) > 32 * 1024) return 413;
      const shown =
        headers['x-template'] === 'yes' && body[/^\{\{\.(\w+)\}\}$/.exec(String(headers['x-message']))?.[1] ?? ''];
      return typeof shown === 'string' && Buffer.byteLength(shown) <= 4096 ? 200 : 400;
    },
  ],
};

for (const [name, [path, answer]] of Object.entries(SERVICES))
  test(`${name} takes a notification of any length`, async (t) => {
    const user = new User();
    t.after(() => user.remove());
    const { origin, posts } = await listen(t, answer);
    const receiver = openWebhookFile(user.write('url', `${origin}${path}\n`));
    for (const notification of [SHORT, LONG]) assert.equal(await deliver(t, receiver, notification), '');
    assert.equal(posts.map(answer).filter((status) => status < 300).length, 2);
  });

test('any other receiver gets every field unchanged', async (t) => {
  const { origin, posts } = await listen(t, () => 200);
  for (const path of ['/hook', '/message']) await deliver(t, openWebhook(`${origin}${path}`), LONG);
  assert.equal(posts.length, 2);
  for (const { body } of posts) assert.partialDeepStrictEqual(body, LONG);
});

test('a redirect is followed only on the same host, and not in a circle', async (t) => {
  const elsewhere = await listen(t, () => 200);
  const locations: Record<string, string> = {
    '/old': '/new',
    '/circle': '/circle',
    '/away': elsewhere.origin.replace('127.0.0.1', 'localhost'),
  };
  const { origin, posts } = await listen(t, ({ url }) =>
    url in locations ? [307, { Location: locations[url] ?? '' }] : 200,
  );
  assert.equal(await deliver(t, openWebhook(`${origin}/old`), SHORT), '');
  assert.deepEqual(
    posts.map(({ body, url }) => [url, body['id']]),
    [
      ['/old', SHORT.id],
      ['/new', SHORT.id],
    ],
  );
  for (const path of ['/circle', '/away'])
    assert.match(await deliver(t, openWebhook(`${origin}${path}`), SHORT), /HTTP status 307/);
  assert.deepEqual(elsewhere.posts, []);
});

test('Retry-After is read as seconds or as a date', async (t) => {
  const values = [
    ['120', /in 1(19|20) s/],
    [new Date(Date.now() + 600_000).toUTCString(), /in (5\d\d|600) s/],
    ['soon', /in [12] s/],
  ] as const;
  for (const [value, expected] of values) {
    const { origin } = await listen(t, () => [429, { 'Retry-After': value }]);
    assert.match(await deliver(t, openWebhook(origin), SHORT), expected);
  }
});

test('a receiver that hangs is given up on, and holds up neither another one nor the next notification', async (t) => {
  const limit = new AbortController();
  const timeout = t.mock.method(AbortSignal, 'timeout');
  timeout.mock.mockImplementationOnce(() => limit.signal);
  const { promise: hasArrived, resolve } = Promise.withResolvers<void>();
  const { origin, posts } = await listen(t, () => (posts.length === 1 ? (resolve(), 'hang') : 200));
  const hanging = openWebhook(`${origin}/hanging`);
  const attempt = deliver(t, hanging, SHORT);
  await hasArrived;
  const other = openWebhook(`${origin}/other`);
  other.add(SHORT);
  await Promise.all([other.deliverDue(), hanging.deliverDue()]);
  limit.abort();
  assert.match(await attempt, /has not answered within 30 s\. The next attempt/);
  assert.equal(await deliver(t, hanging, { ...SHORT, id: 'next' }), '');
  await hanging.deliverDue();
  assert.deepEqual(
    posts.map(({ body, url }) => `${url} ${String(body['id'])}`),
    [`/hanging ${SHORT.id}`, `/other ${SHORT.id}`, `/hanging ${SHORT.id}`, '/hanging next'],
  );
});

test('a command starts whatever the length of the text, and its failure says why', async (t) => {
  assert.equal(await deliver(t, openCommand('[ -n "$RINGMASTER_TEXT" ]'), LONG), '');
  assert.match(await deliver(t, openCommand('echo no mail >&2; exit 7'), SHORT), /has failed: sh: no mail\./);
});
