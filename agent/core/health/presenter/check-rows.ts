/** Turns the six checks into the rows of the Health panel. Pure. */
import { counted } from '../../counted.ts';
import type { Check } from '../checks/answers.ts';
import { isUnused } from '../checks/unverified.ts';
import { CHECK_TITLES, type CheckId } from '../finding.ts';
import { describeUnprotected } from './label.ts';
import { listNames, nameGuests } from './names.ts';
import type { Problem } from './problems.ts';
import type { ShownCluster } from './shown.ts';

const QUESTIONS: Readonly<Record<CheckId, string>> = {
  quorum: 'Does one partition have quorum, with all nodes and links?',
  configuration: 'Does the shared configuration work on each node?',
  workloads: 'Does each guest or resource that should run, run exactly once?',
  recovery: 'Would HA recover each workload if its node failed?',
  management: 'Can the nodes manage each other?',
  reboot: 'Would each node come back after a reboot?',
};

interface CheckRow {
  readonly id: CheckId;
  readonly title: string;
  readonly question: string;
  readonly state: 'error' | 'warning' | 'unknown' | 'passed' | 'off';
  /** The result in one or two words. It is empty if the check has passed without a note. */
  readonly status: string;
  /** The time of the oldest evidence of a passed check. It is null while all evidence is current. */
  readonly measuredMs: number | null;
  readonly problems: readonly Problem[];
  /** The sentence that the collapsed row shows. It is null if there is nothing to add. */
  readonly summary: string | null;
  /** The answers without a finding, such as `Yes: web and mail`. */
  readonly answers: readonly string[];
}

function rate(check: Check, problems: readonly Problem[], { facts, health }: ShownCluster) {
  const { answer } = check;
  const faults = problems.filter(({ tone }) => tone !== 'quiet');
  const notes = problems.length === 0 ? '' : counted(problems.length, 'note');
  if (!facts.reporter.isLive) return ['unknown', 'Unknown'] as const;
  const isBad = faults.some(({ tone }) => tone === 'bad');
  // A part of the state cannot answer the question of a check, so its row only counts.
  const shown = facts.isPartial ? faults.filter(({ finding }) => finding.impact !== 'unknown') : [];
  if (shown.length > 0) return [isBad ? 'error' : 'warning', counted(shown.length, 'finding')] as const;
  if (isBad) return ['error', 'Failed'] as const;
  if (answer === 'no' || faults.some(({ isFailure }) => isFailure)) return ['warning', 'Impaired'] as const;
  if (faults.some(({ finding }) => finding.impact === 'off')) return ['warning', 'Off'] as const;
  if (faults.some(({ finding }) => finding.impact !== 'unknown'))
    return ['warning', counted(faults.length, 'warning')] as const;
  // Without quorum the tools cannot list the workloads. An empty result then does not mean that the cluster has none.
  if (faults.length === 0 && health.level !== 'read-only' && isUnused(check, health.checks, facts))
    return ['off', notes || 'Not used'] as const;
  if (answer === 'unknown' && faults.length === 0 && health.isSound && facts.isSimulated === true)
    return ['off', notes || 'Not simulated'] as const;
  if (answer === 'unknown' || faults.length > 0) return ['unknown', 'Unknown'] as const;
  return answer === 'off' ? (['off', notes || 'Off'] as const) : (['passed', notes] as const);
}

const ANSWER_WORDS = { yes: 'Yes', no: 'No', unknown: 'Unknown', off: 'Off' };

const UNTRIED = 'This assumes that fencing and each start succeed. The check tries neither.';

function listAnswers({ id, results }: Check): string[] {
  const plain = results.filter(({ finding, subjects }) => finding === undefined && subjects.length > 0);
  return [...Map.groupBy(plain, ({ answer }) => ANSWER_WORDS[answer])].map(([answer, same]) => {
    const reasons = new Set(same.map(({ message = '' }) => message));
    const names = listNames([...new Set(same.flatMap(({ subjects }) => subjects))], 8);
    const text = `${answer}: ${names}. ${reasons.size === 1 ? [...reasons].join() : ''}`.trim();
    return id === 'recovery' && answer === ANSWER_WORDS.yes ? `${text} ${UNTRIED}` : text;
  });
}

function describeTolerance({ facts, health }: ShownCluster): string | null {
  if (!health.isSound || facts.nodes.length < 2) return null;
  const failures = health.survives === 0 ? 'no node failure' : counted(health.survives, 'node failure');
  return `Quorum tolerates ${failures}.`;
}

