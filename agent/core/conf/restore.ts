/** Finds the change of a draft that causes a finding, and the fix that takes it back. */
import { counted } from '../counted.ts';
import { applyKeepingComments, countComments, findComment } from './comments.ts';
import type { Change, Edit } from './difference.ts';
import { findNewError, type DiagnoseOptions } from './diagnose.ts';
import {
  applyEdits,
  deletionOfLines,
  deletionOfSection,
  interfacesOf,
  markRemoval,
  removeKeyFrom,
  setInSection,
  whyNotValue,
  type TextEdit,
} from './edits.ts';
import { editsBetween } from './line-changes.ts';
import { linksOf, model, type ConfNode } from './model.ts';
import { type Fix, keepingComments, removingLines } from './rules/report.ts';
import { entryAt, parse, print, sectionsAt, type ConfDocument, type Section } from './syntax.ts';

/** `node`: one of the nodelist of this document's model, or an equal one. */
function sectionOfNode(document: ConfDocument, node: ConfNode): Section | undefined {
  const index = model(document).nodelist.findIndex(({ name, nodeId }) => nodeId === node.nodeId && name === node.name);
  return sectionsAt(document, 'nodelist.node')[index];
}

const insertion = (line: number, text: string): TextEdit => ({ line, column: 1, endLine: line, endColumn: 1, text });

/** Gives a key of a section this value, or removes it for null. */
function keyEdits(
  document: ConfDocument,
  section: Section | undefined,
  name: string,
  value: string | null,
): TextEdit[] {
  if (section === undefined || (value !== null && whyNotValue(value) !== null)) return [];
  const text = print(document);
  return editsBetween(
    text,
    value === null ? removeKeyFrom(text, [section], name) : setInSection(text, section, name, value),
  );
}

const fixOf = (title: string, edits: readonly TextEdit[]): Fix | null => (edits.length === 0 ? null : { title, edits });

/** Copies a section of the running file to the end of a section of the draft. The comments that its removal left behind return into it. */
function copied({ before, after }: Edit, section: Section | undefined, into: Section | undefined): TextEdit[] {
  if (!section?.closeLine || !into?.closeLine) return [];
  const lines = before.lines.slice(section.line - 1, section.closeLine);
  const countBefore = countComments(before.text);
  const countAfter = countComments(after.text);
  const loose = after.lines
    .slice(into.line, into.closeLine)
    .filter(({ line }) => !into.sections.some((inner) => inner.line < line && line < (inner.closeLine ?? Infinity)));
  // A node returns below the comments that were above it.
  const mark = loose.find(({ text }) => section.name === 'node' && text.trim() === markRemoval(section));
  const leftovers = lines.flatMap(({ text }) => {
    const comment = findComment(text);
    if (comment === null || countAfter(comment) < countBefore(comment)) return [];
    const index = loose.findLastIndex(
      (line) => line.line < (mark?.line ?? Infinity) && line.text.trim() === comment.text,
    );
    return index < 0 ? [] : loose.splice(index, 1);
  });
  return [
    ...[...leftovers, ...(mark === undefined ? [] : [mark])].map(({ line }) => deletionOfLines(line)),
    insertion(mark === undefined ? into.closeLine : mark.line + 1, lines.map(({ text }) => `${text}\n`).join('')),
  ];
}

/** Copies the line of the running file. Editing the text once for each of 32 nodes would be too slow for every key. */
function copiedAddress({ node, link }: Extract<Change, { kind: 'address' }>, { before, after }: Edit): TextEdit[] {
  const old = sectionOfNode(before, node)?.entries.findLast(({ name }) => name === `ring${link}_addr`);
  const end = sectionOfNode(after, node)?.closeLine;
  return old === undefined || !end ? [] : [insertion(end, `${before.lines[old.line - 1]?.text ?? ''}\n`)];
}

/** Undoing the addition or removal of a link must also restore its interface section and rrp_mode. */
function restoreLinkSettings(link: number, edit: Edit): TextEdit[] {
  const { before, after } = edit;
  const hadLink = linksOf(before).includes(link);
  if (hadLink === linksOf(after).includes(link)) return [];
  const [totem] = sectionsAt(after, 'totem');
  const old = interfacesOf(before.text, link);
  const present = interfacesOf(after.text, link);
  const mode = entryAt(before, 'totem', 'rrp_mode')?.value ?? null;
  return [
    ...(present.length === 0 ? old.flatMap((section) => copied(edit, section, totem)) : []),
    ...(old.length === 0 && !hadLink ? present.flatMap((section) => deletionOfSection(after, section)) : []),
    ...keyEdits(after, totem, 'rrp_mode', mode),
  ];
}

