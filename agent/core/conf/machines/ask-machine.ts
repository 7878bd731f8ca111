/** Asks a machine for its addresses of names, its UDP sockets and the origin of its own addresses, with tools that need no agent. */
import { readScript } from '../../../os/read-script.ts';
import { withValues } from '../../shell-word.ts';
import type { Machine, TakenPort } from './machine.ts';

const SOCKETS = readScript('sockets.sh', import.meta.url);

const ORIGINS = readScript('origins.sh', import.meta.url);

/** A resolver that does not answer takes seconds for each name, so all are asked at once, and only so many. */
const MAX_NAMES = 128;
const RESOLVE_S = 4;
export const isHostName = (name: string): boolean => /^\w[\w.-]{0,252}$/.test(name);

const RESOLVE_SCRIPT = readScript('resolve.sh', import.meta.url);

/** POSIX shell that changes nothing. getent(1) ends with 2 for a name that does not exist; any other failure tells nothing. */
export const machineScript = (names: readonly string[]): string =>
  withValues(
    `${RESOLVE_SCRIPT}\n${SOCKETS}\n${ORIGINS}\nwait`,
    { resolve_s: RESOLVE_S },
    names.filter(isHostName).slice(0, MAX_NAMES),
  );

export function readMachine(output: string): Pick<Machine, 'resolved' | 'ports' | 'onlyInDns' | 'transient'> {
  const lines = output.split('\n');
  const resolved = lines.flatMap((line) => {
    const [kind, name, ...addresses] = line.trim().split(' ');
    return kind === 'name' && name !== undefined ? [{ name, addresses: [...new Set(addresses)] }] : [];
  });
  const after = (kind: string): string[][] =>
    lines.flatMap((line) => (line.startsWith(`${kind} `) ? [line.trim().split(' ').slice(1)] : []));
  const origins = after('origin').map(([address = '', origin]) => ({ address, origin }));
  // When no address has a known origin, something else configures this machine.
  const isUnderstood = origins.some(({ origin }) => origin !== 'none');
  const transient = origins.flatMap(({ address, origin }) =>
    origin === 'file' || !isUnderstood ? [] : [{ address, isLeased: origin === 'lease' }],
  );
  const onlyInDns = after('dns').flat();
  return {
    resolved,
    ports: lines.flatMap(readSocket),
    ...(onlyInDns.length > 0 && { onlyInDns }),
    ...(transient.length > 0 && { transient }),
  };
}

/** A line of ss(8): state, two queues, the local address, the peer, and the programs. */
function readSocket(line: string): TakenPort[] {
  const [, local, port] = /^udp \S+\s+\d+\s+\d+\s+(\S+):(\d+)\s/.exec(line) ?? [];
  if (local === undefined) return [];
  const address = local.replace(/%.*$/, '').replace(/^\[(::ffff:(?=\d+\.))?|\]$/g, '');
  return [{ address, port: Number(port), program: /users:\(\("([^"]+)"/.exec(line)?.[1] ?? null }];
}
