/** Adjusts the quorum options of a file after a node or the QDevice was added or removed in the editor. */
import { dropTieBreaker, fitExpectedVotes } from './device.ts';
import { editOf } from './difference.ts';
import { removeKey, setValue } from './edits.ts';
import type { ConfFacts } from './facts.ts';
import { model, wholeNumber } from './model.ts';
import { entryAt, parse, sectionsAt } from './syntax.ts';

export type EditFacts = Pick<ConfFacts, 'dialect' | 'hasTree' | 'proxmox' | 'running'>;

/** two_node excludes a QDevice and auto_tie_breaker (votequorum(5)). With unequal votes it would let the lesser node run alone too. */
export function fitTwoNode(text: string, setsTwoNode: boolean): string {
  const { nodelist, quorum } = model(parse(text));
  const isPair = nodelist.length === 2 && nodelist.every(({ votes }) => votes === 1);
  const isNeeded = isPair && quorum.provider !== null && quorum.device === null && !quorum.autoTieBreaker;
  if (!isNeeded) return removeKey(text, 'quorum', 'two_node');
  return quorum.twoNode || !setsTwoNode ? text : setValue(text, 'quorum', 'two_node', '1');
}

/** pvecm always writes these keys, and pcs and crmsh do not write both. */
export function needsSharedFiles(text: string, { hasTree, proxmox }: EditFacts): boolean {
  const document = parse(text);
  const hasVotes = sectionsAt(document, 'nodelist.node').some(({ entries }) =>
    entries.some(({ name }) => name === 'quorum_votes'),
  );
  return hasTree || proxmox === true || (hasVotes && model(document).totem.configVersion !== null);
}

/** pcs sets two_node and relies on fencing. pvecm never does: both nodes could then write to /etc/pve. */
const prefersTwoNode = (text: string, facts: EditFacts): boolean =>
  !needsSharedFiles(text, facts) || model(parse(facts.running ?? '')).quorum.twoNode;

/** ffsplit needs exactly one vote. For lms Corosync computes the votes, unless expected_votes is set or a node has other votes. */
export function fitDeviceVotes(text: string): string {
  const { nodelist, quorum } = model(parse(text));
  if (quorum.device === null) return text;
  if (quorum.device.algorithm === 'ffsplit') return setValue(text, 'quorum.device', 'votes', '1');
  const hasVotes = entryAt(parse(text), 'quorum.device', 'votes') !== null;
  const needsVotes = quorum.expectedVotes !== null || nodelist.some(({ votes }) => votes !== 1);
  const sum = nodelist.reduce((total, { votes }) => total + votes, 0);
  return hasVotes || needsVotes ? setValue(text, 'quorum.device', 'votes', String(Math.max(1, sum - 1))) : text;
}

/** A tie-breaker that names a missing node never decides a tie. */
function dropMissingTieBreakers(text: string): string {
  const ids = model(parse(text)).nodelist.map(({ nodeId }) => nodeId);
  if (ids.includes(null)) return text;
  const drop = (edited: string, path: string, name: string): string => {
    const words = entryAt(parse(edited), path, name)?.value.split(/\s+/) ?? [];
    const kept = words.filter((word) => wholeNumber(word) === null || ids.includes(Number(word)));
    if (kept.length === words.length) return edited;
    return kept.length === 0 ? removeKey(edited, path, name) : setValue(edited, path, name, kept.join(' '));
  };
  return drop(drop(text, 'quorum', 'auto_tie_breaker_node'), 'quorum.device.net', 'tie_breaker');
}

export function fitQuorum(text: string, facts: EditFacts): string {
  let fitted = dropMissingTieBreakers(dropTieBreaker(text));
  const { nodelist, quorum } = model(parse(fitted));
  if (quorum.device?.algorithm === '2nodelms' && nodelist.length !== 2)
    fitted = setValue(fitted, 'quorum.device.net', 'algorithm', 'lms');
  // Corosync does not start with these two options and an odd number of votes, unless it waits for all nodes.
  const isOdd = nodelist.reduce((total, { votes }) => total + votes, 0) % 2 === 1;
  if (quorum.autoTieBreaker && quorum.lastManStanding && isOdd)
    fitted = setValue(fitted, 'quorum', 'wait_for_all', '1');
  return fitExpectedVotes(fitTwoNode(fitDeviceVotes(fitted), prefersTwoNode(text, facts)));
}

/** A sentence for each quorum option that differs. The settings of a QDevice that was added or removed as a whole are left out. */
export function describeQuorumChanges(before: string, after: string): string[] {
  const keepsDevice = [before, after].every((text) => model(parse(text)).quorum.device !== null);
  return editOf(parse(before), parse(after)).changes.flatMap((change) => {
    if (change.kind !== 'value') return [];
    const isOfDevice = change.section.startsWith('quorum.device');
    if (isOfDevice ? !keepsDevice : change.section !== 'quorum') return [];
    // Only the user sets the host.
    if (change.name === 'host') return [];
    const name = isOfDevice ? `the QDevice’s ${change.name}` : change.name;
    return change.after === null ? `Removed ${name}.` : `Set ${name} to ${change.after}.`;
  });
}
