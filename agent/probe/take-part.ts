/** Takes part in a network test with real sockets and clocks. */
import { readFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { getPriority, networkInterfaces } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { multicastGroup } from '../core/conf/index.ts';
import type { LinkStatus } from '../core/engine/engine.ts';
import { sockaddr } from '../engine/bundled/udp/socket-calls.ts';
import { messageOf } from '../core/result.ts';
import { localNetwork } from '../node/network.ts';
import { trySetPriority } from '../os/priority.ts';
import { Measurement, type MeasurementOptions, type ProbeTime, type Outgoing } from './measurement.ts';
import { DOOR_PORT } from '../node/peers/join-calls.ts';
import { pathsFrom, TEST_PORT, triesEnginePort, type ProbeAddress, type ProbeHost } from '../core/probe/plan.ts';
import type { HostReport } from '../core/probe/report.ts';
import { storageTraffic } from '../core/probe/storage-traffic.ts';
import { openClock, openTestSocket, watchEnginePort, type TestSocket, type TestSocketPlan } from './test-socket.ts';

export interface TakingPart extends Omit<MeasurementOptions, 'facts'> {
  /** The links of this host's running engine; empty without one. */
  readonly engineLinks: () => readonly LinkStatus[];
  /** Ends the test early. Its measurements until then are returned. */
  readonly signal: AbortSignal;
  /** Called twice a second with the newest reports of all hosts. */
  readonly onReports?: (reports: readonly HostReport[]) => void;
}

const TELL_EVERY_MS = 500;
/** How long to wait for the end of another test. */
const BUSY_MS = 1_500;
/**
 * Other work on the host must not delay packets between their time stamp and the network. The engine has -15 (its unit), and
 * goes first.
 */
const PRIORITY = -10;
/** How often the others are told of the end, because packets may get lost. */
const FAREWELLS = 5;

/** Resolves to the reports of all hosts that were heard of. Rejects with a sentence when this host cannot take part. */
export async function takePart(request: TakingPart): Promise<readonly HostReport[]> {
  const { self, signal, engineLinks, onReports } = request;
  const plan = { ...request.plan, hosts: await withNumbers(request.plan.hosts) };
  const own = plan.hosts.find(({ id }) => id === self)?.addresses ?? [];
  const links = own.map(linkFacts);
  const sockets = new Sockets(plan.id);
  const lostBefore = lostInBacklog();
  const facts: MeasurementOptions['facts'] = () => {
    const seen = engineLinks();
    return {
      links,
      lostHere: sockets.lost + Math.max(0, lostInBacklog() - lostBefore),
      areAcksBlocked: (host) => seen.find((one) => Number(one.peer) === host)?.areAcksBlocked,
      engineHears: (host, link) => {
        const state = seen.find((one) => Number(one.peer) === host && one.link === link)?.state ?? 'untested';
        return state === 'untested' ? null : state === 'up';
      },
    };
  };
  const clock = await openClock();
  const moment = (): ProbeTime => ({ ms: performance.now(), wallMs: clock() });
  const priority = getPriority();
  try {
    for (const address of own) await sockets.open(address, plan.multicast);
    const measurement = new Measurement({ ...request, plan, facts }, moment());
    for (const { to, link } of pathsFrom(plan, self)) {
      const [here, there] = [own, to.addresses].map((addresses) => addresses.find((one) => one.link === link));
      if (here === undefined || there === undefined || here.enginePort === null) continue;
      if (!triesEnginePort(plan, there, here)) continue;
      if (await sockets.watch(link, here.address, here.enginePort, { id: to.id, address: there.address }))
        measurement.watchesEnginePort(to.id, link);
    }
    trySetPriority(PRIORITY);
    let toldAt = 0;
    for (;;) {
      const now = moment();
      // First takes what has come. After a pause of this process, the others would seem to be silent otherwise.
      sockets.receive(measurement);
      if (measurement.hasEnded(now)) break;
      if (signal.aborted) measurement.end();
      for (const outgoing of measurement.due(moment)) {
        if (sockets.send(outgoing) && outgoing.size !== null) measurement.hasLeft(outgoing);
      }
      if (now.ms - toldAt >= TELL_EVERY_MS) {
        toldAt = now.ms;
        onReports?.(measurement.reports);
      }
      await sleep(measurement.restMs(now));
    }
    if (plan.leader === self) {
      // So that the others end now, and are free for the next test.
      measurement.end();
      for (let time = 0; time < FAREWELLS; time += 1)
        for (const outgoing of measurement.due(moment)) sockets.send(outgoing);
    }
    return measurement.reports;
  } finally {
    trySetPriority(priority);
    sockets.close();
  }
}

/** Names of addresses are resolved on each host, as the engine does. */
const withNumbers = (hosts: readonly ProbeHost[]): Promise<ProbeHost[]> =>
  Promise.all(
    hosts.map(async (host) => ({
      ...host,
      addresses: await Promise.all(
        host.addresses.map(async (one) => {
          const [address] = await localNetwork(false).resolve(one.address);
          if (address === undefined) throw new Error(`the name ${one.address} of ${host.name} cannot be resolved`);
          return { ...one, address };
        }),
      ),
    })),
  );

interface LinkSockets {
  readonly unicast: TestSocket;
  readonly multicast: { readonly out: TestSocket; readonly to: Uint8Array } | null;
}

class Sockets {
  readonly #test: string;
  readonly #links = new Map<number, LinkSockets>();
  readonly #listening: {
    readonly link: number;
    readonly socket: Omit<TestSocket, 'send'>;
    /** At the engine's port: the host whose packets it sees. */
    readonly watched: number | null;
  }[] = [];
  readonly #open: Pick<TestSocket, 'close'>[] = [];
  readonly #destinations = new Map<string, Uint8Array>();

  constructor(test: string) {
    this.#test = test;
  }

  async open({ link, address, port }: ProbeAddress, hasMulticast: boolean): Promise<void> {
    const open = async (plan: TestSocketPlan): Promise<TestSocket> => {
      const socket = await openTestSocket(plan);
      this.#open.push(socket);
      return socket;
    };
    const unicast = await this.#patiently(port, () => open({ ip: address, port }));
    this.#listening.push({ link, socket: unicast, watched: null });
    let multicast: LinkSockets['multicast'] = null;
    if (hasMulticast) {
      // A group of its own for each test and link, so that no switch knows it from before.
      const group = multicastGroup(this.#test, link, isIP(address) === 6 ? 6 : 4);
      const member = await open({ ip: group, port: TEST_PORT, memberOn: address });
      this.#listening.push({ link, socket: member, watched: null });
      const out = await open({ ip: address, port: 0, sendsMulticast: true });
      multicast = { out, to: sockaddr(group, TEST_PORT) };
    }
    this.#links.set(link, { unicast, multicast });
  }

  /** A test that was there before needs a moment to end. */
  async #patiently(port: number, open: () => Promise<TestSocket>): Promise<TestSocket> {
    for (const end = performance.now() + BUSY_MS; ; await sleep(50)) {
      try {
        return await open();
      } catch (error) {
        if (port !== TEST_PORT) throw error;
        if (performance.now() > end)
          throw new Error(`${messageOf(error)}. Another network test seems to be running here`, { cause: error });
      }
    }
  }

  /** Looks at packets from this address to the port of the running engine. False when that is not possible. */
  async watch(link: number, address: string, port: number, from: { id: number; address: string }): Promise<boolean> {
    const socket = await watchEnginePort(address, port, from.address);
    if (socket === null) return false;
    this.#open.push(socket);
    this.#listening.push({ link, socket, watched: from.id });
    return true;
  }

  /** Packets for which this host had no room, on their way in or out. */
  get lost(): number {
    return this.#listening.reduce((sum, { socket }) => sum + socket.lost(), 0);
  }

  receive(measurement: Measurement): void {
    for (const { link, socket, watched } of this.#listening) {
      socket.receive((bytes, wallMs) => {
        if (watched !== null) measurement.takeAtEnginePort(watched, link, bytes);
        else measurement.take(link, bytes, { ms: performance.now(), wallMs });
      });
    }
  }

  /** False when the kernel knows that the packet does not fit. */
  send({ link, to, port, bytes, size }: Outgoing): boolean {
    const open = this.#links.get(link);
    if (open === undefined) return false;
    if (to === null) return open.multicast?.out.send(bytes, open.multicast.to) ?? false;
    const key = `${to.id} ${link} ${port}`;
    let there = this.#destinations.get(key);
    if (there === undefined) {
      const address = to.addresses.find((one) => one.link === link);
      if (address === undefined) return false;
      const numbers = { test: address.port, engine: address.enginePort ?? address.port, door: DOOR_PORT };
      there = sockaddr(address.address, numbers[port]);
      this.#destinations.set(key, there);
    }
    return open.unicast.send(bytes, there, size !== null);
  }

  close(): void {
    for (const socket of this.#open) socket.close();
  }
}

/** Packets of any network that the kernel has dropped because no processor had time for them (/proc/net/softnet_stat). */
function lostInBacklog(): number {
  try {
    const lines = readFileSync('/proc/net/softnet_stat', 'latin1').trim().split('\n');
    // One line for each processor, in hexadecimal; the second number is `dropped`.
    return lines.reduce((sum, line) => sum + (Number.parseInt(line.split(/\s+/)[1] ?? '', 16) || 0), 0);
  } catch {
    return 0;
  }
}

/** The network of an address, and the storage traffic on its interface. */
function linkFacts({ link, address }: ProbeAddress): HostReport['links'][number] {
  const entries = Object.values(networkInterfaces()).find((all) => all?.some((one) => one.address === address)) ?? [];
  const prefix = Number(entries.find((one) => one.address === address)?.cidr?.split('/')[1]);
  const read = (file: string): string => {
    try {
      return readFileSync(file, 'latin1');
    } catch {
      return '';
    }
  };
  const connections = `${read('/proc/net/tcp')}${read('/proc/net/tcp6')}`;
  return {
    link,
    prefix: Number.isNaN(prefix) ? null : prefix,
    storage: storageTraffic(connections, new Set(entries.map((one) => one.address))).slice(0, 20),
  };
}
