/** High availability in words: resources, nodes and rules. Pure. */
import type {
  Capabilities,
  GuestView,
  HaNode,
  HaResource,
  HaRule,
  HaRuleRequest,
  ShownResource,
  ShownRule,
} from '../../../electron/host/api.ts';
import { nameOf } from '../../shared/words/guest-facts.ts';
import type { Tone } from '../../shared/words/host-words.ts';
import { count } from '../../shared/words/time.ts';

const TONES: Readonly<Record<HaResource['state'], Tone>> = {
  running: 'good',
  starting: 'accent',
  stopping: 'accent',
  moving: 'accent',
  stopped: 'quiet',
  failed: 'bad',
  blocked: 'bad',
};
const NODE_TONES: Readonly<Record<HaNode['state'], Tone>> = {
  online: 'good',
  pending: 'accent',
  standby: 'warn',
  maintenance: 'warn',
  offline: 'bad',
  unclean: 'bad',
};

export const nodeTone = ({ isOutside, state }: HaNode): Tone => (isOutside === true ? 'warn' : NODE_TONES[state]);

/** The resource has an error that an administrator can clear. */
export const hasError = (
  { failures, state }: HaResource,
  { keepsHaFailures }: Pick<Capabilities, 'keepsHaFailures'>,
): boolean => state === 'blocked' || (keepsHaFailures && (state === 'failed' || failures.length > 0));

const WAYS: Readonly<Record<string, string>> = {
  choose: 'Select…',
  keep: 'Keep the current fencing',
  watchdog: 'Watchdog on each node',
  softdog: 'softdog on nodes without a watchdog',
  fence_lab: 'Lab fence device',
  fence_ipmilan: 'IPMI (BMC of each node)',
  fence_redfish: 'Redfish (BMC of each node)',
  fence_apc_snmp: 'APC power distribution unit (SNMP)',
};

/** A way of fencing, as the dialog offers it. */
export const wayWords = (way: string): string => WAYS[way] ?? way;

/** A guest by its own name, a service by its unit, and anything else by its id. */
export function titleOf({ id, name, vmid }: HaResource, guests: readonly GuestView[]): string {
  const guest = guests.find((one) => one.vmid === vmid);
  if (guest !== undefined) return nameOf(guest);
  return isNamed({ name }) ? name.replace(/^service:/, '') : id;
}

/** Guests and services, which can be named in a request. */
export const isNamed = ({ name }: Pick<HaResource, 'name'>): boolean => /^(?:vm|ct|service):/.test(name);

export interface ResourceWords {
  readonly tone: Tone;
  readonly label: string;
  /** Further details; '' for nothing. */
  readonly words: string;
}

const STATE_LABELS = {
  running: 'Running',
  starting: 'Starting',
  stopping: 'Stopping',
  moving: 'Migrating',
  stopped: 'Stopped',
  failed: 'Failed',
  blocked: 'Blocked',
};

const DOUBT_LABELS = { queued: 'Queued', unknown: 'Unknown' };

export function resourceWords(resource: ShownResource): ResourceWords {
  const { awayStorages = [], doubt, failures, group, isManaged, isWanted, note, onlyOn, state } = resource;
  const [last] = failures;
  const isGood = state === 'running' || state === 'moving';
  const more = [
    ...(note === undefined ? [] : [note]),
    ...awayStorages.map((id) => `storage ${id} is not responding`),
    ...(last !== undefined && !isGood ? [`${last.operation} failed on ${last.node}: ${last.reason}`] : []),
    ...(last !== undefined && isGood ? [`${count(failures.length, 'failure')} recorded`] : []),
    ...(isWanted ? [] : ['stopped by an administrator']),
    ...(isManaged ? [] : [resource.nodes.length > 1 ? 'has unmanaged instances' : 'unmanaged']),
    ...(onlyOn === null ? [] : [`can run on ${onlyOn.join(', ')} only`]),
    ...(group === null ? [] : [`in group ${group}`]),
  ];
  const words = more.join(' · ');
  if (doubt !== undefined) return { tone: doubt === 'queued' ? 'accent' : 'warn', label: DOUBT_LABELS[doubt], words };
  if (state === 'running' && awayStorages.length > 0) return { tone: 'bad', label: 'Storage offline', words };
  if (state === 'stopped' && isWanted && isManaged) return { tone: 'warn', label: 'Not running', words };
  return { tone: TONES[state], label: STATE_LABELS[state], words };
}

/** Those that need a person come first. */
const URGENCY: readonly HaResource['state'][] = ['blocked', 'failed', 'starting', 'stopping', 'moving'];
export const worstFirst = (resources: readonly ShownResource[]): ShownResource[] => {
  const rank = ({ awayStorages = [], state }: HaResource): number =>
    (URGENCY.indexOf(awayStorages.length > 0 ? 'failed' : state) + URGENCY.length + 1) % (URGENCY.length + 1);
  return resources.toSorted((a, b) => rank(a) - rank(b));
};

const RULE_WORDS = {
  together: (first: string, second: string) => `${first} and ${second} run on the same node`,
  apart: (first: string, second: string) => `${first} and ${second} run on different nodes`,
  prefer: (names: string, nodes: string, count: number) => `${names} ${count === 1 ? 'prefers' : 'prefer'} ${nodes}`,
  only: (names: string, nodes: string, count: number) => `${names} ${count === 1 ? 'runs' : 'run'} on ${nodes} only`,
};

/** Null for what the resource itself says already. `nameOfId`: of a resource. */
export function ruleWords(rule: ShownRule, nameOfId: (id: string) => string): string | null {
  const { id, isNegative, kind, nodes, origin, resources } = rule;
  const names = resources.map(nameOfId);
  if (kind === 'only' && origin === undefined) return null;
  if (kind === 'other') return `${id}, created with another tool`;
  if (isNegative) return `${names.join(', ')} ${kind === 'only' ? 'must' : 'should'} not run on ${nodes.join(', ')}`;
  if (kind === 'only' || kind === 'prefer') return RULE_WORDS[kind](names.join(', '), nodes.join(', '), names.length);
  const [first = ''] = names;
  return names.length < 2 ? first : RULE_WORDS[kind](names.slice(0, -1).join(', '), names.at(-1) ?? '');
}

/** The request that removes a rule; null for rules of other tools. */
export function removalOf(
  { kind, nodes: [node], resources }: HaRule,
  all: readonly HaResource[],
): HaRuleRequest | null {
  const names = resources.flatMap((id) => all.find((one) => one.id === id && isNamed(one))?.name ?? []);
  const [first, second] = names;
  if (first === undefined || names.length !== resources.length) return null;
  if (kind === 'prefer') return node === undefined ? null : { kind, names: [first], node };
  return (kind === 'together' || kind === 'apart') && second !== undefined ? { kind, names: [first, second] } : null;
}
