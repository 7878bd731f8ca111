/** Says what a corosync.conf means for its cluster, and what an edit changes about that. The editor, the apply and the commands show it. */
import { visibleText } from '../../visible-text.ts';
import { collector, parses } from '../diagnose.ts';
import { editOf, placeOfChange, type Edit } from '../difference.ts';
import { methodOf, methodOfChange, plannedChanges } from '../effects.ts';
import type { ConfFacts } from '../facts.ts';
import { perDocument } from '../remembered.ts';
import { causeAmong } from '../restore.ts';
import type { Diagnostic, Mistake } from '../rules/report.ts';
import { lineRange, parse, print, type ConfDocument } from '../syntax.ts';
import { unjoinedNodes } from './absent-nodes.ts';
import { LINKS, SECURITY } from './network.ts';
import { OUTAGE } from './outage.ts';
import { NODES, VOTES } from './quorum.ts';
import type { Judgement, Topic } from './topic.ts';

export interface Consequence {
  readonly topic: 'nodes' | 'links' | 'votes' | 'outage' | 'security' | 'restart';
  /** The label of the row. */
  readonly title: string;
  /** Null for a file alone, and for the restart. */
  readonly before: string | null;
  readonly after: string;
  /** One more sentence about `after`. */
  readonly detail: string | null;
  readonly trend: 'same' | 'better' | 'worse' | 'changed';
  /** The line of the draft that decides it. */
  readonly line: number | null;
  /** Present when one failure would stop the cluster or cut off a node. Such a row is never `better`. */
  readonly isSinglePointOfFailure?: true;
  /** Present when `after` includes a fault that the cluster has now. */
  readonly isDegraded?: true;
}

interface Consequences {
  /** Empty when the text does not parse. */
  readonly rows: readonly Consequence[];
  /** The rows that get worse, each on the line that does it, and the new nodes that have not joined. */
  readonly warnings: readonly Diagnostic[];
  /** The ids of the nodes whose loss alone ends the quorum. */
  readonly criticalNodes: readonly number[];
}

interface Compared {
  readonly row: Consequence;
  readonly warning: Mistake | null;
}

/** The editor asks twice at each keystroke: for the problems, and for the rows. */
const known = perDocument((_draft: ConfDocument) => new Map<string, Consequences>());

/** Never throws. */
export function consequencesOf(text: string, facts: ConfFacts): Consequences {
  const key = JSON.stringify(facts);
  const document = parse(text);
  const answers = known(document);
  const found = answers.get(key) ?? consequencesIn(document, facts);
  answers.clear();
  answers.set(key, found);
  return found;
}

function consequencesIn(after: ConfDocument, facts: ConfFacts): Consequences {
  if (!parses(after, facts.dialect)) return { rows: [], warnings: [], criticalNodes: [] };
  const before = facts.running === null ? null : parse(facts.running);
  const edit = before === null || !parses(before, facts.dialect) ? null : editOf(before, after);
  const of = <Judged extends Judgement>(topic: Topic<Judged>): Compared => compared(topic, after, edit, facts);
  const all = [of(NODES), of(LINKS), of(VOTES), of(OUTAGE), of(SECURITY)];
  const { found, report } = collector();
  for (const { warning } of all) if (warning !== null) report.warn(warning);
  for (const warning of edit === null ? [] : unjoinedWarnings(edit, facts)) report.warn(warning);
  return {
    rows: [...all.map(({ row }) => row), ...(edit === null ? [] : [restartOf(edit, facts)])],
    warnings: found.sort((a, b) => a.line - b.line),
    criticalNodes: NODES.judge(after, facts).critical.flatMap(({ nodeId }) => (nodeId > 0 ? nodeId : [])),
  };
}

function compared<Judged extends Judgement>(
  topic: Topic<Judged>,
  document: ConfDocument,
  edit: Edit | null,
  facts: ConfFacts,
): Compared {
  const next = topic.judge(document, facts);
  const { detail, line } = next;
  const row = {
    topic: topic.topic,
    title: topic.title,
    before: null,
    after: visibleText(
      next.now === undefined ? next.words : `${next.words} (${next.now.words} now: ${next.now.cause})`,
    ),
    detail: detail === null ? null : visibleText(detail),
    line,
    ...(next.isSinglePointOfFailure === true && { isSinglePointOfFailure: true as const }),
    ...(next.now !== undefined && { isDegraded: true as const }),
  };
  if (edit === null) return { row: { ...row, trend: 'same' }, warning: null };
  const old = topic.judge(edit.before, facts);
  const isSame = old.words === next.words && old.now?.words === next.now?.words;
  const before = old.now === undefined ? old.words : `${old.words} (${old.now.words} now)`;
  const both = { ...row, before: isSame ? row.after : visibleText(before) };
  const causes = edit.changes.filter((change) => topic.concerns(change));
  const harm = topic.harm(old, next);
  if (harm === null) {
    const isImproved = topic.harm(next, old) !== null;
    const isSafe = next.isSinglePointOfFailure !== true && next.isUnsafe !== true;
    const trend = isImproved && isSafe ? 'better' : isSame && !isImproved ? 'same' : 'changed';
    const cause = trend === 'same' ? undefined : causes[0];
    return { row: { ...both, trend, line: cause?.at.line ?? line }, warning: null };
  }
  const cause = causeAmong(causes, edit, facts, (undone) => {
    const left = topic.harm(old, topic.judge(undone, facts));
    return left === null ? 2 : left.message === harm.message ? 0 : 1;
  });
  const at = cause === null ? lineRange(document, line ?? 1) : placeOfChange(cause.change, document);
  return {
    row: { ...both, trend: 'worse', line: at.line },
    warning: { rule: `worse-${topic.topic}`, at, ...harm, fix: cause?.fix ?? null },
  };
}

function unjoinedWarnings({ after, changes }: Edit, facts: ConfFacts): Mistake[] {
  const unjoined = new Set(unjoinedNodes(after, facts).map(({ nodeId }) => nodeId));
  return changes.flatMap((change) =>
    change.kind === 'node-added' && unjoined.has(change.node.nodeId)
      ? {
          rule: 'node-not-joined',
          at: placeOfChange(change, after),
          message: `${change.node.name ?? `Node ${change.node.nodeId}`} has not joined the cluster and would count as a failed node until it does.`,
          why: 'This edit does not set up the host. Join the host to the cluster instead: joining adds the node entry, copies the key and starts Corosync on the host.',
        }
      : [],
  );
}

const RESTARTED = { 'rolling-restart': 'one node at a time', 'whole-restart': 'all nodes' } as const;

function restartOf({ before, after }: Edit, facts: ConfFacts): Consequence {
  const changes = plannedChanges(print(before), print(after), facts.dialect);
  const wanted = methodOf(changes);
  const method = methodOfChange(print(before), print(after), facts);
  const program = facts.dialect === 'bundled' ? 'cluster engine' : 'Corosync';
  const meanwhile = facts.hasTree || facts.proxmox === true ? '/etc/pve is read-only' : 'There is no quorum';
  return {
    topic: 'restart',
    title: 'Restart required',
    before: null,
    after: method === 'reload' ? 'no' : `${program}, ${RESTARTED[method]}`,
    detail: method === 'whole-restart' ? `${meanwhile} until the nodes have rejoined.` : null,
    trend: method === 'reload' ? 'same' : 'changed',
    line: changes.find(({ effect }) => effect === wanted)?.at.line ?? null,
  };
}
