/** Shows every line that a tool has marked as trouble: below the finding that tells it, or in a finding of its own. Pure. */
import type { Facts } from '../cluster/facts.ts';
import { reportFault, type Occurrence } from '../faults/fault.ts';
import { PRINTED_TROUBLE } from '../faults/partial-capture.ts';
import { withEffects, type Finding, type Quote } from '../finding.ts';
import { valueOf } from '../observation/observation.ts';
import type { PrintedTrouble, Topic } from '../observation/printed-trouble.ts';
import { distinct } from './pacemaker-words.ts';
import { FENCING, TOPICS, type Kind, type TopicRule } from './trouble-topics.ts';

/** A cause, and the kinds of it and of its effects. */
interface Entry {
  cause: Finding;
  readonly parts: { readonly kind: Kind; readonly found: Finding }[];
}

const toEntry = (cause: Finding): Entry => ({
  cause,
  parts: withEffects(cause).map((found) => ({ kind: found.fault ?? 'other', found })),
});

/** These lines name no node, so the quote says where they were printed. */
const quote = ({ line, nodes, tool }: PrintedTrouble): Quote => ({
  tool,
  node: nodes.find((name) => !line.includes(name)) ?? '',
  text: line,
});

const listSubjects = ({ resource, subjects = [], workloads = [] }: Finding): string[] =>
  [resource ?? [], subjects, workloads.map(({ id }) => id)].flat();

/** Pacemaker may use the full name of a host whose prompt has the short one. */
const isSameNode = (a: string, b: string): boolean => `${a}.`.startsWith(`${b}.`) || `${b}.`.startsWith(`${a}.`);

/** These concern every resource of their partition, although their findings may name a node. */
const OF_ALL: readonly Kind[] = ['no-quorum', 'printed no-quorum', 'split-brain', 'no-ha-manager', 'ha-disarmed'];

/** Each of these findings is about one systemd unit. */
const UNITS: Partial<Record<Kind, string>> = {
  stopped: 'corosync',
  'pacemaker-stopped': 'pacemaker',
  'no-tree': 'pve-cluster',
  'lrm-dead': 'pve-ha-lrm',
  'ha-frozen': 'pve-ha-lrm',
  'no-ha-manager': 'pve-ha-crm',
};

function isAbout({ found, kind }: Entry['parts'][number], trouble: PrintedTrouble, isCause: boolean): boolean {
  const { nodes, tool, topic } = trouble;
  const { scope } = TOPICS[topic];
  const subject = scope === undefined ? trouble.subject : undefined;
  const subjects = listSubjects(found);
  const isOfNode = found.nodes.some((name) => nodes.some((own) => isSameNode(name, own)));
  const mayBeOfNode = isOfNode || nodes.length === 0 || found.nodes.length === 0;
  if (subject !== undefined && (tool === 'systemd' || topic === 'service-down' || topic === 'logged'))
    return mayBeOfNode && (isCause || UNITS[kind] === subject || subjects.includes(subject));
  // A fencing accounts only for the failures on its target.
  if (topic === 'failed' && FENCING.some((own) => own === kind)) return isOfNode;
  if (scope === 'cluster' || OF_ALL.includes(kind) || (found.nodes.length === 0 && subjects.length === 0)) return true;
  if (subject === undefined) return mayBeOfNode;
  // A finding about another resource on the same node does not count.
  const isOfResource = kind !== 'remote-node-lost' && subjects.some((own) => !found.nodes.includes(own));
  return subjects.includes(subject) || (isOfNode && !isOfResource);
}

/** The whole line follows as a quote. */
const MAX_LEAD = 160;

function report(rule: TopicRule, troubles: readonly PrintedTrouble[]): Finding {
  const { check, describe, impact = 'redundancy', remedy, severity = 'warning' } = rule;
  const subjects = distinct(troubles.flatMap(({ subject }) => subject ?? []));
  const nodes = distinct(troubles.flatMap((trouble) => trouble.nodes));
  const occurrence: Occurrence = {
    message: describe({ firstLine: troubles[0]?.line.slice(0, MAX_LEAD) ?? '', nodes, subjects }),
    severity,
    impact,
    nodes,
    remedy: typeof remedy === 'string' ? remedy : remedy(subjects[0] ?? ''),
  };
  return { ...reportFault(PRINTED_TROUBLE, { ...occurrence, ...(subjects.length > 0 && { subjects }) }), check };
}

/** A note is not shown everywhere, so it becomes a warning. */
function addLines(entry: Entry, troubles: readonly PrintedTrouble[]): void {
  const { cause } = entry;
  const isNote = withEffects(cause).every(({ severity }) => severity === 'info');
  const meanings = distinct(troubles.flatMap(({ meaning }) => meaning ?? []));
  entry.cause = {
    ...cause,
    ...(meanings.length > 0 && {
      detail: [cause.detail ?? [], meanings].flat().join(' '),
      message: [cause.message, ...meanings].join(' '),
    }),
    ...(isNote && { severity: 'warning', impact: cause.impact === 'off' ? 'off' : 'redundancy' }),
    printed: [...(cause.printed ?? []), ...troubles.map(quote)],
  };
}

