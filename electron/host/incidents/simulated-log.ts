/** The log of a host of the demo. It has no shell for the scripts and no journal, so its agent is asked for its event log. */
import { gzipSync } from 'node:zlib';
import { END_MARK, EVENTS_MARK } from '../../../agent/incidents/nodes/log-scripts.ts';
import type { RemoteHost } from '../fleet/remote-host.ts';

const MAX_EVENTS = 5_000;

/** Returns what the script for that part would print. */
export async function simulatedLog({ client }: RemoteHost, part: 'journal' | 'files'): Promise<Uint8Array> {
  if (client === null) throw new Error('it is not connected');
  const events = part === 'files' ? await client.events(MAX_EVENTS) : [];
  const lines = events.length === 0 ? [] : [EVENTS_MARK, ...events.map((event) => JSON.stringify(event))];
  return gzipSync([...lines, END_MARK, ''].join('\n'));
}
