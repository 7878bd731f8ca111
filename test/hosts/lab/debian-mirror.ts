/**
 * A Debian mirror for hosts that reach the lab's network only. It fetches each file with this machine's apt, so that the
 * mirrors, proxies and certificates configured here serve the hosts too.
 */
import { createReadStream } from 'node:fs';
import { mkdtemp, readFile, rm, stat } from 'node:fs/promises';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { must, run } from '../../../electron/lab/run.ts';

/** The port of the mirror. Hosts have its address in /etc/hosts, under the name `mirror`. */
export const MIRROR_PORT = 3142;

/** The repository from which this machine's apt takes its own release. It has the other releases too, and ends with a slash. */
export async function ownRepository(): Promise<string> {
  const codename = /^VERSION_CODENAME="?(\w+)/m.exec(await readFile('/etc/os-release', 'utf8'))?.[1] ?? '';
  const listed = await must('apt-get', [
    'indextargets',
    '--format',
    '$(RELEASE) $(REPO_URI)',
    'Created-By: Packages',
    'Component: main',
  ]);
  const line = listed.split('\n').find((one) => one.startsWith(`${codename} `));
  if (codename === '' || line === undefined)
    throw new Error(`apt on this machine has no repository for the release "${codename}": see "apt-get indextargets".`);
  return line.slice(codename.length + 1);
}

export interface DebianMirror {
  readonly port: number;
  close(): void;
}

/** Serves in this process: while a test blocks it (spawnSync), apt on the hosts waits. */
export async function serveMirror(address: string, port: number): Promise<DebianMirror> {
  const repository = await ownRepository();
  const server = createServer((request, response) => {
    serve(repository, request, response).catch(() => response.destroy());
  });
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen(port, address, resolve);
  });
  // Lets the process end without close().
  server.unref();
  return {
    port: (server.address() as AddressInfo).port,
    close: () => {
      server.close();
      server.closeAllConnections();
    },
  };
}

async function serve(repository: string, request: IncomingMessage, response: ServerResponse): Promise<void> {
  const path = /^\/((?:dists|pool)\/[^?]*)$/.exec(request.url ?? '')?.[1];
  if (path === undefined || path.includes('..')) return void response.writeHead(404).end();
  const folder = await mkdtemp(join(tmpdir(), 'ringmaster-mirror-'));
  try {
    const file = join(folder, 'file');
    const { code, stdout, stderr } = await run('env', [
      // A host asks for many files at once. A name server may then drop a query, which costs 5 s by default.
      'RES_OPTIONS=timeout:1 attempts:5',
      '/usr/lib/apt/apt-helper',
      '-o',
      'APT::Sandbox::User=root',
      '-o',
      'Acquire::Retries=2',
      'download-file',
      `${repository}${path}`,
      file,
    ]);
    if (code !== 0) return void response.writeHead(404).end(`${stdout}${stderr}`);
    response.writeHead(200, { 'content-length': (await stat(file)).size });
    if (request.method === 'HEAD') return void response.end();
    await pipeline(createReadStream(file), response);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}
