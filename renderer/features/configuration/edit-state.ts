/**
 * The editor of corosync.conf as a state machine: the cluster's file, the edit, its trial and its rollback. Pure.
 *
 * The cluster's file changes only by a read, and every read replaces it. The text on the screen is derived from that file and
 * the stored edits by `viewOf()`, so two windows that share the edits cannot drift apart.
 */
import {
  configVersionOf,
  mergeConf,
  raiseConfigVersion,
  withoutVersion,
  type Conflict,
  type Side,
} from '../../../agent/core/conf/index.ts';
import { mergeDraft } from '../../../agent/core/conf/membership-edits.ts';
import { withVersionOf } from '../../../agent/core/conf/edits.ts';
import type { EndedApply, OpenedConf } from '../../../electron/host/api.ts';
import type { DraftText } from '../../shared/drafts/drafts.ts';

export interface Edit extends DraftText {
  readonly savedMs: number;
}

/** All windows of a browser share these, and they survive a restart. */
export interface Edits {
  /** The edit in progress. */
  readonly edit: Edit | null;
  /** The edit that was sent to the cluster, until the cluster has kept it or rolled it back. */
  readonly applied: Edit | null;
  /** Edits that had to make way for another. The first is offered until the user takes or deletes it. */
  readonly earlier: readonly Edit[];
}

/** An action that has taken an edit away. */
interface Loss {
  readonly action: 'discard' | 'delete' | 'import' | 'restore' | 'merge' | 'edit';
  readonly edit: Edit;
  /** The text of the edit that took its place, or null. */
  readonly left: string | null;
}

export interface EditState extends Edits {
  /** The edits that can be brought back, newest first. They are not stored. */
  readonly losses: readonly Loss[];
  /** The last read of the cluster. */
  readonly opened: OpenedConf | null;
  /** The cluster may have changed since the last read began. */
  readonly isStale: boolean;
  /** When the running read began, in milliseconds since 1970. */
  readonly readingSinceMs: number | null;
  /** Why the last read failed. */
  readonly failure: string | null;
  /** The user has seen the edit in this window. Otherwise an edit of an older file is only offered. */
  readonly hasSeenEdit: boolean;
}

export type EditEvent =
  | { readonly kind: 'cluster-changed' }
  | { readonly kind: 'read-began' }
  /** `ended` is the history of applies, read after the file. It is needed only while there is an applied edit. */
  | {
      readonly kind: 'read';
      readonly opened: OpenedConf;
      readonly ended: readonly Pick<EndedApply, 'after' | 'outcome' | 'version'>[];
    }
  | { readonly kind: 'read-failed'; readonly reason: string }
  /** Another window has changed the stored edits. */
  | { readonly kind: 'stored'; readonly edits: Edits }
  | { readonly kind: 'typed'; readonly text: string }
  /** The cluster is to get this text, whatever file the edit began from. */
  | { readonly kind: 'replaced'; readonly text: string; readonly action: 'import' | 'restore' }
  | { readonly kind: 'discarded' }
  /** Brings back the edit of `findUndoable()`. */
  | { readonly kind: 'undone' }
  | { readonly kind: 'merged'; readonly winner: Side | null }
  /** `text` is the file of the plan, with its config_version. */
  | { readonly kind: 'apply-started'; readonly text: string }
  | { readonly kind: 'earlier-taken' }
  | { readonly kind: 'earlier-deleted' };

export const startState = (edits: Edits): EditState => ({
  ...edits,
  losses: [],
  opened: null,
  isStale: true,
  readingSinceMs: null,
  failure: null,
  hasSeenEdit: false,
});

export const needsRead = ({ isStale, readingSinceMs }: EditState): boolean => isStale && readingSinceMs === null;

