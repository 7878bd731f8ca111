/**
 * `node etcd-work.ts WORK`: carries out WORK (JSON) on the etcd member of this node through its HTTP gateway, and prints the
 * rates (JSON). The kinds of work are those of fs-work.ts: an overwrite is a put, an exclusive create is a transaction that
 * fails when the key exists, and a lock is such a transaction followed by a deletion.
 */
import { Agent, request } from 'node:http';
import { networkInterfaces } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { ratesOf } from './rates.ts';

export interface EtcdWork {
  readonly kind: 'overwrite' | 'create' | 'lock';
  readonly writers: number;
  readonly size: number;
  /** Milliseconds. */
  readonly forMs: number;
  readonly warmMs: number;
}

const work = JSON.parse(process.argv[2] ?? '') as EtcdWork; // written by etcd.ts
const host = networkInterfaces()['eth0']?.find(({ family }) => family === 'IPv4')?.address ?? '';
const agent = new Agent({ keepAlive: true, maxSockets: 256 });
const base64 = (text: string): string => Buffer.from(text).toString('base64');
const value = base64('x'.repeat(work.size));

function call(path: string, body: unknown): Promise<{ readonly succeeded?: boolean }> {
  const text = JSON.stringify(body);
  return new Promise((resolve, reject) => {
    const asked = request(
      { host, port: 2379, path: `/v3/kv/${path}`, method: 'POST', agent, headers: { 'content-length': text.length } },
      (response) => {
        let answer = '';
        response.setEncoding('utf8').on('data', (part: string) => (answer += part));
        response.once('end', () => {
          if (response.statusCode === 200) resolve(JSON.parse(answer) as { succeeded?: boolean });
          else reject(new Error(`${path}: ${response.statusCode} ${answer}`));
        });
      },
    );
    asked.once('error', reject);
    asked.end(text);
  });
}

async function createOnce(key: string): Promise<void> {
  const { succeeded } = await call('txn', {
    compare: [{ key, target: 'CREATE', result: 'EQUAL', create_revision: '0' }],
    success: [{ request_put: { key, value } }],
  });
  if (succeeded !== true) throw new Error('a new key existed');
}

let serial = 0;
async function act(writer: number): Promise<void> {
  if (work.kind === 'overwrite') await call('put', { key: base64(`w${writer}`), value });
  else if (work.kind === 'create') await createOnce(base64(`${process.pid}.${(serial += 1)}`));
  else {
    const key = base64(`lock${writer}`);
    await createOnce(key);
    await call('deleterange', { key });
  }
}

/** The members need a moment to elect a leader. */
async function ready(): Promise<void> {
  for (const end = performance.now() + 20_000; ;) {
    try {
      return void (await call('put', { key: base64('ready'), value }));
    } catch (error) {
      if (performance.now() > end) throw error;
      await sleep(200);
    }
  }
}

await ready();
const warm = performance.now() + work.warmMs;
const took: number[] = [];
await Promise.all(
  Array.from({ length: work.writers }, async (_, writer) => {
    for (let begun = performance.now(); begun < warm + work.forMs; begun = performance.now()) {
      await act(writer);
      if (begun >= warm) took.push(performance.now() - begun);
    }
  }),
);
process.stdout.write(`${JSON.stringify(ratesOf(took, work.forMs))}\n`);
process.exit(0);
