/** Finds the edits of a draft that need a procedure on a running cluster, and merges the draft after that procedure has run. */
import { ok, type Result } from '../result.ts';
import { deletionOfDevice, fitExpectedVotes } from './device.ts';
import { editOf } from './difference.ts';
import { applyEdits, deletionOfSection, insertAtEnd, removeKey, setValue } from './edits.ts';
import { fitDeviceVotes } from './fit-quorum.ts';
import { keepMergedComments, mergeConf, type Conflict, type Side } from './merge.ts';
import { linkOfKey, model, type ConfNode, type QuorumDevice } from './model.ts';
import { nodeSetting, withTyped } from './setting-edits.ts';
import { allSections, entryAt, parse, sectionsAt, type Section } from './syntax.ts';

export type MembershipEdit =
  | { readonly kind: 'add-node' | 'remove-node'; readonly node: ConfNode }
  | { readonly kind: 'rename-node'; readonly node: ConfNode; readonly name: string }
  | { readonly kind: 'add-qdevice' | 'remove-qdevice'; readonly device: QuorumDevice };

/** A QDevice that moves to another host is removed first, so only its removal is listed. */
export function findMembershipEdits(running: string, draft: string): MembershipEdit[] {
  const ofNodes = editOf(parse(running), parse(draft)).changes.flatMap((change): MembershipEdit[] => {
    if (change.kind === 'node-removed') return [{ kind: 'remove-node', node: change.node }];
    if (change.kind === 'node-renamed' && change.node.name && change.before.name)
      return [{ kind: 'rename-node', node: change.before, name: change.node.name }];
    return change.kind === 'node-added' ? [{ kind: 'add-node', node: change.node }] : [];
  });
  const before = model(parse(running)).quorum.device;
  const after = model(parse(draft)).quorum.device;
  if (before !== null && before.host !== after?.host) return [...ofNodes, { kind: 'remove-qdevice', device: before }];
  return before === null && after !== null ? [...ofNodes, { kind: 'add-qdevice', device: after }] : ofNodes;
}

const isSameHost = (a: ConfNode, b: ConfNode): boolean =>
  (a.name !== null && a.name === b.name) ||
  a.addresses.some(({ address }) => b.addresses.some((other) => other.address === address));
const findIndex = (text: string, node: ConfNode): number =>
  model(parse(text)).nodelist.findLastIndex((other) => isSameHost(other, node));
const findSection = (text: string, node: ConfNode): Section | undefined =>
  sectionsAt(parse(text), 'nodelist.node')[findIndex(text, node)];

/** Deletes the node with its comments, which `mergeDraft` puts back after the merge. */
function dropNode(text: string, node: ConfNode): string {
  const section = findSection(text, node);
  return section === undefined ? text : applyEdits(text, deletionOfSection(parse(text), section));
}

const dropDevice = (text: string): string => applyEdits(text, deletionOfDevice(text));

function copyComments(draft: string, from: Section, text: string, into: Section | undefined): string {
  const lines = parse(draft).lines.slice(from.line, from.closeLine ?? from.line);
  const comments = lines.filter(({ kind }) => kind === 'comment').map((line) => line.text.trim());
  return into === undefined ? text : insertAtEnd(text, into, comments);
}

function copyNode(draft: string, node: ConfNode, merged: string): string {
  const typed = findSection(draft, node);
  const end = sectionsAt(parse(merged), 'nodelist').at(-1)?.closeLine;
  if (!typed?.closeLine || !end) return merged;
  const lines = draft.split('\n').slice(typed.line - 1, typed.closeLine);
  return merged
    .split('\n')
    .toSpliced(end - 1, 0, ...lines)
    .join('\n');
}

/** The join has decided the name, the ID and the addresses on the cluster's links. All else that was typed stays in the draft. */
function copyNodeSettings(draft: string, node: ConfNode, merged: string): string {
  const typed = findSection(draft, node);
  const index = findIndex(merged, node);
  if (typed === undefined || index < 0) return merged;
  const joinedLinks: (number | null)[] = model(parse(merged)).nodelist[index]?.addresses.map(({ link }) => link) ?? [];
  const withSettings = typed.entries
    .filter(({ name }) => name !== 'name' && name !== 'nodeid' && !joinedLinks.includes(linkOfKey(name)))
    .filter(({ name }) => name !== 'quorum_votes' || node.votes !== model(parse(merged)).nodelist[index]?.votes)
    .reduce((text, { name, value }) => {
      const edited = withTyped(text, nodeSetting(index, name), value);
      return edited.ok ? edited.value : text;
    }, merged);
  return copyComments(draft, typed, withSettings, findSection(withSettings, node));
}

/** The setup has decided the host. Other settings that were typed, such as the algorithm, stay in the draft. */
export function copyDeviceSettings(draft: string, merged: string): string {
  const [typed] = sectionsAt(parse(draft), 'quorum.device');
  if (typed === undefined) return merged;
  let text = merged;
  for (const { entries, path } of [typed, ...allSections(typed)]) {
    for (const { name, value } of entries) {
      const present = entryAt(parse(text), path, name)?.value ?? (name === 'tls' ? 'on' : null);
      if (name === 'host' || value === present || /[{}]/.test(value)) continue;
      text = setValue(text, path, name, value);
    }
  }
  const readAlgorithm = (conf: string): string | undefined => model(parse(conf)).quorum.device?.algorithm;
  if (readAlgorithm(text) !== readAlgorithm(merged) && entryAt(parse(draft), 'quorum.device', 'votes') === null)
    text = fitExpectedVotes(fitDeviceVotes(removeKey(text, 'quorum.device', 'votes')));
  return copyComments(draft, typed, text, sectionsAt(parse(text), 'quorum.device')[0]);
}

/**
 * As `mergeConf`, but a node or a QDevice that the draft and the cluster have both added or removed is no conflict: the cluster's
 * tool writes other lines than the user has typed.
 */
export function mergeDraft(
  origin: string,
  draft: string,
  present: string,
  winner: Side | null,
): Result<string, readonly Conflict[]> {
  let base = origin;
  let ours = draft;
  const copies: ((merged: string) => string)[] = [];
  const hasDevice = model(parse(present)).quorum.device !== null;
  const edits = findMembershipEdits(origin, draft);
  const typedNodes = edits.flatMap((edit) =>
    edit.kind === 'add-node' && findIndex(origin, edit.node) < 0 ? edit.node : [],
  );
  const hasJoined = (node: ConfNode): boolean => findIndex(present, node) >= 0;
  // The other typed nodes are set aside too, because their lines would collide with those of the joined one.
  for (const node of typedNodes.some(hasJoined) ? typedNodes : []) {
    const without = dropNode(ours, node);
    if (without === ours) continue;
    ours = without;
    copies.push((merged) => (hasJoined(node) ? copyNodeSettings : copyNode)(draft, node, merged));
  }
  for (const edit of edits) {
    if (edit.kind === 'remove-node' && findIndex(present, edit.node) < 0) {
      base = dropNode(base, edit.node);
    } else if (edit.kind === 'add-qdevice' && hasDevice) {
      ours = dropDevice(ours);
      copies.push((merged) => copyDeviceSettings(draft, merged));
    } else if (edit.kind === 'remove-qdevice' && !hasDevice) {
      base = dropDevice(base);
    }
  }
  const merged = mergeConf(base, ours, present, winner);
  if (!merged.ok) return merged;
  const complete = copies.reduce((text, copy) => copy(text), merged.value);
  return ok(keepMergedComments(origin, draft, present, complete));
}
