/** The file that is shown: its contents now, and the edit of it, which is kept until it is saved or discarded. */
import { computed, onScopeDispose, shallowRef, watch } from 'vue';
import type { ComputedRef, ShallowRef, WritableComputedRef } from 'vue';
import { errnoOf } from '../../../agent/core/tree/file-calls.ts';
import { backend } from '../../shared/connection/backend.ts';
import { asError } from '../../shared/connection/call.ts';
import { draftKey, type DraftText } from '../../shared/drafts/drafts.ts';
import { useDrafts } from '../../shared/drafts/store.ts';
import { base64OfText, contentsOf, digestOf, type Contents } from '../../shared/connection/decode.ts';
import { errnoWords, readErrorWords } from '../../shared/words/file-words.ts';

export interface FilePlace {
  readonly hostId: string;
  /** The id of the cluster, or of a host that is in none. */
  readonly owner: string;
  readonly path: string;
}

/** `digest`: null when there is no such file. */
interface Present {
  readonly bytes: Uint8Array<ArrayBuffer>;
  readonly digest: string | null;
  readonly contents: Contents;
}

interface Edit {
  readonly text: string;
  /** The digest of the file that the user has seen. */
  readonly seen: string | null;
}

export interface OpenFile {
  /** Null until it is read. */
  readonly present: ShallowRef<Present | null>;
  /** Why it could not be read the last time; null when it could. What was read before, and the edit, stay. */
  readonly failure: ShallowRef<string | null>;
  readonly text: WritableComputedRef<string>;
  readonly changed: ComputedRef<boolean>;
  /** Someone changed the file after the edit began. */
  readonly overtaken: ComputedRef<boolean>;
  load(): Promise<void>;
  /** Resolves to a sentence when nothing was written, and to null when all is well or the file was overtaken. */
  save(): Promise<string | null>;
  discard(): void;
  readonly canUndoDiscard: ComputedRef<boolean>;
  /** The edit returns as one of the version that it began from. */
  undoDiscard(): void;
  /** Continues the edit from the file as it is now: saving then replaces that. */
  keepEdit(): void;
}

const NOTHING = new Uint8Array();

const editOf = ({ text, baseDigest }: DraftText): Edit => ({ text, seen: baseDigest === '' ? null : baseDigest });

async function presentOf(base64: string | null): Promise<Present> {
  const bytes = base64 === null ? NOTHING : Uint8Array.fromBase64(base64);
  return { bytes, digest: base64 === null ? null : await digestOf(bytes), contents: contentsOf(bytes) };
}

/** `isReadable`: the contents may be shown. */
export function useOpenFile(place: () => FilePlace, isReadable: () => boolean): OpenFile {
  const drafts = useDrafts();
  const present = shallowRef<Present | null>(null);
  const edit = shallowRef<Edit | null>(null);
  const failure = shallowRef<string | null>(null);
  const original = computed(() => (present.value?.contents.kind === 'text' ? present.value.contents.text : ''));
  const key = (): string => draftKey(place().owner, place().path);
  let latest = 0;

  function keep(next: Edit | null): void {
    edit.value = next;
    if (next === null) drafts.remove(key());
    else drafts.save(key(), { text: next.text, baseDigest: next.seen ?? '' });
  }

  function take(fresh: Present): void {
    present.value = fresh;
    failure.value = null;
    const draft = edit.value === null ? drafts.load(key()) : null;
    if (draft !== null) edit.value = editOf(draft);
    // Someone else made the same change.
    if (fresh.digest !== null && edit.value?.text === original.value) keep(null);
  }

  async function load(): Promise<void> {
    latest += 1;
    const mine = latest;
    if (!isReadable()) return;
    const { hostId, path } = place();
    try {
      const fresh = await presentOf(await backend.readFile(hostId, path));
      if (mine === latest) take(fresh);
    } catch (error) {
      const missing = errnoOf(error) === 'ENOENT' ? await presentOf(null) : null;
      if (mine !== latest) return;
      if (missing !== null) take(missing);
      else failure.value = readErrorWords(asError(error));
    }
  }

  onScopeDispose(
    drafts.onOtherWindow(() => {
      if (present.value === null) return;
      const draft = drafts.load(key());
      const next = draft === null ? null : editOf(draft);
      if (next?.text === edit.value?.text && next?.seen === edit.value?.seen) return;
      edit.value = next;
      // The other window has saved or discarded it.
      if (next === null) void load();
    }),
  );

  // Another node shows the same file, so that an edit goes on when a node fails.
  watch(
    [() => place().owner, () => place().path],
    () => {
      present.value = null;
      edit.value = null;
      failure.value = null;
    },
    { flush: 'sync' },
  );

  return {
    present,
    failure,
    text: computed({
      get: () => edit.value?.text ?? original.value,
      set: (text) => {
        const seen = edit.value === null ? (present.value?.digest ?? null) : edit.value.seen;
        const isSame = text === original.value && seen === (present.value?.digest ?? null) && seen !== null;
        keep(isSame ? null : { text, seen });
      },
    }),
    changed: computed(() => edit.value !== null),
    overtaken: computed(
      () => edit.value !== null && present.value !== null && edit.value.seen !== present.value.digest,
    ),
    load,
    save: async () => {
      const saved = edit.value;
      if (saved === null) return null;
      const { hostId, path } = place();
      const own = key();
      const contents = base64OfText(saved.text);
      const outcome = await backend.writeFile(hostId, path, contents, saved.seen);
      if (outcome.kind === 'refused') return errnoWords(outcome.errno);
      const fresh = await presentOf(outcome.kind === 'done' ? contents : outcome.contents);
      if (outcome.kind === 'done') {
        // What was typed during the save is an edit of the new version. The file may be closed by now, or open in another place.
        const left = drafts.load(own);
        if (left === null || left.text === saved.text) drafts.remove(own);
        else drafts.save(own, { text: left.text, baseDigest: fresh.digest ?? '' });
      }
      if (own !== key()) return null;
      latest += 1;
      present.value = fresh;
      if (outcome.kind === 'done') {
        const left = drafts.load(own);
        edit.value = left === null ? null : editOf(left);
      }
      return null;
    },
    discard: () => {
      edit.value = null;
      drafts.discard(key());
    },
    canUndoDiscard: computed(() => edit.value === null && present.value !== null && drafts.hasDiscarded(key())),
    undoDiscard: () => {
      const draft = drafts.takeDiscarded(key());
      if (draft !== null) keep(editOf(draft));
    },
    keepEdit: () => {
      if (edit.value !== null) keep({ ...edit.value, seen: present.value?.digest ?? null });
    },
  };
}
