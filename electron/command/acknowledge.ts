/** `ringmaster acknowledge`: ends the warnings about past events, such as a fencing, as the button of the app does. */
import { nodeNamed } from '../../agent/core/conf/named-node.ts';
import { withEffects, type Finding } from '../../agent/core/health/finding.ts';
import { formatEventTime, listAcknowledgements } from '../../agent/core/health/past-events.ts';
import type { Instruction } from '../../agent/core/health/presenter/remedy-lines.ts';
import type { ClusterView } from '../host/api.ts';
import type { Client } from './back-end.ts';
import { formatCommand, type LoginOptions } from './options.ts';
import { printEnding, toUnknown, type Ending } from './outcome.ts';
import { EXIT, progress } from './output.ts';
import { Session } from './session.ts';

interface Choices {
  readonly node?: readonly string[];
  readonly includeErrors?: boolean;
}

interface Outcome extends Ending<'acknowledged' | 'unchanged' | 'unknown'> {
  readonly events?: readonly { readonly id: string; readonly node: string; readonly time: string }[];
}

export async function acknowledge(
  targets: readonly string[],
  options: Choices & LoginOptions & { readonly json?: boolean },
): Promise<void> {
  const ending: Outcome = await run(targets, options).catch(toUnknown);
  const json = options.json === true ? { events: ending.events ?? [] } : null;
  printEnding(ending, ending.outcome === 'unknown' ? EXIT.unknown : EXIT.ok, json);
}

async function run(targets: readonly string[], options: Choices & LoginOptions): Promise<Outcome> {
  using session = new Session(targets, options, 'change');
  await session.connect();
  session.requireCluster(true);
  await session.examine();
  const { cluster, gaps, isComplete } = session.requireCluster(true);
  // A node that was not read may have further events, or the proof that a fencing did not work.
  if (!isComplete) throw new Error(`Nothing was acknowledged. ${gaps.join(' ')}`);
  gaps.forEach((gap) => progress(gap));
  return await acknowledgeEvents(session, cluster, options);
}

export async function acknowledgeEvents(
  { api }: Client,
  { health, id, members, name }: ClusterView,
  { includeErrors = false, node: wanted }: Choices,
): Promise<Outcome> {
  const all = health.causes.flatMap(withEffects);
  const nodes = wanted?.map((node) => {
    // A Pacemaker Remote node is no member.
    if (all.flatMap(listAcknowledgements).some((event) => event.node === node)) return node;
    const found = nodeNamed(members, node);
    if (!found.ok) throw new Error(found.error);
    return found.value.name;
  });
  const events = all
    .filter(({ severity }) => includeErrors || severity !== 'error')
    .flatMap(listAcknowledgements)
    .filter(({ node }) => nodes?.includes(node) ?? true);
  if (events.length === 0) return { outcome: 'unchanged', message: `${name} has no such warning to acknowledge.` };
  await api.acknowledge(id, events);
  // Several nodes record the same event, each by its own clock.
  const latest = new Map(
    events.toSorted((a, b) => a.atMs - b.atMs).map((event) => [`${event.fault} of ${event.node}`, event]),
  );
  const lines = [...latest].map(([subject, { atMs }]) => `Acknowledged ${subject}, up to ${formatEventTime(atMs)}.`);
  return {
    outcome: 'acknowledged',
    message: lines.join(' '),
    lines,
    events: [...latest.values()].map(({ atMs, fault, node }) => ({
      id: fault,
      node,
      time: new Date(atMs).toISOString(),
    })),
  };
}

/** The command that acknowledges these findings, if they are about past events. */
export function adviseAcknowledging(
  findings: readonly Finding[],
  targets: readonly string[],
  options: LoginOptions,
): Instruction[] {
  const past = findings.filter(({ events = [] }) => events.length > 0);
  const nodes = new Set(past.flatMap(listAcknowledgements).map(({ node }) => node));
  const flags = [
    ...[...nodes].flatMap((node) => ['--node', node]),
    ...(past.some(({ severity }) => severity === 'error') ? ['--include-errors'] : []),
  ];
  const commands = [formatCommand(['acknowledge', ...targets, ...flags], options)];
  return past.length === 0 ? [] : [{ text: 'To acknowledge it, run on this computer', commands }];
}