/** Null where no small edit takes the change back. A link returns on all its nodes, and all ids return together. */
function restoring(change: Change, edit: Edit): Fix | null {
  const { before, after, changes: all } = edit;
  const ofNode = (node: ConfNode, name: string, value: string | number | null): TextEdit[] =>
    keyEdits(after, sectionOfNode(after, node), name, value === null ? null : String(value));
  switch (change.kind) {
    case 'votes':
      return fixOf(
        `Change back to ${counted(change.before.votes, 'vote')}`,
        ofNode(change.node, 'quorum_votes', change.before.votes),
      );
    case 'node-renamed':
      return fixOf(
        `Change back to ${change.before.name ?? 'no name'}`,
        ofNode(change.node, 'name', change.before.name),
      );
    case 'node-renumbered':
      return fixOf(
        'Restore the node IDs',
        all.flatMap((one) => (one.kind === 'node-renumbered' ? ofNode(one.node, 'nodeid', one.before.nodeId) : [])),
      );
    case 'node-removed':
      return fixOf(
        `Restore ${change.node.name ?? 'the node'}`,
        copied(edit, sectionOfNode(before, change.node), sectionsAt(after, 'nodelist').at(-1)),
      );
    case 'node-added': {
      const section = sectionOfNode(after, change.node);
      return section?.closeLine ? removingLines('Remove the new node', section.line, section.closeLine) : null;
    }
    case 'address':
      return fixOf(`Restore link ${change.link}`, [
        ...all.flatMap((other) =>
          other.kind !== 'address' || other.link !== change.link
            ? []
            : other.after === null
              ? copiedAddress(other, edit)
              : ofNode(other.node, `ring${other.link}_addr`, other.before),
        ),
        ...restoreLinkSettings(change.link, edit),
      ]);
    case 'value':
      return restoringValue(change, edit);
  }
}

function restoringValue(change: Extract<Change, { kind: 'value' }>, edit: Edit): Fix | null {
  const { before, after } = edit;
  const { section: path, name, before: was, after: is, at } = change;
  const sections = sectionsAt(after, path);
  if (is !== null) {
    const section = sections.find(({ entries }) => entries.some(({ line }) => line === at.line));
    return fixOf(was === null ? 'Remove the line' : `Change back to ${was}`, keyEdits(after, section, name, was));
  }
  if (sections.length === 1) return fixOf(`Restore "${name}: ${was}"`, keyEdits(after, sections[0], name, was));
  return path.startsWith('quorum.device') && sectionsAt(after, 'quorum.device').length === 0
    ? fixOf('Restore the QDevice', copied(edit, sectionsAt(before, 'quorum.device')[0], sectionsAt(after, 'quorum')[0]))
    : null;
}

/** Undoes several changes at once. The quorum options depend on each other, so their section returns as a whole. */
function restoringAll(causes: readonly Change[], edit: Edit): Fix | null {
  const { before, after } = edit;
  const isOfQuorum = (change: Change): boolean => change.kind === 'value' && change.section.startsWith('quorum');
  const edits = causes.flatMap((change) => (isOfQuorum(change) ? [] : (restoring(change, edit)?.edits ?? [])));
  const [old] = sectionsAt(before, 'quorum');
  const [present] = sectionsAt(after, 'quorum');
  if (causes.some(isOfQuorum) && old?.closeLine && present?.closeLine) {
    const text = before.lines.slice(old.line - 1, old.closeLine).map((line) => `${line.text}\n`);
    edits.push({ ...deletionOfLines(present.line, present.closeLine), text: text.join('') });
  }
  // All node IDs return with each of their changes.
  const distinct = new Map(edits.map((part) => [JSON.stringify(part), part]));
  const restored = applyKeepingComments(after.text, [...distinct.values()]);
  const undoesOthers =
    causes.some(isOfQuorum) && edit.changes.some((change) => isOfQuorum(change) && !causes.includes(change));
  const title = `Undo the changes that cause this problem${undoesOthers ? ', and all in the quorum section' : ''}`;
  return fixOf(title, editsBetween(after.text, restored));
}

/** Each try reads a file, and the editor asks at every keystroke. */
const MAX_TRIES = 3;
const MAX_UNDONE = 8;
const HARM_GONE = 2;

/**
 * Finds the change whose undoing helps most. `relief`: 2 when the harm is gone in that file, 1 when it is another, else 0. The
 * fix is null unless it ends the harm and adds no error.
 */
export function causeAmong(
  causes: readonly Change[],
  edit: Edit,
  options: DiagnoseOptions,
  relief: (undone: ConfDocument) => number,
): { readonly change: Change; readonly fix: Fix | null } | null {
  const subjects = new Set<string | Change>();
  const distinct = causes.filter((change) => {
    const subject = change.kind === 'address' ? `link ${change.link}` : change;
    return !subjects.has(subject) && subjects.add(subject);
  });
  const evaluate = (plain: Fix | null) => {
    const fix = plain && keepingComments(edit.after.text, plain);
    const undone = fix && parse(applyEdits(print(edit.after), fix.edits));
    return { fix, undone, relief: undone === null ? 0 : relief(undone) };
  };
  const isCure = ({ undone, relief: level }: ReturnType<typeof evaluate>): boolean =>
    undone !== null && level === HARM_GONE && findNewError(edit.after, undone, options) === undefined;
  const tried = distinct.slice(0, MAX_TRIES).map((change) => ({ change, ...evaluate(restoring(change, edit)) }));
  const best = tried.toSorted((a, b) => b.relief - a.relief)[0];
  if (best === undefined) return null;
  if (isCure(best)) return { change: best.change, fix: best.fix };
  const all = evaluate(distinct.length > 1 ? restoringAll(distinct.slice(0, MAX_UNDONE), edit) : null);
  return { change: best.change, fix: isCure(all) ? all.fix : null };
}
