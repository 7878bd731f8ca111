/** Reads what the nodes of a lab have done so far: processor time by program, packets by kind, and the events in their logs. */
import { readdirSync, readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { FrameReader, frameOf, type EngineEvent } from '../../agent/engine/bundled/client-protocol.ts';
import type { PacketCounts } from '../../agent/engine/bundled/traffic.ts';
import { nodeLayout } from '../../agent/os/layout.ts';
import { labPaths } from '../../electron/lab/state.ts';
import { rootOf } from '../node/membership.ts';

export type Counts = Readonly<Record<string, number>>;

/** Processor time of all threads of a process in microseconds. /proc/PID/stat counts in steps of 10 ms. */
export const processorUs = (pid: number): number =>
  readdirSync(`/proc/${pid}/task`).reduce(
    (sum, thread) => sum + Number(readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'latin1').split(' ')[0]) / 1000,
    0,
  );

/** How often the threads of a process have slept and were woken. */
export const wakeUpsOf = (pid: number): number =>
  readdirSync(`/proc/${pid}/task`).reduce((sum, thread) => {
    const status = readFileSync(`/proc/${pid}/task/${thread}/status`, 'latin1');
    return sum + Number(/^voluntary_ctxt_switches:\s*(\d+)/m.exec(status)?.[1]);
  }, 0);

/** The UDP packets that were sent in the network namespace of a process: the fourth number is OutDatagrams. */
export const datagramsOf = (pid: number): number =>
  Number(/^Udp:(?: \d+){3} (\d+)/m.exec(readFileSync(`/proc/${pid}/net/snmp`, 'latin1'))?.[1]);

/** The packets that the bundled engines of these nodes have received, by kind. */
export async function packetsOf(directory: string, nodes: readonly string[]): Promise<Counts> {
  const sums: Record<string, number> = {};
  for (const counts of await Promise.all(nodes.map((node) => askPackets(directory, node))))
    for (const [kind, count] of Object.entries(counts)) sums[kind] = (sums[kind] ?? 0) + count;
  return sums;
}

function askPackets(directory: string, node: string): Promise<PacketCounts> {
  const socket = connect(nodeLayout({ RINGMASTER_ROOT: rootOf(directory, node) ?? '' }).engineSocket);
  const reader = new FrameReader();
  socket.write(frameOf({ call: 'packets', id: 1 }));
  return new Promise<PacketCounts>((resolve, reject) => {
    socket.once('error', reject);
    socket.on('data', (chunk: Buffer) => {
      for (const event of reader.read(chunk) as Iterable<EngineEvent>)
        if (event.kind === 'packets') resolve(event.counts);
    });
  }).finally(() => socket.destroy());
}

export const growth = (before: Counts, after: Counts): Counts =>
  Object.fromEntries(Object.entries(after).map(([kind, count]) => [kind, count - (before[kind] ?? 0)]));

/** The messages in a node's event log, from this time on (milliseconds since 1970). */
export function eventsOf(directory: string, node: string, sinceMs = 0): string[] {
  return readFileSync(join(labPaths(directory).node(node), 'var/log/ringmaster/events.jsonl'), 'utf8')
    .split('\n')
    .slice(0, -1)
    .map((line) => JSON.parse(line) as { timeMs: number; message: string })
    .filter(({ timeMs }) => timeMs >= sinceMs)
    .map(({ message }) => message);
}
