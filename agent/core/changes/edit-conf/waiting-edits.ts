/**
 * Finds edits of corosync.conf that wait for a restart of Corosync. A live change on top of them would fail: every node
 * compares the running settings with the whole file, and would roll back. Pure.
 */
import { plannedChanges } from '../../conf/index.ts';
import { waitingSettings, withStartupSettings } from '../../engine/startup-settings.ts';
import type { EngineStatus, MemberStatus } from '../../engine/engine.ts';
import { listed, nameOrId } from '../../conf/named-node.ts';
import type { NodeFacts } from '../../rollout/record.ts';

export interface WaitingEdits {
  /** The file, with the values that Corosync runs now. */
  readonly asRun: string;
  /** One sentence for each change that waits. */
  readonly sentences: ReadonlySet<string>;
  /** Names of the nodes whose Corosync has to restart. */
  readonly nodes: readonly string[];
}

/** `text`: the file that the nodes have. */
export function waitingEdits(
  text: string,
  members: readonly MemberStatus[],
  facts: ReadonlyMap<number, Pick<NodeFacts, 'kept'>>,
): WaitingEdits {
  let asRun = text;
  const nodes: string[] = [];
  for (const member of members) {
    const kept = facts.get(member.nodeId)?.kept;
    if (member.state !== 'member' || kept === undefined) continue;
    const names = waitingSettings(text, kept);
    if (names.length === 0) continue;
    nodes.push(nameOrId(member));
    asRun = withStartupSettings(asRun, kept, names);
  }
  const sentences = new Set(plannedChanges(asRun, text).map(({ sentence }) => sentence));
  return { asRun, sentences, nodes };
}

interface Waits {
  /** "An earlier edit of corosync.conf waits for a restart of Corosync on n1: ...". */
  readonly what: string;
  readonly where: string;
  readonly it: 'it' | 'them';
}

function waits(waiting: readonly string[], nodes: readonly string[]): Waits {
  const [edit, wait, it] =
    waiting.length === 1 ? (['An earlier edit', 'waits', 'it'] as const) : (['Earlier edits', 'wait', 'them'] as const);
  const where = listed(nodes);
  const what = `${edit} of corosync.conf ${wait} for Corosync to be restarted on ${where}: ${waiting.join(' ')}`;
  return { what, where, it };
}

/** Tells why a plan restarts Corosync, though its own changes may not need that. `waiting`: sentences of the plan. */
export function waitingWarning(waiting: readonly string[], nodes: readonly string[]): string[] {
  if (waiting.length === 0) return [];
  const { it, what, where } = waits(waiting, nodes);
  return [
    `${what} This change restarts Corosync, which activates ${it} even if the change is later rolled back. To keep earlier edits separate from this change, revert ${it} in corosync.conf, or restart Corosync on ${where} first.`,
  ];
}

/** Why a change that is made by reloads alone would fail now; null when nothing waits. */
export function whyNoReload(known: {
  readonly present: string;
  readonly status: Pick<EngineStatus, 'members'>;
  readonly facts: ReadonlyMap<number, Pick<NodeFacts, 'kept'>>;
}): string | null {
  const { nodes, sentences } = waitingEdits(known.present, known.status.members, known.facts);
  if (sentences.size === 0) return null;
  const { it, what, where } = waits([...sentences], nodes);
  return `${what} Restart Corosync on ${where} first, or revert ${it} in corosync.conf.`;
}
