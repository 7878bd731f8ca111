/** Compares the incidents that are found in the journals of a broken state with the known facts of its faults. */
import { explainFiles } from '../../../agent/core/incidents/explain-files.ts';
import type { Incident, IncidentCause } from '../../../agent/core/incidents/incident.ts';
import { asFiles } from '../../node/incidents/judge.ts';
import { formatConf, NODES } from '../cluster.ts';
import { incidental, type Fact } from '../fault.ts';
import { findState, type BrokenState } from '../states.ts';
import type { Journals, Texts } from './journals.ts';

/** `right`: an incident names the fault. `honest`: none does, and nothing false is said. */
type Verdict = 'right' | 'honest' | 'wrong';

export interface Judgement {
  readonly verdict: Verdict;
  readonly mistakes: readonly string[];
  readonly incidents: readonly Incident[];
}

/**
 * These things can happen in any state, and each needs its line. The machine is busy, and the test kills a unit whose stop hangs.
 * The watchdogs of the test nodes are disconnected, so the line of an expired one counts as a reset.
 */
const PROVEN_BY: Readonly<Partial<Record<IncidentCause, RegExp>>> = {
  stall: /was not scheduled|Process pause detected|stalled for/,
  crash: /code=killed, status=9/,
  fenced: /disable watchdog updates|=> 'fence'/,
};

const OF_ONE_NODE: readonly IncidentCause[] = ['restart', 'crash', 'stall', 'disk'];

/** The last thing that systemd has logged about Corosync is that it has stopped, or has failed to start. */
const isCorosyncDown = (journal = ''): boolean =>
  /Stopped|Failed/.test(journal.match(/(?:Started|Stopped|Failed to start) corosync\.service/g)?.at(-1) ?? '');

function factsOf({ faults, fencing }: BrokenState): Fact[] {
  const byFencing = {
    works: [incidental(NODES, 'fenced', 'fence-race')],
    fails: [incidental(NODES, 'fenced', 'fence-failed', 'fence-race')],
    disabled: [],
  };
  return [...faults.flatMap(({ facts }) => facts), ...(fencing === null ? [] : byFencing[fencing])];
}

/** A fault of a path has two ends, and a log may know the other end only by its ID. Any other cause must name no innocent node. */
function isTrue({ causes, nodes }: Fact, cause: IncidentCause, incident: Incident): boolean {
  const named = incident.nodes.map((name) => name.replace(/^node /, 'hp'));
  const isStruck = (name: string): boolean => nodes.some((node) => node === name);
  // Such an incident names the node that has received the packets, and blames a sender that it does not know.
  if (incident.summary.includes('their sender has a different key')) return causes.includes(cause);
  return causes.includes(cause) && (OF_ONE_NODE.includes(cause) ? named.every(isStruck) : named.some(isStruck));
}

/** Corosync has logged a membership that has gained another node. */
const hasJoin = (journal: string, sinceMs: number): boolean =>
  [...journal.matchAll(/Sync members\[[23]\].*\n(\S+) .*Sync joined/g)].some(
    ([, time = '']) => Date.parse(time) > sinceMs,
  );

/** The statements of a summary that are not true in this state. */
function findFalseClaims(
  state: BrokenState,
  { brokenMs, type }: Journals,
  texts: Texts,
  { evidence, nodes, summary }: Incident,
): string[] {
  const wasFenced = state.fencing === 'works' || evidence.some(({ text }) => PROVEN_BY.fenced?.test(text));
  const claims: readonly (readonly [RegExp, boolean])[] = [
    [/Corosync was restarted cleanly/, !nodes.some((node) => isCorosyncDown(texts[node]))],
    // No fault shuts a node down.
    [/(?:rebooted|shut down) cleanly/, false],
    [/split brain(?! if)/, state.faults.some(({ isSplitBrain }) => isSplitBrain)],
    [/\bfenced (?:it|them)|w(?:as|ere) (?:fenced|reset)/, wasFenced],
    [/tried to fence.*HA assigned/, wasFenced],
    [/ rejoined/, type === 'agent-bundled' || Object.values(texts).some((text) => hasJoin(text, brokenMs))],
  ];
  return claims.flatMap(([claim, isTrueHere]) => (isTrueHere ? [] : (claim.exec(summary)?.[0] ?? [])));
}

function findFalseCauses(state: BrokenState, incident: Incident): IncidentCause[] {
  const { causes, decide, evidence } = incident;
  const facts = factsOf(state);
  const holds = (cause: IncidentCause): boolean =>
    cause === 'unknown' ||
    facts.some((fact) => isTrue(fact, cause, incident)) ||
    evidence.some(({ text }) => PROVEN_BY[cause]?.test(text));
  // An incident that says what would decide offers alternatives, and one of them must be true. A fencing that only follows is none.
  const alternatives = causes.filter((cause) => !cause.startsWith('fence') || causes[0] === 'power-loss');
  return decide !== null && alternatives.some(holds) ? [] : causes.filter((cause) => !holds(cause));
}

function namesFault(state: BrokenState, incident: Incident): boolean {
  const faults = factsOf(state).filter(({ isIncidental }) => isIncidental !== true);
  const [first] = incident.causes;
  return (
    first !== undefined &&
    !incident.causes.includes('unknown') &&
    (incident.decide === null ? incident.causes : [first]).some((cause) =>
      faults.some((fact) => isTrue(fact, cause, incident)),
    )
  );
}

/** `texts` are all or some of the journals. With all of them comes the corosync.conf of the intact cluster, as in the app. */
export async function judgeJournals(journals: Journals, texts: Texts): Promise<Judgement> {
  const { brokenMs, id, type } = journals;
  const state = findState(type, id);
  const logs = Object.entries(texts).map(([node, text]) => [`${node}.log`, text] as const);
  const conf = logs.length === NODES.length ? { 'corosync.conf': formatConf(type) } : {};
  const explained = await explainFiles(asFiles({ ...Object.fromEntries(logs), ...conf }, brokenMs), brokenMs);
  const incidents = explained.ok ? explained.value.incidents : [];
  const mistakes = incidents.flatMap((incident) =>
    [
      ...findFalseCauses(state, incident),
      ...findFalseClaims(state, journals, journals.healed ?? journals.broken, incident),
    ].map((claim) => `"${claim}" is not true: ${incident.summary}`),
  );
  const isRight = incidents.some((incident) => namesFault(state, incident));
  return { verdict: mistakes.length > 0 ? 'wrong' : isRight ? 'right' : 'honest', mistakes, incidents };
}