/** What a check without a fault does not cover. */
function describeLimit(
  { answer, id, results }: Check,
  problems: readonly Problem[],
  cluster: ShownCluster,
): string | null {
  const notes = problems.map(({ finding }) => finding);
  if (id === 'quorum') return describeTolerance(cluster);
  if (id === 'reboot' && answer === 'off') return results.findLast(({ message }) => message)?.message ?? null;
  if (id === 'recovery') return describeUnprotected(notes);
  return notes.find(({ fault }) => fault === 'dependency-off')?.lead ?? null;
}

/** The checks know only the guests that HA manages or that a node reports. A node that is silent or out reports none. */
function listUnseenGuests({ facts, guests = [], workloads = [] }: ShownCluster): readonly string[] {
  // Only the page has a list of all guests.
  if (guests.length === 0) return facts.unseenGuests ?? [];
  const placed = new Set(workloads.map(({ id }) => id));
  const seen = facts.nodes.flatMap(({ hasReported, isOff, name, state }) =>
    isOff || (hasReported && state === 'member') ? name : [],
  );
  return guests.flatMap(({ id, name, node, state }) =>
    state === 'unknown' && !seen.includes(node) && !placed.has(id) ? (name ?? id) : [],
  );
}

function explainUnknown({ results }: Check, cluster: ShownCluster): string | null {
  const unknown = results.filter(({ answer }) => answer === 'unknown');
  const subjects = [...new Set(unknown.flatMap((result) => result.subjects))];
  const out = cluster.facts.nodes.flatMap(({ name, state }) =>
    state === 'absent' && subjects.includes(name) ? name : [],
  );
  if (!cluster.facts.reporter.isLive) return null;
  if (out.length > 0) return `Cannot be checked without ${listNames(out)}.`;
  const reasons = new Set(unknown.map(({ isUnmonitored, message }) => (isUnmonitored ? ` ${message}` : '')));
  if (subjects.length > 0)
    return `Not verified for ${listNames(subjects)}.${reasons.size === 1 ? [...reasons].join() : ''}`;
  return cluster.health.level === 'read-only' ? 'Cannot be checked without quorum.' : (unknown[0]?.message ?? null);
}

/** `open` is the expanded check. A problem that fails several checks is described in only one row, and the others refer to it. */
export function listCheckRows(cluster: ShownCluster, all: readonly Problem[], open: CheckId | null): CheckRow[] {
  const isUnreachable = !cluster.facts.reporter.isLive;
  const unseen = listUnseenGuests(cluster);
  const rows = cluster.health.checks.map((check): CheckRow => {
    const { id } = check;
    const title = CHECK_TITLES[id];
    const question = QUESTIONS[id];
    const problems = all.filter(({ checks }) => checks.includes(id));
    const faults = problems.filter(({ tone }) => tone !== 'quiet');
    const homeOf = ({ checks }: Problem): CheckId =>
      open !== null && checks.includes(open) ? open : (checks[0] ?? id);
    const own = faults.filter((problem) => homeOf(problem) === id);
    const rated = rate(check, problems, cluster);
    const lacksGuests = id === 'workloads' && rated[0] === 'passed' && unseen.length > 0;
    const [state, status] = lacksGuests ? (['unknown', 'Unknown'] as const) : rated;
    const doubt = lacksGuests ? `Not verified for ${listNames(unseen)}.` : explainUnknown(check, cluster);
    const [first] = own;
    const more = own.length > 1 ? ` And ${own.length - 1} more.` : '';
    const summary =
      first !== undefined
        ? `${first.brief}${more}`
        : faults[0] !== undefined
          ? `Same cause as in ${CHECK_TITLES[homeOf(faults[0])]}.`
          : state === 'unknown'
            ? doubt && nameGuests(doubt, cluster.guests ?? [])
            : describeLimit(check, problems, cluster);
    const times = [...check.results.map(({ measuredMs }) => measuredMs), cluster.asOfMs].flatMap((ms) => ms ?? []);
    const measuredMs = state === 'passed' && times.length > 0 ? Math.min(...times) : null;
    return {
      id,
      title,
      question,
      state,
      status,
      measuredMs,
      problems,
      summary,
      answers: isUnreachable ? [] : listAnswers(check),
    };
  });
  // If adjacent rows are unknown for the same reason, only the first one shows it.
  return rows.map((row, index) =>
    row.state === 'unknown' && row.summary === rows[index - 1]?.summary ? { ...row, summary: null } : row,
  );
}
