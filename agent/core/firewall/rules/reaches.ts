/** Answers whether a new connection would reach a port of a node, from the rules of that node. */
import { addressBits } from '../../conf/address.ts';
import { err, ok, type Result } from '../../result.ts';
import { withoutFullStop } from '../../typography.ts';
import {
  ICMP,
  ICMPV6,
  isWithin,
  protocolName,
  readPorts,
  readProtocol,
  readRange,
  TCP,
  wouldPass,
  type Action,
  type AddressRange,
  type Match,
} from '../conf/index.ts';
import type { FirewallPlan } from './plan.ts';

export interface Reached {
  readonly action: Action;
  readonly sentence: string;
  /** The line that decides; null where none does. */
  readonly by: Pick<Match, 'file' | 'line'> | null;
}

interface NearNetwork {
  readonly iface: string;
  /** `10.0.0.0/24` */
  readonly network: string;
}

export interface Asked {
  readonly source: string;
  readonly node: string;
  /** The addresses of the node. */
  readonly targets: readonly string[];
  /** The networks in which the node has an address, with their interfaces. */
  readonly networks: readonly NearNetwork[];
  /** `8006`, `53/udp`, `ssh` or `ping`. */
  readonly port: string;
}

interface Destination {
  readonly protocol: number;
  readonly port: number | null;
  readonly icmpType: number | null;
}

export function readDestination(text: string, family: 4 | 6): Destination | null {
  if (text.toLowerCase() === 'ping')
    return { protocol: family === 4 ? ICMP : ICMPV6, port: null, icmpType: family === 4 ? 8 : 128 };
  const [name = '', given = 'tcp', more] = text.split('/');
  const protocol = readProtocol(given);
  const ports = readPorts(name);
  const [range] = ports ?? [];
  if (more !== undefined || protocol === null || range === undefined || ports?.length !== 1) return null;
  return range.first === range.last ? { protocol, port: range.first, icmpType: null } : null;
}

/** Fails with a sentence when the question cannot be read. */
export function reached(plan: FirewallPlan | 'off', asked: Asked): Result<Reached, string> {
  const { node, source } = asked;
  const from = addressBits(source);
  if (from === null) return err(`"${source}" is not a valid address.`);
  const destination = readDestination(asked.port, from.family);
  if (destination === null) return err(`"${asked.port}" is not a valid port. Use 8006, 53/udp, ssh or ping.`);
  const near = asked.networks.filter(({ network }) => isWithin(rangesOf(network), source));
  const target = targetFor(asked, from.family, near);
  if (target === null) return err(`${node} has no IPv${from.family} address.`);
  if (asked.targets.includes(source))
    return ok({ action: 'ACCEPT', sentence: `Yes: the source address belongs to ${node} itself.`, by: null });
  if (plan === 'off') return ok({ action: 'ACCEPT', sentence: `Yes: ${node} has no firewall.`, by: null });
  const { action, by, unless } = wouldPass(plan.matches, plan.policy.in, {
    direction: 'in',
    source,
    target,
    ...destination,
    // The interface is known only for a sender in a network of the node. Any other packet comes through a router, which may be
    // on any interface.
    iface: near[0]?.iface,
  });
  const why =
    by === null
      ? `no rule matches, and policy_in is ${action}`
      : by.why === undefined
        ? placeOf(by)
        : withoutFullStop(by.why);
  const perhaps = unless === null ? '' : ` ${placeOf(unless)} may change the result: ${conditionOf(unless)}.`;
  return ok({
    action,
    sentence: `${ANSWERS[action]}: ${why}.${perhaps}`,
    by: by === null || by.why !== undefined ? null : { file: by.file, line: by.line },
  });
}

export const ANSWERS: Readonly<Record<Action, string>> = {
  ACCEPT: 'Yes',
  DROP: 'No',
  REJECT: 'No, and the sender is notified',
};
const placeOf = ({ file, line }: Match): string => `line ${line} of ${file}`;
const conditionOf = ({ iface, traffic }: Match): string =>
  iface === null
    ? `it applies only to certain source ports (${protocolName(traffic?.protocol ?? TCP)})`
    : `it applies to the interface ${iface}`;

/** The address of the node that a machine would use: one in its own network, if there is one. */
function targetFor({ targets }: Asked, family: 4 | 6, near: readonly NearNetwork[]): string | null {
  const able = targets.filter((target) => addressBits(target)?.family === family);
  return able.find((target) => near.some(({ network }) => isWithin(rangesOf(network), target))) ?? able[0] ?? null;
}

function rangesOf(network: string): readonly AddressRange[] {
  const range = readRange(network);
  return range === null ? [] : [range];
}
