/** A network test between hosts in memory, in virtual time and with the faults that a test asks for. */
import { createSecretKey } from 'node:crypto';
import { printedProblem } from '../../../agent/cli/health/printed-findings.ts';
import type { ProbeResult } from '../../../agent/core/health/network/facts.ts';
import { Measurement, type Outgoing } from '../../../agent/probe/measurement.ts';
import { resultOf } from '../../../agent/core/probe/result.ts';
import { comingPacket } from '../../../agent/probe/packet.ts';
import type { ProbePlan } from '../../../agent/core/probe/plan.ts';
import type { HostReport } from '../../../agent/core/probe/report.ts';
import { networkFindings, type NetworkFinding } from '../../../agent/core/health/network/rules.ts';

export type Problem = ReturnType<typeof printedProblem>;

const key = createSecretKey(Buffer.alloc(32));

/** The faults that a packet meets on its way. */
export interface Way {
  readonly delayMs: number;
  readonly loses: (packet: Outgoing, atMs: number) => boolean;
}

export interface VirtualNetwork {
  readonly hosts?: number;
  readonly plan?: Partial<ProbePlan>;
  readonly way?: (from: number, to: number) => Partial<Way>;
  /** Milliseconds by which the clock of a host is ahead. */
  readonly clock?: (host: number) => number;
  /** When a host starts; null for one that is off. */
  readonly startsMs?: (host: number) => number | null;
  /** Tells whether a host has not started yet, and answers that it is coming. */
  readonly isComing?: (host: number) => boolean;
  readonly facts?: (host: number) => HostReport['links'];
  /** Tells whether the process of a host stands still at this time. Its kernel goes on receiving packets. */
  readonly isHeldUp?: (host: number, ms: number) => boolean;
}

export const planOf = (hosts: number, changes: Partial<ProbePlan> = {}): ProbePlan => ({
  id: '0123456789abcdef',
  hosts: Array.from({ length: hosts }, (_, index) => ({
    id: index + 1,
    name: `pve${index + 1}`,
    addresses: [{ link: 0, address: `10.0.0.${index + 1}`, port: 5405, enginePort: null }],
  })),
  packets: 500,
  intervalMs: 2,
  soakS: 0,
  multicast: false,
  centre: null,
  gatherMs: 1000,
  leader: null,
  ...changes,
});

const hasEngine = ({ hosts }: ProbePlan, host: number): boolean =>
  hosts.some(({ id, addresses }) => id === host && addresses.some(({ enginePort }) => enginePort !== null));

/** The result as each host's own report gives it; with a led test, as the first host alone knows it. */
export function runTest(network: VirtualNetwork): {
  readonly plan: ProbePlan;
  readonly result: ProbeResult;
  readonly findings: readonly NetworkFinding[];
  /** The findings as `pvecm probe --json` prints them. */
  readonly problems: readonly Problem[];
  readonly tookMs: number;
} {
  const { way = () => ({}), clock = () => 0, startsMs = () => 0, facts = () => [], isHeldUp = () => false } = network;
  const plan = planOf(network.hosts ?? 3, network.plan);
  const running = new Map<number, Measurement>();
  const ended = new Map<number, readonly HostReport[]>();
  const underWay: { at: number; to: number; take: (host: Measurement, now: number) => void }[] = [];
  const moment = (host: number, ms: number) => ({ ms: ms + host * 1e6, wallMs: 1e12 + ms + clock(host) });
  let now = 0;
  for (; ended.size < plan.hosts.filter(({ id }) => startsMs(id) !== null).length && now < 1e6; now += 0.5) {
    for (const { id } of plan.hosts) {
      if (startsMs(id) === now) {
        const options = {
          plan,
          self: id,
          key,
          facts: () => ({ links: facts(id), engineHears: () => null, lostHere: 0 }),
        };
        const host = new Measurement(options, moment(id, now));
        running.set(id, host);
        if (hasEngine(plan, id))
          for (const other of plan.hosts) if (!hasEngine(plan, other.id)) host.watchesEnginePort(other.id, 0);
      }
    }
    for (let index = 0; index < underWay.length; index += 1) {
      const one = underWay[index];
      if (one === undefined || one.at > now || isHeldUp(one.to, now)) continue;
      underWay.splice(index, 1);
      index -= 1;
      const host = running.get(one.to);
      if (host !== undefined) one.take(host, now);
    }
    for (const [id, host] of running) {
      if (isHeldUp(id, now)) continue;
      const at = moment(id, now);
      if (host.hasEnded(at)) {
        ended.set(id, host.reports);
        running.delete(id);
        if (plan.leader !== id) continue;
        host.end();
      }
      for (const packet of host.due(() => at)) {
        if (packet.size !== null && packet.size > 1500) continue;
        if (packet.size !== null) host.hasLeft(packet);
        const receivers = packet.to === null ? plan.hosts.filter((one) => one.id !== id) : [packet.to];
        for (const { id: to } of receivers) {
          const { delayMs = 0.25, loses = () => false }: Partial<Way> = way(id, to);
          const cameAt = now + delayMs;
          if (packet.port === 'door' && !running.has(to) && network.isComing?.(to) === true) {
            const bytes = comingPacket(key, plan.id, to, packet.link);
            underWay.push({ at: cameAt, to: id, take: (other, ms) => other.take(packet.link, bytes, moment(id, ms)) });
          }
          if (packet.port !== 'door' && !loses(packet, now))
            underWay.push({
              at: now + delayMs,
              to,
              take: (other, ms) =>
                packet.port === 'engine'
                  ? other.takeAtEnginePort(id, packet.link, packet.bytes)
                  : other.take(packet.link, packet.bytes, {
                      ms: moment(to, ms).ms,
                      wallMs: moment(to, cameAt).wallMs,
                    }),
            });
        }
      }
    }
  }
  const reports = plan.leader !== null ? (ended.get(1) ?? []) : [...ended].flatMap(([, all]) => all.slice(0, 1));
  const result = resultOf(plan, reports);
  const findings = networkFindings(plan, result);
  return { plan, result, findings, problems: findings.map(printedProblem), tookMs: now };
}
