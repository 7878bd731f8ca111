/**
 * The QDevice's own process, on a host outside of the clusters that it votes for. Each cluster has a key and a memory. The memory is
 * on the disk before an answer that follows from it is sent.
 */
import { existsSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { createServer, type Server, type TLSSocket } from 'node:tls';
import { readFileOrNull, replaceFile } from '../../os/durable-file.ts';
import { jsonLines } from '../../os/json-lines.ts';
import type { NodeLayout } from '../../os/layout.ts';
import { askQDevice, startQDevice, type QDeviceState } from '../../core/quorum/qdevice.ts';
import { messageOf } from '../../core/result.ts';
import { readMemory, readQuestion, TLS, type RingAnswer } from './wire.ts';

/** This is the port of corosync-qnetd(8): a section "device" without a port means this one for both engines. */
export const PORT = 5403;

type Log = (severity: 'info' | 'notice' | 'warning' | 'error', message: string) => void;

const folderOf = ({ home }: Pick<NodeLayout, 'home'>): string => join(home, 'witness');
const fileOf = (layout: NodeLayout, clusterName: string, kind: 'key' | 'json'): string =>
  join(folderOf(layout), `${clusterName}.${kind}`);
/** The name becomes part of a path. Clusters have no other names (conf/valid-names.ts). */
const isName = (clusterName: string): boolean => /^[A-Za-z0-9][A-Za-z0-9-]*$/.test(clusterName);

/** Names of the clusters that this host votes for. */
export function qdeviceClusters(layout: NodeLayout): string[] {
  const folder = folderOf(layout);
  if (!existsSync(folder)) return [];
  return readdirSync(folder).flatMap((name) => (name.endsWith('.key') ? [name.slice(0, -'.key'.length)] : []));
}

/** Begins to vote for a cluster. With a new key it knows nothing of earlier votes. Base64. */
export function acceptCluster(layout: NodeLayout, clusterName: string, key: string): void {
  if (!isName(clusterName)) throw new Error(`"${clusterName}" is not a valid cluster name`);
  rmSync(fileOf(layout, clusterName, 'json'), { force: true });
  replaceFile(fileOf(layout, clusterName, 'key'), key, 0o600);
}

export function forgetCluster(layout: NodeLayout, clusterName: string): boolean {
  if (!isName(clusterName) || !existsSync(fileOf(layout, clusterName, 'key'))) return false;
  for (const kind of ['key', 'json'] as const) rmSync(fileOf(layout, clusterName, kind), { force: true });
  return true;
}

/** Rejects when the port is taken. */
export async function serveQDevice(layout: NodeLayout, log: Log): Promise<Server> {
  const states = new Map<string, { readonly key: string; state: QDeviceState }>();
  const clusters = new WeakMap<TLSSocket, string>();

  /** Null for a cluster that has no QDevice here. A new key begins a new memory. */
  const stateOf = (clusterName: string): { readonly key: string; state: QDeviceState } | null => {
    const key = isName(clusterName) ? (readFileOrNull(fileOf(layout, clusterName, 'key'))?.toString() ?? null) : null;
    const known = states.get(clusterName);
    if (key === null) return null;
    if (known?.key === key) return known;
    const text = readFileOrNull(fileOf(layout, clusterName, 'json'))?.toString() ?? null;
    const begun = { key, state: startQDevice(text === null ? null : readMemory(text)) };
    states.set(clusterName, begun);
    return begun;
  };

  const answerTo = (clusterName: string, line: string): RingAnswer | null => {
    const known = stateOf(clusterName);
    if (known === null) return null;
    const question = readQuestion(line);
    const { memory } = known.state;
    const { answer, state } = askQDevice(known.state, question);
    const text = JSON.stringify(state.memory);
    if (text !== JSON.stringify(memory)) replaceFile(fileOf(layout, clusterName, 'json'), text, 0o600);
    known.state = state;
    const before = memory?.halves.length ?? 0;
    const half = state.memory?.halves.at(-1);
    if (half !== undefined && (state.memory?.halves.length ?? 0) > before)
      log('notice', `cluster ${clusterName}: voting for the partition with node ${half.members.join(', ')}`);
    return { ...answer, ring: question.ring };
  };

  const server = createServer(
    {
      ...TLS,
      pskCallback: (socket, identity) => {
        const known = stateOf(identity);
        if (known === null) return null;
        clusters.set(socket, identity);
        return Buffer.from(known.key, 'base64');
      },
    },
    (socket) => {
      const channel = jsonLines(socket, socket, () => socket.destroy());
      channel.on((line: string) => {
        try {
          const answer = answerTo(clusters.get(socket) ?? '', line);
          if (answer === null) socket.destroy();
          else channel.post(JSON.stringify(answer));
        } catch (error) {
          // Without its memory on the disk it must not vote.
          log('error', `a vote request could not be answered: ${messageOf(error)}`);
          socket.destroy();
        }
      });
    },
  );
  server.on('tlsClientError', () => undefined);
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen(PORT, resolve);
  });
  log(
    'notice',
    `the QDevice service is listening on TCP port ${PORT} for these clusters: ${qdeviceClusters(layout).join(', ')}`,
  );
  return server;
}
