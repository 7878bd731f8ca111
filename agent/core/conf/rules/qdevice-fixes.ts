/** The edits behind the quick fixes for a QDevice. */
import { fitExpectedVotes } from '../device.ts';
import { applyEdits, deletionOfLines, removeKey, setValue } from '../edits.ts';
import { model, wholeNumber } from '../model.ts';
import { isHost } from '../qdevice-faults.ts';
import { parse, sectionsAt, valueRange, type ConfDocument } from '../syntax.ts';
import { editing, nearest, type Fix } from './report.ts';

export const DEVICE = 'quorum.device';
export const NET = 'quorum.device.net';

const useFfsplit = (text: string): string =>
  fitExpectedVotes(setValue(setValue(text, NET, 'algorithm', 'ffsplit'), DEVICE, 'votes', '1'));

/** Corosync derives the votes for lms only if every node has one vote and expected_votes is not set. */
function useLms(text: string): string {
  const { nodelist, quorum } = model(parse(text));
  const changed = setValue(text, NET, 'algorithm', 'lms');
  if (quorum.expectedVotes === null && nodelist.every(({ votes }) => votes === 1))
    return removeKey(changed, DEVICE, 'votes');
  return withDeviceVotes(changed);
}

/** Sets the votes that the algorithm is designed for: 1 for ffsplit, otherwise one less than all nodes have. */
export function withDeviceVotes(text: string): string {
  const { nodelist, quorum } = model(parse(text));
  const votes = quorum.device?.algorithm === 'ffsplit' ? 1 : nodelist.reduce((sum, node) => sum + node.votes, -1);
  const changed = setValue(text, DEVICE, 'votes', String(Math.max(1, votes)));
  // Corosync rejects an expected_votes that leaves the nodes fewer than two votes.
  return nodelist.length === 1 ? removeKey(changed, 'quorum', 'expected_votes') : fitExpectedVotes(changed);
}

/** Removes the options that Corosync does not allow together with a QDevice. */
export const enableDevice = (text: string): string =>
  ['two_node', 'last_man_standing', 'auto_tie_breaker', 'allow_downscale'].reduce(
    (made, name) => removeKey(made, 'quorum', name),
    withDeviceVotes(text),
  );

export function withOneVotePerNode(text: string): string {
  const entries = sectionsAt(parse(text), 'nodelist.node').flatMap((node) => node.entries);
  const weighted = entries.filter(({ name, value }) => name === 'quorum_votes' && wholeNumber(value) !== 1);
  const edits = weighted.map((entry) => ({ ...valueRange(entry), text: '1' }));
  return fitExpectedVotes(applyEdits(text, edits));
}

/** The fixes that choose an algorithm; the one that suits the number of nodes comes first. */
export function listAlgorithmFixes(document: ConfDocument): Fix[] {
  const fixes = [editing('Use ffsplit with 1 vote', document, useFfsplit), editing('Use lms', document, useLms)];
  return model(document).nodelist.length % 2 === 0 ? fixes : fixes.reverse();
}

export const useDefault = (document: ConfDocument, path: string, name: string): Fix =>
  editing('Remove the line to use the default', document, (text) => removeKey(text, path, name));

/** Finds a `host` that is misspelled, or is in `device` instead of `net`. */
export function adoptMisplacedHost(document: ConfDocument): Fix | null {
  const entries = [...sectionsAt(document, DEVICE), ...sectionsAt(document, NET)].flatMap((section) => section.entries);
  const entry = entries.find(
    ({ name, value }) => name !== 'port' && nearest(name, ['host', 'hostname', 'address']) !== null && isHost(value),
  );
  if (entry === undefined) return null;
  return editing(`Use ${entry.value} as the host`, document, (text) =>
    setValue(applyEdits(text, [deletionOfLines(entry.line)]), NET, 'host', entry.value),
  );
}