export interface EditView {
  readonly opened: OpenedConf;
  readonly text: string;
  /** The file that `text` was made from. It has the settings of the cluster's file unless `isOvertaken` or `isSent`. */
  readonly origin: string;
  /** The user has an edit that is not applied. */
  readonly isChanged: boolean;
  /** An edit was sent, and the cluster's file does not have it yet. */
  readonly isSent: boolean;
  /** The cluster's file has other settings than the one that was edited. */
  readonly isOvertaken: boolean;
  /** The edit that is offered beside the text. */
  readonly offered: Edit | null;
}

/** Null until the cluster was read. */
export function viewOf(state: EditState): EditView | null {
  const { applied, earlier, edit, hasSeenEdit, opened } = state;
  if (opened === null) return null;
  const isSent = applied !== null && haveSameSettings(baseOf(applied, opened), opened.file.text);
  const ground = isSent ? applied.text : opened.file.text;
  const plain = {
    opened,
    isSent,
    text: ground,
    origin: ground,
    isChanged: false,
    isOvertaken: false,
    offered: earlier[0] ?? null,
  };
  if (edit === null) return plain;
  const base = baseOf(edit, opened);
  if (haveSameSettings(base, ground)) {
    const text = base === ground ? edit.text : renumbered(edit.text, base, ground);
    return { ...plain, text, isChanged: text !== ground };
  }
  if (haveSameSettings(edit.text, ground)) return plain;
  if (!hasSeenEdit) return { ...plain, offered: edit };
  return { ...plain, text: edit.text, origin: base, isChanged: true, isOvertaken: true };
}

/** The text with the config_version that it has, or will get, in the cluster. The version is 0 if it gets none. */
export function announced({ isChanged, isSent, opened, origin, text }: EditView): { text: string; version: number } {
  if (isSent && !isChanged) return { text, version: versionOf(text) };
  if (opened.staysUnversioned === true && configVersionOf(text) === null) return { text, version: 0 };
  return raiseConfigVersion(text, Math.max(opened.nextVersion - 1, isSent ? versionOf(origin) : 0));
}

export interface Overtaken {
  readonly conflicts: readonly Conflict[];
  /** The sides that can decide the conflicts without the loss of another change. */
  readonly winners: readonly Side[];
}

/** Null unless somebody else has changed the file during the edit. */
export function overtakenOf(state: EditState): Overtaken | null {
  const view = viewOf(state);
  if (view?.isOvertaken !== true) return null;
  const merge = (winner: Side | null) => mergeDraft(view.origin, view.text, groundOf(state), winner);
  const merged = merge(null);
  if (merged.ok) return { conflicts: [], winners: [] };
  return { conflicts: merged.error, winners: (['ours', 'theirs'] as const).filter((side) => merge(side).ok) };
}

/** `nowMs` is in milliseconds since 1970. */
export function step(state: EditState, event: EditEvent, nowMs: number): EditState {
  const next = changed(state, event, nowMs);
  const view = viewOf(next);
  const isOnlyOffered = view === null || (next.edit !== null && view.offered === next.edit);
  return isOnlyOffered ? next : { ...next, hasSeenEdit: true };
}

function changed(state: EditState, event: EditEvent, nowMs: number): EditState {
  switch (event.kind) {
    case 'cluster-changed':
      return { ...state, isStale: true };
    case 'read-began':
      return { ...state, isStale: false, readingSinceMs: nowMs };
    case 'read-failed':
      return { ...state, isStale: true, readingSinceMs: null, failure: event.reason };
    case 'read': {
      const read = { ...state, opened: event.opened, readingSinceMs: null, failure: null };
      return settle(read, event, state.readingSinceMs ?? 0, nowMs);
    }
    case 'stored': {
      const { applied, edit } = event.edits;
      const isNew = (one: Edit | null, known: Edit | null): boolean => one?.savedMs !== known?.savedMs;
      // The other window may know a newer file than this one.
      const isStale = state.isStale || isNew(applied, state.applied) || edit?.baseText !== state.edit?.baseText;
      return { ...state, ...event.edits, isStale, hasSeenEdit: state.hasSeenEdit || isNew(edit, state.edit) };
    }
    case 'typed':
    case 'replaced':
    case 'undone':
    case 'discarded':
    case 'merged':
    case 'apply-started':
    case 'earlier-taken':
    case 'earlier-deleted': {
      const view = viewOf(state);
      return view === null ? state : recordLoss(state, view, event, byUser(state, view, event, nowMs));
    }
  }
}

