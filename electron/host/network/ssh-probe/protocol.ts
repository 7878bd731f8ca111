/**
 * The input and the output of node-scripts/network-probe.pl and network-probe.py. Pure.
 *
 * The probe binds neither the Corosync port nor the test port. It listens on a raw socket, which gets a copy of each datagram that has
 * passed the INPUT chain (raw(7)). It sends from ephemeral ports and answers nothing, so conntrack takes no packet for a reply, and
 * each direction is tested by itself.
 *
 * It reads its job up to an empty line and prints `ready`. It sends after `g`, until its rounds are over or it reads `s`, and prints
 * `done`. It exits at the end of its input, which also comes when the app dies, and at the latest by alarm(2).
 */
import { plainAddress } from '../../../../agent/core/conf/index.ts';
import { lastsMs, type ProbePlan } from '../../../../agent/core/probe/plan.ts';
import { quote } from '../../../../agent/core/shell-word.ts';
import { NETWORK_PROBE_PERL, NETWORK_PROBE_PYTHON } from '../../node-scripts/scripts.ts';

export type Course = Pick<ProbePlan, 'packets' | 'intervalMs' | 'soakS'>;

/** `count` datagrams, one in every `step` rounds from the round `first`. */
export interface Flow {
  /** Unique in the test. */
  readonly id: number;
  readonly source: string;
  readonly target: string;
  readonly port: number;
  /** The size of the UDP payload. */
  readonly bytes: number;
  readonly first: number;
  readonly step: number;
  readonly count: number;
}

/** Microseconds since 1970, by the clocks of the sender and of the receiver; 0 when a host could not read its clock. */
export interface Arrival {
  readonly sentUs: number;
  readonly receivedUs: number;
}

const INTERPRETERS = {
  perl: `perl -e ${quote(NETWORK_PROBE_PERL)}`,
  python3: `python3 -I -S -B -c ${quote(NETWORK_PROBE_PYTHON)}`,
  'platform-python': `/usr/libexec/platform-python -I -S -B -c ${quote(NETWORK_PROBE_PYTHON)}`,
};

export type Interpreter = keyof typeof INTERPRETERS;

export const isInterpreter = (name: string): name is Interpreter => Object.hasOwn(INTERPRETERS, name);

/** A round takes longer than its interval on a busy host, and the hosts wait for the slowest. */
export const getTimeLimitS = (course: Course): number => Math.ceil(lastsMs(course) / 1000) * 2 + 45;

/** `token`: hexadecimal digits that tell this test's packets from those of another. */
export function formatCommand(interpreter: Interpreter, token: string, testPort: number, course: Course): string {
  const numbers = [testPort, course.packets, course.intervalMs, course.soakS, getTimeLimitS(course)];
  return `LC_ALL=C exec ${INTERPRETERS[interpreter]} ${token} ${numbers.join(' ')}`;
}

export const formatJob = (addresses: readonly string[], flows: readonly Flow[]): string =>
  [
    ...[...new Set(addresses)].map((address) => `listen ${address}`),
    ...flows.map(
      ({ source, target, port, id, bytes, first, step, count }) =>
        `send ${source} ${target} ${port} ${id} ${bytes} ${first} ${step} ${count}`,
    ),
    '\n',
  ].join('\n');

const formatEmptyKey = (source: string, target: string, port: number | string): string =>
  `${plainAddress(source)} ${plainAddress(target)} ${port}`;

/** Everything that one host's probe has printed so far. */
export class ProbeOutput {
  phase: 'starting' | 'ready' | 'done' | 'end' = 'starting';
  round = 0;
  hasClock = true;
  /** Packets for which the host's own socket had no room. */
  dropped = 0;
  /** The error for each local address on which no socket could be opened. */
  readonly failures = new Map<string, string>();
  /** By flow. `denied`: the host's own firewall did not let these out. Packets above the interface's MTU do not count. */
  readonly sent = new Map<number, { readonly count: number; readonly denied: number }>();
  /** By flow and packet number. */
  readonly received = new Map<number, Map<number, Arrival>>();
  readonly #late = new Set<string>();
  readonly #empty = new Set<string>();

  addLine(line: string): void {
    const [kind, ...words] = line.split(' ');
    const [first = 0, second = 0, third = 0, fourth = 0] = words.map(Number);
    const [address = '', target = '', port = ''] = words;
    if (kind === 'ready' || kind === 'done' || kind === 'end') this.phase = kind;
    if (kind === 'no-clock') this.hasClock = false;
    if (kind === 'failed') this.failures.set(address, words.slice(1).join(' '));
    if (kind === 'empty') this.#empty.add(formatEmptyKey(address, target, port));
    if (!words.every((word) => /^\d+$/.test(word))) return;
    if (kind === 'end') this.dropped = first;
    if (kind === 'round') this.round = first;
    if (kind === 'late') this.#late.add(`${first} ${second}`);
    if (kind === 'sent') this.sent.set(first, { count: second, denied: third });
    if (kind !== 'received') return;
    const arrivals = this.received.get(first) ?? new Map<number, Arrival>();
    if (!arrivals.has(second)) this.received.set(first, arrivals.set(second, { sentUs: third, receivedUs: fourth }));
  }

  /** The probe was interrupted between reading the clock and sending this packet. */
  wasLate({ id }: Flow, packet: number): boolean {
    return this.#late.has(`${id} ${packet}`);
  }

  hasReceivedEmpty({ source, target, port }: Flow): boolean {
    return this.#empty.has(formatEmptyKey(source, target, port));
  }
}
