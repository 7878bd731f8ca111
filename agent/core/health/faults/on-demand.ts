/** The parts that are shared by the entries which only a health check runs. */
import { model, parse, type CorosyncConf } from '../../conf/index.ts';
import type { Facts, HostFacts } from '../cluster/facts.ts';
import type { FaultId } from '../finding-ids.ts';
import { valueOf, type Fact } from '../observation/observation.ts';
import type { OnDemandValues } from '../observation/on-demand.ts';
import { onNodes, type Fault, type Occurrence } from './fault.ts';

const ON_DEMAND = {
  healthCheck: 'only',
  isLasting: true,
  severity: 'warning',
  impact: 'advice',
} as const;

export type Entry = Partial<Fault> & Pick<Fault, 'explanation' | 'fixSummary'>;

/** Completes these entries, whose keys are their ids. By default each is a warning that leaves its check passed. */
export const onDemand = (
  defaults: Partial<Fault> & Pick<Fault, 'check'>,
  entries: Readonly<Partial<Record<FaultId, Entry>>>,
): Fault[] =>
  (Object.entries(entries) as [FaultId, Entry][]).map(([id, entry]) => ({
    id,
    needs: [],
    ...ON_DEMAND,
    ...defaults,
    ...entry,
  }));

/** A health check has added its facts to the observation of this host. */
export const isExamined = ({ observation }: Pick<HostFacts, 'observation'>): boolean =>
  observation.clockOffset !== undefined;

export type Hosts = readonly HostFacts[];

/** One occurrence for all hosts for which `read` returns evidence. */
export function withEvidence<Host extends { readonly name: string }>(
  hosts: readonly Host[],
  read: (host: Host) => string | false | null,
  describe: (names: string) => Occurrence,
): Occurrence[] {
  const seen = hosts.map((host) => ({ name: host.name, text: read(host) || '' })).filter(({ text }) => text !== '');
  const evidence = seen.map(({ name, text }) => ({ node: name, text }));
  return onNodes(seen, (names) => ({ evidence, ...describe(names) }));
}

/** An occurrence whose evidence is one sentence from one host. */
export type Seen = Occurrence & { readonly seen: string };

export const seenOn = (node: string, { seen, ...found }: Seen): Occurrence => ({
  ...found,
  evidence: [{ node, text: seen }],
});

/** The part of an entry that examines one fact of each host, and finds at most one occurrence there. */
export const onEachHost = <Name extends keyof OnDemandValues>(
  name: Name,
  examine: (value: OnDemandValues[Name], host: HostFacts, facts: Facts) => Seen | false,
): Pick<Fault, 'find' | 'needs'> => ({
  needs: [name],
  find: (hosts, facts) =>
    hosts.flatMap((host) => {
      const value = valueOf(host.observation[name] as Fact<OnDemandValues[Name]>);
      const found = value !== null && examine(value, host, facts);
      return found ? seenOn(host.name, { ...found, nodes: [host.name] }) : [];
    }),
});

export const confTextOf = ({ observation }: HostFacts): string => valueOf(observation.diskConf) ?? '';

export const confOf = (host: HostFacts): CorosyncConf => model(parse(confTextOf(host)));

/** Undefined for a name that was not looked up, and empty for one that does not resolve. */
export const lookUp = ({ observation }: HostFacts, wanted: string): readonly string[] | undefined =>
  valueOf(observation.lookups)?.find(({ name }) => name === wanted)?.addresses;

/** `has` for one name, `have` for several. */
export const verbFor = (names: readonly unknown[], one: string, many: string): string =>
  names.length === 1 ? one : many;

export const seconds = (ms: number): string => `${Number((ms / 1000).toFixed(1))} s`;