type UserEvent = Exclude<EditEvent, { kind: 'cluster-changed' | 'read-began' | 'read' | 'read-failed' | 'stored' }>;

const MAX_LOSSES = 20;

const editedTextOf = (view: EditView | null): string | null => (view?.isChanged === true ? view.text : null);

/** Null once the user has edited the result, so that an undo never costs a newer edit. */
export function findUndoable(state: EditState): Loss | null {
  const [last] = state.losses;
  return last?.left === editedTextOf(viewOf(state)) ? last : null;
}

function recordLoss(before: EditState, view: EditView, event: UserEvent, after: EditState): EditState {
  const record = (action: Loss['action'], edit: Edit | null): EditState => {
    if (edit === null || after === before) return after;
    const loss = { action, edit, left: editedTextOf(viewOf(after)) };
    return { ...after, losses: [loss, ...after.losses].slice(0, MAX_LOSSES) };
  };
  const shown = view.isChanged ? before.edit : null;
  if (event.kind === 'earlier-deleted') return record('delete', view.offered);
  if (event.kind === 'discarded') return record('discard', shown);
  if (event.kind === 'merged') return record('merge', shown);
  if (event.kind === 'replaced') return record(event.action, shown);
  // The editor keeps the history of typing, until it shows another file.
  return event.kind === 'typed' && view.isOvertaken && viewOf(after)?.isOvertaken !== true
    ? record('edit', shown)
    : after;
}

function byUser(state: EditState, view: EditView, event: UserEvent, savedMs: number): EditState {
  const { file } = view.opened;
  const editOf = (text: string, baseText: string): Edit | null =>
    text === baseText ? null : { text, baseText, baseDigest: baseText === file.text ? file.digest : '', savedMs };
  // An edit that is only offered moves aside before another takes its place.
  const { edit } = state;
  const earlier = edit !== null && view.offered === edit ? [edit, ...state.earlier] : state.earlier;
  const kept = { ...state, earlier, hasSeenEdit: true };
  // The cluster's file may have an edit only on trial, so that edit keeps the base from which a rollback is seen.
  const isInFile = edit !== null && !view.isChanged && view.offered !== edit;
  const base =
    isInFile && !haveSameSettings(baseOf(edit, view.opened), view.origin) ? baseOf(edit, view.opened) : view.origin;
  switch (event.kind) {
    case 'typed':
      return event.text === view.text ? state : { ...kept, edit: editOf(event.text, base) };
    case 'replaced':
      return { ...kept, edit: editOf(event.text, view.isOvertaken ? groundOf(state) : base) };
    case 'discarded':
      return { ...kept, edit: null };
    case 'undone': {
      const loss = findUndoable(state);
      if (loss === null) return state;
      const losses = state.losses.slice(1);
      return loss.action === 'delete'
        ? { ...kept, losses, edit: view.offered === edit ? null : edit, earlier: [loss.edit, ...earlier] }
        : { ...kept, losses, edit: { ...loss.edit, savedMs } };
    }
    case 'merged': {
      const ground = groundOf(state);
      const merged = view.isOvertaken ? mergeDraft(view.origin, view.text, ground, event.winner) : null;
      if (merged?.ok !== true) return state;
      const text = haveSameSettings(merged.value, ground) ? ground : withVersionOf(merged.value, ground);
      return { ...kept, edit: editOf(text, ground) };
    }
    case 'apply-started':
      return { ...kept, edit: null, losses: [], applied: editOf(event.text, base), isStale: true };
    case 'earlier-taken':
      if (view.offered === null) return state;
      return {
        ...kept,
        edit: view.offered,
        earlier: [...earlier.slice(1), ...(edit === null || edit === view.offered ? [] : [edit])],
      };
    case 'earlier-deleted':
      return { ...kept, earlier: earlier.slice(1), edit: view.offered === edit ? null : edit };
  }
}