function addEffects(entry: Entry, effects: readonly Entry[]): void {
  entry.cause = { ...entry.cause, effects: [...(entry.cause.effects ?? []), ...effects.map(({ cause }) => cause)] };
  entry.parts.push(...effects.flatMap(({ parts }) => parts));
}

/** Returns the entries after it has placed the troubles of one topic. */
function placeTopic(
  entries: Entry[],
  topic: Topic,
  troubles: readonly PrintedTrouble[],
  online: readonly string[],
): Entry[] {
  const rule = TOPICS[topic];
  const { dueTo = [], explains = [], isPerSubject, toldBy = [] } = rule;
  const search = (kinds: readonly Kind[]) => {
    const parts = kinds.flatMap((kind) =>
      entries.flatMap((entry) => entry.parts.flatMap((part) => (part.kind === kind ? { entry, part } : []))),
    );
    return (trouble: PrintedTrouble): Entry | undefined =>
      parts.find(({ part }) => isAbout(part, trouble, kinds === dueTo))?.entry;
  };
  const toOwn = (some: readonly PrintedTrouble[]): Entry => {
    const cause = report(rule, some);
    const entry: Entry = { cause, parts: [{ kind: `printed ${topic}`, found: cause }] };
    addLines(entry, some);
    return entry;
  };
  const told = Map.groupBy(troubles, search(toldBy));
  const explained = Map.groupBy(told.get(undefined) ?? [], search(dueTo));
  for (const [entry, some] of told) if (entry !== undefined) addLines(entry, some);
  for (const [entry, some] of explained) if (entry !== undefined) addEffects(entry, [toOwn(some)]);
  const rest = Map.groupBy(explained.get(undefined) ?? [], ({ subject }) => (isPerSubject ? subject : ''));
  const added = [...rest.values()].map(toOwn);
  const [cause = [...told.keys()].find(Boolean)] = added;
  const effects = entries.filter((entry) => entry !== cause && explains.includes(entry.cause.fault ?? 'other'));
  const isPartOnly = rule.explainsOnlyOnAll && online.some((name) => !cause?.cause.nodes.includes(name));
  if (cause === undefined || effects.length === 0 || isPartOnly) return [...entries, ...added];
  addEffects(cause, effects);
  return [...entries.filter((entry) => !effects.includes(entry)), ...added];
}

function reportEarlier(troubles: readonly PrintedTrouble[], current: readonly PrintedTrouble[]): Finding[] {
  const lasts = ({ nodes, subject, topic }: PrintedTrouble): boolean =>
    current.some(
      (own) =>
        own.topic === topic &&
        own.subject === subject &&
        (nodes.length === 0 || own.nodes.length === 0 || own.nodes.some((name) => nodes.includes(name))),
    );
  const sorted = troubles.toSorted((a, b) => ORDER.indexOf(a.topic) - ORDER.indexOf(b.topic));
  const over = sorted.find((trouble) => !lasts(trouble));
  const first = over ?? sorted[0];
  if (first === undefined) return [];
  const rule = TOPICS[first.topic];
  const told = report(rule, [first]).lead;
  const describe = (): string =>
    over ? `An earlier output shows trouble that may be over: ${told}` : 'An earlier output differs in these lines.';
  const remedy =
    'Only the last output of each node counts for its state. To examine an earlier one, open it by itself.';
  return [
    {
      ...report({ check: rule.check, describe, remedy, ...(over === undefined && { impact: 'advice' }) }, []),
      printed: troubles.map(quote),
    },
  ];
}

const ORDER = Object.keys(TOPICS) as Topic[];

export function withPrintedTrouble(causes: readonly Finding[], { cluster, hosts }: Facts): Finding[] {
  const all = hosts.map(({ observation }) => valueOf(observation.partial)?.troubles).find(Boolean) ?? [];
  const identify = ({ line, nodes, subject, topic }: PrintedTrouble): string => [topic, subject, nodes, line].join();
  const unique = new Map(
    [...all.filter(({ isEarlier }) => isEarlier), ...all.filter(({ isEarlier }) => !isEarlier)].map((own) => [
      identify(own),
      own,
    ]),
  );
  const { current = [], earlier = [] } = Object.groupBy(unique.values(), ({ isEarlier }) =>
    isEarlier ? 'earlier' : 'current',
  );
  const byTopic = Map.groupBy(current, ({ topic }) => topic);
  const { open = [], closed = [] } = Object.groupBy(causes, ({ isFromNode }) => (isFromNode ? 'closed' : 'open'));
  const online = cluster.nodes.flatMap(({ name, status }) => (status.state === 'online' ? name : []));
  const entries = ORDER.reduce(
    (some, topic) => placeTopic(some, topic, byTopic.get(topic) ?? [], online),
    open.map(toEntry),
  );
  return [...entries.map(({ cause }) => cause), ...closed, ...reportEarlier(earlier, current)];
}