/** The longest time that can be given for a confirmation, and some more. */
const MAX_TRIAL_MS = 65 * 60_000;

/** Forgets the edits that the cluster has for good, and brings back one that it has not kept. */
function settle(
  state: EditState,
  { ended, opened }: Extract<EditEvent, { kind: 'read' }>,
  askedMs: number,
  nowMs: number,
): EditState {
  if (opened.isApplying) return state;
  const { applied, earlier, edit } = state;
  const { file, nodes } = opened;
  // Without quorum each node rolls back by its own clock, and /etc/pve keeps the file of the trial.
  const running = nodes.flatMap(({ runningVersion }) => runningVersion ?? []);
  const isInEffect = running.length === 0 || running.includes(file.configVersion ?? 0);
  // This read says nothing about an edit that was made or applied while it ran.
  const isNewer = ({ savedMs }: Edit): boolean => askedMs < savedMs && savedMs <= nowMs;
  const isSpent = (one: Edit | null): boolean =>
    one !== null &&
    isInEffect &&
    !isNewer(one) &&
    haveSameSettings(one.text, file.text) &&
    !haveSameSettings(baseOf(one, opened), file.text);
  if (applied === null)
    return { ...state, edit: isSpent(edit) ? null : edit, earlier: earlier.filter((one) => !isSpent(one)) };
  if (isNewer(applied)) return state;
  const base = baseOf(applied, opened);
  const own = ended.filter(
    ({ after, version }) => version >= versionOf(applied.text) && haveSameSettings(after, applied.text),
  );
  // Without a config_version an earlier apply may have had the same text, so only the newest one counts.
  const isKept = (versionOf(applied.text) === 0 ? own.slice(0, 1) : own).some(({ outcome }) => outcome === 'confirmed');
  const done = { ...state, applied: null };
  if (isKept) return { ...done, edit: isSpent(edit) ? null : edit };
  // No history tells how it ended, so a rollback may still come.
  if (contains(file.text, base, applied.text))
    return isInEffect && nowMs - applied.savedMs > MAX_TRIAL_MS ? done : state;
  const back = { ...applied, text: withVersionOf(applied.text, base) };
  // An edit that was begun during the trial has the applied changes too, so it gets their base.
  const rebased = (one: Edit): Edit =>
    haveSameSettings(baseOf(one, opened), applied.text)
      ? { ...back, text: renumbered(one.text, applied.text, base), savedMs: one.savedMs }
      : one;
  const further = edit === null ? back : rebased(edit);
  const aside = further === back || contains(further.text, base, applied.text) ? [] : [back];
  return { ...done, edit: further, earlier: [...aside, ...earlier.map(rebased)] };
}

/** The text that is shown when there is no edit. */
const groundOf = (state: EditState): string => viewOf({ ...state, edit: null })?.text ?? '';

/** A stored draft may have only the digest of its base. If that file is gone, every key that differs is a conflict. */
const baseOf = ({ baseDigest, baseText }: Edit, { file }: OpenedConf): string =>
  baseText ?? (baseDigest === file.digest ? file.text : '');

/** Tells whether a text has all changes from `base` to `edited`. It may have more. */
function contains(text: string, base: string, edited: string): boolean {
  const merged = mergeConf(base, edited, text, 'ours');
  return merged.ok && haveSameSettings(merged.value, text);
}

/** Gives an edit the config_version of its new base, unless the user has typed another. */
const renumbered = (text: string, from: string, to: string): string =>
  versionOf(text) === versionOf(from) ? withVersionOf(text, to) : text;

const versionOf = (text: string): number => configVersionOf(text) ?? 0;

/** A rollback on Proxmox VE brings the old settings back under a higher config_version. */
const haveSameSettings = (one: string, other: string): boolean =>
  one === other || withoutVersion(one) === withoutVersion(other);
